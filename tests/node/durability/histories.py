"""Builds transaction histories, and recovers them from disk images.

Transaction N of epoch E creates /eE-N, so the tree shows exactly which transactions
were applied.
"""

from functools import cache
from typing import NamedTuple

from node.storage.disk import StorageError
from node.storage.recovery import Recovery, recover
from node.storage.snapshot import file_chunks
from node.storage.txnlog import TxnLog
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire.client import ACL, Id, Op
from node.wire.jute import pack
from node.wire.txn import CreateTxn, TxnHeader
from node.zxid import counter_of, epoch_of
from tests.node.durability.power import DiskImage, PowerCutDisk
from tests.support.txns import pack_entry

OPEN = (ACL(31, Id("world", "anyone")),)
EMPTY_SNAPSHOT = b"".join(file_chunks(Tree(), 0))


@cache
def entry(zxid: int, size: int = 20) -> bytes:
    """Return a create transaction with this zxid and data size."""
    path = f"/e{epoch_of(zxid)}-{counter_of(zxid)}"
    record = pack(CreateTxn(path, bytes([zxid % 251]) * size, OPEN, False, -1))
    return pack_entry(TxnHeader(5, 1, zxid, 10, Op.CREATE), record)


def tree_of(zxids: list[int]) -> Tree:
    """Return the tree that results from these transactions."""
    tree = Tree()
    for zxid in zxids:
        apply(tree, entry(zxid))
    return tree


def snapshot_of(zxids: list[int]) -> bytes:
    """Return a snapshot of the tree that results from these transactions."""
    return b"".join(file_chunks(tree_of(zxids), 0))


def write_log(disk: PowerCutDisk, zxids: list[int], size: int = 20) -> None:
    """Log transactions in one batch."""
    log = TxnLog(disk, preallocate_bytes=0)
    for zxid in zxids:
        log.append([(zxid, entry(zxid, size))])
    batch = log.take()
    if batch is not None:
        log.write(batch)


class RecoveryOutcome(NamedTuple):
    """The outcome of recovering a disk image: its zxids, or an error."""

    zxids: tuple[int, ...]
    refused: str = ""


def recover_image(image: DiskImage) -> RecoveryOutcome:
    """Recover a disk image, and assert that the tree matches its last zxid."""
    disk = PowerCutDisk(image)
    try:
        recovery = recover(disk, disk)
    except StorageError as error:
        assert any(name in str(error) for name in image), f"no file named: {error}"
        return RecoveryOutcome((), str(error))
    return RecoveryOutcome(zxids_in(recovery))


def zxids_in(recovery: Recovery) -> tuple[int, ...]:
    """Return the zxids that were applied to a recovered tree."""
    seen = []
    for path in recovery.tree.nodes:
        if path.startswith("/e"):
            epoch, _, counter = path[2:].partition("-")
            seen.append(int(epoch) << 32 | int(counter))
    zxids = tuple(sorted(seen))
    last = max(zxids, default=recovery.last_zxid)
    assert recovery.last_zxid == last, "it claims more, or less, than its tree holds"
    return zxids
