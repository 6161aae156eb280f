"""Execute one client command, and describe its result."""

from typing import NamedTuple

from labctl.base.console.glyphs import CONTROL_CHARS, one_line
from labctl.base.i18n.text import Text, text_or_literal
from labctl.base.system import clock
from labctl.core.clients.client import Client, Reply, SessionExpired, request_body
from labctl.core.clients.grammar import RECURSIVE, WITH_STAT, Command
from labctl.core.clients.history import Call, ZnodeStat
from labctl.core.config.topology import Topology
from node.cli_grammar import permission_letters
from node.wire import client as wire
from node.wire.client import Err, Op
from node.wire.jute import INT, pack, read_ustring, unpack
from node.zxid import show

_CREATE_MODES = ("plain", "ephemeral", "sequential", "both")  # by the flags of a create
_CONTENT_READS = ("get", "children")
_BINARY_SHOWN = 100  # characters
ERROR_NAMES = {code: name for name, code in vars(Err).items() if isinstance(code, int)}


class CommandResult(NamedTuple):
    """The result of a client command, and the node that replied."""

    command: Command
    call: Call
    node: int
    took_ms: float
    is_private: bool = False  # it has read a znode that not everybody may read

    @property
    def ok(self) -> bool:
        """Whether the command succeeded."""
        return self.call.err == Err.OK

    @property
    def is_expired(self) -> bool:
        """Whether the command was not sent, because its session had expired."""
        return self.call.err == Err.SESSION_EXPIRED and self.call.zxid < 0

    @property
    def result(self) -> str:
        """ZooKeeper's name for the outcome: OK, NO_NODE, BAD_VERSION …"""
        return ERROR_NAMES.get(self.call.err, str(self.call.err))


async def execute_command(
    client: Client, command: Command, nodes: dict[int, int]
) -> CommandResult:
    """Execute a command; `nodes` maps ports to ids. ConnectionLost if no reply."""
    start_s = clock.monotonic()
    if command.kind == "check":  # Java answers it only inside a multi
        command = Command("multi", command.path, parts=(command,))
    is_private = False
    try:
        probe = None
        # A simulated lab has only open ACLs.
        if command.kind in _CONTENT_READS and not clock.current_virtual():
            probe = await client.send_acl_probe(command.path)
        call = await _send(client, command)
        is_private = probe is not None and not _is_world_readable(await probe)
    except SessionExpired:
        call = client.new_call(command.kind, command.path, err=Err.SESSION_EXPIRED)
    took_ms = (clock.monotonic() - start_s) * 1000
    node = nodes.get(client.endpoint, 0)
    return CommandResult(command, call, node, took_ms, is_private)


def _is_world_readable(acl_reply: Reply) -> bool:
    if acl_reply.err:
        return False
    acl, _ = unpack(wire.GetACLResponse, acl_reply.body)
    return any(who.scheme == "world" and perms & wire.Perm.READ for perms, who in acl)


async def _send(client: Client, command: Command) -> Call:
    if command.kind == "multi":
        return await _multi(client, command)
    if command.kind == "watch":
        return await _set_watch(client, command)
    if command.kind == "getAcl":
        return await _get_acl(client, command.path)
    if command.flags & RECURSIVE:
        return await _list_subtree(client, command)
    return await client.call(
        command.kind,
        command.path,
        data=command.data,
        version=command.version,
        flags=command.create_flags,
        watch=command.watch,
    )


async def _set_watch(client: Client, command: Command) -> Call:
    """Set a watch on a znode's data (or creation), and on its children."""
    exists = await client.call("exists", command.path, watch=True)
    if not exists.err:
        await client.call("children", command.path, watch=True)
    return exists._replace(err=Err.OK, value="" if exists.err else "there")


async def _get_acl(client: Client, path: str) -> Call:
    reply = await client.request_raw(Op.GET_ACL, pack(wire.PathRequest(path)))
    call = client.new_call("getAcl", path, err=reply.err, zxid=reply.zxid)
    if reply.err:
        return call
    acl, stat = unpack(wire.GetACLResponse, reply.body)
    entries = [
        f"{identity.scheme}:{identity.id}:{permission_letters(perms)}"
        for perms, identity in acl
    ]
    return call._replace(value=",".join(entries), stat=ZnodeStat.of(stat._asdict()))


async def _list_subtree(client: Client, command: Command) -> Call:
    """Return a call whose `names` are all paths below a znode, parents first."""
    root = await client.call("children", command.path, watch=command.watch)
    if command.watch and not root.err:  # zkCli also watches the root's data
        await client.call("exists", command.path, watch=True)
    descendants = []
    level = _child_paths(root)
    zxid = root.zxid
    while level:
        replies = [
            await client.send("children", path, watch=command.watch) for path in level
        ]
        level = []
        for reply in replies:
            call = await reply
            zxid = call.zxid
            if call.err == Err.NO_NODE:  # deleted since its parent was listed
                continue
            if call.err:
                return call
            descendants.append(call.path)
            level += _child_paths(call)
    return root._replace(names=tuple(sorted(descendants)), zxid=zxid)


