"""Captions for timeouts and elections; each is given once for the whole ensemble."""

from typing import Any

from labctl.core.events import lab_events
from labctl.core.events.ballots import reason_for
from labctl.core.events.cluster_state import ClusterState, NodeState
from labctl.core.events.settled import leader_of
from labctl.core.events.states import LEADING, LOOKING, OBSERVING
from labctl.core.narration.student_election import failure_text, support_text
from labctl.web.pictures.frames import current_vote
from labctl.web.pictures.stuck_captions import reachable_voters, stuck_caption
from labctl.web.pictures.write_captions import Caption, Loop, caption
from labctl.web.pictures.writes import Writes
from node.events import events
from node.events.events import Record
from node.events.fault_events import MessageLost
from node.events.service_events import CodeFailed

_RULE_BY_REASON = {
    "higher id": "id",
    "newer zxid": "zxid",
    "newer epoch": "epoch",
    "changed rule": "changed",
}
_FAULT_EVENTS = (
    events.NodeStarted,
    lab_events.NodeEnded,
    lab_events.NodePaused,
    lab_events.NodeResumed,
    lab_events.FaultSet,
    lab_events.FaultHealed,
)
_POST_ELECTION_EVENTS = (
    events.LeaderEstablished,
    events.SyncPlanned,
    events.ConfigActivated,
)


class ElectionCaptions:
    """Follows the elections of a run. A shallow copy of it is independent."""

    def __init__(self, state: ClusterState) -> None:
        self.state = state
        self.reported: frozenset[object] = frozenset()  # since the last disturbance
        self.starting = False  # whether that disturbance was a server's start
        self.has_voted = False  # whether a vote was captioned since then
        # What the picture adds to explain the last election, or a reconfig:
        self.majorities: dict[str, Any] | None = None
        self.marks: dict[int, int] = {}  # session records, by server

    def update(
        self, record: Record, state: ClusterState, writes: Writes
    ) -> Caption | None:
        """Return the caption of this record, which led to `state`, if it has one."""
        self.state = state
        event = record.event
        if isinstance(event, _FAULT_EVENTS):
            self.reported = frozenset()
            self.has_voted = False
            self.starting = isinstance(event, events.NodeStarted)
        if isinstance(event, (*_FAULT_EVENTS, *_POST_ELECTION_EVENTS)):
            self.majorities = None
            self.marks = {}
        return (
            self._timeout_caption(record.node, event)
            or self._stuck_caption(record.node, event)
            or self._election_caption(record.node, event, writes)
            or self._reconfig_caption(record.node, event)
        )

    def _reconfig_caption(self, sid: int, event: object) -> Caption | None:
        """Caption a leader's proposal of other voters, and outline both lists."""
        if not isinstance(event, events.ConfigProposed) or self.state.quorum.groups:
            return None
        peers = self.state.peers
        old, new = event.old_voters, event.voters
        if old == new or not {sid, *old, *new} <= peers.keys():
            return None
        if peers[sid].state != LEADING or not peers[sid].serving:
            return None
        needs = {"old_need": event.old_need, "need": event.need}
        self.majorities = {"saved": old, "voted": new, **needs}
        return caption("two-majorities", node=sid, old=old, new=new, **needs)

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
        if result and self._is_first_report(result.loop or result.what.fingerprint()):
            return result
        return None

    def _election_caption(
        self, sid: int, event: object, writes: Writes
    ) -> Caption | None:
        if len(self.state.peers) == 1:
            return None
        if isinstance(event, CodeFailed):
            return caption("code.failed", node=sid, why=failure_text(event))
        if sid in self.state.peers and self.state.peers[sid].ballots.code:
            return self._student_caption(sid, event)
        match event:
            case events.ElectionStarted() | events.VoteChanged() if (
                Loop.ELECTION in self.reported
            ):
                return None  # the same election repeats until something changes
            case events.ElectionStarted():
                return self._looking_caption(sid)
            case events.VoteChanged() if not self.state.peers[sid].ballots.only_listens:
                return self._vote_change_caption(sid, event, writes)
            case events.ElectionDecided(state=state) if state == LEADING:
                self.reported = frozenset()
                self.has_voted = True
                return _elected_caption(self.state, sid, event)
            case events.StateChanged(new=state) if state == LEADING:
                return self._quorum_overlap_caption(sid, writes)
            case events.ElectionDecided(how="join", leader=leader):
                if event.state == OBSERVING:
                    return caption("observes", node=sid, leader=leader)
                if Loop.JOIN in self.reported:
                    return None  # the server will refuse this leader again
                why = "late" if self.has_voted else ""
                return caption("joined", why, node=sid, leader=leader)
            case _:
                return None

    def _student_caption(self, sid: int, event: object) -> Caption | None:
        """Caption what a student's code did, but not the later turns of a loop."""
        match event:
            case events.ElectionStarted(code=file):
                result = caption("code.start", node=sid, file=file)
            case events.VoteChanged(old_leader=old, new_leader=new) if old != new:
                result = caption("code.vote", node=sid, old=old, leader=new)
            case events.ElectionDecided(leader=leader):
                why = support_text(sid, event)
                result = caption("code.decision", node=sid, leader=leader, why=why)
            case MessageLost(type="NOTIFICATION", to=peer):
                result = caption("code.lost", node=sid, peer=peer)
            case _:
                return None
        step = type(event), sid, result.what.params.get("leader")
        return result if self._is_first_report(step) else None

    def _vote_change_caption(
        self, sid: int, event: events.VoteChanged, writes: Writes
    ) -> Caption | None:
        state = self.state
        old, new = event.old_leader, event.new_leader
        rule = _RULE_BY_REASON.get(reason_for(event))
        side = reachable_voters(state, sid)
        # A minority's votes matter only while servers are starting to join that side.
        is_relevant = {sid, new} <= {*side} and (state.agree(side) or self.starting)
        if not (is_relevant and rule and new != old) or _is_outdated(state, event):
            return None
        # A server whose earlier change was shown must not seem to keep that vote.
        if not self._is_first_report(new) and ("voter", sid) not in self.reported:
            return None
        self.reported |= {("voter", sid)}
        self.has_voted = True
        if rule == "zxid" and old in state.peers:
            known_writes = writes.known_to(new, state)
            if writes.by_zxid and known_writes == writes.known_to(old, state):
                rule = "sessions"
                self.marks = {
                    voter: writes.count_session_records(voter, state) for voter in side
                }
        epochs = {"new_epoch": event.new_epoch, "old_epoch": event.old_epoch}
        result = caption(f"vote.{rule}", node=sid, new=new, old=old, **epochs)
        if rule == "id":
            return result.as_routine()
        is_secret = rule == "changed" and state.bug_hidden
        return result._replace(why=None) if is_secret else result

    def _quorum_overlap_caption(self, leader: int, writes: Writes) -> Caption | None:
        """Explain why the new leader has the last committed write that others lack."""
        state = self.state
        decision = state.peers[leader].ballots.decided
        safe_writes = [write for write in writes.by_zxid.values() if write.safe]
        if not decision or not safe_writes or state.quorum.groups:
            return None
        newest = max(safe_writes)
        if newest not in writes.held_by(leader, state):
            return None  # a wiped disk or a changed rule has lost the write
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
        if not state.peers[sid].voter:
            return self._lone_observer_caption(sid)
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
            self.has_voted = True
            if any(_votes_for_another(state.peers[voter]) for voter in side):
                return caption("election.joined", node=sid).as_routine()
            return caption("election").as_routine()
        if any(state.agree(reachable_voters(state, voter)) for voter in side):
            return None  # a neighbour may still collect a majority
        if state.changed_rule:
            return None  # a majority is not what these servers wait for
        if state.quorum.groups:
            return caption("minority.groups", nodes=side)
        count = {"have": len(side), "voters": state.voter_count, "need": state.need}
        return caption("minority", nodes=side, **count)

    def _lone_observer_caption(self, sid: int) -> Caption | None:
        """Caption the first observer that is left with too few voters."""
        state = self.state
        if state.changed_rule or state.agree(reachable_voters(state, sid)):
            return None
        if self.starting or not self._is_first_report(OBSERVING):
            return None
        return caption("observer-waits", node=sid)

    def _is_first_report(self, subject: object) -> bool:
        first = subject not in self.reported
        self.reported |= {subject}
        return first


