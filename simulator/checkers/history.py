"""The committed history: the order of transactions, and each znode over time.

The reference is the `Model`, fed with every transaction the first time that
any serving server delivers it.  Server trees are compared with it by fingerprint,
clients' answers by looking up what a znode was at the zxid that the answer names.
"""

from bisect import bisect_right
from typing import NamedTuple

from node.wire.txn import TxnHeader
from node.zxid import counter_of, epoch_of
from simulator.checkers.model import Model, parent_of
from simulator.checkers.violation import Violation

Txn = tuple[int, bytes]  # zxid, entry
DATA, CHILD = "data", "child"  # what changes: a znode itself, or its list of children
Watched = tuple[str, str]  # DATA or CHILD, and a path


class Znode(NamedTuple):
    """A znode as clients see it."""

    data: bytes | None
    version: int
    czxid: int
    mzxid: int


class AgreedHistory:
    """All committed transactions, in order."""

    def __init__(self) -> None:
        self.agreed: list[Txn] = []
        self.index: dict[int, int] = {}  # zxid -> index in `agreed`
        self.model = Model()
        self.fingerprints = [self.model.fingerprint]  # after N transactions, by N
        self.znodes: dict[str, list[tuple[int, Znode | None]]] = {}
        self.changes: dict[Watched, list[int]] = {}  # the zxids of its changes
        self.acked_zxid = 0  # the newest write that a client knows of
        self.seen: dict[int, int] = {}  # epoch: the newest zxid a client was shown

    @property
    def last_zxid(self) -> int:
        """The zxid of the newest transaction; 0 if there is none."""
        return self.agreed[-1][0] if self.agreed else 0

    def extend(self, txn: Txn) -> TxnHeader:
        """Add the next transaction; it must be the next one in Zab's order."""
        zxid, entry = txn
        before = self.last_zxid
        if epoch_of(zxid) == epoch_of(before):
            if counter_of(zxid) != counter_of(before) + 1:
                raise Violation(f"LocalPrimaryOrder: {zxid:#x} after {before:#x}")
        elif epoch_of(zxid) < epoch_of(before) or counter_of(zxid) != 1:
            raise Violation(f"GlobalPrimaryOrder: {zxid:#x} after {before:#x}")
        self.index[zxid] = len(self.agreed)
        self.agreed.append(txn)
        header = self.model.apply(entry)
        for path in self.model.changed:
            self._record_change(path, zxid)
        self.fingerprints.append(self.model.fingerprint)
        return header

    def _record_change(self, path: str, zxid: int) -> None:
        node = self.model.nodes.get(path)
        current = None
        if node is not None:
            current = Znode(node.data, node.version, node.czxid, node.mzxid)
        states = self.znodes.setdefault(path, [])
        previous = states[-1][1] if states else None
        if previous == current:
            return
        states.append((zxid, current))
        self.changes.setdefault((DATA, path), []).append(zxid)
        if previous is None or current is None or previous.czxid != current.czxid:
            self.changes.setdefault((CHILD, parent_of(path)), []).append(zxid)

    def at(self, path: str, zxid: int) -> Znode | None:
        """Return a znode's state as of the given zxid."""
        states = self.znodes.get(path, [])
        index = bisect_right(states, zxid, key=lambda item: item[0])
        return states[index - 1][1] if index else None

    def changed(self, watched: Watched, after: int, up_to: int) -> bool:
        """Return whether the znode or its children changed between the zxids."""
        zxids = self.changes.get(watched, [])
        index = bisect_right(zxids, after)
        return index < len(zxids) and zxids[index] <= up_to

    def children(self, path: str, zxid: int) -> set[str]:
        """Return the names of a znode's children as of that zxid."""
        children = (p for p in self.znodes if p != "/" and parent_of(p) == path)
        return {p.rpartition("/")[2] for p in children if self.at(p, zxid) is not None}
