"""`labctl read` on a kazoo log, in the layouts that Python programs choose."""

import json

import pytest

from labctl.base.errors import INCONCLUSIVE
from labctl.core.execution.sandbox import Sandbox

LAYOUTS = [
    "{time} {level} kazoo.client {message}",
    "{level}:kazoo.client:{message}",
    "{time} {level}: {message}",
    "{time} {level} {message}",
    "[{time}] [{level}] {message}",
    "{message}",
]
REFUSES = "Connection dropped: socket connection error: Connection refused"
HANGS_UP = "Connection dropped: socket connection broken"
CONNECTED = ("INFO", "Zookeeper connection established, state: CONNECTED")


def dial(number):
    return "INFO", f"Connecting to zk{number}(192.0.2.{number}):2181, use_ssl: False"


def attempts(*outcomes):
    lines = []
    for number, outcome in enumerate(outcomes, 1):
        lines += [dial(number), ("WARNING", outcome)]
    return lines


LOSES_CONNECTION = [
    dial(3),
    CONNECTED,
    ("WARNING", HANGS_UP),
    ("WARNING", "Transition to CONNECTING"),
    ("INFO", "Zookeeper connection lost"),
]


@pytest.fixture
def read(tmp_path):
    def run(lines, layout=LAYOUTS[2], *options):
        path = tmp_path / "app.log"
        time = "2026-01-05 10:00:00,000"
        texts = [layout.format(time=time, level=a, message=b) for a, b in lines]
        path.write_text("\n".join(texts))
        with Sandbox(seed=1) as sandbox:
            reply = sandbox.run(["read", str(path), "--json", *options])
        return reply.code, json.loads(reply.out)

    return run


def causes(report):
    return [row for finding in report["findings"] for row in finding["candidates"]]


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("start", [[], LOSES_CONNECTION])
def test_two_servers_down_and_one_hanging_up_is_a_lost_majority(read, layout, start):
    code, report = read(start + 3 * attempts(REFUSES, REFUSES, HANGS_UP), layout)
    check = "echo srvr | nc zk3 2181"
    assert causes(report)[0] == {"key": "lost-majority", "command": check}
    assert (code, report["summary"]["unknown"], report["not_understood"]) == (0, 0, [])


@pytest.mark.parametrize(
    ("later", "first_cause"),
    [
        (3 * attempts(REFUSES, REFUSES, REFUSES), ["stopped"]),
        (3 * attempts(HANGS_UP, HANGS_UP, HANGS_UP), ["no-quorum"]),
        (attempts(HANGS_UP), []),  # an election may be under way
        ([*3 * attempts(REFUSES, REFUSES, HANGS_UP), dial(1), CONNECTED], []),
    ],
)
def test_other_failures_are_not_called_a_lost_majority(read, later, first_cause):
    keys = [cause["key"] for cause in causes(read(LOSES_CONNECTION + later)[1])]
    assert keys[:1] == first_cause
    assert "lost-majority" not in keys


def test_a_finding_in_a_barely_understood_log_is_inconclusive_beside_errors(read):
    chatter = 40 * [("INFO", "polling the queue")]
    assert read(chatter + attempts(REFUSES))[0] == 0
    error = ("ERROR", "cannot renew the lease")
    assert read([error, *chatter, *attempts(REFUSES)])[0] == INCONCLUSIVE


def test_a_line_that_is_not_understood_counts_as_unknown(read):
    odd = "Connection dropped: socket connection error: Protocol driver not attached"
    _, report = read(attempts(odd), LAYOUTS[0], "--unknown")
    assert report["not_understood"] == [2]
    assert [line["number"] for line in report["lines"]] == [2]
    assert (report["summary"]["known"], report["summary"]["unknown"]) == (1, 1)
