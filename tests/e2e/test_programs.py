"""Programs of `labctl run` on real servers; kazoo and the process table judge."""

import json
import re
import sys
from pathlib import Path

import pytest

from labctl import LabError, NotPrintedError
from labctl.core.events.lab_events import ProgramPrinted
from labctl.core.events.recorder import Recorder
from labctl.core.events.recording import parse
from labctl.core.narration.timeline import start_state
from labctl.core.runtimes.files import saved_lines
from labctl.testing.lab import ZooKeeperLab
from labctl.web.pictures.client_view.frame import Program
from labctl.web.pictures.entries import Entries
from node.events.fault_events import MessageDelayed, ReplyLost, RequestLost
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


def python(code):
    return [sys.executable, "-c", code]


def kinds(change):
    return [event.kind for event in change.events]


def candidates_in(client):
    client.sync("/election")
    paths = sorted(client.get_children("/election"), key=lambda path: path[-10:])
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


@pytest.mark.full(in_system=["process"])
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
    assert says(cli.ok("pause", "A"), "program.session.untold")
    (folder,) = (file.parent for file in cli.home.glob("labs/*/lab.json"))
    files = [folder / "lab.jsonl", *folder.glob("n*/events.jsonl")]
    recording = parse("", (line for file in files for line in saved_lines(file)))
    entries = Entries(start_state(recording))
    for record in recording.records:
        entries.add(record)
    (card,) = entries.client_view.frame.clients
    assert (card.program, card.lease.state) == (
        Program("A", True, "LEADER"),
        "unnoticed",
    )
    assert says(cli.ok("resume", "A"), "SessionRefused.expired")


def test_a_fault_of_the_servers_ends_with_the_programs_and_their_harm(lab):
    watcher = "zk.exists('/config', watch=print); print('watching'); time.sleep(600)"
    command = python(CONNECT + watcher)
    lab.start_program("A", command).wait_for("watching")
    screen = lab.restart("all").text
    rows, _, end = screen.rpartition("quorum:")
    assert says(rows, "story.watches-gone", paths=("/config",))
    assert says(rows, "story.SessionOpened.resumed")
    assert says(end, "program.session.connected")
    assert not says(screen, "harm.missed.dropped")
    lab.do("create /config")
    assert says(lab.why("A").text, "harm.missed.dropped", name="A")


def test_write_is_in_the_story_although_its_server_is_killed_before_the_reply(lab):
    follower = next(sid for sid in (1, 2, 3) if sid != lab.status().leader)
    address = lab.status().nodes[follower].client
    with connected(address) as client:
        client.create("/count")
        lab.run("hold", f"leader->{follower}", from_="COMMIT")
        client.create_async("/count/k-", b"job", ephemeral=True, sequence=True)
        client.set_async("/count", b"2", version=0)
        leader = lab.status().leader
        wait_for(
            lambda: lab.do("get /count", node=leader)[0].value == "2", "the commit"
        )
        lab.kill(follower)
        chain = lab.json("why", "/count")["answers"][0]["chain"]
    for request in ("create -e -s /count/k- job", "set -v 0 /count 2"):
        assert sum(request in row["what"] for row in chain) == 1


def test_a_program_on_a_paused_server_is_not_said_to_be_disconnected(lab):
    lab.start_program("A", python(CONNECT + "input()"))
    assert says(lab.pause("all").output.text, "program.session.paused")


def test_without_a_quorum_the_repair_comes_before_a_programs_start(cli):
    cli.up()
    cli.ok("run", "A", "--", *ELECTION)
    cli.ok("kill", "1,2")
    assert re.findall(r"labctl (\w+ \S+)", cli.ok("kill", "A"))[-2:] == [
        "start 1",
        "why A",
    ]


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
    with pytest.raises(LabError) as mistyped:
        lab.start_program("A", [sys.executable, "no-such-file.py"])
    assert says(str(mistyped.value), "program.ended.hint", folder=str(Path.cwd()))
    with pytest.raises(LabError) as crashed:
        lab.start_program("A", [*python("raise KeyError('port')"), "--zk={connect}"])
    assert says(str(crashed.value), "program.ended.hint", folder=str(Path.cwd()))
    assert "labctl run" not in str(crashed.value)  # the lab ends with the test


