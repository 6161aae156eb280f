"""The `Server` class, tested with a stub disk and stub peers."""

import itertools
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.clients.request import Request
from node.config.config import load_config
from node.effects import Note
from node.events.events import SessionExpired, TxnsProposed
from node.requests import EPHEMERALS_PER_SESSION_COST, EXPIRY_BATCH_MAX
from node.server import Server
from node.storage.recovery import Recovery
from node.tree.acl import OPEN_ACL_ID
from node.tree.znodes import CONTAINER_OWNER, Tree, Znode
from node.txn_ranges import BURST_BUDGET, BURST_TXNS_MAX, ProposedRange
from node.wire.client import ACL, CreateRequest, DeleteRequest, Id, Op, SetDataRequest
from node.wire.errors import ProtocolViolation
from node.wire.jute import pack
from node.wire.quorum import Batch, PacketType
from node.wire.txn import Proposal
from node.wire.txn_changes import decode_changes
from node.zxid import COUNTER_MAX, make_zxid

OPEN = ACL(31, Id("world", "anyone"))


class StubDisk:
    """A stub disk that syncs only when the test says so."""

    def __init__(self) -> None:
        self.appended: list[int] = []
        self.synced_zxid = -1
        self.on_durable: list[Callable[[], None]] = []

    def recover(self) -> Recovery:
        return Recovery(Tree(), 0, 0, 0, [], torn=False)

    def epochs(self, last_zxid: int) -> tuple[int, int]:
        return (0, last_zxid)

    def append(self, txns: Iterable[tuple[int, bytes]]) -> None:
        for zxid, entry in txns:
            assert entry
            self.appended.append(zxid)

    def when_durable(self, callback: Callable[[], None]) -> None:
        self.on_durable.append(callback)

    def synced(self) -> None:
        self.synced_zxid = max(self.appended, default=-1)
        on_durable, self.on_durable = self.on_durable, []
        for callback in on_durable:
            callback()

    def snapshot_due(self) -> bool:
        return False

    def __getattr__(self, name: str) -> Callable[..., None]:
        return lambda *_: None


class StubEnvironment:
    """A stub environment that records the server's calls."""

    def __init__(self) -> None:
        self.store: Any = StubDisk()
        self.sent: list[tuple[tuple[int, ...], Sequence[Batch]]] = []
        self.events: list[Any] = []
        self.clock_ms = 0

    def now_ms(self) -> int:
        return self.clock_ms

    def wall_ms(self) -> int:
        return 0

    def send(self, links: tuple[int, ...], runs: Sequence[Batch]) -> None:
        self.sent.append((links, runs))

    def publish(self, published: Note, message_id: str = "") -> str:
        self.events.append(published.event)
        return message_id

    def __getattr__(self, name: str) -> Callable[..., None]:
        return lambda *_, **__: None


@pytest.fixture
def world() -> StubEnvironment:
    return StubEnvironment()


def server_of(world: StubEnvironment, folder: Path, servers: str, sid: int) -> Server:
    (folder / "myid").write_text(f"{sid}\n")
    path = folder / "zoo.cfg"
    path.write_text(
        f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={folder}\n{servers}"
    )
    untyped_env: Any = world
    return Server(load_config(str(path)), untyped_env)


@pytest.fixture
def standalone(world: StubEnvironment, tmp_path: Path) -> Server:
    server = server_of(world, tmp_path, "", 0)
    server.boot()
    server.listening()
    return server


def test_observer_log_is_synced_although_no_ack_waits_for_it(
    world: StubEnvironment, tmp_path: Path
) -> None:
    lines = "".join(f"server.{n}=h:{n}1:{n}2\n" for n in (1, 2))
    server = server_of(world, tmp_path, lines + "server.3=h:31:32:observer\n", 3)
    server.boot()
    entry = b"\0" * 28 + b"\xff\xff\xff\xf6" + b"\0\0\x10\0"
    server.perform([do.Append([Proposal(1, entry)]), do.Fsync()])
    assert world.store.appended == [1]
    assert len(world.store.on_durable) == 1


def test_zxid_counter_overflow_ends_the_leader_role_without_proposing(
    world: StubEnvironment, standalone: Server
) -> None:
    role: Any = standalone.peer.role
    role.agreement.last_zxid = make_zxid(1, COUNTER_MAX - 1)
    for session in (1, 2, 3):
        request = Request(session, 0, Op.CREATE_SESSION, b"\0\0\x10\0", (), None)
        standalone.service.requests.append(request)
    standalone.settle()
    assert world.store.appended == []
    assert standalone.peer.role is not role


def request_sessions(server: Server, *sessions: int) -> None:
    """Queue session creations, and let the server process them."""
    for session in sessions:
        request = Request(session, 0, Op.CREATE_SESSION, b"\0\0\x10\0", (), None)
        server.service.requests.append(request)
    server.settle()


