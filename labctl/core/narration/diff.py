"""`labctl diff A B`: where two recordings first differ.

Values that vary between runs are ignored: times, pids, ports, sessions, and which of
two nodes was a millisecond earlier. The commands and each node's events are compared
separately, and the earliest difference is reported.
"""

from collections.abc import Mapping
from itertools import zip_longest
from typing import NamedTuple

from labctl.base.console.line import Line
from labctl.core.events import lab_events
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.recording import Recording
from labctl.core.narration.timeline import fold, narrated
from node.events import events
from node.events.events import Record

ComparisonKey = tuple[object, ...]

_COMPARED: Mapping[type, tuple[str, ...]] = {  # the steps, and their fields that count
    events.NodeStarted: ("role",),
    events.ElectionDecided: ("state", "leader", "how"),
    events.EpochProposed: ("epoch",),
    events.LeaderEstablished: ("epoch",),
    events.SyncPlanned: ("sid", "mode", "because"),
    events.UpToDate: ("epoch", "leader"),
    events.LeaderLost: ("leader", "why"),
    events.LearnerLost: ("sid", "why"),
    events.LeadershipLost: ("why",),
    events.PortUnavailable: ("why",),
    lab_events.LabOpened: ("voters", "observers"),
    lab_events.VerbGiven: ("verb", "nodes"),
    lab_events.NodeEnded: ("sid", "how"),
    lab_events.NodePaused: ("sid",),
    lab_events.NodeResumed: ("sid",),
    lab_events.NodeWiped: ("sid", "what"),
    lab_events.FaultSet: ("kind", "links", "detail"),
}


class Milestone(NamedTuple):
    """One significant event of a recording, as it is compared."""

    number: int
    at_ms: float  # since the beginning of its run
    key: ComparisonKey
    line: Line


class Divergence(NamedTuple):
    """The first difference of two recordings; None for a side that has ended."""

    node: int | None  # None: the lab
    a: Milestone | None
    b: Milestone | None


def milestones(recording: Recording) -> Mapping[int | None, list[Milestone]]:
    """Return each node's milestones in order; None stands for the lab itself."""
    start_ms = recording.records[0].at_ms if recording.records else 0.0
    lines = {number: line for number, _, line in narrated(recording)}
    by_node: dict[int | None, list[Milestone]] = {None: []}
    for number, (record, cluster) in enumerate(fold(recording), start=1):
        if type(record.event) in _COMPARED and (line := lines.get(number)):
            milestone = Milestone(
                number, record.at_ms - start_ms, _comparison_key(record, cluster), line
            )
            by_node.setdefault(lab_events.reporter_of(record), []).append(milestone)
    return by_node


def compare(a: Recording, b: Recording) -> tuple[Divergence | None, int]:
    """Return the first difference, if any, and the number of matching milestones."""
    steps_a = milestones(a)
    steps_b = milestones(b)
    divergences: list[Divergence] = []
    match_count = 0
    sids = sorted(sid for sid in {*steps_a, *steps_b} if sid is not None)
    for node in (None, *sids):
        for left, right in zip_longest(steps_a.get(node, []), steps_b.get(node, [])):
            if not (left and right and left.key == right.key):
                divergences.append(Divergence(node, left, right))
                break
            match_count += 1
    return min(divergences, key=_earliest_ms, default=None), match_count


def _earliest_ms(divergence: Divergence) -> float:
    return min(side.at_ms for side in (divergence.a, divergence.b) if side is not None)


def _comparison_key(record: Record, cluster: ClusterState) -> ComparisonKey:
    """Return an event's compared fields, without those that always vary."""
    event = record.event
    values = [getattr(event, field) for field in _COMPARED[type(event)]]
    if isinstance(event, events.ElectionDecided):
        rule = cluster.peers[record.node].ballots.changes[-1].because
        values.append("" if event.how == "join" else rule)
    return (type(event).__name__, *values)
