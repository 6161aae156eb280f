"""Reading and writing snapshot files and streams, including Java's."""

import struct
from zlib import adler32

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.storage.disk import StorageError
from node.storage.seals import END_OF_NODES
from node.storage.snapshot import (
    HEADER,
    StreamReader,
    file_chunks,
    load_file,
    read_file,
    snapshot_names,
    snapshots_newer_than,
    stream_chunks,
)
from node.storage.txnlog import TxnLog
from node.tree.acl import OPEN_ACL, AclTable, acl_bytes
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire.client import ACL, Id, Op
from node.wire.jute import MalformedRecord, pack
from node.wire.txn import CreateTxn, DeleteTxn, SetDataTxn, TxnHeader
from tests.node.storage.stores import wide_tree
from tests.support.java_traffic import LOG, SNAPSHOT
from tests.support.memory_disk import MemoryDisk
from tests.support.txns import pack_entry

OPEN = (ACL(31, Id("world", "anyone")),)
READ_ACL = (ACL(1, Id("world", "anyone")),)


def create(
    zxid: int, path: str, acl: tuple[ACL, ...] = OPEN, *, count: int = -1
) -> bytes:
    record = pack(CreateTxn(path, path.encode(), acl, zxid % 7 == 0, count))
    return pack_entry(TxnHeader(5, 1, zxid, 10, Op.CREATE), record)


def populated_tree(count: int) -> Tree:
    tree = Tree()
    tree.set_config("version=0")
    tree.sessions = {5: 4000, -6: 30000}
    for zxid in range(1, count + 1):
        apply(tree, create(zxid, f"/n{zxid}"))
    apply(tree, create(count + 1, "/deep"))
    apply(tree, create(count + 2, "/deep/er", READ_ACL))
    tree.nodes["/deep"].data = None
    return tree


def assert_same_tree(first: Tree, other: Tree) -> None:
    def full_state(tree: Tree) -> object:
        nodes = {
            path: (
                node.data,
                node.packed_stat(),
                node.cversion,
                node.owner,
                tree.acls.entries(node.acl),
                set(node.children or ()),
            )
            for path, node in tree.nodes.items()
        }
        ephemerals = {session: set(paths) for session, paths in tree.ephemerals.items()}
        return nodes, ephemerals, tree.sessions

    assert full_state(first) == full_state(other)


def test_java_snapshot_equals_the_replay_of_its_log() -> None:
    disk = MemoryDisk()
    disk.write("log.1", 0, LOG)
    tree = Tree()
    for _, entry in TxnLog(disk).read(0):
        apply(tree, entry)

    assert_same_tree(load_file(SNAPSHOT), tree)


def test_snapshot_round_trips() -> None:
    tree = populated_tree(1000)
    chunks = list(file_chunks(tree, tree.processed_zxid))

    assert len(chunks) > 3  # so that others may work in between
    assert_same_tree(load_file(b"".join(chunks)), tree)


def test_snapshot_ends_with_a_checksum_of_its_contents() -> None:
    data = b"".join(file_chunks(populated_tree(1), 3))

    assert data.startswith(b"ZKSN\0\0\0\2" + b"\xff" * 8)
    assert data.endswith(bytes.fromhex("00000001 2f"))
    assert struct.unpack(">q", data[-13:-5])[0] == adler32(data[:-13])


@pytest.mark.parametrize("extra", [(), (20,), (8,), (20, 8)])
def test_trailing_sections_are_optional_but_checksummed(
    extra: tuple[int, ...],
) -> None:
    tree = populated_tree(3)
    tree.digest.enabled = False
    data = b"".join(file_chunks(tree, 5))
    for size in extra:
        data += bytes(size)
        data += struct.pack(">q", adler32(data)) + END_OF_NODES

    assert_same_tree(load_file(data), tree)
    with pytest.raises(StorageError, match="CRC corruption"):
        load_file(data[:-6] + b"\1" + data[-5:])


