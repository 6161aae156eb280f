"""Plain-language captions for the key events of a run.

The narrator has one line for every event of every server.  A caption covers the
whole ensemble, once: if four servers change their votes alike, only the first gets one.
"""

from typing import Any

from labctl.console.line import Line
from labctl.events import lab_events
from labctl.events.ballots import reason_for
from labctl.events.cluster_state import ClusterState, NodeState
from labctl.events.settled import blocked_links, connected_groups, leader_of
from labctl.events.states import LEADING, LOOKING, OBSERVING
from labctl.i18n.text import Text
from labctl.narration.deviations import deviation
from labctl.narration.guarantees import guarantee_text
from labctl.pictures.frames import current_vote, shown_epoch
from labctl.pictures.stuck_captions import reachable_voters, stuck_caption
from labctl.pictures.write_captions import Caption, caption, sync_caption, write_caption
from labctl.pictures.writes import Writes
from node import events, service_events
from node.events import Record
from node.zxid import counter_of

_RULE_BY_REASON = {"higher id": "id", "newer zxid": "zxid", "newer epoch": "epoch"}
_LINK_FAULTS = ("cut", "hold", "delay")
_NARRATED_EVENTS = (  # the narrator's own line will do
    lab_events.FaultSet,
    events.ConfigActivated,
    events.SessionExpired,
    service_events.ReadOnlyStarted,
)
_FAULT_EVENTS = (
    events.NodeStarted,
    lab_events.NodeEnded,
    lab_events.NodePaused,
    lab_events.NodeResumed,
    lab_events.FaultSet,
    lab_events.FaultHealed,
)
_POST_ELECTION_EVENTS = (events.LeaderEstablished, events.SyncPlanned)


