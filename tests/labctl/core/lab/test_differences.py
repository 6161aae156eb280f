"""Which events the change detector adds, and where, when the evidence is incomplete."""

from functools import reduce

import pytest

from labctl.base.i18n.text import ENGLISH, text
from labctl.core.config.capabilities import Sighting
from labctl.core.events.causes import inferred_cause
from labctl.core.events.cluster_state import advance, initial_state
from labctl.core.events.lab_events import (
    FaultHealed,
    NodeEnded,
    NodePaused,
    NodeResumed,
    NodeStartedOutside,
    VerbGiven,
    network_fault,
)
from labctl.core.lab.differences import Evidence, missing_events
from labctl.core.narration.narrator.narrate import narrate
from labctl.core.runtimes.base import DOWN, PAUSED, UP, NodeRun
from node.events.events import (
    LeaderLost,
    NodeStarted,
    NodeStopped,
    PeerConnected,
    PeerLost,
    Record,
    StateChanged,
)

STARTED = NodeStarted("participant", (1, 2, 3), (), 2181, 8080, 2000, 10, 5, 1)
UP_RECORDS = [(1, 0, VerbGiven("up", (), (1, 2, 3))), (2, 2, STARTED)]
# Records as (second, node, event), n2's state at second 100, sightings, new events.
CASES = {
    "a death precedes the loss that the engine reports it after": (
        [(20, 1, LeaderLost(2, "closed", 0))],
        NodeRun(DOWN, exit_code=137),
        [(21, "die")],
        [(20, NodeEnded(2, "killed", "killed"))],
    ),
    "a kill is not blamed on another process that ran out of memory": (
        [],
        NodeRun(DOWN, exit_code=137),
        [(10, "oom"), (30, "kill"), (31, "die"), (31, "oom")],
        [(30, NodeEnded(2, "killed", "killed"))],
    ),
    "a forgotten restart is not called a kill": (
        [(30, 2, STARTED)],
        NodeRun(UP),
        [],
        [(30, NodeEnded(2, "died", "gone")), (30, NodeStartedOutside(2))],
    ),
    "a failure is not blamed on anybody": (
        [(30, 2, NodeStopped("disk", 10))],
        NodeRun(DOWN),
        [],
        [(30, NodeEnded(2, "died", "failed"))],
    ),
    "a pause is dated from the timeout": (
        [(50, 1, LeaderLost(2, "silent", 0))],
        NodeRun(PAUSED),
        [],
        [(40, NodePaused(2, "estimated"))],
    ),
    "a pause that is over is taken from the engine": (
        [],
        NodeRun(UP),
        [(10, "pause"), (30, "unpause")],
        [(10, NodePaused(2, "timed")), (30, NodeResumed(2, "timed"))],
    ),
    "labctl's own actions are not repeated": (
        [(10, 0, NodePaused(2)), (20, 0, NodeEnded(2, "killed"))],
        NodeRun(DOWN, exit_code=137),
        [(11, "pause"), (21, "unpause"), (22, "kill"), (23, "die"), (24, "disconnect")],
        [],
    ),
    "a server on a silent host has not ended, and is cut off since before a timeout": (
        [(50, 1, LeaderLost(2, "silent", 0))],
        NodeRun(DOWN, host="far", is_host_silent=True),
        [],
        [(40, network_fault(2, (1, 3), "far"))],
    ),
    "a pause is not taken to be over because the host is silent": (
        [(10, 0, NodePaused(2))],
        NodeRun(DOWN, host="far", is_host_silent=True),
        [],
        [(100, network_fault(2, (1, 3), "far"))],
    ),
    "a host is back when its server next reaches a peer": (
        [(40, 0, network_fault(2, (1, 3), "far")), (70, 2, PeerConnected(1))],
        NodeRun(UP, host="far"),
        [],
        [(70, FaultHealed("net-n2", "outside"))],
    ),
    "a pod whose events went with it is removed after its last contact": (
        [
            (5, 1, PeerLost(2, "closed")),
            (6, 1, PeerConnected(2)),
            (52, 1, LeaderLost(2, "closed", 0)),
        ],
        NodeRun(DOWN, is_removed=True),
        [],
        [(52, NodeEnded(2, "killed", "removed"))],
    ),
    "a disconnection ends with its server": (
        [(20, 0, NodeEnded(2, "killed"))],
        NodeRun(DOWN, exit_code=137),
        [(10, "disconnect")],
        [(10, network_fault(2, (1, 3))), (20, FaultHealed("net-n2", "node-gone"))],
    ),
}


def records(rows):
    return [
        Record(str(number), "lab", node, "boot", number, second * 1000, (), "", event)
        for number, (second, node, event) in enumerate(sorted(rows, key=lambda r: r[0]))
    ]


@pytest.mark.parametrize(("rows", "run", "seen", "expected"), CASES.values(), ids=CASES)
def test_missing_events_are_found_once(rows, run, seen, expected):
    sightings = [Sighting(second * 1000, action) for second, action in seen]
    evidence = Evidence(2, (1, 3), run, 100_000, sightings)
    found = missing_events(records(UP_RECORDS + rows), evidence)
    assert repr([(round(ms / 1000), event) for ms, event in found]) == repr(expected)
    added = [(at_ms / 1000, 0, event) for at_ms, event in found]
    assert missing_events(records(UP_RECORDS + rows + added), evidence) == []


def test_nobody_is_blamed_after_the_state_folder_was_lost():
    evidence = Evidence(2, (1, 3), NodeRun(DOWN, exit_code=137), 100_000)
    found = missing_events(records([(2, 2, STARTED), (9, 2, STARTED)]), evidence)
    assert [item.event for item in found] == [NodeEnded(2, "died", "unknown")]


@pytest.mark.parametrize(("lost_s", "cause"), [(12, 0), (90, None)])
def test_pause_that_is_long_over_explains_no_timeout(lost_s, cause):
    rows = [(1, 0, NodePaused(2)), (11, 0, NodeResumed(2))]
    rows.append((lost_s, 1, LeaderLost(2, "silent", 0)))
    assert inferred_cause(records(rows), 2) == cause


@pytest.mark.parametrize("later", [NodePaused(2), NodeEnded(2, "killed")])
def test_timeout_is_blamed_on_the_first_of_two_overlapping_causes(later):
    rows = [(1, 0, network_fault(1, (2, 3))), (3, 0, later)]
    rows.append((11, 1, LeaderLost(2, "silent", 0)))
    assert inferred_cause(records(rows), 2) == 0


@pytest.mark.parametrize(
    ("last", "reason", "status"),
    [
        (FaultHealed("net-n2", "outside"), "its host far is back", "LOOKING"),
        (NodeEnded(2, "killed"), "far has not confirmed", "DOWN"),
    ],
)
def test_node_counts_as_down_while_its_host_is_silent(last, reason, status):
    rows = [*UP_RECORDS, (3, 2, StateChanged("", "LOOKING", "start"))]
    rows += [(4, 0, network_fault(2, (1, 3), "far")), (5, 0, last)]
    *earlier, final = records(rows)
    cluster = reduce(advance, earlier, initial_state((1, 2, 3), ()))
    assert (cluster.peers[2].status, cluster.silent_host(2)) == ("DOWN", "far")
    assert reason in text(narrate(cluster, final).why, ENGLISH)
    assert advance(cluster, final).peers[2].status == status
