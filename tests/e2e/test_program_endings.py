"""No process of a program is left behind, and no other is signalled.

The process table judges: every process of a test has its folder in the command line.
"""

import json
import os
import random
import signal
import subprocess
import sys
from contextlib import suppress
from functools import partial

import psutil
import pytest

from labctl.base.system.processes.family import Family, Member
from labctl.core.files.program_files import read_program, write_pids, write_program
from labctl.testing.lab import ZooKeeperLab
from tests.support.messages import says
from tests.systems.support import SYSTEM
from tools.harness.labs import sample_config_files
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

# None of these has an environment. On macOS, a daemon must stay long enough to be seen.
LAUNCHER = """
idle="env -i sh -c 'sleep 600; :' $0"
eval "($idle orphan &)"
setsid="import os, sys; os.setsid(); os.execvp('env', sys.argv[1:])"
eval "(\\"\\$2\\" -c \\"\\$setsid\\" $idle daemon & sleep $1)"
echo ready
while :; do eval "$idle child"; done
"""
DAEMON_S = "0" if SYSTEM == "linux" else "2"


def launcher(mark):
    return ["sh", "-c", LAUNCHER, str(mark), DAEMON_S, sys.executable]


def processes_with(word):
    found = []
    for process in psutil.process_iter():
        with suppress(psutil.Error):  # a zombie has no command line
            if str(word) in " ".join(process.cmdline()):
                found.append(process)
    return found


def are_stopped(processes):
    return {process.status() == psutil.STATUS_STOPPED for process in processes}


def start_launcher(lab, name, folder):
    """Return the program, and a function that finds its four shells."""
    mark = folder / f"{name}.mark"
    program = lab.start_program(name, launcher(mark), wait=False)
    program.wait_for("ready")

    def shells():
        return processes_with(mark)

    def has_all():
        roles = {it.cmdline()[-1] for it in shells() if it.cmdline()[0] == "sh"}
        return roles >= {"orphan", "daemon", "child"}

    wait_for(has_all, "it has started all its processes")
    return program, shells


@pytest.fixture(scope="module")
def lab():
    with ZooKeeperLab(1, runtime="process") as lab:
        yield lab


def test_pause_and_kill_reach_all_descendants_and_no_other_process(lab, tmp_path):
    a, shells_of_a = start_launcher(lab, "A", tmp_path)
    b, shells_of_b = start_launcher(lab, "B", tmp_path)
    with a.pause(wait=False):
        wait_for(lambda: are_stopped(shells_of_a()) == {True}, "all are suspended")
        assert are_stopped(shells_of_b()) == {False}
    assert are_stopped(shells_of_a()) == {False}
    others = shells_of_b()
    descendants = [it for shell in shells_of_a() for it in shell.children()]
    a.kill(wait=False)
    assert shells_of_a() == []
    assert not any(Member.of(process.pid).runs for process in descendants)
    assert a.status().state == "killed"
    assert shells_of_b() == others
    b.kill(wait=False)


@pytest.mark.skipif(SYSTEM != "linux", reason="macOS has no subreaper")
def test_a_daemon_that_the_keeper_never_saw_with_its_parent_is_killed(lab, tmp_path):
    go, done = tmp_path / "go", tmp_path / "done"
    os.mkfifo(go)
    daemon = f"import os, time; os.setsid(); open({str(done)!r}, 'w'); time.sleep(600)"
    script = 'read _ <"$0"; ("$1" -c "$2" &); exec sleep 600'
    command = ["sh", "-c", script, go, sys.executable, daemon]
    program = lab.start_program("D", command, wait=False)
    guard = psutil.Process(read_program(lab._request("location"), "D").keeper_pid)
    (keeper,) = guard.children()
    with go.open("w") as pipe:
        keeper.suspend()
        pipe.write("\n")
    wait_for(done.exists, "the daemon has its own session")
    keeper.resume()
    program.kill(wait=False)
    assert not processes_with(done)


