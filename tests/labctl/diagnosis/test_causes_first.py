"""`read` reports the root cause first, with its address, in any log layout."""

import json
from contextlib import nullcontext
from datetime import UTC, datetime
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import CATALOG, text
from labctl.diagnosis.logs.findings import find
from labctl.diagnosis.logs.layout import read_lines
from labctl.diagnosis.logs.rare_templates import templates
from labctl.diagnosis.logs.report import LineFilter, LogReport, read_files

CLIENT_LOGS = dict(
    case.split("\n", 1)
    for case in (Path(__file__).parent / "unconnected.txt")
    .read_text("utf-8")
    .split("\n== ")[1:]
)
START_S = 1707639600
SESSION_LINE = (
    "2024-02-11 16:40:00 o.a.z.ClientCnxn [INFO] Session establishment complete on"
    " server zk/192.0.2.1:2181, sessionid = 0x1001, negotiated timeout = 20000"
)
CLIENT_NOISE = next(iter(CLIENT_LOGS.values()))


@pytest.fixture
def read(tmp_path, capsys):
    def run(*logs, unsure=False):
        paths = [tmp_path / f"{n}.log" for n in range(len(logs))]
        for path, log in zip(paths, logs, strict=True):
            path.write_text(log + "\n", encoding="utf-8")
        log_entries = read_files([*map(str, paths)])
        for lang in ("zh", "en"):
            with pytest.raises(LabError, match="not sure") if unsure else nullcontext():
                Console(lang).render(LogReport(log_entries, LineFilter()))
        return find(log_entries), capsys.readouterr().out

    return run


@pytest.mark.parametrize("case", CLIENT_LOGS)
def test_a_client_that_never_connected_is_one_finding(case, read):
    _, reason, address = case.split(", ")
    findings, output = read(CLIENT_LOGS[case], unsure=reason == "timeout")
    assert [finding.key for finding in findings if finding.key != "sasl-skipped"] == [
        f"client-{reason}"
    ]
    assert (
        address in text(findings[0].what, "en").partition("never got a connection")[2]
    )
    assert [item for item in ("carried out", "repeat", "locks") if item in output] == []


def test_each_failing_client_gets_a_separate_finding(read):
    findings, _ = read(CLIENT_NOISE, SESSION_LINE, CLIENT_NOISE.replace("2181", "2182"))
    assert [Path(finding.who).name for finding in findings] == ["0.log", "2.log"]


def test_client_that_had_a_session_is_diagnosed_as_unable_to_reconnect(read):
    assert read(f"{CLIENT_NOISE}\n{SESSION_LINE}")[0] == []
    _, output = read(f"{SESSION_LINE.replace('16:40', '16:00')}\n{CLIENT_NOISE}")
    assert "cannot reconnect" in output
    assert "never got" not in output


def test_connection_error_of_another_program_is_not_attributed_to_zookeeper(read):
    other = "2024-02-11 16:41:00 c.m.Pool [ERROR] Could not connect to db:3306"
    with pytest.raises(LabError, match="not sure"):  # so there is no finding
        read(f"{SESSION_LINE}\n{other}\njava.net.ConnectException: refused")


def as_json(time_s, level, logger, message, trace):
    iso_time = datetime.fromtimestamp(time_s, UTC).strftime("%Y-%m-%dT%H:%M:%S.250Z")
    kind, _, reason = trace.partition(": ")
    *words, last = message.split(" ")
    return {
        "ecs": {
            "@timestamp": iso_time,
            "log.level": level,
            "log.logger": logger,
            "message": message,
            "error.type": kind,
            "error.message": reason,
        },
        "ecs-nested": {
            "log": {"level": level, "logger": logger},
            "@timestamp": iso_time,
            "message": message,
            "error": {"stack_trace": trace},
        },
        "log4j2": {
            "instant": {"epochSecond": time_s, "nanoOfSecond": 250_000_000},
            "level": level,
            "loggerName": logger,
            "message": message,
            "thrown": {"name": kind, "message": reason},
        },
        "logback": {
            "timestamp": time_s * 1000 + 250,
            "level": level,
            "loggerName": logger,
            "message": " ".join([*words, "{}"]),
            "arguments": [last],
            "throwable": {"className": kind, "message": reason},
        },
        "gcp": {
            "timestampSeconds": time_s,
            "timestampNanos": 250_000_000,
            "severity": level.replace("WARN", "WARNING"),
            "_logger": logger,
            "message": f"{message} {trace}",
        },
        "gelf": {
            "version": "1.1",
            "timestamp": time_s + 0.25,
            "level": {"INFO": 6, "WARN": 4, "ERROR": 3}[level],
            "_logger": logger,
            "short_message": message,
            "full_message": trace,
        },
    }


