"""Gives events the number of the node that wrote them.

A server signs its events with its myid. After an edit, that may be another node's
number, or 0 if the server is standalone.
"""

import re
from pathlib import Path

_SIGNATURE = re.compile(r'"node":-?\d+,"boot"')


def signed_by(sid: int, lines: list[str]) -> list[str]:
    """Return the lines of a node's event stream, each with that node's number."""
    own = f'"node":{sid},"boot"'
    return [line if own in line else _SIGNATURE.sub(own, line, 1) for line in lines]


def signed_lines(path: Path, text: str) -> list[str]:
    """Return the lines of `lab.jsonl`, or of a node's `nN/events.jsonl`."""
    if path.name != "events.jsonl":
        return text.splitlines()
    return signed_by(int(path.parent.name.removeprefix("n")), text.splitlines())
