"""A proxy between one client's socket and the client port, which applies the faults.

    socket ── data_received ──▶ inbound queue  ──▶ client port
           ◀── write ────────── outbound queue ◀──

The proxy is an asyncio protocol to the socket, and a transport to the client port. A
close travels through the queues like a message, so each side sees it only after the
messages before it.
"""

import asyncio
import struct
from collections import deque
from contextlib import suppress
from typing import Any, Protocol

from node.clients.connection import GREETING, Connection
from node.clients.handshake import FOUR_LETTER_WORDS
from node.effects import EXTERNAL_CAUSE, note
from node.events.fault_events import (
    ClientIsolated,
    MessageDelayed,
    ReplyLost,
    RequestLost,
)
from node.faults.client_fault import (
    EVENTS,
    ISOLATE,
    LOSE,
    REPLIES,
    REQUESTS,
    ClientFault,
)
from node.faults.client_messages import (
    RequestSummary,
    path_matches,
    reply_xid,
    split_frames,
    summarize_event,
    summarize_reply,
    summarize_request,
)
from node.faults.client_queue import (
    CLOSE_MARKER,
    FaultMatch,
    FaultTable,
    MessageQueue,
    QueueCallbacks,
)
from node.wire import limits
from node.wire.client import REQUEST_HEADER, Xid, is_program_tag, unpack_connect_request
from node.wire.jute import INT, MalformedRecord

QUEUED_BYTES_MAX = 64 << 20  # bytes in one direction; a connection with more is dropped
LINGER_S = 5.0  # how long a closed socket may take to send what it still has


class ClientProtocol(Protocol):
    """The client port's side of one connection."""

    transport: Any
    conn: Connection | None

    def data_received(self, data: bytes) -> None:
        """Process bytes from the client."""

    def connection_lost(self, exc: Exception | None) -> None:
        """Unregister the closed connection."""

    def pause_writing(self) -> None:
        """Stop reading requests: the client reads too slowly."""

    def resume_writing(self) -> None:
        """Resume reading requests, since the client has caught up."""


class ProxyTable(FaultTable, Protocol):
    """The node's client faults, with the proxies that are in place."""

    proxies: dict["ClientProxy", None]
    has_turns: bool

    def shown_path(self, path: str) -> str:
        """Return a request's paths as an event may show them."""


