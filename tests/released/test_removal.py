"""A lab of any release is removed completely, and the user's files in it stay."""

import pytest

from tests.e2e.test_leftovers import alive, lab_name, leftovers, pids
from tests.released.entries import entries_with, unpack_lab, unpack_simulation
from tests.released.trees import RELEASED_COMMITS, OldCli
from tests.support.messages import says
from tests.support.planted import IN_A_LAB, files_in, plant
from tools.harness.labs import Cli

STORED_LABS = [
    *((unpack_lab, entry) for entry in RELEASED_COMMITS),
    *((unpack_simulation, entry) for entry in entries_with("simulated.tar.gz")),
]


@pytest.mark.parametrize("has_description", [True, False])
@pytest.mark.parametrize(("unpack", "entry"), STORED_LABS)
def test_stored_lab_is_removed(unpack, entry, has_description, tmp_path):
    folder = unpack(entry, tmp_path) / "labs" / "default"
    planted = plant(folder, IN_A_LAB)
    if not has_description:
        (folder / "lab.json").unlink()
    Cli(tmp_path, 0).ok("down", "--yes")
    assert files_in(folder.parent) == planted


@pytest.mark.long(in_full=["process-*", "*-afb028c83"])
@pytest.mark.parametrize("commit", RELEASED_COMMITS)
@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
def test_running_lab_made_through_a_link_is_removed(commit, runtime, cli, tmp_path):
    cli.name()
    cli.home.mkdir()
    (tmp_path / "link").symlink_to(cli.home)
    old = OldCli(commit, tmp_path / "link")
    old.environment = {**cli.environment, **old.environment}
    options = ("--lab", lab_name(cli), "--base-port", str(cli.base_port))
    old.ok("up", "--runtime", runtime, *options)
    cli.ok("kill", "1")
    assert says(cli.ok("start", "1"), "verdict.yes", have=3, voters=3)
    servers = pids(cli)
    cli.ok("down", "--yes")
    assert (alive(servers), leftovers(cli)) == ([], [])
    assert [path.name for path in cli.home.iterdir()] == ["runs"]


@pytest.mark.slow
def test_simulated_lab_made_through_a_link_replays_unchanged(cli, tmp_path):
    cli.home.mkdir()
    (tmp_path / "link").symlink_to(cli.home)
    old = OldCli(RELEASED_COMMITS[-1], tmp_path / "link")
    old.ok("up", "--runtime", "sim")
    old.ok("kill", "2")
    result = cli.run("start", "2")
    assert (result.returncode, result.stderr) == (0, "")
