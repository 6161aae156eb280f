"""`labctl sim`: narrated fault schedules with a verdict, in both languages."""

import errno
import os
import re
import subprocess
from pathlib import Path
from random import Random

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import ENVIRONMENT, INTERRUPTED, LabError
from labctl.base.i18n.text import CATALOG, text
from labctl.cli.reports import simulation
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import FaultHealed
from labctl.core.execution.sandbox import Sandbox
from labctl.core.faults.active import faults
from labctl.core.narration.narrator.narrate import narrate
from labctl.core.operations.schedule import REMARK_KINDS, scheduled_lab
from node.events.events import Record
from simulator.checkers.violation import Violation
from simulator.drills.steps import slow_links
from simulator.faults import KINDS
from simulator.schedule import Result, play
from simulator.world import Scenario
from tests.support.messages import pattern_of, says, wording
from tests.support.terminal import FakeTerminal
from tools.harness.forked import labctl


def run_sim(home: Path, *args: str) -> subprocess.CompletedProcess[str]:
    extra_env = {"LABCTL_HOME": str(home), "PYTHONUTF8": "1"}
    return labctl(("sim", *args), {**os.environ, **extra_env})


@pytest.mark.slow
def test_schedule_is_narrated_checked_and_reproducible(tmp_path: Path) -> None:
    first = run_sim(tmp_path, "--nodes", "3", "--seed", "7")
    assert first.returncode == 0, first.stdout + first.stderr
    assert re.search(rf"n\d  {pattern_of('LeaderEstablished', epoch=1)}", first.stdout)
    assert says(first.stdout, "sim.clean")
    assert says(first.stdout, "sim.counts", schedules=1)
    command = re.search(r"labctl sim (.*?)  ", first.stdout)
    assert command
    assert run_sim(tmp_path, *command[1].split()).stdout == first.stdout


def test_planted_bug_is_described_and_violates_a_guarantee(tmp_path: Path) -> None:
    output = run_sim(
        tmp_path, "--bug", "half-is-enough", "--seed", "0", "--schedules", "9"
    )
    assert output.returncode == 8
    assert "A quorum is half of the voters" in output.stdout
    assert re.search(r"labctl sim --seed \d --bug half-is-enough", output.stdout)


@pytest.mark.slow
def test_fault_free_run_prints_its_no_violation_verdict_in_chinese(
    tmp_path: Path,
) -> None:
    output = run_sim(tmp_path, "--nodes", "3", "--faults", "none", "--lang", "zh")
    assert output.returncode == 0
    assert says(output.stdout, "sim.clean", "zh")
    assert says(output.stdout, "sim.counts", "zh", deaths=0)


@pytest.mark.slow
def test_single_voter_simulation_reports_no_violation(tmp_path: Path) -> None:
    assert run_sim(tmp_path, "--nodes", "1", "--schedules", "3").returncode == 0


