"""Fault commands over HTTP: accepted only in a lab, and never from a web page."""

import asyncio
import json
from collections.abc import Mapping
from typing import Any, cast

import pytest

from node.config.config import Config
from node.effects import Note
from node.faults.commands import CommandHandler, restore
from node.faults.link_faults import LinkFaults
from node.members.members import parse_server
from node.shell.admin_port import AdminPort
from node.shell.http import HttpConnection
from tests.node.faults.wire import FakeTransport

CUT_REQUEST_BODY = b'[{"to": 2, "action": "cut", "id": "x", "for_ms": 60000}]'


class FakeSettings:
    """The subset of Config that the admin port reads."""

    extra: dict[str, str] = {}  # noqa: RUF012 (never written to)
    servers = {1: parse_server("zoo1:1:2")}  # noqa: RUF012

    def number(self, _key: str, default: int) -> int:
        return default

    def flag(self, _key: str, *, default: bool) -> bool:
        return default


class FakeCommands:
    def is_read_only(self, _name: str) -> bool:
        return True

    def run(self, name: str, _: Mapping[str, str]) -> dict[str, str]:
        return {"command": name, "error": f"Unknown command: {name}"}


class Owner:
    def __init__(self, lab: str) -> None:
        self.faults = LinkFaults(lab, 1)
        self.fault_commands: dict[str, CommandHandler] = {}
        if lab:
            self.fault_commands["link-faults"] = self.faults
        self.token = "secret"

    def publish(self, _published: Note) -> None:
        pass


def send_request(
    method: str,
    body: bytes = b"",
    *extra: str,
    lab: str = "lab",
    host: str = "127.0.0.1",
    name: str = "localhost:8080",
) -> tuple[int, bytes, LinkFaults]:
    """Send one request in small pieces; return the status, body and faults."""
    owner, wire = Owner(lab), FakeTransport(host)
    port = AdminPort(cast(Config, FakeSettings()), cast(Any, FakeCommands()), owner)
    lines = [
        f"{method} /commands/quorumlab/link-faults HTTP/1.1",
        f"Host: {name}",
        *extra,
    ]
    lines.append(f"Content-Length: {len(body)}")
    request = "\r\n".join([*lines, "", ""]).encode() + body

    async def send() -> None:
        connection = HttpConnection(port)
        connection.connection_made(wire)
        size = len(request) // 1000 + 1
        for offset in range(0, len(request), size):
            if not wire.closed:
                connection.data_received(request[offset : offset + size])
        connection.connection_lost(None)

    asyncio.run(send())
    head, _, answer = wire.sent.partition(b"\r\n\r\n")
    return int(head.split()[1]), answer, owner.faults


def test_a_link_fault_is_set_and_listed():
    status, body, faults = send_request("POST", CUT_REQUEST_BODY)
    assert status == 200
    assert [fault["id"] for fault in json.loads(body)] == ["x"]
    assert faults.cut(2)
    assert not faults.cut(3)


@pytest.mark.parametrize("method", ["GET", "DELETE"])
def test_fault_list_is_initially_empty(method: str):
    status, body, _ = send_request(method)
    assert (status, json.loads(body)) == (200, [])


def test_invalid_fault_command_gets_a_one_line_400():
    status, body, faults = send_request("POST", b'{"to": 1, "action": "cut"}')
    assert (status, body) == (400, b"there is no other server 1\n")
    assert faults.list_active() == []


@pytest.mark.parametrize("host", ["10.1.2.3", "fe80::1%eth0", "?"])
def test_fault_command_from_a_remote_address_is_forbidden(host: str):
    status, _, faults = send_request("POST", CUT_REQUEST_BODY, host=host)
    assert status == 403
    assert faults.list_active() == []


@pytest.mark.parametrize("host", ["127.0.0.1", "127.8.8.8", "::1"])
def test_fault_commands_are_accepted_from_local_addresses(host: str):
    assert send_request("GET", host=host)[0] == 200


def test_fault_command_with_an_origin_header_is_forbidden():
    status, _, faults = send_request(
        "POST", CUT_REQUEST_BODY, "Origin: http://evil.example"
    )
    assert status == 403
    assert faults.list_active() == []


def test_head_response_has_no_body_even_on_errors():
    assert send_request("HEAD", name="evil.example")[:2] == (421, b"")
    assert send_request("HEAD", host="10.1.2.3")[:2] == (403, b"")
    assert send_request("HEAD")[:2] == (200, b"")


@pytest.mark.parametrize(
    ("name", "status"),
    [
        ("localhost", 200),
        ("LocalHost.:8081", 200),
        ("zoo1:8080", 200),
        ("10.0.0.7:8080", 200),
        ("[::1]:8080", 200),
        ("evil.example:8080", 421),
        ("localhost.evil.example", 421),
        ("127.0.0.1.evil.example", 421),
        ("[evil.example]", 421),
        ("", 421),
    ],
)
def test_host_header_is_validated(name: str, status: int):
    assert send_request("GET", name=name)[0] == status


def test_fault_commands_are_disabled_outside_a_lab():
    status, _, faults = send_request("POST", CUT_REQUEST_BODY, lab="")
    assert status == 405
    assert faults.list_active() == []
    assert b"Unknown command" in send_request("GET", lab="")[1]


def test_oversized_fault_command_is_rejected():
    status, _, faults = send_request("POST", b" " * (70 * 1024))
    assert status == 413
    assert faults.list_active() == []


def test_lab_token_authorizes_a_remote_fault_command() -> None:
    status, _, faults = send_request(
        "POST", CUT_REQUEST_BODY, "X-Quorumlab-Token: secret", host="172.17.0.1"
    )
    assert status == 200
    assert faults.cut(2)


@pytest.mark.parametrize("shown", ["", "Secret", "secret ü"])
def test_wrong_lab_token_is_rejected(shown: str) -> None:
    header = f"X-Quorumlab-Token: {shown}"
    assert send_request("POST", CUT_REQUEST_BODY, header, host="172.17.0.1")[0] in (
        400,
        403,
    )


def test_origin_header_is_forbidden_even_with_the_lab_token() -> None:
    origin, token_header = "Origin: http://evil.example", "X-Quorumlab-Token: secret"
    assert send_request("POST", CUT_REQUEST_BODY, origin, token_header)[0] == 403


def test_faults_are_restored_after_a_restart() -> None:
    async def boot() -> list[str]:
        faults = LinkFaults("lab", 1)
        text = '{"link-faults": [{"to": 2, "action": "cut", "id": "f1>2"}]}'
        restore({"link-faults": faults}, text)
        restore({"link-faults": faults}, "nonsense")
        return [fault["id"] for fault in faults.list_active()]

    assert asyncio.run(boot()) == ["f1>2"]
