"""Simulated clients that read, write, set watches, disconnect and reconnect.

Each speaks the real wire protocol to `node.clients.service`, behaves like a client
library (timeouts, reconnecting with writes in flight and with the last zxid it saw,
setting its watches again), and checks every reply against the agreed history. Like
kazoo, some count their xids from 1 on every connection; others count on, like Java's.
"""

from collections import deque
from collections.abc import Callable
from random import Random
from typing import Any

from node.wire.client import (
    ACL,
    MULTI_END,
    MULTI_HEADER,
    CheckVersionRequest,
    ConnectRequest,
    CreateRequest,
    CreateTTLRequest,
    DeleteRequest,
    Err,
    Id,
    Op,
    PathRequest,
    ReconfigRequest,
    SetDataRequest,
    SetWatches,
    Xid,
    frame,
    pack_connect_request,
    unpack_connect_response,
)
from node.wire.jute import INT, pack, read_ustring, ustring_bytes
from simulator.checkers.replies import WRITES, PendingRequest, ReplyChecker, reply_zxid
from simulator.checkers.sessions import ResumeRequest
from simulator.checkers.writes import Write
from simulator.host import Host, HostWorld, server_spec
from simulator.network import Channel, ConnectionClosed, FrameDecoder

TIMEOUTS_MS = (1200, 2400, 6000)
VOTERS_MIN = 2
SHARED_PATHS = tuple(f"/k{number}" for number in range(6))
DATA_SIZES = (8, 8, 40, 40, 700)  # of data: some records must span sectors
CONTAINER_PATHS = ("/box0", "/box1")
TTL_PATHS = ("/ttl0", "/ttl1")
TTLS_MS = (1, 200, 1500, 60_000)
EPHEMERAL_MODE, CONTAINER_MODE, TTL_MODE = 1, 4, 5
OPEN_ACL = (ACL(31, Id("world", "anyone")),)
TXN_OPS = WRITES | {Op.RECONFIG}
DOWN, CONNECTING, OPEN = "down", "connecting", "open"


