"""A small ZooKeeper client that records every request, reply and watch event.

kazoo hides what the zxid checker needs: the zxid in every reply's header.
"""

import asyncio
import contextlib
import struct
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from labctl.base.system import clock
from labctl.core.clients.grammar import Command
from labctl.core.clients.history import WRITE_OPS, Call, Event, History, ZnodeStat
from labctl.core.clients.interval import Interval
from node.wire import client as wire
from node.wire.client import Err, EventType, Op
from node.wire.jute import INT, Text, pack, read, read_ustring, unpack

OPEN_ACL = (wire.ACL(wire.Perm.ALL, wire.Id("world", "anyone")),)
DATA_WATCHES, EXISTS_WATCHES, CHILD_WATCHES = range(3)  # the lists of SetWatches
_PROCESS_CHECK_S = 0.25  # between checks that our server's process is alive
_PROBE_XID = -16
_REPLY_HEADER = struct.Struct(">iqi")
_OPS = {
    "create": Op.CREATE2,
    "set": Op.SET_DATA,
    "delete": Op.DELETE,
    "get": Op.GET_DATA,
    "exists": Op.EXISTS,
    "children": Op.GET_CHILDREN2,
    "sync": Op.SYNC,
}
_WATCH_KINDS_BY_EVENT = {
    EventType.NODE_CREATED: (DATA_WATCHES, EXISTS_WATCHES),
    EventType.NODE_DATA_CHANGED: (DATA_WATCHES, EXISTS_WATCHES),
    EventType.NODE_DELETED: (DATA_WATCHES, EXISTS_WATCHES, CHILD_WATCHES),
    EventType.NODE_CHILDREN_CHANGED: (CHILD_WATCHES,),
}


class ConnectionLost(Exception):
    """The connection closed; requests in flight may or may not have taken effect."""


class SessionExpired(Exception):
    """The session has expired, so the request was not sent."""


class AllServersDown(Exception):
    """All of the client's servers have exited."""


class Reply(NamedTuple):
    """The raw reply to a request that is not recorded in the history."""

    zxid: int
    err: int
    body: bytes


class Children(NamedTuple):
    """The first field of the reply to a getChildren."""

    names: tuple[Text, ...]


