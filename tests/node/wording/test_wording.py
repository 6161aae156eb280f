"""Our ZooKeeper-style log lines, compared with real ZooKeeper logs."""

import gzip
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.diagnosis.logs.layout import LogLine, parse, read_lines
from labctl.diagnosis.logs.templates import recognise
from node.events import events, service_events
from node.wording.line import (
    RELEASES,
    UNKNOWN,
    V3_5,
    V3_8,
    Line,
    LogContext,
    Release,
    logger_name,
)
from node.wording.say import FORMATTERS, lines_for

VECTORS_DIR = Path(__file__).parents[2] / "vectors" / "logs"
E1 = 1 << 32
VOTE = events.NotificationReceived(3, "LOOKING", 1, 3, E1, 1, 2, 0, "LOOKING")
SYNC_RANGE_ZXIDS = (E1 + 1, E1, E1 + 5)

# One of each, and what `labctl read` should call it.
KNOWN_LOG_LINES: tuple[tuple[events.Record | object, tuple[str, ...]], ...] = (
    (
        events.NodeStarted("participant", (1, 2), (), 2181, 0, 2000, 10, 5, 7),
        ("begins",),
    ),
    (events.Recovered(E1, E1, 0, 1, 1, torn=False), ("loads",)),
    (events.Recovered(-1, 0, 0, 0, 0, torn=False), ("snapshot", "fresh", "fresh")),
    (events.ListenerOpened("client", "127.0.0.1", 2181), ("port",)),
    (events.StateChanged("", "LOOKING", "start"), ("looking",)),
    (events.ElectionStarted(1, 1, 0, 0), ("election", "vote")),
    (VOTE, ("vote",)),
    (events.NotificationTimedOut(400), ("asks",)),
    (events.PeerUnreachable(2, "127.0.0.1", 3888, "Connection refused"), ("open",)),
    (events.ConnectionYielded(2), ("yields",)),
    (events.PeerLost(2, "closed"), ("broken",)),
    (events.LearnerJoined(2, observer=False, accepted_epoch=1), ("joins",)),
    (
        events.LeadershipLost("no-quorum", (2,), 2),
        ("ending", "gave-up"),
    ),
    (events.LeaderEstablished(1, (1, 2), 2, 3), ("quorum",)),
    (events.LearnerLost(2, False, "closed", 2, 2, 3), ("handler", "goodbye")),
    (events.SnapshotTaken(E1, 7, 100), ("snapshot", "snapshot-done")),
    (events.OldFilesRemoved(2, 1, E1), ("purge", "purge-done")),
    (events.SlowSync(1500), ("fsync",)),
    (events.TreeDiffers(E1, 5, 6), ("digest.differs", "digest.differs")),
    (service_events.ReadOnlyStarted(E1, 2000), ("readonly",)),
    (service_events.QuotaExceeded("/a", "count", 3, 2, False, 1), ("quota",)),
    (service_events.QuotaExceeded("/a", "bytes", 3, 2, True, 1), ("quota",)),
    (events.SessionExpired(0x1000, 4000), ("expires", "closes")),
)
# Lines that a release does not log yet, or logs in addition.
RELEASE_DIFFERENCES: dict[tuple[Release, str], tuple[str, ...]] = {
    ((3, 9), "LearnerLost"): ("handler", "goodbye.sid"),
    ((3, 4), "SnapshotTaken"): ("snapshot",),
    ((3, 4), "SessionExpired"): ("expires",),
}


def log_context(release: Release, *, state: str = "LOOKING") -> LogContext:
    context = LogContext(release, 1, "127.0.0.1:2181")
    context.state = state
    return context


def format_and_parse(release: Release, log_entry: Line) -> LogLine:
    """Format a line in that release's layout, and parse it as `labctl read` does."""
    location = logger_name(release, log_entry.place)
    return parse(
        f"2026-11-22 07:44:42,818 [myid:1] - {log_entry.level:<5}"
        f" [{log_entry.thread}:{location}@1] - {log_entry.message}"
    )


