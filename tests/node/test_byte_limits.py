"""Queues and tables are bounded in bytes, not only by their number of entries."""

import gc
from pathlib import Path
from unittest.mock import Mock

import pytest

from node.broadcast import learner
from node.broadcast.history import History
from node.broadcast.sync import plan_sync
from node.shell.client_port import Client, ClientPort
from node.storage.image import TreeImage
from node.storage.recovery import recover
from node.storage.snapshot import StreamReader, file_chunks, load_file, stream_chunks
from node.tree.acl import acl_bytes
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire import limits
from node.wire.client import (
    ACL,
    MULTI_END,
    MULTI_HEADER,
    DeleteRequest,
    Err,
    Id,
    Op,
    SetDataRequest,
)
from node.wire.errors import ProtocolViolation
from node.wire.quorum import PacketType
from node.wire.txn import Proposal
from tests.node.broadcast.following import LearnerHarness, z
from tests.node.clients.preparing import READ_ONLY_ACL, Leader, err_of
from tests.node.storage.stores import StoreHarness, create, wide_tree
from tools.harness.client_messages import create as create_request
from tools.harness.client_messages import read_request, set_data
from tools.harness.standalone import (
    Standalone,
    connect_request,
    request,
    take_headers,
)

MIB = 1 << 20


def private_acl(number: int, length: int = 27) -> tuple[ACL, ...]:
    return (ACL(31, Id("digest", f"job-{number}:{'x' * length}")),)


def image_chunks(tree: Tree):
    return TreeImage(tree).chunks()


