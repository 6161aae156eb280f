"""A session keeps its order, and gets only its own replies, wherever it reconnects."""

from itertools import product

import pytest

from node.wire.client import (
    MULTI_END,
    MULTI_HEADER,
    Err,
    Op,
    password_of,
    unpack_connect_response,
)
from node.wire.jute import INT
from simulator.network import Channel, ConnectionClosed, FrameDecoder
from simulator.world import Scenario
from tests.simulator.fast_mode import FastHost, FastWorld
from tools.harness.client_messages import create, read_request, set_data
from tools.harness.standalone import connect_request, request

pytestmark = pytest.mark.sim
STALL_MS = 300
SHORT_WAIT_MS = 40
UPGRADE_SETTINGS = {
    "localSessionsEnabled": "true",
    "localSessionsUpgradingEnabled": "true",
}
ROLES = ("leader", "follower", "observer")
RELAYED_ROLES = ("leader", "master", "other master", "observer", "sibling", "cousin")
ROLE_MOVES = [
    *((False, old, new) for old, new in product(ROLES, ROLES)),
    (False, "follower", "other follower"),
    (False, "observer", "other observer"),
    *((True, "observer", new) for new in RELAYED_ROLES),
    *((True, old, "observer") for old in RELAYED_ROLES[:3]),
]


class RawClient:
    """A raw client connection; like kazoo, it numbers its xids from 1."""

    def __init__(self, host: FastHost, session: int = 0) -> None:
        self.host = host
        self.frames = FrameDecoder()
        self.replies: list[bytes] = []
        self.closed = False
        self.xid = 0
        reply_channel = Channel(host.world.network, (host.sid, -1), self._on_received)
        self.conn = host.accept("10.0.0.1:1", reply_channel)
        self._send(connect_request(session=session, password=password_of(session)))
        host.world.run(SHORT_WAIT_MS)

    def _send(self, data: bytes) -> None:
        self.host.run(self.host.incarnation, self.host.feed, self.conn, data)

    def _on_received(self, item: bytes | ConnectionClosed) -> None:
        if isinstance(item, ConnectionClosed):
            self.closed = True
        else:
            self.replies += self.frames.feed(item)

    def send_request(self, op: int, body: bytes) -> None:
        self.xid += 1
        self._send(request(self.xid, op, body))

    @property
    def session(self) -> int:
        return unpack_connect_response(self.replies[0]).session

    @property
    def errors(self) -> list[int]:
        return [INT.unpack_from(reply, 12)[0] for reply in self.replies[1:]]


def ensemble(*, relaying=False, settings=None) -> tuple[FastWorld, dict[str, FastHost]]:
    """Return a serving ensemble and its servers by role."""
    world = FastWorld(1, Scenario(3, 3 if relaying else 2, 1000, relaying=relaying))
    for host in world.hosts.values():
        host.config.extra.update(settings or {})
    world.boot_all()
    while not world.converged():
        world.run(200)
    leader = world.leader()
    followers = [world.hosts[sid] for sid in (1, 2, 3) if sid != leader.sid]
    observers = [host for sid, host in world.hosts.items() if sid > 3]
    if not relaying:
        names = ("leader", "follower", "other follower", "observer", "other observer")
        return world, dict(zip(names, (leader, *followers, *observers), strict=True))
    observer, other_observer, sibling = observers
    master, other = (
        world.hosts[host.server.peer.upstream_sid]
        for host in (observer, other_observer)
    )
    assert {master, other} == set(followers)
    assert sibling.server.peer.upstream_sid == master.sid
    hosts = leader, master, other, observer, sibling, other_observer
    return world, dict(zip(RELAYED_ROLES, hosts, strict=True))


def stall_commits(world: FastWorld) -> None:
    for host in world.hosts.values():
        host.stall_disk(STALL_MS)


