"""Shows a client's actions and their results as Python."""

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import (
    ANNOUNCE,
    APPLY,
    DEADLOCK,
    FINISH,
    WORK,
    Action,
    Reply,
    as_bytes,
)
from labctl.classroom.assignments.recipes.runtime.client import multi_results
from labctl.classroom.assignments.recipes.runtime.exceptions import ERROR_BY_CODE
from labctl.classroom.assignments.recipes.runtime.stat import ZnodeStat
from labctl.core.clients.grammar import EPHEMERAL, SEQUENTIAL, Command
from node.usercode.runner import printable
from node.wire.client import Err

_METHODS = {"children": "get_children", "multi": "commit"}


def method_of(action: Action) -> str:
    """Return the name that the student's code calls for this action."""
    if action.command is None:
        return WORK if action.kind == FINISH else action.kind
    return _METHODS.get(action.command.kind, action.command.kind)


def call_text(action: Action) -> str:
    """Return an action as a call with its arguments."""
    if action.command is not None:
        return printable(_request_text(action.command))
    argument = (
        "" if action.value is None and action.kind != ANNOUNCE else repr(action.value)
    )
    if action.kind == APPLY:
        argument = repr(as_bytes(str(action.value)))
    return printable(f"{method_of(action)}({argument})")


def result_text(command: Command, reply: Reply) -> str:
    """Return what a request returned, or the name of the exception that it raised."""
    if command.kind == "exists" and reply.err == Err.NO_NODE:
        return "None"
    if reply.err:
        return ERROR_BY_CODE[reply.err].__name__
    stat = ZnodeStat(reply.stat)
    result: object
    match command.kind:
        case "get":
            result = (as_bytes(reply.value), stat)
        case "children":
            result = list(reply.value)
        case "set" | "exists":
            result = stat
        case "delete":
            result = True
        case "multi":
            result = multi_results(command, reply)
        case _:
            result = reply.value
    return printable(repr(result))


def short_call_text(action: Action, reply: Reply) -> str:
    """Return a request without its arguments, and the gist of its result."""
    command, method = action.command, method_of(action)
    if command is None or action.kind == DEADLOCK:
        return method
    if reply.err or command.kind in ("children", "multi"):
        return f"{method} → {result_text(command, reply)}"
    if command.kind == "get":
        return printable(f"get → {as_bytes(reply.value)!r}")
    return f"{method} ✓"


def source_line(source: Source, action: Action) -> int:
    """Return the source line that made the call, skipping retry helpers."""
    callers = (line for line in action.stack if method_of(action) in source.line(line))
    return next(callers, action.stack[0] if action.stack else 0)


def _request_text(command: Command) -> str:
    if command.kind == "multi":
        return f"transaction({', '.join(map(_request_text, command.parts))})"
    arguments = [repr(command.path)]
    if command.data or command.kind == "set":
        arguments.append(repr(as_bytes(command.data)))
    if command.version != -1:
        arguments.append(f"version={command.version}")
    if command.flags & EPHEMERAL:
        arguments.append("ephemeral=True")
    if command.flags & SEQUENTIAL:
        arguments.append("sequence=True")
    if command.watch:
        arguments.append("watch=…")
    return f"{_METHODS.get(command.kind, command.kind)}({', '.join(arguments)})"
