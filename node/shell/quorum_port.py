"""The quorum port: a leader's connections to its learners, a learner's to its leader.

A link gathers what is to be sent and writes it once per turn of the loop, so
that a hundred proposals are one system call.
"""

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Protocol

from node.broadcast.effects import UPSTREAM
from node.config.config import Config
from node.effects import Note, note
from node.events.events import LeaderDialed, ListenerOpened, PacketReceived, PacketSent
from node.faults.link_faults import split_packets
from node.faults.transport import InjectionPoint
from node.members.quorum import Ensemble
from node.server import Server
from node.settings import observers_port
from node.shell.addresses import AddressBook, HostPorts, Listeners, connect, listen
from node.shell.election_port import set_socket_options
from node.shell.eventlog import message_id
from node.shell.failures import close_reason, connect_failure_reason, system_reason
from node.shell.secure import Sockets
from node.storage.snapshot import StreamReader
from node.system import collector
from node.wire.errors import ProtocolViolation
from node.wire.jute import MalformedRecord
from node.wire.quorum import (
    BROADCAST_TYPES,
    Batch,
    PacketType,
    pack_packets,
    unpack_learner_info,
    unpack_packets,
)

UNSENT_BYTES_MAX = 256 << 20  # bytes: a learner this far behind is disconnected
BYTES_PER_TURN = 32 << 10  # read from one peer before yielding to others
LEARNER_INFO_TYPES = (PacketType.FOLLOWERINFO, PacketType.OBSERVERINFO)
LEARNER_INFO_MAX = 64  # bytes accepted from an unidentified peer


class QuorumPortOwner(Protocol):
    """The node's interface to the quorum port."""

    @property
    def server(self) -> Server:
        """The server, which is notified of every link change and packet."""

    def publish(self, published: Note, message_id: str = "") -> str:
        """Publish an event; return its id."""

    def settle(self) -> None:
        """Process all queued work and send the output."""

    def settle_soon(self) -> None:
        """Call `settle` once all currently ready input has been handled."""


class QuorumPort:
    """All quorum connections of one server; their events go to the owner's server."""

    def __init__(
        self,
        config: Config,
        owner: QuorumPortOwner,
        faults: InjectionPoint,
        sockets: Sockets,
    ) -> None:
        self.config = config
        self.address_book = AddressBook(config.ensemble(), config.next_ensemble)
        self.me = config.servers.get(config.my_id)  # None: standalone
        self.sockets = sockets
        self.owner = owner
        self.faults = faults
        self.links: dict[int, Link] = {}
        self.has_unflushed = False  # whether packets were queued since the last `flush`
        self.last_link_number = UPSTREAM
        self.server: Listeners | None = None
        self.setup_task: asyncio.Task[None] | None = None
        self.observers = False  # whether we listen as a follower, for observers

    def configure(self, committed: Ensemble, last_seen: Ensemble) -> None:
        """Use a new configuration; move the listener if our address has changed."""
        self.address_book = AddressBook(committed, last_seen)
        old, new = self.me, committed.server(self.config.my_id)
        if old is None or new is None or old.quorum_addresses == new.quorum_addresses:
            return
        self.me = new
        if self.server is not None:
            self.server.close()
            self.server = None
            loop = asyncio.get_running_loop()
            self.setup_task = loop.create_task(self._listen(is_rebind=True))

    def listen(self, *, observers: bool) -> None:
        """Start accepting learners or, as a follower, observers."""
        if self.me is None:
            self.owner.server.listening()  # standalone: nobody will connect
            return
        self.observers = observers
        loop = asyncio.get_running_loop()
        self.setup_task = loop.create_task(self._listen(is_rebind=False))

    def _observer_master_addresses(self, host_ports: HostPorts) -> HostPorts:
        """Return the observer master port on each of these hosts."""
        return [(host, observers_port(self.config)) for host, _ in host_ports]

    async def _listen(self, *, is_rebind: bool) -> None:
        assert self.me is not None
        port_of = "quorum"
        host_ports: HostPorts = self.me.quorum_addresses
        if self.observers:
            port_of = "observer master"
            host_ports = self._observer_master_addresses(host_ports)
        address, port = host_ports[0]
        on_all_ips = self.config.listen_on_all_ips
        address = "0.0.0.0" if on_all_ips else address
        bind_addresses = [
            (None if on_all_ips else host, port) for host, port in host_ports
        ]
        try:
            self.server = await listen(self.sockets, self._accept, bind_addresses)
        except OSError as error:
            self.owner.server.listen_failed(address, port, system_reason(error))
        else:
            self.owner.publish(note(ListenerOpened(port_of, address, port)))
            if not is_rebind:
                self.owner.server.listening()
        self.owner.settle()

    def _accept(self) -> "Link":
        self.last_link_number += 1
        return Link(self, self.last_link_number)

    def dial(self, sid: int, *, follower: bool) -> None:
        """Connect to a leader or an observer master."""
        host_ports = self.address_book.quorum_addresses(sid)
        if follower:
            host_ports = self._observer_master_addresses(host_ports)
        loop = asyncio.get_running_loop()
        self.setup_task = loop.create_task(self._dial(sid, host_ports))

    async def _dial(self, sid: int, host_ports: HostPorts) -> None:
        limit_ticks = max(self.config.connect_limit, 0) or self.config.init_limit
        limit_s = self.config.tick_ms * limit_ticks / 1000
        try:
            async with asyncio.timeout(limit_s):
                await self.faults.wait_reachable(sid)
                link, host_port = await connect(
                    self.sockets, lambda: Link(self, UPSTREAM, sid), host_ports
                )
        except OSError as error:
            self.owner.server.dial_failed(*host_ports[0], connect_failure_reason(error))
            return
        self.owner.publish(note(LeaderDialed(sid, *host_port)))
        link.ready()

    def close(self) -> None:
        """Close all links and stop listening."""
        if self.setup_task is not None:
            self.setup_task.cancel()
            self.setup_task = None
        if self.server is not None:
            self.server.close()
            self.server = None
        for link in list(self.links.values()):
            link.disconnect()

    def send(self, links: tuple[int, ...], batches: Sequence[Batch]) -> None:
        """Queue packets on some links, encoding them only once."""
        data = pack_packets(*batches)
        self.has_unflushed = True
        for number in links:
            link = self.links.get(number)
            if link is not None:
                link.out.append(data)
                link.waiting += len(data)
                for batch in batches:
                    link.sent += len(batch.pairs)
                    if batch.type not in BROADCAST_TYPES:
                        link.publish_sent(batch)

    def flush(self) -> None:
        """Write the queued packets of every link."""
        self.has_unflushed = False
        for link in list(self.links.values()):
            if link.out:
                link.write()


