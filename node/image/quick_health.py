"""A fast path for `node.image health`, which runs every few seconds.

It only checks whether the client port reports a serving server, which is the usual
case; otherwise it runs the full `node.image health`.  To start quickly it is run by
path, as `python3 -S -E …/quick_health.py [alive]`, and imports neither `site`, nor the
package, nor `socket`, whose import would take longer than the whole check.
"""

import os
import sys
from _socket import socket  # what the module `socket` is made of

_TIMEOUT_S = 2


def serving() -> str:
    """Return the server's mode from `srvr`; "" if the full check is needed."""
    defaults = {"ZOO_CONF_DIR": "/conf", "ZOO_DATA_DIR": "/data"}
    for folder in (
        os.environ.get(name) or default for name, default in defaults.items()
    ):
        try:
            with open(f"{folder}/zoo.cfg", encoding="latin-1") as file:  # noqa: PTH123
                return _query_server_mode(
                    dict(line.split("=", 1) for line in file if "=" in line)
                )
        except (OSError, ValueError):
            continue
    return ""


def _query_server_mode(config: dict[str, str]) -> str:
    host = config.get("clientPortAddress", "127.0.0.1").strip()
    sock = socket()
    reply = b""
    try:
        sock.settimeout(_TIMEOUT_S)
        sock.connect((host, int(config.get("clientPort", "2181"))))
        sock.sendall(b"srvr")
        while data := sock.recv(4096):
            reply += data
    finally:
        sock.close()
    return reply.decode().partition("Mode: ")[2].partition("\n")[0]


if __name__ == "__main__":
    if mode := serving():
        sys.stdout.write(f"serves as {mode}\n")
    else:
        command = [sys.executable, "-m", "node.image", "health", *sys.argv[1:]]
        os.execv(sys.executable, command)  # noqa: S606  (ourselves)