class Client:
    """A simulated client; it opens a new session when its session expires."""

    is_superuser = False
    in_flight_max = 4

    def __init__(
        self, world: HostWorld, number: int, rng: Random, rare_rng: Random | None = None
    ) -> None:
        """`number` is the client's (negative) address in the simulated network.

        With `rare_rng`, a random source, it also sends uncommon requests.
        """
        self.world = world
        self.number = number
        self.rng = rng
        self.rare_rng = rare_rng
        self.reply_checker = ReplyChecker(world.checker.agreed_history)
        self.state = DOWN
        self.connection_number = 0  # data of older connections is ignored
        self.hosts = list(world.hosts.values())  # those that it may connect to
        self.host: Host
        self.out: Channel
        self.resume_request: ResumeRequest
        self.session = 0
        self.password = b""
        self.timeout_ms = rng.choice(TIMEOUTS_MS)
        self.resets_xid_on_connect = rng.random() < 0.6
        self.xid = 0
        self.pending: deque[PendingRequest] = deque()
        self.last_received_ms = 0
        self.frames = FrameDecoder()
        self.busy = True  # whether it sends random requests
        self.stays_disconnected = False  # whether it stays disconnected
        self.acked = 0  # writes that were acknowledged
        self.created_paths: list[str] = []  # znodes that it created and will delete
        self.ttl_request_rng: Random | None = None  # draws container and TTL requests

    # --- the connection -------------------------------------------------------------

    def connect(self) -> None:
        """Connect to any of its servers."""
        if self.state == DOWN and not self.stays_disconnected:
            self._connect_to(self.rng.choice(self.hosts))

    def move(self, host: Host) -> None:
        """Disconnect cleanly and connect to that server."""
        if self.state == OPEN and self.host is host:
            return
        self.go_offline()
        self.stays_disconnected = False
        self._connect_to(host)

    def go_offline(self) -> None:
        """Disconnect cleanly, and stay disconnected until `reconnect` or `move`."""
        if self.state != DOWN:
            self._end_connection(drop_in_flight=False)
        self.stays_disconnected = True

    def reconnect(self) -> None:
        """Connect again after `go_offline`."""
        self.stays_disconnected = False
        self.connect()

    def _connect_to(self, host: Host) -> None:
        self.state = CONNECTING
        self.connection_number += 1
        self.host = host
        delay_ms = self.world.network.delay_ms((self.number, host.sid))
        self.later(delay_ms, self._open_connection)

    def _open_connection(self) -> None:
        host = self.host
        cut = self.world.network.cut
        if cut(self.number, host.sid) or cut(host.sid, self.number) or not host.up:
            self.lost()
            return
        host.run(host.incarnation, self._on_accepted, self.connection_number)
        self.later(self.timeout_ms // 3, self._keep_alive)

    def _on_accepted(self, connection_number: int) -> None:
        """Handle an accepted connection: set up channels, send the ConnectRequest."""
        host = self.host
        incarnation = host.incarnation
        network = self.world.network
        if connection_number != self.connection_number:
            return

        def on_reply(item: object) -> None:
            if connection_number == self.connection_number:
                self._on_data(item)

        address = f"10.0.0.{-self.number}:{connection_number}"
        conn = host.accept(address, Channel(network, (host.sid, self.number), on_reply))
        if conn is None:
            self.lost()
            return
        if self.is_superuser:
            conn.ids = (Id("super", ""),)

        def deliver(item: bytes | ConnectionClosed) -> None:
            peer = host.server.peer
            if connection_number == self.connection_number and peer.serving:
                self.reply_checker.epoch = peer.history.current_epoch
            host.feed(conn, item)

        def on_request(item: object) -> None:
            host.run(incarnation, deliver, item)

        self.out = Channel(network, (self.number, host.sid), on_request)
        self.frames = FrameDecoder()
        self.last_received_ms = self.world.now_ms
        self.resume_request = self.world.checker.sessions.resume_requested(self.session)
        resume_request = ConnectRequest(
            0,
            self.reply_checker.last_zxid,
            self.timeout_ms,
            self.session,
            self.password or bytes(16),
            read_only=False,
        )
        self.out.send(frame(pack_connect_request(resume_request)))

    def lost(self) -> None:
        """Handle a lost connection; the outcome of pending requests is unknown."""
        self.state = DOWN
        self.connection_number += 1
        self.pending.clear()
        self.reply_checker.on_disconnect()
        self.later(self.rng.choice((1, 5, 50, 200)), self.connect)

    def disconnect(self) -> None:
        """Close the connection, possibly losing data in flight."""
        drop_in_flight = hasattr(self, "out") and self.rng.random() < 0.5
        self._end_connection(drop_in_flight=drop_in_flight)

    def _end_connection(self, *, drop_in_flight: bool) -> None:
        if hasattr(self, "out"):
            self.out.end(ConnectionClosed("closed"), drop_in_flight=drop_in_flight)
        self.lost()

    def abandon_session(self) -> None:
        """Disconnect without closing the session, as a crashed client does."""
        self.disconnect()
        self._reset_session()

    def _reset_session(self) -> None:
        self.session = 0
        self.password = b""
        self.xid = 0
        self.created_paths.clear()
        self.reply_checker = ReplyChecker(self.world.checker.agreed_history)

    def _keep_alive(self) -> None:
        """Send a ping, and disconnect if the server has been silent too long."""
        if self.state == DOWN:
            return
        silence_ms = self.world.now_ms - self.last_received_ms
        if silence_ms > self.timeout_ms * 2 // 3:
            self.disconnect()
            return
        if self.state == OPEN:
            self.out.send(frame(INT.pack(Xid.PING) + INT.pack(Op.PING)))
        self.later(self.timeout_ms // 3, self._keep_alive)

    def later(self, after_ms: int, callback: Callable[[], None]) -> None:
        """Schedule an action, to be dropped if the connection changes."""
        connection_number = self.connection_number
        self.world.later(
            after_ms,
            lambda: callback() if connection_number == self.connection_number else None,
        )

    # --- replies ----------------------------------------------------------------------

    def _on_data(self, item: object) -> None:
        self.last_received_ms = self.world.now_ms
        if not isinstance(item, bytes):
            self.lost()
            return
        connection_number = self.connection_number
        for body in self.frames.feed(item):
            if connection_number != self.connection_number:
                break
            if self.state == CONNECTING:
                self._on_connect_response(body)
            else:
                self._on_reply(body)

    def _on_connect_response(self, body: bytes) -> None:
        response = unpack_connect_response(body)
        sessions = self.world.checker.sessions
        epoch = self.reply_checker.epoch
        if not response.session:
            sessions.refused(self.resume_request, epoch)
            self._reset_session()  # expired
            self.disconnect()
            return
        sessions.resumed(self.resume_request, response.session, epoch)
        sessions.on_session_moved(response.session, epoch, self.connection_number)
        if self.resets_xid_on_connect:
            self.xid = 0
        self.session = response.session
        self.password = response.password or b""
        self.timeout_ms = response.timeout_ms
        self.state = OPEN
        watches = self.reply_checker.watch_checker
        if watches.registered:
            request = SetWatches(self.reply_checker.last_zxid, *watches.lists())
            self._send(Xid.SET_WATCHES, Op.SET_WATCHES, pack(request))
        if self.busy:
            self.later(1, self._send_requests)

    def _on_reply(self, body: bytes) -> None:
        (xid,) = INT.unpack_from(body)
        if xid == Xid.EVENT:
            self.reply_checker.event(body)
        elif xid == Xid.PING:
            self.reply_checker.observe_zxid(body)
        elif xid == Xid.SET_WATCHES:
            self.reply_checker.on_watches_set(body)
        else:
            assert self.pending, f"an answer to no request: {xid}"
            request = self.pending.popleft()
            checker = self.world.checker
            zxid = reply_zxid(body)
            if xid == request.xid and request.op in TXN_OPS:
                checker.writes.acked(self.session, self._as_write(request), zxid)
            err = self.reply_checker.answer(self.session, request, body)
            checker.writes.on_replied(
                self.session, self.connection_number, self.reply_checker.epoch, zxid
            )
            checker.operations += 1
            self._handle_reply(request, err, body)

    def _handle_reply(self, request: PendingRequest, err: int, body: bytes) -> None:
        """Act on a reply that has passed the checks."""
        self.acked += request.op in (Op.CREATE, Op.SET_DATA) and err == Err.OK
        if err == Err.OK and request.op == Op.CREATE and request.path[1] in "sq":
            self.created_paths.append(str(read_ustring(body, 16)[0]))
        if request.op == Op.CLOSE_SESSION:
            self.abandon_session()

    def _as_write(self, request: PendingRequest) -> Write:
        return Write(
            self.connection_number, request.xid, request.op, request.path, request.data
        )

    # --- requests ---------------------------------------------------------------------

    def _send_requests(self) -> None:
        if self.state != OPEN or not self.busy:
            return
        while self.state == OPEN and len(self.pending) < self.in_flight_max:
            self._send_request()
            if self.rng.random() < 0.7:
                break
        self.later(self.rng.randint(1, 40), self._send_requests)

    def _send_request(self) -> None:
        if self.ttl_request_rng and self.ttl_request_rng.random() <= 0.25:
            self._send_ttl_or_container_request(self.ttl_request_rng)
        elif self.rare_rng and self.rare_rng.random() < 0.2:
            self._send_rare_request(self.rare_rng)
        else:
            self._send_common_request()

    def _send_common_request(self) -> None:
        roll = self.rng.random()
        path = self.rng.choice(SHARED_PATHS)
        data = b"%d" % self.rng.randint(0, 999) * (self.rng.choice(DATA_SIZES) // 3)
        watch = self.rng.random() < 0.3
        if roll < 0.30:
            self.set(path, data)
        elif roll < 0.42:
            self.create(path, data)
        elif roll < 0.50:
            own_path = self.rng.choice(("/e", "/s")) + str(-self.number)
            self.create(own_path, data, flags=1 if own_path[1] == "e" else 2)
        elif roll < 0.56:
            self.delete(self.created_paths.pop() if self.created_paths else path)
        elif roll < 0.80:
            self.read(Op.GET_DATA if roll < 0.74 else Op.EXISTS, path, watch=watch)
        elif roll < 0.86:
            self.read(Op.GET_CHILDREN, "/")
        elif roll < 0.93:
            other = self.rng.choice(SHARED_PATHS)
            delete = Op.DELETE, DeleteRequest(other, -1)
            create = Op.CREATE, CreateRequest(other, data, OPEN_ACL, 0)
            self._send_multi(path, data, delete, create)
        elif roll < 0.945:
            self.request(Op.SYNC, path, pack(PathRequest(path)))
        elif roll < 0.985:
            self.disconnect()
        elif roll < 0.993:
            self.request(Op.CLOSE_SESSION, "", b"")
        else:
            self.abandon_session()

    def _send_rare_request(self, rare_rng: Random) -> None:
        """Send uncommon requests, such as those of a lock or queue recipe."""
        path = rare_rng.choice(SHARED_PATHS)
        roll = rare_rng.random()
        data = b"rare %d" % rare_rng.randint(0, 999)
        if roll < 0.25:
            self.sync_and_get(path)
        elif roll < 0.45:
            self.read(Op.GET_CHILDREN, "/", watch=True)
        elif roll < 0.65:
            self.create("/q-", data, flags=3)
        elif roll < 0.80:
            self.set(path, data, version=rare_rng.randint(0, 4))
        else:
            check = Op.CHECK, CheckVersionRequest(path, rare_rng.randint(0, 4))
            self._send_multi(path, data, check)

    def _send_ttl_or_container_request(self, rng: Random) -> None:
        """Send a request that uses a container or TTL node."""
        container = rng.choice(CONTAINER_PATHS)
        ttl_path = rng.choice(TTL_PATHS)
        child = f"{rng.choice((container, ttl_path))}/{-self.number}"
        data = b"passing %d" % rng.randint(0, 999)
        roll = rng.random()
        if roll < 0.15:
            body = pack(CreateRequest(container, data, OPEN_ACL, CONTAINER_MODE))
            self.request(Op.CREATE_CONTAINER, container, body, data=data)
        elif roll < 0.35:
            ttl_ms = rng.choice(TTLS_MS)
            body = pack(CreateTTLRequest(ttl_path, data, OPEN_ACL, TTL_MODE, ttl_ms))
            self.request(Op.CREATE_TTL, ttl_path, body, data=data)
        elif roll < 0.55:
            self.create(child, data, flags=rng.choice((0, EPHEMERAL_MODE)))
        elif roll < 0.75:
            self.delete(child)
        elif roll < 0.88:
            self.set(ttl_path, data)
        else:
            path = rng.choice((container, ttl_path))
            self.read(Op.GET_DATA, path, watch=rng.random() < 0.5)

    def sync_and_get(self, path: str) -> None:
        """Send a sync, then read the znode."""
        self.request(Op.SYNC, path, pack(PathRequest(path)))
        self.read(Op.GET_DATA, path)

    def set(self, path: str, data: bytes, version: int = -1) -> None:
        """Send a setData request."""
        body = pack(SetDataRequest(path, data, version))
        self.request(Op.SET_DATA, path, body, data=data)

    def create(self, path: str, data: bytes, flags: int = 0) -> None:
        """Send a create; flag 1 makes it ephemeral, 2 sequential."""
        body = pack(CreateRequest(path, data, OPEN_ACL, flags))
        self.request(Op.CREATE, path, body, data=data)

    def delete(self, path: str) -> None:
        """Send a delete request."""
        self.request(Op.DELETE, path, pack(DeleteRequest(path, -1)))

    def read(self, op: int, path: str, *, watch: bool = False) -> None:
        """Send a getData, an exists or a getChildren."""
        self.request(op, path, ustring_bytes(path) + bytes([watch]), watch=watch)

    def _send_multi(self, path: str, data: bytes, *more: tuple[int, Any]) -> None:
        """Send a setData and more operations as one transaction."""
        parts = (Op.SET_DATA, SetDataRequest(path, data, -1)), *more
        body = b"".join(MULTI_HEADER.pack(op, 0, -1) + pack(part) for op, part in parts)
        self.request(Op.MULTI, path, body + MULTI_END, data=data)

    def request(
        self,
        op: int,
        path: str,
        body: bytes,
        *,
        watch: bool = False,
        data: bytes | None = None,
    ) -> None:
        """Send one request; `data` is the data that it stores, if any."""
        self.xid += 1
        history = self.world.checker.agreed_history
        seen = dict(history.seen) if op == Op.SYNC else {}
        request = PendingRequest(
            self.xid, op, path, watch, data, history.acked_zxid, seen
        )
        self.pending.append(request)
        if op in TXN_OPS:
            self.world.checker.writes.sent(self.session, self._as_write(request))
        self._send(self.xid, op, body)

    def _send(self, xid: int, op: int, body: bytes) -> None:
        data = frame(INT.pack(xid) + INT.pack(op) + body)
        if self.rng.random() < 0.05:  # split the message
            cut = self.rng.randint(0, len(data))
            self.out.send(data[:cut])
            data = data[cut:]
        self.out.send(data)


class ReconfigClient(Client):
    """A privileged client that reconfigures the ensemble at random intervals.

    Servers join, leave, and turn into observers and back, amid crashes and partitions.
    Often the leader itself is removed. No change waits for the previous one.
    """

    is_superuser = True
    turns_per_reconfig = 60  # on average

    def _send_request(self) -> None:
        rng = self.rng
        if rng.randrange(self.turns_per_reconfig):
            return
        sids = sorted(self.world.hosts)
        voters = rng.sample(sids, rng.randint(VOTERS_MIN, len(sids)))
        rest = [sid for sid in sids if sid not in voters]
        observers = rng.sample(rest, rng.randint(0, len(rest)))
        lines = [_server_line(sid, "participant") for sid in voters]
        lines += [_server_line(sid, "observer") for sid in observers]
        if rng.random() < 0.4:
            change = ReconfigRequest(None, None, ",".join(lines), -1)
        else:
            joining_servers = ",".join(rng.sample(lines, rng.randint(0, 2)))
            leaving = ",".join(map(str, rng.sample(sids, rng.randint(0, 2))))
            change = ReconfigRequest(joining_servers, leaving, None, -1)
        self.request(Op.RECONFIG, "/zookeeper/config", pack(change))


def _server_line(sid: int, role: str) -> str:
    return f"server.{sid}={server_spec(sid, role).describe()}"
