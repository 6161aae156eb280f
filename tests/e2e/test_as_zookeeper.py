"""`--as zookeeper` shows ZooKeeper log lines alongside the narration."""

import re

import pytest

from labctl.core.narration.narrator.java import WORDINGS
from tests.support.messages import says, wording
from tools.harness.labs import ROOT, Cli

pytestmark = pytest.mark.e2e
RECORDING = str(ROOT / "tests" / "vectors" / "runs" / "ghost.jsonl.gz")
_LOG_LINE_PATTERN = re.compile(r"^ {10}n\d  ┊ (INFO |WARN |ERROR) \S+ - ", re.MULTILINE)


def log_lines_below(narration: str, sentence: str) -> list[str]:
    """Return the log lines under the first narration line that contains the text."""
    lines = narration.splitlines()
    index = next(n for n, line in enumerate(lines) if sentence in line) + 1
    end = next(n for n in range(index, len(lines)) if lines[n].startswith("  t+"))
    return [line.partition(" - ")[2] for line in lines[index:end] if "┊" in line]


def test_live_narration_is_interleaved_with_zookeeper_log_lines(cli: Cli) -> None:
    narration = cli.up("--as", "zookeeper")
    assert log_lines_below(narration, "n1  ? LOOKING")[:2] == [
        "LOOKING",
        "New election. My id = 1, proposed zxid=0x0",
    ]
    assert (
        "n.leader:2"
        in log_lines_below(
            narration, wording("VoteChanged", old_leader=1, new_leader=2)
        )[0]
    )
    established = wording("LeaderEstablished", epoch=1)
    assert log_lines_below(narration, established)[0].startswith(
        "Have quorum of supporters"
    )
    watcher = cli.popen("watch", "--columns", "--as", "zookeeper")
    assert watcher.stdout is not None
    watcher.stdout.readline()
    kill_output = cli.ok("kill", "leader", "--as", "zookeeper-3.5", "--lang", "zh")
    assert "WARN  Follower - Exception when following the leader" in kill_output
    assert "java.io.EOFException" in kill_output
    assert "QuorumPeer - LEADING" in kill_output
    for line in watcher.stdout:  # also shown to watchers
        assert len(line.rstrip("\n")) <= 80
        if "┊ LEADING" in line:
            break
    else:
        raise AssertionError("LEADING was not logged")
    watcher.kill()
    watcher.communicate()
    assert "┊" not in cli.ok("start", "2")


def test_replay_supports_every_log_style(cli: Cli) -> None:
    logged = {}
    for style in WORDINGS:
        narration = cli.ok("replay", RECORDING, "--speed", "0", "--as", style)
        is_long_layout = style in ("zookeeper", "zookeeper-3.8", "zookeeper-3.9")
        logged[style] = len(_LOG_LINE_PATTERN.findall(narration))
        assert logged[style] > 40
        assert ("o.a.z.s.q.QuorumPeer - LEADING" in narration) == is_long_layout
        assert "Truncating log to get in sync with the leader 0x100000005" in narration
    full_text = cli.ok("replay", RECORDING, "--speed", "0", "--as", "zookeeper", "-v")
    assert len(_LOG_LINE_PATTERN.findall(full_text)) > logged["zookeeper"]
    assert "Peer state changed: following - broadcast" in full_text


def test_plain_mode_prints_full_log_lines(cli: Cli) -> None:
    plain_output = cli.ok(
        "replay", RECORDING, "--speed", "0", "--plain", "--as", "zookeeper"
    )
    thread = r"QuorumPeer\[myid=1\]\(plain=127\.0\.0\.1:\d+\)\(secure=disabled\)"
    line = rf"^n1 logs: INFO \[{thread}:o\.a\.z\.s\.q\.QuorumPeer\] - LOOKING$"
    assert re.search(line, plain_output, re.MULTILINE)
    ascii_output = cli.ok(
        "replay", RECORDING, "--speed", "0", "--ascii", "--as", "zookeeper"
    )
    assert ascii_output.isascii()


def test_unknown_log_style_is_a_usage_error(cli: Cli) -> None:
    process = cli.run("replay", RECORDING, "--as", "etcd")
    assert process.returncode == 2
    assert says(process.stderr, "as.unknown", style="etcd")
    assert "zookeeper-3.4" in process.stderr
    assert "Traceback" not in process.stderr
