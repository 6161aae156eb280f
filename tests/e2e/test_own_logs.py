"""`labctl read` explains every line that our own nodes log."""

import pytest

from labctl.diagnosis.logs.explain import LogEntry
from labctl.diagnosis.logs.report import read_files
from tests.e2e.labs import Cli

pytestmark = [pytest.mark.e2e, pytest.mark.stories, pytest.mark.timeout(900)]
GHOST = ("do", "--async", "--later", "--node", "leader")
PATIENT = ("--session-timeout", "40s", "create /ghost 1")


def run_all_transitions(cli: Cli) -> None:
    """Run a first start, TRUNC, SNAP, a paused leader, an observer and quorum loss."""
    cli.up("--observers", "1")
    cli.ok("do", "create /base 1")
    cli.run(*GHOST, *PATIENT)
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
    assert [one.line.raw for one in reads if one.known is None] == []
    told = causes(reads)
    assert not [one for one in told if "unsaid" in one]
    assert {"logwhy.start", "logwhy.trunc", "logwhy.silent", "logwhy.observer"} <= told
    assert {"logwhy.eof", "logwhy.no-quorum", "logwhy.restart", "logwhy.joined"} <= told
    unexplained = [
        (one.line.raw, one.line.more)
        for one in reads
        if one.line.level in ("WARN", "ERROR")
        and (one.verdict is None or one.verdict.how.key == "read.look")
    ]
    assert unexplained == []


def causes(reads: list[LogEntry]) -> set[str]:
    for one in reads:
        assert one.why is not None or not one.transition, one.line.raw
    return {one.why.key for one in reads if one.why}