def test_snapshot_digest_is_verified_after_replay() -> None:
    tree = populated_tree(300)
    chunks = file_chunks(tree, tree.processed_zxid)
    data = next(chunks) + next(chunks)  # the header, and the first nodes
    later_txn = create(400, "/n1/later")
    apply(tree, later_txn)
    read = load_file(data + b"".join(chunks))

    assert read.digest.recorded == (400, tree.digest.value())
    assert read.digest.value() != tree.digest.value()  # without the counter of /n1
    read.digest.compare(399, 7)
    assert read.digest.mismatches == []
    apply(read, later_txn)
    read.digest.compare(*read.digest.recorded)
    assert read.digest.mismatches == []
    read.digest.compare(401, 7)
    assert read.digest.mismatches


def test_a_snapshot_with_any_byte_missing_or_wrong_is_refused() -> None:
    data = b"".join(file_chunks(populated_tree(1), 3))
    checksum_offsets = [
        offset + len(END_OF_NODES)
        for offset in range(len(data))
        if data[offset:].startswith(END_OF_NODES)
    ]
    for size in set(range(len(data))) - set(checksum_offsets[-3:]):
        with pytest.raises(StorageError):
            load_file(data[:size])
    for offset in range(len(data)):
        with pytest.raises(StorageError):
            load_file(data[:offset] + bytes([data[offset] ^ 0x10]) + data[offset + 1 :])


@given(st.integers(1, 40))
def test_snapshot_stream_is_parsed_in_pieces_of_any_size(size: int) -> None:
    tree = populated_tree(20)
    stream = b"".join(stream_chunks(tree)) + b"NEWLEADER"
    reader = StreamReader()
    for offset in range(0, len(stream), size):
        rest = reader.feed(stream[offset : offset + size])
        if rest is not None:
            assert rest + stream[offset + size :] == b"NEWLEADER"
            break
    else:
        pytest.fail("the stream never ended")
    assert_same_tree(reader.tree, tree)


def test_a_stream_without_the_signature_is_malformed() -> None:
    stream = b"".join(stream_chunks(populated_tree(1)))
    with pytest.raises(MalformedRecord, match="missing signature"):
        StreamReader().feed(stream.replace(b"BenWas", b"BobWas"))


@given(st.binary(max_size=200))
def test_random_stream_is_incomplete_or_malformed(data: bytes) -> None:
    reader = StreamReader()
    try:
        rest = reader.feed(data)
    except MalformedRecord:
        return
    assert rest is None  # nothing so short is a whole tree


@pytest.mark.parametrize("count", [b"\xff\xff\xff\xfe", b"\x80\0\0\0"])
def test_negative_count_in_a_stream_is_malformed(count: bytes) -> None:
    with pytest.raises(MalformedRecord):
        StreamReader().feed(count)


def test_znode_without_a_parent_is_malformed() -> None:
    tree = populated_tree(1)
    del tree.nodes["/deep/er"]
    stream = b"".join(stream_chunks(tree)).replace(b"\0\0\0\5/deep", b"\0\0\0\5/d/ep")
    with pytest.raises(MalformedRecord, match="no parent"):
        StreamReader().feed(stream)


def test_acl_number_that_leaves_none_for_new_lists_is_malformed() -> None:
    tree = populated_tree(1)
    tree.nodes["/deep"].acl = (1 << 63) - 1
    with pytest.raises(MalformedRecord, match="ACL number"):
        StreamReader().feed(b"".join(stream_chunks(tree)))
    with pytest.raises(StorageError, match="ACL number"):
        load_file(b"".join(file_chunks(tree, 3)))


def test_fuzzy_snapshot_plus_log_replay_restores_the_tree() -> None:
    """Transactions are applied between chunks; replaying the log repairs the result."""
    tree = populated_tree(600)
    zxid = start_zxid = tree.processed_zxid
    later_txns: list[bytes] = []
    pieces = []
    for piece in file_chunks(tree, start_zxid):
        pieces.append(piece)
        zxid += 4
        owner = (ACL(31, Id("digest", f"u:{zxid}")),)
        count = tree.nodes["/"].cversion
        samples = [
            create(zxid - 3, f"/new{zxid}", owner, count=count + 1),
            pack_entry(
                TxnHeader(5, 1, zxid - 2, 9, Op.DELETE),
                pack(DeleteTxn(f"/n{zxid % 600 + 1}")),
            ),
            create(zxid - 1, f"/n{zxid % 600 + 1}", count=count + 2),
            pack_entry(
                TxnHeader(5, 1, zxid, 9, Op.SET_DATA),
                pack(SetDataTxn(f"/new{zxid}", b"!", 1)),
            ),
        ]
        for entry in samples:
            apply(tree, entry)
        later_txns += samples

    loaded = load_file(b"".join(pieces))
    for entry in later_txns:
        apply(loaded, entry)

    assert len(pieces) > 3
    assert_same_tree(loaded, tree)