def test_batches_that_share_an_fsync_are_committed_together(
    world: StubEnvironment, standalone: Server
) -> None:
    request_sessions(standalone, 1)
    request_sessions(standalone, 2, 3)
    world.sent.clear()
    world.store.synced()
    commits = [[zxid for zxid, _ in batch.pairs] for _, (batch,) in world.sent]
    assert commits == [world.store.appended]


def test_new_requests_wait_while_two_proposal_batches_are_in_flight(
    world: StubEnvironment, standalone: Server
) -> None:
    request_sessions(standalone, 1)
    request_sessions(standalone, 2, 3)
    request_sessions(standalone, 4)
    request_sessions(standalone, 5, 6)
    assert (len(world.store.appended), len(world.store.on_durable)) == (3, 2)
    world.store.synced()
    standalone.settle()  # its own ack makes a majority: both are applied
    assert (len(world.store.appended), len(world.store.on_durable)) == (6, 1)
    assert set(standalone.service.tree.sessions) == {1, 2, 3}


def test_proposal_batch_is_limited_in_bytes(
    world: StubEnvironment, standalone: Server
) -> None:
    write = Request(1, 1, Op.SET_DATA, bytes(1 << 20), (), None)
    standalone.service.requests.extend([write] * 40)
    for expected_append_count in (16, 32, 32):
        standalone.settle()
        assert len(world.store.appended) == expected_append_count
    world.store.synced()
    standalone.settle()
    assert len(world.store.appended) == 40


def test_queued_requests_are_proposed_before_a_session_is_revalidated(
    world: StubEnvironment, standalone: Server
) -> None:
    """A session's queued writes must be proposed before it resumes elsewhere."""
    request_sessions(standalone, 1)
    request_sessions(standalone, 2)
    request_sessions(standalone, 3)
    standalone.service.revalidations.append((1, 4000))
    assert len(world.store.appended) == 2
    standalone.settle()
    assert len(world.store.appended) == 3


