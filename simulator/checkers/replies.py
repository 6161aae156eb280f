"""Checks the replies that one session gets against ZooKeeper's client guarantees.

zxids never go back, even across reconnects. A write's reply has that write's zxid,
which is above every write known when it was sent, and the requested data is stored. A
read returns exactly the agreed state at its zxid. A `sync` catches up with everything
that any client had seen before it was sent.
"""

from collections.abc import Mapping
from typing import NamedTuple

from node.wire.client import MULTI_HEADER, REPLY_HEAD_BYTES, STAT, Err, Op
from node.wire.jute import INT, Text, read, read_buffer, read_ustring
from node.wire.txn import header_of
from node.zxid import counter_of, epoch_of
from simulator.checkers.history import CHILD, DATA, AgreedHistory, Znode
from simulator.checkers.violation import Violation
from simulator.checkers.watches import WatchChecker

CREATE_OPS = frozenset((Op.CREATE, Op.CREATE_CONTAINER, Op.CREATE_TTL))
WRITES = CREATE_OPS | {Op.DELETE, Op.SET_DATA, Op.MULTI, Op.CLOSE_SESSION}
# What a refusal implies: (operation, error) -> whether the path exists.
EXISTENCE_BY_ERROR = {
    (Op.SET_DATA, Err.NO_NODE): False,
    (Op.DELETE, Err.NO_NODE): False,
    **{(op, Err.NODE_EXISTS): True for op in CREATE_OPS},
    (Op.SET_DATA, Err.BAD_VERSION): True,
}


class PendingRequest(NamedTuple):
    """A request that has not had its reply yet."""

    xid: int
    op: int
    path: str
    watch: bool
    data: bytes | None  # what it wants to store
    acked_zxid_at_send: int  # the newest acknowledged write when it was sent
    seen: Mapping[int, int]  # of a sync: epoch -> the newest zxid in any reply


class _Children(NamedTuple):
    names: tuple[Text, ...]


