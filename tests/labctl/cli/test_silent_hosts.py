"""Commands go on without a silent host, here of a simulated lab that is given hosts."""

from types import SimpleNamespace

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import CONFLICT, PARTLY
from labctl.core.config.capabilities import MovableServers
from labctl.core.execution.sandbox import Sandbox
from labctl.core.runtimes import sim
from labctl.core.runtimes.base import DOWN, NodeRun

SILENT = "host far is silent: n2 cannot be reached"


@pytest.fixture
def lab(monkeypatch):
    """A lab whose n2 is on a silent host."""
    lab = SimpleNamespace(is_silent=False, obstacle="", exit_code=None)

    class Cluster(sim.SimRuntime, MovableServers):
        def process_state(self, sid):
            if sid == 2 and lab.is_silent:
                return NodeRun(
                    DOWN, exit_code=lab.exit_code, host="far", is_host_silent=True
                )
            return super().process_state(sid)._replace(host="near")

        def move_obstacle(self, _sid):
            return lab.obstacle

        def abandon(self, _sid):
            lab.is_silent = False

        def removal_notes(self):
            return []

    monkeypatch.setattr(sim, "SimRuntime", Cluster)
    with Sandbox() as box:
        for line in ("up", "kill 2"):
            assert box.run(line, mute=True).code == 0
        lab.is_silent, lab.run = True, box.run
        yield lab


@pytest.mark.parametrize(
    "line",
    [
        "status",
        "logs all",
        "log",
        "do 'create /a 1'",
        "up",
        "stop all",
        "restart all",
        "chaos --for 4s --every 4s --faults kill",
        "down --yes",
    ],
)
def test_command_goes_on_and_names_the_host_once(lab, line):
    result = lab.run(line)
    assert (result.code, result.err.count(SILENT)) == (0, 1), result
    assert lab.is_silent


def test_status_shows_the_hosts_and_no_hint_starts_the_lost_node(lab):
    status = lab.run("status").out
    assert "DOWN · host silent" in status
    assert "near: n1 n3 · far: n2" in status
    assert "bring host far back" in lab.run("up").out
    assert "skipped: host far is silent" in lab.run("kill 1,2").out


@pytest.mark.parametrize("line", ["kill 2", "pause 2", "restart 2", "wipe 1,2"])
def test_command_that_needs_the_host_is_refused(lab, line):
    result = lab.run(line)
    assert result.code == CONFLICT
    assert "n2 cannot be reached while host far is silent" in result.err


@pytest.mark.parametrize("answer", [False, True])
def test_start_asks_before_it_gives_a_volume_a_second_server(lab, monkeypatch, answer):
    monkeypatch.setattr(Console, "confirm", lambda *_: answer)
    result = lab.run("start down")
    assert (result.code, lab.is_silent) == ((0, False) if answer else (CONFLICT, True))
    assert ("pod deleted by force" in result.out) == answer


def test_server_that_is_known_to_have_ended_moves_without_a_question(lab):
    lab.exit_code = 0
    assert "(3/3 voters)" in lab.run("start down").out


def test_start_goes_on_with_the_others_if_a_volume_cannot_move(lab):
    lab.obstacle = "volume node affinity conflict"
    assert lab.run("start down --yes").code == CONFLICT
    lab.run("kill 1")
    result = lab.run("start down --yes")
    assert (result.code, lab.is_silent) == (PARTLY, True)
    assert "quorum: yes (2/3 voters)" in result.out
    assert lab.obstacle in result.err
