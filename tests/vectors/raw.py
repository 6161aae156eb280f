"""Minimal ZooKeeper framing, enough to find where each message ends.

The recorder must not use the codecs that its recordings test, so it has its own
few lines of `struct`.  Everything is big-endian; a buffer or string is a length
(-1: null) and its bytes.
"""

import socket
import struct
from typing import Any, NamedTuple

NULL = struct.pack(">i", -1)
PASSWORD = bytes(16)


def buffer(data: bytes) -> bytes:
    """Return length-prefixed bytes, as jute writes buffers and strings."""
    return struct.pack(">i", len(data)) + data


class RecordedMessage(NamedTuple):
    """One message of a conversation."""

    by: str  # the sender: java, or the recorder's role
    what: str  # its name: FOLLOWERINFO, getData, watch event…
    data: bytes

    def as_json(self) -> dict[str, str]:
        """Return the message in the JSON format of the test vector files."""
        return {"by": self.by, "what": self.what, "hex": self.data.hex()}


class RecordingConnection:
    """A connection that records the messages of both sides."""

    def __init__(self, link: socket.socket, role: str):
        """Record the traffic on `link`, labelling our messages with `role`."""
        self.link = link
        self.me = role
        self.messages: list[RecordedMessage] = []
        self._received = b""
        link.settimeout(60)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def send(self, what: str, data: bytes) -> None:
        """Send a message and record it."""
        self.messages.append(RecordedMessage(self.me, what, data))
        self.link.sendall(data)

    def note(self, what: str) -> bytes:
        """Record the bytes received since the last message, and return them."""
        data, self._received = self._received, b""
        self.messages.append(RecordedMessage("java", what, data))
        return data

    def drop(self) -> None:
        """Discard the bytes received since the last recorded message."""
        self._received = b""

    def take(self, count: int) -> bytes:
        """Read exactly this many bytes."""
        data = b""
        while len(data) < count:
            part = self.link.recv(count - len(data))
            if not part:
                raise ConnectionError(f"closed after {data!r}")
            data += part
        self._received += data
        return data

    def read_int32(self) -> int:
        """Read an int."""
        return int(struct.unpack(">i", self.take(4))[0])

    def read_int64(self) -> int:
        """Read a long."""
        return int(struct.unpack(">q", self.take(8))[0])

    def read_buffer(self) -> bytes:
        """Read a buffer or string; null is returned as empty."""
        return self.take(max(self.read_int32(), 0))

    def frame(self) -> bytes:
        """Read a length-prefixed frame."""
        return self.take(self.read_int32())


_PACKET_NAMES = (
    "? REQUEST PROPOSAL ACK COMMIT PING REVALIDATE SYNC INFORM COMMITANDACTIVATE "
    "NEWLEADER FOLLOWERINFO UPTODATE DIFF TRUNC SNAP OBSERVERINFO LEADERINFO "
    "ACKEPOCH INFORMANDACTIVATE"
).split()


class Packet(NamedTuple):
    """A quorum packet, without its authinfo field."""

    name: str
    zxid: int
    data: bytes


def packet(name: str, zxid: int, data: bytes | None = None) -> bytes:
    """Return the bytes of a quorum packet without authinfo."""
    body = NULL if data is None else buffer(data)
    return struct.pack(">iq", _PACKET_NAMES.index(name), zxid) + body + NULL


def read_packet(connection: RecordingConnection) -> Packet:
    """Read one quorum packet, and record it under its type name."""
    kind, zxid, data = (
        connection.read_int32(),
        connection.read_int64(),
        connection.read_buffer(),
    )
    for _ in range(max(connection.read_int32(), 0)):
        connection.read_buffer(), connection.read_buffer()
    connection.note(_PACKET_NAMES[kind])
    return Packet(_PACKET_NAMES[kind], zxid, data)


def read_packets_until(connection: RecordingConnection, *names: str) -> Packet:
    """Read and record packets until one has one of these types."""
    while (packet := read_packet(connection)).name not in names:
        pass
    return packet


def read_snapshot(connection: RecordingConnection) -> None:
    """Read the tree that follows a SNAP packet, up to its signature."""
    for _ in range(connection.read_int32()):
        connection.read_int64(), connection.read_int32()
    for _ in range(connection.read_int32()):
        connection.read_int64()
        for _ in range(connection.read_int32()):
            connection.read_int32(), connection.read_buffer(), connection.read_buffer()
    while connection.read_buffer() != b"/":
        connection.read_buffer(), connection.read_int64(), connection.take(60)
    connection.read_buffer()
    connection.note("snapshot stream")


def learner_info(sid: int) -> bytes:
    """Return the payload of a FOLLOWERINFO packet."""
    return struct.pack(">qiq", sid, 0x10000, 0)


def initial_message(sid: int, host: str, port: int) -> bytes:
    """Return the initial message of an election connection."""
    return struct.pack(">qq", -65536, sid) + buffer(f"{host}:{port}".encode())


class Ballot(NamedTuple):
    """A notification's fields, in wire order."""

    state: int
    leader: int
    zxid: int
    election_epoch: int
    peer_epoch: int


def notification(ballot: Ballot, config: bytes) -> bytes:
    """Return a framed notification, version 2."""
    body = struct.pack(">iqqqq", *ballot) + struct.pack(">i", 2) + buffer(config)
    return buffer(body)


def read_notification(connection: RecordingConnection, what: str) -> Ballot:
    """Read one notification and record it."""
    body = connection.frame()
    connection.note(what)
    numbers: Any = struct.unpack_from(">iqqqq", body)
    return Ballot(*numbers)
