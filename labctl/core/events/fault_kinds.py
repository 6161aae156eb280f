"""Every kind of fault: its parameters, its effect, and how it is set and lifted.

The lab knows what a fault does only by its `effect`, which each kind must declare.
Recordings, ledgers and servers store a fault as its `kind` and `detail`. Those two are
released formats, and `read_fault` is the only function that turns them into a value.
"""

import re
from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from typing import ClassVar, NamedTuple, TypeVar, dataclass_transform

# How a fault is carried out and lifted. The first three are commands for a server,
# which ends them on request or by its own timer; the lab itself undoes the other two.
LINK_FAULTS = "link-faults"
NODE_FAULTS = "node-faults"
CLIENT_FAULTS = "client-faults"  # every node gets the same commands of this kind
CONTAINER_FAULTS = "impairments"  # `--real` moves a link fault here, too
SIGNAL = ""

ALL_CLIENTS = "clients"
EVERY_MESSAGE = "*"
_Kind = TypeVar("_Kind")


class Effect(NamedTuple):
    """What a fault does on its links and nodes; by default, nothing to a commit."""

    disconnects: bool = False  # no connection opens
    holds_from: str = ""  # this type of message waits, and all behind it
    loses: str = ""  # this type of message is dropped
    latency_ms: int = 0  # of each message
    fsync_ms: int = 0  # added to each sync
    # After this many syncs a write fails, for whatever reason, and ends the server.
    syncs_until_full: int | None = None
    starves: bool = False  # the server is slower, by an unknown amount
    freezes: bool = False  # the server does nothing at all
    hinders_clients: bool = False  # every client's writes, or their replies

    @property
    def fails_writes(self) -> bool:
        """Whether the disk refuses writes, now or later."""
        return self.syncs_until_full is not None

    def stops(self, message: str) -> bool:
        """Return whether no message of this type gets through."""
        return self.holds_from in (EVERY_MESSAGE, message)


_CUT = Effect(disconnects=True, holds_from=EVERY_MESSAGE)


@dataclass_transform(frozen_default=True)
def _value(kind: type[_Kind]) -> type[_Kind]:
    """Generate only `__init__`; all of a dataclass's methods slow every command."""
    return dataclass(eq=False, repr=False)(kind)


class FaultKind(ABC):
    """A fault's kind and parameters, without its targets and its duration."""

    carrier: ClassVar[str]
    command: ClassVar[str]  # the one that sets it
    overlap: ClassVar[str] = ""  # how two on one node combine: sum | newest | lowest

    @property
    @abstractmethod
    def effect(self) -> Effect:
        """What it means for a commit."""

    @property
    def kind(self) -> str:
        """Its name in the fault list."""
        return self.command

    @property
    def detail(self) -> str:
        """Its parameters in the fault list."""
        return ""

    @property
    def options(self) -> tuple[str, ...]:
        """Its parameters on the command line, each option joined with its value."""
        return ()

    @property
    def server_fields(self) -> dict[str, object]:
        """Its parameters in the command for a server."""
        return {}

    def __str__(self) -> str:
        return f"{self.kind} {self.detail}".strip()

    def __repr__(self) -> str:
        return f"{type(self).__name__}({vars(self)})"

    def __eq__(self, other: object) -> bool:
        return type(self) is type(other) and vars(self) == vars(other)

    def __hash__(self) -> int:
        return hash((type(self), *vars(self).values()))


# --- between servers ----------------------------------------------------------------


class LinkFault(FaultKind):
    """A fault of the links between servers."""

    carrier = LINK_FAULTS

    @property
    def action(self) -> str:
        """What the sender does to its messages: cut, hold, delay or lose."""
        return "cut" if self.effect.disconnects else self.kind


@_value
class Cut(LinkFault):
    """Nothing passes, and no connection opens."""

    command = "cut"
    effect = _CUT


@_value
class Partition(LinkFault):
    """The links between servers that share no group are cut."""

    groups: tuple[tuple[int, ...], ...]
    command = "partition"
    effect = _CUT

    @property
    def detail(self) -> str:
        """The groups, as on the command line."""
        return " / ".join(",".join(map(str, group)) for group in self.groups)


@_value
class Unplug(LinkFault):
    """A container is cut off from its peers and from clients."""

    carrier = CONTAINER_FAULTS
    command = "cut"
    kind = "unplug"
    effect = _CUT


@_value
class Hold(LinkFault):
    """Messages wait in order, at once or from the first one of a type."""

    from_type: str = ""
    command = "hold"

    @property
    def server_fields(self) -> dict[str, object]:
        return {"from_type": self.from_type}

    @property
    def effect(self) -> Effect:
        return Effect(holds_from=self.from_type or EVERY_MESSAGE)

    @property
    def detail(self) -> str:
        return f"from {self.from_type}" if self.from_type else ""

    @property
    def options(self) -> tuple[str, ...]:
        return (f"--from {self.from_type}",) if self.from_type else ()