@pytest.mark.parametrize(("relaying", "old_role", "new_role"), ROLE_MOVES)
def test_resumed_session_waits_for_its_uncommitted_write(relaying, old_role, new_role):
    world, hosts = ensemble(relaying=relaying)
    old = RawClient(hosts[old_role])
    stall_commits(world)
    old.send_request(Op.CREATE, create("/lock", flags=1))
    world.run(SHORT_WAIT_MS)

    new = RawClient(hosts[new_role], old.session)
    assert new.session == old.session, "the handshake does not wait for the commit"
    new.send_request(Op.CREATE, create("/lock", flags=1))
    world.run(3 * STALL_MS)
    assert new.errors == [Err.NODE_EXISTS]

    stall_commits(world)
    new.send_request(Op.CREATE, create("/note"))
    world.run(SHORT_WAIT_MS)
    new_client = RawClient(hosts[old_role], old.session)
    new_client.send_request(Op.EXISTS, read_request("/note"))
    world.run(3 * STALL_MS)
    assert new_client.errors == [Err.OK]


@pytest.mark.parametrize("old_path", ["/old", "/new"])
@pytest.mark.parametrize(
    ("relaying", "old_role", "new_role"),
    [
        (relaying, old, new)
        for relaying, old, new in ROLE_MOVES
        if old not in ("leader", new) and (old, new) != ("master", "observer")
    ],
)
def test_write_that_arrives_after_the_move_is_refused(
    relaying, old_role, new_role, old_path
):
    world, hosts = ensemble(relaying=relaying)
    host = hosts[old_role]
    old = RawClient(host)
    uplink = [(host.sid, host.server.peer.upstream_sid)]
    world.network.cut_links(uplink)
    old.send_request(Op.CREATE, create(old_path))
    new = RawClient(hosts[new_role], old.session)
    new.send_request(Op.CREATE, create("/new"))
    world.run(SHORT_WAIT_MS)
    world.network.restore_links(uplink)
    world.run(STALL_MS)

    assert new.errors == [Err.OK]
    assert old.errors == [], "it must not get the reply to the new connection's write"
    assert old.closed
    assert "/old" not in hosts["leader"].server.service.tree.nodes


@pytest.mark.parametrize("role", ROLES)
def test_session_that_returns_to_its_server_stays_connected(role):
    world, hosts = ensemble()
    first = RawClient(hosts[role])
    RawClient(hosts["other follower"], first.session)
    new_client = RawClient(hosts[role], first.session)
    new_client.send_request(Op.CREATE, create("/back"))
    world.run(STALL_MS)
    assert (new_client.closed, new_client.errors) == (False, [Err.OK])


@pytest.mark.parametrize("role", ROLES)
def test_resumed_local_session_waits_for_all_its_writes(role):
    world, hosts = ensemble(settings=UPGRADE_SETTINGS)
    world.checker.agreed_history.model.local_sessions = True
    old = RawClient(hosts[role])
    stall_commits(world)
    for number in range(4):  # more batches than the leader proposes at once
        old.send_request(Op.CREATE, create(f"/n{number}"))
        world.run(10)
    new = RawClient(hosts[role], old.session)
    new.send_request(Op.EXISTS, read_request("/n3"))
    world.run(3 * STALL_MS)
    assert new.errors == [Err.OK]


@pytest.mark.parametrize("role", ROLES)
def test_write_just_before_a_session_upgrade_succeeds(role):
    world, hosts = ensemble(settings=UPGRADE_SETTINGS)
    world.checker.agreed_history.model.local_sessions = True
    client = RawClient(hosts[role])
    client.send_request(Op.CREATE, create("/plain"))
    client.send_request(Op.CREATE, create("/ephemeral", flags=1))
    world.run(STALL_MS)
    assert client.errors == [Err.OK, Err.OK]


@pytest.mark.parametrize("role", ROLES)
@pytest.mark.parametrize("operations", [0, 1])
def test_moved_session_that_sends_a_multi_is_disconnected(role, operations):
    """Regression test for ZOOKEEPER-2886."""
    world, hosts = ensemble()
    old = RawClient(hosts[role])
    RawClient(hosts["other follower"], old.session)
    operation = MULTI_HEADER.pack(Op.SET_DATA, 0, -1) + set_data("/")
    old.send_request(Op.MULTI, operation * operations + MULTI_END)
    world.run(STALL_MS)
    assert (old.closed, old.errors) == (True, [])
