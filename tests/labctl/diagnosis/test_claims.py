"""`read`, `doctor` and `explain` draw no conclusion that their input does not show."""

import json
import re

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.diagnosis.doctor import addresses

ENSEMBLE_CONFIG = """clientPort=2181
tickTime=2000
initLimit=10
syncLimit=5
server.1={own}:2888:3888
server.2=203.0.113.2:2888:3888
server.3=203.0.113.3:2888:3888
"""


def log_line(cls, message, *trace):
    head = f"2024-06-03 12:00:01,000 [myid:] - WARN  [main:{cls}@1] - {message}"
    return "\n".join((head, *trace, ""))


def client_failure_log(exception_text):
    message = "Session 0x0 for server zk/203.0.113.1:2181, unexpected error"
    return log_line("ClientCnxn", message, exception_text)


@pytest.fixture
def sandbox():
    with Sandbox(seed=1) as sandbox:
        yield sandbox


@pytest.fixture
def run(sandbox, tmp_path, monkeypatch):
    def resolve(host):
        return {"this-host": ["127.0.0.1"], "localhost": ["127.0.0.1"]}.get(
            host, [host]
        )

    monkeypatch.setattr(addresses, "addresses_of", resolve)

    def run(verb, text, *options):
        (tmp_path / "input").write_text(text, encoding="utf-8")
        return sandbox.run([verb, str(tmp_path / "input"), *options])

    return run


def candidates(run, log):
    findings = json.loads(run("read", log, "-o", "json").out)["findings"]
    return [row["key"] for finding in findings for row in finding["candidates"]]


@pytest.mark.parametrize(
    ("exception", "causes"),
    [
        ("java.io.IOException: Len error 2500000", ["multi", "watches"]),
        ("SnapDirContentCheckException: x", ["one folder", "swapped"]),
        ("java.io.IOException: Unable to create data directory /d", ["owner", "mount"]),
        ("java.lang.OutOfMemoryError: Java heap space", ["watches", "requests"]),
    ],
)
def test_finding_lists_possible_causes_in_its_advice_not_its_description(
    exception, causes, run
):
    log = log_line(
        "QuorumPeerMain", "Unexpected exception, exiting abnormally", exception
    )
    (finding,) = json.loads(run("read", log, "-o", "json").out)["findings"]
    for cause in causes:
        assert cause in finding["repair"]
        assert cause not in finding["what"]
    assert "Not checked: unusual causes" in run("read", log).out


@pytest.mark.parametrize(
    "exception",
    [
        "java.io.IOException: the driver is on strike",
        "java.net.ConnectException: Invalid argument",
    ],
)
def test_no_cause_is_suggested_for_an_unknown_or_local_failure(exception, run):
    reply = run("read", client_failure_log(exception))
    assert reply.code == 9
    assert exception in reply.out.partition("not understood")[2]
    assert "maybe" not in reply.out


def test_connection_refused_suggests_a_wrong_address_or_port(run):
    log = client_failure_log("java.net.ConnectException: Connection refused")
    assert "the address or port is wrong" in run("read", log).out


def test_unreachable_network_is_not_blamed_on_a_firewall(run):
    log = client_failure_log("java.net.SocketException: Network is unreachable")
    assert candidates(run, log) == ["no-network", "machine-off"]


def test_unresolved_pod_name_suggests_a_missing_service(run):
    for host, first in (("db-2.peers", "service"), ("db2.example.org", "name")):
        log = log_line("QuorumPeer", f"Failed to resolve address: {host}")
        assert candidates(run, log)[0] == first


def test_reason_logged_by_the_server_rules_out_other_candidate_causes(run):
    connection_reset_log = client_failure_log(
        "java.io.IOException: Connection reset by peer"
    )
    refusal = "Too many connections from /203.0.113.7 - max is 10"
    assert candidates(run, connection_reset_log) == [
        "no-quorum",
        "turned-away",
        "proxy",
    ]
    assert candidates(
        run, log_line("NIOServerCnxnFactory", refusal) + connection_reset_log
    ) == ["turned-away"]


def test_exception_is_diagnosed_only_if_its_stack_is_in_zookeeper(run):
    exception = "java.io.IOException: No space left on device"
    for package, code in (("org.apache.zookeeper.server", 0), ("com.example", 9)):
        frame = f"\tat {package}.Store.save(Store.java:1)"
        reply = run("read", log_line("Launcher", "Could not begin", exception, frame))
        assert (reply.code, "the disk is full" in reply.out) == (code, code == 0)


@pytest.mark.parametrize(
    ("own", "folder", "missing"),
    [
        ("0.0.0.0", "data", False),
        ("localhost", "data", False),
        ("this-host", "absent", False),
        ("this-host", "data", True),
    ],
)
def test_missing_myid_is_reported_only_for_a_local_server(
    own, folder, missing, run, tmp_path
):
    (tmp_path / "data").mkdir()
    config = f"dataDir={tmp_path / folder}\n" + ENSEMBLE_CONFIG.format(own=own)
    out = run("doctor", config).out
    assert ("there is no" in out, "did not read: myid" in out) == (
        missing,
        not missing,
    )


def test_summary_mentions_warnings_instead_of_saying_all_is_fine(run):
    for address, expected_verdict in (
        ("0.0.0.0", "! 1 warning"),
        ("203.0.113.1", "✓ No fault"),
    ):
        reply = run("doctor", "dataDir=/srv/zk\n" + ENSEMBLE_CONFIG.format(own=address))
        assert reply.code == 0
        (verdict,) = re.findall(r"(?m)^[✓!✗] .*", reply.out)
        assert verdict.startswith(expected_verdict)


@pytest.mark.parametrize(
    ("command_name", "text", "words"),
    [
        ("doctor", "zk_1   | " + log_line("QuorumPeer", "LOOKING"), "labctl read"),
        ("doctor", "\n", "is empty"),
        ("read", ENSEMBLE_CONFIG.format(own="a"), "labctl doctor"),
        ("read", "services:\n  zk:\n    image: zookeeper\n", "labctl doctor"),
        ("read", "", "is empty"),
    ],
)
def test_wrong_kind_of_input_file_gets_a_single_error(command_name, text, words, run):
    reply = run(command_name, text)
    assert (reply.out, reply.code) == ("", 4 if command_name == "doctor" else 9)
    assert words in reply.err


@pytest.mark.parametrize(
    ("question", "words"),
    [
        ("How do I add a server without downtime?", "Adding and removing servers"),
        ("Can I safely delete the version-2 folder?", "whole database"),
        ("Is it fine to wipe version-2?", "whole database"),
        ("version-2 目录能删吗？", "整个数据库"),
    ],
)
def test_explain_prints_the_relevant_answer_first(question, words, sandbox):
    assert words in "".join(sandbox.run(["explain", question]).out.splitlines()[:3])