@pytest.mark.parametrize("release", RELEASES, ids=str)
@pytest.mark.parametrize("row", KNOWN_LOG_LINES, ids=lambda row: type(row[0]).__name__)
def test_generated_log_lines_are_recognized_by_the_log_reader(
    release: Release, row: tuple[object, tuple[str, ...]]
) -> None:
    event, keys = row
    keys = RELEASE_DIFFERENCES.get((release, type(event).__name__), keys)
    lines = [
        format_and_parse(release, log_entry)
        for log_entry in lines_for(log_context(release), event)
    ]
    recognized = [recognise(line) for line in lines]
    assert [found.key if found else None for found in recognized] == list(keys)


@pytest.mark.parametrize("release", RELEASES, ids=str)
@pytest.mark.parametrize("mode", ["DIFF", "SNAP", "TRUNC"])
def test_leader_and_learner_both_log_the_sync_mode(release: Release, mode: str) -> None:
    sync_planned_event = events.SyncPlanned(
        2, mode, "behind", *SYNC_RANGE_ZXIDS, E1 + 1, 4
    )
    leader = lines_for(log_context(release, state="LEADING"), sync_planned_event)
    learner = lines_for(
        log_context(release, state="FOLLOWING"), events.SyncReceived(mode, E1 + 5, E1)
    )
    recognized_plan_line = recognise(format_and_parse(release, leader[0]))
    recognized = recognise(format_and_parse(release, learner[-1]))
    assert recognized_plan_line is not None
    assert recognized_plan_line.key == "plan"
    assert recognized is not None
    assert recognized.key == mode.lower()
    assert mode in leader[-1].message.upper() or "snapshot" in leader[-1].message


def test_vote_fields_round_trip_through_the_log() -> None:
    for release in RELEASES:
        (log_entry,) = lines_for(log_context(release), VOTE)
        recognized = recognise(format_and_parse(release, log_entry))
        assert recognized is not None
        assert recognized.params == {
            "mine": "LOOKING",
            "sid": "3",
            "state": "LOOKING",
            "leader": "3",
            "round": "1",
            "epoch": "1",
            "zxid": "100000000",
        }


def shape(thread: str, location: str, level: str, message: str) -> str:
    """Normalize a log line by masking the values that vary between runs."""
    text = f"{level} [{thread}:{location}] {message.strip()}".replace(
        "/…", "/1.1.1.1:1"
    )
    text = re.sub(r"0x[0-9a-f]+", "0xH", text)
    text = re.sub(r"/\S*/snapshot\.[0-9a-f]+|…/snapshot\.[0-9a-f]+", "SNAPSHOT", text)
    text = re.sub(r"log\.[0-9a-f]+", "LOG", text)
    text = re.sub(r"\[\[[\d, ]+\]\]", "[[SIDS]]", text)
    text = re.sub(r"was (not )?exempt|was …", "was …", text)
    return re.sub(r"\d+|…", "N", text)


def normalized_java_lines(names: list[str]) -> set[str]:
    """Return the normalized form of every line in these Java logs."""

    def lines() -> Iterator[LogLine]:
        for name in names:
            data = (VECTORS_DIR / name).read_bytes()
            text = gzip.decompress(data) if name.endswith(".gz") else data
            yield from read_lines(text.decode().split("\n"))

    return {
        shape(line.thread, line.cls, line.level, line.message)
        for line in lines()
        if line.has_layout
    }


