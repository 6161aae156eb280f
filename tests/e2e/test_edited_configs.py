"""A command keeps the user's edit of a zoo.cfg, or shows the lines that it replaces."""

import os
import re
import shutil
from contextlib import closing
from functools import partial

import docker
import pytest

from labctl.base.errors import ENVIRONMENT, USAGE
from tests.support.config_edits import replace
from tests.support.messages import pattern_of, says, wording
from tools.harness.labs import sample_config_files, without_wait_notices
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

EDIT = "maxClientCnxns=7"
MALFORMED_EDIT = "ssl.keyStore.location=C:\\users\\key.jks\n"  # \u starts an escape
RUNTIMES = ["sim", "process", pytest.param("docker", marks=pytest.mark.docker)]


def edit(cli):
    paths = sorted(cli.home.glob("labs/*/n?/zoo.cfg"))
    assert len(paths) == 3
    for path in paths:
        path.write_text(f"{path.read_text()}{EDIT}\n")
    return paths


def remarks(cli, *args):
    result = cli.run(*args)
    assert result.returncode == 0, result
    return [line.strip() for line in without_wait_notices(result.stderr).splitlines()]


def replaced(sid, *changes):
    return [wording("config.rewritten", node=f"n{sid}"), *changes]


def assert_refuses_the_malformed_file(result, path, exit_code):
    assert result.returncode == exit_code, result
    assert str(path) in result.stderr
    assert "Malformed" in result.stderr


@pytest.mark.full(in_system=["sim", "process"])
@pytest.mark.parametrize("runtime", RUNTIMES)
def test_up_keeps_edits(cli, runtime):
    cli.runtime = runtime
    cli.up()
    paths = edit(cli)
    cli.ok("kill", "1")
    if runtime == "docker":  # the lab is then recovered from its containers
        (paths[0].parents[1] / "lab.json").unlink()
    assert remarks(cli, "up") == []
    assert all(EDIT in path.read_text() for path in paths)


@pytest.mark.interop
@pytest.mark.full(in_system=["process"])
@pytest.mark.parametrize("runtime", RUNTIMES[1:])
def test_java_server_with_a_malformed_edit_starts_once_it_is_corrected(cli, runtime):
    cli.runtime = runtime
    cli.up("--impl", "2=java")
    cli.ok("kill", "2")
    (path,) = cli.home.glob("labs/*/n2/zoo.cfg")
    original = path.read_text()
    path.write_text(original + MALFORMED_EDIT)
    exit_code = USAGE if runtime == "process" else ENVIRONMENT
    assert_refuses_the_malformed_file(cli.run("start", "2"), path, exit_code)
    path.write_text(original)
    assert says(cli.ok("up"), "verdict.yes", have=3, voters=3)


def test_wipe_refuses_a_malformed_config_and_keeps_the_data(lab_cli):
    lab_cli.ok("kill", "2")
    path = lab_cli.home / "labs/default/n2/zoo.cfg"
    path.write_text(path.read_text() + MALFORMED_EDIT)
    result = lab_cli.run("wipe", "2", "--out-of-model", "--yes")
    assert_refuses_the_malformed_file(result, path, USAGE)
    assert list(path.parent.glob("data/version-2/snapshot.*"))


def test_up_writes_a_deleted_config_and_myid_again(lab_cli):
    lab_cli.ok("kill", "1,3")
    (lab_cli.home / "labs/default/n1/zoo.cfg").unlink()
    shutil.rmtree(lab_cli.home / "labs/default/n3/data")
    assert says(lab_cli.ok("up"), "verdict.yes", have=3, voters=3)


@pytest.mark.full(in_system=["process"])
@pytest.mark.parametrize("runtime", RUNTIMES[1:])
def test_restart_without_the_config_discards_its_edit(cli, runtime):
    cli.runtime = runtime
    cli.up()
    path = edit(cli)[0]
    assert f"+ {EDIT}" in cli.ok("restart", "1")
    path.unlink()
    output = cli.ok("restart", "1")
    assert f"- {EDIT}" in output
    assert says(output, "verdict.yes", have=3, voters=3)
    assert EDIT not in path.read_text()


def test_newer_original_replaces_only_its_own_copy(cli, tmp_path):
    cli.files = sample_config_files(tmp_path, cli.base_port)
    cli.up()
    paths = edit(cli)
    original = min(tmp_path.glob("zoo_sample*.cfg"))
    original.write_text(f"{original.read_text()}\nsnapCount=77\n")
    os.utime(paths[0], (0, 0))
    cli.ok("kill", "1")
    assert remarks(cli, "up") == replaced(1, f"- {EDIT}", "+ snapCount=77")
    assert [EDIT in path.read_text() for path in paths] == [False, True, True]


def test_new_lab_on_the_data_of_a_lost_one_shows_the_edits(lab_cli):
    edit(lab_cli)
    lab_cli.ok("kill", "all")
    (lab_cli.home / "labs/default/lab.json").unlink()
    options = ("--runtime", "process", "--base-port", str(lab_cli.base_port))
    assert remarks(lab_cli, "up", *options).count(f"- {EDIT}") == 3


