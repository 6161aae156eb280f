"""`labctl read` on Java logs, the sample log, older wordings and noise."""

import gzip
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from labctl.base.console.console import Console
from labctl.base.errors import INCONCLUSIVE, NO_MATCH, LabError
from labctl.base.i18n.text import CATALOG, LANGUAGES
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.explain import explain_log
from labctl.diagnosis.logs.layout import parse, read_lines
from labctl.diagnosis.logs.merge import attribute_lines, merge_logs
from labctl.diagnosis.logs.report import LineFilter, LogReport, read_files, summary
from labctl.diagnosis.logs.templates import recognise
from tests.labctl.diagnosis.template_keys import KEYS
from tests.support.effort import measure_effort
from tests.support.goldens import assert_matches_golden

VECTORS_DIR = Path(__file__).parents[2] / "vectors" / "logs"
JAVA_LOG_PATHS = [str(VECTORS_DIR / f"java-3.8.0-{sid}.log.gz") for sid in (1, 2, 3, 4)]


@pytest.fixture(scope="module")
def java() -> list[LogEntry]:
    return read_files(JAVA_LOG_PATHS)


def causes(reads: list[LogEntry]) -> list[tuple[int, str, str]]:
    return [
        (entry.node, entry.key, entry.why.key.removeprefix("logwhy."))
        for entry in reads
        if entry.is_transition and entry.key and entry.why
    ]


def test_at_least_95_percent_of_java_log_lines_are_recognized(java: list[LogEntry]):
    warnings = [entry for entry in java if entry.line.level in ("INFO", "WARN")]
    known_entries = [entry for entry in warnings if entry.key]
    assert len(warnings) > 1500
    assert len(known_entries) / len(warnings) >= 0.95


def test_every_state_transition_in_the_java_logs_gets_a_cause(java: list[LogEntry]):
    found_causes = causes(java)
    assert found_causes[:2] == [(1, "looking", "start"), (2, "looking", "start")]
    assert (1, "following", "higher-id") in found_causes
    assert (3, "following", "joined") in found_causes
    assert (1, "looking", "eof") in found_causes, "kill -9 of the leader"
    assert (3, "leading", "newer-zxid") in found_causes
    assert (1, "looking", "silent") in found_causes, "the paused leader"
    assert (3, "looking", "no-quorum") in found_causes, "it woke up alone"
    assert (2, "trunc", "trunc") in found_causes
    assert (1, "snap", "snap") in found_causes
    assert not [item for item in found_causes if item[2] == "unsaid"]


def test_successor_of_a_paused_leader_is_identified(java: list[LogEntry]):
    after = [entry for entry in java if entry.why and entry.why.key == "logwhy.silent"]
    index = java.index(after[-1])
    elected_leaders = [
        entry.why.params["leader"]
        for entry in java[index:]
        if entry.why and entry.key in ("following", "leading")
    ]
    assert elected_leaders[0] == 2


def test_every_line_of_the_sample_log_is_recognized():
    reads = read_files([str(VECTORS_DIR / "article.log")])
    assert summary(reads)["unknown"] == 0
    assert {entry.node for entry in reads} == {1, 2, 3}
    assert (2, "leading", "higher-id") in causes(reads)
    assert (1, "following", "newer-epoch") in causes(reads), "it had voted in epoch 4"


KEY_BY_MESSAGE = {
    "Notification: 1 (n.leader), 0x0 (n.zxid), 0x1 (n.round), LOOKING (n.state),"
    " 1 (n.sid), 0x0 (n.peerEpoch), LOOKING (my state)": "vote",
    "Notification time out: 400": "asks",
    "Notification time out: 400 ms": "asks",
    "Synchronizing with Follower sid: 3 maxCommittedLog=0x5 minCommittedLog=0x1"
    " peerLastZxid=0x0": "plan",
    "Send worker leaving thread  id 3 my id = 1": "broken.tail",
    "Connection broken for id 3, my id = 1, error = ": "broken",
    "******* GOODBYE /127.0.0.1:47236 ********": "goodbye",
    "******* GOODBYE sid:1 /127.0.0.1:47236 ********": "goodbye.sid",
    "shutdown called": "ending",
    "Exception when following the leader: closed": "lost",
    "Have quorum of supporters, sids: [ [1, 2] ]; starting up and setting last"
    " processed zxid: 0x1": "quorum",
}


@pytest.mark.parametrize(("message", "key"), KEY_BY_MESSAGE.items())
def test_log_messages_of_all_zookeeper_releases_are_recognized(message: str, key: str):
    recognized_line = recognise(
        parse(f"[QuorumPeer[myid=1]/0.0.0.0:2181:Follower@1] - {message}")
    )
    assert recognized_line is not None
    assert recognized_line.key == key


