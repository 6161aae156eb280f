"""`labctl read` does not repeat a password that a server wrote into its own log."""

import json
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.diagnosis.logs.report import LineFilter, LogReport, read_files

PASSWORD = "hunter2"
START = "2026-02-11 08:20:10,101 [myid:1] - {} [main:{}@98] - "
INFO = START.format("INFO ", "Environment")
ERROR = START.format("ERROR", "QuorumPeerMain")
ARGUMENT = f"-Dzookeeper.ssl.keyStore.password={PASSWORD}"


def json_line(message: str, **fields: str) -> str:
    return json.dumps({"level": "ERROR", "logger": "a.B", "message": message, **fields})


LOGS = {
    "JVM argument": f"{INFO}Server environment:jvm.args=-Xmx1g {ARGUMENT} -server",
    "unknown error": f"{ERROR}Cannot use {ARGUMENT}",
    "no layout": f"+ exec java {ARGUMENT} QuorumPeerMain failed",
    "start script": f"==> Starting with ZOO_SERVER_PASSWORDS={PASSWORD}",
    "stack trace": f"{ERROR}Unexpected\njava.lang.IllegalStateException: {ARGUMENT}",
    "captured value": f"{ERROR}Invalid config, exiting abnormally\n"
    f'java.lang.NumberFormatException: For input string: "1secret={PASSWORD}"',
    "word inside the key": f"{ERROR}Cannot use -Dfs.s3a.secret.key={PASSWORD}",
    "colon": f"{INFO}zookeeper.db.password: {PASSWORD}",
    "set to": f"{INFO}adminPassword set to {PASSWORD}",
    "class after the message": f"[2026-02-11 08:20:10,101] WARN {ARGUMENT} (a.B)",
    "JSON": json_line(ARGUMENT),
    "JSON escape": json_line(ARGUMENT).replace("=", r"\u003d"),
    "JSON field": json_line("Cannot start", password=PASSWORD),
}


def report_of(folder: Path, log: str) -> LogReport:
    path = folder / "zookeeper.log"
    path.write_text(log + "\n", encoding="utf-8")
    return LogReport(read_files([str(path)]), LineFilter())


@pytest.mark.parametrize("name", LOGS)
def test_password_is_masked_in_text_and_json(tmp_path, capsys, name):
    report = report_of(tmp_path, LOGS[name])
    report.show(Console("en"))
    document = json.dumps(report.document(Console("en")), default=list)
    output = capsys.readouterr().out + document
    assert PASSWORD not in output
    assert "***" in output


def test_masked_line_keeps_its_key_and_layout(tmp_path):
    (entry,) = report_of(tmp_path, LOGS["class after the message"]).entries
    assert entry.line.message == "-Dzookeeper.ssl.keyStore.password=***"
    assert (entry.line.level, entry.line.cls) == ("WARN", "B")


@pytest.mark.parametrize(
    "message",
    [
        "No password found for user: admin",
        "Cannot read the password: No such file",
        "Reading secret from /run/secrets/store",
        "-Dzookeeper.ssl.protocol=TLSv1.2 -Xmx1g",
    ],
)
def test_line_without_a_secret_value_is_unchanged(tmp_path, message):
    (entry,) = report_of(tmp_path, ERROR + message).entries
    assert (entry.line.message, entry.line.raw) == (message, ERROR + message)
