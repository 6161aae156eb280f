"""Standalone servers, and an ensemble member started as standalone by mistake."""

from pathlib import Path

import pytest

from tests.e2e.test_backup import UNPRIVILEGED_AUTH, fetch
from tools.harness.ensemble import Ensemble, ours
from tools.harness.kazoos import connected

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


def test_member_started_as_standalone_causes_no_data_loss(
    tmp_path: Path,
) -> None:
    with Ensemble(tmp_path, [ours] * 3) as servers:
        servers.start()
        standalone_server, *others = servers.servers
        standalone_server.stop()
        with connected(others[0].address) as client:
            client.create("/acknowledged")
        full_text = standalone_server.config.read_text()
        lines = full_text.splitlines()
        own_lines = [text for text in lines if not text.startswith("server.")]
        standalone_server.config.write_text("\n".join(own_lines) + "\n")
        for _ in range(3):
            standalone_server.start()
            servers.wait_for(
                lambda: standalone_server.mode() == "standalone", "it serves alone"
            )
            standalone_server.stop()
        standalone_server.config.write_text(full_text)
        for server in others:
            server.stop()
        servers.start()
        for server in servers.servers:
            with connected(server.address) as client:
                assert client.exists("/acknowledged")


def test_restore_can_be_repeated_on_a_standalone_server(tmp_path: Path) -> None:
    settings = {"admin.enableServer": "true", "admin.rateLimiterIntervalInMS": 0}
    with Ensemble(tmp_path, [ours], settings=settings) as servers:
        server = servers.start_alone()
        with connected(server.address) as client:
            client.create("/kept")
        file = fetch(server, UNPRIVILEGED_AUTH).body
        for number in range(2):
            with connected(server.address) as client:
                client.create(f"/lost{number}")
            assert fetch(server, UNPRIVILEGED_AUTH, "restore", file).status == 200
            with connected(server.address) as client:
                assert set(client.get_children("/")) == {"kept", "zookeeper"}
                client.create("/later")
        server.stop()
        servers.start_alone()
        with connected(server.address) as client:
            assert set(client.get_children("/")) == {"kept", "later", "zookeeper"}
