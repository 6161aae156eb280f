"""What a transaction does to the tree and the sessions, as a lab's events record it.

A change is a line of tab-separated fields, and a multi has a line for each operation.
As in `summary_of`, private znodes and long data are left out.
"""

import json
from collections.abc import Callable, Iterator
from posixpath import commonpath, dirname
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
SUBTREE = "*"  # as the data of a delete: the znodes below it go too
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
    changes = [*_changes(header.type, entry[HEADER_BYTES:], header.session)]
    deleted = {change.path for change in changes if change.op == "delete"}
    if any(change.op != "delete" and change.path in deleted for change in changes):
        return _unknown_around(changes, is_public)  # it knows only a name's last znode
    # The ACL of a deleted parent is no longer known, so its children are not named.
    parents = deleted.intersection(map(dirname, deleted))
    kept = (
        change._replace(data=SUBTREE) if change.path in parents else change
        for change in changes
        if dirname(change.path) not in deleted
    )
    text = "\n".join(_shown(change, is_public).encode() for change in kept)
    if len(json.dumps(text)) > _ENCODED_MAX:
        return _unknown_around(changes, is_public)
    return text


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


def _changes(kind: int, body: bytes, session: int) -> Iterator[Change]:
    op = COMMAND_NAMES.get(kind)
    if kind == Op.CREATE_SESSION:
        yield Change("open", session=session)
    elif kind == Op.CLOSE_SESSION:
        yield Change("close", session=session)
    elif op == "multi":
        for part in read(RECORD_TYPES[kind], body, 0)[0].operations:
            yield from _changes(part.type, part.record, session)
    elif op in ("create", "set", "delete"):
        record, _ = read(RECORD_TYPES[kind], body, 0)
        owner = session if getattr(record, "ephemeral", False) else 0
        data = _shown_data(getattr(record, "data", None) or b"")
        yield Change(op, record.path, owner, getattr(record, "version", 0), data)


def _shown(change: Change, is_public: Callable[[str], bool]) -> Change:
    path = dirname(change.path) if change.op == "delete" else change.path
    if not path or is_public(path):
        return change
    return Change(UNKNOWN.op, _private_root(change.path, is_public))


def _unknown_around(changes: list[Change], is_public: Callable[[str], bool]) -> str:
    """Return an unknown change of the smallest subtree that has all these changes."""
    root = _private_root(commonpath([change.path for change in changes]), is_public)
    return Change(UNKNOWN.op, root if len(root) < _ENCODED_MAX else "").encode()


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
