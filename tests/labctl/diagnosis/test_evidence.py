"""`read` and `doctor` handle pasted input, and need evidence for every finding."""

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.diagnosis.doctor import addresses

LEARNER_HANDLER_ERROR = "Unexpected exception causing shutdown while sock still open"
MEMBERS = "server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n"
COMPLETE_CONFIG = (
    "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/srv/zk\nclientPort=2181\n"
)


def log_line(cls, message, *trace, level="WARN"):
    head = f"2024-06-03 12:00:01,000 [myid:1] - {level} [main:{cls}@1] - {message}"
    return "\n".join((head, *trace, ""))


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.setattr(addresses, "addresses_of", lambda _: ["203.0.113.1"])
    with Sandbox(seed=1) as sandbox:

        def run(command_name, text):
            (tmp_path / "input").write_text(text, encoding="utf-8")
            return sandbox.run([command_name, str(tmp_path / "input")])

        yield run


@pytest.mark.parametrize(
    "log",
    [
        log_line("LearnerHandler", LEARNER_HANDLER_ERROR),
        log_line("NIOServerCnxn", "Exception causing close of session 0x0: Kaputt"),
        log_line("NIOServerCnxn", "Unable to read additional data from client, oddly"),
        log_line(
            "LearnerHandler",
            LEARNER_HANDLER_ERROR,
            "java.io.FileNotFoundException: /d (Refusé)",
        ),
        log_line(
            "LearnerHandler",
            LEARNER_HANDLER_ERROR,
            "java.io.IOException: 设备上没有空间",
        ),
        log_line(
            "LearnerHandler",
            LEARNER_HANDLER_ERROR,
            "java.io.EOFException",
            "Caused by: a.BError",
        ),
        log_line(
            "QuorumCnxManager", "Exception when using channel: java.io.IOError: x"
        ),
        log_line("QuorumCnxManager", "Send worker leaving thread, the disk is gone"),
        log_line("QuorumPeer", "Error closing logs", "java.io.IOException: E/A-Fehler"),
        log_line(
            "Learner", "Exception when following the leader", "a.OddError: closed"
        ),
        log_line(
            "NIOServerCnxn", "Processing ruok command from /a", level="INFO"
        ).strip()
        + log_line("Leader", "Something else"),
    ],
)
def test_known_log_message_with_unknown_detail_is_reported_as_unrecognized(log, run):
    reply = run("read", log)
    assert reply.code == 9
    assert "not understood" in reply.out
    assert "expected:" not in reply.out


def test_known_log_message_with_its_usual_exception_is_classed_as_expected(run):
    reply = run(
        "read",
        log_line("LearnerHandler", LEARNER_HANDLER_ERROR, "java.io.EOFException"),
    )
    assert (reply.code, "expected:" in reply.out) == (0, True)


@pytest.mark.parametrize(
    ("log", "expected_text", "absent_text"),
    [
        (
            log_line(
                "StaticHostProvider", "Unable to resolve address: zk.test:21:2181"
            ),
            "two ports",
            "DNS",
        ),
        (
            log_line(
                "NIOServerCnxn", "Close", "java.io.IOException: Len error 1633837924"
            ),
            "does not show the cause",
            "scanner",
        ),
        (
            log_line("FastLeaderElection", "Notification time out: 400", level="INFO"),
            "does not show the cause",
            "suspect",
        ),
        (
            log_line("Leader", "Oh", "java.io.IOException: No space left on device"),
            "never delete",
            "copy all",
        ),
    ],
)
def test_finding_claims_only_what_the_log_line_shows(
    log, expected_text, absent_text, run
):
    out = run("read", log).out
    assert expected_text in out
    assert absent_text not in out


@pytest.mark.parametrize(
    "text",
    [
        "#!/bin/sh\ndocker run -d zookeeper\n",
        "Hello,\nmy server does not start.\nI have set\nclientPort=2181\nAny idea?\n",
        "[mysqld]\nport=3306\nsocket=/run/db.sock\n",
        "broker.id=1\nzookeeper.connect=zk:2181\nlog.dirs=/srv/kafka\n",
    ],
)
def test_doctor_does_not_lint_other_files(text, run):
    reply = run("doctor", text)
    assert (reply.out, reply.code) == ("", 4)
    assert ("as a compose file" if "docker" in text else "name a zoo.cfg") in reply.err


@pytest.mark.parametrize(
    "text",
    [
        MEMBERS,
        "$ cat zoo.cfg\n" + COMPLETE_CONFIG,
        COMPLETE_CONFIG + "server.1=x.x.x.x:2888:3888\nserver.2=x.x.x.x:2888:3888\n",
        "tickTime=2000\n...\n" + MEMBERS,
        "My file:\n```ini\ntickTime=2000\n" + MEMBERS + "```\n",
        COMPLETE_CONFIG.replace("2181", "{{ port }}"),
        COMPLETE_CONFIG.replace("2181", "<%= @port %>"),
        COMPLETE_CONFIG
        + "{% for h in hosts %}\nserver.{{ loop.index }}={{ h }}:2888:3888\n",
        COMPLETE_CONFIG + "server.<id>=<host>:2888:3888\n",
        "ZOO_SERVERS=a:2888:3888,b:2888:3888,c:2888:3888\n",
        "services:\n  zk:\n    image: corp/zookeeper\n    environment:\n"
        "      ZOO_MY_ID: 1\n      ZOO_SERVERS: server.1=zk:2888:3888\n",
    ],
)
def test_excerpts_templates_and_unknown_images_are_inconclusive(text, run):
    reply = run("doctor", text)
    assert reply.code == 9
    assert "✗" not in reply.out
    assert "has no key" not in reply.out


def test_doctor_does_not_mention_other_servers_for_a_single_server(run):
    reply = run("doctor", COMPLETE_CONFIG + "server.1=0.0.0.0:2888:3888\n")
    assert (reply.code, "other servers" in reply.out) == (0, False)
