"""Puts a recorded request and its reply into a client's words.

`ClientDid.value` holds either the data of a write or a part of the reply.
"""

import re
from functools import partial

from node.events.client_events import ClientDid

_SEQUENTIAL_NAME = re.compile(r"([^\s/\[]*)(\d{10})(?![\w-])")
_SHORT_NUMBER = re.compile(r"…\d+")
_COMMAND_BY_OP = {"children": "ls"}
_DEFAULT_NAMES = ("do", "async", "call", "sh")  # `ClientDid.client` without `--client`


def client_of(event: ClientDid) -> str:
    """Return the name that `do --client` gave the client, if any."""
    return "" if event.client in _DEFAULT_NAMES else event.client


def request_of(event: ClientDid) -> str:
    """Return the request: its operation, its path, and the data of a write."""
    if event.parts:
        return f"{event.op} {'; '.join(event.parts)}"
    words = [_COMMAND_BY_OP.get(event.op, event.op), event.path]
    value_is_path = event.op == "create" and event.value.startswith(event.path)
    if event.op in ("create", "set") and not value_is_path:
        words.append(event.value)
    return " ".join(filter(None, words))


def command_of(event: ClientDid) -> str:
    """Return the request as zkCli would take it, with its options."""
    op, _, arguments = request_of(event).partition(" ")
    flags = {"-e": event.ephemeral, "-s": event.sequential, "-w": event.watch}
    options = [flag for flag, is_set in flags.items() if is_set and op != "addWatch"]
    if event.version >= 0:
        options.append(f"-v {event.version}")
    return " ".join(filter(None, (op, *options, arguments)))


def format_reply(event: ClientDid) -> str:
    """Return the reply: what was read, a sequential name, "ok", or the error's name."""
    if not event.outcome.is_ok:
        return event.result
    if event.op == "get":
        return f'"{event.value}"'
    is_listing_known = event.children or event.zxid >= 0
    if event.op == "children" and is_listing_known:
        return f"[{event.children}]"
    return event.created.rpartition("/")[2] if event.sequential else "ok"


def shortened(text: str, limit: int) -> str:
    """Cut a text to a length. Sequential names lose their middle, not their number."""
    if len(text) <= limit:
        return text
    short = text
    for kept in (16, 8, 5, 0):
        short = _SEQUENTIAL_NAME.sub(partial(_short_name, kept=kept), text)
        if len(short) <= limit:
            return short
    number = _SHORT_NUMBER.search(short)
    if number and number.end() >= limit:
        return short[: max(0, limit - len(number[0]))] + number[0]
    return re.sub(r"…\d*$", "", short[: limit - 1]) + "…"


def _short_name(name: re.Match[str], kept: int) -> str:
    """Return the start of a sequential name, and its number without the zeros."""
    return f"{name[1][:kept]}…{int(name[2])}"