@pytest.mark.full
def test_a_program_that_never_connects_is_left_running(lab):
    with pytest.raises(LabError) as caught:
        lab.start_program("A", python("input()"))
    assert says(str(caught.value), "program.unconnected", name="A")
    assert lab.status().programs["A"].state == "running"


def test_a_program_is_typed_to_at_its_prompt(cli):
    code = f"""{CONNECT}
while (line := input("\\x1b[1mcommand>\\x1b[0m ")) != "quit":
    print("made", zk.create(line.split()[-1]))
zk.stop()
"""
    cli.up("--together")
    cli.ok("run", "A", "--", *python(code))
    wait_for(lambda: "command> " in cli.ok("logs", "A"), "the prompt is logged")
    cli.ok("send", "A", "create", "-p", "/é")
    wait_for(lambda: "stdout made /é" in cli.ok("logs", "A"), "it has answered")
    with connected(cli.status()["connection"]) as judge:
        assert judge.exists("/é")
    story = cli.ok("why", "A")
    assert says(story, "story.ProgramPrinted", line="command>")
    assert says(story, "story.ProgramTyped", line="create -p /é")
    assert says(cli.run("send", "2", "x").stderr, "program.send.target", target="2")
    cli.ok("send", "A", "quit")
    wait_for(lambda: cli.status()["programs"][0]["exit_code"] == 0, "it has left")
    assert says(cli.run("send", "A", "x").stderr, "program.state.ended", name="A")


def test_send_and_wait_for_hold_a_dialogue(lab):
    code = "while True: print('\\x1b[32m' + input('> ').upper() + '\\x1b[0m')"
    program = lab.start_program("A", python(code), wait=False)
    program.wait_for("^> $")
    with pytest.raises(NotPrintedError, match="  > "):
        program.wait_for(">", timeout_s=0)
    program.send("--one")
    program.wait_for("^--ONE$")
    deaf = lab.start_program("B", python("import time; time.sleep(600)"), wait=False)
    with pytest.raises(LabError) as caught:
        list(map(deaf.send, ["x" * 60_000] * 30))
    assert says(str(caught.value), "program.input.full", name="B")
    deaf.kill()
    assert deaf.status().state == "killed"


def test_an_exit_with_0_is_no_failure(cli):
    cli.up("--together")
    process = cli.run("run", "A,B", "--", *python("print('usage: x ADDRESS')"))
    assert process.returncode == 0
    assert says(process.stdout + process.stderr, "program.sessionless", name="B")
    cli.ok("run", "C", "--", *python(f"{CONNECT}zk.stop(); input()"))
    process = cli.run("kill", "A,C")
    assert says(process.stdout + process.stderr, "program.had-ended", name="A")
    assert [it["state"] for it in cli.status()["programs"]] == [
        "exited",
        "exited",
        "killed",
    ]


def test_why_counts_the_old_lines_that_it_does_not_read(cli):
    cli.runtime = "process"
    cli.up()
    cli.ok("run", "A,B", "--", *ELECTION)
    recorder = Recorder("default", cli.home / "labs/default")
    for number in range(3000):
        recorder.record(ProgramPrinted("A", f"tick {number}"))
    recorder.record(ProgramPrinted("B", "its only tick"))
    shown, whole = cli.ok("why", "A"), cli.ok("why", "A", "-v")
    assert whole.count("tick") == 3000
    assert re.findall(r"tick (\d+)", shown) == [str(it) for it in range(2950, 3000)]
    earlier = len(re.findall(r"\be\d+\b", whole)) - 50
    assert says(shown, "story.earlier", count=earlier)
    assert "its only tick" in cli.ok("why", "B")
