"""Checks the replies that clients got against ZooKeeper's guarantees."""

from bisect import bisect_right, insort
from collections.abc import Iterable

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.log_comparison import NodeLog, spans_contain
from node.events.client_events import ClientDid
from node.events.events import Record


def lost_ack(records: Iterable[Record]) -> tuple[str, ...]:
    """Return the ids of an acknowledged create and the first read that missed it."""
    operations = _client_operations(records)
    deletes: dict[
        str, list[ClientDid]
    ] = {}  # by outside clients, which run in parallel
    for _, operation in operations:
        if operation.by_server and operation.op in ("delete", "multi"):
            for path in {operation.path, *operation.path.split(" ")}:
                deletes.setdefault(path, []).append(operation)
    creates_by_path: dict[str, Record] = {}
    for record, operation in operations:
        path = operation.path
        if operation.op == "create" and operation.outcome.is_ok:
            if not (operation.by_server and operation.ephemeral):
                creates_by_path[operation.created or path] = record
        elif operation.op == "delete" and operation.outcome.error != "NO_NODE":
            creates_by_path.pop(path, None)
        elif operation.op in ("get", "exists") and operation.outcome.error == "NO_NODE":
            create = creates_by_path.get(path)
            if create and not _may_miss(operation, create.event, deletes.get(path, ())):
                return create.id, record.id
    return ()


def _may_miss(read: ClientDid, create: ClientDid, deletes: Iterable[ClientDid]) -> bool:
    """Return whether a read overlapped a create, or a delete may lie between them."""
    if (read.by_server or create.by_server) and read.began_ms < _ended_ms(create):
        return True
    return any(
        _ended_ms(delete) >= create.began_ms and delete.began_ms <= _ended_ms(read)
        for delete in deletes
    )


def _ended_ms(operation: ClientDid) -> float:
    return operation.began_ms + operation.took_ms


def lost_write(records: Iterable[Record], cluster: ClusterState) -> tuple[str, ...]:
    """Return the id of an acknowledged write that a serving leader's log lacks."""
    for record, operation in _client_operations(records):
        if operation.op in ("create", "set") and (zxid := operation.written_zxid):
            for leader in cluster.leaders():
                if not has_zxid(leader.log, zxid):
                    return (record.id,)
    return ()


def has_zxid(log: NodeLog, zxid: int) -> bool:
    """Return whether a server has this transaction, in its log or in its snapshot."""
    return zxid <= log.base or spans_contain(log.logged, zxid)


class _AckedWrites:
    """The acknowledged writes to one path since it was last deleted."""

    def __init__(self) -> None:
        self.records: list[Record] = []
        self.ack_times_ms: list[float] = []  # when each was acknowledged, ascending
        self.newest: dict[str, int] = {}  # value -> the last write of it, from 1

    def add(self, record: Record, operation: ClientDid) -> None:
        self.records.append(record)
        insort(self.ack_times_ms, _ended_ms(operation))
        self.newest[operation.value] = len(self.records)

    def required_count(self, at_ms: float) -> int:
        """Return how many writes a read that begins at this time must reflect."""
        return bisect_right(self.ack_times_ms, at_ms)


def stale_read(records: Iterable[Record]) -> tuple[str, ...]:
    """Return the ids of an acknowledged write and the first later read without it."""
    operations = _client_operations(records)
    if any(operation.by_server for _, operation in operations):
        return _stale_read_by_zxid(operations)
    written: dict[str, _AckedWrites] = {}
    for record, operation in operations:
        if operation.op in ("create", "set") and operation.outcome.is_ok:
            written.setdefault(operation.path, _AckedWrites()).add(record, operation)
        elif operation.op == "delete" and operation.outcome.error != "NO_NODE":
            written.pop(operation.path, None)  # earlier writes are no longer required
        elif operation.op == "get" and operation.path in written:
            writes = written[operation.path]
            required_count = writes.required_count(operation.began_ms)
            if required_count and not (
                operation.outcome.is_ok
                and writes.newest.get(operation.value, 0) >= required_count
            ):
                return writes.records[required_count - 1].id, record.id
    return ()


def _stale_read_by_zxid(
    operations: Iterable[tuple[Record, ClientDid]],
) -> tuple[str, ...]:
    """Compare zxids: clients that run in parallel are recorded in any order."""
    writes: dict[str, list[Record]] = {}
    for record, operation in operations:
        if operation.op in ("create", "set") and operation.outcome.is_ok:
            writes.setdefault(operation.created or operation.path, []).append(record)
        elif operation.op == "get" and operation.zxid > 0:
            for write in reversed(writes.get(operation.path, ())):
                if _ended_ms(write.event) <= operation.began_ms:
                    if operation.zxid < write.event.zxid:
                        return write.id, record.id
                    break
    return ()


def _client_operations(records: Iterable[Record]) -> list[tuple[Record, ClientDid]]:
    return [
        (record, record.event)
        for record in records
        if isinstance(record.event, ClientDid)
    ]