def lines_by_layout(second, level, cls, message, trace=""):
    """Return one event formatted in each log layout."""
    time_s = START_S + second
    timestamp = datetime.fromtimestamp(time_s, UTC).strftime("%Y-%m-%d %H:%M:%S.250")
    logger = f"org.apache.zookeeper.server.{cls}"
    records = as_json(time_s, level, logger, message, trace)
    plain = (
        f"{timestamp} [myid:1] - {level} [main:{cls}@1] - {message}\n{trace}".strip()
    )
    texts = {name: json.dumps(record) for name, record in records.items()}
    texts |= {f"pod-{name}": f"[pod/zk-0/zk] {item}" for name, item in texts.items()}
    for prefix in ("", "zk-1  | ", "<<web#7>> ", "app[zk.1]: ", f"{time_s} eu/prod ~ "):
        texts[f"plain {prefix[:5]}"] = prefix + plain.replace("\n", f"\n{prefix}")
    return texts | {
        "log4j2-indented": json.dumps(records["log4j2"], indent=2),
        "kafka": f"[{timestamp}] {level} {message} ({logger})\n{trace}",
        "unknown": f"~{level}~ {timestamp} ~~ {message}\n{trace}",
        "no level": f"@ {timestamp} @ {message}\n{trace}",
    }


def log(layout, *events):
    return "\n".join(lines_by_layout(*event)[layout] for event in events)


EACH_LAYOUT = pytest.mark.parametrize("layout", lines_by_layout(0, "INFO", "", ""))
REFUSAL_LINE = (
    9,
    "WARN",
    "NIOServerCnxn",
    "Close of session 0x0",
    "java.io.IOException: ZooKeeperServer not running",
)
FSYNC_MESSAGE = (
    "fsync-ing the write ahead log in SyncThread:1 took 8012ms which will adversely"
    " effect operation latency."
)
PAUSE_MESSAGE = (
    "Detected pause in JVM or host machine (eg GC): pause of approximately 9000 ms"
)
ROOT_CAUSES = {
    "disk-slow": ("WARN", "FileTxnLog", FSYNC_MESSAGE),
    "long-pause": ("INFO", "JvmPauseMonitor", PAUSE_MESSAGE),
    "no-space": (
        "WARN",
        "Learner",
        "Exception when following the leader",
        "java.io.IOException: No space left on device",
    ),
    "peer-down": (
        "WARN",
        "QuorumCnxManager",
        "Cannot open channel to 2 at election address b/192.0.2.2:3888",
        "java.net.ConnectException: Connection refused",
    ),
    "backslash": (
        "ERROR",
        "QuorumPeerMain",
        "Invalid config, exiting abnormally",
        r"java.lang.IllegalArgumentException: E:zkdata1\myid file is missing",
    ),
}


@EACH_LAYOUT
def test_root_cause_finding_is_listed_before_its_consequence(layout, read):
    for key, event in ROOT_CAUSES.items():
        findings, output = read(log(layout, (1, *event), REFUSAL_LINE))
        assert [finding.key for finding in findings] == [key, "not-serving"]
        assert findings[1].after.key == key
        assert findings[1].at_ms - findings[0].at_ms == 8000
        assert findings[0].at_ms % 1000 == 250
        assert "Look first at" in output


def test_root_cause_is_found_at_the_end_of_a_long_stack_trace(read):
    trace = "java.io.IOException: x" + "\n\tat a.B.c(B.java:1)" * 90
    trace += "\nCaused by: java.io.IOException: No space left on device"
    event = (0, "ERROR", "QuorumPeer", "Unable to load database on disk", trace)
    for layout in ("kafka", "gelf"):
        assert [entry.key for entry in read(log(layout, event))[0]] == ["no-space"]


def test_old_disk_stall_is_not_linked_to_a_later_failure(read):
    findings, _ = read(log("kafka", (-3600, *ROOT_CAUSES["disk-slow"]), REFUSAL_LINE))
    assert [finding.after for finding in findings] == [None, None]


