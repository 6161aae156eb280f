"""Explain the state of a node or of the lab, from the timeline of a recording."""

import itertools
from collections.abc import Iterable
from typing import NamedTuple

from labctl.base.console.glyphs import state_label
from labctl.base.console.line import STORY, Line
from labctl.base.i18n.text import Text
from labctl.core.events.ballots import Ballot
from labctl.core.events.causes import end_of_fault
from labctl.core.events.cluster_state import ClusterState, NodeState, with_voter_count
from labctl.core.events.lab_events import (
    FaultSet,
    NodeEnded,
    NodePaused,
    NodeWiped,
    reporter_of,
    silent_host_of,
)
from labctl.core.events.participants import participants
from labctl.core.events.states import FOLLOWING, LEADING, LOOKING, STANDALONE
from labctl.core.events.verdict.findings import Absence, Undecided
from labctl.core.narration.counting import count_text
from labctl.core.narration.deviations import deviation, with_deviation
from labctl.core.narration.reach import (
    absent_voters,
    lab_obstacles,
    minority_text,
    obstacles,
    read_only_servers,
)
from labctl.core.narration.recoveries import awaited_ends
from labctl.core.narration.student_election import account_of
from labctl.core.narration.summary import comparison
from labctl.core.narration.timeline import Timeline
from labctl.core.narration.verdict import explanation, repair_text, wait_text
from node.events import events
from node.events.events import Record

_WITHOUT_ROLE = ("DOWN", "PAUSED", LOOKING, "STARTING")
_LEADER_LOSS_EVENTS = (
    events.LeadershipLost,
    events.PortUnavailable,
    events.LeaderLost,
    NodeEnded,
)
_ELECTION_EVENTS = (
    events.ElectionDecided,
    events.VoteChanged,
    events.QuorumAgreed,
    events.ElectionStarted,
    events.NotificationReceived,
)
_RESULT_EVENTS = (
    events.EpochProposed,
    events.SyncPlanned,
    events.LeaderEstablished,
    events.UpToDate,
    events.LeadershipLost,
)
_DECISION_EVENTS = (
    events.ElectionDecided,
    events.ElectionStarted,
    events.LeaderLost,
    events.NodeStarted,
    events.NodeStopped,
)


class CastVote(NamedTuple):
    """One row of the table of votes."""

    voter: int
    vote: Ballot
    heard: bool  # received by the node being explained, or its own vote
    own: Ballot | None = None  # the voter's own data, as it entered this election


class ChainStep(NamedTuple):
    """One event of a causal chain, with its narration line."""

    number: int
    record: Record
    line: Line


class Grounds(NamedTuple):
    """The rules and facts behind a server's vote or role."""

    remarks: tuple[Text, ...] = ()
    wins: tuple[tuple[int, Text], ...] = ()  # each rival, and why that rival lost
    has_joined: bool = False  # a leader was there already, so no votes were compared
    by_code: bool = False  # a student's election: the remarks are facts, not rules


class Reason(NamedTuple):
    """The explanation of one node's state, or of one event."""

    sid: int | None  # None: the lab
    number: int  # of the event that decided; 0: there was none
    state: Text
    votes: tuple[CastVote, ...] = ()
    tally: Text | None = None
    grounds: Grounds = Grounds()
    chain: tuple[ChainStep, ...] = ()
    repair: Text | None = None  # what would restore a lost quorum
    failures: tuple[Text, ...] = ()  # faults and failed connections in a node's way
    waiting: Text | None = None  # what the ensemble waits for
    election: events.ElectionDecided | None = None  # if a plain majority decided
    headline: Text | None = None  # the state and that majority, in one sentence
    is_well: bool | None = None  # it serves, and writes commit; None: an event

    @property
    def rules(self) -> tuple[Text, ...]:
        """The grounds as sentences, the comparisons first."""
        wins = (
            Text("why.against", {"loser": loser, "reason": reason})
            for loser, reason in self.grounds.wins
        )
        return (*wins, *self.grounds.remarks)


