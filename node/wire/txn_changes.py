"""What a transaction does to the tree and the sessions, as a lab's events record it.

A change is a line of tab-separated fields, and a multi has a line for each operation.
As in `summary_of`, private znodes and long data are left out.
"""

import json
from collections.abc import Callable, Iterator
from typing import NamedTuple

from node.wire.client import Op
from node.wire.jute import read
from node.wire.txn import (
    COMMAND_NAMES,
    HEADER_BYTES,
    RECORD_TYPES,
    SUMMARY_DATA_MAX,
    header_of,
)

OMITTED_DATA = "…"
_ENCODED_MAX = 512  # characters of JSON for one transaction


class Change(NamedTuple):
    """One change of a znode or a session."""

    op: str  # create | set | delete | open | close | unknown
    path: str = ""  # of an unknown change: it is at or below this znode, if any
    session: int = 0  # that opens or closes, or that owns a new ephemeral znode
    version: int = 0
    data: str = ""

    def encode(self) -> str:
        """Return the change as one line."""
        return "\t".join(map(str, self))


UNKNOWN = Change("unknown")


def encode_changes(entry: bytes, is_public: Callable[[str], bool]) -> str:
    """Return the changes of a transaction; "" if it changes nothing that is drawn."""
    header = header_of(entry)
    changes = [*_changes(header.type, entry[HEADER_BYTES:], header.session, is_public)]
    deleted = {change.path for change in changes if change.op == "delete"}
    if any(change.op != "delete" and change.path in deleted for change in changes):
        return UNKNOWN.encode()  # `is_public` knows only the last znode of that name
    text = "\n".join(change.encode() for change in changes)
    return text if len(json.dumps(text)) <= _ENCODED_MAX else UNKNOWN.encode()


def decode_changes(text: str) -> tuple[Change, ...]:
    """Parse the result of `encode_changes`; anything else is an unknown change."""
    rows = [line.split("\t") for line in text.split("\n") if line]
    try:
        return tuple(
            Change(op, path, int(session), int(version), data)
            for op, path, session, version, data in rows
        )
    except ValueError:
        return (UNKNOWN,)


def _changes(
    kind: int, body: bytes, session: int, is_public: Callable[[str], bool]
) -> Iterator[Change]:
    op = COMMAND_NAMES.get(kind)
    if kind == Op.CREATE_SESSION:
        yield Change("open", session=session)
    elif kind == Op.CLOSE_SESSION:
        yield Change("close", session=session)
    elif op == "multi":
        for part in read(RECORD_TYPES[kind], body, 0)[0].operations:
            yield from _changes(part.type, part.record, session, is_public)
    elif op in ("create", "set", "delete"):
        record, _ = read(RECORD_TYPES[kind], body, 0)
        parent = record.path.rpartition("/")[0] or "/"
        if not is_public(parent if op == "delete" else record.path):
            yield Change(UNKNOWN.op, _private_root(record.path, is_public))
            return
        owner = session if getattr(record, "ephemeral", False) else 0
        data = _shown_data(getattr(record, "data", None) or b"")
        yield Change(op, record.path, owner, getattr(record, "version", 0), data)


def _private_root(path: str, is_public: Callable[[str], bool]) -> str:
    """Return the topmost private znode on a path; everybody can list its name."""
    ancestor = ""
    for name in path.split("/"):
        ancestor = f"{ancestor.rstrip('/')}/{name}"
        if not is_public(ancestor):
            break
    return ancestor


def _shown_data(data: bytes) -> str:
    is_short_text = len(data) <= SUMMARY_DATA_MAX and data.isascii()
    if is_short_text and data.decode().isprintable():
        return data.decode()
    return OMITTED_DATA
