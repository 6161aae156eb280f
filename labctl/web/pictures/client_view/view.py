"""Keeps the picture of clients and its captions in step with a recording."""

from collections.abc import Iterator
from typing import Any

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import JavaStarted, NodeEnded
from labctl.core.events.sessions import Sessions
from labctl.web.pictures.client_view import captions
from labctl.web.pictures.client_view.frame import Frame, Message, Outcome, Unrecorded
from labctl.web.pictures.client_view.scene import Scene
from labctl.web.pictures.client_view.session import Session
from labctl.web.pictures.client_view.tracker import SessionTracker
from labctl.web.pictures.client_view.trees import Tree, Trees, parent_of
from labctl.web.pictures.json_data import to_json
from labctl.web.pictures.write_captions import Caption, caption
from labctl.web.pictures.writes import Writes, acknowledged_zxid
from node import client_events, fault_events
from node.client_events import WRITE_OPS, ClientDid
from node.events import Record, SessionOpened, SessionRefused, TxnsProposed
from node.zxid import show

_VALUES_MAX = 200
_EMPTY_FRAME = Frame((), (), (), None)


class ClientView:
    """The frame after the last record that was applied."""

    def __init__(self) -> None:
        self.trees = Trees()
        self.sessions = SessionTracker()
        self.frame = _EMPTY_FRAME
        self.fields: dict[str, Any] = {}  # the frame as JSON, once it shows something
        self.has_coordination = False  # some session has coordinated with others
        self._earlier = Tree()
        self._closed: frozenset[int] = frozenset()
        self._values: dict[int, str] = {}
        self._has_watches = False
        self._had_java = False
        self._gaps: set[int] = set()  # the sessions that have had one
        self._inputs: object = None  # of the frame

    def update(
        self,
        record: Record,
        state: ClusterState,
        writes: Writes,
        names: Sessions,
        usual: Caption | None,
    ) -> Caption | None:
        """Apply a record and return its caption; `usual` is that beside the servers."""
        before = dict(self.sessions.by_id)
        has_changed = self.track(record, state, writes, names)
        after = self.sessions.by_id
        session = after.get(self.sessions.subject_of(record.event))
        frame = self._next_frame(state, record.at_ms)
        result = (
            captions.event_caption(record, session, after, usual)
            or captions.commit_caption(frame if has_changed else None, before, after)
            or captions.session_caption(before, after)
            or _catch_up_caption(self.frame, frame, state)
        )
        if result:
            message = _message(record, session, frame)
            frame = frame._replace(
                actor=session.name if session else "", message=message
            )
        if frame != self.frame:
            self.frame = frame
            self.fields = to_json(frame)
            # The picture of the servers names the targets of faults by these.
            self.fields["names"] = {
                show(k): s.name for k, s in after.items() if s.is_lasting
            }
        return result

    def track(
        self, record: Record, state: ClusterState, writes: Writes, names: Sessions
    ) -> bool:
        """Apply a record without drawing it; return whether any znode has changed."""
        old_tree = self.trees.decided
        self._note(record.event)
        if record.node not in self.sessions.java:
            self.trees.update(record, state, writes.snapshots)
        self.sessions.update(record, state, self.trees, names)
        tree = self.trees.decided
        has_changed = tree is not old_tree and tree.znodes != old_tree.znodes
        if has_changed:
            self._earlier, self._closed = old_tree, old_tree.sessions - tree.sessions
        session = self.sessions.by_id.get(self.sessions.subject_of(record.event))
        if session and session.coordinates:
            self.has_coordination = True
        return has_changed

    def _note(self, event: object) -> None:
        match event:
            case JavaStarted(sid=sid):
                self.sessions.java.add(sid)
                self._had_java = True
                self.trees.by_server.pop(sid, None)
            case NodeEnded(sid=sid):
                self.sessions.java.discard(sid)
            case client_events.WatchRequested() | client_events.ClientWrote():
                self._has_watches = True
            case SessionOpened() if event.recorded_by:
                self._has_watches = True
            case client_events.ClientUnrecorded():
                self._gaps.add(event.session)
            case ClientDid(op="create" | "set") if zxid := acknowledged_zxid(event):
                self._values[zxid] = event.value
                if len(self._values) > _VALUES_MAX:
                    del self._values[next(iter(self._values))]

    def _next_frame(self, state: ClusterState, now_ms: float) -> Frame:
        """Compute the frame, unless the record has changed nothing that it shows."""
        sessions = self.sessions.by_id
        is_counting = any(s.silent_since_ms and not s.end for s in sessions.values())
        unrecorded = tuple(self._unrecorded(state))
        inputs = (
            dict(sessions),
            [
                tree.znodes
                for tree in (self.trees.decided, *self.trees.by_server.values())
            ],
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
            self.trees,
            sessions,
            self.sessions.former_names,
            self._earlier,
            self._closed,
            self._values,
            now_ms,
            has_java=bool(self.sessions.java),
        )
        return scene.frame()._replace(
            actor=self.frame.actor, message=self.frame.message, unrecorded=unrecorded
        )

    def _unrecorded(self, state: ClusterState) -> Iterator[Unrecorded]:
        """Yield each part of the picture that is missing."""
        if self.sessions.java or (self._had_java and not self.trees.by_server):
            yield "java"  # that covers the rest
            return
        if any(peer.is_standalone for peer in state.peers.values()):
            yield "writes"
        elif not self.trees.decided.is_complete:
            yield "writes" if self.trees.changes else "tree"
        sessions = self.sessions.by_id
        if any(key in self._gaps and not s.end for key, s in sessions.items()):
            yield "requests"
        if any(s.has_dropped_watches and not s.end for s in sessions.values()):
            yield "old-watches"
        if any(session.has_assumed_watches for session in sessions.values()):
            yield "reconnected"
        if self.sessions.skipped:
            yield "crowd"
        may_watch = any(s.name and not s.is_named for s in sessions.values())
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


def _message(record: Record, session: Session | None, frame: Frame) -> Message | None:
    """Return the request that this event ends, if a line can show it."""
    outcome: Outcome
    if session is None:
        return None
    match event := record.event:
        case TxnsProposed() if session.late_write:
            path, outcome = session.late_write.path, "refused"
        case SessionRefused(why="saw-newer-zxid"):
            path, outcome = f"n{record.node}", "refused"
        case fault_events.RequestLost(path=path):
            outcome = "lost-request"
        case fault_events.ReplyLost(path=path):
            outcome = "lost-reply"
        case ClientDid(result=result) if result not in ("unknown", "SESSION_EXPIRED"):
            path = session.created or event.path
            failure: Outcome = "refused" if event.op in WRITE_OPS else "error"
            outcome = "ok" if result.startswith("ok") else failure
        case _:
            return None
    if outcome == "lost-request" and all(znode.path != path for znode in frame.znodes):
        path = parent_of(path)
    return Message(session.name, path, outcome)
