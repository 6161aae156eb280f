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
    pack_entry,
    with_digest,
)
from tests.unit.clients.preparing import OPEN
from tests.unit.tree.past import TreeHistory, full_state

SESSION = 1
PARENTS = [f"/parent{n}" for n in range(5)]
PATHS = tuple(f"{parent}/{n}{'x' * 100}" for parent in PARENTS for n in range(10))


@pytest.fixture
def crowded(monkeypatch: pytest.MonkeyPatch) -> TreeHistory:
    """A leader with a session whose ephemerals' paths exceed jute.maxbuffer."""
    monkeypatch.setattr(limits, "buffer_max", 1024)
    past = TreeHistory()
    past.ask(Op.CREATE_SESSION, INT.pack(4000), SESSION)
    for path in (*PARENTS, *PATHS):
        ephemeral = path in PATHS
        past.ask(Op.CREATE, CreateRequest(path, b"", OPEN, int(ephemeral)), SESSION)
    past.commit()
    return past


def named_in(entry: bytes) -> tuple[str, ...]:
    return read(CloseSessionTxn, entry, HEADER_BYTES)[0].paths


def test_close_session_transaction_stays_within_the_size_limit(
    crowded: TreeHistory,
) -> None:
    entry = crowded.ask(Op.CLOSE_SESSION, b"", SESSION)
    assert len(entry) < 1024 + 50
    assert {path.rpartition("/")[0] for path in named_in(entry)} == set(PARENTS)
    run = Batch.of(PacketType.PROPOSAL, crowded.zxid, entry)
    assert unpack_packets(pack_packets(run))[0] == [run]


def test_close_session_deletes_listed_and_unlisted_ephemerals(
    crowded: TreeHistory,
) -> None:
    before = crowded.zxid
    crowded.ask(Op.CLOSE_SESSION, b"", SESSION)
    changing = crowded.preparer.changing()
    foreseen = digest_after(crowded.tree, changing, crowded.waiting)
    crowded.commit()
    assert crowded.tree.nodes.keys().isdisjoint(PATHS)
    assert crowded.tree.digest.value() == foreseen

    behind = {path: len(crowded.moments) - 1 for path in PATHS}
    disk = crowded.disk(before, lambda part: behind.get(part, crowded.behind(before)))
    assert full_state(recover(disk, disk).tree) == full_state(crowded.tree)


def test_oversized_close_session_from_a_java_log_is_read_and_forwarded(
    crowded: TreeHistory,
) -> None:
    """Java writes such an oversized record, but cannot read it back."""
    before = crowded.zxid
    entry = crowded.ask(Op.CLOSE_SESSION, b"", SESSION)
    crowded.commit()
    encoded = pack_entry(header_of(entry), pack(CloseSessionTxn(PATHS)))
    crowded.log[-1] = crowded.zxid, with_digest(encoded, crowded.tree.digest.value())
    assert len(encoded) > limits.entry_max()
    disk = crowded.disk(before, lambda _part: crowded.behind(before))

    recovered = recover(disk, disk)
    assert full_state(recovered.tree) == full_state(crowded.tree)
    reader = LogReader(disk, disk, share=100)
    entries = reader.read(crowded.zxid, crowded.zxid)
    for _, sent in (recovered.recent[-1], *entries):
        assert sent == with_digest(entry, crowded.tree.digest.value())
        assert digest_in(sent) == crowded.tree.digest.value()
    assert list(TxnLog(disk).read(before)) == crowded.log[-1:]
