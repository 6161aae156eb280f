"""Commands act on a lab's own processes, however its home is reached, and no others."""

import json
import shlex
import shutil
import subprocess
import sys
from contextlib import contextmanager

import pytest

from tests.e2e.test_leftovers import alive, delete_lab_folder, lab_name, leftovers, pids
from tests.support.messages import says
from tests.support.planted import IN_A_HOME, IN_A_LAB, damaged, files_in, plant
from tools.harness.kazoos import connected
from tools.harness.labs import Cli

pytestmark = pytest.mark.e2e
RUNTIMES = ["process", pytest.param("docker", marks=pytest.mark.docker)]


@pytest.fixture
def cli(cli):
    cli.name()
    return cli


def with_home(cli, home):
    """Return a `Cli` for the same lab name in this home."""
    other = Cli(home, cli.base_port)
    other.runtime = cli.runtime
    other.environment = {**cli.environment, "LABCTL_HOME": str(home)}
    return other


def running(cli):
    return [node["up"] for node in cli.status()["nodes"]]


@contextmanager
def own_server(cli, folder):
    """Run a user's standalone server on a folder that is laid out like a lab's."""
    port = cli.base_port + 50
    folder.mkdir(parents=True)
    (folder / "zoo.cfg").write_text(
        f"dataDir={folder}/data\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
        "admin.enableServer=false\n"
    )
    command = [sys.executable, "-m", "node", str(folder / "zoo.cfg")]
    with subprocess.Popen(command, cwd=folder, env=cli.environment) as server:
        try:
            with connected(f"127.0.0.1:{port}") as client:
                yield client
        finally:
            server.kill()


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_down_removes_every_file_of_a_well_used_lab_and_no_other(cli, runtime):
    folder = cli.home / "labs" / lab_name(cli)
    planted = plant(cli.home, IN_A_HOME)
    cli.runtime = runtime
    cli.up("--dynamic")
    planted |= plant(folder, IN_A_LAB)
    commands = (
        "load --for 1s",
        'do --client ann "create /a 1"',
        "delay 1-2 1ms",
        "add",
        "wipe 1",
        "up",
        "remove 4",
        "prune --yes",
        "down --yes",
    )
    for line in commands:
        cli.ok(*shlex.split(line))
        assert damaged(planted) == [], line
    (recording,) = files_in(cli.home).keys() - planted.keys()
    assert recording.parent.name == "runs"
    assert leftovers(cli) == []


def test_server_started_by_hand_in_a_folder_of_the_user_survives(cli):
    folder = cli.home / "labs" / lab_name(cli) / "n1"
    with own_server(cli, folder) as client:
        for command in ("down", "prune"):
            assert says(cli.ok(command, "--yes"), f"{command}.nothing")
        assert client.create("/alive") == "/alive"
    assert (folder / "data/version-2/log.1").exists()


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_down_leaves_another_homes_leftovers_to_prune(cli, runtime, tmp_path):
    cli.runtime = runtime
    cli.up()
    servers = pids(cli)
    delete_lab_folder(cli)
    other = with_home(cli, tmp_path / "other")
    assert says(other.ok("down", "--yes"), "down.other-home")
    question = other.run("prune", COLUMNS="400").stdout
    assert says(question, "prune.other-home", folder=cli.home / "labs" / lab_name(cli))
    assert alive(servers) == servers
    other.ok("prune", "--yes")
    assert (alive(servers), leftovers(cli)) == ([], [])


@pytest.mark.engine  # for root
def test_lab_on_a_private_mount_at_the_same_path_is_left_alone(cli):
    cli.home.mkdir()
    script = f"""
        mount -t tmpfs tmpfs "$LABCTL_HOME" || exit
        "$0" -m labctl up --runtime process --base-port {cli.base_port} >&2
        echo ready; read _
        "$0" -m labctl status --json; "$0" -m labctl down --yes >&2
    """
    command = ["unshare", "--mount", "sh", "-c", script, sys.executable]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, env=cli.environment, text=True, **pipes) as owner:
        assert owner.stdout.readline() == "ready\n"
        assert [item["whose"] for item in leftovers(cli)] == ["elsewhere"] * 3
        cli.ok("down", "--yes")
        cli.ok("prune", "--yes")
        status, _ = owner.communicate("\n")
    assert [node["serving"] for node in json.loads(status)["nodes"]] == [True] * 3


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_servers_belong_to_their_home_under_any_path_but_not_to_a_copy(
    cli, runtime, tmp_path
):
    cli.runtime = runtime
    first_place, link = tmp_path / "first", tmp_path / "link"
    first_place.mkdir()
    link.symlink_to(first_place)
    with_home(cli, link).up()
    try:
        link.unlink()
        respelt = with_home(cli, first_place / "labs" / "..")
        servers = pids(respelt)
        respelt.ok("kill", "1")
        assert running(respelt) == [False, True, True]

        skip_logs = shutil.ignore_patterns("log.*")
        shutil.copytree(first_place, tmp_path / "copy", ignore=skip_logs)
        copy = with_home(cli, tmp_path / "copy")
        assert running(copy) == [False] * 3
        assert copy.run("wipe", "2", "--out-of-model", "--yes").returncode == 5
        copy.ok("down", "--yes")
    finally:
        first_place.rename(cli.home)
    cli.ok("prune", "--yes")
    assert running(cli) == [False, True, True]
    cli.ok("down", "--yes")
    assert (alive(servers), leftovers(cli)) == ([], [])
