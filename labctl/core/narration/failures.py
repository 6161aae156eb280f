"""Explains failed connections between servers that keep a node from serving."""

import re
from collections.abc import Sequence
from typing import Any

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.cluster_state import ClusterState, with_nodes
from labctl.core.events.verdict.ensemble import links_of
from node.events import events, login_events

_OLD_EPOCH_RE = re.compile(r"Leaders epoch, (\d+) is less than accepted epoch, (\d+)")
_FRESH_STARTS = (events.NodeStarted, events.ServingClients, events.ServingStopped)
_PEER_PORTS = ("election", "quorum")
# How connections end when a server stops or a link is cut; the story covers those.
_ROUTINE_REASONS = ("closed", "reset", "silent", "refused", "replaced")


def refused_epochs(why: str) -> dict[str, str]:
    """Return both epochs if a learner refused its leader's older epoch; else {}."""
    match = _OLD_EPOCH_RE.fullmatch(why.partition(": ")[2])
    return {"epoch": match[1], "accepted": match[2]} if match else {}


def failure_reason(why: str) -> Text:
    """Describe the `why` field of a connection event."""
    kind, _, detail = why.partition(": ")
    if epochs := refused_epochs(why):
        return Text("lost.older-epoch", epochs)
    match kind:
        case "unreachable":
            return failure_reason(detail)
        case "TLS":
            return text_or_literal(f"TlsRefused.{detail}", why)
        case "SASL":
            return text_or_literal(f"lost.sasl.{detail}", why)
        case _:
            return text_or_literal(f"lost.{kind}", why, {"rule": detail})


def append_leader_port(
    cluster: ClusterState, attempt: events.LeaderUnreachable, failure: Text
) -> Text:
    """Add the leader's real port to a failure, if the learner dialed another."""
    leader = cluster.peers.get(attempt.leader)
    if leader is None or leader.quorum_port in (0, attempt.port):
        return failure
    params = {"failure": failure, "leader": leader.sid, "port": leader.quorum_port}
    params["id"] = cluster.server_id(leader.sid)
    return Text("LeaderLost.refused.elsewhere", params)


def join_failures(
    cluster: ClusterState, records: Sequence[events.Record], sid: int | None = None
) -> tuple[Text, ...]:
    """Return the failures that keep a running node from serving; None: any node."""
    waiting = [peer.sid for peer in cluster.alive() if not peer.serving]
    failures: list[Text] = []
    for node in waiting:
        if sid in (None, node):
            found = _failures_of(cluster, records, node)
            failures += [failure for failure in found if failure not in failures]
    return tuple(failures)


def _failures_of(
    cluster: ClusterState, records: Sequence[events.Record], sid: int
) -> list[Text]:
    """Return the latest failure with each peer since the node started or served."""
    failures: list[Text] = []
    settled: set[int | None] = set()  # peers whose earlier failures are out of date
    listening: set[int] = set()  # the same for failures at a leader's quorum port
    for record in reversed(records):
        event = with_nodes(cluster, record).event
        if record.node == sid:
            if isinstance(event, _FRESH_STARTS):
                break
            if isinstance(event, events.PeerConnected | events.ConnectionYielded):
                settled.add(event.sid)
            if isinstance(event, events.LeaderDialed):
                listening.add(event.leader)
            peer, failure = _parse_failure(cluster, sid, event)
        else:
            if isinstance(event, events.ListenerOpened) and event.port_of == "election":
                settled.add(record.node)
            if isinstance(event, events.ListenerOpened) and event.port_of == "quorum":
                listening.add(record.node)
            peer, failure = record.node, _describe_refusal(record.node, sid, event)
        is_outdated = peer in settled and isinstance(event, events.PeerUnreachable)
        is_outdated |= peer in listening and isinstance(event, events.LeaderUnreachable)
        if failure is not None and not is_outdated and failure not in failures:
            failures.append(failure)
            settled.add(peer)
    return failures[::-1]


def _parse_failure(
    cluster: ClusterState, own_sid: int, event: Any
) -> tuple[int | None, Text | None]:
    """Return the peer (if known) and the connection failure in this event."""
    match event:
        case events.LeaderLost(leader=peer, why=why) if why not in _ROUTINE_REASONS:
            return peer, _failure_text("why.failed.leader", own_sid, why, peer=peer)
        case events.PeerLost(sid=peer, why=why) if why not in _ROUTINE_REASONS:
            return peer, _failure_text("why.failed.lost", own_sid, why, peer=peer)
        case events.PeerUnreachable(sid=peer, host=host, port=port, why=why):
            is_running = any(other.sid == peer for other in cluster.alive())
            if is_running and not _has_fault_between(cluster, own_sid, peer):
                params = {"peer": peer, "host": host, "port": port}
                return peer, _failure_text("why.failed.dial", own_sid, why, **params)
        case events.LeaderUnreachable(why="refused" | "Connection refused"):
            return event.leader, _describe_refused_connect(cluster, own_sid, event)
        case events.TlsRefused(port_of=port, why=why) if port in _PEER_PORTS:
            return None, _failure_text("why.failed.caller", own_sid, f"TLS: {why}")
        case login_events.PeerLoginRefused(why=why):
            return None, _failure_text("why.failed.caller", own_sid, f"SASL: {why}")
        case events.PeerRefused(why=why) if why not in _ROUTINE_REASONS:
            return None, _failure_text("why.failed.caller", own_sid, why)
    return None, None


def _describe_refused_connect(
    cluster: ClusterState, own_sid: int, attempt: events.LeaderUnreachable
) -> Text | None:
    """Describe a refused connection to a leader that is listening; else None."""
    listeners = [peer.sid for peer in cluster.alive() if peer.quorum_port]
    if attempt.leader not in listeners or _has_fault_between(
        cluster, own_sid, attempt.leader
    ):
        return None
    params = {"peer": attempt.leader, "host": attempt.host, "port": attempt.port}
    failure = _failure_text("why.failed.dial", own_sid, attempt.why, **params)
    return append_leader_port(cluster, attempt, failure)


def _has_fault_between(cluster: ClusterState, one: int, other: int) -> bool:
    """Return whether a fault can explain a failed connection between two nodes."""
    on_link = [
        f for f in cluster.faults.values() if links_of(f) & {(one, other), (other, one)}
    ]
    return any(fault.fault in cluster.verdict().faults for fault in on_link)


def _describe_refusal(peer: int, own_sid: int, event: Any) -> Text | None:
    """Return why a peer rejected this server's connection, if the event says so."""
    if isinstance(event, events.TlsRefused):
        # The host is checked after the handshake, so the caller gets no alert.
        if event.why == "wrong-host" and event.port_of in _PEER_PORTS:
            return _failure_text("why.failed.caller", peer, f"TLS: {event.why}")
        return None
    if not isinstance(event, events.PeerRefused | events.LearnerLost):
        return None
    if event.sid != own_sid or event.why in _ROUTINE_REASONS:
        return None
    return _failure_text("why.failed.refused", own_sid, event.why, peer=peer)


def _failure_text(key: str, own_sid: int, why: str, **params: object) -> Text:
    return Text(key, {"sid": own_sid, "reason": failure_reason(why), **params})
