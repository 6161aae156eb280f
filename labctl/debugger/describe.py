"""Describes a stop: the server, its state, its message, and the call's arguments."""

import inspect
from types import FrameType

from labctl.i18n.text import Text
from node.zxid import show_value
from simulator.lab.calls import ServerCall

_VALUE_CHARS_MAX = 240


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
            value = shorten(show_value(name, arguments.locals[name]))
            lines.append(
                Text(
                    "break.argument", {"indent": " " * 9, "name": name, "value": value}
                )
            )
    return lines


def shorten(text: str) -> str:
    """Cut a value's text to about three lines."""
    if len(text) <= _VALUE_CHARS_MAX:
        return text
    return f"{text[:_VALUE_CHARS_MAX]}…"