@pytest.mark.parametrize(
    "text",
    [
        "2026-11-22 07:44:42,818 [myid:1] - INFO  [main:o.a.z.Q$L@7] - LOOKING",
        "2026-11-22 07:44:42,818 - INFO  [main:Q$L@7] - LOOKING",
        "[main:Q$L@7] - LOOKING",
        "12 [main] INFO org.apache.zookeeper.Q$L - LOOKING",
        "zoo1  | 2026-11-22 07:44:42,818 [myid:] - INFO  [main:a.Q$L@7] - LOOKING",
    ],
)
def test_every_log_layout_parses_to_the_same_fields(text: str):
    line = parse(text)
    assert (line.thread, line.cls, line.message) == ("main", "Q$L", "LOOKING")


def test_stack_trace_is_attached_to_the_preceding_line():
    text = "[a:B@1] - x\njava.io.EOFException\n\tat a.b(C.java:1)\n[a:B@1] - y"
    first, second = read_lines(text.split("\n"))
    assert len(first.more) == 2
    assert second.message == "y"


def test_every_log_key_has_an_explanation():
    silent = {key for key in KEYS if f"log.{key}" not in CATALOG}
    assert not silent


# --- complete reports, compared with the reviewed output ------------------------------

EXPLAINED_DIR = VECTORS_DIR / "explained"
READ_ARGS_BY_NAME: dict[str, tuple[str, ...]] = {
    "article": (str(VECTORS_DIR / "article.log"),),
    "old-3.4": (str(VECTORS_DIR / "old-3.4.log"),),
    "compose-3.5": (str(VECTORS_DIR / "compose-3.5.log"),),
    "full-names-3.9": (str(VECTORS_DIR / "full-names-3.9.log"),),
    "java-3.8.0": tuple(JAVA_LOG_PATHS),
}


@pytest.mark.parametrize("lang", LANGUAGES)
@pytest.mark.parametrize("name", READ_ARGS_BY_NAME)
def test_log_explanation_matches_the_golden_file(
    name: str, lang: str, capsys: pytest.CaptureFixture[str]
) -> None:
    Console(lang).render(LogReport(read_files(READ_ARGS_BY_NAME[name]), LineFilter()))
    assert_matches_golden(EXPLAINED_DIR / f"{name}.{lang}.txt", capsys.readouterr().out)


# --- verdicts ---------------------------------------------------------------------


def verdicts(*lines: str) -> list[tuple[str, str]]:
    reads = explain_log(attribute_lines(read_lines(lines)))
    return [
        (entry.verdict.kind, entry.verdict.how.key) for entry in reads if entry.verdict
    ]


def line(cls: str, message: str, level: str = "WARN", second: int = 0) -> str:
    stamp = f"2026-11-22 07:44:{second:02},000"
    return f"{stamp} [myid:1] - {level:<5} [main:{cls}@1] - {message}"


SLOW_FSYNC_LINE = line(
    "FileTxnLog", "fsync-ing the write ahead log in S took 9ms which will x"
)
OPEN = line(
    "QuorumCnxManager", "Cannot open channel to 2 at election address /1.1.1.1:3"
)
FOLLOWER_CONNECTED_LINE = line("LearnerHandler", "Follower sid: 2 : info : x", "INFO")
LOOKING = line("QuorumPeer", "LOOKING", "INFO")
CONNECT_FAILED_LINE = line(
    "Learner", "Unexpected exception, tries=0, connecting to /1.1.1.1:2"
)
DIFF_LINE = line("Learner", "Getting a diff from the leader 0x0", "INFO")


def test_slow_fsync_needs_action_only_when_repeated() -> None:
    assert verdicts(SLOW_FSYNC_LINE) == [("depends", "depends.fsync")]
    assert (
        verdicts(SLOW_FSYNC_LINE, SLOW_FSYNC_LINE, SLOW_FSYNC_LINE)
        == [("act", "read.often")] * 3
    )


def test_failed_peer_connection_is_expected_if_the_peer_responds_later() -> None:
    assert verdicts(OPEN, FOLLOWER_CONNECTED_LINE) == [("expected", "read.open.later")]
    assert verdicts(FOLLOWER_CONNECTED_LINE, OPEN, FOLLOWER_CONNECTED_LINE) == [
        ("expected", "read.open.again")
    ]
    assert verdicts(OPEN) == [("act", "read.open.never")]


