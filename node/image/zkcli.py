"""A stand-in for `zkCli.sh`: its everyday commands, with its output and exit codes."""

import shlex
import socket
import struct
import sys
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from getopt import GetoptError
from queue import SimpleQueue
from threading import Lock, Thread

from node import cli_grammar
from node.cli_grammar import GrammarError, ParsedLine
from node.wire import client as wire
from node.wire.client import Err, EventType, Op
from node.wire.jute import INT, pack, read_buffer, read_ustring, unpack, ustring_bytes

_REPLY_HEADER = struct.Struct(">iqi")  # xid, zxid, error
_OPEN_ACL = (wire.ACL(wire.Perm.ALL, wire.Id("world", "anyone")),)
_EVENTS = {
    EventType.NODE_CREATED: "NodeCreated",
    EventType.NODE_DELETED: "NodeDeleted",
    EventType.NODE_DATA_CHANGED: "NodeDataChanged",
    EventType.NODE_CHILDREN_CHANGED: "NodeChildrenChanged",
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
    """One client session; background threads ping, and print watch events."""

    def __init__(self, server: str, timeout_ms: int) -> None:
        host, colon, port = server.rpartition(":")
        address = (host.strip("[]"), int(port)) if colon else (server, 2181)
        self.socket = socket.create_connection(address, timeout_ms / 1000)
        request = wire.ConnectRequest(0, 0, timeout_ms, 0, bytes(16), read_only=False)
        try:
            self.socket.sendall(wire.frame(wire.pack_connect_request(request)))
            response = wire.unpack_connect_response(self._read_frame())
        except OSError:
            self.socket.close()
            raise
        self.timeout_ms = response.timeout_ms
        self.socket.settimeout(self.timeout_ms / 1000)
        self.lock = Lock()
        self.replies: SimpleQueue[bytes | OSError] = SimpleQueue()
        Thread(target=self._receive, daemon=True).start()
        Thread(target=self._ping, daemon=True).start()

    def request(self, op: int, path: str, body: bytes) -> bytes:
        """Send a request and return the body of its reply."""
        xid = wire.Xid.PING if op == Op.PING else 1
        with self.lock:
            self.socket.sendall(wire.frame(INT.pack(xid) + INT.pack(op) + body))
            reply = self.replies.get()
        if isinstance(reply, OSError):
            self.replies.put(reply)  # every later request fails too
            raise reply
        if error := _REPLY_HEADER.unpack_from(reply)[2]:
            raise RequestError(
                f"{_ERRORS.get(error, f'KeeperErrorCode = {error}')}: {path}"
            )
        return reply[_REPLY_HEADER.size :]

    def read(self, op: int, path: str, *, watch: bool) -> bytes:
        """Send a read, which may set a watch."""
        return self.request(op, path, ustring_bytes(path) + bytes([watch]))

    def subtree(self, root: str, *, watch: bool = False) -> list[str]:
        """Return a znode and all below it, parents first, in zkCli's order."""
        if watch:  # zkCli also watches the root's data
            self.read(Op.GET_DATA, root, watch=True)
        paths = [root]
        unvisited = [root]
        while unvisited:
            path = unvisited.pop()
            names = _child_names(self.read(Op.GET_CHILDREN2, path, watch=watch))
            children = [f"{path.rstrip('/')}/{name}" for name in names]
            paths += children
            unvisited += reversed(children)
        return paths

    def close(self) -> None:
        """End the session, and with it its ephemerals."""
        with suppress(OSError, RequestError), self.socket:
            self.request(Op.CLOSE_SESSION, "", b"")

    def _ping(self) -> None:
        with suppress(OSError, RequestError):  # the next command reports it
            while True:
                time.sleep(self.timeout_ms / 3000)
                self.request(Op.PING, "", b"")

    def _receive(self) -> None:
        try:
            while True:
                frame = self._read_frame()
                if INT.unpack_from(frame)[0] == wire.Xid.EVENT:
                    _print_event(unpack(wire.WatcherEvent, frame[_REPLY_HEADER.size :]))
                else:
                    self.replies.put(frame)
        except OSError as error:
            self.replies.put(error)

    def _read_frame(self) -> bytes:
        return self._read_bytes(INT.unpack(self._read_bytes(INT.size))[0])

    def _read_bytes(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            chunk = self.socket.recv(min(size - len(data), 1 << 16))
            if not chunk:
                raise ConnectionError("the server closed the connection")
            data += chunk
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
                _print_lines(_run_line(session, line))
                code = 0
            except (RequestError, ValueError) as error:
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


def _print_lines(lines: list[str]) -> None:
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    sys.stdout.flush()


def _print_event(event: wire.WatcherEvent) -> None:
    details = f"state:SyncConnected type:{_EVENTS[event.type]} path:{event.path}"
    _print_lines(["", "WATCHER::", "", f"WatchedEvent {details}"])


def _run_line(session: Session, line: str) -> list[str]:
    """Run a command and return its output; ValueError if it is invalid."""
    if line == "help":
        usages = sorted([*cli_grammar.usage_lines(), "quit"])
        return [
            "ZooKeeper -server host:port cmd args",
            *(f"\t{usage}" for usage in usages),
        ]
    name = ""
    try:
        name, *args = cli_grammar.split(line)
        command = cli_grammar.parse(name, args)
    except GrammarError as error:
        raise ValueError(_describe_error(error, name)) from None
    if command.kind in ("children", "get", "getAcl", "exists"):
        lines, reply = _read(session, command)
    else:
        lines, reply = _write(session, command)
    if command.with_stat or command.kind == "exists":
        lines.append(_format_stat(unpack(wire.Stat, reply[-wire.STAT.size :])))
    return lines


def _describe_error(error: GrammarError, name: str) -> str:
    path = error.params.get("path", "")
    match error.reason:
        case "unclear":
            return error.params["why"]
        case "unknown-verb" | "nothing":
            names = ", ".join(cli_grammar.COMMANDS)
            return f"quorumlab's stand-in knows {names}, help, quit"
        case "bad-path" if not path.startswith("/"):
            return "Path must start with / character"
        case "bad-path":
            return f"Path must not end with / or contain //: {path}"
        case "undeletable":
            return f"{path} holds ZooKeeper's own znodes and cannot be deleted"
        case _:
            name = cli_grammar.ALIASES.get(name, name)
            return f"{name} {cli_grammar.COMMANDS[name].usage}"


def _read(session: Session, command: ParsedLine) -> tuple[list[str], bytes]:
    """Return the lines to print, and the reply, which ends with the stat."""
    path = command.path
    watch = "w" in command.options
    if "R" in command.options:
        return session.subtree(path, watch=watch), b""
    if command.kind == "children":
        reply = session.read(Op.GET_CHILDREN2, path, watch=watch)
        return [f"[{', '.join(_child_names(reply))}]"], reply
    if command.kind == "get":
        reply = session.read(Op.GET_DATA, path, watch=watch)
        value, _ = read_buffer(reply, 0)
        return ["null" if value is None else value.decode("utf-8", "replace")], reply
    if command.kind == "getAcl":
        reply = session.request(Op.GET_ACL, path, ustring_bytes(path))
        lines = []
        for perms, identity in unpack(wire.GetACLResponse, reply).acl:
            lines.append(f"'{identity.scheme},'{identity.id}")
            lines.append(f": {cli_grammar.permission_letters(perms)}")
        return lines, reply
    return [], session.read(Op.EXISTS, path, watch=watch)


def _write(session: Session, command: ParsedLine) -> tuple[list[str], bytes]:
    """Send a command that goes through the leader; return its lines and its reply."""
    path = command.path
    data = None if command.data is None else command.data.encode()
    if command.kind == "create":
        body = pack(wire.CreateRequest(path, data, _OPEN_ACL, command.create_flags))
        reply = session.request(Op.CREATE, path, body)
        return [f"Created {read_ustring(reply, 0)[0]}"], reply
    if command.kind == "set":
        body = pack(wire.SetDataRequest(path, data, command.version))
        return [], session.request(Op.SET_DATA, path, body)
    if command.kind == "sync":
        return ["Sync is OK"], session.request(Op.SYNC, path, ustring_bytes(path))
    targets = session.subtree(path) if command.kind == "deleteall" else [path]
    targets.sort(key=lambda target: target.count("/"))
    for target in reversed(targets):
        body = pack(wire.DeleteRequest(target, command.version))
        session.request(Op.DELETE, target, body)
    return [], b""


def _child_names(reply: bytes) -> list[str]:
    (count,) = INT.unpack_from(reply)
    offset = INT.size
    names = []
    for _ in range(count):
        name, offset = read_ustring(reply, offset)
        names.append(name or "")
    return sorted(names)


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
