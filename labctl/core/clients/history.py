"""The history of client requests and watch events that the checkers verify.

One `Call` per request, one `Event` per watch that fired. `order` is the arrival order
of one client's replies and events, across all of its connections. A write without a
reply has `returned=None`: it may have happened, or not.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from labctl.base.system.inputs import read_limited

WRITE_OPS = frozenset({"create", "set", "delete"})
READ_OPS = frozenset({"get", "exists", "children"})
EVENT_NAMES = {1: "created", 2: "deleted", 3: "changed", 4: "children"}
_FILE_BYTES_MAX = 1 << 30


class ZnodeStat(NamedTuple):
    """The Stat fields that the checkers can verify: no times or ACL version."""

    czxid: int
    mzxid: int
    version: int
    cversion: int
    owner: int  # session, if ephemeral
    num_children: int
    pzxid: int

    @classmethod
    def of(cls, stat: Mapping[str, Any]) -> "ZnodeStat":
        """Build a `ZnodeStat` from the fields of a complete Stat."""
        fields = {**stat, "owner": stat["ephemeral_owner"]}
        return cls._make(fields[name] for name in cls._fields)


class Call(NamedTuple):
    """One client request and its outcome."""

    client: int
    session: int
    cxid: int
    kind: str  # create | set | delete | get | exists | children | sync | ping
    path: str
    called: float  # seconds of a clock that all clients share
    returned: float | None  # None if the outcome is unknown
    link: int = 0  # which of the client's connections
    order: int = -1
    err: int = 0
    zxid: int = -1  # of the reply's header
    data: str = ""  # what was to be written
    version: int = -1  # what version was asked for
    flags: int = 0  # of a create: 1 ephemeral, 2 sequential
    value: str | None = None  # data read, or the path that was made
    names: tuple[str, ...] = ()  # children
    stat: ZnodeStat | None = None
    watch: bool = False
    behind: int = 0  # cxid of the own write this read was sent right behind
    endpoint: int = 0  # port of the server that was asked

    @property
    def acknowledged(self) -> bool:
        """Whether this call is a write that was answered with success."""
        return self.kind in WRITE_OPS and self.returned is not None and not self.err


class Event(NamedTuple):
    """A watch event that a client received."""

    client: int
    session: int
    kind: int  # an EventType
    path: str
    at: float
    order: int
    link: int = 0
    zxid: int = -1


class History:
    """All requests and watch events of a set of clients."""

    def __init__(self, calls: Iterable[Call] = (), events: Iterable[Event] = ()):
        self.calls: list[Call] = list(calls)
        self.events: list[Event] = list(events)
        self.marks: dict[str, Any] = {}  # a file's other lines: "load" and "end"

    @property
    def writes(self) -> list[Call]:
        """All writes, whatever their outcome."""
        return [call for call in self.calls if call.kind in WRITE_OPS]

    @property
    def acknowledged(self) -> list[Call]:
        """The writes that were answered with success."""
        return [call for call in self.calls if call.acknowledged]

    @property
    def unknown(self) -> list[Call]:
        """The writes that were never answered."""
        return [w for w in self.writes if w.returned is None]

    def lines(self) -> Iterator[str]:
        """Yield the calls and events as JSON lines."""
        for call in self.calls:
            yield json.dumps({"call": call._asdict()}) + "\n"
        for event in self.events:
            yield json.dumps({"event": event._asdict()}) + "\n"


def load(path: Path) -> History:
    """Read a history from a file of JSON lines."""
    history = History()
    data = read_limited(path, _FILE_BYTES_MAX, "data.check.shorten")
    for line in data.decode("utf-8").splitlines(keepends=True):
        try:
            document = json.loads(line)
        except RecursionError:
            raise ValueError("a line is nested too deeply") from None
        except ValueError:
            if line.endswith("\n") or not history.marks:
                raise
            break  # a failed write cut the load's last line; there is no end mark
        if "event" in document:
            history.events.append(Event(**document["event"]))
        elif "call" in document:
            call = document["call"]
            call["names"] = tuple(call["names"])
            call["stat"] = call["stat"] and ZnodeStat(*call["stat"])
            if "door" in call:  # the older name of endpoint
                call["endpoint"] = call.pop("door")
            history.calls.append(Call(**call))
        else:
            history.marks.update(document)
    return history