class Client:
    """A client with one session at a time, which reconnects automatically."""

    def __init__(
        self,
        number: int,
        addresses: Sequence[tuple[str, int]],
        history: History,
        timeout_ms: int = 2000,
        has_exited: Callable[[int], bool] | None = None,
    ):
        """`has_exited(port)` says whether the server process on that port is gone."""
        self.number = number
        self.addresses = list(addresses)
        self.history = history
        self.timeout_ms = timeout_ms
        self.has_exited = has_exited
        self.name = ""  # of `do --client`
        self.is_recorded = True  # its command records its requests as events
        self.session = 0
        self.password = bytes(16)
        self.link = 0
        self.last_zxid = 0
        self.cxid = 0
        self.order = 0
        self.connect_lock = asyncio.Lock()
        self.writer: asyncio.StreamWriter | None = None
        self.calls: dict[int, Call] = {}  # unanswered, by xid
        self.watched_paths: tuple[set[str], set[str], set[str]] = (set(), set(), set())
        self.last_received = 0.0
        self.tasks: list[asyncio.Task[None]] = []
        self.replies: dict[int, asyncio.Future[Any]] = {}  # awaited, by xid
        self.endpoint = 0  # port of the server we are with, or were with last
        self.on_event: Callable[[Event], None] = lambda _event: None
        self.on_expired: Callable[[int], None] = lambda _session: None
        self.reports_expiry = False  # otherwise a new session silently takes over
        self.has_expired = False  # since the last request
        self._ping_interval = Interval()
        self._stored_transport: asyncio.Transport | None = None  # until `resume`

    def __getstate__(self) -> dict[str, Any]:
        """Leave out the coroutines and streams of an idle client; see `resume`."""
        transport = self.writer.transport if self.writer else None
        return {
            **vars(self),
            "tasks": [],
            "writer": None,
            "_stored_transport": transport,
        }

    def resume(self) -> None:
        """Go on with the connection that this client had when it was pickled."""
        transport, self._stored_transport = self._stored_transport, None
        if transport is None:
            return
        reader = asyncio.StreamReader()
        protocol = asyncio.StreamReaderProtocol(reader)
        transport.set_protocol(protocol)
        protocol.connection_made(transport)
        loop = asyncio.get_running_loop()
        self.writer = asyncio.StreamWriter(transport, protocol, reader, loop)
        self._start_tasks(reader, self.writer)

    async def call(self, kind: str, path: str, **fields: object) -> Call:
        """Send a request and return its outcome; ConnectionLost if no reply comes."""
        return await (await self.send(kind, path, **fields))

    async def send(
        self, kind: str, path: str, **fields: object
    ) -> "asyncio.Future[Call]":
        """Send a request, connecting first if necessary; return its reply's future."""
        await self.connect()
        self.cxid += 1
        call = self.calls[self.cxid] = self.new_call(kind, path, **fields)
        return self._request(call.cxid, _OPS[kind], request_body(call))

    def new_call(self, kind: str, path: str, **fields: Any) -> Call:
        """Create the history record of a request that is sent now."""
        now = clock.monotonic()
        call = Call(self.number, self.session, self.cxid, kind, path, now, None)
        return call._replace(link=self.link, endpoint=self.endpoint)._replace(**fields)

    async def connect(self) -> None:
        """Wait for a connection and a session, however long it takes.

        AllServersDown if all servers are known to be dead. With `reports_expiry`,
        SessionExpired once for each expiry; the next call opens a new session.
        """
        async with self.connect_lock:
            while self.writer is None:
                if self.has_expired:
                    self.has_expired = False
                    if self.reports_expiry:
                        raise SessionExpired
                await self.try_next_server()

    async def request_raw(self, op: int, body: bytes) -> Reply:
        """Send a request that is not recorded in the history, such as a multi."""
        await self.connect()
        self.cxid += 1
        reply: Reply = await self._request(self.cxid, op, body)
        return reply

    async def send_acl_probe(self, path: str) -> "asyncio.Future[Reply]":
        """Ask for a znode's ACL, with an xid that no fault selects or counts."""
        await self.connect()
        return self._request(_PROBE_XID, Op.GET_ACL, pack(wire.PathRequest(path)))

    async def authenticate(self, scheme: str, credentials: str) -> None:
        """Authenticate for the lifetime of this connection."""
        await self.connect()
        packet = wire.AuthPacket(0, scheme, credentials.encode())
        await self._request(wire.Xid.AUTH, Op.AUTH, pack(packet))

    def _request(self, xid: int, op: int, body: bytes) -> "asyncio.Future[Any]":
        self._write(xid, op, body)
        self.replies[xid] = asyncio.get_running_loop().create_future()
        return self.replies[xid]

    async def close_session(self, limit_s: float = 2.0) -> None:
        """Close the session, so that its ephemeral znodes are deleted at once."""
        if self.writer is not None:
            with contextlib.suppress(ConnectionLost, AllServersDown, TimeoutError):
                async with asyncio.timeout(limit_s):
                    await self.request_raw(Op.CLOSE_SESSION, b"")
        await self.close()

    async def close(self) -> None:
        """Close the connection but not the session; the servers must notice."""
        self._disconnect()
        for task in self.tasks:
            task.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await task

    def _write(self, xid: int, op: int, body: bytes) -> None:
        assert self.writer is not None
        self.writer.write(wire.frame(struct.pack(">ii", xid, op) + body))

    # --- connecting -------------------------------------------------------------

    async def try_next_server(self) -> None:
        """Try to connect to the next server."""
        host, port = self.addresses[0]
        self.addresses.append(self.addresses.pop(0))
        if self.has_exited is not None and self.has_exited(port):
            if all(self.has_exited(other) for _, other in self.addresses):
                raise AllServersDown
            return
        try:
            # Giving up early leaves a session behind that expires at a bad moment.
            async with asyncio.timeout(max(1.0, self.timeout_ms / 3000)):
                await self._handshake(*await asyncio.open_connection(host, port))
        except (OSError, EOFError):
            await asyncio.sleep(0.02)

    async def _handshake(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        """Open or resume the session, or else close this connection."""
        is_new_name = self.name and not self.session
        request = wire.ConnectRequest(
            wire.RECORDS_ITSELF if self.is_recorded else wire.RECORDS_NOTHING,
            self.last_zxid,
            self.timeout_ms,
            self.session,
            wire.NAME_PREFIX + self.name.encode() if is_new_name else self.password,
            read_only=False,
        )
        try:
            writer.write(wire.frame(wire.pack_connect_request(request)))
            response = wire.unpack_connect_response(await _read_frame(reader))
            if not response.session:
                self._reset_session()
                return
            self.session = response.session
            self.password = response.password or b""
            self.timeout_ms = response.timeout_ms
            self._on_connected(reader, writer)
        finally:
            if self.writer is not writer:
                writer.close()

    def _reset_session(self) -> None:
        """Forget all state of a session that has expired."""
        if self.session:
            self.has_expired = True
            self.on_expired(self.session)
        self.session = 0
        self.password = bytes(16)
        self.last_zxid = 0
        self.cxid = 0
        for paths in self.watched_paths:
            paths.clear()

    def _on_connected(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self.writer = writer
        self.endpoint = self.addresses[-1][1]
        self.link += 1
        self.last_received = clock.monotonic()
        self._ping_interval = Interval()
        self._start_tasks(reader, writer)
        if any(self.watched_paths):
            watch_lists = [tuple(sorted(paths)) for paths in self.watched_paths]
            request = wire.SetWatches(self.last_zxid, *watch_lists)
            self._write(wire.Xid.SET_WATCHES, Op.SET_WATCHES, pack(request))

    def _start_tasks(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self.tasks = [task for task in self.tasks if not task.done()]
        coroutines = [
            self._listen(reader, writer),
            self._ping(writer, self._ping_interval),
        ]
        if self.has_exited is not None:
            coroutines.append(self._watch_process(writer, self.has_exited))
        for coroutine in coroutines:
            self.tasks.append(asyncio.get_running_loop().create_task(coroutine))

    async def _ping(self, writer: asyncio.StreamWriter, interval: Interval) -> None:
        """Send keep-alive pings, and disconnect from an unresponsive server."""
        while self.writer is writer:
            await interval.sleep(self.timeout_ms / 4000)
            if self.writer is not writer:
                return
            if clock.monotonic() - self.last_received > self.timeout_ms / 1500:
                self._disconnect()
                return
            self._write(wire.Xid.PING, Op.PING, b"")

    async def _watch_process(
        self, writer: asyncio.StreamWriter, has_exited: Callable[[int], bool]
    ) -> None:
        """Disconnect when the server process exits, even if the socket stays open."""
        while self.writer is writer:
            await asyncio.sleep(_PROCESS_CHECK_S)
            if self.writer is writer and has_exited(self.endpoint):
                self._disconnect()

    async def _listen(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        with contextlib.suppress(OSError, EOFError):
            while self.writer is writer:
                body = await _read_frame(reader)
                if self.writer is writer:
                    self._receive(body)
        if self.writer is writer:
            self._disconnect()

    def _disconnect(self) -> None:
        """Stop waiting for replies; pending writes are recorded as unknown."""
        if self.writer is not None:
            self.writer.close()
            self.writer = None
        self.history.calls += [c for c in self.calls.values() if c.kind in WRITE_OPS]
        for reply in self.replies.values():
            if not reply.done():
                reply.set_exception(ConnectionLost())
                reply.exception()  # so that asyncio does not warn
        self.calls.clear()
        self.replies.clear()

    # --- receiving --------------------------------------------------------------

    def _receive(self, body: bytes) -> None:
        self.last_received = clock.monotonic()
        self.order += 1
        xid, zxid, err = _REPLY_HEADER.unpack_from(body)
        if xid == wire.Xid.EVENT:
            self._on_watch_event(zxid, body[_REPLY_HEADER.size :])
            return
        self.last_zxid = max(self.last_zxid, zxid)
        outcome: dict[str, Any] = {"returned": self.last_received, "order": self.order}
        outcome |= {"err": err, "zxid": zxid}
        if xid in (wire.Xid.PING, wire.Xid.SET_WATCHES):
            ping = self.new_call(
                "ping", "", cxid=xid, called=self.last_received, endpoint=0
            )
            self.history.calls.append(ping._replace(**outcome))
            return
        if call := self.calls.pop(xid, None):
            call = call._replace(**outcome)
            if not err:
                call = _with_reply(call, body)
            if call.watch:
                self._track_watch(call)
            self.history.calls.append(call)
        reply = self.replies.pop(xid)
        if not reply.done():
            reply.set_result(call or Reply(zxid, err, body[_REPLY_HEADER.size :]))

    def _on_watch_event(self, zxid: int, body: bytes) -> None:
        event = read(wire.WatcherEvent, body, 0)[0]
        for kind in _WATCH_KINDS_BY_EVENT[event.type]:
            self.watched_paths[kind].discard(event.path)
        watch_event = Event(
            self.number,
            self.session,
            event.type,
            event.path,
            self.last_received,
            self.order,
            self.link,
            zxid,
        )
        self.history.events.append(watch_event)
        self.on_event(watch_event)

    def _track_watch(self, call: Call) -> None:
        if call.kind == "children" and not call.err:
            self.watched_paths[CHILD_WATCHES].add(call.path)
        elif call.kind == "exists" and call.err == Err.NO_NODE:
            self.watched_paths[EXISTS_WATCHES].add(call.path)
        elif not call.err:
            self.watched_paths[DATA_WATCHES].add(call.path)


async def _read_frame(reader: asyncio.StreamReader) -> bytes:
    (length,) = INT.unpack(await reader.readexactly(INT.size))
    return await reader.readexactly(length)


def request_body(call: Call | Command) -> bytes:
    """Serialize the body of a request."""
    data = call.data.encode()
    match call.kind:
        case "create":
            return pack(wire.CreateRequest(call.path, data, OPEN_ACL, call.flags))
        case "set":
            return pack(wire.SetDataRequest(call.path, data, call.version))
        case "delete":
            return pack(wire.DeleteRequest(call.path, call.version))
        case "check":
            return pack(wire.CheckVersionRequest(call.path, call.version))
        case "sync":
            return pack(wire.PathRequest(call.path))
        case _:
            return pack(wire.PathRequest(call.path)) + bytes([call.watch])


def _with_reply(call: Call, body: bytes) -> Call:
    """Return the history record with the reply's fields filled in."""
    if call.kind in ("delete", "sync"):
        return call
    stat = unpack(wire.Stat, body[-wire.STAT.size :])  # it ends every other reply
    call = call._replace(stat=ZnodeStat.of(stat._asdict()))
    if call.kind in ("create", "get"):  # the path that was made, or the data
        return call._replace(value=read_ustring(body, _REPLY_HEADER.size)[0] or "")
    if call.kind == "children":
        return call._replace(names=read(Children, body, _REPLY_HEADER.size)[0].names)
    return call
