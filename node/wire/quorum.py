"""The quorum wire format: the packets between a leader and its learners.

    QuorumPacket { int type; long zxid; buffer data; vector<Id> authinfo }

Packets follow one another with no length in front, so a reader finds the end of one
only by reading it.  `unpack_packets` takes every complete packet in a chunk: on a busy
link one chunk holds dozens.
"""

import struct
from collections.abc import Iterable, Sequence
from contextlib import suppress
from enum import IntEnum
from functools import lru_cache, partial
from itertools import zip_longest
from typing import Any, NamedTuple

from node.wire import limits
from node.wire.client import Id
from node.wire.errors import ProtocolViolation
from node.wire.operations import show_operation
from node.wire.txn import Proposal, shorten_close_session
from node.zxid import show, show_value

PROTOCOL_VERSION = 0x10000
AUTHINFO_MAX = 1024  # ids
AUTHINFO_BYTES_MAX = limits.BUFFER_MAX + limits.EXTRA_BYTES  # all of them together


class PacketType(IntEnum):
    """The kinds of packet, by ZooKeeper's numbers."""

    REQUEST = 1
    PROPOSAL = 2
    ACK = 3
    COMMIT = 4
    PING = 5
    REVALIDATE = 6
    SYNC = 7
    INFORM = 8
    COMMITANDACTIVATE = 9
    NEWLEADER = 10
    FOLLOWERINFO = 11
    UPTODATE = 12
    DIFF = 13
    TRUNC = 14
    SNAP = 15
    OBSERVERINFO = 16
    LEADERINFO = 17
    ACKEPOCH = 18
    INFORMANDACTIVATE = 19


# Packet types of the broadcast phase: published as ranges, not one by one.
BROADCAST_TYPES = frozenset(
    (
        PacketType.REQUEST,
        PacketType.PROPOSAL,
        PacketType.ACK,
        PacketType.COMMIT,
        PacketType.PING,
        PacketType.REVALIDATE,
        PacketType.SYNC,
        PacketType.INFORM,
    )
)


class Batch(NamedTuple):
    """Consecutive packets of one type, handled as a batch.

    Most batches are a single packet, with a `zxid` and `data`.  Broadcast packets
    arrive in hundreds, so each is stored as a plain (zxid, data) tuple.
    """

    type: int
    pairs: Sequence[tuple[int, Any]]  # each packet's zxid, and its data or None
    # The client's identities for each REQUEST; trailing empty ones are omitted.
    authinfos: Sequence[tuple[Id, ...] | None] = ()

    @classmethod
    def of(cls, type_: int, zxid: int, data: bytes | None = None) -> "Batch":
        """Return a batch of one packet."""
        return cls(type_, [(zxid, data)])

    @property
    def zxid(self) -> int:
        """The zxid of the first packet, or the only one."""
        return self.pairs[0][0]

    @property
    def data(self) -> bytes | None:
        """The data of the first packet, or the only one."""
        data: bytes | None = self.pairs[0][1]
        return data

    @property
    def last(self) -> int:
        """The zxid of the last packet."""
        return self.pairs[-1][0]

    def proposals(self) -> list[Proposal]:
        """Return the transactions that PROPOSAL or INFORM packets carry."""
        return list(map(_new_proposal, self.pairs))

    def __repr__(self) -> str:
        name = next((t.name for t in PacketType if t == self.type), self.type)
        if self.type in _TXN_TYPES:
            return f"Batch({name}, {self.proposals()})"
        if self.type == PacketType.REQUEST:
            with suppress(ProtocolViolation):
                return f"Batch({name}, {[unpack_request(d) for _, d in self.pairs]})"
        zxids = ", ".join(show_value("zxid", zxid) for zxid, _ in self.pairs)
        return f"Batch({name}, zxids=[{zxids}])"


class LearnerInfo(NamedTuple):
    """The payload of FOLLOWERINFO and OBSERVERINFO."""

    sid: int
    protocol_version: int = PROTOCOL_VERSION
    config_version: int = 0


class ForwardedRequest(NamedTuple):
    """A client's write on its way to the leader, in a REQUEST packet."""

    session: int
    cxid: int
    op: int
    body: bytes
    ids: tuple[Id, ...] = ()  # the client's identities: the packet's authinfo

    def __repr__(self) -> str:
        operation = show_operation(self.op, self.body)
        session = show(self.session)
        return f"ForwardedRequest({operation}, session={session}, cxid={self.cxid})"


