"""A stand-in for `zkCli.sh`: its everyday commands, with its output and exit codes."""

import shlex
import socket
import struct
import sys
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from getopt import GetoptError, getopt
from threading import Lock, Thread

from node.wire import client as wire
from node.wire.client import Err, Op
from node.wire.jute import INT, pack, read_buffer, read_ustring, ustring_bytes

_REPLY_HEADER = struct.Struct(">iqi")  # xid, zxid, error
_OPEN_ACL = (wire.ACL(wire.Perm.ALL, wire.Id("world", "anyone")),)
_COMMANDS = {  # options, and how it is typed
    "ls": ("sR", "ls [-s] [-R] path"),
    "get": ("s", "get [-s] path"),
    "stat": ("", "stat path"),
    "create": ("es", "create [-s] [-e] path [data]"),
    "set": ("sv:", "set [-s] [-v version] path data"),
    "delete": ("v:", "delete [-v version] path"),
    "deleteall": ("", "deleteall path"),
    "sync": ("", "sync path"),
}
_ERRORS = {
    Err.NO_NODE: "Node does not exist",
    Err.NODE_EXISTS: "Node already exists",
    Err.NOT_EMPTY: "Node not empty",
    Err.BAD_VERSION: "version No is not valid ",
    Err.NO_AUTH: "Insufficient permission ",
    Err.BAD_ARGUMENTS: "Arguments are not valid ",
    Err.NO_CHILDREN_FOR_EPHEMERALS: "Ephemerals cannot have children",
}


class RequestError(Exception):
    """The server answered with an error."""


class Session:
    """One client session; a background thread pings to keep it alive."""

    def __init__(self, server: str, timeout_ms: int) -> None:
        host, colon, port = server.rpartition(":")
        address = (host.strip("[]"), int(port)) if colon else (server, 2181)
        with socket.create_connection(address, timeout_ms / 1000) as sock:
            self.stream = sock.makefile("rwb")
        self.lock = Lock()
        connect_request = wire.ConnectRequest(
            0, 0, timeout_ms, 0, bytes(16), read_only=False
        )
        reply = self._exchange(wire.pack_connect_request(connect_request))
        self.timeout_ms = wire.unpack_connect_response(reply).timeout_ms
        Thread(target=self._ping, daemon=True).start()

    def request(self, op: int, path: str, body: bytes | None = None) -> bytes:
        """Send a request and return the reply; without a body it is a read."""
        body = ustring_bytes(path) + b"\0" if body is None else body
        xid = wire.Xid.PING if op == Op.PING else 1
        reply = self._exchange(INT.pack(xid) + INT.pack(op) + body)
        if error := _REPLY_HEADER.unpack_from(reply)[2]:
            raise RequestError(
                f"{_ERRORS.get(error, f'KeeperErrorCode = {error}')}: {path}"
            )
        return reply[_REPLY_HEADER.size :]

    def children(self, path: str) -> list[str]:
        """Return the names below a znode, sorted."""
        reply = self.request(Op.GET_CHILDREN, path)
        at = INT.size
        names = []
        while at < len(reply):
            name, at = read_ustring(reply, at)
            names.append(name or "")
        return sorted(names)

    def subtree(self, root_path: str) -> list[str]:
        """Return a znode and all below it, parents first."""
        paths = [root_path]
        for path in paths:
            paths.extend(f"{path.rstrip('/')}/{name}" for name in self.children(path))
        return paths

    def close(self) -> None:
        """End the session, and with it its ephemerals."""
        with suppress(OSError, RequestError), self.stream:
            self.request(Op.CLOSE_SESSION, "", b"")

    def _ping(self) -> None:
        with suppress(OSError, ValueError, RequestError):  # the next command reports it
            while True:
                time.sleep(self.timeout_ms / 3000)
                self.request(Op.PING, "", b"")

    def _exchange(self, message: bytes) -> bytes:
        with self.lock:
            self.stream.write(INT.pack(len(message)) + message)
            self.stream.flush()
            return self._read(INT.unpack(self._read(INT.size))[0])

    def _read(self, size: int) -> bytes:
        if len(data := self.stream.read(size)) < size:
            raise ConnectionError("the server closed the connection")
        return data


