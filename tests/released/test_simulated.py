"""A simulated lab and a browser link made by an earlier release still open and run."""

import json
from contextlib import closing

import pytest

from labctl.site.tab import Tab
from tests.labctl.site.test_tab import ask, run_command
from tests.released.entries import HERE, unpack_simulation
from tests.released.trees import RELEASED_COMMITS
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


@pytest.mark.system(in_quick=["afb028c83"])
@pytest.mark.parametrize("entry", ENTRIES)
def test_shared_link_from_a_release_reproduces_the_same_lab_state(entry, tmp_path):
    link = (HERE / entry / "link.txt").read_text(encoding="utf-8").strip()
    with closing(Tab(tmp_path)) as tab:
        ask(tab, "follow", link=link)
        status = json.loads(run_command(tab, "status -o json"))
        assert status_summary(status) == status_summary(stored_status(entry))
        assert "/fig = ripe" in run_command(tab, 'do "get /fig"')
