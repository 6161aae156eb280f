"""`labctl read` understands every line that our own image logs."""

import io
import os
import subprocess
import sys
import textwrap
from typing import get_type_hints

import pytest

from labctl.diagnosis.logs.explain import explain_log
from labctl.diagnosis.logs.findings import find
from labctl.diagnosis.logs.layout import read_lines
from labctl.diagnosis.logs.merge import attribute_lines, merge_logs
from labctl.diagnosis.logs.report import _unclear_entries
from node.config.config import read_config
from node.effects import note
from node.events import events, login_events
from node.image.__main__ import prepare
from node.shell.zklog import ZkLog, log_configuration, log_context
from node.wording import failures
from node.wording.line import V3_5, LogContext
from node.wording.say import FORMATTERS
from tools.harness.ensemble import ROOT
from tools.harness.standalone import SETTINGS, Standalone

PEER_RETURNS = events.NotificationReceived(2, "LOOKING", 1, 2, 0, 1, 2, 0, "LOOKING")
SYSTEM_ERRORS = [
    *("Name or service not known", "Temporary failure in name resolution"),
    *("No address associated with hostname", "Name does not resolve", "Try again"),
    *("No route to host", "Network is unreachable"),
    *("Connection refused", "Connection timed out"),
]
TLS = [*failures._TLS_ERROR_TEXTS]
SASL = [*failures._SASL_TEXTS]
HANDSHAKES = [*(f"TLS: {why}" for why in TLS), *(f"SASL: {why}" for why in SASL)]
ENDINGS = ["closed", "reset", "silent", "protocol: unexpected packet type 99"]
REASONS = {
    events.PeerUnreachable: [*SYSTEM_ERRORS, *HANDSHAKES],
    events.LeaderUnreachable: [*SYSTEM_ERRORS, *HANDSHAKES],
    events.PeerLost: [*ENDINGS, "replaced", "unread"],
    events.PeerRefused: ["silent", "sid-taken", ENDINGS[-1]],
    events.LeaderLost: [
        *(*ENDINGS, "refused", "cannot-truncate"),
        *(f"unreachable: {why}" for why in [*SYSTEM_ERRORS, *HANDSHAKES]),
    ],
    events.LearnerLost: [*ENDINGS, "replaced", "sid-taken", "unread", "late-write"],
    events.TlsRefused: TLS,
    login_events.PeerLoginRefused: SASL,
    events.LeadershipLost: [
        "no-quorum",
        "no-epoch-quorum",
        "no-newleader-quorum",
        "no-epoch-left",
        "outvoted",
    ],
    events.NodeStopped: ["SIGTERM", "disk: [Errno 28] No space left on device"],
    events.PortUnavailable: [
        "Address already in use",
        "Cannot assign requested address",
    ],
    events.ConfigUnwritten: [
        "Permission denied",
        "Read-only file system",
        "Device or resource busy",
    ],
    events.AdminUnavailable: ["Address already in use"],
    events.SessionRefused: [
        "too-many-connections",
        "not-read-only",
        "saw-newer-zxid",
        "expired",
    ],
    events.ClientLost: ["", "too-large"],
    login_events.ClientLoginRefused: ["wrong-password", "not-logged-in"],
}
TEXTS = {
    "state": ["LOOKING"],
    "new": ["LOOKING", "FOLLOWING", "LEADING", "OBSERVING"],
    "my_state": ["LOOKING"],
    "mode": ["DIFF", "TRUNC", "SNAP"],
    "port_of": ["client", "election", "quorum"],
    "scheme": ["digest", "sasl"],
    "host": ["zoo2"],
    "address": ["172.18.0.3:40000"],
    "client": ["172.18.0.3:40000"],
}


def sample_events(kind):
    """Yield an event of this type, and a variant for each other value of a field."""
    choices = {}
    for name, hint in get_type_hints(kind).items():
        texts = REASONS.get(kind, [""]) if name == "why" else TEXTS.get(name, ["x"])
        choices[name] = {int: [2], float: [2.0], bool: [False, True], str: texts}.get(
            hint, [()]
        )
    first = kind(**{name: values[0] for name, values in choices.items()})
    yield first
    for name, values in choices.items():
        yield from (first._replace(**{name: value}) for value in values[1:])


def log_of(*published):
    out = io.StringIO()
    log = ZkLog(LogContext(V3_5, 1, "0.0.0.0:2181"), out)
    for event in published:
        log.note(note(event))
    return out.getvalue()


def read(log):
    return explain_log(
        merge_logs([attribute_lines(read_lines(log.splitlines()))], ["log"])
    )


def not_understood(log):
    entries = read(log)
    unclear = _unclear_entries(entries, find(entries))
    return [e.line.text for e in entries if not e.key or any(e is u for u in unclear)]


@pytest.mark.parametrize("kind", FORMATTERS, ids=lambda kind: kind.__name__)
def test_the_lines_of_every_event_are_understood(kind):
    logs = [
        log_of(event, *later)
        for event in sample_events(kind)
        for later in ((), [PEER_RETURNS])
    ]
    assert sorted({line for log in logs for line in not_understood(log)}) == []


@pytest.mark.parametrize("kind", FORMATTERS, ids=lambda kind: kind.__name__)
def test_attempts_from_new_ports_add_no_problem(kind):
    for event in sample_events(kind):
        log = log_of(event)
        attempts = [log.replace(":40000", f":{port}") for port in range(40000, 40005)]
        assert len(find(read("".join(attempts)))) == len(find(read(log * 5))), log


