"""The fault ledger: a file of the active faults, for nodes that cannot be queried.

Each node knows its own active faults. But a down or paused node cannot be queried, and
a restarted node loses its faults. So the lab keeps `faults.json`, written *before* a
command is sent to any node. A node that starts gets its fault commands in its
environment, so they hold before it connects.
"""

import json
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

from labctl.base.system import clock
from labctl.base.system.atomic import load_or_create_secret, write_atomically
from labctl.base.system.small_files import read_file
from labctl.core.events.fault_kinds import (
    CLIENT_FAULTS,
    CONTAINER_FAULTS,
    LINK_FAULTS,
    NODE_FAULTS,
    FaultKind,
    read_fault,
)
from labctl.core.events.lab_events import FaultSet
from labctl.core.events.timed_faults import TimedFault
from labctl.core.files.program_files import read_programs
from node.usercode.parts import VARIABLES

LEDGER_FILE = "faults.json"
TOKEN_FILE = "token"  # noqa: S105  (a file's name)
STEPPING_MARKER = "stepping"  # this file exists while step mode is on

# One node's commands, by their kind ("link-faults", …), in the form that it accepts.
CommandsByKind = dict[str, list[dict[str, Any]]]

FORMAT_VERSION = 3  # version 2 had no `needs_lifting`
# Entry fields and command kinds that had other names in version 1.
_V1_FIELDS = {"orders": "commands", "frozen": "paused"}
_V1_KINDS = {"gates": LINK_FAULTS, "ills": NODE_FAULTS}

TAP_DURATION_MS = 3000  # how long a tap stays open after each request


def peer_of(command: Mapping[str, Any]) -> int | None:
    """Return the node at the other end of a link command.

    Its `to` is for the server, and so an id. Its name, such as `f1>3`, has the node.
    """
    number = str(command.get("id")).partition(">")[2].removeprefix("from")
    return int(number) if number.isdecimal() else command.get("to")


class Entry(NamedTuple):
    """One injected fault."""

    id: str  # f1, f2, …
    kind: str  # partition | cut | hold | delay | lose | pause | …
    detail: str
    until_ms: float = 0.0  # wall clock; 0: until healed
    commands: Mapping[int, CommandsByKind] = {}
    paused: tuple[int, ...] = ()  # the nodes that it paused
    applied: bool = False  # every node that could be reached has it
    needs_lifting: bool = False  # it outlasts its time until the lab undoes it

    @property
    def what(self) -> FaultKind:
        """The fault's kind and parameters."""
        return read_fault(self.kind, self.detail)

    @property
    def client_commands(self) -> list[dict[str, Any]]:
        """The per-node commands of a client fault; all nodes get the same ones."""
        return next(iter(self.commands.values()), {}).get(CLIENT_FAULTS, [])

    def commands_of(self, sid: int) -> CommandsByKind:
        """Return a node's fault commands; client faults also apply to new nodes."""
        if self.client_commands:
            return {CLIENT_FAULTS: self.client_commands}
        return self.commands.get(sid, {})

    def links(self, sids: Collection[int]) -> set[tuple[int, int]]:
        """Return the links that the fault still applies to, as sender and receiver."""
        links = set()
        for sid, kinds in self.commands.items():
            for command in kinds.get(LINK_FAULTS) or kinds.get(CONTAINER_FAULTS, []):
                action, peer = command.get("action"), peer_of(command)
                if action == "unplug":
                    others = [other for other in sids if other != sid]
                    links |= {(sid, other) for other in others}
                    links |= {(other, sid) for other in others}
                elif action != "limit" and peer is not None:
                    links.add((peer, sid) if action == "ignore" else (sid, peer))
        return links

    def as_event(self, sids: Collection[int]) -> FaultSet:
        """Return what remains of the fault, in the form that a cluster state holds."""
        links = tuple(f"{a}>{b}" for a, b in sorted(self.links(sids)))
        return FaultSet(self.id, self.kind, tuple(self.commands), links, self.detail, 0)

    def as_timed(self, sids: Collection[int]) -> TimedFault:
        """Return a fault that has a time limit, with all the nodes that it concerns."""
        ends = (sid for link in self.links(sids) for sid in link)
        nodes = tuple(sorted({*self.commands, *self.paused, *ends}))
        return TimedFault(self.until_ms, self.as_event(sids)._replace(nodes=nodes))

    @property
    def has_expired(self) -> bool:
        """Whether the fault has expired."""
        return bool(self.until_ms) and clock.now_ms() >= self.until_ms

    @property
    def left_ms(self) -> int | None:
        """The fault's remaining time; None if it lasts until healed."""
        if not self.until_ms:
            return None
        return max(1, round(self.until_ms - clock.now_ms()))


