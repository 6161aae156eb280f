"""Read a node's tree without opening a client session.

Opening a session is a write: it would change the state being observed, and is
impossible while a COMMIT is held back. For nodes without an AdminServer we fall back to
a client.
"""

from typing import Any

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.core.clients.endpoints import run_command, run_in_session
from labctl.core.clients.execute import CommandResult
from labctl.core.clients.grammar import RECURSIVE, Command
from labctl.core.clients.history import READ_OPS, Call, ZnodeStat
from labctl.core.lab.open_lab import OpenLab
from node.wire.client import Err


def inspect_znodes(
    lab: OpenLab, sid: int, path: str, *, recursive: bool = False
) -> dict[str, Any] | None:
    """Return the node's zxid and its znodes by path; None if it cannot be asked."""
    try:
        return dict(lab.admin.send(sid, "glance", {"path": path, "deep": recursive}))
    except LabError:
        return None


def read(lab: OpenLab, sid: int, command: Command) -> CommandResult | None:
    """Run a read on one node; None if the node does not reply."""
    start_s = clock.monotonic()
    recursive = bool(command.flags & RECURSIVE)
    state = None
    if command.kind in READ_OPS:
        state = inspect_znodes(lab, sid, command.path, recursive=recursive)
    if state is not None and not (recursive and is_truncated(state["znodes"])):
        call = _as_call(command, state, start_s)
        took_ms = (clock.monotonic() - start_s) * 1000
        is_private = any(znode.get("private") for znode in state["znodes"].values())
        return CommandResult(command, call, sid, took_ms, is_private)
    try:
        return run_in_session(
            lab, [sid], lambda client: run_command(lab, client, command, "call")
        )
    except LabError:
        return None


def is_truncated(subtree: dict[str, Any]) -> bool:
    """Return whether the node left out part of a large subtree."""
    descendants = sum(len(znode["names"]) for znode in subtree.values())
    return bool(subtree) and len(subtree) < 1 + descendants


def _as_call(command: Command, state: dict[str, Any], start_s: float) -> Call:
    znode = state["znodes"].get(command.path)
    call = Call(0, 0, 0, command.kind, command.path, start_s, clock.monotonic())
    call = call._replace(zxid=state["zxid"])
    if znode is None:
        return call._replace(err=Err.NO_NODE)
    value = znode["data"] if command.kind == "get" else None
    names = tuple(znode["names"]) if command.kind == "children" else ()
    if command.flags & RECURSIVE:
        names = tuple(sorted(state["znodes"].keys() - {command.path}))
    return call._replace(value=value, names=names, stat=ZnodeStat.of(znode))