def test_failed_leader_connection_is_expected_if_the_retry_succeeds() -> None:
    assert verdicts(LOOKING, CONNECT_FAILED_LINE, DIFF_LINE) == [
        ("expected", "expected.retry")
    ]
    assert verdicts(LOOKING, CONNECT_FAILED_LINE, LOOKING, DIFF_LINE) == [
        ("depends", "depends.retry")
    ]


def test_zxid_gap_needs_action_except_on_the_first_proposal() -> None:
    first = line("Follower", "Got zxid 0x100000001 expected 0x1")
    gap = line("Follower", "Got zxid 0x100000007 expected 0x100000003")
    assert verdicts(first) == [("expected", "expected.first-proposal")]
    assert verdicts(gap) == [("act", "act.order")]


_PAUSE_MESSAGE = (
    "Detected pause in JVM or host machine (eg GC): pause of approximately 12000ms"
)


def test_leader_loss_right_after_a_jvm_pause_is_blamed_on_the_pause() -> None:
    pause_line = line("JvmPauseMonitor", _PAUSE_MESSAGE)
    loss_line = line("Follower", "Exception when following the leader", second=1)
    late_loss_line = line("Follower", "Exception when following the leader", second=40)
    looking_line = line("QuorumPeer", "LOOKING", "INFO", second=41)
    for message, cause in ((loss_line, "own-pause"), (late_loss_line, "eof")):
        text = (pause_line, message, "java.io.EOFException", looking_line)
        (reason,) = [
            entry.why
            for entry in explain_log(attribute_lines(read_lines(text)))
            if entry.why
        ]
        assert reason.key == f"logwhy.{cause}"


def test_unrecognized_error_line_is_counted_and_flagged() -> None:
    odd_line = line("QuorumPeer", "the quick brown fox", "ERROR")
    assert verdicts(odd_line) == [("depends", "read.look")]
    assert summary(explain_log(attribute_lines(read_lines([odd_line]))))["unknown"] == 1


def test_terminal_escape_sequences_in_a_log_are_neutralized() -> None:
    odd_line = line("QuorumPeer", "\x1b]0;owned\x07 \x1b[2J \x9b1A \x1b[31mred\x1b[0m")
    (entry,) = read_lines([odd_line])
    assert entry.message == "\ufffd]0;owned\ufffd \ufffd[2J \ufffd1A red"


@pytest.mark.parametrize("content", [b"root:x:0:0\n", bytes(range(256))])
def test_file_that_is_not_a_log_is_rejected(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "odd").write_bytes(content)
    with pytest.raises(LabError) as raised:
        Console("en").render(
            LogReport(read_files([str(tmp_path / "odd")]), LineFilter())
        )
    assert (raised.value.message.key, raised.value.code) == (
        "read.stranger",
        INCONCLUSIVE,
    )


def test_corrupt_gzip_file_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "odd.gz").write_bytes(gzip.compress(b"a" * 999)[:10] + b"\xff" * 40)
    with pytest.raises(LabError) as raised:
        read_files([str(tmp_path / "odd.gz")])
    assert (raised.value.message.key, raised.value.code) == ("read.no-file", NO_MATCH)


@given(st.lists(st.text(max_size=200), max_size=20))
def test_random_input_never_crashes_the_log_reader(lines: list[str]):
    assert len(
        explain_log(merge_logs([attribute_lines(read_lines(lines))], ["log"]))
    ) <= len(lines)


def test_repeated_line_is_classified_by_its_own_stack_trace() -> None:
    text = (
        "2024-05-04 08:00:00,100 [myid:1] - ERROR [main:QuorumPeerMain@1] - Odd words"
    )
    trace = "java.io.IOException: No space left on device"
    reads = explain_log(attribute_lines(read_lines([text, text, trace, text])))
    keys = [entry.key for entry in reads]
    assert keys == ["", "exception", ""]


def test_function_calls_per_log_line_are_bounded() -> None:
    """Measures speed by counting function calls, since timing is unreliable."""
    lines = len(read_files(JAVA_LOG_PATHS[:1]))  # warms the regex cache
    effort = measure_effort(lambda: read_files(JAVA_LOG_PATHS[:1]))
    assert effort.calls / lines < 26


def test_lines_of_server_0_have_its_name(tmp_path: Path):
    line = "2026-11-22 07:44:42,818 [myid:{}] - INFO  [main:QuorumPeer@1] - LOOKING\n"
    path = tmp_path / "zookeeper.log"
    path.write_text("".join(line.format(sid) for sid in (0, 1, 0)))
    assert [entry.who for entry in read_files([str(path)])] == ["n0", "n1", "n0"]
