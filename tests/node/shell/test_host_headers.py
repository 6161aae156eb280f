"""Which Host headers the AdminServer and the metrics port accept.

Kubernetes and compose services, proxies and load balancers use names that zoo.cfg does
not know, but so does a web page that uses DNS rebinding.
"""

import asyncio
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from node.admin.commands import Commands
from node.admin.view import View
from node.config.config import Config, read_config
from node.shell.admin_port import AdminPort
from node.shell.http import HttpConnection, Site
from node.shell.metrics_port import MetricsPort

FOREIGN_HOSTS = (
    "zookeeper:7000",
    "zookeeper.lab.svc.cluster.local:8080",
    "zk.example.com",
)
READ = (
    *("configuration", "connections", "dirs", "dump", "environment", "get_trace_mask"),
    *("hash", "is_read_only", "last_snapshot", "leader", "monitor", "observers"),
    *("quorumlab", "ruok", "server_stats", "stats", "voting_view", "watch_summary"),
    *("watches", "watches_by_path", "zabstate"),
)


class FakeTransport:
    """A fake transport that records the response."""

    def __init__(self) -> None:
        self.sent = b""

    def get_extra_info(self, _name: str) -> tuple[str, int]:
        return "10.1.2.3", 1

    def write(self, data: bytes) -> None:
        self.sent += data

    def close(self) -> None:
        pass

    def abort(self) -> None:
        pass

    def is_closing(self) -> bool:
        return False


def request_status(site: Site, target: str, name: str, method: str = "GET") -> int:
    """Send a request with this Host header; return the status code."""
    transport = FakeTransport()

    async def send() -> None:
        exchange = HttpConnection(site)
        exchange.connection_made(transport)
        text = (
            f"{method} {target} HTTP/1.1\r\nHost: {name}\r\nContent-Length: 0\r\n\r\n"
        )
        exchange.data_received(text.encode())
        exchange.connection_lost(None)

    asyncio.run(send())
    return int(transport.sent.split()[1])


@pytest.fixture
def config(tmp_path: Path) -> Config:
    """The config of a standalone server, which contains no host names."""
    return read_config("zoo.cfg", f"dataDir={tmp_path}\nclientPort=2181\n")


@pytest.fixture
def admin(config: Config) -> AdminPort:
    """An AdminServer whose commands all return the same stub response."""
    node: Any = SimpleNamespace(config=config)
    commands = Commands(View(node))
    commands.run = lambda name, _query: {"command": name}  # type: ignore[assignment,method-assign]
    allowed: Any = SimpleNamespace(answer=lambda *_: (200, "text/plain", b"", {}))
    commands.snapshot = allowed
    owner: Any = SimpleNamespace(fault_commands={}, token="")
    return AdminPort(config, commands, owner)


@pytest.mark.parametrize("name", FOREIGN_HOSTS)
def test_metrics_accept_any_host_header(config: Config, name: str) -> None:
    port = MetricsPort(config, lambda: "znode_count 5.0\n", lambda _note: None)
    assert request_status(port, "/metrics", name) == 200


@pytest.mark.parametrize("name", FOREIGN_HOSTS)
def test_status_commands_accept_any_host_header(admin: AdminPort, name: str) -> None:
    for command in ("", "mntr", "nosuch", *READ):
        assert request_status(admin, f"/commands/{command}", name) == 200


def test_non_status_commands_require_localhost_or_an_ip_as_host_header(
    admin: AdminPort,
) -> None:
    for command in {*admin.commands.names(), "srst", "snap", "icfg"} - {*READ}:
        needs_post = command in ("restore", "shed_connections")
        method = "POST" if needs_post else "GET"
        for target in (f"/commands/{command}", f"/commands//{command}/?a=b"):
            assert request_status(admin, target, "zookeeper:8080", method) == 421, (
                command
            )
            if not needs_post:
                for name in ("localhost:8080", "10.0.0.7", "[::1]:8080"):
                    assert request_status(admin, target, name) == 200, command
    assert request_status(admin, "/commands/ruok", "zookeeper:8080", "POST") == 421