def explain_node(timeline: Timeline, sid: int) -> Reason:
    """Explain a node's state at the end of the timeline."""
    cluster = timeline.at(timeline.end)
    state = describe_state(cluster, sid)
    number = _deciding_event(timeline, sid)
    if cluster.peers[sid].status == STANDALONE:
        return Reason(sid, number, state, is_well=False)
    if not number:
        return _with_verdict(Reason(sid, 0, state), cluster)
    reason = explain_event(timeline, number, sid)
    chain = _with_ends((*reason.chain, *_consequences(timeline, sid, number)), timeline)
    if _is_handover(timeline.recording.records[number - 1].event):
        reason = reason._replace(
            grounds=Grounds(_handover_rules(timeline, sid, number))
        )
    if cluster.peers[sid].status == LOOKING and reason.votes:  # its election goes on
        reason = reason._replace(
            votes=received_votes(cluster, sid), grounds=vote_comparisons(cluster, sid)
        )
    headline = _node_headline(reason.election, cluster.peers[sid])
    reason = reason._replace(state=state, chain=chain, headline=headline)
    reason = _with_reach(_with_verdict(reason, cluster), cluster.seen_by(sid), sid)
    if cluster.peers[sid].status == LOOKING:
        return _with_outage_events(reason, timeline)
    if cluster.peers[sid].serving:
        told = {step.number for step in chain}
        return _with_events(reason, timeline, awaited_ends(timeline, sid, told))
    return reason


def _with_events(reason: Reason, timeline: Timeline, numbers: Iterable[int]) -> Reason:
    """Add these events to the history, each with its own causes."""
    added = {cause for number in numbers for cause in timeline.chain(number)}
    added -= {step.number for step in reason.chain}
    steps = [step for number in added if (step := _chain_step(timeline, number))]
    return reason._replace(chain=_with_ends((*reason.chain, *steps), timeline))


def _with_ends(steps: Iterable[ChainStep], timeline: Timeline) -> tuple[ChainStep, ...]:
    """Sort a history, and add the end of each of its faults that ended within it."""
    records = timeline.recording.records
    by_number = {step.number: step for step in steps}
    last = max(by_number, default=0)
    for number in list(by_number):
        if (end := end_of_fault(records, number - 1, last)) is None:
            continue
        for added in timeline.chain(end + 1):
            if step := _chain_step(timeline, added):
                by_number[added] = step
    return tuple(by_number[number] for number in sorted(by_number))


def _with_outage_events(reason: Reason, timeline: Timeline) -> Reason:
    """Add all that ended a quorum, although only the last event has set it off."""
    cluster = timeline.at(timeline.end)
    verdict = cluster.verdict()
    if verdict.can_commit:
        return reason
    halts = [_deciding_event(timeline, s) for s in (*verdict.stopped, *verdict.paused)]
    faults = {
        record.event.fault: number
        for number, record in enumerate(timeline.recording.records, start=1)
        if isinstance(record.event, FaultSet)
        and record.event.fault in verdict.obstacles
    }
    return _with_events(reason, timeline, filter(None, (*halts, *faults.values())))


def _with_wipes(
    reason: Reason, timeline: Timeline, decision: events.ElectionDecided
) -> Reason:
    """Name the voters of an election that no leader had synchronized since a wipe."""
    wipes: dict[int, int] = {}
    for number, record in enumerate(timeline.recording.records[: reason.number], 1):
        if isinstance(record.event, NodeWiped) and record.event.sid in decision.votes:
            wipes[record.event.sid] = number
        elif isinstance(record.event, events.UpToDate | events.LeaderEstablished):
            wipes.pop(record.node, None)
    if not wipes:
        return reason
    remark = Text("why.wiped", {"nodes": tuple(sorted(wipes))})
    grounds = reason.grounds._replace(remarks=(*reason.grounds.remarks, remark))
    return _with_events(reason._replace(grounds=grounds), timeline, wipes.values())


