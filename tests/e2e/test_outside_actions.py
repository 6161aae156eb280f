"""The lab tells what happened to its servers, whoever did it."""

import json
import re
import subprocess
from contextlib import ExitStack
from itertools import takewhile

import pytest

from labctl.core.lab.runs import load
from tests.docs.examples import documented_command, documented_lines
from tests.e2e.outside_actions import Game, blames_the_outside
from tests.labctl.web.pictures.recorded_frames import check_frames
from tests.support.messages import pattern_of, says, wording
from tests.support.seeds import fresh_seeds
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

RUNTIMES = ["process", pytest.param("docker", marks=pytest.mark.docker)]
EVERY_ACTION = {
    "process": "SIGKILL 2, start 2, SIGSTOP 3, SIGCONT 3, labctl kill 2, SIGTERM 1",
    "docker": "kill 2, start 2, pause 3, unpause 3, network disconnect 2,"
    " network connect 2, restart 1, rm -f 3, labctl start 3, stop 2",
}


@pytest.fixture
def cleanup():
    with ExitStack() as stack:
        yield stack


@pytest.mark.full(in_system=["process-afterwards"])
@pytest.mark.parametrize("watching", [True, False], ids=["watching", "afterwards"])
@pytest.mark.parametrize("runtime", RUNTIMES)
def test_every_outside_action_is_told_truly(cli, cleanup, runtime, watching):
    cli.runtime = runtime
    game = Game(cli, cleanup, watching=watching)
    for step in EVERY_ACTION[runtime].split(", "):
        action, sid = step.rsplit(" ", 1)
        game.step(action, int(sid))
    game.check_recording()


@pytest.mark.full(in_system=["process-42"])
@pytest.mark.long(in_full=["*-1"])
@pytest.mark.parametrize("seed", [1, 42, *fresh_seeds(48)])
@pytest.mark.parametrize("runtime", RUNTIMES)
def test_random_mix_of_actions_is_told_truly(cli, cleanup, runtime, seed):
    cli.runtime = runtime
    game = Game(cli, cleanup, watching=seed % 2 == 0)
    game.play(seed, steps=4)
    game.check_recording()


@pytest.mark.full(in_system=["process-0"])
@pytest.mark.parametrize("seed", [0, 1, 856914912, *fresh_seeds(10)])
@pytest.mark.parametrize("runtime", RUNTIMES)
def test_views_agree_before_the_timeout_and_advice_works(cli, cleanup, runtime, seed):
    cli.runtime = runtime
    Game(cli, cleanup, watching=False, patient=True).play_before_the_timeout(seed)


def test_watch_reports_each_verdict_and_a_stop_once(cli, cleanup):
    cli.up()
    watch = cleanup.enter_context(cli.popen("watch"))
    cleanup.callback(watch.kill)

    def lines_until_quorum(have):
        verdict = re.compile(pattern_of("verdict.yes", have=have, voters=3))
        return list(takewhile(lambda line: not verdict.search(line), watch.stdout))

    heading, gap = lines_until_quorum(3)
    assert (says(heading, "watch.head"), gap) == (True, "\n")
    cli.ok("stop", "1")
    lines = lines_until_quorum(2)
    assert sum("✕" in line for line in lines) == 1, lines


def test_real_writes_are_drawn_on_a_majority_of_disks_before_their_commit(cli):
    cli.up()
    cli.ok("do", "create /x 0")
    for sid in "1231":
        cli.ok("do", "--node", sid, *(f"set /x {value}" for value in range(12)))
    cli.ok("down", "--yes")
    check_frames(load(*(cli.home / "runs").iterdir()))


@pytest.fixture
def docker(cli):
    """Start a lab; return a function that runs a Docker command on one of its nodes."""
    cli.runtime = "docker"
    cli.up()

    def run(command, sid, *args):
        name = f"quorumlab-{cli.environment['LABCTL_LAB']}-{sid}"
        words = ["docker", *command.split(), name, *args]
        return subprocess.check_output(words, stderr=subprocess.STDOUT, text=True)

    return run


@pytest.mark.docker
@pytest.mark.full
def test_server_that_returns_under_another_address_joins_the_election(cli, docker):
    def address(sid):
        template = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}"
        return docker("inspect", sid, "-f", template)

    lowest, middle, highest = sorted((1, 2, 3), key=address)
    old_address = address(highest)
    network = f"quorumlab-{cli.environment['LABCTL_LAB']}"
    cli.ok("kill", str(lowest))  # Docker hands out the lowest free address
    docker(f"network disconnect {network}", highest)
    cli.ok("wait", f"n{middle}=LOOKING")
    assert says(cli.ok("heal", "--all"), "verdict.yes", have=2, voters=3)
    assert address(highest) != old_address


