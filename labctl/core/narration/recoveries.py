"""Finds the heals, resumes and expiries that a server waited for.

A causal chain follows one cause of each event, so it may reach a vote by way of a
timeout, and miss the heal without which that vote would never have arrived.
"""

from collections.abc import Collection
from typing import NamedTuple

from labctl.core.events.causes import begun_state, ended_states
from labctl.core.events.cluster_state import ClusterState, with_peer
from labctl.core.events.lab_events import VerbGiven
from labctl.core.events.verdict.decision import Verdict
from labctl.core.narration.timeline import Timeline
from node.events import events


class _End(NamedTuple):
    """The end of a fault or of a pause, by event numbers."""

    state: object  # as `begun_state` identifies it
    begun: int
    number: int
    command: int  # 0: it ended by itself


def awaited_ends(timeline: Timeline, sid: int, told: Collection[int]) -> list[int]:
    """Return the beginning and the end of what held up a server that now serves.

    That is all that kept it from its role, and what last stalled writes since then.
    An end is left out if the `told` events already show it.
    """
    records = timeline.recording.records[: timeline.end]
    served = [
        number
        for number, record in enumerate(records, start=1)
        if record.node == sid and isinstance(record.event, events.ServingClients)
    ]
    *_, previous, current = 0, 0, *served
    ends = _ends_after(timeline, previous)
    up = {peer.sid for peer in timeline.at(current).alive()}
    awaited = [
        end
        for end in ends
        if end.number < current and _kept_out(_before(timeline, end), end, sid, up)
    ]
    for end in reversed(ends):
        if end.number < current:
            break
        if _stopped_writes(_before(timeline, end).verdict(), end):
            awaited += [e for e in ends if _occasion(e) == _occasion(end)][:1]
            break
    shown = {_occasion(end) for end in ends if end.number in told}
    numbers = []
    for end in awaited:
        if _occasion(end) not in shown:
            shown.add(_occasion(end))
            numbers += [end.begun, end.number]
    return numbers


def _ends_after(timeline: Timeline, start: int) -> list[_End]:
    records = timeline.recording.records[: timeline.end]
    beginnings: dict[object, int] = {}
    ends = []
    for number, record in enumerate(records, start=1):
        if state := begun_state(record):
            beginnings[state] = number
        if number <= start or isinstance(record.event, events.NodeStarted):
            continue
        for state in beginnings.keys() & ended_states(record):
            cause = timeline.chain(number)[-2:][0]
            command = cause if isinstance(records[cause - 1].event, VerbGiven) else 0
            ends.append(_End(state, beginnings[state], number, command))
    return ends


def _occasion(end: _End) -> tuple[int, int]:
    """Identify an end, which each server of a fault reports anew."""
    return (end.command, 0) if end.command else (0, end.begun)


def _before(timeline: Timeline, end: _End) -> ClusterState:
    return timeline.at((end.command or end.number) - 1)


def _kept_out(cluster: ClusterState, end: _End, sid: int, up: Collection[int]) -> bool:
    """Return whether the server had no role before an end, and waited for it.

    A fault counts even if some of its servers started only later: `up` has them all.
    """
    peer = cluster.peers.get(sid)
    if peer is None or peer.serving:
        return False
    for other in cluster.peers.values():
        if other.sid in up:
            cluster = with_peer(cluster, other._replace(up=True))
    verdict = cluster.verdict()
    own = {name for name, fault in cluster.faults.items() if sid in fault.nodes}
    if end.state in own.intersection(verdict.faults):
        return True
    return peer.up and _stopped_writes(verdict, end)


def _stopped_writes(verdict: Verdict, end: _End) -> bool:
    """Return whether no write could commit, with this among the reasons."""
    pauses = (("paused", sid) for sid in verdict.paused)
    return not verdict.can_commit and end.state in (*verdict.faults, *pauses)