class ReplyChecker:
    """Checks the replies and watch events of one session."""

    def __init__(self, history: AgreedHistory) -> None:
        self.history = history
        self.last_zxid = 0
        self.epoch = 0  # of the leader when this connection was accepted
        self.watch_checker = WatchChecker(history)

    def on_disconnect(self) -> None:
        """Note a disconnect, after which the watches must be set again."""
        self.watch_checker.reregistering = True

    def observe_zxid(self, body: bytes) -> int:
        """Check that a reply's zxid does not go back, and return it."""
        zxid = reply_zxid(body)
        if zxid < self.last_zxid:
            raise Violation(
                f"Session order: {zxid:#x} after {self.last_zxid:#x} was seen"
            )
        self.watch_checker.check_reply(zxid)
        self.last_zxid = zxid
        seen = self.history.seen
        epoch = epoch_of(zxid)
        if counter_of(zxid) and zxid > seen.get(epoch, 0):
            seen[epoch] = zxid
        return zxid

    def on_watches_set(self, body: bytes) -> None:
        """Check the reply to a setWatches."""
        zxid = self.observe_zxid(body)
        self.watch_checker.on_reregistered(zxid)

    def event(self, body: bytes) -> None:
        """Check a watch event."""
        self.watch_checker.on_watch_event(body, self.last_zxid)

    def answer(self, session: int, request: PendingRequest, body: bytes) -> int:
        """Check the reply to a request, and return its error code."""
        (xid,) = INT.unpack_from(body)
        err = int(INT.unpack_from(body, 12)[0])
        if xid != request.xid:
            raise Violation(f"Session order: answer {xid} where {request.xid} was due")
        if request.op in WRITES:
            self._check_write(session, request, body, err)
            self.observe_zxid(body)
            return err
        zxid = self.observe_zxid(body)
        if request.op in (Op.GET_DATA, Op.EXISTS):
            self._check_read(request, zxid, body, err)
            if request.watch and (err == Err.OK or request.op == Op.EXISTS):
                self.watch_checker.register(
                    DATA, request.path, zxid, existed=err == Err.OK
                )
        elif request.op == Op.GET_CHILDREN and err == Err.OK:
            self._check_children(request.path, zxid, body)
            if request.watch:
                self.watch_checker.register(CHILD, request.path, zxid, existed=True)
        elif request.op == Op.SYNC and err == Err.OK:
            self._check_sync(request.seen, zxid)
        return err

    def _check_sync(self, seen: Mapping[int, int], zxid: int) -> None:
        """Check that a sync reached every zxid seen before it, up to this epoch."""
        required = max((z for e, z in seen.items() if e <= self.epoch), default=0)
        if zxid < required:
            raise Violation(
                f"Sync: it brought {zxid:#x}, {required:#x} was shown before it"
            )

    def _check_write(
        self, session: int, request: PendingRequest, body: bytes, err: int
    ) -> None:
        zxid = reply_zxid(body)
        index = self.history.index.get(zxid)
        if index is None:
            raise Violation(f"Durability: {zxid:#x} was acked, never agreed on")
        header = header_of(self.history.agreed[index][1])
        if (header.session, header.cxid) != (session, request.xid):
            raise Violation(f"{zxid:#x} was acked to {session:#x}, who did not ask it")
        if zxid <= request.acked_zxid_at_send:
            raise Violation(
                f"Real time: {zxid:#x} was asked after {request.acked_zxid_at_send:#x}"
            )
        if request.op == Op.MULTI and err == Err.OK:
            self._check_multi(index, body)
        elif err == Err.OK:
            self._check_stored(request, zxid, body)
        elif (request.op, err) in EXISTENCE_BY_ERROR:
            exists = self.history.at(request.path, zxid) is not None
            if exists != EXISTENCE_BY_ERROR[request.op, err]:
                raise Violation(f"Refusal: {request.path} at {zxid:#x}: error {err}")
        self.history.acked_zxid = max(self.history.acked_zxid, zxid)

    def _check_stored(self, request: PendingRequest, zxid: int, body: bytes) -> None:
        """Check that the znode has the requested data and the reply's version."""
        path = request.path
        version = 0
        if request.op in CREATE_OPS:
            path = read_ustring(body, REPLY_HEAD_BYTES)[0] or ""
        elif request.op == Op.SET_DATA:
            version = STAT.unpack_from(body, REPLY_HEAD_BYTES)[4]
        else:
            return
        znode = self.history.at(path, zxid)
        requested = request.data, version
        if znode is None or (znode.data, znode.version) != requested:
            raise Violation(f"{path} is {_describe(znode)} at {zxid:#x}, not as acked")
        if not path.startswith(request.path):
            raise Violation(f"{request.path} was created as {path}")

    def _check_multi(self, index: int, body: bytes) -> None:
        """Check that a multi either failed whole or changed the tree."""
        error_flags = set()
        offset = REPLY_HEAD_BYTES
        while True:
            kind, is_last, _ = MULTI_HEADER.unpack_from(body, offset)
            offset += MULTI_HEADER.size
            if is_last:
                break
            error_flags.add(kind == Op.ERROR)
            if kind == Op.ERROR:
                offset += INT.size
            elif kind == Op.SET_DATA:
                offset += STAT.size
            elif kind == Op.CREATE:
                offset = read_ustring(body, offset)[1]
        fingerprints = self.history.fingerprints
        is_unchanged = fingerprints[index] == fingerprints[index + 1]
        if error_flags != {is_unchanged}:
            zxid = self.history.agreed[index][0]
            raise Violation(f"Multi: {zxid:#x} was refused in part: {error_flags}")

    def _check_read(
        self, request: PendingRequest, zxid: int, body: bytes, err: int
    ) -> None:
        expected = self.history.at(request.path, zxid)
        seen: Znode | None = None
        if err == Err.OK:
            data: bytes | None = expected.data if expected else None
            offset = REPLY_HEAD_BYTES
            if request.op == Op.GET_DATA:
                data, offset = read_buffer(body, offset)
            stat = STAT.unpack_from(body, offset)
            seen = Znode(data, stat[4], stat[0], stat[1])
        elif err != Err.NO_NODE:
            raise Violation(f"{request.path}: error {err} from a read")
        if seen != expected:
            raise Violation(
                f"Reads: {request.path} at {zxid:#x} is {_describe(expected)}, a client"
                f" was shown {_describe(seen)}"
            )

    def _check_children(self, path: str, zxid: int, body: bytes) -> None:
        names = set(reply_children(body))
        expected = self.history.children(path, zxid)
        if names - {"zookeeper"} != expected:
            raise Violation(f"Reads: below {path} at {zxid:#x}: {names ^ expected}")


def reply_zxid(body: bytes) -> int:
    """Return the zxid of a reply."""
    return int.from_bytes(body[4:12], "big", signed=True)


def reply_children(body: bytes) -> tuple[str, ...]:
    """Return the names in the reply to a getChildren."""
    return read(_Children, body, REPLY_HEAD_BYTES)[0].names


def _describe(znode: Znode | None) -> str:
    if znode is None:
        return "absent"
    data = (znode.data or b"")[:12]
    return f"{data!r} version {znode.version} of {znode.mzxid:#x}"
