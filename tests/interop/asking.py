"""Raw clients whose replies are normalized, so that two servers can be compared.

Times, passwords and the order of children are dropped. Session ids become indexes, and
zxids become relative to the first one seen.
"""

import contextlib
import socket
import struct
from collections import deque
from collections.abc import Iterator
from typing import Any, NamedTuple

from tests.e2e.ensemble import ENDLESS_MS, LOOPBACK
from tests.interop import drawn
from tests.interop.drawn import RandomRequest
from tests.vectors.raw import PASSWORD, RecordingConnection, buffer

EVENT, EVENT_HEAD = -1, 16
REPLY = struct.Struct(">iqi")
STAT = struct.Struct(">qqqqiiiqiiq")
CLOSED = "closed"
# Reply fields: b a string or buffer, n names in any order, s a Stat, a an ACL,
# i a number, w a whoAmI result.
RECORDS = {
    drawn.CREATE: "b",
    drawn.CREATE2: "bs",
    drawn.CREATE_CONTAINER: "bs",
    drawn.CREATE_TTL: "bs",
    drawn.EXISTS: "s",
    drawn.GET_DATA: "bs",
    drawn.SET_DATA: "s",
    drawn.GET_ACL: "as",
    drawn.SET_ACL: "s",
    drawn.GET_CHILDREN: "n",
    drawn.GET_CHILDREN2: "ns",
    drawn.SYNC: "b",
    drawn.GET_EPHEMERALS: "n",
    drawn.GET_ALL_CHILDREN_NUMBER: "i",
    drawn.ADD_WATCH: "i",
    drawn.WHO_AM_I: "w",
    -1: "i",  # an error in a multi
}


class Answer(NamedTuple):
    """The normalized reply to a request, with the watch events before it."""

    events: list[bytes]  # before the reply, in order
    zxid: int
    err: int | str
    body: tuple[Any, ...]


class Server:
    """A server's port, and the bases for normalizing its zxids and session ids."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.first_zxid = 0
        self.sessions: list[int] = []

    def zxid(self, zxid: int) -> int:
        """Return a zxid relative to the server's first zxid."""
        return zxid - self.first_zxid if zxid > 0 else zxid

    def owner(self, owner: int) -> object:
        """Return a znode's ephemeral owner, normalized."""
        with contextlib.suppress(ValueError):
            return f"session {self.sessions.index(owner)}"
        return owner


class Client:
    """A raw client with one session and its current connection."""

    def __init__(self, server: Server) -> None:
        """Open a session."""
        self.server = server
        self.session, self.password = 0, PASSWORD
        self.xid = 0
        self.unanswered: deque[tuple[int, int]] = (
            deque()
        )  # xid and operation, not answered
        self.link: socket.socket
        self.connect()
        server.sessions.append(self.session)

    def connect(self) -> None:
        """Connect, resuming the session if there is one; watches are not restored."""
        self.link = socket.create_connection((LOOPBACK, self.server.port), 10)
        self.line = RecordingConnection(self.link, "client")
        self.link.settimeout(10)
        hello = struct.pack(">iqiq", 0, 0, ENDLESS_MS, self.session)
        self._frame(hello + buffer(self.password) + b"\0")
        reply = self.line.frame()
        _, timeout_ms, self.session = struct.unpack_from(">iiq", reply)
        assert timeout_ms == ENDLESS_MS, "the session is alive"
        self.password = reply[20:36]

    def close(self) -> None:
        """Close the connection, but not the session."""
        self.link.close()
        self.unanswered.clear()

    def close_session(self) -> None:
        """Close the session after all pending replies."""
        while self.unanswered:
            self.receive()
        self.send(RandomRequest(drawn.CLOSE_SESSION, b""))
        while self.receive().err == CLOSED:  # by an earlier request, and opened again
            self.send(RandomRequest(drawn.CLOSE_SESSION, b""))
        self.close()

    def send(self, request: RandomRequest) -> None:
        """Send a request."""
        self.xid += 1
        xid = drawn.SPECIAL_XID.get(request.op, self.xid)
        self.unanswered.append((xid, request.op))
        body = request.body
        if request.since is not None:
            body = struct.pack(">q", self.server.first_zxid + request.since) + body
        with contextlib.suppress(ConnectionError):
            self._frame(struct.pack(">ii", xid, request.op) + body)

    def receive(self) -> Answer:
        """Return the next reply, reconnecting if the server closed the connection."""
        events: list[bytes] = []
        while True:
            try:
                reply = self.line.frame()
            except ConnectionError:
                self.close()
                self.connect()
                return Answer(events, 0, CLOSED, ())
            xid, zxid, err = REPLY.unpack_from(reply)
            if xid != EVENT:
                break
            events.append(reply[EVENT_HEAD:])
        request, op = self.unanswered.popleft()
        assert xid == request
        return Answer(
            events, self.server.zxid(zxid), err, self._body(op, reply[REPLY.size :])
        )

    def _frame(self, body: bytes) -> None:
        self.link.sendall(buffer(body))

    def _body(self, op: int, body: bytes) -> tuple[object, ...]:
        if op in (drawn.MULTI, drawn.MULTI_READ) and body:
            return tuple(self._results(Reader(body)))
        fields = Reader(body).fields(RECORDS.get(op, ""), self.server)
        return fields if op in RECORDS else (body,)

    def _results(self, reader: "Reader") -> Iterator[object]:
        """Yield the result of each operation in a multi."""
        while True:
            kind, is_last, err = reader.take(">i?i")
            if is_last:
                yield reader.rest()
                return
            yield kind, err, reader.fields(RECORDS.get(kind, ""), self.server)


class Reader:
    """Reads the records of a reply one after another."""

    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, layout: str) -> tuple[int, ...]:
        """Unpack the next values with a struct format."""
        values = struct.unpack_from(layout, self.data, self.at)
        self.at += struct.calcsize(layout)
        return values

    def rest(self) -> bytes:
        """Return the bytes that have not been read yet."""
        return self.data[self.at :]

    def fields(self, record: str, server: Server) -> tuple[object, ...]:
        """Decode a reply's fields by their format letters; an error has none."""
        if not self.rest():
            return ()
        return tuple(self._field(letter, server) for letter in record)

    def _field(self, letter: str, server: Server) -> object:
        if letter == "b":
            return self._bytes()
        if letter == "i":
            return self.take(">i")[0]
        if letter == "s":
            return _stat(self.take(STAT.format), server)
        count = self.take(">i")[0]
        if letter == "n":
            return sorted(self._bytes() or b"" for _ in range(count))
        if letter == "w":
            return sorted((self._bytes(), self._bytes()) for _ in range(count))
        entries = [
            (*self.take(">i"), self._bytes(), self._bytes()) for _ in range(count)
        ]
        return sorted(entries)  # "auth" stands for ids in any order

    def _bytes(self) -> bytes | None:
        (size,) = self.take(">i")
        self.at += max(size, 0)
        return None if size < 0 else self.data[self.at - size : self.at]


def _stat(stat: tuple[int, ...], server: Server) -> tuple[object, ...]:
    """Return a Stat without its times."""
    czxid, mzxid, _, _, *numbers, owner, size, children, pzxid = stat
    zxids = [server.zxid(zxid) for zxid in (czxid, mzxid, pzxid)]
    return *zxids, *numbers, server.owner(owner), size, children
