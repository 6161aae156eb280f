"""Checks the replies that clients got against ZooKeeper's guarantees."""

from bisect import bisect_right, insort
from collections.abc import Iterable

from labctl.events.cluster_state import ClusterState
from labctl.events.log_comparison import NodeLog, spans_contain
from node.client_events import ClientDid
from node.events import Record


def lost_ack(records: Iterable[Record]) -> tuple[str, ...]:
    """Return the ids of an acknowledged create and the first read that missed it."""
    creates_by_path: dict[str, Record] = {}
    for record, operation in _client_operations(records):
        if operation.op == "create" and _succeeded(operation):
            creates_by_path[operation.path] = record
        elif operation.op == "delete" and operation.result != "NO_NODE":
            creates_by_path.pop(operation.path, None)
        elif (
            operation.op in ("get", "exists")
            and operation.result == "NO_NODE"
            and operation.path in creates_by_path
        ):
            return creates_by_path[operation.path].id, record.id
    return ()


def lost_write(records: Iterable[Record], cluster: ClusterState) -> tuple[str, ...]:
    """Return the id of an acknowledged write that a serving leader's log lacks."""
    for record, operation in _client_operations(records):
        status, _, detail = operation.result.partition(" ")
        if operation.op in ("create", "set") and status == "ok" and detail[:2] == "0x":
            zxid = int(detail, 16)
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
        insort(self.ack_times_ms, operation.began_ms + operation.took_ms)
        self.newest[operation.value] = len(self.records)

    def required_count(self, at_ms: float) -> int:
        """Return how many writes a read that begins at this time must reflect."""
        return bisect_right(self.ack_times_ms, at_ms)


def stale_read(records: Iterable[Record]) -> tuple[str, ...]:
    """Return the ids of an acknowledged write and the first later read without it."""
    written: dict[str, _AckedWrites] = {}
    for record, operation in _client_operations(records):
        if operation.op in ("create", "set") and _succeeded(operation):
            written.setdefault(operation.path, _AckedWrites()).add(record, operation)
        elif operation.op == "delete" and operation.result != "NO_NODE":
            written.pop(operation.path, None)  # earlier writes are no longer required
        elif operation.op == "get" and operation.path in written:
            writes = written[operation.path]
            required_count = writes.required_count(operation.began_ms)
            if required_count and not (
                _succeeded(operation)
                and writes.newest.get(operation.value, 0) >= required_count
            ):
                return writes.records[required_count - 1].id, record.id
    return ()


def _client_operations(records: Iterable[Record]) -> list[tuple[Record, ClientDid]]:
    return [
        (record, record.event)
        for record in records
        if isinstance(record.event, ClientDid)
    ]


def _succeeded(operation: ClientDid) -> bool:
    return operation.result.startswith("ok")