def test_full_host_disk_is_an_environment_error_not_a_violation(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def full(*_: object) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr("labctl.core.config.fault_ledger.write_atomically", full)
    with Sandbox() as sandbox:
        assert sandbox.run("sim --faults partition").code == ENVIRONMENT


def test_error_of_the_lab_is_not_called_a_violation(monkeypatch):
    def fail(*_):
        raise LabError.of("admin.no-admin", ENVIRONMENT, sid=1)

    monkeypatch.setattr("labctl.core.operations.schedule.set_links", fail)
    with Sandbox() as sandbox:
        result = sandbox.run("sim --faults partition")
    assert result.code == ENVIRONMENT
    assert says(result.err, "admin.no-admin", sid=1)
    assert "✗" not in result.out


def test_violation_while_a_server_starts_is_not_hidden_by_the_drills_heal(monkeypatch):
    def object_to_recovery(*_):
        raise Violation("n1 lost its log")

    with scheduled_lab(1, Scenario(3, 0, 60), Console("en")) as world:
        monkeypatch.setattr(type(world.checker.spec), "feed", object_to_recovery)
        with pytest.raises(Violation, match="lost its log"), slow_links(world, 60):
            world.boot_all()


def test_unknown_bug_or_fault_name_lists_the_valid_ones(tmp_path: Path) -> None:
    for flag, valid_name in (("--bug", "half-is-enough"), ("--faults", "partition")):
        output = run_sim(tmp_path, flag, "nonsense")
        assert output.returncode == 2
        assert valid_name in output.stderr


def test_every_kind_of_simulator_message_has_a_catalog_text() -> None:
    for kind in REMARK_KINDS:
        assert f"sim.{kind}" in CATALOG
        assert f"sim.{kind}.why" in CATALOG


TRACES = {
    "kill": "NodeEnded.*killed",
    "power": "NodeEnded.*unsynced-lost",
    "ambush": "NodeEnded",
    "partition": "LinkFaultSet.*cut",
    "reset": "LeaderLost",
    "delay": "LinkFaultSet.*delay",
    "pause": "FaultSet.*pause",
    "clock": "NodeFaultSet.*clock",
    "fsync": "NodeStopped.*disk",
    "slow": "NodeFaultSet.*fsync-delay",
    "client": "sim.client",
}


@pytest.mark.full(in_system=["partition"])
@pytest.mark.sim
@pytest.mark.parametrize("kind", KINDS)
def test_every_simulator_fault_is_applied_to_the_lab_and_healed(kind: str) -> None:
    with scheduled_lab(2, Scenario(3, 0, 60), Console("en")) as world:
        assert not play(world, Random(2), [kind], biased=False).broken
        events = [record.event for record in world.recording().records]
        assert not faults(world.lab)
    assert re.search(TRACES[kind], "\n".join(map(repr, events + world.remarks)))
    assert not world.lab.folder.exists()


@pytest.mark.full
def test_same_seed_exports_the_same_page_and_leaves_no_lab(tmp_path: Path) -> None:
    pages = tmp_path / "a.html", tmp_path / "b.html"
    for page in pages:
        run_sim(tmp_path, "--seed", "4", "--export", "html", "-o", str(page))
    assert pages[0].read_bytes() == pages[1].read_bytes()
    assert not list(tmp_path.glob("labs/*"))


@pytest.mark.torture
@pytest.mark.long(in_full=["10"])
@pytest.mark.parametrize("count", [10, 100])
def test_simulation_without_a_planted_bug_reports_no_violation(count: int) -> None:
    with Sandbox() as sandbox:
        result = sandbox.run(f"sim --schedules {count}")
    assert result.code == 0, result.out


def test_unknown_bug_is_rejected_before_any_output(
    tmp_path: Path,
) -> None:
    process = run_sim(tmp_path, "--bug", "nosuch")
    assert (process.returncode, process.stdout) == (2, "")
    assert len(process.stderr.splitlines()) == 2


@pytest.mark.slow
def test_search_shows_progress_and_says_how_to_resume_after_ctrl_c(monkeypatch):
    def play_until_seed_7(lab, *_, **__):
        if lab.seed == 7:
            raise KeyboardInterrupt
        return Result(lab.seed, "", {}, 0, 0, 0, 0, 0, {}, 0)

    monkeypatch.setattr(simulation, "play", play_until_seed_7)
    terminal = FakeTerminal()
    with Sandbox() as sandbox:
        sandbox.run("sim --nodes 3 --seed 5 --schedules 9", out=terminal)
        result = sandbox.run("sim --nodes 3 --seed 5 --schedules 9 --json")
    assert result.code == INTERRUPTED
    counts = re.findall(rf"(\d)/9\S* {wording('sim.unit')}", terminal.getvalue())
    assert list(dict.fromkeys(counts)) == ["0", "1", "2"]
    assert says(result.err, "sim.stopped", passed=2, total=9)
    assert result.err.endswith("\nlabctl sim --nodes 3 --seed 7 --schedules 7\n")


def test_healing_a_spent_fault_is_narrated_without_an_empty_kind():
    record = Record("", "", 0, "", 1, 0, (), "", FaultHealed("f6", "asked"))
    line = narrate(initial_state((1, 2, 3), ()), record)
    assert text(line.what, "en") == "fault f6 is gone"
