"""Narrates the election: votes, what made them change, who decided."""

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.ballots import NO_VOTE, reason_for
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.node_ids import named_id
from labctl.core.events.quorum import need_text
from labctl.core.events.states import LEADING, OBSERVING
from labctl.core.narration.counting import count_text, vote_count
from labctl.core.narration.deviations import deviation, with_deviation
from labctl.core.narration.failures import failure_reason
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    StatefulNarrator,
    detail,
    routine,
    story,
    turning,
)
from labctl.core.narration.student_election import failure_text, support_text
from node.events import events, service_events
from node.members.groups import parse_groups
from node.zxid import show

Notification = events.NotificationSent | events.NotificationReceived


def _narrate_election_started(
    cluster: ClusterState, _sid: int, event: events.ElectionStarted
) -> Narration:
    if event.leader == NO_VOTE:
        return story("ElectionStarted", "ElectionStarted.observer")
    if event.code:
        return story("ElectionStarted", "ElectionStarted.code")
    quorum = {"need": cluster.effective_quorum_size, "voters": cluster.voter_count}
    if cluster.changed_rule:
        reason_key = "ElectionStarted.changed-rule"
        return story("ElectionStarted", reason_key, majority=cluster.need, **quorum)
    if not cluster.quorum.is_plain:
        need = need_text(cluster.quorum)
        return story("ElectionStarted", "ElectionStarted.by-rule", need=need)
    return story("ElectionStarted", "ElectionStarted.self", **quorum)


def _narrate_notification(event: Notification) -> Narration:
    key = "ballot.none" if event.leader == NO_VOTE else "ballot"
    vote = Text(key, event._asdict() | {"zxid": show(event.zxid)})
    return detail(type(event).__name__, vote=vote)


def _vote_changed(
    cluster: ClusterState, sid: int, event: events.VoteChanged
) -> Narration:
    if event.old_leader == NO_VOTE or cluster.peers[sid].ballots.only_listens:
        return routine("VoteChanged.observer", "VoteChanged.observer.why")
    if event.because == events.BY_CODE:
        why = (
            "VoteChanged.code.alone" if event.heard_from == sid else "VoteChanged.code"
        )
        if event.new_leader == event.old_leader:
            return detail("VoteChanged.same", why)
        return story("VoteChanged", why)
    return story("VoteChanged", f"VoteChanged.{reason_for(event).replace(' ', '-')}")


def _narrate_round_joined(event: events.RoundJoined) -> Narration:
    """Narrate a move to a peer's election round, which may be an older round."""
    newer = event.new_round > event.old_round
    return routine("RoundJoined", "RoundJoined.why" if newer else "RoundJoined.back")


def _narrate_quorum_groups(event: events.QuorumGrouped) -> Narration:
    groups = parse_groups(event.lines)
    if groups is None:
        return story("QuorumGrouped.no-more")
    params = {
        "groups": ", ".join(
            f"{number} ({', '.join(f'n{sid}' for sid in sids)})"
            for number, sids in groups.members
        ),
        "need": groups.need,
        "count": len(groups.weighted_groups),
        "weights": ", ".join(f"n{sid}: {n}" for sid, n in groups.weights if n != 1),
    }
    reason_key = "QuorumGrouped.weights" if params["weights"] else "QuorumGrouped.why"
    return story("QuorumGrouped", reason_key, **params)


def _agreed(cluster: ClusterState, sid: int, event: events.QuorumAgreed) -> Narration:
    """Narrate that a quorum agrees on a vote, before the finalize wait."""
    if problem := deviation(cluster, sid, event):
        deviation_reason = with_deviation(cluster, vote_count(event), problem)
        return detail("QuorumAgreed.settles", deviation_reason)
    reason = count_text(cluster, "QuorumAgreed.why", event.votes)
    return detail("QuorumAgreed", reason, have=len(event.votes))


def _election_decided(
    cluster: ClusterState, sid: int, event: events.ElectionDecided
) -> Narration:
    is_observer = event.state == OBSERVING
    text_key = "ElectionDecided.observes" if is_observer else "ElectionDecided.follows"
    if event.state == LEADING:
        text_key = "ElectionDecided.leads"
    if event.how == events.BY_CODE:
        return turning(
            text_key, "ElectionDecided.code", support=support_text(sid, event)
        )
    if problem := deviation(cluster, sid, event):
        return turning(text_key, with_deviation(cluster, vote_count(event), problem))
    if event.state == LEADING and event.how != "join":
        reason = count_text(cluster, "ElectionDecided.majority", event.votes)
    elif event.state == LEADING or event.how != "join":
        reason = count_text(cluster, vote_count(event), event.votes)
    elif cluster.server_id(sid) > named_id(event.leader) and not is_observer:
        reason = "ElectionDecided.no-coup"
    else:
        reason = "ElectionDecided.join"
    return turning(text_key, reason, have=len(event.votes))


def _code_failed(event: service_events.CodeFailed) -> Narration:
    why = Text("code.at", {"place": event.place, "message": failure_text(event)})
    return turning(type(event).__name__, why)


def _peer_lost(event: events.PeerLost) -> Narration:
    return detail("PeerLost", why=text_or_literal(f"PeerLost.{event.why}", event.why))


def _peer_unreachable(
    cluster: ClusterState, sid: int, event: events.PeerUnreachable
) -> Narration:
    """Narrate an unreachable peer; only an initial failure is shown by default."""
    peer = cluster.peers[sid]
    other = cluster.peers.get(event.sid)
    expected = other is None or not other.up
    is_first = not peer.reported_unreachable and event.sid not in peer.connected_peers
    if expected and is_first and not peer.serving:
        return routine("PeerUnreachable", "PeerUnreachable.why")
    return detail("PeerUnreachable", "PeerUnreachable.again")


def _peer_refused(event: events.PeerRefused) -> Narration:
    """Narrate a connection that was refused before it identified a valid server."""
    text_key = "PeerRefused.sid" if event.sid >= 0 else "PeerRefused"
    if event.why == "silent":
        return detail(text_key, "PeerRefused.silent")
    return story(text_key, failure_reason(event.why))


NARRATORS: Narrators = {
    events.ElectionStarted: StatefulNarrator(_narrate_election_started),
    events.NotificationSent: _narrate_notification,
    events.NotificationReceived: _narrate_notification,
    events.NotificationTimedOut: detail("NotificationTimedOut"),
    events.VoteChanged: StatefulNarrator(_vote_changed),
    events.RoundJoined: _narrate_round_joined,
    events.QuorumGrouped: _narrate_quorum_groups,
    events.QuorumAgreed: StatefulNarrator(_agreed),
    events.ElectionDecided: StatefulNarrator(_election_decided),
    service_events.ElectionCodeFailed: _code_failed,
    service_events.ElectionCodePrinted: story("ElectionCodePrinted", "as-is"),
    service_events.ReplicationCodeFailed: _code_failed,
    events.PeerConnected: detail("PeerConnected"),
    events.PeerLost: _peer_lost,
    events.PeerUnreachable: StatefulNarrator(_peer_unreachable),
    events.PeerRefused: _peer_refused,
    events.ConnectionYielded: detail("ConnectionYielded", "ConnectionYielded.why"),
}