@_value
class Delay(LinkFault):
    """Messages arrive late, in order."""

    ms: int
    jitter_ms: int = 0
    command = "delay"

    @property
    def server_fields(self) -> dict[str, object]:
        return {"delay_ms": self.ms, "jitter_ms": self.jitter_ms}

    @property
    def effect(self) -> Effect:
        return Effect(latency_ms=self.ms)

    @property
    def detail(self) -> str:
        jitter = f" ± {self.jitter_ms} ms" if self.jitter_ms else ""
        return f"{self.ms} ms{jitter}"

    @property
    def options(self) -> tuple[str, ...]:
        jitter = f"±{self.jitter_ms}ms" if self.jitter_ms else ""
        return (f"{self.ms}ms{jitter}",)


@_value
class Lose(LinkFault):
    """The next messages of a type are dropped on each link, which TCP never does."""

    message: str
    times: int = 1
    command = "cut"
    kind = "lose"

    @property
    def server_fields(self) -> dict[str, object]:
        return {"from_type": self.message, "times": self.times}

    @property
    def effect(self) -> Effect:
        return Effect(loses=self.message)

    @property
    def detail(self) -> str:
        return f"{self.times} × {self.message}"

    @property
    def options(self) -> tuple[str, ...]:
        count = (f"--count {self.times}",) if self.times > 1 else ()
        return (f"--lose {self.message}", *count)


# --- inside a server ----------------------------------------------------------------


class NodeFault(FaultKind):
    """A fault of a server's disk or clock."""

    carrier = NODE_FAULTS
    command = "disk"
    action: ClassVar[str]  # the server's name for it


@_value
class SlowDisk(NodeFault):
    """Each sync takes longer."""

    ms: int
    action = "fsync-delay"
    overlap = "sum"

    @property
    def server_fields(self) -> dict[str, object]:
        return {"ms": self.ms}

    @property
    def effect(self) -> Effect:
        return Effect(fsync_ms=self.ms)

    @property
    def detail(self) -> str:
        return f"fsync-delay {self.ms} ms"

    @property
    def options(self) -> tuple[str, ...]:
        return (f"--fsync-delay {self.ms}ms",)


@_value
class FullDisk(NodeFault):
    """A write finds no space, and so ends the server."""

    after_syncs: int = 0
    action = "full"
    overlap = "newest"

    @property
    def server_fields(self) -> dict[str, object]:
        return {"after_syncs": self.after_syncs}

    @property
    def effect(self) -> Effect:
        return Effect(syncs_until_full=self.after_syncs)

    @property
    def detail(self) -> str:
        return f"full after {self.after_syncs}" if self.after_syncs else "full"

    @property
    def options(self) -> tuple[str, ...]:
        return (f"--full-after {self.after_syncs}" if self.after_syncs else "--full",)


@_value
class TornTail(NodeFault):
    """The next power cut leaves half a record, which recovery discards."""

    action = "torn-tail"
    effect = Effect()
    detail = "torn-tail"
    options = ("--torn-tail",)


@_value
class ClockSkew(NodeFault):
    """The wall clock is off, which only ctime and mtime show."""

    offset_ms: int
    command = "clock"
    action = "clock"
    overlap = "sum"
    effect = Effect()

    @property
    def server_fields(self) -> dict[str, object]:
        return {"ms": self.offset_ms}

    @property
    def detail(self) -> str:
        return f"{self.offset_ms / 1000:+g} s"

    @property
    def options(self) -> tuple[str, ...]:
        return (f"{self.offset_ms:+d}ms",)


@_value
class Limit(FaultKind):
    """A container has less memory or CPU time; 0 means unlimited."""

    memory: int  # bytes
    cpus: float  # 0.5: half of one
    carrier = CONTAINER_FAULTS
    command = "limit"
    overlap = "lowest"
    effect = Effect(starves=True)

    @property
    def detail(self) -> str:
        memory = f"{self.memory >> 20} MB" if self.memory else ""
        cpus = f"{self.cpus:g} CPU" if self.cpus else ""
        return " · ".join(filter(None, (memory, cpus)))


@_value
class Pause(FaultKind):
    """A process is stopped by SIGSTOP."""

    carrier = SIGNAL
    command = "pause"
    effect = Effect(freezes=True)


# --- between clients and servers ----------------------------------------------------


class RequestFilter(NamedTuple):
    """Selects some of a client's messages; by default, all of them."""

    op: str = ""  # write | read | any | create | set | …
    path: str = ""  # a shell pattern
    limit: int = 0  # how many, in the whole ensemble; 0: no limit
    skip: int = 0  # this many matching messages pass first


_UNFILTERED = RequestFilter()
_NO_DELAY = Delay(0)


