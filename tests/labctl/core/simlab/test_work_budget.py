"""Tests that a simulated command ends, with a verdict, even if a server loops."""

import pytest

from labctl.base.errors import TIMED_OUT
from labctl.core.execution.sandbox import Sandbox
from labctl.core.simlab import guards
from node.peer import Peer
from tests.support.messages import says

DIFF_ACROSS_A_GAP = (
    "def sync_mode(last, history):\n    return 'DIFF' if last else 'SNAP'"
)
# n4 begins from a snapshot and then leads; n1 has missed writes before that snapshot.
FOLLOWER_BEHIND_THE_WINDOW = (
    "kill 4",
    'do "create /a 1"',
    "kill 1",
    'do "create /b 1"',
    "start 4",
    'do "create /c 1"',
    "kill 5",
)


@pytest.fixture(autouse=True)
def small_budget(monkeypatch):
    monkeypatch.setattr(guards, "_WORK_PER_SERVER", 1000)
    monkeypatch.setattr(guards, "_WORK_PER_SERVER_WITH_RULES", 1000)


@pytest.mark.system
def test_command_with_a_looping_server_names_it_and_is_undone(tmp_path, monkeypatch):
    monkeypatch.setattr(Peer, "_pause_before_dialing_ms", lambda *_: 0)  # so it loops
    path = tmp_path / "rules.py"
    path.write_text(DIFF_ACROSS_A_GAP, encoding="utf-8")
    with Sandbox() as sandbox:
        sandbox.run(["up", "--together", "--nodes=5", "--rules", str(path)])
        for command in FOLLOWER_BEHIND_THE_WINDOW:
            sandbox.run(command, mute=True)
        before = sandbox.records()
        result = sandbox.run("start 1", mute=True)
        assert result.code == TIMED_OUT
        assert says(result.err, "sim.unsettled", nodes="n1")
        assert sandbox.records() == before
        assert sandbox.run('do "create /d 1"').code == 0


@pytest.mark.system
def test_time_and_requests_add_to_the_budget():
    writes = [f"create /k{number} 1" for number in range(250)]
    with Sandbox() as sandbox:
        sandbox.run("up")
        for command in (["do", *writes], ["wait", "4m"]):
            machine = sandbox.machine(sandbox.folder)
            steps = machine.scheduler.steps
            assert sandbox.run(command, mute=True).code == 0
            assert machine.scheduler.steps - steps > 3 * 1000


def test_stored_commands_replay_without_a_budget(monkeypatch):
    with Sandbox() as sandbox:
        sandbox.run("up")
        sandbox.run("restart all")
        sandbox.run("kill 1")
        monkeypatch.setattr(guards, "_WORK_PER_SERVER", -(10**6))
        assert sandbox.run("undo").code == 0
        assert sandbox.run("restart all").code == TIMED_OUT
