"""Keeps the picture of clients and its captions in step with a recording."""

from collections.abc import Iterator, Sequence
from typing import Any

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import JavaStarted
from labctl.core.events.session import SessionChange
from labctl.core.events.sessions import Sessions
from labctl.core.events.trees import Tree, Trees, parent_of
from labctl.web.pictures.client_view import captions
from labctl.web.pictures.client_view.card import Card
from labctl.web.pictures.client_view.cards import Cards
from labctl.web.pictures.client_view.frame import Frame, Message, Outcome, Unrecorded
from labctl.web.pictures.client_view.scene import Scene
from labctl.web.pictures.json_data import to_json
from labctl.web.pictures.write_captions import Caption, caption
from node.events import client_events, fault_events
from node.events.client_events import WRITE_OPS, ClientDid
from node.events.events import Record, SessionOpened, SessionRefused, TxnsProposed
from node.zxid import show

_VALUES_MAX = 200
_EMPTY_FRAME = Frame((), (), (), None)


class ClientView:
    """The frame after the last record that was applied."""

    def __init__(self) -> None:
        self.cards = Cards()
        self.frame = _EMPTY_FRAME
        self.fields: dict[str, Any] = {}  # the frame as JSON, once it shows something
        self.has_coordination = False  # some card has coordinated with others
        self._earlier = Tree()
        self._closed: frozenset[int] = frozenset()
        self._values: dict[int, str] = {}
        self._has_watches = False
        self._had_java = False
        self._decided = Tree()
        self._inputs: object = None  # of the frame

    def update(
        self,
        record: Record,
        changes: Sequence[SessionChange],
        state: ClusterState,
        sessions: Sessions,
        usual: Caption | None,
    ) -> Caption | None:
        """Apply a record and return its caption; `usual` is that beside the servers."""
        before = dict(self.cards.by_id)
        has_changed = self.track(record, changes, state, sessions)
        after = self.cards.by_id
        card = after.get(self.cards.subject_of(record.event))
        frame = self._next_frame(state, sessions.trees, record.at_ms)
        result = (
            captions.program_caption(record.event, self.cards.programs, card)
            or captions.event_caption(record, card, after, usual)
            or captions.commit_caption(frame if has_changed else None, before, after)
            or captions.session_caption(before, after)
            or _catch_up_caption(self.frame, frame, state)
        )
        if result:
            message = _message(record, card, frame)
            frame = frame._replace(actor=card.name if card else "", message=message)
        if frame != self.frame:
            self.frame = frame
            self.fields = to_json(frame)
            # The picture of the servers names the targets of faults by these.
            self.fields["names"] = {
                show(k): s.name for k, s in after.items() if s.is_lasting
            }
        return result

    def track(
        self,
        record: Record,
        changes: Sequence[SessionChange],
        state: ClusterState,
        sessions: Sessions,
    ) -> bool:
        """Apply a record without drawing it; return whether any znode has changed."""
        self._note(record.event)
        self.cards.update(record, changes, state, sessions)
        old_tree, tree = self._decided, sessions.trees.decided
        self._decided = tree
        has_changed = tree is not old_tree and tree.znodes != old_tree.znodes
        if has_changed:
            self._earlier, self._closed = old_tree, old_tree.sessions - tree.sessions
        card = self.cards.by_id.get(self.cards.subject_of(record.event))
        if card and card.coordinates:
            self.has_coordination = True
        return has_changed

    def _note(self, event: object) -> None:
        match event:
            case JavaStarted():
                self._had_java = True
            case client_events.WatchRequested() | client_events.ClientWrote():
                self._has_watches = True
            case SessionOpened() if event.recorded_by:
                self._has_watches = True
            case ClientDid(op="create" | "set") if zxid := event.written_zxid:
                self._values[zxid] = event.value
                if len(self._values) > _VALUES_MAX:
                    del self._values[next(iter(self._values))]

    def _next_frame(self, state: ClusterState, trees: Trees, now_ms: float) -> Frame:
        """Compute the frame, unless the record has changed nothing that it shows."""
        cards = self.cards.by_id
        is_counting = any(s.silent_since_ms and not s.end for s in cards.values())
        unrecorded = tuple(self._unrecorded(state, trees))
        inputs = (
            dict(cards),
            dict(self.cards.programs),
            [tree.znodes for tree in (trees.decided, *trees.by_server.values())],
            state.faults,
            [(peer.serving, peer.phase) for peer in state.peers.values()],
            is_counting and now_ms,
            unrecorded,
        )
        if inputs == self._inputs:
            return self.frame
        self._inputs = inputs
        scene = Scene(
            state,
            trees,
            cards,
            self.cards.former_names,
            self.cards.programs,
            self._earlier,
            self._closed,
            self._values,
            now_ms,
            has_java=bool(trees.java),
        )
        return scene.frame()._replace(
            actor=self.frame.actor, message=self.frame.message, unrecorded=unrecorded
        )

    def _unrecorded(self, state: ClusterState, trees: Trees) -> Iterator[Unrecorded]:
        """Yield each part of the picture that is missing."""
        if trees.java or (self._had_java and not trees.by_server):
            yield "java"  # that covers the rest
            return
        if any(peer.is_standalone for peer in state.peers.values()):
            yield "writes"
        elif not trees.decided.is_complete:
            yield "writes" if trees.changes else "tree"
        cards = self.cards.by_id
        if any(card.has_had_gap and not card.end for card in cards.values()):
            yield "requests"
        drawn = (card for card in cards.values() if not card.has_crashed)
        if any(len(card.watches) < len(card.session.live_watches) for card in drawn):
            yield "old-watches"
        if self.cards.skipped:
            yield "crowd"
        may_watch = any(s.name and not s.is_named for s in cards.values())
        if may_watch and not self._has_watches:
            yield "watches"


def _catch_up_caption(
    before: Frame, after: Frame, state: ClusterState
) -> Caption | None:
    behind = {copy.server for copy in after.copies}
    for sid in (copy.server for copy in before.copies if copy.readers):
        if sid is not None and sid not in behind and state.peers[sid].serving:
            return caption("clients.caught-up", node=sid)
    return None


def _message(record: Record, card: Card | None, frame: Frame) -> Message | None:
    """Return the request that this event ends, if a line can show it."""
    outcome: Outcome
    if card is None:
        return None
    match event := record.event:
        case TxnsProposed() if card.late_write:
            path, outcome = card.late_write.path, "refused"
        case SessionRefused(why="saw-newer-zxid"):
            path, outcome = f"n{record.node}", "refused"
        case fault_events.RequestLost(path=path):
            outcome = "lost-request"
        case fault_events.ReplyLost(path=path):
            outcome = "lost-reply"
        case ClientDid(outcome=result) if (
            not result.is_unknown and result.error != "SESSION_EXPIRED"
        ):
            path = card.created or event.path
            failure: Outcome = "refused" if event.op in WRITE_OPS else "error"
            outcome = "ok" if result.is_ok else failure
        case _:
            return None
    if outcome == "lost-request" and all(znode.path != path for znode in frame.znodes):
        path = parent_of(path)
    return Message(card.name, path, outcome)
