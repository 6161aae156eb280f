"""The AdminServer gives its lab the event file, and nobody else."""

import asyncio
from types import SimpleNamespace

import pytest

from node.config.config import read_config
from node.effects import note
from node.events.events import NodeStopped
from node.shell.admin_port import AdminPort
from node.shell.eventlog import EventLog
from node.shell.http import HttpConnection
from tests.node.shell.test_host_headers import FakeTransport

LAB_HEADERS = "Host: localhost\r\nX-Quorumlab-Token: secret"


def exchange(tmp_path, query, headers=LAB_HEADERS):
    """Return what a request has received before and after the node's next event."""
    path = tmp_path / "events.jsonl"
    path.write_bytes(b"one\ntwo\n")
    events = EventLog(str(path), "lab", 1, "boot")
    owner = SimpleNamespace(fault_commands={"tap": None}, token="secret", events=events)
    config = read_config("zoo.cfg", f"dataDir={tmp_path}\nclientPort=2181\n")
    transport = FakeTransport()

    async def run():
        connection = HttpConnection(AdminPort(config, None, owner))
        connection.connection_made(transport)
        request = f"GET /quorumlab/events?{query} HTTP/1.1\r\n{headers}\r\n\r\n"
        connection.data_received(request.encode())
        before = transport.sent
        events.write(note(NodeStopped("SIGTERM", 0)))
        events.close()
        return before, transport.sent

    return asyncio.run(run())


def test_known_events_are_sent_at_once(tmp_path):
    before, _ = exchange(tmp_path, "from=4&size=4")
    assert before.endswith(b"\r\n\r\ntwo\n")


def test_request_at_the_end_gets_the_next_event_before_the_node_can_exit(tmp_path):
    before, after = exchange(tmp_path, "from=8&size=8")
    assert before == b""
    assert b"NodeStopped" in after


@pytest.mark.parametrize(
    ("query", "headers", "status"),
    [
        ("from=0&size=0", "Host: localhost", 403),
        ("from=0&size=0", f"{LAB_HEADERS}\r\nOrigin: http://example.com", 403),
        ("from=0&size=0", LAB_HEADERS.replace("localhost", "example.com"), 421),
        ("from=-1&size=0", LAB_HEADERS, 400),
    ],
)
def test_other_requests_are_refused(tmp_path, query, headers, status):
    _, response = exchange(tmp_path, query, headers)
    assert int(response.split()[1]) == status