class ClientProxy(asyncio.Protocol):
    """Applies the client faults to one connection."""

    def __init__(self, table: ProxyTable, client: ClientProtocol) -> None:
        """Take over a connection, which may be in the middle of a message."""
        assert client.conn is not None
        self.table = table
        self.client = client
        self.conn = client.conn
        self.socket = client.transport
        self.inbound = MessageQueue(
            table,
            QueueCallbacks(
                (REQUESTS,),
                self._is_isolated,
                self._match_request,
                self._report_delay,
                self._deliver_request,
            ),
        )
        self.outbound = MessageQueue(
            table,
            QueueCallbacks(
                (REPLIES, EVENTS),
                self._is_isolated,
                self._match_response,
                self._report_delay,
                self._deliver_response,
            ),
        )
        self._unparsed_bytes = bytearray().join(self.conn.waiting)
        self.conn.waiting.clear()
        self._awaits_handshake = self.conn.state == GREETING
        self._is_passthrough = bool(
            self.conn.command
        )  # not the client protocol: it passes
        # From the handshake, which the server may have yet to see.
        self._claimed_session = 0
        self.tag = self.conn.trace.tag if self.conn.trace else 0
        self._reported_faults: set[str] = (
            set()
        )  # faults that have fired on this connection
        # By xid: the requests whose replies are affected, and the faults that do it.
        self._faults_by_xid: dict[int, tuple[RequestSummary, list[ClientFault]]] = {}
        self._will_lose_reply = (
            False  # a reply will be lost, so no further request arrives
        )
        self._server_closed = False
        self.waiting: deque[bytes] = deque()  # for their turn; see `client_turns`
        self.passed_xid: int | None = None  # of a request whose turn it is
        self.socket.set_protocol(self)
        client.transport = self
        if self.conn.trace:
            self.conn.trace.is_proxied = True

    @property
    def session(self) -> int:
        """The session of this connection; 0 until it is known."""
        return self.conn.session or self._claimed_session

    def holds_message_for(self, fault: ClientFault) -> bool:
        """Return whether a message matched by this fault is still in transit."""
        matched_faults = [*(self.inbound.faults or ()), *(self.outbound.faults or ())]
        for _, faults in self._faults_by_xid.values():
            matched_faults += faults
        return fault in matched_faults

    def pass_request(self) -> None:
        """Give the first waiting request its turn."""
        frame = self.waiting.popleft()
        self.passed_xid = REQUEST_HEADER.unpack_from(frame)[1]
        self.inbound.put(frame)
        self.inbound.flush()

    def update(self) -> None:
        """Deliver what the faults allow; remove the proxy once no fault applies."""
        if self not in self.table.proxies:
            return
        self._is_isolated()
        self._parse()
        self.inbound.flush()
        self.outbound.flush()
        in_use = (
            self.inbound or self.outbound or self._faults_by_xid or self._server_closed
        )
        if not (self.table.needs_proxies or in_use or self.socket.is_closing()):
            self._detach()

    def _detach(self) -> None:
        del self.table.proxies[self]
        self.socket.set_protocol(self.client)
        self.client.transport = self.socket
        if self.conn.trace:
            self.conn.trace.is_proxied = False
        if self._unparsed_bytes:
            self.client.data_received(bytes(self._unparsed_bytes))

    def _end(self) -> None:
        """Remove the proxy, now that both sides have closed."""
        self.table.proxies.pop(self, None)
        if self.conn.trace:
            self.conn.trace.closed()

    def _detach_soon(self) -> None:
        if not self.table.needs_proxies:
            asyncio.get_running_loop().call_soon(self.update)

    # --- as the socket's protocol -----------------------------------------------

    def data_received(self, data: bytes) -> None:
        """Queue the client's complete messages."""
        if self._will_lose_reply or self._server_closed:
            return
        self._unparsed_bytes += data
        self._parse()
        self.inbound.flush()
        if self.inbound.size > QUEUED_BYTES_MAX:
            self._drop_connection()

    def connection_lost(self, _exc: Exception | None) -> None:
        """Notify the server of the close, after any delayed requests."""
        self.outbound.clear()
        if self._server_closed:
            self._end()
        elif self._is_isolated() or not self.inbound:
            self._close_server_side()
        else:
            self.inbound.put(CLOSE_MARKER)

    def pause_writing(self) -> None:
        """Forward back pressure from a slow client to the server."""
        self.client.pause_writing()

    def resume_writing(self) -> None:
        """Tell the server that the client can accept data again."""
        self.client.resume_writing()

    def _parse(self) -> None:
        """Queue complete messages; pass unframed input on to the server as it is."""
        while not self._is_passthrough and len(self._unparsed_bytes) >= INT.size:
            (length,) = INT.unpack_from(self._unparsed_bytes)
            is_four_letter_word = bytes(self._unparsed_bytes[:4]) in FOUR_LETTER_WORDS
            if is_four_letter_word or not 0 <= length <= limits.buffer_max:
                self._is_passthrough = True
                break
            end = INT.size + length
            if len(self._unparsed_bytes) < end:
                break
            frame = bytes(self._unparsed_bytes[:end])
            del self._unparsed_bytes[:end]
            if self._awaits_handshake and not self.inbound:
                self._note_handshake(frame)
            elif self._needs_turn(frame):
                self.waiting.append(frame)
                continue
            self.inbound.put(frame)
        if self._is_passthrough and self._unparsed_bytes:
            rest = bytes(self._unparsed_bytes)
            self._unparsed_bytes.clear()
            self.inbound.flush()
            self.client.data_received(rest)

    def _needs_turn(self, frame: bytes) -> bool:
        if not (self.table.has_turns and is_program_tag(self.tag)):
            return False
        is_whole = len(frame) >= REQUEST_HEADER.size
        return is_whole and REQUEST_HEADER.unpack_from(frame)[1] >= 0

    def _note_handshake(self, frame: bytes) -> None:
        with suppress(MalformedRecord, struct.error):
            request = unpack_connect_request(frame[INT.size :])
            self._claimed_session = request.session
            self.tag = request.protocol_version

    # --- as the client port's transport -----------------------------------------

    def write(self, data: bytes) -> None:
        """Queue the server's messages."""
        if self._is_passthrough:
            self._write_to_socket(data)
            return
        for frame in split_frames(data):
            if not self.socket.is_closing():
                self.outbound.put(frame)
        self.outbound.flush()
        if self.outbound.size > QUEUED_BYTES_MAX:
            self._drop_connection()

    def close(self) -> None:
        """Close the server's side now, and the socket after what is queued."""
        if self._server_closed:
            return
        self._close_server_side()
        self.outbound.put(CLOSE_MARKER)
        self.outbound.flush()

    def abort(self) -> None:
        """Close, and drop what is queued; an isolated client does not notice."""
        self.outbound.clear()
        self._close_server_side()
        self.outbound.put(CLOSE_MARKER)
        self.outbound.flush()

    def is_closing(self) -> bool:
        """Return whether the server's side is closed."""
        return self._server_closed

    def pause_reading(self) -> None:
        """Stop reading from the socket."""
        if not self.socket.is_closing():
            self.socket.pause_reading()

    def resume_reading(self) -> None:
        """Read from the socket again."""
        if not self.socket.is_closing():
            self.socket.resume_reading()

    def get_write_buffer_size(self) -> int:
        """Return the socket's buffered bytes, excluding those that faults hold."""
        if self.socket.is_closing():
            return 0
        return int(self.socket.get_write_buffer_size())

    # --- requests ---------------------------------------------------------------

    def _match_request(self, frame: bytes) -> FaultMatch:
        request = None if self._awaits_handshake else summarize_request(frame)
        match = FaultMatch([], [])
        for fault in self._faults():
            if fault.action == ISOLATE or fault.messages == EVENTS:
                continue
            if not fault.is_selective:
                if fault.messages == REQUESTS:
                    match.definite_faults.append(fault)
            elif request is not None and request.matches(fault.op, fault.path):
                match.add(fault)
        return match

    def _deliver_request(self, frame: bytes, faults: list[ClientFault]) -> None:
        if frame == CLOSE_MARKER:
            self._close_server_side()
            return
        request = None if self._awaits_handshake else summarize_request(frame)
        self._awaits_handshake = False
        if request is not None:
            loss_fault = _loss_fault(faults)
            if loss_fault is not None and loss_fault.messages == REQUESTS:
                path = self.table.shown_path(request.path)
                event = RequestLost(loss_fault.id, self.session, request.name, path)
                self.table.publish(note(event, EXTERNAL_CAUSE))
                self._drop_connection()
                return
            if reply_faults := [fault for fault in faults if fault.messages == REPLIES]:
                self._faults_by_xid[request.xid] = request, reply_faults
            if loss_fault is not None:
                self._will_lose_reply = True
                self.inbound.clear()
                self._unparsed_bytes.clear()
        self.client.data_received(frame)
        self._detach_soon()

    # --- replies and watch events -----------------------------------------------

    def _match_response(self, frame: bytes) -> FaultMatch:
        xid = None if frame == CLOSE_MARKER else reply_xid(frame)
        match = FaultMatch([], [])
        if xid in self._faults_by_xid:
            match.definite_faults.extend(self._faults_by_xid[xid][1])
        for fault in self._faults():
            if xid != Xid.EVENT:
                if fault.messages == REPLIES and not fault.is_selective:
                    match.definite_faults.append(fault)
            elif fault.messages == EVENTS:
                path = summarize_event(frame).path
                if path_matches(path, fault.path):
                    match.add(fault)
        return match

    def _deliver_response(self, frame: bytes, _faults: list[ClientFault]) -> None:
        if frame == CLOSE_MARKER:
            self._close_socket()
            return
        if reply_xid(frame) == self.passed_xid:
            self.passed_xid = None
        request, faults = self._faults_by_xid.pop(reply_xid(frame), (None, []))
        loss_fault = _loss_fault(faults)
        if request is not None and loss_fault is not None:
            zxid, result, path = summarize_reply(request, frame)
            path = self.table.shown_path(path)
            event = ReplyLost(
                loss_fault.id, self.session, request.name, path, result, zxid
            )
            self.table.publish(note(event, EXTERNAL_CAUSE))
            self._drop_connection()
            return
        if self.conn.trace and not self.socket.is_closing():
            self.conn.trace.delivered(frame)
        self._write_to_socket(frame)
        self._detach_soon()

    def _write_to_socket(self, data: bytes) -> None:
        if not self.socket.is_closing():
            self.socket.write(data)

    # --- effects of the faults --------------------------------------------------

    def _faults(self) -> list[ClientFault]:
        return self.table.for_client(self.session, self.tag)

    def _is_isolated(self) -> bool:
        """Return whether the client is isolated; publish an event the first time."""
        if self._is_passthrough or (self._awaits_handshake and not self.inbound):
            return False  # it may be a four-letter word, which the lab itself needs
        for fault in self._faults():
            if fault.action == ISOLATE:
                if self._is_first_report(fault):
                    event = ClientIsolated(fault.id, self.session)
                    self.table.publish(note(event, EXTERNAL_CAUSE))
                return True
        return False

    def _report_delay(self, frame: bytes, fault: ClientFault) -> None:
        if frame != CLOSE_MARKER and (self._is_first_report(fault) or fault.count):
            event = MessageDelayed(
                fault.id, self.session, fault.messages, fault.delay_ms
            )
            self.table.publish(note(event, EXTERNAL_CAUSE))

    def _is_first_report(self, fault: ClientFault) -> bool:
        first = fault.id not in self._reported_faults
        self._reported_faults.add(fault.id)
        return first

    def _drop_connection(self) -> None:
        """Close both the client's and the server's side of the connection at once."""
        self.outbound.clear()
        self._close_socket()
        self._close_server_side()

    def _close_socket(self) -> None:
        if self.socket.is_closing():
            return
        unsent_bytes = self.socket.get_write_buffer_size()
        self.socket.close()
        if unsent_bytes:
            asyncio.get_running_loop().call_later(LINGER_S, self.socket.abort)

    def _close_server_side(self) -> None:
        if self._server_closed:
            return
        self._server_closed = True
        self.inbound.clear()
        self.resume_reading()  # to notice when the client gives up
        asyncio.get_running_loop().call_soon(self._notify_server_closed)

    def _notify_server_closed(self) -> None:
        for request, faults in self._faults_by_xid.values():
            if loss_fault := _loss_fault(
                faults
            ):  # the connection broke before there was a reply
                path = self.table.shown_path(request.path)
                where = (loss_fault.id, self.session, request.name, path)
                if not self.outbound:
                    self.table.publish(
                        note(ReplyLost(*where, "unknown", 0), EXTERNAL_CAUSE)
                    )
        if not self.outbound:
            self._faults_by_xid.clear()
        self.client.connection_lost(None)
        if self.socket.is_closing():
            self._end()


def _loss_fault(faults: list[ClientFault]) -> ClientFault | None:
    return next((fault for fault in faults if fault.action == LOSE), None)
