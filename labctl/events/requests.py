"""Splits a recorded client operation into its request and its reply.

`ClientDid.value` holds either the data of a write or a part of the reply.
"""

from node.client_events import ClientDid

_COMMAND_BY_OP = {"children": "ls"}
_DEFAULT_NAMES = ("do", "async", "call", "sh")  # `ClientDid.client` without `--client`


def client_of(event: ClientDid) -> str:
    """Return the name that `do --client` gave the client, if any."""
    return "" if event.client in _DEFAULT_NAMES else event.client


def request_of(event: ClientDid) -> str:
    """Return the request: its operation, its path, and the data of a write."""
    words = [_COMMAND_BY_OP.get(event.op, event.op), event.path]
    value_is_path = event.op == "create" and event.value.startswith(event.path)
    if event.op in ("create", "set") and not value_is_path:
        words.append(event.value)
    return " ".join(filter(None, words))


def format_reply(event: ClientDid) -> str:
    """Return the reply: the data that was read, "ok", or the name of the error."""
    if not event.result.startswith("ok"):
        return event.result
    return f'"{event.value}"' if event.op == "get" else "ok"
