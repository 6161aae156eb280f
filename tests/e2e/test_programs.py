"""Programs of `labctl run` on real servers; kazoo and the process table judge."""

import json
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from labctl import LabError, NotPrintedError
from labctl.core.events.recording import parse
from labctl.core.narration.timeline import start_state
from labctl.core.runtimes.files import saved_lines
from labctl.testing.lab import ZooKeeperLab
from labctl.web.pictures.entries import Entries
from node.fault_events import MessageDelayed, ReplyLost, RequestLost
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.labs import ROOT
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

ELECTION = [sys.executable, str(ROOT / "tests/data/programs/election.py")]
ELECTION += ["{connect}", "{name}"]
CONNECT = """
import os, subprocess, sys, time
from kazoo.client import KazooClient
zk = KazooClient(os.environ["ZK_CONNECT"], timeout=4)
zk.start(timeout=None)
"""
# One child leaves the process group and loses its parent; one has no environment.
WITH_CHILDREN = f"""{CONNECT}
sleeper = [sys.executable, "-c", "import time; time.sleep(600)"]
daemon = f"import subprocess; print(subprocess.Popen({{sleeper}}, start_new_session=True).pid)"
subprocess.run([sys.executable, "-c", daemon])
print(subprocess.Popen(sleeper, env={{}}).pid)
print(os.getpid())
print("ready")
time.sleep(600)
"""  # noqa: E501


def python(code):
    return [sys.executable, "-c", code]


def is_running(pid):
    try:
        return psutil.Process(pid).status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


def kinds(change):
    return [event.kind for event in change.events]


def candidates_in(client):
    client.sync("/election")
    paths = sorted(client.get_children("/election"))
    return [client.get(f"/election/{path}")[0].decode() for path in paths]


@pytest.fixture
def lab():
    with ZooKeeperLab(runtime="process") as lab:
        yield lab


def join(lab, *names):
    programs = []
    for name in names:
        programs.append(lab.start_program(name, ELECTION))
        programs[-1].wait_for("LEADER|WAITING")
    return programs


@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
def test_kill_returns_after_the_expiry_and_names_every_session(cli, runtime):
    cli.runtime = runtime
    cli.up()
    cli.ok("run", "A,B", "--", *ELECTION)
    with connected(cli.status()["connection"]) as judge:
        wait_for(lambda: judge.exists("/election"), "the first candidate has begun")
        wait_for(lambda: len(candidates_in(judge)) == 2, "both have joined")
        output = cli.ok("kill", "owner:/election")
        assert candidates_in(judge) == ["B"]
        assert says(output, "story.SessionExpired")
        (path,) = judge.get_children("/election")
        owner = judge.exists(f"/election/{path}").ephemeralOwner
    sessions = json.loads(cli.ok("sessions", "--json"))["sessions"]
    assert {row["session"]: row["client"] for row in sessions}[hex(owner)] == "B"
    wait_for(lambda: cli.status()["programs"][1]["last_line"] == "LEADER", "B leads")
    assert [it["state"] for it in cli.status()["programs"]] == ["killed", "running"]
    assert says(cli.ok("why", "B"), "story.ProgramPrinted", line="LEADER")
    assert says(cli.ok("why", "A", "--lang=zh"), "story.ProgramChanged.killed", "zh")
    assert says(cli.ok("why", "A,B"), "story.ProgramChanged.killed")
    assert cli.ok("logs", "B").rstrip().endswith("stdout LEADER")
    document = json.loads(cli.ok("start", "A,B", "--json"))
    assert [it["state"] for it in document["programs"]] == ["running", "running"]
    cli.ok("down", "--yes")
    assert not list(cli.home.glob("labs/*"))


def test_a_cut_follows_a_program_to_other_servers_and_into_new_sessions(lab):
    a, b = join(lab, "A", "B")
    with connected(lab.connection) as judge, a.isolate() as cut:
        assert "SessionExpired" in kinds(cut.output)
        assert candidates_in(judge) == ["B"]
        b.wait_for("LEADER")
        a.restart(wait=False)
        is_refused = '"event":"ClientIsolated","fault":"f1","session":0}'
        wait_for(lambda: is_refused in lab.run("export", format="jsonl").text, "a try")
        assert not a.status().has_connected
    a.wait_for("WAITING FOR B")


