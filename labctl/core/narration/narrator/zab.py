"""Narrates Zab: discovery, synchronization, broadcast, and how an epoch ends."""

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.quorum import need_text
from labctl.core.events.states import FOLLOWING, OBSERVING
from labctl.core.narration.counting import FollowerCount, count_text
from labctl.core.narration.deviations import deviation, with_deviation
from labctl.core.narration.failures import append_leader_port, failure_reason
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    StatefulNarrator,
    detail,
    routine,
    story,
    turning,
)
from labctl.core.narration.student_replication import zxids_text
from node.events import events
from node.zxid import show

PacketEvent = events.PacketSent | events.PacketReceived
TxnEvent = events.TxnsProposed | events.TxnsLogged | events.TxnsCommitted
_JOINING = ("discovery", "synchronization")  # initLimit applies, not syncLimit


def _phase_changed(event: events.PhaseChanged) -> Narration:
    key = f"PhaseChanged.{event.phase}"
    reason = text_or_literal(f"{key}.why", "")
    return detail("PhaseChanged", reason, phase=text_or_literal(key, ""))


def _narrate_oracle_answer(event: events.OracleHeard) -> Narration:
    """Narrate the quorum oracle's answer in a two-server ensemble."""
    text_key = "OracleHeard.alone" if event.alone else "OracleHeard.both"
    return story(text_key, f"{text_key}.why")


def _narrate_packet(event: PacketEvent) -> Narration:
    peer = event.to if isinstance(event, events.PacketSent) else event.sender
    peer_name = Text("packet.peer" if peer >= 0 else "packet.somebody", {"sid": peer})
    zxid = show(event.zxid) if event.zxid >= 0 else ""
    return detail(type(event).__name__, who=peer_name, zxid=zxid)


def _learner_joined(event: events.LearnerJoined) -> Narration:
    packet = "OBSERVERINFO" if event.observer else "FOLLOWERINFO"
    return detail("LearnerJoined", "LearnerJoined.why", packet=packet)


def _epoch_proposed(
    cluster: ClusterState, sid: int, event: events.EpochProposed
) -> Narration:
    if problem := deviation(cluster, sid, event):
        count = _describe_count(event.heard, cluster.voter_count, event.need)
        return story("EpochProposed", with_deviation(cluster, count, problem))
    reason = count_text(cluster, "EpochProposed.why", event.heard)
    level = routine if cluster.quorum.groups is None else story
    return level(
        "EpochProposed", reason, have=len(event.heard), voters=cluster.voter_count
    )


def _epoch_accepted(
    _cluster: ClusterState, sid: int, event: events.EpochAccepted
) -> Narration:
    """Narrate a server's promise to follow no older epoch."""
    reason_key = "EpochAccepted.again" if event.already else "EpochAccepted.why"
    key = "EpochAccepted.own" if event.leader == sid else "EpochAccepted"
    return detail(key, reason_key)


def _sync_planned(event: events.SyncPlanned) -> Narration:
    text_key = "SyncPlanned.with-txns" if event.sent_txns else "SyncPlanned"
    is_same = event.because == "same"
    if event.because == events.BY_CODE:
        is_same = event.mode == "DIFF" and event.learner_last == event.max_committed
    level = routine if is_same else story
    return level(text_key, "SyncPlanned.{because}")


def _narrate_leader_established(
    cluster: ClusterState, sid: int, event: events.LeaderEstablished
) -> Narration:
    """Narrate that a quorum has the leader's history on disk."""
    if problem := deviation(cluster, sid, event):
        count = _describe_count(event.sids, event.voters, event.need)
        return story("LeaderEstablished", with_deviation(cluster, count, problem))
    reason = count_text(cluster, "LeaderEstablished.why", event.sids)
    return story("LeaderEstablished", reason, have=len(event.sids))


def _narrate_learner_synced(event: events.LearnerSynced) -> Narration:
    """Narrate that the leader sent UPTODATE to a learner."""
    return detail("LearnerSynced", kind=_role_text(event))


