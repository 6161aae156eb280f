"""Checks our codecs byte for byte on logs, snapshots and epochs from Java 3.8.0."""

import shutil
import struct
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from node.shell.files import Files
from node.storage import epochfiles, recovery, snapshot, txnlog
from node.storage.disk import StorageError
from node.storage.txnlog import TxnLog
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire import txn
from node.wire.client import Op
from node.wire.jute import pack, read
from tests.support.txns import pack_entry
from tests.vectors.load import DISK_DIR, conversation

RECORD_TYPES: dict[int, Any] = {
    Op.CREATE: txn.CreateTxn,
    Op.CREATE2: txn.CreateTxn,
    Op.CREATE_CONTAINER: txn.CreateContainerTxn,
    Op.DELETE: txn.DeleteTxn,
    Op.SET_DATA: txn.SetDataTxn,
    Op.SET_ACL: txn.SetACLTxn,
    Op.CREATE_SESSION: txn.CreateSessionTxn,
    Op.CLOSE_SESSION: txn.CloseSessionTxn,
    Op.ERROR: txn.ErrorTxn,
    Op.MULTI: txn.MultiTxn,
    Op.CHECK: txn.CheckVersionTxn,
}
PREALLOCATED_BYTES = 64 << 10  # the recorder's setting
LOGS = sorted(path.name for path in DISK_DIR.glob("log.*"))
SNAPSHOTS = sorted(path.name for path in DISK_DIR.glob("snapshot.*"))


@pytest.fixture
def disk(tmp_path: Path) -> Files:
    """A copy of the data directory that Java wrote."""
    shutil.copytree(DISK_DIR, tmp_path / "version-2")
    return Files(tmp_path / "version-2")


def entries() -> list[tuple[int, bytes]]:
    """Every transaction in Java's logs."""
    return list(TxnLog(Files(DISK_DIR)).read(0))


# --- the transaction log --------------------------------------------------------


def test_javas_log_is_read_to_its_end_and_without_a_gap():
    zxids = [zxid for zxid, _ in entries()]
    first = [zxid for zxid in zxids if zxid >> 32 == 1]
    assert first == list(range(0x100000001, 0x100000001 + len(first)))
    assert zxids[len(first)] == 0x200000001
    assert len(first) > 30


def test_every_transaction_survives_decoding_and_encoding():
    kinds = Counter[int]()
    for zxid, entry in entries():
        header = txn.header_of(entry)
        assert header.zxid == zxid
        record, end = read(RECORD_TYPES[header.type], entry, txn.HEADER_BYTES)
        digest = entry[end:]
        if header.type == Op.ERROR:
            assert digest == b""  # a refused write changes nothing
        else:
            assert txn.DIGEST.unpack(digest)[0] == txn.DIGEST_VERSION
        assert pack_entry(header, pack(record)) + digest == entry
        kinds[header.type] += 1
    assert {Op.CREATE, Op.SET_DATA, Op.DELETE, Op.MULTI, Op.ERROR} <= set(kinds)
    assert {Op.CREATE_SESSION, Op.CLOSE_SESSION, Op.SET_ACL} <= set(kinds)
    assert {Op.CREATE2, Op.CREATE_CONTAINER} <= set(kinds)


def test_multi_operations_survive_decoding_and_encoding():
    multi_entries = [e for _, e in entries() if txn.header_of(e).type == Op.MULTI]
    assert len(multi_entries) == 3
    for entry in multi_entries:
        for kind, record in read(txn.MultiTxn, entry, txn.HEADER_BYTES)[0].operations:
            assert record is not None
            member, end = read(RECORD_TYPES[kind], record, 0)
            assert end == len(record)
            assert pack(member) == record


@pytest.mark.parametrize("name", LOGS)
def test_our_transaction_log_is_byte_identical_to_the_java_one(
    name: str, tmp_path: Path
):
    java_bytes = (DISK_DIR / name).read_bytes()
    epoch = txnlog.first_zxid(name) >> 32
    log = TxnLog(Files(tmp_path), preallocate_bytes=PREALLOCATED_BYTES)
    for zxid, entry in entries():
        if zxid >> 32 == epoch:
            log.append([(zxid, entry)])
            batch = log.take()
            assert batch is not None
            log.write(batch)
    assert [path.name for path in tmp_path.iterdir()] == [name]
    assert (tmp_path / name).read_bytes() == java_bytes


def test_log_file_does_not_depend_on_batching(tmp_path: Path):
    log = TxnLog(Files(tmp_path), preallocate_bytes=PREALLOCATED_BYTES)
    for zxid, entry in entries():
        if zxid >> 32 == 1:
            log.append([(zxid, entry)])
    batch = log.take()
    assert batch is not None
    log.write(batch)
    assert (tmp_path / LOGS[0]).read_bytes() == (DISK_DIR / LOGS[0]).read_bytes()


# --- snapshots ------------------------------------------------------------------