@pytest.mark.parametrize("victims", ["keeper", "guard", "both"])
def test_a_killed_keeper_leaves_nothing_behind(lab, tmp_path, victims):
    program, shells = start_launcher(lab, victims, tmp_path)
    folder = lab._request("location")
    guard = psutil.Process(read_program(folder, victims).keeper_pid)
    (keeper,) = guard.children()
    listed = folder / f"programs/{victims}.pids"
    wait_for(
        lambda: all(f"[{it.pid}," in listed.read_text() for it in shells()), "a look"
    )
    chosen = {"keeper": [keeper], "guard": [guard], "both": [keeper, guard]}[victims]
    for action in (psutil.Process.suspend, psutil.Process.kill):
        for process in chosen:
            action(process)
    if victims == "both":  # then the next command has to do it
        wait_for(lambda: program.status().state == "killed", "the keeper has gone")
        assert shells() == []
    wait_for(lambda: not shells(), "its processes have ended")
    wait_for(lambda: program.status().state == "killed", "it is listed so")
    wait_for(lambda: says(lab.why(victims).text, "story.ProgramChanged.killed"), "told")


def test_a_process_that_has_reused_an_id_is_spared(lab):
    lab.start_program("Old", [sys.executable, "-V"], wait=False).wait_for_exit()
    folder = lab._request("location")
    with subprocess.Popen(
        ["cat"], stdin=subprocess.PIPE, start_new_session=True
    ) as cat:
        old = read_program(folder, "Old")
        wait_for(lambda: not old.is_kept, "its keeper has left")
        write_program(folder, old._replace(keeper_pid=cat.pid, keeper_started="1"))
        write_pids(folder, "Old", [(cat.pid, "1"), (cat.pid, "")])
        lab.start("Old", wait=False)
        assert cat.poll() is None


def test_a_process_that_cannot_be_signalled_is_reported(monkeypatch):
    def refuse(_pid):
        raise PermissionError

    for action in ("pause", "kill"):
        monkeypatch.setattr(f"labctl.base.system.processes.table.{action}", refuse)
    with subprocess.Popen(
        ["cat"], stdin=subprocess.PIPE, start_new_session=True
    ) as cat:
        assert Family([Member.of(cat.pid)]).kill() == {Member.of(cat.pid)}


def test_gradle_is_told_to_use_no_shared_daemon(lab, monkeypatch):
    monkeypatch.setenv("GRADLE_OPTS", "-Xmx1g")
    program = lab.start_program("G", ["sh", "-c", "echo $GRADLE_OPTS"], wait=False)
    assert program.wait_for(".+")[0] == "-Xmx1g -Dorg.gradle.daemon=false"


def test_no_program_outlives_a_killed_pytest(tmp_path):
    mark = tmp_path / "mark"
    (tmp_path / "test_it.py").write_text(
        "import time\n"
        "def test_it(zookeeper_lab):\n"
        f"    command = {launcher(mark)!r}\n"
        "    zookeeper_lab.start_program('A', command, wait=False).wait_for('ready')\n"
        "    print('started', flush=True)\n"
        "    time.sleep(600)\n"
    )
    command = [sys.executable, "-m", "pytest", "-s", "-p", "no:cacheprovider"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE) as killed:
        next(line for line in killed.stdout if line.startswith(b"started"))
        assert len(processes_with(mark)) >= 3
        killed.kill()
    wait_for(lambda: not processes_with(mark), "all its processes have ended")


def test_a_flood_of_output_or_of_processes_leaves_the_lab_usable():
    with ZooKeeperLab(runtime="process") as lab:
        flood = lab.start_program("A", "yes", wait=False)
        forks = "while :; do sleep 600 & echo $!; sleep 0.01; done"
        forker = lab.start_program("B", ["sh", "-c", forks], wait=False)
        wait_for(lambda: forker.status().state == "killed", "the lab has stopped it")
        pids = [int(line) for line in forker.lines]
        assert len(pids) >= 190
        assert not any(Member.of(pid).runs for pid in pids)
        assert lab.kill("leader").leader
        assert flood.status().last_line == "y"
        wait_for(lambda: says(lab.why("A").text, "story.OutputUnrecorded"), "a count")