def test_concurrently_created_znode_with_a_new_acl_is_left_to_replay() -> None:
    """The snapshot omits such a znode, as Java's replay would not fix its ACL id."""
    tree = populated_tree(600)
    pieces = stream_chunks(tree)
    data = next(pieces)
    own_acl = (ACL(31, Id("digest", "ada:1")),)
    later_txns = [
        create(700, "/deep/hers", own_acl),
        create(701, "/deep/ours", READ_ACL),
    ]
    for entry in later_txns:
        apply(tree, entry)
    reader = StreamReader()
    reader.feed(data + b"".join(pieces))
    assert reader.tree.nodes["/deep"].children == {"/deep/er": None, "/deep/ours": None}
    for entry in later_txns:
        apply(reader.tree, entry)
    assert_same_tree(reader.tree, tree)


def test_znode_with_an_unknown_acl_id_is_kept() -> None:
    tree = populated_tree(1)
    tree.nodes["/deep"].acl = 77
    for _ in range(2):
        tree = load_file(b"".join(file_chunks(tree, 3)))
    assert tree.nodes["/deep"].acl == 77
    assert tree.nodes["/deep"].children


def test_unused_acls_are_dropped_on_load() -> None:
    tree = populated_tree(1)
    for number in range(100):
        tree.acls.number(acl_bytes((ACL(1, Id("ip", f"10.0.0.{number}")),)))
    loaded = load_file(b"".join(file_chunks(tree, 3)))
    assert_same_tree(loaded, tree)
    assert len(loaded.acls.raw) == 2
    new_acl_id = loaded.acls.number(acl_bytes((ACL(1, Id("ip", "10.0.0.7")),)))
    assert new_acl_id == tree.acls.last_id + 1


def test_snapshot_names_are_ordered_by_zxid_newest_first() -> None:
    names = ["snapshot.a", "snapshot.10", "snapshot.x", "log.1", "snapshot.9.tmp"]

    assert snapshot_names(names) == ["snapshot.10", "snapshot.a"]
    assert snapshots_newer_than(names, 0xA) == ["snapshot.10"]


def test_snapshot_header_is_sixteen_bytes() -> None:
    assert len(HEADER) == 16


def test_snapshot_without_a_root_is_rejected() -> None:
    empty_sections = b"\0\0\0\0" * 2 + b"\0\0\0\1/"
    with pytest.raises(MalformedRecord, match="without a root"):
        StreamReader().feed(empty_sections + b"\0\0\0\x0aBenWasHere")
    with pytest.raises(StorageError, match="without a root"):
        load_file(b"ZKSN\0\0\0\2" + b"\xff" * 8 + empty_sections, "snapshot.0")


@pytest.mark.parametrize("piece_bytes", [100, 101, 4096])
def test_snapshot_file_is_read_in_pieces(piece_bytes: int, monkeypatch) -> None:
    """A chunk may end anywhere, and a znode may span several chunks."""
    data = b"".join(file_chunks(wide_tree(30, 500), 0))
    disk = MemoryDisk()
    disk.write("snapshot.0", 0, data)
    monkeypatch.setattr("node.storage.snapshot.CHUNK_BYTES", piece_bytes)
    tree = read_file(disk, "snapshot.0")
    assert b"".join(file_chunks(tree, 0)) == data


def test_a_loaded_tree_keeps_no_acl_number_of_a_new_tree() -> None:
    tree = Tree()
    read_only = tree.acls.raw[1]
    tree.acls = AclTable()
    assert tree.acls.number(OPEN_ACL) == 1
    acls = load_file(b"".join(file_chunks(tree, 0))).acls
    assert acls.raw[acls.number(read_only)] == read_only