def _up_to_date(cluster: ClusterState, sid: int, _event: events.UpToDate) -> Narration:
    peer = cluster.peers[sid]
    is_follower = peer.voter or peer.state == FOLLOWING
    text_key = "UpToDate.follower" if is_follower else "UpToDate.observer"
    return routine(text_key, "UpToDate.why" if peer.voter else "UpToDate.observer.why")


def _narrate_txns(event: TxnEvent) -> Narration:
    return detail(type(event).__name__, which=zxids_text(event.first, event.last))


def _serving_stopped(event: events.ServingStopped) -> Narration:
    if event.why == "handed over":
        return detail("ServingStopped", "StateChanged.handed-over")
    return detail("ServingStopped", "ServingStopped.{why}")


def was_joining(cluster: ClusterState, sid: int, loss: object) -> bool:
    """Return whether a server lost a connection that was not synchronized yet."""
    ends = [cluster.peers[sid]]
    if isinstance(loss, events.LearnerLost):
        learner = cluster.peers.get(loss.sid)
        if learner and learner.leader == sid:  # else the learner joins a newer leader
            ends.append(learner)
    return any(end.phase in _JOINING for end in ends)


def _leader_lost(
    cluster: ClusterState, sid: int, event: events.LeaderLost
) -> Narration:
    leader = cluster.peers[sid].leader
    joining = was_joining(cluster, sid, event)
    reason = _disconnect_reason(event.why, joining=joining)
    is_observer = not cluster.peers[sid].voter
    if is_observer and leader not in (None, event.leader):  # via an ObserverMaster
        params = {"master": event.leader, "leader": leader, "how": reason}
        return turning("LeaderLost.master", "LeaderLost.master.why", **params)
    if event.why == "refused":
        return turning("LeaderLost.refused", _why_refused(cluster, sid, event.leader))
    narration = turning("LeaderLost", "LeaderLost.why", how=reason)
    # The summary gives a timeout as the cause of the election that follows.
    is_silent = event.why == "silent" and not joining
    return narration._replace(routine=is_silent or event.why == "unreachable: silent")


def _why_refused(cluster: ClusterState, sid: int, leader: int) -> Text:
    """Say what is known about a refused connection to the leader."""
    if leader in cluster.peers and not cluster.peers[leader].up:
        return Text("LeaderLost.refused.down", {"leader": leader})
    dial = cluster.peers[sid].failed_dial
    if dial is None:
        return Text("LeaderLost.refused.why")
    refused = Text("LeaderLost.refused.at", {"host": dial.host, "port": dial.port})
    return append_leader_port(cluster, dial, refused)


def _learner_lost(
    cluster: ClusterState, sid: int, event: events.LearnerLost
) -> Narration:
    joining = was_joining(cluster, sid, event)
    reason = _disconnect_reason(event.why, joining=joining)
    if event.why == "silent" and not joining:  # a learner may answer only the PINGs
        reason = Text("lost.silent.learner")
    params = {"kind": _role_text(event), "how": reason}
    if event.observer:
        return turning("LearnerLost", "LearnerLost.observer", **params)
    if event.have == event.voters and event.sid in cluster.voters:
        return turning("LearnerLost", "LearnerLost.back", **params)
    if problem := deviation(cluster, sid, event):
        count = Text("LearnerLost.count", {**event._asdict(), **params})
        return turning("LearnerLost", with_deviation(cluster, count, problem), **params)
    rest = {sid, *cluster.peers[sid].learners} - {event.sid}
    if cluster.quorum.groups:
        why = _weighted_count(cluster, event, rest.intersection(cluster.voters))
        return turning("LearnerLost", why, need=need_text(cluster.quorum), **params)
    joiners = _joining_voters(cluster, sid) - {event.sid}
    if joiners and event.have >= event.need:  # the event counts them, a tick may not
        return turning("LearnerLost", "LearnerLost.joining", joiners=joiners, **params)
    # "Enough" draws no conclusion: the next follower may be lost in the same instant.
    key = "LearnerLost.enough" if event.have >= event.need else "LearnerLost.few"
    why = FollowerCount(key, {**event._asdict(), **params})
    if cluster.quorum.proposed:  # an observer acknowledges no proposal
        rest -= {p.sid for p in cluster.peers.values() if p.state == OBSERVING}
    return turning("LearnerLost", count_text(cluster, why, sorted(rest)), **params)


