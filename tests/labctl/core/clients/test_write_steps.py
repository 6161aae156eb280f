"""`do -v` shows the messages that carried its write."""

import re

import pytest

from labctl.core.execution.sandbox import Sandbox


@pytest.fixture
def lab():
    with Sandbox() as box:
        box.run("up --observers 1 --patient", mute=True)
        yield box


def steps(output):
    return re.findall(r"t\+\S+ +(n\d) +(.*?) (0x[0-9a-f]+)", output)


@pytest.mark.parametrize("client", ["", "--client A"])
def test_each_server_shows_its_part_in_the_write_and_nothing_else(lab, client):
    output = lab.run(f'do -v {client} "create /a 1" "get /a"').out
    (zxid,) = re.findall(r"\(zxid\) is (\w+)", output)
    assert {step[2] for step in steps(output)} == {zxid}
    shown = [f"{node} {what}" for node, what, _ in steps(output)]
    assert sorted(shown) == [
        *("n1 gets COMMIT", "n1 sends ACK"),
        *("n2 own ACK", "n2 sends COMMIT", "n2 sends PROPOSAL"),
        *("n3 gets COMMIT", "n3 sends ACK"),
        *("n4 gets INFORM", "n4 logs"),
    ]
    before_commit = shown[: shown.index("n2 sends COMMIT")]
    assert before_commit[0] == "n2 sends PROPOSAL"
    assert sum("ACK" in step for step in before_commit) >= 2


def test_write_without_a_reply_shows_how_far_it_came(lab):
    lab.run('do --client A --node 2 --session-timeout 40s "ls /"')
    lab.run('hold "leader->*" --from PROPOSAL')
    result = lab.run('do -v --client A "create /a 1"')
    assert result.code == 6
    assert [what for _, what, _ in steps(result.out)] == ["sends PROPOSAL", "own ACK"]


def test_showing_the_steps_does_not_change_a_simulated_run(lab):
    lab.run('delay "leader->3" 500ms')
    lab.run('do "create /a 1"')
    plain = lab.commands[-1]
    lab.run("undo")
    lab.run('do -v "create /a 1"')
    assert lab.commands[-1]._replace(args=plain.args) == plain


def test_observer_forwards_a_write_and_gets_inform(lab):
    output = lab.run('do -v --node 4 "create /a 1"').out
    assert "n4 forwarded the write to the leader, n2" in output
    assert ("n4", "gets INFORM") in [step[:2] for step in steps(output)]