_PACKET_HEADER = struct.Struct(">iqi")  # type, zxid, length of data
_INT = struct.Struct(">i")
_NO_AUTHINFO = b"\xff\xff\xff\xff"  # null, as jute has it
_NO_DATA_OR_AUTHINFO = 2 * _NO_AUTHINFO  # neither data nor authinfo
_EMPTY_PACKET = struct.Struct(">iqii")  # a packet with neither data nor authinfo
_HEADER_BYTES = _PACKET_HEADER.size
_PACKET_MIN_BYTES = _EMPTY_PACKET.size
_DATA_LENGTH_OFFSET = _HEADER_BYTES - _INT.size
_LEARNER_INFO = struct.Struct(">qiq")
_REQUEST_HEADER = struct.Struct(">qii")
_SESSION_TOUCH = struct.Struct(">qi")
_REVALIDATE_REPLY = struct.Struct(">q?")
_unpack_head, _pack_empty, _pack_head = (
    _PACKET_HEADER.unpack_from,
    _EMPTY_PACKET.pack,
    _PACKET_HEADER.pack,
)
_new_tuple = tuple.__new__  # makes a NamedTuple in half the time
_new_proposal = partial(_new_tuple, Proposal)
_SNAP = int(PacketType.SNAP)
_TXN_TYPES = (PacketType.PROPOSAL, PacketType.INFORM)


@lru_cache
def _pack_authinfo(authinfo: tuple[Id, ...] | None) -> bytes:
    if authinfo is None:
        return _NO_AUTHINFO
    parts = [_INT.pack(len(authinfo))]
    for identity in authinfo:
        for text in identity:
            parts += [_INT.pack(len(text.encode())), text.encode()]
    return b"".join(parts)


def pack_packets(*batches: Batch) -> bytes:
    """Encode batches of packets.

    Like `unpack_packets` it is on every write's path, and written for speed.
    """
    parts: list[bytes] = []
    for kind, pairs, authinfos in batches:
        if authinfos:
            for (zxid, data), authinfo in zip_longest(pairs, authinfos):
                head = _pack_head(kind, zxid, -1 if data is None else len(data))
                parts += (head, data or b"", _pack_authinfo(authinfo))
            continue
        for zxid, data in pairs:
            if data is None:
                parts.append(_pack_empty(kind, zxid, -1, -1))
            else:
                parts += (_pack_head(kind, zxid, len(data)), data, _NO_AUTHINFO)
    return b"".join(parts)


def unpack_packets(buffer: bytes, at: int = 0) -> tuple[list[Batch], int]:
    """Decode all complete packets from `at`; return batches and the end offset.

    Consecutive packets of one broadcast type form a batch; any other packet stands
    alone, because it is an event of its own.  Stops after a SNAP, which is followed by
    a tree rather than a packet.
    """
    batches: list[Batch] = []
    while len(buffer) - at >= _PACKET_MIN_BYTES:
        if buffer.startswith(_NO_DATA_OR_AUTHINFO, at + _DATA_LENGTH_OFFSET):
            batch, at = _unpack_empty_packets(buffer, at)
        else:
            batch, at = _unpack_batch(buffer, at)
        if not batch.pairs:
            break
        batches.append(batch)
        if batch.type == _SNAP:
            break
    return batches, at


def _unpack_empty_packets(buffer: bytes, at: int) -> tuple[Batch, int]:
    """Read packets with neither data nor authinfo, as ACK and COMMIT are."""
    kind = _unpack_head(buffer, at)[0]
    pairs = []
    count_max = (
        (len(buffer) - at) // _PACKET_MIN_BYTES if kind in BROADCAST_TYPES else 1
    )
    packets = memoryview(buffer)[at : at + count_max * _PACKET_MIN_BYTES]
    for next_kind, zxid, length, ids in _EMPTY_PACKET.iter_unpack(packets):
        if next_kind != kind or length != -1 or ids != -1:
            break
        pairs.append((zxid, None))
    return _new_tuple(Batch, (kind, pairs, ())), at + _PACKET_MIN_BYTES * len(pairs)


def _unpack_batch(buffer: bytes, at: int) -> tuple[Batch, int]:
    """Read packets of any kind; most repeat the previous one's authinfo."""
    kind = _unpack_head(buffer, at)[0]
    end = len(buffer)
    data_max = limits.packet_max()
    pairs: list[tuple[int, Any]] = []
    authinfos: list[tuple[Id, ...] | None] = []
    raw_authinfo, authinfo = _NO_AUTHINFO, None  # the latest, encoded and decoded
    while end - at >= _PACKET_MIN_BYTES:
        next_kind, zxid, length = _unpack_head(buffer, at)
        start = at + _HEADER_BYTES
        stop = start + length
        if next_kind != kind:
            break
        if 0 <= length <= data_max and buffer.startswith(raw_authinfo, stop):
            pairs.append((zxid, buffer[start:stop]))
            at = stop + len(raw_authinfo)
        else:
            packet, next_offset = unpack_packet(buffer, at)
            if packet is None:
                break
            pairs += packet.pairs
            authinfo = packet.authinfos[0] if packet.authinfos else None
            stop = max(stop, start)
            raw_authinfo = buffer[stop:next_offset]
            at = next_offset
            if authinfo is not None:  # fill in for earlier packets without one
                authinfos += [None] * (len(pairs) - 1 - len(authinfos))
        if authinfo is not None:
            authinfos.append(authinfo)
        if kind not in BROADCAST_TYPES:
            break
    return _new_tuple(Batch, (kind, pairs, tuple(authinfos))), at


