"""Checks that each transaction comes from a request, in its session's order.

A transaction names only a session and an xid, and clients such as kazoo restart their
xids on every connection. So the clients record each write here as they send it, and a
proposal is traced back to the writes that could have caused it.
"""

from collections import Counter
from typing import NamedTuple

from node.wire.client import Op
from node.wire.txn import TxnHeader, header_of
from node.zxid import epoch_of
from simulator.checkers.violation import Violation


class Write(NamedTuple):
    """A write as its client sent it."""

    connection: int  # grows with each connection of the client
    xid: int
    op: int
    path: str
    data: bytes | None


class WriteChecker:
    """The writes of all simulated clients; other sessions are not checked."""

    def __init__(self) -> None:
        self.by_xid: dict[int, dict[int, list[Write]]] = {}  # by session, then by xid
        self.proposals: Counter[tuple[int, int]] = Counter()  # by session and xid
        self.causes: dict[int, list[Write]] = {}  # by zxid; nearly always one
        self.applied: dict[int, list[tuple[int, Write]]] = {}  # by session: zxid, cause
        self.replies: dict[int, dict[int, int]] = {}  # session -> connection -> epoch

    def sent(self, session: int, write: Write) -> None:
        """Record a write that a client sends."""
        self.by_xid.setdefault(session, {}).setdefault(write.xid, []).append(write)

    def proposed(self, entry: bytes) -> None:
        """Check that a proposal matches a client write that was not yet proposed."""
        header = header_of(entry)
        session, xid, zxid = header.session, header.cxid, header.zxid
        if xid <= 0 or session not in self.by_xid:
            return
        writes = self.by_xid[session].get(xid, [])
        self.proposals[session, xid] += 1
        self.causes[zxid] = _possible_causes(writes, header.type, entry)
        if not self.causes[zxid] or self.proposals[session, xid] > len(writes):
            raise Violation(f"Integrity: {session:#x} did not ask for {zxid:#x}")

    def agreed(self, header: TxnHeader) -> Write | None:
        """Check the order of a committed write; return it if it can be identified."""
        session, zxid = header.session, header.zxid
        causes = self.causes.get(zxid, [])
        if len(causes) != 1 or header.type == Op.CLOSE_SESSION:
            return None
        (write,) = causes
        applied = self.applied.setdefault(session, [])
        if applied:
            last_zxid, last = applied[-1]
            if (write.connection, write.xid) <= (last.connection, last.xid):
                raise Violation(
                    f"Session order: {session:#x} asked for {zxid:#x} before"
                    f" {last_zxid:#x}"
                )
        applied.append((zxid, write))
        for connection, epoch in self.replies.get(session, {}).items():
            _check_not_overtaken(session, zxid, write, connection, epoch)
        return write

    def acked(self, session: int, write: Write, zxid: int) -> None:
        """Check that a write's reply carries the zxid of that same write."""
        if write not in self.causes.get(zxid, ()):
            raise Violation(
                f"Replies: {session:#x} asked about {write.path or 'its session'} and"
                f" got the reply of {zxid:#x}, another request"
            )

    def on_replied(self, session: int, connection: int, epoch: int, zxid: int) -> None:
        """Check that a reply did not overtake a write of an earlier connection."""
        self.replies.setdefault(session, {})[connection] = epoch
        for write_zxid, write in reversed(self.applied.get(session, [])):
            if write_zxid <= zxid:
                break
            _check_not_overtaken(session, write_zxid, write, connection, epoch)


def _possible_causes(writes: list[Write], txn_type: int, entry: bytes) -> list[Write]:
    """Return the writes with this xid that fit the transaction."""
    if txn_type == Op.ERROR:
        return list(writes)
    same_op_writes = [write for write in writes if write.op == txn_type]
    path_matches = [write for write in same_op_writes if write.path.encode() in entry]
    matching_writes = [write for write in path_matches if (write.data or b"") in entry]
    if txn_type == Op.MULTI:  # a refused one keeps none of its content
        return matching_writes or same_op_writes
    return matching_writes


def _check_not_overtaken(
    session: int, zxid: int, write: Write, connection: int, epoch: int
) -> None:
    """Check that a reply did not overtake a write of an earlier connection.

    A deposed leader cannot know its successors' writes, so those do not count.
    """
    if write.connection < connection and epoch_of(zxid) <= epoch:
        raise Violation(
            f"Session order: after a reconnect {session:#x} got a reply that overtook"
            f" its own earlier write to {write.path}, {zxid:#x}"
        )