class Ledger:
    """The faults of one lab; only a command that holds the lab's lock may write."""

    def __init__(self, folder: Path) -> None:
        """Load the ledger; a missing or unreadable one holds no faults."""
        self.folder = folder
        try:
            self.number, self.entries = _parse(read_file(folder, LEDGER_FILE))
        except (OSError, ValueError, KeyError, TypeError, AttributeError):
            self.number, self.entries = 0, ()

    @property
    def path(self) -> Path:
        """The ledger's file."""
        return self.folder / LEDGER_FILE

    def active(self) -> list[Entry]:
        """Return the faults that have not expired, or have yet to be lifted."""
        return [entry for entry in self if entry.needs_lifting or not entry.has_expired]

    def in_force(self) -> list[Entry]:
        """Return the active faults that have reached their nodes."""
        return [entry for entry in self.active() if entry.applied]

    def next_id(self, ids_in_use: Iterable[str] = ()) -> str:
        """Return an id that no fault of this lab ever had."""
        used_numbers = [int(name[1:]) for name in ids_in_use if name[1:].isdecimal()]
        return f"f{max([self.number, *used_numbers]) + 1}"

    def add(self, entry: Entry) -> None:
        """Add a fault."""
        self.number = max(self.number, int(entry.id[1:]))
        self._write([*self.active(), entry])

    def get(self, fault: str) -> Entry | None:
        """Return the fault with this id, unless it was healed."""
        return next((entry for entry in self if entry.id == fault), None)

    def drop(self, fault: str) -> None:
        """Remove a fault."""
        self._write([entry for entry in self.entries if entry.id != fault])

    def mark_applied(self, fault: str) -> None:
        """Record that the fault was sent to the nodes."""
        self._update(fault, lambda entry: entry._replace(applied=True))

    def mark_unapplied(self, fault: str) -> None:
        """Record that some nodes may lack the fault, which keeps it listed."""
        self._update(fault, lambda entry: entry._replace(applied=False))

    def keep_on(self, fault: str, sids: Collection[int]) -> None:
        """Remove a fault from all nodes but these."""
        if sids:
            self._update(fault, lambda entry: _limit_to(entry, sids))
        else:
            self.drop(fault)

    def drop_command(self, fault: str, sid: int, command_id: str) -> None:
        """Remove one node's fault command, keeping the rest of the fault."""
        self._update(fault, lambda entry: _drop_command(entry, sid, command_id))

    def unapplied(self) -> list[Entry]:
        """Return the faults that an interrupted command did not send to all nodes."""
        return [entry for entry in self.active() if not entry.applied]

    def commands_for(self, sid: int) -> CommandsByKind:
        """Return this node's fault commands, each with its remaining time."""
        parts = self.all_commands_for(sid)
        parts.pop(CONTAINER_FAULTS, None)
        return parts

    def all_commands_for(self, sid: int) -> CommandsByKind:
        """Return a node's commands for all active faults, container faults too."""
        parts: CommandsByKind = {}
        for entry in self.active():
            for kind, commands in entry.commands_of(sid).items():
                left_ms = entry.left_ms or 0
                parts.setdefault(kind, []).extend(
                    {**command, "for_ms": left_ms} for command in commands
                )
        return parts

    def __iter__(self) -> Iterator[Entry]:
        """Iterate over all entries, oldest first."""
        return iter(self.entries)

    def _update(self, fault: str, change: Callable[[Entry], Entry]) -> None:
        self._write([change(entry) if entry.id == fault else entry for entry in self])

    def _write(self, entries: Iterable[Entry]) -> None:
        self.entries = tuple(entries)
        document = {
            "v": FORMAT_VERSION,
            "number": self.number,
            "faults": [entry._asdict() for entry in self.entries],
        }
        self.folder.mkdir(parents=True, exist_ok=True)
        write_atomically(self.path, json.dumps(document).encode())


