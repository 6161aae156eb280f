"""Tests the operating system features that a lab needs, on the current system.

`make windows` runs this under wine, `make macos` without what a Mac lacks.  On plain
Linux other tests cover the same ground, so there these are slow tests.
"""

import os
import re
import shutil
import socket
import sys
from contextlib import ExitStack
from pathlib import Path

import psutil
import pytest

from labctl.base.system.processes.local import is_alive
from labctl.base.system.processes.table import is_paused, kill
from labctl.classroom.grader.limits import CpuLimitExceeded, cpu_limit
from labctl.core.clients.background import running
from labctl.core.files.lock import locked
from labctl.core.files.program_files import read_program
from labctl.testing.lab import ZooKeeperLab
from node.shell.files import Files
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.labs import labs
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e


@pytest.fixture
def cli(tmp_path):
    yield from labs(tmp_path / "张三 home")


def states(cli):
    return [node["state"] for node in cli.status()["nodes"]]


def test_write_survives_kill_crash_and_restart(cli):
    cli.up()
    cli.ok("do", "create", "/kept", "*.md")  # no file names: it is data
    cli.ok("kill", "all")
    assert states(cli) == ["DOWN"] * 3
    cli.ok("start", "all", "--together")
    assert "*.md" in cli.ok("do", "get /kept")
    cli.ok("disk", "1", "--fsync-delay", "10ms")
    cli.ok("crash", "1", "--torn-tail")
    cli.ok("start", "1")
    cli.ok("restart", "1")
    events = (cli.home / "labs/default/n1/events.jsonl").read_text("utf-8")
    assert re.search("PowerLost.*NodeStopped[^\n]*SIGTERM", events, re.DOTALL)
    assert "*.md" in cli.ok("do", "--node", "1", "get /kept")


def test_down_removes_a_lab_while_load_and_watch_are_running(cli):
    cli.up()
    cli.ok("load", "--rate", "5", "--background")
    cli.ok("do", "--async", "--later", "create /unawaited 1")
    pids = [helper_process.pid for helper_process in running(cli.home / "labs/default")]
    pids += [node["pid"] for node in cli.status()["nodes"]]
    assert [is_alive(pid) for pid in pids] == [True] * 5
    with locked(cli.home / "labs/default", "a test"):
        assert "a test" in cli.run("down", "--yes").stderr
    with cli.popen("watch") as watcher:
        try:
            assert watcher.stdout.readline()
            cli.ok("down", "--yes")
        finally:
            watcher.kill()
    assert not list(cli.home.glob("labs/*"))
    wait_for(lambda: not any(map(is_alive, pids)), "every process has ended")


def test_fixture_partition_and_pause_each_cause_a_failover(zookeeper_lab):
    lab = zookeeper_lab
    for fault, target in ((lab.partition, "leader / rest"), (lab.pause, "leader")):
        before = lab.leader
        fault(target)
        assert lab.leader not in (0, before)
        lab.heal()
        lab.wait(f"n{before}=FOLLOWING", 300)
    with connected(lab.connection) as client:
        assert client.create("/after") == "/after"


def test_fixture_pauses_and_kills_a_program_with_its_child(zookeeper_lab):
    code = """if True:
        import os, subprocess, sys, time
        from kazoo.client import KazooClient
        client = KazooClient(os.environ["ZK_CONNECT"], timeout=4)
        client.start(timeout=None)
        client.create("/mine", ephemeral=True)
        child = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"])
        print("进程", os.getpid(), child.pid)
        time.sleep(600)
    """
    program = zookeeper_lab.start_program("A", [sys.executable, "-c", code], wait=False)
    pids = [int(pid) for pid in program.wait_for(r"进程 (\d+) (\d+)", 300).groups()]
    with program.pause(wait=False):
        wait_for(lambda: all(map(is_paused, pids)), "both processes are paused")
        program.kill()
    assert not any(map(is_alive, pids))
    assert zookeeper_lab.do("sync /", "get /mine")[1].result == "NO_NODE"


LAUNCHED = """
import os, subprocess, sys, time
if sys.argv[1] == "orphan":
    sleeper = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"])
    sys.exit(print("orphan", sleeper.pid))
subprocess.run([sys.executable, __file__, "orphan"])
print("arguments", *sys.argv[1:], sep="|")
print(input("name: "), os.getpid())
time.sleep(600)
"""