def _child_paths(call: Call) -> list[str]:
    return [f"{call.path.rstrip('/')}/{name}" for name in sorted(call.names)]


async def _multi(client: Client, command: Command) -> Call:
    reply = await client.request_raw(Op.MULTI, multi_body(command))
    err = reply.err
    value = ""
    if not err:
        err, value = _multi_outcome(command, reply.body)
    return client.new_call("multi", command.path, err=err, zxid=reply.zxid, value=value)


def multi_body(command: Command) -> bytes:
    """Serialize the body of a multi."""
    return b"".join(map(_encode_multi_part, command.parts)) + wire.MULTI_END


def _encode_multi_part(part: Command) -> bytes:
    op = {"create": Op.CREATE, "set": Op.SET_DATA, "delete": Op.DELETE}
    header = wire.MULTI_HEADER.pack(op.get(part.kind, Op.CHECK), 0, -1)  # 0: not done
    return header + request_body(part)


def _multi_outcome(command: Command, body: bytes) -> tuple[int, str]:
    """Return a multi's first real error and its operation, or the created paths."""
    offset = 0
    created_paths = []
    for part in command.parts:
        kind, _done, _err = wire.MULTI_HEADER.unpack_from(body, offset)
        offset += wire.MULTI_HEADER.size
        if kind == Op.ERROR:
            (err,) = INT.unpack_from(body, offset)
            offset += INT.size
            if err not in (Err.OK, Err.RUNTIME_INCONSISTENCY):
                return err, f"{part.kind} {part.path}"
        elif kind in (Op.CREATE, Op.CREATE2):
            path, offset = read_ustring(body, offset)
            created_paths.append(path or "")
        elif kind == Op.SET_DATA:
            offset += wire.STAT.size
    return Err.OK, " ".join(created_paths)


# --- output ----------------------------------------------------------------------


def result_text(result: CommandResult) -> Text:
    """Describe a command's result in one line."""
    call = result.call
    command = result.command
    params: dict[str, object] = {
        "path": command.path,
        "made": call.value or command.path,
        "value": _shown_value(call.value or ""),
        "names": "  ".join(sorted(call.names)),
        "gap": "  ",
        "count": len(call.names),
        "version": call.stat.version if call.stat else 0,
        "kind": Text(f"data.mode.{_CREATE_MODES[command.create_flags]}"),
        "parts": len(command.parts),
        "stat": _format_stat(call),
    }
    if result.ok:
        key = f"data.done.{command.kind}"
        if command.kind == "children" and not call.names:
            key = "data.done.childless"
        if command.kind == "watch" and not call.value:
            key = "data.done.watch-absent"
        if command.flags & WITH_STAT:
            return Text("data.with-stat", {**params, "reply": Text(key, params)})
        return Text(key, params)
    part = call.value or ""  # of a multi: create /a
    kind, _, path = (part or f"{command.kind} {call.path}").partition(" ")
    params |= {"path": path, "parent": path.rpartition("/")[0]}
    parent_is_missing = (kind, call.err) == ("create", Err.NO_NODE)
    reason = "NO_PARENT" if parent_is_missing else result.result
    cause = text_or_literal(f"data.err.{reason}", result.result, params)
    failed = {"result": result.result, "why": cause, "part": part}
    key = "data.failed.multi" if part and command.kind == "multi" else "data.failed"
    if command.kind == "deleteall" and call.names:
        key = "data.failed.deleteall"
    return Text(key, {**params, **failed})


def _shown_value(value: str) -> str | Text:
    """Return text as it is, and the beginning of binary data on one line."""
    if not CONTROL_CHARS.search(value):
        return value
    head = one_line(value[:_BINARY_SHOWN])
    return Text("data.binary", {"head": head}) if len(value) > _BINARY_SHOWN else head


def follows_zab(topology: Topology) -> bool:
    """Return whether Zab's rules explain what the servers do with a write."""
    return not (topology.replication_file or has_planted_bug())


def has_planted_bug() -> bool:
    """Return whether the servers are known not to follow the protocol."""
    return clock.current().monitor() is not None


def _format_stat(call: Call) -> str:
    stat = call.stat
    if stat is None:
        return "-"
    stat_text = (
        f"czxid={show(stat.czxid)} mzxid={show(stat.mzxid)} pzxid={show(stat.pzxid)}"
        f" version={stat.version} cversion={stat.cversion}"
        f" children={stat.num_children}"
    )
    return f"{stat_text} ephemeralOwner=0x{stat.owner:x}" if stat.owner else stat_text