# --- interrupted commands ---------------------------------------------------------

# It starts much sooner than kazoo: it opens a session of 2 s, and pings.
CLIENT = """
import socket, struct, sys, time
connection = socket.create_connection(("127.0.0.1", sys.argv[1]))
connection.sendall(struct.pack("!iiqiqi16s", 44, 0, 0, 2000, 0, 16, b""))
print("started")
while connection.recv(100):
    connection.sendall(struct.pack("!iii", 8, -2, 11))
    time.sleep(0.2)
time.sleep(600)
"""
# Runs labctl, and signals it at the Nth line of the code that acts on programs. A line
# counts once for each of the two programs, so that no wait takes most of the numbers.
INTERRUPTED = """
import collections, os, signal, sys
from labctl.__main__ import main
number, lines_left = int(sys.argv.pop(1)), int(sys.argv.pop(1))
files = tuple(f"/{name}.py" for name in "signals starting ending requests spawn down".split())
counts = collections.Counter()
def trace(frame, event, _):
    global lines_left
    code = frame.f_code
    if not (code.co_filename.endswith(files) and "/labctl/" in code.co_filename):
        return None
    counts[code, frame.f_lineno] += event == "line"
    if event == "line" and code.co_name != "<module>" and counts[code, frame.f_lineno] <= 2:
        lines_left -= 1
        if not lines_left:
            print("signalled", flush=True)
            os.kill(os.getpid(), number)
    return trace
signal.signal(signal.SIGINT, signal.default_int_handler)
sys.settrace(trace)
main()
"""  # noqa: E501
LINE_COUNTS = {"run": 135, "kill": 70, "restart": 180, "down": 185}


def mismatches(cli, folder):
    """Compare what `status` says with the process table."""
    process = cli.run("status", "-o", "json")
    programs = json.loads(process.stdout or "{}").get("programs", [])
    running = {it["name"] for it in programs if it["state"] == "running"}
    found = []
    for name in "AB":
        processes = processes_with(folder / f"{name}.mark")
        expected = 2 if name in running else 0
        if len(processes) != expected or True in are_stopped(processes):
            found.append((name, running, processes))
    if len(keepers := keepers_of(cli)) != 2 * len(running):
        found.append((running, keepers))
    return found


def keepers_of(cli):
    """A keeper that was forked does not have its lab on its command line."""
    found = []
    for process in processes_with("keeper_main"):
        with suppress(psutil.Error):
            if process.environ().get("LABCTL_HOME") == str(cli.home):
                found.append(process)
    return found


@pytest.mark.full(in_system=["0", "1"])
@pytest.mark.long(in_full=[str(seed) for seed in range(20)])
@pytest.mark.parametrize("seed", range(200))
def test_an_interrupted_command_leaves_no_process_astray(cli, tmp_path, seed):
    rng = random.Random(seed)
    command = [*LINE_COUNTS][seed % len(LINE_COUNTS)]
    number = rng.choice([signal.SIGINT, signal.SIGKILL, signal.SIGHUP])
    line = rng.randint(1, LINE_COUNTS[command])
    sample_config_files(tmp_path, cli.base_port, tick_ms=200)
    cli.ok("up", "--config", str(tmp_path / "zoo_sample*.cfg"), "--together")
    launcher = ["sh", "-c", '"$@"; :', "sh", sys.executable, "-c", CLIENT, "{port}"]
    run = ["run", "A,B", "--", *launcher, str(tmp_path / "{name}.mark")]
    args = {"run": run, "down": ["down", "--yes"]}.get(command, [command, "A,B"])
    if command != "run":
        cli.ok(*run)
    process = subprocess.run(
        [sys.executable, "-c", INTERRUPTED, str(int(number)), str(line), *args],
        env=cli.environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert "signalled" in process.stdout, "LINE_COUNTS is out of date"
    seen = partial(mismatches, cli, tmp_path)
    wait_for(lambda: not seen(), "the list is true, and nothing is frozen", seen)
    cli.run("down", "--yes")
    for name in "AB":
        assert not processes_with(tmp_path / f"{name}.mark")