@pytest.mark.full(in_system=["sim"])
@pytest.mark.parametrize("runtime", RUNTIMES)
def test_adding_a_removed_server_shows_its_edit_and_nothing_else(cli, runtime):
    cli.runtime = runtime
    cli.up("--dynamic")
    cli.ok("remove", "3")
    edit(cli)
    assert remarks(cli, "add", "3") == replaced(3, f"- {EDIT}")


@pytest.mark.parametrize("line", ["undo", "start 1"])
def test_simulated_lab_that_goes_back_shows_the_edits(cli, line):
    cli.ok("up", "--runtime", "sim")
    cli.ok("kill", "1")
    if line != "undo":  # as a killed command leaves it
        (cli.home / "labs/default/sim/busy").touch()
    edit(cli)
    assert remarks(cli, *line.split()).count(f"- {EDIT}") == 3


@pytest.fixture
def containers(cli):
    """Start a lab on Docker; return n1's container, and the lab's folder."""
    cli.runtime = "docker"
    cli.up()
    name = cli.environment["LABCTL_LAB"]
    with closing(docker.from_env()) as client:
        container = partial(client.containers.get, f"quorumlab-{name}-1")
        yield container, cli.home / "labs" / name


def run_inside(container, script):
    assert container().exec_run(["sh", "-c", script]).exit_code == 0


@pytest.mark.docker
def test_container_refuses_another_port_and_its_errors_name_the_copy(cli, containers):
    _, folder = containers
    replace(folder, 1, "^clientPort=2181", "clientPort=2191")
    refused = cli.run("restart", "1")
    assert refused.returncode == USAGE
    assert says(refused.stderr, "edit.container.port", key="clientPort", value=2191)
    status = cli.ok("status")
    assert says(status, "edit.container.port", key="clientPort", value=2191)
    assert "labctl restart" not in status
    assert cli.status()["nodes"][0]["serving"]

    replace(folder, 1, "^clientPort=2191", "clientPort=2181\ninitLimit=soon")
    failed = cli.run("restart", "1")
    assert f"{folder / 'n1/zoo.cfg'}:6: initLimit" in failed.stderr


@pytest.mark.docker
def test_edit_inside_a_container_is_believed_and_then_saved(cli, containers):
    container, folder = containers
    run_inside(container, "sed -i '/^server.[23]=/d' /conf/zoo.cfg")
    container().restart()
    wait_for(lambda: cli.status()["nodes"][0]["state"] == "STANDALONE", "n1 is alone")
    status = cli.ok("status")
    assert says(status, "files.disagree", sid=1, other=2)
    assert says(status, "edit.unapplied", sid=1, path=folder / "n1/zoo.cfg")

    run_inside(container, "echo 3 > /data/myid")
    told = " ".join(remarks(cli, "restart", "1"))
    assert says(told, "edit.kept")
    assert says(told, "edit.myid-reset", sid=1, id=3)
    assert "server.2" not in (folder / "n1/zoo.cfg.container").read_text()
    assert cli.status()["nodes"][0]["state"] == "FOLLOWING"


@pytest.mark.docker
@pytest.mark.full
def test_advice_discards_an_edit_inside_a_dynamic_container_and_keeps_data(cli):
    cli.runtime = "docker"
    cli.up("--dynamic")
    cli.ok("do", "--node", "1", "create /kept 1")
    name = cli.environment["LABCTL_LAB"]
    with closing(docker.from_env()) as client:
        container = partial(client.containers.get, f"quorumlab-{name}-1")
        run_inside(container, "sed -i 's/^syncLimit=.*/syncLimit=5s/' /conf/zoo.cfg")
    copy = cli.home / "labs" / name / "n1/zoo.cfg"
    advice = pattern_of("start.died.edited.inside", copy=copy, sid=1)
    assert re.search(advice, cli.run("restart", "1").stderr)
    assert re.search(advice, cli.ok("status"))
    assert re.search(advice, cli.ok("why", "1"))
    copy.unlink()
    result = cli.run("restart", "1")
    assert says(result.stdout, "verdict.yes", have=3, voters=3), result
    assert "- syncLimit=5s" in result.stdout
    assert not says(result.stdout, "short.Recovered.no-writes")
    assert not says(result.stderr, "edit.unread.dynamic")


@pytest.mark.parametrize("name", ["zoo.cfg", "data/myid"])
def test_utf16_file_is_shown_and_stops_no_server(lab_cli, name):
    path = lab_cli.home / "labs/default/n1" / name
    path.write_text(path.read_text(), "utf-16")
    assert "tickTime=2000" in lab_cli.ok("config", "1")
    refused = lab_cli.run("restart", "1")
    assert refused.returncode == USAGE
    assert says(refused.stderr, "edit.utf-16", path=path)
    status = lab_cli.ok("status")
    assert says(status, "verdict.yes", have=3, voters=3)
    assert says(status, "edit.utf-16", path=path)