def _is_outdated(state: ClusterState, event: events.VoteChanged) -> bool:
    """Return whether a ballot no longer describes its candidate's epoch and log."""
    ballots = (
        (event.old_leader, event.old_epoch, event.old_zxid),
        (event.new_leader, event.new_epoch, event.new_zxid),
    )
    for sid, epoch, zxid in ballots:
        if peer := state.peers.get(sid):
            has_written = peer.serving and peer.log.last > zxid
            if has_written or peer.current_epoch > epoch:
                return True
    return False


def _votes_for_another(peer: NodeState) -> bool:
    vote = current_vote(peer)
    return peer.state == LOOKING and vote is not None and vote.leader != peer.sid


def _elected_caption(
    state: ClusterState, sid: int, event: events.ElectionDecided
) -> Caption:
    """Caption a winner; name the voters that have gone down, or another winner."""
    counts = {"node": sid, "have": len(event.votes), "voters": event.voters}
    if state.quorum.groups:
        return caption("elected.groups", **counts)
    down = {peer.sid for peer in state.peers.values() if not peer.up}
    gone = tuple(sorted(down.intersection(event.votes)))
    if gone:
        return caption("elected", "outlived", nodes=gone, **counts)
    for peer in state.alive():
        if peer.sid != sid and peer.state == LEADING and not peer.serving:
            return caption("elected", "rival", rival=peer.sid, **counts)
    return caption("elected", **counts).as_routine()
