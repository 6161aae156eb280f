"""The election port: one TCP connection per pair of servers, carrying votes.

Only the connection opened by the server with the *higher* id survives: a server with a
lower id sends its greeting, disconnects, and is called back.  Nothing reconnects by
itself; the next vote to send does.  After ZooKeeper's QuorumCnxManager;
docs/design/protocol/election.md has the bytes.
"""

import asyncio
import socket
import ssl
import struct
from contextlib import suppress
from typing import Any, Protocol

from node.config.config import Config
from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.events import (
    ConnectionYielded,
    ListenerOpened,
    NotificationSent,
    PeerConnected,
    PeerLost,
    PeerRefused,
    PeerUnreachable,
    PortUnavailable,
)
from node.faults.link_faults import split_notifications
from node.faults.transport import InjectionPoint
from node.members.members import ServerSpec
from node.members.quorum import Ensemble
from node.peer import Peer
from node.sasl.peers import MAGIC
from node.server import Server as Machine
from node.shell.addresses import (
    AddressBook,
    HostPort,
    HostPorts,
    Listeners,
    connect,
    listen,
)
from node.shell.eventlog import message_id
from node.shell.failures import close_reason, connect_failure_reason, system_reason
from node.shell.secure import Sockets, format_address
from node.wire.errors import ProtocolViolation
from node.wire.notification import (
    NOTIFICATION_MAX,
    Greeting,
    Notification,
    PeerState,
    pack_greeting,
    pack_notification,
    unpack_greeting,
    unpack_notification,
)

BIND_RETRY_S = 1.0  # a previous process may still hold the port
_UNACKNOWLEDGED_MAX_MS = 10_000
GREETING_TIMEOUT_S = 10.0  # tickTime x syncLimit of the sample configuration
UNSENT_BYTES_MAX = 1 << 20  # bytes: disconnect a peer that reads nothing
NON_MEMBERS_MAX = 100  # non-members that we call back, or stay connected to, at once
_LENGTH_PREFIX = struct.Struct(">i")
_TLS_HELLO = b"\x16\x03"
_SASL_LOGIN_PREFIX = MAGIC.to_bytes(8)


class ElectionPortOwner(Protocol):
    """The node's interface to the election port."""

    @property
    def server(self) -> Machine:
        """The server, which receives every notification."""

    @property
    def peer(self) -> Peer:
        """The peer, whose state is checked so that stale votes are not sent."""

    def publish(self, published: Note, message_id: str = "") -> str:
        """Publish an event; return its id."""