LIFECYCLE_EVENTS: tuple[object, ...] = (
    events.NodeStarted("participant", (1, 2), (), 1, 0, 200, 50, 6, 7),
    events.Recovered(-1, 0, 0, 0, 0, torn=False),
    events.ListenerOpened("client", "127.0.0.1", 40000),
    events.ListenerOpened("election", "/127.0.0.1", 40002),
    events.StateChanged("", "LOOKING", "start"),
    events.ElectionStarted(1, 1, 0, 0),
    VOTE,
    events.NotificationTimedOut(400),
    events.PeerUnreachable(2, "127.0.0.1", 40006, "Connection refused"),
    events.ConnectionYielded(2),
    events.PeerLost(2, "closed"),
    events.ElectionDecided("FOLLOWING", 1, 2, 0, 0, (1, 2), 2, 3, "vote", 9),
    events.StateChanged("LOOKING", "FOLLOWING", "elected"),
    events.PhaseChanged("FOLLOWING", "discovery", 0),
    events.LeaderUnreachable(2, "127.0.0.1", 40005, 1, "refused"),
    events.LeaderDialed(2, "127.0.0.1", 40005),
    events.PhaseChanged("FOLLOWING", "synchronization", 1),
    events.SyncReceived("SNAP", E1, 0),
    events.SyncReceived("DIFF", E1, 0),
    events.SyncReceived("TRUNC", E1, 0),
    events.NewLeaderReceived(1),
    events.SnapshotTaken(E1, 7, 100),
    events.UpToDate(1, 2),
    events.PhaseChanged("FOLLOWING", "broadcast", 1),
    events.SessionOpened(0x1000, 4000, False, "127.0.0.1:5"),
    events.TxnsLogged(E1 + 1, E1 + 1, 1),
    events.LeaderLost(2, "silent", 2896),
    events.StateChanged("FOLLOWING", "LOOKING", "leader-lost"),
    events.StateChanged("LOOKING", "LEADING", "elected"),
    events.PhaseChanged("LEADING", "discovery", 0),
    events.LearnerJoined(2, observer=False, accepted_epoch=1),
    events.SyncPlanned(2, "DIFF", "behind", *SYNC_RANGE_ZXIDS, -1, 4),
    events.SyncPlanned(2, "TRUNC", "ahead", *SYNC_RANGE_ZXIDS, E1, 4),
    events.SyncPlanned(2, "SNAP", "other-epoch", *SYNC_RANGE_ZXIDS, -1, 0),
    events.LeaderEstablished(1, (1, 2), 2, 3),
    events.LearnerLost(2, False, "closed", 2, 2, 3),
    events.LeadershipLost("no-quorum", (1,), 2),
    events.StateChanged("LOOKING", "OBSERVING", "elected"),
    events.PhaseChanged("OBSERVING", "discovery", 0),
    events.LeaderDialed(2, "127.0.0.1", 40005),
    events.UpToDate(1, 2),
    events.LeaderLost(2, "closed", 2896),
)

# Java names these threads by addresses and pools that no event of ours carries.
_THREAD_NAME_PATTERN = re.compile(
    r"\[(?:LearnerHandler-|NIOWorkerThread-|SyncThread:)[^\]]*?:(?=\w+\])"
)


def test_log_wording_matches_real_zookeeper_3_8_logs() -> None:
    java_lines = normalized_java_lines(
        [f"java-3.8.0-{sid}.log.gz" for sid in (1, 2, 3, 4)]
    )
    java_lines = {_THREAD_NAME_PATTERN.sub("[T:", item) for item in java_lines}
    context = LogContext(V3_8, 1, "127.0.0.1:40000", {2: "127.0.0.1:2:3:participant"})
    log_entry = [
        line for event in LIFECYCLE_EVENTS for line in lines_for(context, event)
    ]
    problems = [
        item
        for line in log_entry
        for item in [
            _THREAD_NAME_PATTERN.sub("[T:", shape(*line[:2], line.level, line.message))
        ]
        if item not in java_lines
    ]
    assert len(log_entry) > 60
    # In that run, the leader's log of the truncation was not kept.
    assert problems == [
        "INFO [T:LearnerHandler] Sending TRUNC zxid=NxH for peer sid: N"
    ]


