"""Closing a session with very many ephemerals writes a readable transaction."""

import pytest

from node.storage.log_reader import LogReader
from node.storage.recovery import recover
from node.storage.txnlog import TxnLog
from node.tree.forecast import digest_after
from node.wire import limits
from node.wire.client import CreateRequest, Op
from node.wire.jute import INT, pack, read
from node.wire.quorum import Batch, PacketType, pack_packets, unpack_packets
from node.wire.txn import (
    HEADER_BYTES,
    CloseSessionTxn,
    digest_in,
    header_of,
    with_digest,
)
from tests.node.clients.preparing import OPEN
from tests.node.tree.history import TreeHistory, full_state
from tests.support.txns import pack_entry

SESSION = 1
PARENTS = [f"/parent{n}" for n in range(5)]
PATHS = tuple(f"{parent}/{n}{'x' * 100}" for parent in PARENTS for n in range(10))


@pytest.fixture
def large_session(monkeypatch: pytest.MonkeyPatch) -> TreeHistory:
    """A leader with a session whose ephemerals' paths exceed jute.maxbuffer."""
    monkeypatch.setattr(limits, "buffer_max", 1024)
    history = TreeHistory()
    history.ask(Op.CREATE_SESSION, INT.pack(4000), SESSION)
    for path in (*PARENTS, *PATHS):
        ephemeral = path in PATHS
        history.ask(Op.CREATE, CreateRequest(path, b"", OPEN, int(ephemeral)), SESSION)
    history.commit()
    return history


def paths_in(entry: bytes) -> tuple[str, ...]:
    return read(CloseSessionTxn, entry, HEADER_BYTES)[0].paths


def test_close_session_transaction_stays_within_the_size_limit(
    large_session: TreeHistory,
) -> None:
    entry = large_session.ask(Op.CLOSE_SESSION, b"", SESSION)
    assert len(entry) < 1024 + 50
    assert {path.rpartition("/")[0] for path in paths_in(entry)} == set(PARENTS)
    run = Batch.of(PacketType.PROPOSAL, large_session.zxid, entry)
    assert unpack_packets(pack_packets(run))[0] == [run]


def test_close_session_deletes_listed_and_unlisted_ephemerals(
    large_session: TreeHistory,
) -> None:
    before = large_session.zxid
    large_session.ask(Op.CLOSE_SESSION, b"", SESSION)
    pending_paths = large_session.preparer.pending_paths()
    predicted_digest = digest_after(
        large_session.tree, pending_paths, large_session.waiting
    )
    large_session.commit()
    assert large_session.tree.nodes.keys().isdisjoint(PATHS)
    assert large_session.tree.digest.value() == predicted_digest

    final_moments = {path: len(large_session.moments) - 1 for path in PATHS}
    disk = large_session.disk(
        before, lambda part: final_moments.get(part, large_session.index_after(before))
    )
    assert full_state(recover(disk, disk).tree) == full_state(large_session.tree)


def test_oversized_close_session_from_a_java_log_is_read_and_forwarded(
    large_session: TreeHistory,
) -> None:
    """Java logs a closeSession above the size limit, though it cannot read it back."""
    before = large_session.zxid
    entry = large_session.ask(Op.CLOSE_SESSION, b"", SESSION)
    large_session.commit()
    encoded = pack_entry(header_of(entry), pack(CloseSessionTxn(PATHS)))
    large_session.log[-1] = (
        large_session.zxid,
        with_digest(encoded, large_session.tree.digest.value()),
    )
    assert len(encoded) > limits.entry_max()
    disk = large_session.disk(before, lambda _part: large_session.index_after(before))

    recovered = recover(disk, disk)
    assert full_state(recovered.tree) == full_state(large_session.tree)
    reader = LogReader(disk, disk, size_factor=100)
    entries = reader.read(large_session.zxid, large_session.zxid)
    for _, close_entry in (recovered.recent[-1], *entries):
        assert close_entry == with_digest(entry, large_session.tree.digest.value())
        assert digest_in(close_entry) == large_session.tree.digest.value()
    assert list(TxnLog(disk).read(before)) == large_session.log[-1:]