@_value
class ClientFault(FaultKind):
    """A fault between clients and servers; the servers can commit despite it."""

    action: str  # isolate | delay | hold | lose
    client: str  # clients | 0x… | client:PROGRAM; until it is set, any selector
    messages: str = "requests"  # requests | replies | events
    selection: RequestFilter = _UNFILTERED
    delay: Delay = _NO_DELAY
    carrier = CLIENT_FAULTS

    @property
    def command(self) -> str:  # type: ignore[override]
        return self.action if self.action in ("delay", "hold") else "cut"

    @property
    def session(self) -> int:
        """The signed id of the session that it selects; 0 if it names none by id."""
        if not re.fullmatch(r"0x[0-9a-f]{1,16}", self.client):
            return 0
        return int.from_bytes(int(self.client, 16).to_bytes(8), signed=True)

    @property
    def program(self) -> str:
        """The name of the program whose sessions it selects, once it is set; or ""."""
        _, colon, name = self.client.partition("client:")
        return name if colon else ""

    @property
    def stops_pings(self) -> bool:
        """Whether the servers hear nothing from its clients."""
        holds_all = self.kind == "hold-requests" and not any(self.selection)
        return holds_all or self.action == "isolate"

    def selects(self, session: str, name: str) -> bool:
        """Return whether it applies to the session with this id and short name."""
        return self.client in (ALL_CLIENTS, session, f"client:{name}")

    @property
    def lost_message(self) -> str:
        """What a `lose` drops, request or reply; "" for the other actions."""
        if self.action != "lose":
            return ""
        return "reply" if self.messages == "replies" else "request"

    @property
    def kind(self) -> str:
        if self.action == "isolate":
            return self.action
        return f"{self.action}-{self.lost_message or self.messages}"

    @property
    def effect(self) -> Effect:
        meets_writes = self.messages != "events" and self.selection.op != "read"
        return Effect(hinders_clients=self.client == ALL_CLIENTS and meets_writes)

    @property
    def detail(self) -> str:
        op, path, limit, skip = self.selection
        parts = [self.client, op, path]
        if limit > 1:
            parts.append(f"× {limit}")
        if skip:
            parts.append(f"#{skip + 1}")
        if self.delay.ms:
            parts.append(f"{self.delay.ms} ms")
        return " ".join(filter(None, parts))


@_value
class UnknownFault(FaultKind):
    """A stored fault of a later release, or a damaged one."""

    kind: str = ""
    detail: str = ""
    carrier = SIGNAL
    command = ""
    effect = Effect(starves=True)  # so it is named when servers do not serve


# --- stored faults ------------------------------------------------------------------

_NUMBER = r"(\d{1,15})"
_DECIMAL = r"([-+]?\d{1,15}(?:\.\d+)?(?:e\+\d\d)?)"
_GROUP = r"\d{1,20}(?:,\d{1,20})*"
_CLIENT = rf"(\S+)(?: (\w+))?(?: ([/*].*?))?(?: × {_NUMBER})?(?: #{_NUMBER})?"
_MESSAGES = {"request": "requests", "reply": "replies"}


def _partition(groups: str) -> Partition:
    sides = (side.split(",") for side in groups.split(" / "))
    return Partition(tuple(tuple(map(int, side)) for side in sides))


def _client_fault(*fields: str) -> ClientFault:
    action, messages, client, op, path, limit, first, ms = fields
    is_counted = bool(first) or action == "lose"
    selection = RequestFilter(op, path, int(limit or is_counted), int(first or 1) - 1)
    messages = _MESSAGES.get(messages, messages or "requests")
    return ClientFault(action, client, messages, selection, Delay(int(ms or 0)))


# Each pattern matches "KIND DETAIL".
_STORED_FORMS: dict[str, Callable[..., FaultKind]] = {
    rf"(isolate|(?:delay|hold|lose)(?=-))(?:-(\w+))? {_CLIENT}"
    rf"(?: {_NUMBER} ms)?": _client_fault,
    r"cut .*": Cut,
    rf"partition ({_GROUP}(?: / {_GROUP})*)": _partition,
    r"partition .*": lambda: Partition(()),  # servers keep only 100 characters
    r"unplug .*": Unplug,
    r"hold (?:from (\w*))?": Hold,
    rf"delay {_NUMBER} ms(?: ± {_NUMBER} ms)?": lambda ms, jitter: Delay(
        int(ms), int(jitter or 0)
    ),
    rf"lose {_NUMBER} × (\w+)": lambda times, message: Lose(message, int(times)),
    rf"disk fsync-delay {_NUMBER} ms": lambda ms: SlowDisk(int(ms)),
    rf"disk full(?: after {_NUMBER})?": lambda syncs: FullDisk(int(syncs or 0)),
    r"disk torn-tail": TornTail,
    rf"clock {_DECIMAL} s": lambda seconds: ClockSkew(round(float(seconds) * 1000)),
    rf"limit (?:{_NUMBER} MB)?(?: · )?(?:{_DECIMAL} CPU)?": lambda mb, cpus: Limit(
        int(mb or 0) << 20, float(cpus or 0)
    ),
    r"pause .*": Pause,
}


@lru_cache(maxsize=256)
def read_fault(kind: str, detail: str) -> FaultKind:
    """Return the fault that was stored with this kind and detail."""
    for pattern, build in _STORED_FORMS.items():
        if match := re.fullmatch(pattern, f"{kind} {detail}"):
            return build(*match.groups(""))
    return UnknownFault(kind, detail)