class Link(asyncio.Protocol):
    """One quorum connection."""

    def __init__(self, port: QuorumPort, number: int, leader: int = -1) -> None:
        """Link number UPSTREAM (0) leads to the leader; others lead to learners."""
        self.port = port
        self.number = number
        self.sid = leader
        self.transport: Any = None
        self.socket: Any = None  # the transport without faults
        self.out: list[bytes] = []
        self.waiting = 0  # bytes of `out`
        self.buffer = b""
        self.sent = self.received = 0
        self.reader: StreamReader | None = None
        self.tree_zxid = 0
        self.stream_task: asyncio.Task[None] | None = None
        self.drained = asyncio.Event()
        self.local_address: Any = None
        self.remote_address: Any = None

    def connection_made(self, transport: Any) -> None:
        """Set up the transport; an incoming link is ready at once."""
        faults = self.port.faults
        self.socket = transport
        self.transport = faults.wrap(transport, self._split_packets)
        self.local_address = transport.get_extra_info("sockname")
        self.remote_address = transport.get_extra_info("peername")
        set_socket_options(transport)
        self.drained.set()
        if self.number == UPSTREAM:
            faults.identify_peer(self.transport, self.sid)
        else:
            self.ready()

    def ready(self) -> None:
        """Register the link and tell the server that it is up."""
        self.port.links[self.number] = self
        self.port.owner.server.link_up(self.number)

    def connection_lost(self, exc: Exception | None) -> None:
        """Tell the server that the link is down, unless we closed it.

        Buffers are dropped here: a link and its fault-injecting transport form a
        reference cycle, so the garbage collector frees them late, or never.
        """
        self.port.faults.lost(self.transport)
        self._report_closed(close_reason(exc))
        self.buffer = b""
        self.reader = None
        self.out.clear()

    def pause_writing(self) -> None:
        """Pause streaming: the peer reads more slowly than we write."""
        self.drained.clear()

    def resume_writing(self) -> None:
        """Resume streaming: the peer has caught up."""
        self.drained.set()

    def data_received(self, data: bytes) -> None:
        """Process packets or a SNAP's tree; invalid input closes only this link.

        After a large chunk, reading pauses for one loop turn; otherwise receiving a
        tree would starve all other connections.
        """
        if len(data) >= BYTES_PER_TURN:
            self.socket.pause_reading()
            asyncio.get_running_loop().call_soon(self._resume_reading)
        try:
            self._read(data)
        except (ProtocolViolation, MalformedRecord) as violation:
            self.disconnect()
            self.port.owner.server.link_down(self.number, f"protocol: {violation}")
        self.port.owner.settle_soon()

    def _resume_reading(self) -> None:
        if not (self.socket.is_closing() or self.transport.is_closing()):
            self.socket.resume_reading()

    def _read(self, data: bytes) -> None:
        if self.reader is not None:
            rest = self.reader.feed(data)
            collector.freeze()  # znodes have no cycles: no collection need look at them
            self.port.owner.server.tree_progressed(self.number)
            if rest is None:
                return
            tree, self.reader = self.reader.tree, None
            self.port.owner.server.tree_received(self.number, self.tree_zxid, tree)
            data = rest
        buffer = self.buffer + data if self.buffer else data
        batches, at = unpack_packets(buffer)
        self.buffer = buffer[at:]
        if not batches and self.sid < 0 and len(buffer) > LEARNER_INFO_MAX:
            raise ProtocolViolation("too long for an introduction")
        for batch in batches:
            self.received += len(batch.pairs)
            name = ""
            if batch.type not in BROADCAST_TYPES:
                if batch.type in LEARNER_INFO_TYPES and not self._identify_learner(
                    batch
                ):
                    return
                name = self._publish_received(batch)
            self.port.owner.server.received(self.number, batch, name)
        if batches and batches[-1].type == PacketType.SNAP and self._is_leader_link():
            self.reader = StreamReader()
            self.tree_zxid = batches[-1].zxid
            rest, self.buffer = self.buffer, b""
            self._read(rest)

    def _is_leader_link(self) -> bool:
        """Whether this is our open link to the leader, which may send a tree."""
        return self.number == UPSTREAM and self.port.links.get(UPSTREAM) is self

    def publish_sent(self, packet: Batch) -> None:
        """Publish an event for a sent discovery or synchronization packet."""
        name = message_id(self.local_address, self.remote_address, self.sent)
        event = PacketSent(self.sid, PacketType(packet.type).name, packet.zxid)
        self.port.owner.publish(note(event), name)

    def _publish_received(self, packet: Batch) -> str:
        name = message_id(self.remote_address, self.local_address, self.received)
        known = packet.type in PacketType._value2member_map_
        kind = PacketType(packet.type).name if known else str(packet.type)
        event = PacketReceived(self.sid, kind, packet.zxid)
        return self.port.owner.publish(note(event, name))

    def _identify_learner(self, packet: Batch) -> bool:
        """Read a learner's sid; False if a link fault blocks that learner."""
        self.sid = unpack_learner_info(packet.data).sid
        return self.port.faults.identify_peer(self.transport, self.sid)

    def _split_packets(self, data: bytes) -> Iterable[tuple[str, bytes]]:
        """Split outgoing bytes into packets, for faults that match a packet type."""
        return split_packets(data) if self.stream_task is None else (("", data),)

    def send_tree(self, chunks: Iterator[bytes]) -> None:
        """Stream a tree; packets queued meanwhile are sent after it."""
        self.write()
        loop = asyncio.get_running_loop()
        self.stream_task = loop.create_task(self._stream_chunks(chunks))

    async def _stream_chunks(self, chunks: Iterator[bytes]) -> None:
        for chunk in chunks:
            self.transport.write(chunk)
            await self.drained.wait()
            self.port.owner.server.tree_progressed(self.number)
            await asyncio.sleep(0)
        self.stream_task = None
        self.write()

    def write(self) -> None:
        """Write all queued packets at once, unless a tree is being streamed."""
        if self.stream_task is None:
            data = b"".join(self.out)
            self.out.clear()
            self.waiting = 0
            self.transport.write(data)
        if self.transport.get_write_buffer_size() + self.waiting > UNSENT_BYTES_MAX:
            self.disconnect()
            self.port.owner.server.link_down(self.number, "unread")

    def disconnect(self) -> None:
        """Close the connection without telling the server, which asked for it."""
        if self.out and self.stream_task is None:
            self.transport.write(b"".join(self.out))
        if self.port.links.get(self.number) is self:
            del self.port.links[self.number]
        if self.stream_task is not None:
            self.stream_task.cancel()
        if self.transport is not None:
            self.transport.close()

    def _report_closed(self, why: str) -> None:
        if self.port.links.get(self.number) is self:
            del self.port.links[self.number]
            if self.stream_task is not None:
                self.stream_task.cancel()
            self.port.owner.server.link_down(self.number, why)
            self.port.owner.settle()