@pytest.mark.docker
@pytest.mark.full
def test_views_agree_on_disconnected_servers_that_do_not_run(cli, docker):
    for sid, action in ((1, "kill"), (3, "pause")):
        docker(f"network disconnect quorumlab-{cli.environment['LABCTL_LAB']}", sid)
        docker(action, sid)
    docker("stop", 2)
    for view in ("status", "why"):
        output = cli.ok(view)
        repair = wording(
            "repair.then", first="labctl heal --all", second="labctl start 1"
        )
        assert re.search(f"{re.escape(repair)}(:|$)", output)
        assert says(output, "outside.FaultSet", sid=1)
        assert says(output, "outside.FaultSet", sid=3)
        assert "unplug" not in output
        assert not says(output, "unplug.set")
    assert says(cli.ok("why", "1"), "outside.FaultSet", sid=1)
    cli.ok("heal", "--all")
    assert says(cli.ok("start", "1"), "verdict.yes")


@pytest.mark.docker
@pytest.mark.full
def test_restart_keeps_active_faults_and_not_healed_ones(cli, docker):
    cli.ok("delay", "1->2", "1ms")
    cli.ok("restart", "1")
    cli.ok("heal", "--all")
    cli.ok("delay", "1->3", "1ms")
    docker(documented_command("docker_restart")[1], 1)
    cli.ok("wait", "n1=FOLLOWING")
    assert [fault["links"] for fault in cli.status()["faults"]] == [["1>3"]]


@pytest.mark.docker
def test_recording_outlives_container_and_volume_and_stays_out_of_the_log(cli, docker):
    assert "LEADING" in docker("logs", 2)
    assert '"event"' not in docker("logs", 2)
    name = docker("rm -f", 2).strip()
    subprocess.run(["docker", "volume", "rm", f"{name}-data"], check=True)
    cli.ok("start", "2")
    story = cli.ok(
        "replay", cli.environment["LABCTL_LAB"], "--plain", "--detail", "story"
    )
    assert story.count(wording("LeaderEstablished", epoch=1)) == 1
    assert story.count(wording("NodeEnded.outside.removed")) == 1
    assert story.count(wording("NodeWiped.all")) == 1
    (answer,) = json.loads(cli.ok("why", "2", "--json"))["answers"]
    assert not blames_the_outside(" ".join(answer["failures"]))
    assert "FOLLOWING" in cli.ok("why", "2")


@pytest.mark.docker
@pytest.mark.full
def test_running_out_of_memory_is_named(cli, docker):
    docker("update --memory 64m --memory-swap 64m", 1)
    docker("exec", 1, "sh", "-c", "echo 1000 >/proc/1/oom_score_adj")
    with pytest.raises(subprocess.CalledProcessError):
        docker("exec", 1, "python3", "-c", "b'x' * 2**30")
    wait_for(lambda: "exited" in docker("inspect -f {{.State.Status}}", 1), "n1 exits")
    assert says(cli.ok("why", "1"), "outside.out-of-memory", sid=1)

    cli.ok("stop", "3")
    docker("update --memory 8m --memory-swap 8m", 3)
    docker("start", 3)
    docker("wait", 3)
    assert says(cli.ok("why", "3"), "outside.out-of-memory", sid=3)  # before any event


@pytest.mark.docker
@pytest.mark.usefixtures("docker")
@pytest.mark.full
def test_lab_settles_beside_an_unplugged_server(cli):
    cli.ok("cut", "1", "--real")
    assert says(cli.ok("kill", "leader"), "verdict.no")
    assert [n["state"] for n in cli.status()["nodes"]] == ["LOOKING", "DOWN", "LOOKING"]
    assert says(cli.ok("net"), "net.clients.cut-off", nodes="n1")


@pytest.mark.docker
@pytest.mark.usefixtures("docker")
def test_containers_guide_breaks_and_repairs_a_lab(cli):
    output = ""
    for line in documented_lines("outside"):
        program, *args = line.replace("default", cli.environment["LABCTL_LAB"]).split()
        if program == "docker":
            subprocess.run([program, *args], check=True)
        else:
            output += cli.ok(*args)
    assert says(output, "outside.killed", sid=2)
    assert all(node["serving"] for node in cli.status()["nodes"])


@pytest.mark.docker
def test_sigstop_in_a_container_is_a_pause(cli, docker):
    docker("kill -s STOP", 1)
    wait_for(lambda: "T" in docker("top", 1, "-o", "pid,state").split(), "n1 stops")
    assert says(cli.ok("why", "1"), "outside.NodePaused", sid=1)
    assert says(cli.ok("heal", "--all"), "verdict.yes", have=3, voters=3)


@pytest.mark.docker
def test_changed_myid_and_missing_network_of_a_stopped_server_are_named(cli, docker):
    docker("exec", 1, "sh", "-c", "echo 3 >/data/myid")
    docker("restart", 1)
    docker("wait", 1)
    assert "myid no longer says 1" in cli.ok("why", "1")
    assert "FOLLOWING" in cli.ok("why", "3")

    docker(f"network disconnect quorumlab-{cli.environment['LABCTL_LAB']}", 1)
    assert "net-n1" in cli.ok("net")
    assert says(cli.ok("start", "1"), "verdict.yes", have=3, voters=3)
    assert cli.status()["faults"] == []