def test_log_wording_matches_the_zookeeper_3_5_sample() -> None:
    """The sample has no timestamps or levels, and mixes three servers."""
    java_lines = {
        entry.removeprefix(" ") for entry in normalized_java_lines(["article.log"])
    }
    context = LogContext(V3_5, 1, "[0:0:0:0:0:0:0:0]:2181")
    context.startup_message = (
        "Created server with tickTime 2000 minSessionTimeout 4000 maxSessionTimeout"
        " 40000 datadir D:\\zookeeper\\data3\\version-2 snapdir"
        " D:\\zookeeper\\data3\\version-2"
    )
    log_entry = {
        shape(line.thread, line.place, "", line.message).removeprefix(" ")
        for event in LIFECYCLE_EVENTS
        for line in lines_for(context, event)
    }
    assert len(java_lines) > 15
    missing_lines = {item for item in java_lines if item not in log_entry}
    assert {item for item in missing_lines if "Snapshotting" not in item} == set()


@pytest.mark.parametrize("release", RELEASES, ids=str)
def test_only_zookeeper_3_4_and_3_5_log_short_class_names(release: Release) -> None:
    name = logger_name(release, "QuorumCnxManager$Listener")
    assert name.startswith("o.a.z.s.q.") == (release >= V3_8)
    assert logger_name(release, "FileTxnLog").endswith("FileTxnLog")


def test_observer_vote_is_logged_as_unsigned_hex() -> None:
    long_min = -(1 << 63)
    vote = events.NotificationReceived(
        4, "LOOKING", 1, long_min, long_min, long_min, 2, 0, "LOOKING"
    )
    for release in RELEASES:
        (log_entry,) = lines_for(log_context(release), vote)
        assert "0x8000000000000000" in log_entry.message
        assert "0x-" not in log_entry.message
        assert recognise(format_and_parse(release, log_entry)) is not None


def test_log_lines_show_a_placeholder_for_unknown_values_and_omit_sigterm() -> None:
    (log_entry,) = lines_for(log_context(V3_8), events.SlowSync(1500))
    assert f"File size is {UNKNOWN} bytes" in log_entry.message
    assert lines_for(log_context(V3_8), events.NodeStopped("SIGTERM", 0)) == []


@pytest.mark.parametrize(
    ("event", "reason"),
    [
        (
            events.LeaderLost(2, "protocol: less than accepted epoch", 9),
            "accepted epoch",
        ),
        (events.LeaderLost(2, "unreachable: TLS: ours-refused", 9), "not trust our"),
        (events.LeaderLost(2, "cannot-truncate", 9), "truncate the log"),
        (events.LeaderUnreachable(2, "h", 1, 1, "SASL: refused"), "rejected our user"),
        (events.LearnerLost(2, False, "unread", 2, 2, 3), "stopped reading"),
        (events.PeerUnreachable(2, "h", 1, "No route to host"), "No route to host"),
        (events.PeerLost(2, "TLS: ours-expired"), "our certificate has expired"),
        (events.PeerRefused("quorum", 2, "", "sid-taken"), "already has this id"),
        (events.PeerRefused("election", -1, "h:1", "protocol: a\nb"), ": a b"),
        (events.TlsRefused("secure client", "h:1", "expired"), "has expired"),
    ],
    ids=str,
)
def test_failure_is_logged_with_its_reason(event: object, reason: str) -> None:
    assert reason in lines_for(log_context(V3_5), event)[0].trace


@pytest.mark.parametrize("enabled", [False, True])
def test_learner_logs_reconfig_is_disabled_only_when_reconfig_is_off(
    *, enabled: bool
) -> None:
    context = log_context(V3_5)
    lines_for(
        context,
        events.NodeStarted("participant", (1, 2), (), 1, 0, 200, 5, 5, 7, enabled),
    )
    messages = [
        line.message for line in lines_for(context, events.NewLeaderReceived(1))
    ]
    assert any("reconfig is disabled" in text for text in messages) is not enabled


def test_every_log_formatter_is_for_a_published_event() -> None:
    assert set(FORMATTERS) <= set(events.EVENTS.values())