@pytest.mark.parametrize("name", SNAPSHOTS)
def test_our_snapshot_has_the_same_sections_as_java(name: str):
    java_bytes = (DISK_DIR / name).read_bytes()
    tree = snapshot.load_file(java_bytes, name)
    serialized = b"".join(snapshot.file_chunks(tree, 0))
    parts = snapshot_parts(java_bytes)
    assert snapshot_parts(serialized) == parts
    assert len(parts["nodes"]) >= 4
    # Siblings may come in any order (Java's is that of a hash table), so only
    # the part before the nodes is the same byte for byte.
    assert serialized[: parts["head"]] == java_bytes[: parts["head"]]


def test_corrupted_java_snapshot_is_rejected():
    java_bytes = bytearray((DISK_DIR / SNAPSHOTS[0]).read_bytes())
    java_bytes[40] ^= 1
    with pytest.raises(StorageError):
        snapshot.load_file(bytes(java_bytes))


def test_the_tree_of_a_snap_survives_decoding_and_encoding():
    (stream,) = [
        m.data for m in conversation("follower-snap") if m.what == "snapshot stream"
    ]
    reader = snapshot.StreamReader()
    assert reader.feed(stream + b"next packet") == b"next packet"
    serialized = b"".join(snapshot.stream_chunks(reader.tree))
    assert snapshot_parts(snapshot.HEADER + serialized) == snapshot_parts(
        snapshot.HEADER + stream
    )


def test_snapshot_stream_can_be_parsed_byte_by_byte():
    (stream,) = [
        m.data for m in conversation("follower-snap") if m.what == "snapshot stream"
    ]
    reader = snapshot.StreamReader()
    feed_results = [
        reader.feed(stream[offset : offset + 1]) for offset in range(len(stream))
    ]
    assert feed_results[-1] == b""
    assert set(feed_results[:-1]) == {None}


# --- the whole folder -------------------------------------------------------------


def test_our_server_recovers_from_a_java_data_directory(disk: Files):
    result = recovery.recover(disk, disk)
    assert result.last_zxid == entries()[-1][0]
    assert result.snapshot_zxid == int(SNAPSHOTS[-1].partition(".")[2], 16)
    assert result.replayed == len([z for z, _ in entries() if z > result.snapshot_zxid])
    assert not result.torn
    assert result.tree.nodes["/after-the-restart"].data == b"x"
    assert result.tree.nodes["/a"].data == b"three"


def test_java_snapshot_equals_the_replay_of_the_java_log():
    """Replaying the whole log into an empty tree gives Java's snapshot."""
    offset = int(SNAPSHOTS[-1].partition(".")[2], 16)
    java_snapshot = snapshot.load_file((DISK_DIR / SNAPSHOTS[-1]).read_bytes())
    replayed = snapshot.load_file((DISK_DIR / SNAPSHOTS[0]).read_bytes())
    for zxid, entry in entries():
        if zxid <= offset:
            apply(replayed, entry)
    assert _comparable_znodes(replayed) == _comparable_znodes(java_snapshot)


def test_epoch_files_contain_plain_numbers(disk: Files, tmp_path: Path):
    copy = Files(tmp_path / "mine")
    for name in (epochfiles.ACCEPTED, epochfiles.CURRENT):
        epoch = epochfiles.read_epoch(disk, name)
        assert epoch == 2
        epochfiles.save_epoch(copy, name, epoch)
        assert copy.read(name) == (DISK_DIR / name).read_bytes()


# --- a second opinion ---------------------------------------------------------------


def snapshot_parts(data: bytes) -> dict[str, Any]:
    """Split a snapshot into sessions, ACLs and znodes, without using our codecs."""
    offset = len(snapshot.HEADER)
    (count,) = struct.unpack_from(">i", data, offset)
    sessions = {data[offset + 4 + 12 * n : offset + 16 + 12 * n] for n in range(count)}
    offset += 4 + 12 * count
    (count,) = struct.unpack_from(">i", data, offset)
    offset += 4
    acls = set()
    for _ in range(count):
        start = offset
        (entry_count,) = struct.unpack_from(">i", data, offset + 8)
        offset += 12
        for _ in range(entry_count):
            offset = _skip_buffer(data, _skip_buffer(data, offset + 4))
        acls.add(data[start:offset])
    head, nodes = offset, {}
    while (path := data[offset + 4 : _skip_buffer(data, offset)]) != b"/":
        start, offset = offset, _skip_buffer(data, _skip_buffer(data, offset)) + 68
        nodes[path] = data[start:offset]
    return {"sessions": sessions, "acls": acls, "nodes": nodes, "head": head}


def _skip_buffer(data: bytes, offset: int) -> int:
    (length,) = struct.unpack_from(">i", data, offset)
    return offset + 4 + max(int(length), 0)


def _comparable_znodes(tree: Tree) -> dict[str, Any]:
    return {
        path: (node.data, tree.acls.raw.get(node.acl), node.packed_stat())
        for path, node in tree.nodes.items()
    }
