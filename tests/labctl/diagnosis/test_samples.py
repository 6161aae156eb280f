"""`doctor` and `read` report only what they checked, using all available evidence."""

from pathlib import Path

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.diagnosis.doctor import addresses

SAMPLES = Path(__file__).with_name("samples")
# By file: the exit code, the expected texts (in this order), and forbidden texts.
EXPECTED_BY_SAMPLE = {
    "pasted-blanks.cfg": (1, ["no-break space", "' 2888' has a blank"], "trims"),
    "pasted-blank.yml": (1, ["yml:3", "no-break space"], "mapping values"),
    "saved-as-unicode.cfg": (1, ["UTF-16", "UTF-8", "1 problem to fix"], "no dataDir"),
    "heap-and-limit.yml": (1, ["heap of 2g", "256m"], "No fault"),
    "nodeport-only.yml": (0, ["headless Service zk-headless", "Not checked"], "fine"),
    "syntax-newer-than-image.yml": (1, ["needs 3.5", "3.4.14"], "No fault"),
    "buried.yml": (0, ["2 voters", "keeps its data"], "fills up"),
    "java-never-starts.log": (
        9,
        ["not understood, line 3: Unrecognized VM"],
        "Look first",
    ),
    "literal-unresolved.log": (0, ["1. a 3.4 client"], "misspelled"),
    "peer-times-out.log": (0, ["not refused", "1. a firewall"], "start it"),
    "sync-times-out.log": (0, ["initLimit ran out", "raise initLimit"], "syncLimit"),
    "connected-too-late.log": (0, ["is up", "took 10 s", "1. a slow name"], "start it"),
    "digest-password.log": (0, ["Mismatched response", "JAAS files"], "keytab"),
    "own-address-as-peer.log": (0, ["loses the leader"], "198.51.100.2"),
    "harmless-warning.log": (0, ["harmless"], "out of range"),
}


@pytest.fixture
def sandbox(monkeypatch):
    monkeypatch.setattr(addresses, "addresses_of", lambda _: ["192.0.2.1"])
    with Sandbox(seed=1) as sandbox:
        yield sandbox


@pytest.mark.parametrize("name", EXPECTED_BY_SAMPLE)
def test_sample_file_gets_the_expected_diagnosis(name, sandbox):
    code, expected, forbidden_text = EXPECTED_BY_SAMPLE[name]
    reply = sandbox.run(
        ["read" if name.endswith(".log") else "doctor", str(SAMPLES / name)]
    )
    assert reply.code == code
    assert forbidden_text not in reply.out.replace(str(SAMPLES), "")
    rest = reply.out
    for words in expected:
        assert words in rest
        rest = rest.partition(words)[2]


def log_line(second, myid, cls, message, exception_text=""):
    head = f"2024-06-03 12:00:{second:02},000 [myid:{myid}] - WARN  [main:{cls}@1]"
    return f"{head} - {message}\n{exception_text}\n"


REFUSED_LINE = log_line(
    1,
    1,
    "QuorumCnxManager",
    "Cannot open channel to 2 at election address /192.0.2.2:3888",
    "java.net.ConnectException: Connection refused",
)
PEER_REACHED_LINE = (
    "Have smaller server identifier, so dropping the connection: (myId:1 --> sid:2)"
)


@pytest.mark.parametrize(
    ("evidence", "removed_cause"),
    [
        (
            log_line(5, 2, "FastLeaderElection", "Notification time out: 400"),
            "not running",
        ),
        (
            log_line(5, 1, "QuorumCnxManager", PEER_REACHED_LINE),
            "no election connection",
        ),
    ],
)
def test_contradicting_log_evidence_rules_out_a_candidate_cause(
    evidence, removed_cause, sandbox, tmp_path
):
    log = tmp_path / "zk.log"
    log.write_text(REFUSED_LINE)
    assert removed_cause in sandbox.run(["read", str(log)]).out
    log.write_text(REFUSED_LINE + evidence)
    assert removed_cause not in sandbox.run(["read", str(log)]).out


def test_unknown_exception_below_a_known_line_is_inconclusive(sandbox, tmp_path):
    log = tmp_path / "zk.log"
    fatal_message = "Unexpected exception, exiting abnormally"
    log.write_text(
        log_line(1, 1, "QuorumPeerMain", fatal_message, "java.lang.Error: odd")
    )
    reply = sandbox.run(["read", str(log)])
    assert reply.code == 9
    assert (
        f"not understood, line 1: {fatal_message} | java.lang.Error: odd" in reply.out
    )


def test_general_advice_is_left_to_verbose_but_not_the_limits_of_the_check(sandbox):
    command = ["doctor", str(SAMPLES / "buried.yml")]
    brief, verbose = sandbox.run(command).out, sandbox.run([*command, "-v"]).out
    assert "purge old snapshots" not in brief
    assert verbose.index("keeps its data") < verbose.index("purge old snapshots")
    assert "Not checked" in brief
    assert "Not checked" in verbose


def test_follower_timeout_is_not_classified_as_expected(sandbox, tmp_path):
    log = tmp_path / "zk.log"
    message = "Unexpected exception causing shutdown while sock still open"
    exception = "java.net.SocketTimeoutException: Read timed out"
    log.write_text(log_line(1, 1, "LearnerHandler", message, exception))
    out = sandbox.run(["read", str(log), "-v"]).out
    assert "0 expected" in out
    assert "silent for longer than syncLimit" in out
    assert "does not rule one out" in out


@pytest.mark.parametrize(
    "exception",
    [
        "java.lang.OutOfMemoryError: unable to create new native thread",
        "java.net.SocketException: Permission denied",
        "java.lang.NoClassDefFoundError: com/example/Plugin",
    ],
)
def test_similar_exception_is_not_given_a_known_cause(exception, sandbox, tmp_path):
    log = tmp_path / "zk.log"
    fatal_message = "Unexpected exception, exiting abnormally"
    log.write_text(log_line(1, 1, "QuorumPeerMain", fatal_message, exception))
    assert sandbox.run(["read", str(log)]).code == 9


def test_host_name_from_a_log_cannot_inject_into_a_suggested_command(sandbox, tmp_path):
    log = tmp_path / "zk.log"
    timed_out_line = REFUSED_LINE.replace("Connection refused", "Connection timed out")
    log.write_text(timed_out_line.replace("/192.0.2.2", "a;id"))
    assert "(check: ping HOST)" in sandbox.run(["read", str(log)]).out
