"""A simulated lab and a browser link made by an earlier release still open and run."""

import json
from contextlib import closing

import pytest

from labctl.errors import TIMED_OUT
from labctl.execution.sandbox import Sandbox
from labctl.runtimes.sim_script import SCRIPT_FILE, read_script
from labctl.site.tab import Tab
from tests.labctl.forecasts.steps import draw
from tests.labctl.site.test_tab import ask, run_command
from tests.released.entries import HERE, unpack_simulation
from tests.released.trees import RELEASED_COMMITS, OldCli
from tests.support.config_edits import move_quorum_port
from tests.support.seeds import fresh_seeds
from tools.harness.labs import Cli

ENTRIES = [entry for entry in RELEASED_COMMITS if (HERE / entry / "link.txt").exists()]


def status_summary(status):
    states = [node["state"] for node in status["nodes"]]
    links = [fault["links"] for fault in status["faults"]]
    return status["leader"], status["epoch"], states, links


def stored_status(entry):
    return json.loads((HERE / entry / "simulated.json").read_text(encoding="utf-8"))


@pytest.mark.slow
@pytest.mark.parametrize("entry", ENTRIES)
def test_simulated_lab_from_a_release_keeps_its_state_data_and_history(entry, tmp_path):
    cli = Cli(unpack_simulation(entry, tmp_path), 0)
    assert status_summary(cli.status()) == status_summary(stored_status(entry))
    assert "/fig = ripe" in cli.ok("do", "get /fig")
    assert status_summary(cli.status()) == status_summary(stored_status(entry))
    for _ in ("get", "cut", "start", "set"):
        cli.ok("undo")
    assert "/fig = 无花果" in cli.ok("do", "get /fig")


@pytest.mark.system(in_quick=["b47ec624"])
@pytest.mark.parametrize("entry", ENTRIES)
def test_shared_link_from_a_release_reproduces_the_same_lab_state(entry, tmp_path):
    link = (HERE / entry / "link.txt").read_text(encoding="utf-8").strip()
    with closing(Tab(tmp_path)) as tab:
        ask(tab, "follow", link=link)
        status = json.loads(run_command(tab, "status -o json"))
        assert status_summary(status) == status_summary(stored_status(entry))
        assert "/fig = ripe" in run_command(tab, 'do "get /fig"')


@pytest.mark.system(in_quick=["b47ec624"])
@pytest.mark.parametrize("entry", ENTRIES)
def test_commands_of_a_stored_simulated_lab_give_the_same_events(entry, tmp_path):
    stored = read_script(unpack_simulation(entry, tmp_path) / "labs" / "default")
    with Sandbox(stored.seed) as box:
        box.script = stored._replace(commands=())
        for command in stored.commands:
            box.run(command.args, mute=True)
        digests = [command.digest for command in box.commands]
    assert digests == [command.digest for command in stored.commands]


def test_run_that_loses_a_client_has_the_digests_of_release_7d925a5f(tmp_path):
    """Event fields added since then must not make a stored run look different."""
    cli = Cli(tmp_path, 0)
    cli.ok("up", "--runtime", "sim", "--seed", "1")
    cli.ok("do", "--async", "create /x 1")
    cli.ok("kill", "1,3")
    script = json.loads((tmp_path / "labs/default/sim/script.json").read_text())
    digests = [command["digest"] for command in script["verbs"]]
    assert digests == ["564d9e4fb9cd8c2c", "c6dd811c79b93661", "a9429dd697834a83"]


@pytest.mark.slow
def test_script_of_format_3_with_an_edit_and_a_failed_start_replays_as_it_ran(tmp_path):
    """That release waited for the edited server in vain, and left the next one down."""
    old, folder = OldCli("0238ed93", tmp_path), tmp_path / "labs/default"
    old.ok("up", "--runtime", "sim", "--nodes", "5")
    old.ok("kill", "4")
    old.ok("restart", "--rolling", "2,4")  # the dead one first: the second revision
    old.ok("kill", "1,2")
    move_quorum_port(folder, 1, member=3)
    assert old.run("start", "1,2").returncode == TIMED_OUT
    assert json.loads((folder / SCRIPT_FILE).read_text())["v"] == 3
    stored = read_script(folder).commands

    cli = Cli(tmp_path, 0)
    cli.ok("wait", "1s")
    assert read_script(folder).commands[:-1] == stored
    assert cli.status()["nodes"][1]["state"] == "DOWN"


@pytest.mark.slow
@pytest.mark.full
@pytest.mark.parametrize("seed", [*range(3), *fresh_seeds(40)])
def test_random_steps_of_release_61361131_replay_as_they_ran(seed, tmp_path):
    old, folder = OldCli("61361131", tmp_path), tmp_path / "labs/default"
    up, *steps = draw(seed)
    old.ok(*up.split(), "--runtime", "sim")
    for step in steps:
        if callable(step):
            step(folder)
        else:
            old.run(*step.split())
    stored = read_script(folder).commands
    Cli(tmp_path, 0).ok("wait", "1s")
    assert read_script(folder).commands[:-1] == stored