@pytest.mark.parametrize("chunks_of", [stream_chunks, image_chunks])
def test_large_znodes_are_sent_in_small_chunks(chunks_of) -> None:
    sizes = [len(chunk) for chunk in chunks_of(wide_tree(20, MIB // 2))]
    assert sum(sizes) > 10 * MIB
    assert max(sizes) < 2 * MIB


def test_a_large_acl_table_is_sent_in_small_chunks() -> None:
    tree = wide_tree(10, 1)
    for number in range(10):
        acl = acl_bytes(private_acl(number, MIB // 2))
        tree.nodes[f"/w{number}"].acl = tree.acls.number(acl)
    reader = StreamReader()
    for chunk in stream_chunks(tree):
        assert len(chunk) < 2 * MIB
        rest = reader.feed(chunk)
    assert rest == b""
    assert reader.tree.acls.raw == tree.acls.raw


def test_a_learner_that_lacks_too_many_bytes_gets_a_snap() -> None:
    history = History()
    entry = bytes(2 * MIB)
    for zxid in range(1, 301):
        history.committed([Proposal(zxid, entry)])
    assert history.window == (269, 300)
    assert plan_sync(268, history).mode == "SNAP"
    assert len(plan_sync(269, history).missing) == 31


@pytest.mark.parametrize("kind", [PacketType.PROPOSAL, PacketType.INFORM])
def test_learner_gives_up_an_oversized_diff_and_asks_for_a_snap(kind, monkeypatch):
    monkeypatch.setattr(learner, "SYNC_BYTES_MAX", 3 * MIB)
    harness = LearnerHarness(observer=kind == PacketType.INFORM).syncing()
    harness.receive(PacketType.DIFF, z(1, 4))
    for counter in (1, 2, 3):
        harness.receive(kind, z(1, counter), bytes(MIB))
    with pytest.raises(ProtocolViolation, match="too many writes"):
        harness.receive(kind, z(1, 4), bytes(MIB))
    assert harness.history.needs_tree


def test_watches_and_sessions_release_their_memory() -> None:
    import tracemalloc  # PyPy has none, and runs the other tests

    server = Standalone()

    def run_sessions_with_watches(sessions: int, watches: int) -> None:
        for _ in range(sessions):
            conn = server.connect()
            for number in range(watches):
                server.ask(conn, Op.EXISTS, read_request(f"/{number:0100}", watch=True))
            server.ask(conn, Op.CLOSE_SESSION)
            server.service.disconnect(conn)
            server.tracker.remove(conn.session)
        server.service.notes.clear()  # as the server does
        server.service.touched()

    run_sessions_with_watches(1, 1)
    tracemalloc.start()
    try:
        run_sessions_with_watches(sessions=300, watches=0)
        run_sessions_with_watches(sessions=1, watches=3000)
        gc.collect()
        retained_bytes, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak_bytes > MIB
    assert retained_bytes < 64 << 10


def test_recovery_keeps_only_the_commit_window_in_memory(
    tmp_path: Path, monkeypatch
) -> None:
    monkeypatch.setattr(limits, "WINDOW_BYTES", 3 * len(create(1)))
    harness = StoreHarness(tmp_path)
    harness.store.recover()
    harness.append(*range(1, 10))
    harness.store.flush()
    assert [zxid for zxid, _ in recover(harness.disk, harness.logs).recent] == [7, 8, 9]


def create_and_delete(leader: Leader, count: int) -> None:
    for number in range(count):
        leader.create("/job", acl=private_acl(number))
        leader.ask(Op.DELETE, DeleteRequest("/job", -1))


def test_unused_acls_are_dropped_and_used_ones_stay() -> None:
    leader = Leader()
    leader.create("/kept", acl=READ_ONLY_ACL)
    create_and_delete(leader, 3000)
    leader.commit()
    snapshot = b"".join(file_chunks(leader.tree, 0))
    assert len(snapshot) < 50_000
    for tree in (leader.tree, load_file(snapshot)):
        assert tree.acls.entries(tree.nodes["/kept"].acl) == READ_ONLY_ACL


def test_pending_change_keeps_an_acl_evicted_from_the_cache() -> None:
    leader = Leader()
    writable_acl = (ACL(3, Id("world", "anyone")),)
    leader.create("/old", acl=writable_acl)
    leader.ask(Op.DELETE, DeleteRequest("/old", -1))
    leader.commit()
    create_and_delete(leader, 1000)
    leader.create("/new", acl=writable_acl)
    for entry in leader.waiting[:-1]:
        apply(leader.tree, entry)
    assert leader.tree.acls.find(acl_bytes(writable_acl)) is None
    assert err_of(leader.ask(Op.SET_DATA, SetDataRequest("/new", b"", -1))) == Err.OK


MULTI_READ = (
    MULTI_HEADER.pack(Op.GET_DATA, False, -1) + read_request("/big") + MULTI_END
)


@pytest.mark.parametrize(
    ("written", "op", "read"),
    [
        ("/other", Op.GET_DATA, read_request("/big")),
        ("/other", Op.GET_DATA, read_request("/big", watch=True)),
        ("/other", Op.MULTI_READ, MULTI_READ),
        ("/small", Op.GET_DATA, read_request("/small")),
    ],
)
def test_reads_behind_a_write_are_answered_a_few_at_a_time(written, op, read) -> None:
    server = Standalone()
    conn = server.connect()
    large_data = bytes(MIB // 2)
    for path, data in (("/big", large_data), ("/small", b""), ("/other", b"")):
        server.ask(conn, Op.CREATE, create_request(path, data))
    take_headers(conn)
    write = set_data(written, large_data if written == "/small" else b"")
    reads = [request(xid, op, read) for xid in range(2, 202)]
    chunk = b"".join([request(1, Op.SET_DATA, write), *reads])
    reply_codes = []
    for _ in range(200):
        server.service.feed(conn, chunk, 0)
        server.commit()
        assert sum(map(len, conn.out)) < 2 * MIB
        reply_codes += [(xid, err) for xid, _, err in take_headers(conn)]
        conn.unsent_bytes, chunk = 0, b""  # as the port does once it has written
        if not conn.has_backlog:
            break
    assert reply_codes == [(xid, Err.OK) for xid in range(1, 202)]


def test_reading_from_a_client_pauses_while_too_many_bytes_are_uncommitted() -> None:
    server = Standalone()
    port = ClientPort([], Mock(service=server.service, now_ms=int), keepalive=False)
    transport = Mock(get_write_buffer_size=int, is_closing=bool)
    transport.get_extra_info.return_value = None
    client = Client(port)
    client.connection_made(transport)
    client.data_received(connect_request())
    server.commit()
    write = request(1, Op.SET_DATA, set_data("/", bytes(1_000_000)))
    sent = 0
    while client.reading and sent < 100:
        client.data_received(write)
        sent += 1
    assert sent == 34
    port.flush()
    assert not client.reading
    server.commit()
    port.flush()
    assert client.reading
