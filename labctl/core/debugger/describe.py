"""Describes a stop: the server, its state, its message, and the call's arguments."""

import inspect
from collections import deque

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text
from node.wire.txn import show_entry
from node.zxid import show_value
from simulator.lab.calls import ServerCall

_VALUE_CHARS_MAX = 240
_ITEMS_MAX = 40


def print_stop(console: Console, call: ServerCall) -> None:
    """Say which server has stopped, what it is handling, and the call's arguments."""
    frame = call.frames[-1]
    params = {"sid": call.sid, "function": frame.f_code.co_qualname}
    if (node := call.process.node) is None:
        console.heading(Text("break.stopped.starting", params))
    else:
        params["state"] = node.peer.state.name
        params["epoch"] = node.peer.history.current_epoch
        params["zxid"] = show_value("zxid", node.peer.history.last_zxid)
        console.heading(Text("break.stopped", params))
        _print_input(console, call)
    arguments = inspect.getargvalues(frame)
    for name in arguments.args:
        if name != "self" and name in arguments.locals:
            console.field("args", f"{name} = {show(name, arguments.locals[name])}")


def _print_input(console: Console, call: ServerCall) -> None:
    if handled := call.handled():
        content = shorten(repr(handled.content))
        if handled.sender is None:
            console.field("input", content)
        else:
            params = {"sid": handled.sender, "content": content}
            console.field("message", Text("break.message", params))


def show(name: str, value: object, *, in_full: bool = False) -> str:
    """Format a value: zxids in hex, entries decoded, and records one to a line."""
    cut = str if in_full else shorten
    if not isinstance(value, list | deque) or not _are_records(name, value):
        return cut(_show_one(name, value))
    if len(value) == 1:
        return f"[{cut(_show_one(name, value[0]))}]"
    lines = [f"{cut(_show_one(name, item))}," for item in value]
    if len(lines) > _ITEMS_MAX and not in_full:
        lines[_ITEMS_MAX:] = ["…"]
    return "".join(["[\n", *(f"    {line}\n" for line in lines), "]"])


def _are_records(name: str, items: list[object] | deque[object]) -> bool:
    """Return whether these are effects, proposals, requests or log entries."""
    return any(hasattr(item, "_fields") or _is_entry(name, item) for item in items)


def _is_entry(name: str, value: object) -> bool:
    """Return whether a variable, or a function's result, is a packed transaction."""
    return isinstance(value, bytes) and name.endswith(("entry", "entries", "prepare"))


def _show_one(name: str, value: object) -> str:
    if isinstance(value, bytes) and _is_entry(name, value):
        return f"<{len(value)} bytes: {show_entry(value)}>"
    return show_value(name, value)


def shorten(text: str) -> str:
    """Cut a value's text to about three lines."""
    if len(text) <= _VALUE_CHARS_MAX:
        return text
    return f"{text[:_VALUE_CHARS_MAX]}…"