class ElectionPort:
    """All election connections of one server; votes go to its owner's server."""

    def __init__(
        self,
        config: Config,
        owner: ElectionPortOwner,
        faults: InjectionPoint,
        sockets: Sockets,
    ) -> None:
        self.config = config
        self.sid = config.my_id
        self.owner = owner
        self.publish = owner.publish
        self.faults = faults
        self.sockets = sockets
        self.directory = AddressBook(config.ensemble(), config.next_ensemble)
        self.me = config.servers.get(self.sid)  # None: standalone
        self.sockets.greeting = greeting_of(self.me)
        self.connect_timeout_s = config.number("cnxTimeout", 5000, minimum=1) / 1000
        # With 0 there is no limit.
        self.bind_tries = config.number("electionPortBindRetry", 3, minimum=0)
        self.keepalive = config.flag("tcpKeepAlive")
        self.links: dict[int, _Link] = {}  # the one connection per peer
        self.last: dict[int, tuple[Notification, tuple[str, ...]]] = {}
        self.dial_tasks: dict[int, asyncio.Task[None]] = {}
        self.ungreeted_links: dict[_Link, None] = {}  # oldest first
        # Dialing a higher id again cancels its call back. ZooKeeper's election backs
        # off and needs no pause here; one that repeats at a fixed rate does.
        self.call_back_wait_s = 0.0
        self.yielded_at_s: dict[int, float] = {}
        self.server: Listeners | None = None
        self.move_task: asyncio.Task[None] | None = None

    def configure(self, committed: Ensemble, last_seen: Ensemble) -> None:
        """Use a new configuration; move the listener if our address has changed."""
        self.directory = AddressBook(committed, last_seen)
        old, new = self.me, committed.server(self.sid)
        if (
            old is None
            or new is None
            or old.election_addresses == new.election_addresses
        ):
            return
        self.me = new
        self.sockets.greeting = greeting_of(new)
        self._stop_listening()
        self.move_task = asyncio.get_running_loop().create_task(self._rebind(new))

    async def open(self) -> None:
        """Listen; OSError once the configured number of bind attempts has failed."""
        attempts = 0
        while self.server is None:
            try:
                await self._listen()
            except OSError:
                attempts += 1
                if attempts == self.bind_tries:
                    raise
                await asyncio.sleep(BIND_RETRY_S)

    async def _rebind(self, me: ServerSpec) -> None:
        """Listen at a new address as soon as it is free; open connections stay."""
        has_reported = False
        while self.server is None:
            try:
                await self._listen()
            except OSError as error:
                if not has_reported:
                    why = system_reason(error)
                    event = PortUnavailable("election", me.host, me.election_port, why)
                    self.publish(note(event, EXTERNAL_CAUSE))
                has_reported = True
                await asyncio.sleep(BIND_RETRY_S)

    async def _listen(self) -> None:
        me = self.me
        assert me is not None
        on_all_ips = self.config.listen_on_all_ips
        host_ports = [
            (None if on_all_ips else host, port) for host, port in me.election_addresses
        ]
        self.server = await listen(self.sockets, lambda: _Link(self, None), host_ports)
        self.publish(
            note(ListenerOpened("election", java_style_host(me), me.election_port))
        )

    def _stop_listening(self) -> None:
        if self.move_task is not None:
            self.move_task.cancel()
        if self.server is not None:
            self.server.close()
            self.server = None

    def send(self, to: int, notification: Notification, cause: tuple[str, ...]) -> None:
        """Send a vote; if not connected, keep the newest one and connect."""
        self.last[to] = (notification, cause)
        link = self.links.get(to)
        if link is not None:
            link.send(notification, cause)
        elif to in self.directory and not self._awaits_call_back(to):
            self._start_dialing(to, self.directory.election_addresses(to))

    def _awaits_call_back(self, sid: int) -> bool:
        if sid not in self.yielded_at_s:
            return False
        waited_s = asyncio.get_running_loop().time() - self.yielded_at_s[sid]
        return waited_s < self.call_back_wait_s

    def close(self) -> None:
        """Close the listener and all connections."""
        self._stop_listening()
        for task in self.dial_tasks.values():
            task.cancel()
        for link in [*self.links.values(), *self.ungreeted_links]:
            link.disconnect()

    def _start_dialing(
        self, to: int, host_ports: HostPorts, fallback: HostPorts = ()
    ) -> None:
        if to not in self.dial_tasks:
            loop = asyncio.get_running_loop()
            self.dial_tasks[to] = loop.create_task(self._dial(to, host_ports, fallback))

    async def _dial(self, to: int, host_ports: HostPorts, fallback: HostPorts) -> None:
        try:
            async with asyncio.timeout(self.connect_timeout_s):
                await self.faults.wait_reachable(to)
                await connect(
                    self.sockets, lambda: _Link(self, to, host_ports[0]), host_ports
                )
            fallback = ()
        except OSError as error:
            why = connect_failure_reason(error)
            self.publish(note(PeerUnreachable(to, *host_ports[0], why), EXTERNAL_CAUSE))
        except ValueError:  # a greeting may name anything as its host
            event = PeerUnreachable(to, *host_ports[0], "invalid host name")
            self.publish(note(event, EXTERNAL_CAUSE))
        finally:
            self.dial_tasks.pop(to, None)
        if fallback:
            self._start_dialing(to, fallback)

    def on_greeting(self, link: "_Link", greeting: Greeting) -> None:
        """Handle an incoming greeting: keep the connection or connect back.

        It need not be a member: a server that is being added finds the leader first.
        """
        sid = link.claimed_sid = greeting.sid
        if sid == self.sid:
            raise ProtocolViolation("a connection request with our own id")
        host_ports = self.directory.election_addresses(sid) or _addresses_in(greeting)
        if sid < 0 or not host_ports:
            raise ProtocolViolation(f"sid {sid} is not in the configuration")
        if not self._has_room_for(sid):
            raise ProtocolViolation("too many callers are not in the configuration")
        if not self.faults.identify_peer(link.transport, sid):
            return
        if sid > self.sid:
            self.established(link, sid)
            return
        link.disconnect()
        old = self.links.pop(sid, None)
        if old is not None:
            old.disconnect()
        self._start_dialing(sid, host_ports, _other_addresses(greeting, host_ports))

    def _has_room_for(self, sid: int) -> bool:
        if sid in self.directory:
            return True
        others = {*self.links, *self.dial_tasks} - {sid}
        return sum(other not in self.directory for other in others) < NON_MEMBERS_MAX

    def established(self, link: "_Link", sid: int) -> None:
        """Use this connection for the peer, and resend the last vote."""
        old = self.links.pop(sid, None)
        if old is not None:
            old.disconnect()
        link.sid = sid
        self.links[sid] = link
        self.yielded_at_s.pop(sid, None)
        self.ungreeted_links.pop(link, None)
        connected_event_id = self.publish(note(PeerConnected(sid), EXTERNAL_CAUSE))
        if sid in self.last and self.last[sid][0].state == self.owner.peer.state:
            notification, cause = self.last[sid]
            link.send(notification, (*cause, connected_event_id))

    def lost(self, link: "_Link", why: str) -> None:
        """Unregister a closed connection."""
        self.ungreeted_links.pop(link, None)
        if link.sid is not None and self.links.get(link.sid) is link:
            del self.links[link.sid]
            self.publish(note(PeerLost(link.sid, why), EXTERNAL_CAUSE))
        if link.sid is not None and link.sid not in self.directory:
            self.last.pop(link.sid, None)


