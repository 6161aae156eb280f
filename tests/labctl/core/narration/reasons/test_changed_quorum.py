"""Explanations of quorums use the servers' actual rule, even if a bug changed it."""

import re

import pytest

from labctl.base.i18n.text import text
from labctl.core.events.cluster_state import initial_state
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration.narrator.narrate import narrate
from node.events.events import ElectionDecided, Record
from tests.labctl.core.forecasts.sentences import keys_said_with
from tests.labctl.core.narration.reasons.sequences import check
from tests.support.messages import pattern_of, says, wording


def output(sandbox, command):
    result = sandbox.run(command)
    return " ".join((result.out + result.err).split())


@pytest.mark.system
def test_split_brain_is_attributed_to_the_changed_quorum_rule():
    rule = wording("changed-quorum", need=2, voters=4, majority=3)
    with Sandbox() as sandbox:
        started = output(sandbox, "up --nodes 4 --bug half-is-enough")
        sandbox.run("partition 1,2 / 3,4")
        status = output(sandbox, "status")
        sandbox.run("do --node 1 'create /a 1'")
        sandbox.run("do --node 3 'create /a 2'")
        call_output = output(sandbox, "call 'get /a'")
        heal_output = output(sandbox, "heal f1")
        why_output = output(sandbox, "why")
    assert says(started, "ElectionStarted.changed-rule", voters=4, need=2, majority=3)
    assert set(keys_said_with(started, need=3)) <= {"plan.quorum"}
    assert says(
        status, "verdict.split.changed-rule", have=4, voters=4, most=2, rule=rule
    )
    assert says(call_output, "data.call.split", leaders="n2, n4")
    assert not says(call_output, "data.call.differ")
    assert says(heal_output, "settle.leaders", leaders="n2, n4", limit=50, rule=rule)
    assert "heal --all" not in heal_output
    assert not says(why_output, "why.no-leader")
    assert not says(why_output, "why.repair.wait")


@pytest.mark.system
def test_random_schedule_uses_the_changed_quorum_rule_from_its_first_line():
    with Sandbox() as sandbox:
        told = output(sandbox, "sim --nodes 4 --seed 1 --bug half-is-enough")
    own_vote = pattern_of("ElectionStarted.changed-rule", voters=4, need=2, majority=3)
    assert len(re.findall(own_vote, told)) == 4
    assert keys_said_with(told, need=3) == []


def test_repair_advice_uses_the_changed_quorum_size():
    rule = "changed rule: these servers need 3, a majority of 3 is 2"
    with Sandbox() as sandbox:
        sandbox.run("up --bug all-must-agree")
        kill_output = output(sandbox, "kill 1,2")
        status = output(sandbox, "status")
        started = output(sandbox, "start 1")
        why_output = output(sandbox, "why")
    assert "1 of 3, needs 3; changed rule: a majority of 3 is 2" in kill_output
    for shown in (kill_output, status):
        assert f"{rule})" in shown
        assert "labctl start 1,2 a quorum needs 2 more voters" in shown
    assert "broken earlier, 30 s after the lab opened: a majority (n1, n2)" in status
    assert f"No leader: 2 of 3 voters up; {rule}" in started
    assert f"2 of 3 voters up; {rule}" in why_output
    assert "labctl start 2 a quorum needs 1 more voter" in why_output


def test_checker_accepts_explanations_under_a_unanimous_quorum_rule():
    assert check(["up --bug all-must-agree", "kill 1,2", "start 1"]).findings == []


def test_narration_explains_a_vote_count_without_the_winners_own_vote():
    decision = ElectionDecided("FOLLOWING", 2, 2, 0, 1, (1, 3), 2, 3, "vote", 200)
    record = Record("3.a.1", "lab", 3, "a", 1, 0, (), "machine.py:1", decision)
    assert text(narrate(initial_state((1, 2, 3), ()), record).why, "en") == (
        "counts 2 of 3 votes: n1, n3; need 2;"
        " they are for n2, whose own vote is not in this count"
    )


def test_vote_table_says_whether_the_node_received_all_votes():
    with Sandbox() as sandbox:
        sandbox.run("up")
        sandbox.run("partition leader / rest")
        cut_off = output(sandbox, "why 2 --detail story")
        assert "votes, including those it has not heard" in cut_off
        assert "votes, as it heard them" in output(sandbox, "why 3 --detail story")
