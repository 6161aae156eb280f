"""Checks that the replies on a client connection are correct, ordered and fresh."""

import struct
from collections import deque
from typing import NamedTuple

from node.server import Server
from node.tree.apply import TxnResult
from node.tree.znodes import parent_of
from node.wire import client as wire
from node.wire.client import Err, Op, Xid
from node.wire.jute import read, read_ustring
from node.zxid import counter_of, epoch_of
from simulator.monitor import watches
from simulator.monitor.data import DataMonitor, Write
from simulator.monitor.sessions import SessionMonitor
from simulator.monitor.verdict import ReportCallback, Verdict, epoch

_REQUEST_HEAD = struct.Struct(">ii")  # xid, operation
_REPLY = struct.Struct(">iqi")  # xid, zxid, error
_CREATE_OPS = (Op.CREATE, Op.CREATE2)
_WRITE_OPS = (*_CREATE_OPS, Op.SET_DATA, Op.DELETE)
_READ_OPS = (Op.GET_DATA, Op.EXISTS, Op.GET_CHILDREN, Op.GET_CHILDREN2)
_SEQUENTIAL_FLAG = 2  # a flag of create
_SEQUENCE_DIGITS = 10


class Request(NamedTuple):
    """A request that waits for its reply."""

    xid: int
    op: int
    path: str = ""
    watch: bool = False
    sequential: bool = False
    earlier_write: Write | None = None  # to its path, acknowledged before it arrived
    required_zxid: int = 0  # the newest zxid that a client had seen before it arrived


class SharedClientState:
    """The state shared by the monitors of all client connections in one lab."""

    def __init__(self, report: ReportCallback) -> None:
        self.report = report
        self.data = DataMonitor(report)
        self.sessions = SessionMonitor(report)
        self.newest: dict[int, ConnectionMonitor] = {}  # of each session
        self.seen: dict[int, int] = {}  # epoch: the newest zxid in any reply
        self.numbers: set[tuple[str, int, str]] = set()  # parent, its czxid, number