class _Link(asyncio.Protocol):
    """One election connection, from its greeting until it closes."""

    def __init__(
        self, port: ElectionPort, dialed_sid: int | None, host_port: HostPort = ("", 0)
    ) -> None:
        self.port = port
        self.dialed_sid = dialed_sid  # None for an incoming connection
        self.host_port = host_port  # the address that we dialed
        self.claimed_sid = -1  # the id in a caller's greeting
        self.sid: int | None = None  # known once the connection is to be kept
        self.transport: Any = None
        self.buffer = b""
        self.sent = self.received = 0
        self.local_address: Any = None
        self.remote_address: Any = None
        self.timer: asyncio.TimerHandle | None = None

    def connection_made(self, transport: Any) -> None:
        """If we dialed, send our greeting; close if the peer's id is higher."""
        faults = self.port.faults
        self.transport = faults.wrap(transport, split_notifications)
        self.port.ungreeted_links[self] = None
        loop = asyncio.get_running_loop()
        self.timer = loop.call_later(GREETING_TIMEOUT_S, self._expect_greeting)
        self.local_address = transport.get_extra_info("sockname")
        self.remote_address = transport.get_extra_info("peername")
        set_socket_options(transport, keepalive=self.port.keepalive)
        _limit_retransmission(transport)
        if self.dialed_sid is None:
            return
        faults.identify_peer(self.transport, self.dialed_sid)
        if not self.port.sockets.sends_greeting:
            self.transport.write(self.port.sockets.greeting)
        if self.dialed_sid > self.port.sid:
            self.port.publish(note(ConnectionYielded(self.dialed_sid), EXTERNAL_CAUSE))
            self.port.yielded_at_s[self.dialed_sid] = loop.time()
            self.disconnect()
            return
        self.port.established(self, self.dialed_sid)

    def _expect_greeting(self) -> None:
        """Close an incoming connection that has sent no greeting in time."""
        if self in self.port.ungreeted_links:
            self._refuse("silent")

    def data_received(self, data: bytes) -> None:
        """Process the greeting and votes; invalid input closes only this link."""
        self.buffer += data
        try:
            self._read()
        except ProtocolViolation as violation:
            self._refuse(f"protocol: {violation}")

    def _refuse(self, why: str) -> None:
        """Close the connection; publish PeerRefused if it was never admitted."""
        if self in self.port.ungreeted_links:
            address = format_address(self.remote_address)
            event = PeerRefused("election", self.claimed_sid, address, why)
            self.port.publish(note(event, EXTERNAL_CAUSE))
        self.disconnect(why)

    def connection_lost(self, exc: Exception | None) -> None:
        """Notify the port; cancel the timer, which would keep the buffer alive."""
        if self.timer is not None:
            self.timer.cancel()
        self.port.faults.lost(self.transport)
        why = "silent" if isinstance(exc, TimeoutError) else close_reason(exc)
        if self.dialed_sid is not None and self.sid is None and _is_tls_alert(exc):
            # TLS 1.3 rejects a caller's certificate only after the caller has finished
            # its handshake, so we had already yielded this connection.
            event = PeerUnreachable(self.dialed_sid, *self.host_port, why)
            self.port.publish(note(event, EXTERNAL_CAUSE))
        self.port.lost(self, why)

    def send(self, notification: Notification, cause: tuple[str, ...]) -> None:
        """Write one vote, unless the peer has stopped reading."""
        if self.transport.get_write_buffer_size() > UNSENT_BYTES_MAX:
            self.disconnect("unread")
            return
        self.sent += 1
        n = notification
        event = NotificationSent(
            self.sid or 0,
            PeerState(n.state).name,
            n.round,
            n.leader,
            n.zxid,
            n.peer_epoch,
        )
        name = message_id(self.local_address, self.remote_address, self.sent)
        self.port.publish(note(event, *cause), name)
        payload = pack_notification(notification)
        self.transport.write(_LENGTH_PREFIX.pack(len(payload)) + payload)

    def disconnect(self, why: str = "replaced") -> None:
        """Close the connection."""
        self.port.lost(self, why)
        self.sid = None
        if self.transport is not None:
            self.transport.close()

    def _read(self) -> None:
        if self.sid is None:
            if self.dialed_sid is not None:
                self.buffer = b""
                return  # already closed by us
            if self.buffer.startswith(_TLS_HELLO):
                raise ProtocolViolation("the peer uses TLS, but sslQuorum is off here")
            greeting_and_end = unpack_greeting(self.buffer)
            if greeting_and_end is None:
                return
            greeting, end = greeting_and_end
            self.buffer = self.buffer[end:]
            self.port.on_greeting(self, greeting)
        while self.sid is not None and len(self.buffer) >= _LENGTH_PREFIX.size:
            (length,) = _LENGTH_PREFIX.unpack_from(self.buffer)
            if self.buffer.startswith(_SASL_LOGIN_PREFIX):
                raise ProtocolViolation("the peer uses SASL, but it is off here")
            if not 0 < length <= NOTIFICATION_MAX:
                raise ProtocolViolation(
                    f"Received packet with invalid packet: {length}"
                )
            if len(self.buffer) < _LENGTH_PREFIX.size + length:
                return
            payload = self.buffer[_LENGTH_PREFIX.size : _LENGTH_PREFIX.size + length]
            self.buffer = self.buffer[_LENGTH_PREFIX.size + length :]
            self.received += 1
            name = message_id(self.remote_address, self.local_address, self.received)
            self.port.owner.server.vote_received(
                self.sid, unpack_notification(payload), name
            )


