"""Describes a stop: the server, its state, its message, and the call's arguments."""

import inspect
from collections import deque
from types import FrameType

from labctl.i18n.text import Text
from node.wire.txn import show_entry
from node.zxid import show_value
from simulator.lab.calls import ServerCall

_VALUE_CHARS_MAX = 240
_ITEMS_MAX = 40
_INDENT = " " * 9  # of the arguments, below the description


def describe_stop(call: ServerCall) -> list[Text]:
    """Return the lines that say which server has stopped, and what it is handling."""
    params = {"sid": call.sid, "function": call.frames[-1].f_code.co_qualname}
    node = call.process.node
    if node is None:
        return [Text("break.stopped.starting", params)]
    params["state"] = node.peer.state.name
    params["epoch"] = node.peer.history.current_epoch
    params["zxid"] = show_value("zxid", node.peer.history.last_zxid)
    lines = [Text("break.stopped", params)]
    if handled := call.handled():
        key = "break.event" if handled.sender is None else "break.message"
        content = shorten(repr(handled.content))
        lines.append(Text(key, {"sid": handled.sender, "content": content}))
    return lines


def describe_arguments(frame: FrameType) -> list[Text]:
    """Return a line for each argument of a call, except `self`."""
    arguments = inspect.getargvalues(frame)
    lines = []
    for name in arguments.args:
        if name != "self" and name in arguments.locals:
            value = show(name, arguments.locals[name], indent=_INDENT)
            lines.append(
                Text(
                    "break.argument", {"indent": _INDENT, "name": name, "value": value}
                )
            )
    return lines


def show(name: str, value: object, *, indent: str = "", in_full: bool = False) -> str:
    """Format a value: zxids in hex, entries decoded, and records one to a line."""
    cut = str if in_full else shorten
    if not isinstance(value, list | deque) or not _are_records(name, value):
        return cut(_show_one(name, value))
    if len(value) == 1:
        return f"[{cut(_show_one(name, value[0]))}]"
    lines = [f"{cut(_show_one(name, item))}," for item in value]
    if len(lines) > _ITEMS_MAX and not in_full:
        lines[_ITEMS_MAX:] = ["…"]
    return "".join(["[\n", *(f"{indent}    {line}\n" for line in lines), f"{indent}]"])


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