def test_applying_an_uncommitted_tail_cancels_a_running_snapshot(
    world: StubEnvironment, standalone: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise a snapshot could restore a transaction that a TRUNC later removes."""
    callbacks: list[str] = []
    world.store.drop_snapshot = lambda: callbacks.append("dropped")
    entry = b"\0" * 28 + b"\xff\xff\xff\xf6" + b"\0\0\x10\0"
    deliver = standalone.service.deliver

    def recording_deliver(*what: Any) -> Any:
        callbacks.append("delivered")
        return deliver(*what)

    monkeypatch.setattr(standalone.service, "deliver", recording_deliver)
    standalone.perform([do.Deliver([Proposal(1, entry)])])
    assert callbacks == ["delivered"]
    standalone.perform([do.ApplyTail([Proposal(2, entry)])])
    assert callbacks == ["delivered", "dropped", "delivered"]


def tick_until(world: StubEnvironment, server: Server, until_ms: int) -> None:
    while world.clock_ms < until_ms:
        world.clock_ms += 1000
        server.half_tick()


def expired_sessions(world: StubEnvironment) -> list[int]:
    return [
        event.session for event in world.events if isinstance(event, SessionExpired)
    ]


def test_server_stall_is_not_counted_against_sessions(
    world: StubEnvironment, standalone: Server
):
    standalone.half_tick()
    standalone.requests.tracker.add(1, 4000, 0)
    standalone.service.state.local.add(2, 4000, 0)
    world.clock_ms = 60_000
    standalone.requests.tracker.add(
        3, 4000, world.clock_ms
    )  # handled before the late timer
    standalone.half_tick()
    tick_until(world, standalone, 62_000)
    assert expired_sessions(world) == []
    tick_until(world, standalone, 66_000)
    assert sorted(expired_sessions(world)) == [1, 2, 3]


def test_advancing_the_lab_clock_expires_sessions(
    world: StubEnvironment, standalone: Server
):
    standalone.half_tick()
    standalone.requests.tracker.add(1, 4000, 0)
    world.clock_ms = 60_000
    standalone.on_clock_moved()
    assert expired_sessions(world) == [1]


def test_standalone_server_ignores_local_sessions(
    world: StubEnvironment, tmp_path: Path
):
    server = server_of(world, tmp_path, "localSessionsEnabled=true\n", 0)
    assert not server.service.settings.local_sessions


def test_stall_before_the_first_tick_expires_no_session(
    world: StubEnvironment, standalone: Server
) -> None:
    standalone.requests.tracker.add(1, 4000, 0)
    world.clock_ms = 6000
    standalone.half_tick()
    assert not world.store.appended


def test_simultaneous_expirations_are_processed_in_batches(
    world: StubEnvironment, standalone: Server
) -> None:
    count = 2 * EXPIRY_BATCH_MAX + 44
    for session in range(1, count + 1):
        standalone.requests.tracker.add(session, 4000, 0)
    world.clock_ms = 6000
    standalone.on_clock_moved()
    proposed = [0, len(world.store.appended)]
    while world.store.on_durable:
        world.store.synced()
        standalone.settle()  # its own ack makes a majority: the batch is applied
        standalone.settle()
        proposed.append(len(world.store.appended))
    steps = [after - before for before, after in itertools.pairwise(proposed)]
    assert steps == [EXPIRY_BATCH_MAX, EXPIRY_BATCH_MAX, 44, 0]
    expired_ids = [e.session for e in world.events if isinstance(e, SessionExpired)]
    assert expired_ids == [*range(1, count + 1)]
    assert len(standalone.requests.tracker) == 0


def test_expiry_batch_shrinks_for_sessions_with_many_ephemerals(
    world: StubEnvironment, standalone: Server
) -> None:
    for session in range(1, 5):
        standalone.requests.tracker.add(session, 4000, 0)
        for number in range(50 * EPHEMERALS_PER_SESSION_COST):
            node = Znode(b"", OPEN_ACL_ID, session, 1)
            standalone.service.tree.insert(f"/{session}-{number}", node)
    world.clock_ms = 6000
    standalone.on_clock_moved()
    assert len(world.store.appended) == EXPIRY_BATCH_MAX // 51


def test_next_expiry_batch_waits_for_the_previous_one(
    world: StubEnvironment, standalone: Server
) -> None:
    for session in range(1, 3 * EXPIRY_BATCH_MAX):
        standalone.requests.tracker.add(session, 4000, 0)
    world.clock_ms = 6000
    standalone.on_clock_moved()
    for _ in range(4):
        standalone.half_tick()
        assert len(world.store.appended) == EXPIRY_BATCH_MAX
    world.store.synced()
    standalone.settle()
    standalone.settle()
    assert len(world.store.appended) == 2 * EXPIRY_BATCH_MAX
    standalone.requests.stop()
    world.store.synced()
    standalone.settle()
    assert len(world.store.appended) == 2 * EXPIRY_BATCH_MAX, "it leads no more"


def test_empty_containers_are_deleted_only_while_leading(
    world: StubEnvironment, standalone: Server
) -> None:
    tree = standalone.service.tree
    for path in ("/box", "/full", "/busy"):
        container = Znode(b"", OPEN_ACL_ID, CONTAINER_OWNER, 1)
        container.cversion = 1
        tree.insert(path, container)
    tree.insert("/full/child", Znode(b"", OPEN_ACL_ID, 0, 1))
    standalone.settle()
    world.store.synced()
    standalone.settle()
    tracker = standalone.requests.tracker
    tracker.add(7, 100_000, world.clock_ms)
    body = pack(CreateRequest("/busy/child", b"", (OPEN,), 0))
    del world.store.appended[:]
    world.clock_ms = 60_000
    create = Request(7, 1, Op.CREATE, body, (), standalone.service)
    standalone.service.requests.append(create)
    standalone.settle()
    assert len(world.store.appended) == 1
    for _ in range(3):
        standalone.half_tick()
        world.clock_ms += 1000
    assert len(world.store.appended) == 2, "/busy has a child on its way"
    world.store.synced()
    standalone.settle()
    assert "/box" not in tree.nodes
    assert {"/full", "/busy", "/busy/child"} < set(tree.nodes)

    tree.remove("/full/child")
    standalone.perform([do.StopServing("")])
    world.clock_ms = 200_000
    standalone.half_tick()
    assert len(world.store.appended) == 2


def test_purge_runs_even_when_the_server_is_not_leading(
    world: StubEnvironment, tmp_path: Path
) -> None:
    calls: list[int] = []
    world.store.purge = lambda: calls.append(world.clock_ms)
    lines = "".join(f"server.{n}=h:{n}1:{n}2\n" for n in (1, 2))
    server = server_of(world, tmp_path, lines, 1)
    server.half_tick()
    world.clock_ms = 1000
    server.half_tick()
    assert calls == [0, 1000]


class WriteAheadDisk(StubDisk):
    """A stub disk on which the test decides when a received tree is written."""

    def __init__(self) -> None:
        super().__init__()
        self.written: list[Callable[[], None]] = []
        self.drop_count = 0

    def prewrite_tree(
        self,
        _tree: Tree,
        _zxid: int,
        on_progress: Callable[[], None],
        done: Callable[[], None],
    ) -> None:
        on_progress()
        self.written.append(done)

    def drop_snapshot(self) -> None:
        self.drop_count += 1


def test_packets_after_a_snapshot_are_deferred_until_it_is_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    env = StubEnvironment()
    env.store = WriteAheadDisk()
    lines = "".join(f"server.{n}=h:{n}1:{n}2\n" for n in (1, 2))
    server = server_of(env, tmp_path, lines, 1)
    records: list[Any] = []
    monkeypatch.setattr(server, "handle", lambda event, *_: records.append(event))
    tree, packets = Tree(), [Batch.of(PacketType.PROPOSAL, zxid) for zxid in (1, 2, 3)]
    server.tree_received(do.UPSTREAM, 7, tree)
    for packet in packets:
        server.received(do.UPSTREAM, packet)
    server.received(5, packets[0])
    assert records == [on.TreeProgressed(do.UPSTREAM), on.Received(5, packets[0])]
    del records[:]
    (callback,) = env.store.written
    callback()
    received = [on.Received(do.UPSTREAM, packet) for packet in packets]
    assert records == [on.TreeReceived(7), *received]
    assert server.incoming_tree is tree


def test_packets_deferred_during_a_snapshot_are_limited_in_bytes(
    tmp_path: Path, monkeypatch
):
    env = StubEnvironment()
    env.store = WriteAheadDisk()
    lines = "".join(f"server.{n}=h:{n}1:{n}2\n" for n in (1, 2))
    server = server_of(env, tmp_path, lines, 1)
    monkeypatch.setattr(server, "handle", lambda *_: None)
    server.tree_received(do.UPSTREAM, 7, Tree())
    packet = Batch.of(PacketType.PROPOSAL, 8, bytes(1 << 20))
    for _ in range(256):
        server.received(do.UPSTREAM, packet)
    with pytest.raises(ProtocolViolation, match="too many writes"):
        server.received(do.UPSTREAM, packet)


def test_closing_links_cancels_the_incoming_snapshot(
    tmp_path: Path,
) -> None:
    env = StubEnvironment()
    env.store = WriteAheadDisk()
    lines = "".join(f"server.{n}=h:{n}1:{n}2\n" for n in (1, 2))
    server = server_of(env, tmp_path, lines, 1)
    server.tree_received(do.UPSTREAM, 7, Tree())
    server.received(do.UPSTREAM, Batch.of(PacketType.PROPOSAL, 1))
    server.perform([do.CloseLinks()])
    assert (server.incoming_tree, len(server.deferred_packets)) == (None, 0)
    assert env.store.drop_count == 1
    server.perform([do.CloseLinks()])
    assert env.store.drop_count == 1


PRIVATE_ACL = (ACL(31, Id("ip", "10.0.0.1")),)
WRITES = [
    (Op.CREATE, CreateRequest("/open", b"1", (OPEN,), 0), "create /open 1"),
    (Op.CREATE, CreateRequest("/pin", b"1234", PRIVATE_ACL, 0), "create"),
    (Op.SET_DATA, SetDataRequest("/pin", b"4321", -1), "set"),
    (Op.CREATE, CreateRequest("/pin/a", b"1", (OPEN,), 0), "create"),
    (Op.DELETE, DeleteRequest("/pin/a", -1), "delete"),
    (Op.DELETE, DeleteRequest("/pin", -1), "delete /pin"),
    (Op.CREATE, CreateRequest("/pin", b"2", (OPEN,), 0), "create /pin 2"),
]


@pytest.mark.parametrize("lab", ["", "quorumlab.lab=test\n"])
def test_events_include_only_world_readable_writes_and_only_in_a_lab(
    world, tmp_path, lab
):
    server = server_of(world, tmp_path, lab, 0)
    server.boot()
    server.listening()
    request_sessions(server, 1)
    ids = (Id("ip", "10.0.0.1"),)
    for op, record, _ in WRITES:
        server.service.requests.append(Request(1, 1, op, pack(record), ids, None))
    server.settle()
    proposed = [event for event in world.events if isinstance(event, TxnsProposed)]
    expected = tuple(summary for _, _, summary in WRITES) if lab else ()
    assert (proposed[-1].txns, proposed[-1].requests) == (len(WRITES), expected)
    changes = [c for text in proposed[-1].changes for c in decode_changes(text)]
    public = [("/open", "1"), *[("/pin", "")] * 5, ("/pin", "2")]  # never /pin/a
    assert [(change.path, change.data) for change in changes] == (public if lab else [])


def test_changes_of_large_batches_are_recorded_only_within_a_budget():
    proposed = ProposedRange(in_lab=True)
    assert not proposed.reserve_changes(BURST_TXNS_MAX + 1)
    assert sum(50 for _ in range(100) if proposed.reserve_changes(50)) == BURST_BUDGET
    assert proposed.reserve_changes(1)
