"""labctl's client, load and history commands, on real node processes."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.base.errors import NO_MATCH
from labctl.base.system.processes.local import is_alive
from labctl.core.clients.background import BackgroundClient, running
from tests.support.messages import pattern_of, says, wording
from tools.harness.forked import labctl
from tools.harness.labs import ROOT, Cli
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e


def run_with_stdin(
    cli: Cli, lines: str, *words: str
) -> subprocess.CompletedProcess[str]:
    return labctl(words, cli.environment, lines)


def clients_of(cli: Cli) -> list[BackgroundClient]:
    return running(cli.home / "labs" / "default")


def test_write_by_one_client_is_readable_on_every_node(lab_cli: Cli) -> None:
    narration = lab_cli.ok(
        "do", "create /a 1", "create -e /e x", "get /a", "ls /", "stat /a"
    )
    assert says(
        narration, "data.done.create", made="/a", kind=wording("data.mode.plain")
    )
    assert says(narration, "data.zxid.write", zxid="0x100000002")
    assert says(narration, "data.how.forwarded", leader=2)
    assert "/: a  e  zookeeper" in narration
    result = lab_cli.run("do", "create /a 1")
    assert (result.returncode, "NODE_EXISTS" in result.stdout) == (1, True)
    failed_multi = lab_cli.run("do", "multi 'set /a 2' 'rm /nothing'", "get /a")
    assert says(
        failed_multi.stdout,
        "data.failed.multi",
        result="NO_NODE",
        part="delete /nothing",
    )
    assert "/a = 1" in failed_multi.stdout
    assert not says(lab_cli.ok("call", "get /a"), "data.call.nobody")
    document = json.loads(lab_cli.ok("call", "get /a", "-o", "json"))
    assert document["same"] is True
    assert [document["nodes"][str(n)]["value"] for n in (1, 2, 3)] == ["1"] * 3
    assert "  a = 1  v0" in lab_cli.ok("tree", "--node", "3")
    assert says(
        lab_cli.ok("tree", "--diff", "1", "3"), "data.diff.same", one=1, other=3
    )
    journal_text = (lab_cli.home / "labs/default/lab.jsonl").read_text()
    assert journal_text.count("ClientDid") >= 9


def test_piped_shell_input_is_executed_line_by_line(lab_cli: Cli) -> None:
    lines = "# a comment\ncreate /p 1\nwatch /p\nset /p 2\nget /p\nfly\nget /p\n"
    lines += "quit\nrm /p\n"
    process = run_with_stdin(lab_cli, lines, "sh", "--node", "3")
    assert process.returncode == 1, process.stderr
    assert says(process.stdout, "data.event.changed", path="/p")
    assert process.stdout.count("/p = 2") == 2
    assert says(process.stderr, "data.unknown-verb", verb="fly")
    assert run_with_stdin(lab_cli, "get /p\n", "sh").returncode == 0


def test_piped_shell_sends_nothing_more_after_its_session_has_expired(
    lab_cli: Cli,
) -> None:
    with subprocess.Popen(
        [sys.executable, "-m", "labctl", "sh"],
        env=lab_cli.environment,
        cwd=ROOT,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as shell:
        shell.stdin.write("create /x old\ncreate -e /boss 1\n")
        shell.stdin.flush()
        assert any(
            says(line, "data.done.create", made="/boss") for line in shell.stdout
        )
        lab_cli.ok("expire", "owner:/boss")
        output, _ = shell.communicate("get /x\nset /x late\n")
    assert (shell.returncode, "SESSION_EXPIRED" in output) == (1, True)
    assert says(output, "data.client.expired")
    assert "/x = old" in lab_cli.ok("do", "sync /x", "get /x")


def test_verbose_write_shows_every_ack_of_real_servers(lab_cli: Cli) -> None:
    output = lab_cli.ok("do", "-v", "create /a 1")
    counts = {
        "TxnsProposed.leader": 1,
        "TxnsLogged.leader": 1,
        "TxnsLogged.follower": 2,
        "TxnsCommitted.leader": 1,
        "TxnsCommitted.follower": 2,
    }
    for step, count in counts.items():
        assert len(re.findall(pattern_of(f"write-step.{step}"), output)) == count, step


def test_naive_lock_causes_a_herd_effect_and_the_correct_lock_does_not(
    lab_cli: Cli,
) -> None:
    bad_report = json.loads(
        lab_cli.ok("recipe", "lock", "--bad", "--clients", "8", "-o", "json")
    )
    good_report = json.loads(
        lab_cli.ok("recipe", "lock", "--good", "--clients", "8", "-o", "json")
    )
    assert bad_report["woken"] == [7, 6, 5, 4, 3, 2, 1, 0]
    assert good_report["woken"] == [1, 1, 1, 1, 1, 1, 1, 0]
    assert (bad_report["most_inside"], good_report["most_inside"]) == (1, 1)


def test_watches_and_sessions_are_listed_on_the_connected_node(lab_cli: Cli) -> None:
    watcher = subprocess.Popen(
        [sys.executable, "-m", "labctl", "sh", "--node", "3"],
        env=lab_cli.environment,
        cwd=ROOT,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    assert watcher.stdin is not None
    watcher.stdin.write("create -e /me 1\nwatch /me\n")
    watcher.stdin.flush()

    def watches_by_node() -> dict[str, dict[str, list[str]]]:
        document = json.loads(lab_cli.ok("watches", "-o", "json"))
        nodes: dict[str, dict[str, list[str]]] = document["nodes"]
        return nodes

    wait_for(
        lambda: "/me" in watches_by_node()["3"], "n3 holds a watch", watches_by_node
    )
    nodes = watches_by_node()
    assert (nodes["1"], nodes["2"]) == ({}, {})
    (session,) = json.loads(lab_cli.ok("sessions", "-o", "json"))["sessions"]
    assert (session["node"], session["ephemerals"]) == (3, ["/me"])
    assert session["known_to"] == [1, 2, 3]
    assert "/me" in lab_cli.ok("sessions")
    watcher.communicate("quit\n", timeout=60)
    assert says(lab_cli.ok("watches"), "data.watches.none")


def corrupt_history(path: Path) -> None:
    """Corrupt one response in a history with a zxid that no server issued."""
    lines = path.read_text().splitlines()
    index = next(
        index
        for index, line in enumerate(lines)
        if '"kind": "set"' in line and '"err": 0' in line
    )
    document = json.loads(lines[index])
    document["call"]["zxid"] += 10_000
    lines[index] = json.dumps(document)
    path.write_text("\n".join(lines) + "\n")


@pytest.mark.slow
def test_history_check_passes_after_a_kill_and_detects_a_tampered_history(
    lab_cli: Cli,
) -> None:
    assert lab_cli.run("check", "history").returncode == 4
    load_output = lab_cli.ok("load", "--background", "--for", "5m", "--rate", "80")
    (load,) = clients_of(lab_cli)
    assert says(load_output, "data.load.behind", pid=load.pid)
    assert says(lab_cli.ok("status"), "data.clients", what="load", pid=load.pid)
    assert lab_cli.run("check", "history").returncode == 5

    def session_count() -> int:
        return len(json.loads(lab_cli.ok("sessions", "-o", "json"))["sessions"])

    wait_for(lambda: session_count() == 4, "four clients connect", session_count)
    lab_cli.ok("kill", "leader")
    lab_cli.ok("start", "down")
    subprocess.run(["kill", str(load.pid)], check=True)
    wait_for(lambda: not clients_of(lab_cli), "no client is left")
    output = (lab_cli.home / "labs/default/load.log").read_text
    wait_for(lambda: says(output(), "data.load.done"), "the load's last words", output)
    verdict = lab_cli.ok("check", "history")
    for check in ("zxid_order.good", "linear.good", "good"):
        assert says(verdict, f"data.check.{check}")

    (path,) = lab_cli.home.glob("labs/default/histories/*.jsonl")
    corrupt_history(path)
    process = lab_cli.run("check", "history")
    assert process.returncode == 8, process.stdout
    assert says(process.stdout, "data.check.bad")


def test_client_command_fails_clearly_when_no_node_is_serving(cli: Cli) -> None:
    cli.up()
    cli.ok("kill", "1,2")
    process = cli.run("do", "get /")
    assert (process.returncode, says(process.stderr, "data.nobody")) == (4, True)
    assert cli.run("call", "get /").returncode == 7


@pytest.mark.slow
def test_async_write_keeps_a_background_session_until_down(cli: Cli) -> None:
    cli.up()
    narration = cli.ok("do", "--async", "create /ghost 1", "--session-timeout", "4s")
    assert says(narration, "data.async.unknown")
    assert len(clients_of(cli)) == 1
    assert "async" in cli.ok("status")
    assert "/ghost = 1" in cli.ok("call", "get /ghost")
    wait_for(lambda: not clients_of(cli), "no client is left")
    assert cli.run("send").returncode == NO_MATCH
    cli.ok("do", "--async", "create /later 1", "--later")
    assert "NO_NODE" in cli.ok("call", "get /later")
    assert says(cli.ok("send"), "data.async.unknown")
    assert cli.run("send").returncode == NO_MATCH
    expected = "/later = 1"
    wait_for(lambda: expected in cli.ok("call", "get /later"), "it is written")
    cli.ok("do", "--async", "create /never 1", "--later")
    client_pids = [client.pid for client in clients_of(cli)]
    assert len(client_pids) == 2
    cli.ok("down", "--yes")
    assert not any(map(is_alive, client_pids))
