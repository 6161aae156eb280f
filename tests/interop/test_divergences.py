"""Checks what node/DIVERGENCES.md says about multi, expired sessions and TTL znodes."""

import shutil
import socket
import struct
from contextlib import closing

import pytest

from node.tree.znodes import TTL_OWNER_BASE
from node.wire.client import Op
from tests.interop import normalized_clients, random_requests
from tests.interop.test_rare_operations import (
    EPHEMERAL,
    PERSISTENT,
    create_request,
)
from tests.released.entries import unpack_lab
from tests.vectors import raw
from tools.harness.ensemble import LONG_TIMEOUT_MS, LOOPBACK, Ensemble, ours
from tools.harness.java import java
from tools.harness.kazoos import connected

pytestmark = [pytest.mark.interop, pytest.mark.slow]

# Java's server 255 issues such an id ten minutes after its machine has booted.
SESSION_OF_255 = TTL_OWNER_BASE + (600_000 << 16)


class ScriptedObserver:
    """Observer 3, which forwards requests of any session, at any time."""

    def __init__(self, leader):
        link = socket.create_connection((LOOPBACK, leader.ports.quorum))
        self.line = raw.RecordingConnection(link, "observer")
        self._send("OBSERVERINFO", 0, raw.learner_info(3))
        raw.read_packets_until(self.line, "LEADERINFO")
        self._send("ACKEPOCH", 0, struct.pack(">i", 0))
        if raw.read_packet(self.line).name == "SNAP":
            raw.read_snapshot(self.line)
        self._send("ACK", raw.read_packets_until(self.line, "NEWLEADER").zxid)
        raw.read_packets_until(self.line, "UPTODATE")

    def forward(self, session, op, body):
        """Forward a request, and return the type of its transaction."""
        packet = raw.packet("REQUEST", -1, struct.pack(">qii", session, 1, op) + body)
        no_ids = struct.pack(">i", 0)  # Java cannot check an ACL against a null list
        self.line.send("REQUEST", packet.removesuffix(raw.NULL) + no_ids)
        return self.next_txn_type(session)

    def next_txn_type(self, session):
        while True:
            packet = raw.read_packets_until(self.line, "INFORM", "PING")
            if packet.name == "PING":
                self._send("PING", packet.zxid, b"")
                continue
            txn_session, *_, txn_type = struct.unpack_from(">qiqqi", packet.data)
            if txn_session == session:
                return txn_type

    def close(self):
        self.line.link.close()

    def _send(self, name, zxid, data=None):
        self.line.send(name, raw.packet(name, zxid, data))


def test_create2_in_a_multi_has_no_stat_at_a_java_follower(tmp_path):
    result_types = {}
    with Ensemble(tmp_path, [ours, java, ours]) as servers:
        assert servers.start(1, 3).sid == 3
        servers.start(2)
        for sid in (1, 2, 3):
            create = random_requests.create_request(b"/n%d" % sid)
            server = normalized_clients.Server(servers[sid].ports.client)
            with closing(normalized_clients.Client(server)) as client:
                create2 = create._replace(op=Op.CREATE2)
                client.send(random_requests.multi_request(create2))
                (result_types[sid], _, _), _ = client.receive().body
    assert result_types == {1: Op.CREATE2, 2: Op.CREATE, 3: Op.CREATE2}


@pytest.mark.parametrize("launcher", [ours, java])
@pytest.mark.parametrize(
    ("local_sessions", "txn_type"), [("true", Op.CREATE), ("false", Op.ERROR)]
)
def test_expired_session_writes_only_with_local_sessions(
    launcher, local_sessions, txn_type, tmp_path
):
    session = 3 << 56 | 1
    settings = {"localSessionsEnabled": local_sessions, "syncLimit": 1000}
    with (
        Ensemble(tmp_path, [launcher] * 3, [3], settings) as servers,
        closing(ScriptedObserver(servers.start(1, 2))) as observer,
    ):
        observer.forward(session, Op.CREATE_SESSION, struct.pack(">i", 400))
        assert observer.next_txn_type(session) == Op.CLOSE_SESSION
        with connected(servers.leader().address) as client:
            client.create("/after")  # so the leader has applied the session's end
        persistent = create_request(Op.CREATE, "/late", PERSISTENT)
        assert observer.forward(session, *persistent) == txn_type
        ephemeral = create_request(Op.CREATE, "/lock", EPHEMERAL)
        assert observer.forward(session, *ephemeral) == Op.ERROR


def lock_owners(servers):
    owners = []
    for sid in (1, 2):
        with connected(servers[sid].address) as client:
            client.sync("/")
            stat = client.exists("/lock")
            owners.append(stat.ephemeralOwner if stat else None)
    return owners


@pytest.mark.parametrize(
    "launchers", [[java, ours], [ours, java]], ids=["ours leads", "java leads"]
)
def test_ephemeral_of_server_255_is_the_same_on_both_servers(launchers, tmp_path):
    with (
        Ensemble(tmp_path, [*launchers, ours], [3], {"syncLimit": 1000}) as servers,
        closing(ScriptedObserver(servers.start(1, 2))) as observer,
    ):
        timeout = struct.pack(">i", LONG_TIMEOUT_MS)
        observer.forward(SESSION_OF_255, Op.CREATE_SESSION, timeout)
        observer.forward(SESSION_OF_255, *create_request(Op.CREATE, "/lock", EPHEMERAL))
        assert lock_owners(servers) == [SESSION_OF_255] * 2
        observer.forward(SESSION_OF_255, Op.CLOSE_SESSION, b"")
        assert lock_owners(servers) == [None] * 2


@pytest.mark.parametrize(
    ("launcher", "enabled", "is_kept"),
    [(ours, "false", True), (java, "false", False), (java, "true", True)],
)
def test_only_java_deletes_a_stored_ttl_znode_once_the_setting_is_off(
    launcher, enabled, is_kept, tmp_path
):
    home = unpack_lab("6bcbc3a2", tmp_path / "home")

    def without_cleaner(config):  # the znode has outlived its TTL
        program, *arguments = launcher(config)
        if launcher is java:
            arguments.insert(0, f"-Dznode.container.checkIntervalMs={LONG_TIMEOUT_MS}")
        return [program, *arguments]

    settings = {"extendedTypesEnabled": enabled}
    with Ensemble(tmp_path, [without_cleaner], settings=settings) as servers:
        stored = home / "labs/default/n1/data/version-2"
        shutil.copytree(stored, servers[1].data, dirs_exist_ok=True)
        with connected(servers.start_alone().address) as client:
            assert client.exists("/plain")
            assert bool(client.exists("/short-lived")) == is_kept
