"""Sends one HTTP request to a node's AdminServer."""

import socket
from collections.abc import Callable
from errno import ECONNRESET

import h11

from labctl.base.system import clock
from labctl.core.config.topology import Node

_BODY_MIB_MAX = 256  # 100,000 watches take 8, and 50,000 znodes about 20

# Node, time limit in seconds, method and path, body, token -> status and body
Exchange = Callable[[Node, float, tuple[str, str], bytes, str], tuple[int, bytes]]


class NoAdminServerError(OSError):
    """The node has no AdminServer."""


def over_tcp(
    node: Node, limit_s: float, request_line: tuple[str, str], body: bytes, token: str
) -> tuple[int, bytes]:
    """Send an HTTP request to a node's AdminServer; return the status and body.

    Raises OSError on a timeout, h11.ProtocolError if the response is not HTTP.
    """
    if not node.admin:
        raise NoAdminServerError
    http = h11.Connection(h11.CLIENT)
    host = f"{node.host}:{node.admin}"
    request = encode_request(http, host, request_line, body, token)
    deadline = clock.monotonic() + limit_s
    with socket.create_connection((node.host, node.admin), limit_s) as connection:

        def receive() -> bytes:
            connection.settimeout(max(0.001, deadline - clock.monotonic()))
            return connection.recv(1 << 16)

        connection.sendall(request)
        return read_response(http, receive)


def encode_request(
    http: h11.Connection,
    host: str,
    request_line: tuple[str, str],
    body: bytes,
    token: str,
) -> bytes:
    """Return the bytes of a request."""
    method, path = request_line
    headers = [("Host", host), ("Connection", "close")]
    headers += [("Content-Length", str(len(body)))] if method != "GET" else []
    headers += [("X-Quorumlab-Token", token)] if token else []
    request = http.send(h11.Request(method=method, target=path, headers=headers))
    request += http.send(h11.Data(body)) if body else b""
    return request + http.send(h11.EndOfMessage())


def read_response(
    http: h11.Connection, receive: Callable[[], bytes]
) -> tuple[int, bytes]:
    """Receive a response; return its status and body."""
    status = 0
    reply = bytearray()
    while True:
        event = http.next_event()
        if event is h11.NEED_DATA:
            data = receive()
            if not (data or status):  # only Docker's proxy or our relay was listening
                raise ConnectionResetError(ECONNRESET, "closed without an answer")
            http.receive_data(data)
        elif isinstance(event, h11.Response):
            status = event.status_code
        elif isinstance(event, h11.Data):
            reply += event.data
            if len(reply) > _BODY_MIB_MAX << 20:
                raise h11.RemoteProtocolError(f"more than {_BODY_MIB_MAX} MiB")
        elif isinstance(event, h11.EndOfMessage | h11.ConnectionClosed):
            return status, bytes(reply)
