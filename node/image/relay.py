"""Carries labctl's HTTP requests to this container's server, through `docker exec`.

Run as `python3 -S -E …/relay.py LAB ID`. A request is a line with its length, then its
bytes; so is a response, which is empty if the server does not listen. The relay exits
when its input ends. It imports little, so that it starts quickly.
"""

import _socket  # what the module `socket` is made of
import sys

assert sys.platform != "win32"  # it runs in the image


def forward(address: str, request: bytes) -> bytes:
    """Send one request; return all that the server sends before it closes."""
    connection = _socket.socket(_socket.AF_UNIX)
    try:
        connection.connect(address)
        connection.sendall(request)
        return b"".join(iter(lambda: connection.recv(1 << 16), b""))
    except OSError:
        return b""
    finally:
        connection.close()


if __name__ == "__main__":
    lab, sid = sys.argv[1:]
    for length in sys.stdin.buffer:
        body = sys.stdin.buffer.read(int(length))
        response = forward(f"\0quorumlab-{lab}-{sid}", body)
        sys.stdout.buffer.write(b"%d\n%b" % (len(response), response))
        sys.stdout.buffer.flush()
