"""Records a tree's full history, and builds fuzzy snapshots from it.

Java writes a snapshot while the tree changes, so each znode and the ACL table come from
different moments. An unused ACL loses its id, so a znode may have an ACL id that is
missing from the table or means something else there.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from copy import copy
from typing import NamedTuple
from zlib import adler32

from node.storage.seals import END_OF_NODES
from node.storage.snapshot import HEADER, SIGNATURE, node_bytes
from node.storage.txnlog import TxnLog
from node.tree.apply import apply
from node.tree.znodes import Tree, Znode
from node.wire.client import Op
from node.wire.jute import INT, LONG, pack, read
from node.wire.txn import (
    HEADER_BYTES,
    CloseSessionTxn,
    DeleteTxn,
    MultiTxn,
    header_of,
)
from tests.node.clients.preparing import Leader
from tests.support.memory_disk import MemoryDisk
from tests.support.txns import pack_entry


class Moment(NamedTuple):
    """A Java server's state between two steps, with Java's ACL ids."""

    zxid: int  # the last transaction that is in here as a whole
    nodes: dict[str, Znode]
    sessions: dict[int, int]
    acl_lists: dict[int, bytes]


class JavaAclIds:
    """ACL ids as Java assigns them; an unused ACL loses its id."""

    def __init__(self) -> None:
        self.acl_lists: dict[int, bytes] = {}
        self._use_counts: Counter[int] = Counter()
        self._acl_by_path: dict[
            str, tuple[int, bytes | None, int]
        ] = {}  # created, list, number
        self._last_id = 0

    def follow(self, tree: Tree) -> dict[str, int]:
        """Update the ACL ids after one more step; return each znode's ACL id."""
        snapshot = {
            path: (node.czxid, tree.acls.raw.get(node.acl))
            for path, node in tree.nodes.items()
        }
        for path, (*known, number) in list(self._acl_by_path.items()):
            if snapshot.get(path) != tuple(known):
                self._release(number)
                del self._acl_by_path[path]
        for path in snapshot.keys() - self._acl_by_path.keys():
            self._acl_by_path[path] = (*snapshot[path], self._number(snapshot[path][1]))
        return {path: number for path, (_, _, number) in self._acl_by_path.items()}

    def _number(self, acl_data: bytes | None) -> int:
        if acl_data is None:
            return -1
        acl_ids = [
            number for number, other in self.acl_lists.items() if other == acl_data
        ]
        if not acl_ids:
            self._last_id += 1
            acl_ids, self.acl_lists[self._last_id] = [self._last_id], acl_data
        self._use_counts[acl_ids[0]] += 1
        return acl_ids[0]

    def _release(self, number: int) -> None:
        self._use_counts[number] -= 1
        if not self._use_counts[number]:
            self.acl_lists.pop(number, None)


class TreeHistory(Leader):
    """A leader that records its state after every step, even within a transaction."""

    def __init__(self) -> None:
        super().__init__(ttl_nodes=True)
        self.log: list[tuple[int, bytes]] = []
        self._step_tree = Tree()
        self._acl_ids = JavaAclIds()
        self.moments: list[Moment] = []
        self._record_state(0)

    def commit(self) -> None:
        for entry in self.waiting:
            zxid = header_of(entry).zxid
            for step in _split_entry(entry):
                self._record_state(zxid - 1)
                apply(self._step_tree, step)
            self._record_state(zxid)
            self.log.append((zxid, entry))
        super().commit()

    def _record_state(self, zxid: int) -> None:
        numbers, nodes = self._acl_ids.follow(self._step_tree), {}
        for path, node in self._step_tree.nodes.items():
            nodes[path] = seen = copy(node)
            seen.children = dict(node.children or {})
            seen.acl = numbers[path]
        lists, sessions = dict(self._acl_ids.acl_lists), dict(self._step_tree.sessions)
        self.moments.append(Moment(zxid, nodes, sessions, lists))

    def index_after(self, zxid: int) -> int:
        """Return the index of the first recorded state after a transaction."""
        return next(n for n, item in enumerate(self.moments) if item.zxid == zxid)

    def snapshot(self, moment_of: Callable[[str], int]) -> bytes:
        """Build a fuzzy snapshot; `moment_of` picks the recorded state for each part.

        The parts are `sessions`, `acl_lists`, and the nodes by their paths.
        """
        sessions = self.moments[moment_of("sessions")].sessions
        lists = self.moments[moment_of("lists")].acl_lists
        parts = [INT.pack(len(sessions))]
        parts += [LONG.pack(item) + INT.pack(ms) for item, ms in sessions.items()]
        parts.append(INT.pack(len(lists)))
        parts += [LONG.pack(number) + acl_data for number, acl_data in lists.items()]
        waiting = [""]
        while waiting:
            path = waiting.pop()
            node = self.moments[moment_of(path)].nodes.get(path)
            if node is not None:
                parts.append(node_bytes(path, node))
                waiting += node.children or ()
        return b"".join(parts) + END_OF_NODES

    def disk(self, zxid: int, moment_of: Callable[[str], int]) -> MemoryDisk:
        """Return a disk with a snapshot that was started after `zxid`, and the log."""
        data = HEADER + self.snapshot(moment_of)
        disk = MemoryDisk()
        disk.write(
            f"snapshot.{zxid:x}", 0, data + LONG.pack(adler32(data)) + END_OF_NODES
        )
        log = TxnLog(disk, preallocate_bytes=0)
        log.append(self.log)
        if batch := log.take():
            log.write(batch)
        return disk

    def stream(self, moment_of: Callable[[str], int]) -> bytes:
        """Return the snapshot as a leader streams it after SNAP."""
        return self.snapshot(moment_of) + SIGNATURE


def _split_entry(entry: bytes) -> Iterator[bytes]:
    """Split a transaction into the steps that a snapshot may interleave with."""
    header = header_of(entry)
    if header.type == Op.MULTI:
        members = read(MultiTxn, entry, HEADER_BYTES)[0].operations
        if all(member.type != Op.ERROR for member in members):
            for kind, record in members:
                yield pack_entry(header._replace(type=kind), record or b"")
        return
    if header.type == Op.CLOSE_SESSION:
        for path in read(CloseSessionTxn, entry, HEADER_BYTES)[0].paths:
            yield pack_entry(header._replace(type=Op.DELETE), pack(DeleteTxn(path)))
    yield entry


def full_state(tree: Tree) -> dict[str, object]:
    """Return everything that two servers must agree on."""
    nodes = {
        path: (
            *(node.data, node.packed_stat(), node.cversion, node.owner),
            *(tree.acls.entries(node.acl), set(node.children or ())),
        )
        for path, node in tree.nodes.items()
    }
    ephemerals = {session: set(paths) for session, paths in tree.ephemerals.items()}
    return {
        **nodes,
        "sessions": tree.sessions,
        "ephemerals": ephemerals,
        "cleanable": set(tree.cleanable_paths),
        "quotas": set(tree.quotas),
        "digest": tree.digest.value(),
        "zxid": tree.processed_zxid,
    }
