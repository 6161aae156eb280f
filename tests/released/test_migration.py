"""A release's simulated lab keeps its data, also if its commands no longer replay."""

import json

import pytest

from labctl.core.runtimes.sim_script import read_script
from tests.released.entries import entries_with, unpack_simulation
from tests.released.old_labs import DIFFERING, REPORT, make_lab, random_steps, report_of
from tests.support.desk import Desk
from tests.support.messages import says
from tests.support.next_release import NOTICE, next_release
from tests.support.seeds import fresh_seeds


@pytest.fixture
def desk(tmp_path):
    return Desk(tmp_path / "desk")


def recorded_events(folder):
    paths = (folder / "lab.jsonl", *folder.glob("n*/events.jsonl"))
    lines = (line for path in paths for line in path.read_bytes().splitlines())
    return {(event["id"], event["event"]) for event in map(json.loads, lines)}


def settings(folder):
    """Return the lines of each zoo.cfg and myid, except those with a path."""
    paths = (*folder.glob("n*/zoo.cfg"), *folder.glob("n*/data/myid"))
    lines = ((path, line) for path in paths for line in path.read_text().splitlines())
    return {(path, line) for path, line in lines if "/" not in line}


def disk_of(folder, sid):
    return {path: path.read_bytes() for path in folder.glob(f"n{sid}/data/version-2/*")}


def lasting_faults(report):
    faults = report["status"]["faults"]
    return {(fault["id"], fault["kind"]) for fault in faults if not fault["left_ms"]}


def open_and_compare(desk):
    """Open the lab, compare it with its release's report, and return the notice."""
    folder = desk.home / "labs/default"
    before = json.loads((desk.home / REPORT).read_text())
    events, configs = recorded_events(folder), settings(folder)
    commands = [entry.args for entry in read_script(folder).commands]
    disks = {sid: disk_of(folder, sid) for sid in before["trees"]}

    notice = desk.run("status").err
    after = report_of(lambda line: desk.run(line).out)
    missing = {kind for _, kind in events - recorded_events(folder)}
    # A replay compares the servers' files anew, and 0.6.0 misjudged some.
    assert missing <= (set() if notice else {"ConfigsCompared"})
    assert settings(folder) == configs
    assert [e.args for e in read_script(folder).commands][: len(commands)] == commands
    assert lasting_faults(after) == lasting_faults(before)
    for sid, znodes in before["trees"].items():
        if says(notice, "sim.upgraded.refused", sid=sid):
            assert disk_of(folder, sid) == disks[sid]
            assert desk.run(f"start {sid}").error
        else:
            assert znodes.items() <= after["trees"][sid].items(), f"n{sid}"
    assert desk.run("wait 1s").err == ""
    return notice


@pytest.mark.slow
@pytest.mark.parametrize(
    ("entry", "name"),
    [(entry, name) for entry in DIFFERING for name in DIFFERING[entry]],
)
def test_lab_whose_replay_differs_keeps_its_data(desk, entry, name):
    unpack_simulation(entry, desk.folder, "differing.tar.gz")
    (desk.folder / name).rename(desk.home)
    assert NOTICE in open_and_compare(desk)
    assert "/late = 1" in desk.ok("do 'get /late'")


@pytest.mark.slow
@pytest.mark.parametrize("entry", entries_with("simulated.tar.gz"))
def test_lab_of_every_release_can_be_restarted(desk, entry):
    unpack_simulation(entry, desk.home)
    with next_release():
        result = desk.run("do 'get /fig'")
        assert NOTICE in result.err
        assert "/fig = ripe" in result.out
        (fault,) = json.loads(desk.ok("status --json"))["faults"]
        assert fault["kind"] == "cut"


@pytest.mark.full
@pytest.mark.parametrize("commit", ["042d60e20", "eb7b50e3a", "afb028c83"])
@pytest.mark.parametrize("seed", [*range(2), *fresh_seeds(48)])
def test_random_lab_keeps_its_data(desk, commit, seed):
    make_lab(commit, desk.home, random_steps(seed))
    restore = desk.back_up()
    open_and_compare(desk)
    restore()
    with next_release():
        assert NOTICE in open_and_compare(desk)