def unpack_packet(buffer: bytes, at: int) -> tuple[Batch | None, int]:
    """Decode one packet; return it and its end offset, or (None, at) if partial."""
    if len(buffer) - at < _EMPTY_PACKET.size:
        return None, at
    kind, zxid, length = _PACKET_HEADER.unpack_from(buffer, at)
    start = at + _HEADER_BYTES
    is_oversized = length > limits.packet_max()
    if is_oversized and (kind not in _TXN_TYPES or length > limits.proposal_max()):
        raise _too_long_error(kind, length)
    if length < -1:
        raise ProtocolViolation(f"packet type {kind} with {length} bytes")
    stop = start + length if length > 0 else start
    if len(buffer) < stop + 4:
        return None, at
    (count,) = _INT.unpack_from(buffer, stop)
    data = None if length < 0 else buffer[start:stop]
    if data is not None and is_oversized:
        data = shorten_close_session(data)  # shortened for our log and our learners
        if len(data) > limits.packet_max():
            raise _too_long_error(kind, length)
    if count == -1:
        return Batch.of(kind, zxid, data), stop + 4
    authinfo, next_offset = _unpack_authinfo(buffer, stop + 4, count)
    if authinfo is None:
        return None, at
    return Batch(kind, [(zxid, data)], (authinfo,)), next_offset


def _too_long_error(kind: int, length: int) -> ProtocolViolation:
    why = "more than jute.maxbuffer allows"
    return ProtocolViolation(f"packet type {kind} with {length} bytes, {why}")


def _unpack_authinfo(
    buffer: bytes, at: int, count: int
) -> tuple[tuple[Id, ...] | None, int]:
    if not 0 <= count <= AUTHINFO_MAX:
        raise ProtocolViolation(f"authinfo of {count} ids")
    texts: list[str] = []
    end_offset_max = at + AUTHINFO_BYTES_MAX
    for _ in range(2 * count):
        if len(buffer) - at < 4:
            return None, at
        (length,) = _INT.unpack_from(buffer, at)
        if not 0 <= length <= end_offset_max - at:
            raise ProtocolViolation(f"authinfo text of {length} bytes")
        at += 4
        if len(buffer) - at < length:
            return None, at
        try:
            texts.append(buffer[at : at + length].decode())
        except UnicodeDecodeError as error:
            raise ProtocolViolation(f"authinfo is not text: {error}") from None
        at += length
    return tuple(map(Id, texts[::2], texts[1::2])), at


def pack_learner_info(info: LearnerInfo) -> bytes:
    """Encode a LearnerInfo (20 bytes)."""
    return _LEARNER_INFO.pack(*info)


def unpack_learner_info(data: bytes | None) -> LearnerInfo:
    """Decode a LearnerInfo of 8, 12 or 20 bytes: later releases made it longer."""
    if data is None or len(data) not in (8, 12, 20):
        raise ProtocolViolation(f"learner info of {len(data or b'')} bytes")
    sid, version, config = _LEARNER_INFO.unpack(data.ljust(20, b"\0"))
    return LearnerInfo(sid, version, config)


def pack_request(session: int, cxid: int, op: int, body: bytes) -> bytes:
    """Return the data of a REQUEST packet."""
    return _REQUEST_HEADER.pack(session, cxid, op) + body


def unpack_request(
    data: bytes | None, authinfo: tuple[Id, ...] | None = None
) -> ForwardedRequest:
    """Decode a REQUEST packet."""
    if data is None or len(data) < _REQUEST_HEADER.size:
        raise ProtocolViolation("REQUEST without a session")
    session, cxid, op = _REQUEST_HEADER.unpack_from(data)
    body = data[_REQUEST_HEADER.size :]
    return _new_tuple(ForwardedRequest, (session, cxid, op, body, authinfo or ()))


def pack_touches(timeout_by_session: dict[int, int]) -> bytes:
    """Return the data of a learner's PING: its active sessions and their timeouts."""
    return b"".join(
        [_SESSION_TOUCH.pack(*touch) for touch in timeout_by_session.items()]
    )


def unpack_touches(data: bytes | None) -> dict[int, int]:
    """Decode the data of a learner's PING (or REVALIDATE: one entry)."""
    if data is None or len(data) % _SESSION_TOUCH.size:
        raise ProtocolViolation(f"session table of {len(data or b'')} bytes")
    return dict(_SESSION_TOUCH.iter_unpack(data))


def sessions_moved_packet(sessions: Iterable[int]) -> Batch:
    """Return the packet that tells a learner that sessions have resumed elsewhere.

    It is a PING with a session table, which ZooKeeper takes for an ordinary PING.
    """
    return Batch.of(PacketType.PING, -1, pack_touches(dict.fromkeys(sessions, 0)))


def pack_revalidation(session: int, *, alive: bool) -> bytes:
    """Return the data of a leader's answer to REVALIDATE."""
    return _REVALIDATE_REPLY.pack(session, alive)


def unpack_revalidation(data: bytes | None) -> tuple[int, bool]:
    """Decode a leader's answer: the session, and whether it is alive."""
    if data is None or len(data) != _REVALIDATE_REPLY.size:
        raise ProtocolViolation("REVALIDATE without a session")
    session, alive = _REVALIDATE_REPLY.unpack(data)
    return session, alive