@EACH_LAYOUT
def test_single_log_line_yields_a_finding_with_the_client_address(layout, read):
    refusal = (
        "Refusing session request for client /192.0.2.7:42470 as it has seen zxid 0x134"
        " our last zxid is 0x3b client must try another server"
    )
    rejection_message = "Too many connections from /192.0.2.7 - max is 60"
    for key, *event in (
        ("client-ahead", "INFO", "ZooKeeperServer", refusal),
        ("too-many", "WARN", "NIOServerCnxnFactory", rejection_message),
    ):
        (finding,), output = read(log(layout, (0, *event)))
        assert (finding.key, finding.act) == (key, True)
        assert "192.0.2.7" in text(finding.what, "en")
    assert "in the bitnami image: ZOO_MAX_CLIENT_CNXNS=" in output


def old_close_event(second):
    client = f"client /192.0.2.7:{4000 + second} (no session established for client)"
    return second, "INFO", "NIOServerCnxn", f"Closed socket connection for {client}"


def new_close_event(second):
    exception = (
        "EndOfStreamException: Unable to read additional data from client, it probably"
        f" closed the socket: address = /192.0.2.7:{4000 + second}, session = 0x0"
    )
    return second, "WARN", "NIOServerCnxn", "Unexpected exception", exception


@EACH_LAYOUT
def test_periodic_connections_without_a_session_are_a_health_probe(layout, read):
    for close, seconds in (
        (old_close_event, (0, 10, 20)),
        (new_close_event, (0, 3, 10, 13, 20, 23)),
    ):
        (finding,), _ = read(log(layout, *map(close, seconds)))
        assert "192.0.2.7 connects every 10 s" in text(finding.what, "en")
        assert not finding.act


def test_rejected_client_is_not_mistaken_for_a_health_probe(read):
    events = [
        item
        for n in (0, 10, 20)
        for item in ((n, *REFUSAL_LINE[1:]), old_close_event(n))
    ]
    assert [entry.key for entry in read(log("kafka", *events))[0]] == ["not-serving"]


def log_line(cls, message, level="WARN", myid=1):
    return (
        f"2024-02-11 09:00:00,100 [myid:{myid}] - {level} [main:{cls}@1] - {message}\n"
    )


STANDALONE_LINE = log_line(
    "QuorumPeerMain", "Either no config or no quorum defined in config"
)


def test_a_healthy_start_needs_no_action(read):
    findings, output = read(
        "zookeeper 09:00:00.01 WARN  ==> You have set the environment variable"
        " ALLOW_ANONYMOUS_LOGIN=yes.\n"
        + STANDALONE_LINE
        + log_line("ZooKeeperServer", "|_|  (_)", "INFO")
        + log_line("ContextHandler", "Empty contextPath")
        + log_line("ClientCnxn", "An exception was thrown while closing send thread")
        + "java.nio.channels.ClosedChannelException\n"
    )
    assert [finding.key for finding in findings] == ["image-anonymous"]
    assert "(100.0 %)" in output
    assert "2 expected, 0 to act on" in output


def test_duplicate_myid_is_reported_only_for_ensemble_members(read):
    member = log_line("QuorumPeer", "LOOKING", "INFO")
    broker_line = "kafka_1 | " + log_line("KafkaServer", "started", "INFO", myid="")
    assert read(f"zk | {member}{broker_line}")[0] == []
    assert read(f"zk | {member}", broker_line)[0] == []
    assert read(f"a | {STANDALONE_LINE}b | {STANDALONE_LINE}")[0] == []
    assert read(f"a | {member}b | {member}")[0][0].key == "one-myid"


def test_unresolved_peer_that_joins_later_is_not_reported(read):
    log = log_line("QuorumPeer", "Failed to resolve address: b.zk") + log_line(
        "QuorumCnxManager", "Cannot open channel to 2 at election address b.zk:3888"
    )
    join_line = log_line(
        "LearnerHandler", "Follower sid: 2 : info : b.zk:2888:3888", "INFO"
    )
    assert read(log)[0][0].key == "name-unknown"
    assert read(log + join_line)[0] == []