def test_each_fault_of_a_program_hits_only_that_program(lab):
    code = (
        CONNECT
        + """
for _ in iter(int, 1):
    try:
        zk.exists("/poll")
    except Exception:
        pass
    time.sleep(0.2)
"""
    )
    a, _ = (lab.start_program(name, python(code)) for name in "AB")
    reads = {"op": "exists", "count": 1}
    with a.lose_request(**reads) as fault:
        fault.wait()
    with a.lose_reply(**reads) as fault:
        fault.wait()
    with a.delay("100ms", **reads) as fault:
        fault.wait()
    with a.hold(messages="replies", **reads) as fault:
        fault.wait()
    assert "ClientDisconnected" in kinds(a.disconnect().output)
    lines = lab.run("export", format="jsonl").text.splitlines()
    events = [record.event for record in parse("", lines).records]
    names = {it.session: it.name for it in events if getattr(it, "name", "")}
    hits = [
        it for it in events if isinstance(it, RequestLost | ReplyLost | MessageDelayed)
    ]
    assert [(hit.fault, names[hit.session]) for hit in hits] == [
        (f"f{number}", "A") for number in range(1, 5)
    ]


def test_a_timed_pause_is_narrated_to_its_end_and_drawn(cli):
    cli.up()
    cli.ok("run", "A", "--", *ELECTION)
    output = cli.ok("pause", "A", "--for", "7s")
    assert says(output, "SessionRefused.expired")
    assert says(output, "story.ProgramChanged.resumed")
    assert says(cli.ok("pause", "A"), "program.deposed", name="A")
    (folder,) = (file.parent for file in cli.home.glob("labs/*/lab.json"))
    files = [folder / "lab.jsonl", *folder.glob("n*/events.jsonl")]
    recording = parse("", (line for file in files for line in saved_lines(file)))
    entries = Entries(start_state(recording))
    for record in recording.records:
        entries.add(record)
    (card,) = entries.client_view.frame.clients
    assert (card.program, card.lease.state) == (("A", True, "LEADER"), "unnoticed")
    assert says(cli.ok("resume", "A"), "SessionRefused.expired")


def test_the_end_of_a_session_that_nobody_notices_is_explained(lab):
    create = "zk.create('/' + os.environ['ZK_CLIENT_NAME'], ephemeral={})\n"
    rest = "print('created'); time.sleep(600)"
    for name, is_ephemeral in {"A": True, "B": False, "C": True}.items():
        code = CONNECT + create.format(is_ephemeral) + rest
        lab.start_program(name, python(code)).wait_for("created")
    assert says(lab.kill("A").text, "story.unwatched", name="A")
    assert says(lab.kill("B").text, "story.no-ephemerals", name="B")


def test_wait_for_goes_on_after_its_last_line_and_quotes_the_output(lab):
    code = CONNECT + "print('n 1\\nn 2'); print('n 3', file=sys.stderr); zk.stop()"
    program = lab.start_program("A", python(code))
    assert [program.wait_for(r"n (\d)")[1] for _ in range(2)] == ["1", "2"]
    with pytest.raises(NotPrintedError, match=r"(?s)A has ended.*n 2.*error.*n 3"):
        program.wait_for(r"n (\d)", timeout_s=600)
    assert program.wait_for_exit() == 0
    program.start()
    assert program.wait_for(r"n (\d)")[1] == "1"
    program.wait_for("2")
    assert program.lines == ["n 1", "n 2"]


def test_a_program_gets_the_tests_present_environment(lab, monkeypatch, tmp_path):
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    code = "import os; print(os.environ['PYTHONPATH'], os.getcwd(), sep='|')"
    program = lab.start_program("A", python(code), wait=False)
    assert program.wait_for(".+")[0] == f"{tmp_path}|{tmp_path}"


