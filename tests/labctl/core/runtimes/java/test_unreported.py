"""What a Java server neither logs nor answers is taken from the others, or left out."""

from functools import reduce
from pathlib import Path

import pytest

from labctl.core.config.topology import LabSpec, plan
from labctl.core.events.cluster_state import advance, initial_state, with_voter_count
from labctl.core.events.lab_events import JavaStarted, MembersFound
from labctl.core.lab.probe import NodeAnswer
from labctl.core.lab.status import NodeView, status_of
from labctl.core.runtimes.base import UP, NodeRun
from node.events import events

LEADER = 3
FIRST_VOTERS = (1, 2, 3, 4, 5)


def logged(event):
    return events.Record("3.a.1", "lab", LEADER, "a", 1, 0.0, (), "Leader.java", event)


def reconfigured(voters):
    """Return a Java leader of five voters and the observer n6, after a reconfig."""
    started = events.NodeStarted(
        "participant", FIRST_VOTERS, (6,), 0, 0, 500, 10, 5, 0, reconfig_enabled=True
    )
    synced = [events.LearnerSynced(sid, sid == 6) for sid in (1, 2, 4, 5, 6)]
    past = [started, JavaStarted(LEADER), *synced, MembersFound(0x100000002, voters)]
    return reduce(advance, map(logged, past), initial_state(FIRST_VOTERS, [6]))


@pytest.mark.parametrize(
    ("voters", "sid", "observer", "count"),
    [
        ((1, 2, 3), 5, False, (3, 2, 3)),
        ((1, 2, 3), 1, False, (2, 2, 3)),
        ((1, 2, 3), 6, True, (3, 2, 3)),
        ((1, 2, 3, 4, 5, 6), 6, False, (5, 4, 6)),
    ],
)
def test_lost_learner_is_counted_by_the_new_voters(voters, sid, observer, count):
    guess = events.LearnerLost(sid, sid == 6, "closed", 4, 3, 5)
    event = with_voter_count(reconfigured(voters), logged(guess)).event
    assert event == events.LearnerLost(sid, observer, "closed", *count)


def test_leader_steps_down_by_the_new_majority():
    cluster = reconfigured((1, 2, 3)).seen_by(LEADER)
    guess = events.LeadershipLost("no-quorum", (LEADER,), 3)
    assert with_voter_count(cluster, logged(guess)).event.need == 2
    assert cluster.voter_count == 3


@pytest.mark.parametrize(
    ("answer", "shown"),
    [
        (NodeAnswer(), (None, None)),
        (NodeAnswer(serving=True, epoch=1, zxid=0x100000002), (1, "0x100000002")),
    ],
)
def test_status_has_no_epoch_and_zxid_unless_srvr_gives_them(answer, shown):
    lab = plan(LabSpec(1, 0), "default", "process", Path("lab"))
    view = NodeView(lab.node(1)._replace(impl="java"), NodeRun(UP), answer)
    node = status_of(lab, [view]).nodes[1]
    assert (node.epoch, node.zxid) == shown