@pytest.mark.full(in_system=["program"])
@pytest.mark.parametrize("victim", ["program", "keeper"])
def test_fixture_runs_a_launcher_script_and_ends_all_it_starts(
    zookeeper_lab, tmp_path, monkeypatch, victim
):
    lab = zookeeper_lab
    folder = tmp_path / "my work"
    folder.mkdir()
    monkeypatch.chdir(folder)
    monkeypatch.setenv("LAUNCHED_PYTHON", sys.executable)
    Path("launched.py").write_text(LAUNCHED)
    Path("run.bat").write_text('@"%LAUNCHED_PYTHON%" launched.py %1 %2')
    Path("run.sh").write_text('until "$LAUNCHED_PYTHON" launched.py "$@"; do :; done')
    launcher = ["run.bat"] if sys.platform == "win32" else ["sh", "run.sh"]
    program = lab.start_program("A", [*launcher, "{connect}", "a & b"], wait=False)
    orphan = program.wait_for(r"orphan (\d+)", 300)[1]
    program.wait_for(r"^arguments\|[\d.:]+,[\d.:]+,[\d.:]+\|a & b$", 300)
    program.wait_for("name: ", 300)
    program.send("小明")
    pid = program.wait_for(r"^小明 (\d+)$", 300)[1]
    pids = [int(pid), int(orphan)]
    assert all(map(is_alive, pids))
    if victim == "program":
        program.kill(wait=False)
        assert not any(map(is_alive, pids))
    else:
        kill(read_program(lab._request("location"), "A").keeper_pid)
        wait_for(lambda: not any(map(is_alive, pids)), "its processes have ended")
    wait_for(lambda: program.status().state == "killed", "it is listed as killed")


def test_fixture_names_a_program_with_a_fixed_address(zookeeper_lab):
    with socket.create_server(("127.0.0.1", 0)):
        if not psutil.Process().net_connections("tcp"):
            pytest.skip("wine does not say whose a socket is")
    code = f"""if True:
        from kazoo.client import KazooClient
        client = KazooClient("{zookeeper_lab.connection}", timeout=30)
        client.start(timeout=None)
        print(hex(client.client_id[0]))
        input()
    """
    program = zookeeper_lab.start_program("A", [sys.executable, "-c", code], wait=False)
    session = program.wait_for("^0x.*", 300)[0]
    (row,) = zookeeper_lab.json("sessions")["sessions"]
    assert (row["session"], row["client"]) == (session, "A")


def test_server_accepts_more_clients_than_the_select_fd_limit():
    # A server whose voters have changed their minds leads alone until initLimit, which
    # must end before the lab stops waiting.
    settings = {"maxClientCnxns": 0, "tickTime": 2000, "initLimit": 10}
    with (
        ZooKeeperLab(runtime="process", settings=settings) as lab,
        ExitStack() as cleanup,
    ):
        host, port = lab.connection_to(1).split(":")
        for _ in range(550):
            cleanup.enter_context(socket.create_connection((host, int(port))))
        with connected(lab.connection_to(1)) as client:
            assert client.create("/crowded") == "/crowded"


def test_port_bound_on_all_interfaces_is_detected_as_taken(cli):
    with socket.create_server(("", cli.base_port)):
        process = cli.run(
            "up", "--runtime", "process", "--base-port", str(cli.base_port)
        )
    assert process.returncode
    assert str(cli.base_port) in process.stderr
    assert not list(cli.home.glob("labs/*/n1"))


def test_files_are_written_without_newline_translation(tmp_path):
    files = Files(tmp_path)
    files.replace("snapshot.1", b"\n\r\n\x1a")
    assert files.read("snapshot.1") == b"\n\r\n\x1a"


def test_cpu_limit_interrupts_an_infinite_loop():
    with pytest.raises(CpuLimitExceeded), cpu_limit(0.01):
        any(False for _ in iter(int, 1))


if sys.platform == "win32":

    @pytest.mark.skipif(
        os.environ.get("QUORUMLAB_SCRATCH_DRIVE") != "D:",
        reason=r"D:\zookeeper may be yours; set QUORUMLAB_SCRATCH_DRIVE=D: if not",
    )
    def test_sample_configs_run_unchanged_on_windows(cli):
        conf = Path("D:/zookeeper/conf")  # another drive than the working directory's
        conf.mkdir(parents=True, exist_ok=True)
        for sid in "123":  # as the article does
            shutil.copy(f"conf/zoo_sample{sid}.cfg", conf)
            (conf.parent / f"data{sid}").mkdir(exist_ok=True)
            (conf.parent / f"data{sid}" / "myid").write_text(sid)
        plan = cli.ok("up", "--config", r"D:\zookeeper\conf\zoo_sample*.cfg")
        assert says(plan, "plan.copied")
        cli.ok("do", "create /article on-drive-d")
        logs = cli.home.glob("labs/*/n?/data/version-2/log.*")
        assert sum(b"on-drive-d" in log.read_bytes() for log in logs) >= 2
        cli.ok("down", "--yes")
        assert {path.name for path in conf.parent.glob("data?/*")} == {"myid"}