def _is_ordinary_election(cluster: ClusterState, record: Record) -> bool:
    event = record.event
    return (
        isinstance(event, events.ElectionDecided)
        and event.how == "vote"
        and len(event.votes) >= event.need
        and cluster.quorum.is_plain
        and not deviation(cluster, record.node, event)
    )


def _node_headline(
    election: events.ElectionDecided | None, peer: NodeState
) -> Text | None:
    """Return one sentence for a server that serves after an ordinary election."""
    if election is None or peer.status in _WITHOUT_ROLE or not peer.serving:
        return None
    if peer.state == LEADING:
        return _headline("short.why.leads", election, peer.leader, peer.leader)
    if election.state == FOLLOWING:
        return _headline("short.why.follows", election, peer.sid, peer.leader)
    return None


def _headline(
    key: str, election: events.ElectionDecided, sid: int | None, leader: int | None
) -> Text:
    params = {"have": len(election.votes), "sid": sid, "leader": leader}
    return Text(key, election._asdict() | params)


def _with_verdict(reason: Reason, cluster: ClusterState) -> Reason:
    """Add what the ensemble waits for, and what would repair it."""
    verdict = cluster.verdict()
    waiting = wait_text(verdict)
    wait = verdict.wait
    if isinstance(wait, Absence) and reason.sid not in (
        None,
        *wait.servers,
    ):
        waiting = None
    is_well = verdict.is_well
    if reason.sid is not None:
        is_well = is_well and reason.sid in {
            p.sid for p in cluster.alive() if p.serving
        }
    return reason._replace(
        waiting=waiting, repair=repair_text(verdict), is_well=is_well
    )


def _with_reach(reason: Reason, cluster: ClusterState, sid: int) -> Reason:
    """Add the faults on a running node's links; too few voters outweigh any vote."""
    status = cluster.peers[sid].status
    if status in ("DOWN", "PAUSED"):
        return reason
    failures = read_only_servers(cluster, sid) + obstacles(cluster, sid)
    if status == LOOKING and (minority := minority_text(cluster, sid)):
        reason = reason._replace(grounds=Grounds((minority,)))
        failures += absent_voters(cluster)
    return reason._replace(failures=tuple(failures))


def explain_event(timeline: Timeline, number: int, sid: int | None = None) -> Reason:
    """Explain why the event with this number happened."""
    record = timeline.record(number)
    cluster = timeline.at(number).seen_by(record.node)
    record = with_voter_count(cluster, record)
    subject_sid = reporter_of(record) if sid is None else sid
    event = record.event
    line = timeline.line(number)
    description = line.what if line else Text("as-is", {"text": type(event).__name__})
    steps = [step for n in timeline.chain(number) if (step := _chain_step(timeline, n))]
    is_election = isinstance(event, _ELECTION_EVENTS) and record.node in cluster.peers
    reason = Reason(
        sid=subject_sid,
        number=number,
        state=description,
        votes=received_votes(cluster, record.node) if is_election else (),
        tally=_describe_tally(cluster, record),
        grounds=vote_comparisons(cluster, record.node) if is_election else Grounds(),
        chain=_with_ends(steps, timeline),
        election=event if _is_ordinary_election(cluster, record) else None,
    )
    if isinstance(event, events.ElectionDecided) and event.how == "vote":
        return _with_wipes(reason, timeline, event)
    return reason


