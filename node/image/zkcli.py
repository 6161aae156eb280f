"""A stand-in for `zkCli.sh`: its everyday commands, with its output and exit codes."""

import shlex
import sys
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from getopt import GetoptError

from node import cli_grammar
from node.cli_grammar import GrammarError, ParsedLine
from node.image.session import CLOSED, CONNECTION_LOSS, Session
from node.wire import client as wire
from node.wire.client import Err, EventType, Op
from node.wire.jute import INT, pack, read_buffer, read_ustring, unpack, ustring_bytes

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
    """A request failed."""


class Client:
    """The requests that the commands are made of."""

    def __init__(self, session: Session) -> None:
        self.session = session

    def request(self, op: int, path: str, body: bytes, *, watch: bool = False) -> bytes:
        """Send a request and return the body of its reply."""
        if self.session.state == CLOSED:
            raise RequestError("Not connected")
        error, reply = self.session.request(op, body, path if watch else "")
        if error == CONNECTION_LOSS:
            raise RequestError(f"KeeperErrorCode = ConnectionLoss for {path}")
        if error:
            raise RequestError(
                f"{_ERRORS.get(error, f'KeeperErrorCode = {error}')}: {path}"
            )
        return reply

    def read(self, op: int, path: str, *, watch: bool) -> bytes:
        """Send a read, which may set a watch."""
        return self.request(op, path, ustring_bytes(path) + bytes([watch]), watch=watch)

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
    with closing(Session(servers, int(options["-timeout"]), _print_event)) as session:
        lines = [shlex.join(args)] if args else _read_command_lines(servers, session)
        for line in lines:
            if line == "quit":
                break
            try:
                _print_lines(_run_line(Client(session), line))
                code = 0
            except (RequestError, ValueError) as error:
                sys.stderr.write(f"{error}\n")
                code = 1
    return code


def _read_command_lines(servers: str, session: Session) -> Iterator[str]:
    with suppress(EOFError):
        while True:
            prompt = f"[zk: {servers}({session.state})] " if sys.stdin.isatty() else ""
            if line := input(prompt).strip():
                yield line


def _print_lines(lines: list[str]) -> None:
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    sys.stdout.flush()


def _print_event(state: str, event: wire.WatcherEvent | None) -> None:
    kind, path = (_EVENTS[event.type], event.path) if event else ("None", "null")
    details = f"state:{state} type:{kind} path:{path}"
    _print_lines(["", "WATCHER::", "", f"WatchedEvent {details}"])


def _run_line(client: Client, line: str) -> list[str]:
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
    if command.is_old_form:
        name = cli_grammar.ALIASES.get(name, name)
        usage = "[-s] [-w] path" if name == "get" else "[-w] path"
        sys.stderr.write(
            f"'{name} path [watch]' has been deprecated."
            f" Please use '{name} {usage}' instead.\n"
        )
    if command.kind in ("children", "get", "getAcl", "exists"):
        lines, reply = _read(client, command)
    else:
        lines, reply = _write(client, command)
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


def _read(client: Client, command: ParsedLine) -> tuple[list[str], bytes]:
    """Return the lines to print, and the reply, which ends with the stat."""
    path = command.path
    watch = "w" in command.options
    if "R" in command.options:
        return client.subtree(path, watch=watch), b""
    if command.kind == "children":
        reply = client.read(Op.GET_CHILDREN2, path, watch=watch)
        return [f"[{', '.join(_child_names(reply))}]"], reply
    if command.kind == "get":
        reply = client.read(Op.GET_DATA, path, watch=watch)
        value, _ = read_buffer(reply, 0)
        return ["null" if value is None else value.decode("utf-8", "replace")], reply
    if command.kind == "getAcl":
        reply = client.request(Op.GET_ACL, path, ustring_bytes(path))
        lines = []
        for perms, identity in unpack(wire.GetACLResponse, reply).acl:
            lines.append(f"'{identity.scheme},'{identity.id}")
            lines.append(f": {cli_grammar.permission_letters(perms)}")
        return lines, reply
    return [], client.read(Op.EXISTS, path, watch=watch)


def _write(client: Client, command: ParsedLine) -> tuple[list[str], bytes]:
    """Send a command that goes through the leader; return its lines and its reply."""
    path = command.path
    data = None if command.data is None else command.data.encode()
    if command.kind == "create":
        body = pack(wire.CreateRequest(path, data, _OPEN_ACL, command.create_flags))
        reply = client.request(Op.CREATE, path, body)
        return [f"Created {read_ustring(reply, 0)[0]}"], reply
    if command.kind == "set":
        body = pack(wire.SetDataRequest(path, data, command.version))
        return [], client.request(Op.SET_DATA, path, body)
    if command.kind == "sync":
        return ["Sync is OK"], client.request(Op.SYNC, path, ustring_bytes(path))
    targets = client.subtree(path) if command.kind == "deleteall" else [path]
    targets.sort(key=lambda target: target.count("/"))
    for target in reversed(targets):
        body = pack(wire.DeleteRequest(target, command.version))
        client.request(Op.DELETE, target, body)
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
