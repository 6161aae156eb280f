"""A count names the whole rule where a number of voters does not decide."""

import pytest

from labctl.base.i18n.text import ENGLISH, text
from labctl.core.events.cluster_state import advance, initial_state
from labctl.core.narration.narrator.narrate import narrate
from node.events.events import ConfigActivated, ElectionDecided, Record
from tests.labctl.core.forecasts.search import simulated_lab
from tests.labctl.core.forecasts.sentences import keys_said_with
from tests.support import config_edits as edits
from tests.support.messages import says, wording

pytestmark = pytest.mark.slow


def test_outage_in_a_reconfig_names_the_proposed_voters():
    with simulated_lab() as lab:
        for line in ("up --dynamic --patient", "pause 1", "reconfig 3=observer"):
            lab.run(line)
        for line in ("kill 1", "why"):
            _, output = lab.run(line)
            assert says(output, "verdict.no") or says(output, "why.no-quorum")
            assert says(output, "need.joint", need=2, new_need=2, proposed="n1, n2")
            assert says(
                output, "counted.joint", new_have=1, proposed="n1, n2", new_need=2
            )
            for key in (
                "why.reach.count",
                "LeadershipLost.no-quorum",
                "short.LeadershipLost.no-quorum",
            ):
                assert not says(output, key, have=2, voters=3)
        assert says(lab.run("reconfig 3=observer")[1], "members.in-flight")
        lab.run("start 1")
        assert not says(lab.describe(), "waiting.reconfig")


def test_java_votes_are_counted_among_the_reconfigured_voters():
    config = ConfigActivated(9, (1, 2, 3, 4), (), (1, 2, 3), need=3, old_need=2)
    activation = Record("3.1", "lab", 3, "boot", 1, 0.0, (), "leader.py:1", config)
    cluster = advance(initial_state((1, 2, 3), (4,)), activation)
    won = ElectionDecided("LEADING", 1, 4, 9, 1, (1, 3, 4), 2, 3, "vote", 200)
    decision = activation._replace(node=4, src="QuorumPeer.java", event=won)
    reason = text(narrate(cluster, decision).why, ENGLISH)
    assert reason == wording(
        "ElectionDecided.majority", have=3, voters=4, votes="n1, n3, n4", need=3
    )


def test_weights_are_not_put_as_a_number_of_voters():
    with simulated_lab() as lab:
        lab.run("up")
        for sid in edits.SIDS:
            edits.append(lab.folder, sid, "group.1=1:2:3", "weight.1=3")
        lab.run("restart all")
        output = lab.run("kill 1")[1] + lab.describe()
        need = wording("need.groups")
        assert says(output, "why.no-quorum", have=2, voters=3, need=need)
        assert keys_said_with(output, need=1) == []
        assert "labctl start 1 " in lab.run("kill 2")[1]


def test_standalone_servers_have_no_voters_to_count_and_no_fault_to_heal():
    with simulated_lab() as lab:
        lab.run("up")
        for sid in edits.SIDS:
            edits.replace(lab.folder, sid, r"(^server\..*\n)+", "")
        output = lab.run("restart all")[1] + lab.describe()
        assert says(output, "waiting.Standalone", servers="n1, n2, n3")
        assert keys_said_with(output, have=0, voters=0) == []
        assert "labctl heal" not in output
