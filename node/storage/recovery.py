"""Recovery: the newest complete snapshot, then the log after it.

Everything in the log is applied, agreed on or not: whether a tail was committed
is decided by the next leader, which truncates it if it was not.  After
FileTxnSnapLog.restore.
"""

from collections import deque
from typing import NamedTuple

from node.storage.disk import Disk, StorageError
from node.storage.snapshot import read_file, snapshot_names, zxid_in
from node.storage.txnlog import TxnLog, check_files, log_names
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire import limits
from node.wire.jute import MalformedRecord
from node.wire.txn import Proposal, shorten_close_session

SNAPSHOTS_TRIED_MAX = 100


class Recovery(NamedTuple):
    """The state that a server recovered from its disk."""

    tree: Tree
    last_zxid: int  # of snapshot and log together
    snapshot_zxid: int  # -1: there was none
    replayed: int  # transactions taken from the log
    recent: list[Proposal]  # the last of them, oldest first
    torn: bool  # a partial record was dropped
    lost: bool = False  # nothing was found, although a database was expected


def recover(snap_disk: Disk, log_disk: Disk, *, trust_log: bool = False) -> Recovery:
    """Read back snapshot and log; both disks may be the same.

    Raises StorageError when the files cannot be trusted, for example a log without a
    snapshot, unless `trust_log` is set.  An empty log file that a crash left at the
    end is deleted.
    """
    tree, snapshot_zxid = _newest_snapshot(snap_disk)
    logs = log_names(log_disk.names())
    if snapshot_zxid < 0 and logs and not trust_log:
        raise StorageError(
            f"{logs[0]}: no snapshot found, but there are log entries. Something is"
            " broken! (snapshot.trust.empty=true accepts a log that begins with the"
            " first transaction)"
        )
    empty_logs = check_files(log_disk, max(snapshot_zxid, 0))
    if empty_logs is not None:
        log_disk.remove(empty_logs)
    log = TxnLog(log_disk)
    recent: deque[Proposal] = deque()
    replayed = recent_bytes = 0
    recorded_zxid, recorded_digest = tree.digest.recorded
    if 0 < recorded_zxid == snapshot_zxid:  # nothing changed while it was written
        tree.digest.compare(recorded_zxid, recorded_digest)
    for zxid, entry in log.read(max(snapshot_zxid, 0)):
        try:
            apply(tree, entry)
        except MalformedRecord as error:
            raise StorageError(f"log, zxid 0x{zxid:x}: {error}") from error
        if zxid == recorded_zxid:
            tree.digest.compare(zxid, recorded_digest)
        recent.append(Proposal(zxid, shorten_close_session(entry)))
        recent_bytes += len(recent[-1].entry)
        while (
            len(recent) > limits.COMMIT_LOG_COUNT or recent_bytes > limits.WINDOW_BYTES
        ):
            recent_bytes -= len(recent.popleft().entry)
        replayed += 1
    last_zxid = tree.processed_zxid
    return Recovery(tree, last_zxid, snapshot_zxid, replayed, list(recent), log.torn)


def _newest_snapshot(disk: Disk) -> tuple[Tree, int]:
    """Return the newest complete snapshot and its zxid, or a new tree and -1."""
    names = snapshot_names(disk.names())
    for name in names[:SNAPSHOTS_TRIED_MAX]:
        try:
            tree = read_file(disk, name)
        except StorageError:
            continue  # half written when the node died: try an older one
        tree.processed_zxid = zxid_in(name) or 0
        return tree, tree.processed_zxid
    if names:
        raise StorageError(f"{names[0]}: not able to find valid snapshots")
    return Tree(), -1
