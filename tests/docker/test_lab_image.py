"""Which code a lab's servers run after an edit, with a chosen image, and offline."""

import subprocess
import sys

import pytest

from labctl.core.config.config_files import IMAGE
from tests.docker.checkout import copy_tag, use_edited_copy
from tests.docker.engine import base_image
from tests.docs.examples import documented_lines
from tests.docs.shell import run
from tests.support.messages import says
from tools.harness.pages import ROOT

pytestmark = pytest.mark.docker

LOWER_ID_WINS = """
def vote_beats(a, b):
    return (a.peer_epoch, a.zxid, -a.leader) > (b.peer_epoch, b.zxid, -b.leader)
"""
FAILS_AFTER_FIRST_ELECTION = """
def vote_beats(a, b):
    assert a.peer_epoch == 0 or b.peer_epoch == 0
    return (a.peer_epoch, a.zxid, a.leader) > (b.peer_epoch, b.zxid, b.leader)
"""
CLIENT_PROGRAM = """
import sys
from kazoo.client import KazooClient
from labctl.testing.lab import ZooKeeperLab
with ZooKeeperLab(base_port=int(sys.argv[1])) as lab:
    lab.kill("leader")
    client = KazooClient(lab.route().connection)
    client.start()
    print("created", client.create("/a"))
    client.stop()
"""


@pytest.fixture
def copy(cli, tmp_path):
    """The rules file of a copy of the source, and that copy's labctl."""
    yield use_edited_copy(cli, tmp_path)
    cli.end()
    subprocess.run(["docker", "rmi", copy_tag(cli)], capture_output=True, check=False)


def up_options(cli, runtime="docker"):
    return "up", "--runtime", runtime, "--base-port", str(cli.base_port)


@pytest.mark.full(in_system=["process"])
@pytest.mark.parametrize("runtime", ["docker", "process"])
def test_started_servers_run_the_edited_source(cli, copy, runtime):
    rules, labctl = copy
    assert not says(labctl(*up_options(cli, runtime)), "code.mixed")
    rules.write_text(rules.read_text() + LOWER_ID_WINS)
    assert says(labctl("restart", "3"), "code.mixed", nodes="n3", others="n1, n2")
    assert says(cli.ok("status"), "code.mixed", nodes="n3")
    cli.ok("stop", "all")
    assert not says(labctl("start", "all"), "code.mixed")
    assert cli.status()["leader"] == 1


def test_mistake_in_the_source_is_named_and_stops_no_container(cli, copy):
    rules, labctl = copy
    cli.ok(*up_options(cli))
    rules.write_text("\n\ndef broken(:\n")
    assert "rules.py:3" in labctl("restart", "2", code=2)
    assert cli.status()["leader"] == 2


@pytest.mark.full
@pytest.mark.parametrize("runtime", ["docker", "process"])
def test_election_that_an_exception_holds_up_cites_the_line(cli, copy, runtime):
    rules, labctl = copy
    source = rules.read_text() + FAILS_AFTER_FIRST_ELECTION
    rules.write_text(source)
    labctl(*up_options(cli, runtime))
    line = len(source.splitlines()) - 1
    output = labctl("kill", "leader", code=6)
    assert f"node/rules.py:{line}: AssertionError" in output


def test_lab_keeps_the_chosen_image(cli, image):
    assert cli.run(*up_options(cli), LABCTL_IMAGE=image).returncode == 0
    cli.ok("restart", "1")
    container = f"quorumlab-{cli.environment['LABCTL_LAB']}-1"
    running = run(["docker", "inspect", "-f", "{{.Image}}", container], ROOT)
    assert running == run(["docker", "inspect", "-f", "{{.Id}}", image], ROOT)
    cli.ok("down", "--yes")
    assert not list(cli.home.glob("labs/*/*"))


def test_chosen_image_must_be_one_of_our_server(cli):
    result = cli.run(*up_options(cli), LABCTL_IMAGE=base_image())
    assert result.returncode == 2
    assert says(result.stderr, "docker.foreign-image")


@pytest.mark.full
def test_saved_image_is_used_without_a_build(cli, copy, tmp_path):
    _, labctl = copy
    assert says(labctl(*up_options(cli)), "docker.building")
    cli.ok("down", "--yes")
    lines = "\n".join(documented_lines("image_offline"))
    lines = lines.replace(IMAGE, copy_tag(cli)).replace(
        "python:3.14-slim", base_image()
    )
    load, save = sorted(lines.splitlines())
    run(["sh", "-ec", f"{save}\ndocker rmi {copy_tag(cli)}\n{load}"], tmp_path)
    output = labctl(*up_options(cli))
    assert not says(output, "docker.building")
    assert not says(output, "docker.rebuilding")


def test_fixture_works_in_a_container_with_the_engines_socket(cli):
    # The container uses this machine's Python and packages.
    folders = {"/usr", str(ROOT), sys.prefix, sys.base_prefix}
    command = ["docker", "run", "--rm", *(f"-v{path}:{path}:ro" for path in folders)]
    command += ["-v/var/run/docker.sock:/var/run/docker.sock", f"-ePYTHONPATH={ROOT}"]
    command += ["-eTESTCONTAINERS_RYUK_DISABLED=true", base_image()]
    # From inside, it cannot see which of this machine's ports other tests hold.
    command += [sys.executable, "-c", CLIENT_PROGRAM, str(cli.base_port)]
    assert "created /a" in run(command, ROOT)