def explain_lab(timeline: Timeline) -> Reason:
    """Explain why the leader leads, or why there is none."""
    cluster = timeline.at(timeline.end)
    verdict = cluster.verdict()
    silent_hosts = (name for name, f in cluster.faults.items() if silent_host_of(f))
    if verdict.leader is not None and verdict.can_commit:
        reason = explain_node(timeline, verdict.leader)
    elif number := _outage_event(timeline, (*verdict.repair.heal, *silent_hosts)):
        reason = explain_event(timeline, number)
    else:
        reason = Reason(None, 0, explanation(verdict))
    if isinstance(verdict.wait, Undecided):
        waiting = [cluster.peers[sid] for sid in verdict.wait.servers]
        accounts = (account_of(p.sid, p.ballots) for p in waiting if p.ballots.changes)
        facts = tuple(itertools.chain(*accounts))
        reason = reason._replace(grounds=Grounds(facts, by_code=True))
    is_healthy = verdict.quorum and verdict.can_commit and not verdict.is_stalled
    is_unusual = verdict.rule or not verdict.is_well
    headline = None
    if reason.election and is_healthy and not is_unusual:
        leader = verdict.leader
        headline = _headline("short.why.leads", reason.election, leader, leader)
    failures = read_only_servers(cluster) + lab_obstacles(cluster, verdict)
    reason = reason._replace(
        sid=None,
        state=explanation(verdict),
        headline=headline,
        failures=tuple(failures),
    )
    return _with_verdict(_with_outage_events(reason, timeline), cluster)


def _outage_event(timeline: Timeline, causes: tuple[str, ...]) -> int:
    """Return the number of the last event that cost the ensemble its leader, or 0.

    A fault counts only if it is one of the `causes` that the repair removes. A failed
    attempt to take a role counts only if no server has lost one.
    """
    failed_attempt = 0
    for number in range(timeline.end, 0, -1):
        record = timeline.recording.records[number - 1]
        event = record.event
        if isinstance(event, events.LeaderLost | events.LeadershipLost):
            peer = timeline.at(number - 1).peers.get(record.node)
            if peer and not peer.serving:
                failed_attempt = failed_attempt or number
                continue
        if isinstance(event, _LEADER_LOSS_EVENTS):
            return number
        # No server reports a silent fault, and any loss before that fault was repaired.
        is_obstacle = isinstance(event, FaultSet) and event.fault in causes
        is_silent = is_obstacle or isinstance(event, NodePaused)
        if is_silent and timeline.at(number - 1).verdict().can_commit:
            return number
    return failed_attempt


def describe_state(cluster: ClusterState, sid: int) -> Text:
    """Describe a node's current state in one line."""
    peer = cluster.peers[sid]
    params: dict[str, object] = {
        "sid": sid,
        "shape": state_label(peer.status),
        "epoch": peer.epoch,
        "leader": peer.leader,
        "phase": peer.phase,
    }
    if peer.status in _WITHOUT_ROLE:
        return Text("why.is", params)
    if peer.status == STANDALONE:
        return Text("why.standalone", params)
    key = "why.leads" if peer.state == LEADING else "why.follows"
    if not peer.serving:
        key = "why.not-serving"
    return Text(key, params)


def received_votes(cluster: ClusterState, sid: int) -> tuple[CastVote, ...]:
    """Return each voter's vote, as this node received it."""
    received = cluster.peers[sid].ballots.received
    rows = {peer: CastVote(peer, vote, heard=True) for peer, vote in received.items()}
    for peer in participants(cluster, sid).values():
        vote = peer.ballots.vote
        if peer.sid not in rows and vote is not None:
            rows[peer.sid] = CastVote(peer.sid, vote, heard=peer.sid == sid)
        first_vote = peer.ballots.changes[0].vote
        if peer.sid in rows and first_vote.leader == peer.sid:
            rows[peer.sid] = rows[peer.sid]._replace(own=first_vote)
    cast = (rows[peer] for peer in cluster.voters if peer in rows)
    return tuple(row for row in cast if row.vote.candidate is not None)  # weight 0