def is_wire_watched(folder: Path, *, now: bool = False) -> bool:
    """Return whether message capture is in use; `now` first marks it as in use."""
    marker = folder / "wire"
    with suppress(OSError, ValueError):
        if now:
            write_atomically(marker, str(clock.now_ms()).encode())
        return clock.now_ms() - float(marker.read_bytes()) < TAP_DURATION_MS
    return False


def environment(folder: Path, sid: int) -> dict[str, str]:
    """Return the variables that give a starting node its token, faults and code."""
    variables = {"QUORUMLAB_TOKEN": token(folder)}
    for part, variable in VARIABLES.items():
        if (reference := folder / f"n{sid}/{part}").exists():  # see code_files.py
            variables[variable] = reference.read_text("utf-8")
    if names := [program.name for program in read_programs(folder) if program.is_kept]:
        variables["QUORUMLAB_PROGRAMS"] = " ".join(names)  # their keepers will link
    commands: dict[str, Any] = {**Ledger(folder).commands_for(sid)}
    if is_wire_watched(folder):
        commands["tap"] = {"for_ms": TAP_DURATION_MS}
    if (folder / STEPPING_MARKER).exists():
        commands["step"] = {"on": True}
    if commands:
        variables["QUORUMLAB_FAULTS"] = json.dumps(commands, separators=(",", ":"))
    return variables


def token(folder: Path) -> str:
    """Return the token that authenticates commands to the lab's nodes."""
    return load_or_create_secret(folder / TOKEN_FILE)


@lru_cache(maxsize=16)  # a wait reads the ledger at every poll
def _parse(data: bytes) -> tuple[int, tuple[Entry, ...]]:
    """Return the number of the newest fault, and the entries, which are shared."""
    document = json.loads(data.decode())
    faults = document["faults"]
    if document["v"] == 1:
        faults = map(_migrate_v1, faults)
    return int(document["number"]), tuple(_parse_entry(fault) for fault in faults)


def _migrate_v1(v1_entry: dict[str, Any]) -> dict[str, Any]:
    entry = {_V1_FIELDS.get(name, name): value for name, value in v1_entry.items()}
    commands = {
        sid: {_V1_KINDS.get(kind, kind): items for kind, items in kinds.items()}
        for sid, kinds in entry["commands"].items()
    }
    return {**entry, "commands": commands, "applied": True}


def _parse_entry(fields: dict[str, Any]) -> Entry:
    commands = {int(sid): kinds for sid, kinds in fields["commands"].items()}
    return Entry(**{**fields, "commands": commands, "paused": tuple(fields["paused"])})


def _limit_to(entry: Entry, sids: Collection[int]) -> Entry:
    commands = {sid: kinds for sid, kinds in entry.commands.items() if sid in sids}
    paused = tuple(sid for sid in entry.paused if sid in sids)
    return entry._replace(commands=commands, paused=paused)


def _drop_command(entry: Entry, sid: int, command_id: str) -> Entry:
    kinds = {
        kind: [command for command in commands if command.get("id") != command_id]
        for kind, commands in entry.commands.get(sid, {}).items()
    }
    return entry._replace(commands={**entry.commands, sid: kinds})