@pytest.mark.parametrize("host", ["127.0.0.1", "::1"])
def test_limit_per_address_is_logged_without_the_port(host):
    server = Standalone(SETTINGS._replace(max_client_cnxns=1))
    for port in range(5000, 5004):
        server.service.connect(f"{host}:{port}", 0)
    log = log_of(*server.service.notes)
    assert log.count(f"Too many connections from /{host} - max is 1\n") == 3
    (finding,) = find(read(log))
    assert (finding.key, finding.params["host"]) == ("too-many", host)


def test_total_limit_is_not_blamed_on_one_address(tmp_path):
    text = f"dataDir={tmp_path.as_posix()}\nclientPort=2181\nmaxCnxns=2\n"
    server = Standalone(SETTINGS._replace(max_cnxns=2))
    for number in range(1, 6):
        server.service.connect(f"192.0.2.{number}:5000", 0)
    out = io.StringIO()
    log = ZkLog(log_context(read_config("/conf/zoo.cfg", text)), out)
    for refusal in server.service.notes:
        log.note(note(refusal))
    assert out.getvalue().count("Too many connections max allowed is 2\n") == 3
    (finding,) = find(read(out.getvalue()))
    assert (finding.key, finding.params["most"]) == ("too-many-in-all", "2")


def test_read_finds_why_our_server_refuses_clients():
    server = Standalone(SETTINGS._replace(max_client_cnxns=1))
    server.connect(last_zxid_seen=0x500000021)
    for _ in range(3):
        server.service.connect("127.0.0.1:5000", 0)
    ahead, *_, too_many = server.service.notes
    assert "seen zxid 0x500000021 our last zxid is 0x0 " in log_of(ahead)
    assert "max is 1" in log_of(too_many)
    for refusal, cause in ((ahead, "client-ahead"), (too_many, "too-many")):
        assert cause in repr(find(read(log_of(*[refusal] * 5))))


FOLDERS = ("ZOO_CONF_DIR", "ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR")
SERVERS = "server.1=0.0.0.0:2888:3888 server.2=zoo2:2888:3888"


@pytest.mark.system(in_quick=["ZOOKEEPER_SERVERS"])
@pytest.mark.parametrize(
    "variables",
    [
        {"ZOOKEEPER_SERVERS": "a:2888:3888;b:2888:3888"},
        {"ZOO_SERVERS": "a:2888:3888,b:2888:3888"},
        {"ZOO_SERVERS": SERVERS},
        {"ZOO_SERVERS": SERVERS, "ZOO_MY_ID": "7"},
        {"ZOO_PORT": "x"},
        {"ZOO_TICK_TIME": "soon"},
        {"ZOO_CFG_EXTRA": "electionAlg=1"},
        {"ZOO_CFG_EXTRA": r"ssl.keyStore.location=C:\users\key.jks"},
    ],
    ids=" ".join,
)
@pytest.mark.skipif(os.name == "nt", reason="the image is Linux")
def test_a_refusal_to_start_is_reported_as_the_cause(variables, tmp_path):
    start = "import node.image.__main__ as m; m._drop_root = lambda *_: None; m.main()"
    process = subprocess.run(
        [sys.executable, "-c", start],
        env={**os.environ, **dict.fromkeys(FOLDERS, str(tmp_path)), **variables},
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == 2
    assert not_understood(process.stderr) == []
    assert not_understood(textwrap.indent(process.stderr, "zoo1-1  | ")) == []
    (finding,) = find(read(process.stderr))
    assert finding.act
    assert process.stderr.rstrip().endswith(finding.params.get("text", ""))


def test_the_entry_points_notes_are_understood_and_are_no_findings(tmp_path, capsys):
    variables = dict.fromkeys(FOLDERS, tmp_path.as_posix())
    variables |= dict.fromkeys(
        (
            "ZOO_LOG_DIR",
            "ZOO_HEAP_SIZE",
            "ZOO_TIKC_TIME",
            "ZOOKEEPER_TICK_TIME",
            "ZOO_CONF_FILE",
        ),
        "1",
    )
    variables |= {
        "ZOO_SERVERS": f"{SERVERS};2181",
        "JVMFLAGS": "-Xmx1g",
        "ZOO_PORT": "2182",
    }
    prepare(variables, "zoo2")
    (tmp_path / "zoo.cfg").write_text(f"dataDir={tmp_path.as_posix()}\n")
    prepare(variables, "zoo2")
    log = capsys.readouterr().err
    assert len(log.splitlines()) == 12
    assert not_understood(log) == []
    assert [finding.key for finding in find(read(log)) if finding.act] == []


@pytest.mark.parametrize(
    "line",
    [
        "snapCuont=1",
        "autopurge.snapRetainCount=1",
        "tickTime=1",
        "db.autocreate=x",
        "snapCount=5 ",
    ],
)
def test_warnings_about_the_configuration_are_understood(line, tmp_path):
    text = f"dataDir={tmp_path.as_posix()}\nclientPort=2181\ntickTime=2000\n{line}\n"
    config = read_config("/conf/zoo.cfg", text)
    out = io.StringIO()
    log_configuration(config, ZkLog(log_context(config), out))
    assert not_understood(out.getvalue()) == []
    assert not any(finding.act for finding in find(read(out.getvalue())))


def test_a_containers_undated_lines_stay_with_its_own_dated_ones():
    dated = (
        "2026-01-01 10:{}:00,000 [myid:{}] - INFO  [main:QuorumPeer@1] - LOOKING".format
    )
    lines = [
        *("a_1 | first of a", f"a_1 | {dated(10, 1)}", f"a_1 | {dated(40, 1)}"),
        *("b_1 | first of b", f"b_1 | {dated(20, 2)}", f"a_1 | {dated(50, 1)}"),
        "b_1 | last of b",
    ]
    order = [entry.line.number for entry in read("\n".join(lines))]
    assert order == [1, 2, 4, 5, 7, 3, 6]