def test_programs_that_do_not_connect_as_told(lab):
    with pytest.raises(LabError) as exited:
        lab.start_program("A", python("raise KeyError('port')"))
    assert says(str(exited.value), "program.ended.unconnected", name="A", code=1)
    assert "KeyError: 'port'" in str(exited.value)
    assert says(str(exited.value), "program.ended.unconnected.hint")
    with pytest.raises(LabError) as crashed:
        lab.start_program("A", [*python("raise KeyError('port')"), "--zk={connect}"])
    assert says(str(crashed.value), "program.ended.hint", folder=str(Path.cwd()))
    assert "labctl run" not in str(crashed.value)  # the lab ends with the test
    direct = CONNECT.replace('os.environ["ZK_CONNECT"]', repr(lab.connection))
    with pytest.raises(LabError) as bypassed:
        lab.start_program("A", python(f"{direct}time.sleep(600)"))
    assert says(str(bypassed.value), "program.bypass", name="A")


@pytest.mark.full
def test_a_program_that_never_connects_is_left_running(lab):
    with pytest.raises(LabError) as caught:
        lab.start_program("A", python("input()"))
    assert says(str(caught.value), "program.unconnected", name="A")
    assert lab.status().programs["A"].state == "running"


def test_a_client_that_tracks_the_members_is_warned_in_a_dynamic_lab(cli):
    cli.up("--dynamic")
    code = (
        CONNECT + "zk.get('/zookeeper/config', print); print('read'); time.sleep(600)"
    )
    assert says(cli.ok("run", "A", "--", *python(code)), "program.curator", name="A")


def test_kill_and_down_end_all_descendants_even_without_the_keeper(cli):
    cli.up()
    cli.ok("run", "A,B", "--", *python(WITH_CHILDREN))

    def pids_of(name):
        wait_for(lambda: "stdout ready" in cli.ok("logs", name), "it has its children")
        words = [line.split()[-1] for line in cli.ok("logs", name).splitlines()]
        return [int(word) for word in words if word.isdecimal()]

    first, second = pids_of("A"), pids_of("B")
    assert [*map(is_running, first + second)] == [True] * 6
    cli.ok("kill", "A")
    assert [*map(is_running, first + second)] == [False] * 3 + [True] * 3
    psutil.Process(second[-1]).parent().kill()
    cli.ok("down", "--yes")
    assert not any(map(is_running, second))


def test_no_program_outlives_a_killed_pytest(tmp_path):
    (tmp_path / "test_it.py").write_text(
        "import time\n"
        "def test_it(zookeeper_lab):\n"
        f"    program = zookeeper_lab.start_program('A', {python(WITH_CHILDREN)!r})\n"
        "    program.wait_for('ready')\n"
        "    print('pids', *program.lines[:3], flush=True)\n"
        "    time.sleep(600)\n"
    )
    command = [sys.executable, "-m", "pytest", "-s", "-p", "no:cacheprovider"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE) as killed:
        line = next(line for line in killed.stdout if line.startswith(b"pids"))
        pids = [int(word) for word in line.split()[1:]]
        assert [*map(is_running, pids)] == [True] * 3
        killed.send_signal(
            signal.SIGTERM if sys.platform == "win32" else signal.SIGKILL
        )
    wait_for(lambda: not any(map(is_running, pids)), "all its processes have ended")


@pytest.mark.skipif(sys.platform == "win32", reason="it needs a POSIX shell")
def test_a_flood_of_output_or_of_processes_leaves_the_lab_usable(lab):
    flood = lab.start_program("A", "yes", wait=False)
    forks = "while :; do sleep 600 & echo $!; sleep 0.01; done"
    forker = lab.start_program("B", ["sh", "-c", forks], wait=False)
    wait_for(lambda: forker.status().state == "killed", "the lab has stopped it")
    pids = [int(line) for line in forker.lines]
    assert len(pids) >= 190
    assert not any(map(is_running, pids))
    assert lab.kill("leader").leader
    assert flood.status().last_line == "y"
    wait_for(lambda: says(lab.why("A").text, "story.OutputUnrecorded"), "a count")