class Captions:
    """Selects the key events of a run for captions, record by record."""

    def __init__(self, state: ClusterState) -> None:
        self.state = state
        self.reported: set[object] = set()  # since the last disturbance
        self.starting = False  # whether that disturbance was a server's start
        self.killed: tuple[int, ...] = ()  # by the current command
        self.members = set(state.peers)
        self.removed: tuple[int, ...] = ()  # by a change of the configuration
        # What the picture adds to explain the last election:
        self.majorities: dict[str, Any] | None = None
        self.marks: dict[int, int] = {}  # session records, by server

    def update(
        self, record: Record, line: Line | None, state: ClusterState, writes: Writes
    ) -> Caption | None:
        """Return the caption of this record, which led to `state`, if it has one."""
        before = self.state
        self.state = state
        event = record.event
        if isinstance(event, lab_events.VerbGiven):
            self.killed = event.nodes if event.verb == "kill" else ()
        if isinstance(event, _FAULT_EVENTS):
            self.reported.clear()
            self.starting = isinstance(event, events.NodeStarted)
        if isinstance(event, (*_FAULT_EVENTS, *_POST_ELECTION_EVENTS)):
            self.majorities = None
            self.marks = {}
        if isinstance(event, events.ConfigActivated) and state.config > before.config:
            members = {*event.voters, *event.observers}
            self.removed = tuple(sorted({*self.removed, *self.members} - members))
            self.members = members
        if isinstance(event, lab_events.NodeEnded):
            return self._caption_for_exit(before, event)
        if isinstance(event, lab_events.FaultSet) and event.kind == "pause":
            return None  # NodePaused has said it
        result = (
            _lab_caption(before, state, event)
            or self._timeout_caption(record.node, event)
            or self._stuck_caption(record.node, event)
            or self._election_caption(record.node, event, writes)
            or _server_caption(state, record.node, event)
            or write_caption(record, state, writes)
            or sync_caption(record, before, state, writes)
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
            return _crash_caption(before, state, event.sid)
        if any(state.peers[sid].up for sid in self.killed if sid in state.peers):
            return None
        nodes, self.killed = self.killed, ()
        have = sum(peer.voter for peer in state.alive())
        return caption("several-down", nodes=nodes, have=have, voters=len(state.voters))

    def _timeout_caption(self, sid: int, event: object) -> Caption | None:
        """Caption the first follower, and the first leader, whose timer runs out."""
        match event:
            case events.LeaderLost(why="silent", leader=peer):
                name = "leader-silent"
            case events.LearnerLost(why="silent", sid=peer):
                name = "follower-silent"
            case _:
                return None
        if not self._is_first_report(name):
            return None
        return caption(name, node=sid, peer=peer)._replace(silence=(sid, peer))

    def _stuck_caption(self, sid: int, event: object) -> Caption | None:
        """Say once why servers stay out, although they try again and again."""
        result = stuck_caption(self.state, sid, event)
        if result and self._is_first_report(result.what.key):
            return result
        return None

    def _election_caption(
        self, sid: int, event: object, writes: Writes
    ) -> Caption | None:
        if len(self.state.peers) == 1:
            return None
        match event:
            case events.ElectionStarted() if self.state.peers[sid].voter:
                return self._looking_caption(sid)
            case events.VoteChanged():
                return self._vote_change_caption(sid, event, writes)
            case events.ElectionDecided(state=state) if state == LEADING:
                self.reported.clear()
                return _elected_caption(self.state, sid, event)
            case events.StateChanged(new=state) if state == LEADING:
                return self._quorum_overlap_caption(sid, writes)
            case events.ElectionDecided(how="join", leader=leader):
                if event.state == OBSERVING:
                    return caption("observes", node=sid, leader=leader)
                if "caption.older-epoch" in self.reported:
                    return None  # it will refuse this leader again
                return caption("joined", node=sid, leader=leader)
            case _:
                return None

    def _vote_change_caption(
        self, sid: int, event: events.VoteChanged, writes: Writes
    ) -> Caption | None:
        state = self.state
        old, new = event.old_leader, event.new_leader
        rule = _RULE_BY_REASON.get(reason_for(event))
        side = reachable_voters(state, sid)
        # A minority's votes matter only while servers are starting to join it.
        is_relevant = {sid, new} <= {*side} and (state.agree(side) or self.starting)
        if not (is_relevant and rule and new != old):
            return None
        # A server whose earlier change was shown must not seem to keep that vote.
        if not self._is_first_report(new) and ("voter", sid) not in self.reported:
            return None
        self.reported.add(("voter", sid))
        if rule == "zxid" and old in state.peers:
            known_writes = writes.known_to(new, state)
            if writes.by_zxid and known_writes == writes.known_to(old, state):
                rule = "sessions"
                self.marks = {
                    voter: writes.count_session_records(voter, state) for voter in side
                }
        epochs = {"new_epoch": event.new_epoch, "old_epoch": event.old_epoch}
        return caption(f"vote.{rule}", node=sid, new=new, old=old, **epochs)

    def _quorum_overlap_caption(self, leader: int, writes: Writes) -> Caption | None:
        """Explain why the new leader has the last committed write that others lack."""
        state = self.state
        decision = state.peers[leader].ballots.decided
        safe_writes = [write for write in writes.by_zxid.values() if write.safe]
        if not decision or not safe_writes or state.groups:
            return None
        newest = max(safe_writes)
        if newest not in writes.held_by(leader, state):
            return None  # a wiped disk or a changed rule has lost it
        savers = writes.holders(newest, state)
        voters = tuple(sorted(decision.votes))
        if {*voters} <= {*savers} or not (state.agree(savers) and state.agree(voters)):
            return None
        self.majorities = {"write": newest.label, "saved": savers, "voted": voters}
        shared_sids = tuple(sid for sid in savers if sid in voters)
        return caption("overlap", shared=shared_sids, **self.majorities)

    def _looking_caption(self, sid: int) -> Caption | None:
        """Caption an election's start, or a minority that cannot elect a leader."""
        state = self.state
        side = reachable_voters(state, sid)
        looking_count = sum(state.peers[voter].state == LOOKING for voter in side)
        needed_count = min(2, len(side)) if state.agree(side) else len(side)
        if (
            looking_count < needed_count
            or leader_of(state, side)
            or not self._is_first_report(side)
        ):
            return None
        if state.agree(side):
            if any(_votes_for_another(state.peers[voter]) for voter in side):
                return caption("election.joined", node=sid)
            return caption("election")
        if any(state.agree(reachable_voters(state, voter)) for voter in side):
            return None  # a neighbour may still collect a majority
        if state.changed_rule:
            return None  # a majority is not what these servers wait for
        if state.groups:
            return caption("minority.groups", nodes=side)
        count = {"have": len(side), "voters": len(state.voters), "need": state.need}
        return caption("minority", nodes=side, **count)

    def _is_first_report(self, subject: object) -> bool:
        first = subject not in self.reported
        self.reported.add(subject)
        return first


def _apply_deviation(state: ClusterState, record: Record, original: Caption) -> Caption:
    """Replace the usual reason if a planted bug changed the server's rule."""
    broken_rule = deviation(state, record.node, record.event)
    if broken_rule is None:
        return original
    if state.bug_hidden:
        return original._replace(why=None)
    why = Text("caption.deviation", {"deviation": broken_rule})
    if broken_rule.key == "deviation.need":  # no count stands beside it here
        why = Text("caption.deviation.need", broken_rule.params)
    return original._replace(why=why)


def _lab_caption(
    before: ClusterState, state: ClusterState, event: object
) -> Caption | None:
    healed_fault = before.faults.get(getattr(event, "fault", ""))
    # The end of a pause has a caption of its own.
    resumed = healed_fault is not None and healed_fault.kind == "pause"
    match event:
        case lab_events.NodePaused(sid=sid):
            return caption("paused", node=sid)
        case lab_events.NodeResumed(sid=sid):
            return caption("resumed", node=sid)
        case lab_events.NodeWiped(sid=sid):
            return caption("wiped", node=sid)
        case lab_events.NodeAdded(sid=sid):
            return caption("added", node=sid)
        case lab_events.FaultSet(kind="partition"):
            sides = connected_groups(state, blocked_links(state)) or ()
            if len(sides) == 2:
                return caption("partition", one=sides[0], other=sides[1])
        case lab_events.FaultSet(kind=kind, links=links) if kind in _LINK_FAULTS:
            directions = tuple(f"n{link.replace('>', ' → n')}" for link in links)
            return caption(kind, links=directions)
        case lab_events.FaultHealed() if not resumed:
            return _repair_caption(state, healed_fault)
        case lab_events.GuaranteeBroken():
            return Caption(Text("caption.verdict"), guarantee_text(event))
        case _:
            pass
    return None


def _repair_caption(state: ClusterState, fault: lab_events.FaultSet | None) -> Caption:
    if not fault or fault.kind not in _LINK_FAULTS:
        return Caption(Text("caption.healed"), None)
    running = {str(peer.sid) for peer in state.peers.values() if peer.up}
    if any(set(link.split(">")) <= running for link in fault.links):
        return Caption(Text("caption.healed.links"), None)
    return caption("healed.links", "lost")


def _epoch_caption(
    before: ClusterState, state: ClusterState, sid: int
) -> Caption | None:
    """Return a caption if the epoch drawn for this leader has just increased."""
    if sid not in before.peers or len(state.voters) == 1 or not _is_leading(state, sid):
        return None
    epoch = shown_epoch(state.peers[sid])
    if epoch <= shown_epoch(before.peers[sid]):
        return None
    return caption("epoch", node=sid, epoch=epoch)


def _votes_for_another(peer: NodeState) -> bool:
    vote = current_vote(peer)
    return peer.state == LOOKING and vote is not None and vote.leader != peer.sid


def _crash_caption(before: ClusterState, state: ClusterState, sid: int) -> Caption:
    has_leader = any(peer.up and peer.state == LEADING for peer in state.peers.values())
    if before.peers[sid].state == LEADING and not has_leader and len(state.peers) > 1:
        return caption("leader-down", node=sid)
    leader = state.quorum_leader()
    if leader and leader_of(state, reachable_voters(state, leader.sid)) == leader:
        return caption("follower-down", node=sid, leader=leader.sid)
    voter_count = sum(peer.voter for peer in state.alive())
    return caption("down", node=sid, have=voter_count, voters=len(state.voters))


def _elected_caption(
    state: ClusterState, sid: int, event: events.ElectionDecided
) -> Caption:
    """Caption a new leader, and name the votes that have outlived their servers."""
    counts = {"node": sid, "have": len(event.votes), "voters": event.voters}
    if state.groups:
        return caption("elected.groups", **counts)
    down = {peer.sid for peer in state.peers.values() if not peer.up}
    gone = tuple(sorted(down.intersection(event.votes)))
    return caption("elected", "outlived" if gone else "", nodes=gone, **counts)


def _server_caption(state: ClusterState, sid: int, event: object) -> Caption | None:
    match event:
        case events.NodeStarted():
            return caption(
                "started", "alone" if len(state.peers) == 1 else "", node=sid
            )
        case events.LeadershipLost(why="no-quorum"):
            return caption("resigned", node=sid)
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