class ConnectionMonitor:
    """Checks the messages of one client connection, at the server's end."""

    def __init__(self, clients: SharedClientState, server: Server) -> None:
        self.clients = clients
        self.server = server
        self.sid = server.membership.me
        self.connect_request: wire.ConnectRequest | None = None
        self.connect_ms = 0.0
        self.session = 0
        self.epoch = 0  # in which it was accepted
        self.answered = False  # a request has had its reply
        self.pending: deque[Request] = deque()
        self.watches = watches.Watches()

    def request(self, message: bytes, now_ms: float) -> None:
        """Record a message that the client sent."""
        if self.connect_request is None:
            self.connect_request = wire.unpack_connect_request(message)
            self.connect_ms = now_ms
            return
        self.clients.sessions.heard(self.session, self.sid, now_ms)
        xid, op = _REQUEST_HEAD.unpack_from(message)
        if op == Op.CLOSE_SESSION:
            self.clients.sessions.closing(self.connect_request.session or self.session)
        if op == Op.SET_WATCHES:
            self.watches.restore(read(wire.SetWatches, message, _REQUEST_HEAD.size)[0])
        if xid >= 0:
            self.pending.append(self._parse(xid, op, message))

    def _parse(self, xid: int, op: int, message: bytes) -> Request:
        if op not in (*_WRITE_OPS, *_READ_OPS, Op.SYNC):
            return Request(xid, op)
        path = read_ustring(message, _REQUEST_HEAD.size)[0] or ""
        seen = self.clients.seen  # a deposed leader cannot know of later epochs
        return Request(
            xid,
            op,
            path,
            watch=op in _READ_OPS and message[-1] == 1,
            sequential=op in _CREATE_OPS and bool(message[-1] & _SEQUENTIAL_FLAG),
            earlier_write=self.clients.data.acknowledged.get(path),
            required_zxid=max((seen[e] for e in seen if e <= self.epoch), default=0),
        )

    def reply(self, message: bytes) -> None:
        """Check a message to the client."""
        assert self.connect_request is not None
        if not self.session:
            self._connected(self.connect_request, wire.unpack_connect_response(message))
            return
        xid, zxid, error = _REPLY.unpack_from(message)
        if xid == Xid.EVENT:
            event = read(wire.WatcherEvent, message, _REPLY.size)[0]
            if not self.watches.fire(event.type, event.path or ""):
                self._report("watch-repeated", event.path or "")
            return
        if xid == Xid.SET_WATCHES:
            self.watches.restoring = False
        if zxid > 0:
            self._check_state(zxid, self.connect_request.last_zxid_seen)
        if xid >= 0 and (request := self._pop_request(xid)):
            self._check_result(request, zxid, error, message)

    def committed(self, txn: TxnResult) -> None:
        """Check a session's committed write, if this is its newest connection."""
        is_pending = any(request.xid == txn.cxid for request in self.pending)
        if self.answered and not is_pending and epoch_of(txn.zxid) == self.epoch:
            self._report("late-write", txn.triggers[0][1])

    def _report(self, kind: str, path: str = "", zxid: int = 0) -> None:
        self.clients.report(Verdict(kind, (self.sid,), path, self.session, zxid))

    def _connected(
        self, request: wire.ConnectRequest, response: wire.ConnectResponse
    ) -> None:
        self.clients.sessions.connected(self.server, request, response, self.connect_ms)
        self.session = response.session
        self.epoch = epoch(self.server)
        newest = self.clients.newest.get(self.session)
        if newest is None or newest.connect_ms <= self.connect_ms:
            self.clients.newest[self.session] = self

    def _check_state(self, zxid: int, last_seen_zxid: int) -> None:
        if zxid < last_seen_zxid:
            self._report("back-in-time", zxid=last_seen_zxid)
        if path := self.watches.missed_event_path(self.server.service.tree, zxid):
            self._report("watch-late", path)
        seen = self.clients.seen
        if counter_of(zxid):
            seen[epoch_of(zxid)] = max(zxid, seen.get(epoch_of(zxid), 0))

    def _pop_request(self, xid: int) -> Request | None:
        request = next((item for item in self.pending if item.xid == xid), None)
        if request is None:
            return None
        if request is not self.pending[0]:
            self._report("overtaken", request.path)
        self.pending.remove(request)
        self.answered = True
        return request

    def _check_result(
        self, request: Request, zxid: int, error: int, message: bytes
    ) -> None:
        if request.op == Op.SYNC and error == Err.OK and zxid < request.required_zxid:
            self._report("stale-sync", zxid=request.required_zxid)
        elif request.op in _WRITE_OPS and error == Err.OK:
            self._check_success(request, zxid, message)
        elif request.op in _WRITE_OPS:
            self._check_refusal(request, zxid, error)
        elif request.watch and error == Err.OK:
            is_listing = request.op in (Op.GET_CHILDREN, Op.GET_CHILDREN2)
            kind = watches.CHILDREN if is_listing else watches.DATA
            self.watches.add(kind, request.path, zxid)
        elif request.watch and (request.op, error) == (Op.EXISTS, Err.NO_NODE):
            self.watches.add(watches.EXISTS, request.path, zxid)

    def _check_success(self, request: Request, zxid: int, message: bytes) -> None:
        tree = self.server.service.tree
        path = request.path
        if request.sequential:
            number = (read_ustring(message, _REPLY.size)[0] or "")[-_SEQUENCE_DIGITS:]
            path += number
            self._check_sequence_number(path, number)
        write = Write(path, zxid, self.sid, is_delete=request.op == Op.DELETE)
        znode = tree.nodes.get(path)
        if znode is None:
            done = write.is_delete or tree.processed_zxid > zxid
        else:
            done = (znode.mzxid if request.op == Op.SET_DATA else znode.czxid) >= zxid
        if done:
            self.clients.data.acknowledge(write, request.earlier_write)
        else:
            self._report("false-success", path)

    def _check_sequence_number(self, path: str, number: str) -> None:
        if parent := self.server.service.tree.nodes.get(parent_of(path)):
            if (parent_of(path), parent.czxid, number) in self.clients.numbers:
                self._report("number-reused", path)
            self.clients.numbers.add((parent_of(path), parent.czxid, number))

    def _check_refusal(self, request: Request, zxid: int, error: int) -> None:
        tree = self.server.service.tree
        if request.sequential or tree.processed_zxid != zxid:
            return  # the znode may have changed since
        exists = request.path in tree.nodes
        if error == Err.NODE_EXISTS and not exists:
            self._report("false-exists", request.path)
        elif error == Err.NO_NODE and exists and request.op not in _CREATE_OPS:
            self._report("false-absent", request.path)