def vote_comparisons(cluster: ClusterState, sid: int) -> Grounds:
    """Explain why this node's vote beats each rival, and list the missing votes."""
    election = cluster.peers[sid].ballots
    if election.code:
        return Grounds(account_of(sid, election), by_code=True)
    decision = election.decided
    if decision is not None and decision.how == "join" and decision.leader != sid:
        params = {"leader": decision.leader, "have": len(decision.votes)}
        key = "why.joined.groups" if cluster.quorum.groups else "why.joined"
        joined = Text(key, {**params, "need": decision.need})
        return Grounds((joined,), has_joined=True)
    best = election.vote
    if best is None or best.leader not in cluster.peers:
        return Grounds()
    heard_sids = {sid} | {
        s for s, vote in election.received.items() if vote.round == best.round
    }
    wins = []
    unheard_sids = []
    for peer in participants(cluster, sid).values():
        initial_vote = peer.ballots.changes[0].vote  # each began with a vote for itself
        if initial_vote.leader != peer.sid or peer.sid == best.leader:
            continue
        if peer.sid not in heard_sids:
            unheard_sids.append(peer.sid)
        elif best.advantage_over(initial_vote):
            wins.append((peer.sid, comparison(best, initial_vote)))
    if not unheard_sids:
        return Grounds(wins=tuple(wins))
    unheard_params = {"sid": sid, "nodes": tuple(unheard_sids), "round": best.round}
    return Grounds((Text("why.not-compared", unheard_params),), tuple(wins))


def _describe_tally(cluster: ClusterState, record: Record) -> Text | None:
    event = record.event
    match event:
        case events.ElectionDecided(how=events.BY_CODE):
            return None  # the code may not have counted at all
        case events.ElectionDecided() | events.QuorumAgreed():
            votes = event.votes
        case events.LeaderEstablished():
            votes = event.sids
        case _:
            return None
    params = {**event._asdict(), "votes": votes, "have": len(votes)}
    if problem := deviation(cluster, record.node, event):
        return with_deviation(cluster, Text("why.counted", params), problem)
    has_quorum = len(votes) >= event.need
    tally_text = Text("why.enough" if has_quorum else "why.few", params)
    return count_text(cluster, tally_text, votes)


def _deciding_event(timeline: Timeline, sid: int) -> int:
    """Return the number of the event that put the node in its current state."""
    peer = timeline.at(timeline.end).peers[sid]
    is_halted = peer.paused or not peer.up
    for number in range(timeline.end, 0, -1):
        record = timeline.recording.records[number - 1]
        event = record.event
        if is_halted and isinstance(event, NodeEnded | NodePaused) and event.sid == sid:
            return number
        is_decision = isinstance(event, _DECISION_EVENTS) or _is_handover(event)
        # A server may have voted between the command and its exit.
        if not peer.up or peer.is_standalone:
            is_decision = isinstance(event, events.NodeStarted | events.NodeStopped)
        if is_decision and record.node == sid:
            return number
    return 0


def _is_handover(event: object) -> bool:
    return isinstance(event, events.StateChanged) and event.why == "handed over"


def _handover_rules(timeline: Timeline, sid: int, number: int) -> tuple[Text, ...]:
    """Explain the handover that ended a node's previous role in this event."""
    config = None
    for record in reversed(timeline.recording.records[:number]):
        if isinstance(record.event, events.ConfigActivated) and record.node == sid:
            config = record.event
            break
    for record in timeline.recording.records:
        event = record.event
        if not isinstance(event, events.LeaderDesignated) or config is None:
            continue
        if event.version == config.version and event.leader not in (record.node, -1):
            params = {"old": record.node, "leader": event.leader}
            change = "address" if record.node in config.voters else "vote"
            return Text(f"why.handover.{change}", params), Text("why.successor", params)
    return (Text("why.handover"),)  # a Java leader does not report its choice


def _consequences(timeline: Timeline, sid: int, number: int) -> tuple[ChainStep, ...]:
    """Return the events from a node's election decision until it serves clients."""
    consequences = []
    for later_number in range(number + 1, timeline.end + 1):
        if not isinstance(
            timeline.recording.records[later_number - 1].event, _RESULT_EVENTS
        ):
            continue
        record = timeline.record(later_number)
        event = record.event
        subject = event.sid if isinstance(event, events.SyncPlanned) else record.node
        if subject == sid:
            step = _chain_step(timeline, later_number)
            if step is not None and step.line.level == STORY:
                consequences.append(step)
    return tuple(consequences)


def _chain_step(timeline: Timeline, number: int) -> ChainStep | None:
    line = timeline.line(number)
    if line is None:
        return None
    return ChainStep(number, timeline.record(number), line)