def main(args: list[str]) -> int:
    """Run one command, or those on stdin; return the last one's exit code."""
    options = {"-server": "localhost:2181", "-timeout": "30000"}
    while args[1:] and args[0] in options:
        name, options[name], *args = args
    servers = options["-server"]
    if "/" in servers:
        raise GetoptError("-server takes no chroot: write the paths in full")
    sys.stdout.write(f"Connecting to {servers}\n")
    code = 0
    with closing(_connect(servers, int(options["-timeout"]))) as session:
        for line in [shlex.join(args)] if args else _read_command_lines(servers):
            if line == "quit":
                break
            try:
                reply = list(_run_command(session, *shlex.split(line)))
                sys.stdout.writelines(f"{text}\n" for text in reply)
                code = 0
            except (RequestError, GetoptError, ValueError, struct.error) as error:
                sys.stderr.write(f"{error}\n")
                code = 1
    return code


def _connect(servers: str, timeout_ms: int) -> Session:
    """Connect to the servers in turn, retrying while they may still be electing."""
    end = time.monotonic() + min(timeout_ms / 1000, 3)
    while time.monotonic() < end:
        for server in servers.split(","):
            with suppress(OSError):
                return Session(server, timeout_ms)
        time.sleep(0.2)
    raise ConnectionError(f"KeeperErrorCode = ConnectionLoss for {servers}")


def _read_command_lines(servers: str) -> Iterator[str]:
    prompt = f"[zk: {servers}(CONNECTED)] " if sys.stdin.isatty() else ""
    with suppress(EOFError):
        while True:
            if line := input(prompt).strip():
                yield line


def _run_command(session: Session, command: str, *args: str) -> Iterator[str]:
    if command not in _COMMANDS:
        raise GetoptError(f"quorumlab's stand-in knows {', '.join(_COMMANDS)}, quit")
    short_options, usage = _COMMANDS[command]
    pairs, rest = getopt(list(args), short_options)
    options = dict(pairs)
    if len(rest) not in {"create": (1, 2), "set": (2,)}.get(command, (1,)):
        raise GetoptError(usage)
    path = rest[0]
    if not path.startswith("/"):
        raise GetoptError("Path must start with / character")
    data = rest[1].encode() if rest[1:] else None
    yield from _request(session, command, path, data, options)
    if command == "stat" or ("-s" in options and command != "create"):
        yield _format_stat(
            wire.Stat(*wire.STAT.unpack(session.request(Op.EXISTS, path)))
        )


def _request(
    session: Session,
    command: str,
    path: str,
    data: bytes | None,
    options: dict[str, str],
) -> Iterator[str]:
    version = int(options.get("-v", -1))
    if command == "ls" and "-R" in options:
        yield from session.subtree(path)
    elif command == "ls":
        yield f"[{', '.join(session.children(path))}]"
    elif command == "get":
        value, _ = read_buffer(session.request(Op.GET_DATA, path), 0)
        yield "null" if value is None else value.decode("utf-8", "replace")
    elif command == "create":
        flags = ("-e" in options) + 2 * ("-s" in options)
        body = pack(wire.CreateRequest(path, data, _OPEN_ACL, flags))
        yield f"Created {read_ustring(session.request(Op.CREATE, path, body), 0)[0]}"
    elif command == "set":
        session.request(
            Op.SET_DATA, path, pack(wire.SetDataRequest(path, data, version))
        )
    elif command == "sync":
        session.request(Op.SYNC, path, ustring_bytes(path))
        yield "Sync is OK"
    elif command in ("delete", "deleteall"):
        for target in reversed(
            session.subtree(path) if command == "deleteall" else [path]
        ):
            session.request(
                Op.DELETE, target, pack(wire.DeleteRequest(target, version))
            )


def _format_stat(stat: wire.Stat) -> str:
    def format_date(ms: int) -> str:
        return time.strftime("%a %b %d %H:%M:%S %Z %Y", time.localtime(ms / 1000))

    return f"""\
cZxid = {stat.czxid:#x}
ctime = {format_date(stat.ctime)}
mZxid = {stat.mzxid:#x}
mtime = {format_date(stat.mtime)}
pZxid = {stat.pzxid:#x}
cversion = {stat.cversion}
dataVersion = {stat.version}
aclVersion = {stat.aversion}
ephemeralOwner = {stat.ephemeral_owner % 2**64:#x}
dataLength = {stat.data_length}
numChildren = {stat.num_children}"""
