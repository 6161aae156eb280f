"""Plain-language captions for the key events of a run.

The narrator has one line for every event of every server.  A caption covers the
whole ensemble, once: if four servers change their votes alike, only the first gets one.
"""

from labctl.base.console.line import Line
from labctl.base.i18n.text import Text
from labctl.core.events import lab_events
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.states import LEADING
from labctl.core.narration.deviations import deviation
from labctl.web.pictures.election_captions import ElectionCaptions
from labctl.web.pictures.fault_captions import crash_caption, fault_caption
from labctl.web.pictures.frames import shown_epoch
from labctl.web.pictures.student_captions import student_zab_caption
from labctl.web.pictures.write_captions import (
    Caption,
    caption,
    sync_caption,
    write_caption,
)
from labctl.web.pictures.writes import Writes
from node.events import events, service_events
from node.events.events import Record
from node.zxid import counter_of

_NARRATED_EVENTS = (  # the narrator's own line will do
    lab_events.FaultSet,
    events.ConfigActivated,
    events.SessionExpired,
    service_events.ReadOnlyStarted,
)


class Captions:
    """Selects the key events of a run for captions, record by record."""

    def __init__(self, state: ClusterState) -> None:
        self.state = state
        self.elections = ElectionCaptions(state)
        self.killed: tuple[int, ...] = ()  # by the current command
        self.members = set(state.peers)
        self.removed: tuple[int, ...] = ()  # by a change of the configuration

    def update(
        self, record: Record, line: Line | None, state: ClusterState, writes: Writes
    ) -> Caption | None:
        """Return the caption of this record, which led to `state`, if it has one."""
        before = self.state
        self.state = state
        event = record.event
        if isinstance(event, lab_events.VerbGiven):
            self.killed = event.nodes if event.verb in ("kill", "stop") else ()
        if isinstance(event, lab_events.ConfigEdited):
            changes = " · ".join(event.changes)
            return caption("edited", node=event.sid, file=event.file, changes=changes)
        if _is_standalone(state, record):
            is_serving = isinstance(event, events.ServingClients)
            return caption("standalone", node=record.node) if is_serving else None
        election_caption = self.elections.update(record, state, writes)
        if isinstance(event, events.ConfigActivated) and state.config > before.config:
            members = {*event.voters, *event.observers}
            self.removed = tuple(sorted({*self.removed, *self.members} - members))
            self.members = members
        if isinstance(event, lab_events.NodeEnded):
            return self._caption_for_exit(before, event)
        if isinstance(event, lab_events.FaultSet) and event.kind == "pause":
            return None  # NodePaused has the caption
        result = (
            fault_caption(before, state, event)
            or election_caption
            or _server_caption(state, record.node, event)
            or _zab_caption(record, before, state, writes)
            or _epoch_caption(before, state, record.node)
        )
        needs_line = not result and isinstance(event, _NARRATED_EVENTS)
        if needs_line and line and line.level == "story":
            return Caption(line.what, line.why)
        if result and record.node in before.peers:
            return _apply_deviation(before, record, result)
        return result

    def _caption_for_exit(
        self, before: ClusterState, event: lab_events.NodeEnded
    ) -> Caption | None:
        """Caption the servers killed by one command, once the last has exited."""
        state = self.state
        if event.sid not in before.peers:
            return None
        if event.sid in self.removed:
            return caption("removed", node=event.sid)
        if len(self.killed) < 2 or event.sid not in self.killed:
            return crash_caption(before, state, event.sid)
        if any(state.peers[sid].up for sid in self.killed if sid in state.peers):
            return None
        nodes, self.killed = self.killed, ()
        have = sum(peer.voter for peer in state.alive())
        return caption("several-down", nodes=nodes, have=have, voters=state.voter_count)


def _zab_caption(
    record: Record, before: ClusterState, state: ClusterState, writes: Writes
) -> Caption | None:
    usual = write_caption(record, state, writes)
    usual = usual or sync_caption(record, before, state, writes)
    if state.replication_file:
        return student_zab_caption(record, usual, state, writes)
    return usual


def _apply_deviation(state: ClusterState, record: Record, original: Caption) -> Caption:
    """Replace the usual reason if a planted bug changed the server's rule."""
    broken_rule = deviation(state, record.node, record.event)
    if broken_rule is None:
        return original
    if state.bug_hidden:
        return original._replace(why=None)
    why = Text("caption.deviation", {"deviation": broken_rule})
    # A deviation that refers to a count has its own wording: a caption has no count.
    return original._replace(why=broken_rule.variant("caption.{}") or why)


def _epoch_caption(
    before: ClusterState, state: ClusterState, sid: int
) -> Caption | None:
    """Return a caption if the epoch drawn for this leader has just increased."""
    if sid not in before.peers or state.voter_count == 1 or not _is_leading(state, sid):
        return None
    epoch = shown_epoch(state.peers[sid])
    if epoch <= shown_epoch(before.peers[sid]):
        return None
    return caption("epoch", node=sid, epoch=epoch).as_routine()


def _server_caption(state: ClusterState, sid: int, event: object) -> Caption | None:
    match event:
        case events.NodeStarted():
            return caption(
                "started", "alone" if len(state.peers) == 1 else "", node=sid
            )
        case events.LeadershipLost(why="no-quorum"):
            return caption("resigned", node=sid)
        case events.LeadershipLost(
            why="no-epoch-quorum" | "outvoted" | "no-epoch-acks" | "no-newleader-quorum"
        ):
            return caption("resigned", "unestablished", node=sid)
        case events.ConfigActivated() if _is_leading(state, sid):
            if counter_of(event.version) and event.voters != event.old_voters:
                return caption("voters", nodes=event.voters)
            return None
        case events.SessionClosed() if event.ephemerals and _is_leading(state, sid):
            return caption("ephemerals")
        case _:
            return None


def _is_leading(state: ClusterState, sid: int) -> bool:
    return state.peers[sid].state == LEADING


def _is_standalone(state: ClusterState, record: Record) -> bool:
    peer = state.peers.get(record.node)
    return bool(peer and peer.is_standalone and lab_events.reporter_of(record))
