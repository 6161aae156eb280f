"""Bugs in the log, the snapshots and recovery."""

from collections.abc import Iterator

from node.storage import txnlog
from node.storage.store import Store
from node.storage.txnlog import TxnLog
from simulator.bugs.bug import Bugs

BUGS = Bugs()


@BUGS.add("log-ends-at-a-tear", "storage", TxnLog, "read")
def _bug_recovery_stops_at_torn_record(
    self: TxnLog, after: int, up_to: int | None = None
) -> Iterator[tuple[int, bytes]]:
    """Bug: recovery stops at a torn record, ignoring the log files after it."""
    self.torn = False
    for name in txnlog.files_after(self.disk.names(), after):
        for zxid, entry, _ in txnlog._read_records(self.disk, name, self):
            if zxid > after:
                yield zxid, entry
            if up_to is not None and zxid >= up_to:
                return
        if self.torn:
            return


@BUGS.add("snapshot-outlives-trunc", "ZOOKEEPER-1549", Store, "_discard_after")
def _bug_snapshot_outlives_trunc(self: Store, zxid: int) -> None:
    """Bug: a TRUNC truncates the log but keeps a newer snapshot."""
    self.log.truncate(zxid)