def _is_tls_alert(error: Exception | None) -> bool:
    return isinstance(error, ssl.SSLError) and "ALERT" in (error.reason or "")


def _addresses_in(greeting: Greeting) -> HostPorts:
    """Return the election addresses that a server announces in its greeting."""
    parts = [address.rpartition(":") for address in greeting.addresses]
    return tuple((host.strip("[]"), int(port)) for host, _, port in parts)


def _other_addresses(greeting: Greeting, configured: HostPorts) -> HostPorts:
    """Return where a member says that it listens, unless our file says the same.

    ZooKeeper calls back there, so a wrong line in one file need not stop an election.
    """
    try:
        announced = _addresses_in(greeting)
    except ValueError:
        return ()
    known = {(host.partition(".")[0], port) for host, port in configured}
    known.update(configured)
    return tuple(
        (host, port)
        for host, port in announced
        if (host, port) not in known and host not in ("0.0.0.0", "::")
    )


def greeting_of(own_server: ServerSpec | None) -> bytes:
    """Return a server's encoded greeting; b"" for a standalone server."""
    if own_server is None:
        return b""
    addresses = tuple(map(format_address, own_server.election_addresses))
    return pack_greeting(Greeting(own_server.sid, addresses))


def set_socket_options(transport: Any, *, keepalive: bool = False) -> None:
    """Set TCP_NODELAY, so that an ACK does not wait for more data.

    With `keepalive` the OS probes silent peers, which also keeps firewalls from
    dropping the connection.
    """
    sock = transport.get_extra_info("socket")
    if sock is not None and sock.family in (socket.AF_INET, socket.AF_INET6):
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, keepalive)


def _limit_retransmission(transport: Any) -> None:
    """Have the OS close a connection whose votes get no TCP acknowledgement.

    A peer may have come back under another address. Linux would try the old one for
    a quarter of an hour, and neither server would dial again.
    """
    sock = transport.get_extra_info("socket")
    option = getattr(socket, "TCP_USER_TIMEOUT", None)
    if sock is not None and option is not None:
        with suppress(OSError):
            sock.setsockopt(socket.IPPROTO_TCP, option, _UNACKNOWLEDGED_MAX_MS)


def java_style_host(server: ServerSpec) -> str:
    """Format an address as Java does, with a slash before a numeric host."""
    return f"/{server.host}" if server.host[:1].isdigit() else server.host
