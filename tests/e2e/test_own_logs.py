"""`labctl read` explains every line that our own nodes log."""

import pytest

from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.report import read_files
from tools.harness.labs import Cli

pytestmark = [pytest.mark.e2e, pytest.mark.slow]
ASYNC_WRITE_ARGS = ("do", "--async", "--later", "--node", "leader")
LONG_SESSION_CREATE_ARGS = ("--session-timeout", "40s", "create /ghost 1")


def run_all_transitions(cli: Cli) -> None:
    """Run a first start, TRUNC, SNAP, a paused leader, an observer and quorum loss."""
    cli.up("--observers", "1")
    cli.ok("do", "create /base 1")
    cli.run(*ASYNC_WRITE_ARGS, *LONG_SESSION_CREATE_ARGS)
    cli.ok("hold", "leader->*", "--from", "PROPOSAL")
    cli.ok("send")
    cli.ok("kill", "leader")
    cli.ok("heal", "--all")
    cli.ok("start", "2")  # TRUNC
    cli.ok("stop", "1")
    cli.ok("wipe", "1")
    cli.ok("start", "1")  # SNAP, or a DIFF of everything
    cli.ok("pause", "leader", "--for", "12s")
    cli.ok("wait", "synced")
    cli.ok("kill", "followers")
    cli.ok("start", "down")
    cli.ok("do", "create /end 1")


def test_log_reader_recognizes_every_line_our_node_logs(cli: Cli) -> None:
    run_all_transitions(cli)
    logs = sorted(str(path) for path in cli.home.glob("labs/default/n*/node.log"))
    assert len(logs) == 4
    reads = read_files(logs)
    assert [entry.line.raw for entry in reads if not entry.key] == []
    explanations = causes(reads)
    assert not [entry for entry in explanations if "unsaid" in entry]
    assert {
        "logwhy.start",
        "logwhy.trunc",
        "logwhy.silent",
        "logwhy.observer",
    } <= explanations
    assert {
        "logwhy.eof",
        "logwhy.no-quorum",
        "logwhy.restart",
        "logwhy.joined",
    } <= explanations
    unexplained_lines = [
        (entry.line.raw, entry.line.more)
        for entry in reads
        if entry.line.level in ("WARN", "ERROR")
        and (entry.verdict is None or entry.verdict.how.key == "read.look")
    ]
    assert unexplained_lines == []


def causes(reads: list[LogEntry]) -> set[str]:
    for entry in reads:
        assert entry.why is not None or not entry.is_transition, entry.line.raw
    return {entry.why.key for entry in reads if entry.why}