@pytest.mark.parametrize(
    "failure",
    [
        log_line("ConnectionState", "Authentication failed", "ERROR"),
        log_line("ZooKeeperClient", "[ZooKeeperClient] Auth failed.", "ERROR"),
    ],
)
def test_a_client_that_goes_on_without_sasl_keeps_its_session(failure, read):
    sasl_message = "SASL configuration failed. Will continue connection to Zookeeper"
    sasl_message += " server without SASL"
    assert "1 to act on" in read(failure)[1]
    findings, output = read(log_line("ClientCnxn", sasl_message) + failure)
    assert [finding.key for finding in findings] == ["sasl-skipped"]
    assert "0 to act on" in output


@pytest.mark.parametrize(
    ("log", "words"),
    [
        ("Command [dub path /var/lib/zookeeper/log writable] FAILED !", "chown -R"),
        (
            "Command [dub ensure ZOOKEEPER_SERVER_ID] FAILED !",
            "set ZOOKEEPER_SERVER_ID",
        ),
        ("java.net.BindException: Cannot assign requested address", "wrong myid"),
        (CLIENT_NOISE, "a connection attempt failed"),
        ("Opening socket connection to server ::1/::1:2181", "(::1/::1:2181)"),
        (
            log_line(
                "ZooKeeperServer",
                "Expiring session 0x1, timeout of 9ms exceeded",
                "INFO",
            )
            + log_line("QuorumPeer", "LOOKING", "INFO"),
            "LOOKING | the log does not say",
        ),
        (
            log_line("QuorumPeerConfig", "Reading configuration from: /etc/kafka/z")
            + "java.io.IOException: No space left on device",
            "ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL=24",
        ),
    ],
)
def test_container_log_error_gets_container_specific_advice(log, words, read):
    assert words in read(log)[1]


def server_line(cls, message, level="WARN"):
    return f"2026-01-05 10:00:00,100 [myid:1] - {level} [main:{cls}@1] - {message}"


def test_a_connection_from_the_own_id_explains_a_lonely_election(read):
    warning = server_line(
        "QuorumCnxManager",
        "We got a connection request from a server with our own ID."
        " This should be either a configuration error, or a bug.",
    )
    timeout = server_line("FastLeaderElection", "Notification time out: 400", "INFO")
    (cause, effect), output = read(f"{timeout}\n{warning}\n{warning}")
    assert (cause.line, effect.key, effect.after) == (2, "no-majority", cause)
    assert "same myid" in text(cause.repair, "en")
    assert "points back at this host" in text(cause.repair, "en")
    assert "not show the cause" not in " ".join(output.split())


def test_every_message_that_needs_action_is_a_finding(tmp_path):
    path = tmp_path / "zookeeper.log"
    has_finding = {}
    for cls, message, theme in templates():
        if f"act.{theme}" in CATALOG:
            line = server_line(cls, message.replace("<>", "1"))
            path.write_text(line, encoding="utf-8")
            (entry,) = read_files([str(path)])
            if entry.verdict.kind == "act":
                has_finding[message] = [it.line for it in find([entry])] == [1]
    assert len(has_finding) > 50
    assert [message for message, found in has_finding.items() if not found] == []


def test_interleaved_stack_traces_stay_with_their_containers():
    warning = server_line("Learner", "Exception when following the leader")
    log = [
        f"zoo1-1  | {warning}",
        f"zoo2-1  | {warning}",
        "zoo1-1  | java.io.EOFException",
        "zoo2-1  | java.net.SocketException",
        "zoo3-1  | java.io.IOException",
        "zoo1-1  | Caused by: one",
    ]
    assert [(line.source, line.more) for line in read_lines(log)] == [
        ("zoo1-1", ("java.io.EOFException", "Caused by: one")),
        ("zoo2-1", ("java.net.SocketException",)),
        ("zoo3-1", ()),
    ]


@pytest.mark.parametrize(
    ("error", "words"),
    [
        ("IllegalArgumentException: serverid null is not a number", "an empty value"),
        ("IllegalArgumentException: serverid  is not a number", "an empty value"),
        ('NumberFormatException: For input string: ""', "an empty value"),
        ('NumberFormatException: For input string: "null"', "null is given"),
    ],
)
def test_an_empty_value_in_a_log_is_called_empty(error, words, read):
    line = server_line("QuorumPeerMain", "Invalid config, exiting abnormally", "ERROR")
    (finding,), _ = read(f"{line}\njava.lang.{error}")
    assert words in text(finding.what, "en")