def _weighted_count(
    cluster: ClusterState, event: events.LearnerLost, rest: set[int]
) -> Text | str:
    """Weigh the voters that remain, if we know all that the leader has counted."""
    key = "LearnerLost.by-rule"
    return count_text(cluster, key, sorted(rest)) if len(rest) == event.have else key


def _joining_voters(cluster: ClusterState, leader: int) -> frozenset[int]:
    """Return the voters that have not finished joining a leader that serves."""
    if not cluster.peers[leader].serving:
        return frozenset()
    followers = (p for p in cluster.alive() if p.voter and p.leader == leader)
    return frozenset(p.sid for p in followers if p.phase in _JOINING and not p.serving)


def _narrate_leadership_lost(
    cluster: ClusterState, sid: int, event: events.LeadershipLost
) -> Narration:
    if problem := deviation(cluster, sid, event):
        count_params = _describe_count(event.synced, cluster.voter_count, event.need)
        return turning("LeadershipLost", with_deviation(cluster, count_params, problem))
    count: dict[str, object] = {
        "have": len(event.synced),
        "voters": cluster.voter_count,
    }
    if cluster.quorum.groups:
        count["need"] = need_text(cluster.quorum)
    reason: str | Text = "LeadershipLost.{why}"
    if event.why == "no-quorum":
        reason = count_text(cluster, reason, event.synced)
    return turning("LeadershipLost", reason, **count)


def _role_text(event: events.LearnerSynced | events.LearnerLost) -> Text:
    return Text("word.observer" if event.observer else "word.follower")


def _describe_count(sids: tuple[int, ...], voters: int, quorum_size: int) -> Text:
    """Describe the servers that a leader counted, without drawing a conclusion."""
    params = {"have": len(sids), "sids": sids, "voters": voters, "need": quorum_size}
    return Text("counted.bare", params)


def _disconnect_reason(why: str, *, joining: bool) -> Text:
    if why == "silent" and joining:
        return Text("lost.silent.joining")
    return failure_reason(why)


NARRATORS: Narrators = {
    events.PhaseChanged: _phase_changed,
    events.OracleHeard: _narrate_oracle_answer,
    events.ObserverMasterChosen: story(
        "ObserverMasterChosen", "ObserverMasterChosen.why"
    ),
    events.LeaderDialed: detail("LeaderDialed"),
    events.LeaderUnreachable: detail("LeaderUnreachable", "LeaderUnreachable.why"),
    events.PacketSent: _narrate_packet,
    events.PacketReceived: _narrate_packet,
    events.LearnerJoined: _learner_joined,
    events.EpochProposed: StatefulNarrator(_epoch_proposed),
    events.EpochAccepted: StatefulNarrator(_epoch_accepted),
    events.EpochAcked: detail("EpochAcked"),
    events.SyncPlanned: _sync_planned,
    events.SyncReceived: detail("SyncReceived"),
    events.EpochSaved: detail("EpochSaved", "EpochSaved.why"),
    events.NewLeaderReceived: detail("NewLeaderReceived", "NewLeaderReceived.why"),
    events.NewLeaderAcked: detail("NewLeaderAcked"),
    events.LeaderEstablished: StatefulNarrator(_narrate_leader_established),
    events.LearnerSynced: _narrate_learner_synced,
    events.UpToDate: StatefulNarrator(_up_to_date),
    events.ServingClients: detail("ServingClients"),
    events.TxnsProposed: _narrate_txns,
    events.TxnsLogged: _narrate_txns,
    events.TxnsCommitted: _narrate_txns,
    events.ServingStopped: _serving_stopped,
    events.LeaderLost: StatefulNarrator(_leader_lost),
    events.LearnerLost: StatefulNarrator(_learner_lost),
    events.LeadershipLost: StatefulNarrator(_narrate_leadership_lost),
}
