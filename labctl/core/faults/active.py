"""List the active faults, as nodes report them or else from the ledger."""

from collections.abc import Container, Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from labctl.core.config.fault_ledger import Ledger, peer_of
from labctl.core.events.fault_kinds import (
    CLIENT_FAULTS,
    CONTAINER_FAULTS,
    LINK_FAULTS,
    FaultKind,
    read_fault,
)
from labctl.core.events.lab_events import network_fault
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.spent_faults import used_up_client_faults
from labctl.core.runtimes.base import PAUSED, UP
from node.events.fault_events import fault_id_of

NETWORK = "network"  # in place of a command: somebody disconnected the container


class FaultRow(NamedTuple):
    """The part of a fault that applies to one node."""

    fault: str
    sid: int  # the node that it is set in
    command: str  # the kind of command: link-faults, disk, …; "" for a pause
    kind: str  # partition, cut, disk, pause, …
    detail: str
    left_ms: int | None  # None: until healed
    part_id: str = ""  # the row's own id: f1>3
    to: int | None = None  # a link fault's other end
    action: str = ""  # a link fault's: cut | hold | delay | lose
    in_force: bool = True  # False: recorded, but the node never got it
    inbound: bool = False  # the receiver carries it out: the sender runs Java

    @property
    def link(self) -> tuple[int, int] | None:
        """The affected link, if any, as the ids of its sender and receiver."""
        if self.to is None:
            return None
        return (self.to, self.sid) if self.inbound else (self.sid, self.to)


class Fault(NamedTuple):
    """One fault, across all the nodes that it affects."""

    id: str
    kind: str
    nodes: tuple[int, ...]  # the nodes that it concerns
    links: tuple[str, ...]  # "3>1": what 3 sends to 1
    detail: str
    left_ms: int | None
    unapplied: tuple[int, ...] = ()  # the nodes in which it is recorded, not in force

    @property
    def what(self) -> FaultKind:
        """The fault's kind and parameters."""
        return read_fault(self.kind, self.detail)


def fault_rows(lab: OpenLab) -> list[FaultRow]:
    """Return every active fault, split into its per-node rows."""
    ledger = Ledger(lab.folder)
    rows: list[FaultRow] = []
    fault_reports = []
    for sid in lab.topology.sids:
        run = lab.runtime.process_state(sid)
        condition = run.condition
        if run.is_disconnected:
            rows += _network_rows(sid, lab.topology.sids)
        if condition == PAUSED:
            rows.append(_pause_row(ledger, sid))
        commands_by_kind = ledger.all_commands_for(sid)
        # A node that has just started cannot answer yet, so trust the ledger.
        if condition == UP and (reported := lab.admin.active_faults(sid)) is not None:
            container_commands = commands_by_kind.get(CONTAINER_FAULTS, [])
            commands_by_kind = reported | {CONTAINER_FAULTS: container_commands}
            fault_reports.append(reported)
        for command, commands in commands_by_kind.items():
            rows += [_parse_row(sid, command, fields) for fields in commands]
        if condition == UP:
            applied_ids = {row.part_id for row in rows if row.sid == sid}
            rows += _unapplied(ledger, sid, applied_ids)
    used_up_ids = used_up_client_faults(fault_reports)
    return [row for row in rows if row.fault not in used_up_ids]


def faults(lab: OpenLab) -> tuple[Fault, ...]:
    """Return every active fault, oldest first."""
    return merge_rows(fault_rows(lab))


def merge_rows(rows: Iterable[FaultRow]) -> tuple[Fault, ...]:
    """Merge the rows of each fault into one `Fault`, oldest first."""
    by_fault: dict[str, list[FaultRow]] = {}
    for row in rows:
        by_fault.setdefault(row.fault, []).append(row)
    merged = [_merge_fault(name, group) for name, group in by_fault.items()]
    return tuple(sorted(merged, key=lambda fault: _creation_order(fault.id)))


def _merge_fault(name: str, rows: Sequence[FaultRow]) -> Fault:
    left_ms = [row.left_ms for row in rows if row.left_ms is not None]
    node_rows = [row for row in rows if row.command != CLIENT_FAULTS]
    return Fault(
        id=name,
        kind=rows[0].kind,
        nodes=tuple(
            sorted({sid for row in node_rows for sid in row.link or [row.sid]})
        ),
        links=tuple(sorted({"{}>{}".format(*row.link) for row in rows if row.link})),
        detail=rows[0].detail,
        left_ms=max(left_ms) if len(left_ms) == len(rows) else None,
        unapplied=tuple(sorted({row.sid for row in rows if not row.in_force})),
    )


def _creation_order(name: str) -> tuple[int, str]:
    return (int(name[1:]) if name[1:].isdecimal() else 1 << 30, name)


def _network_rows(sid: int, sids: Iterable[int]) -> Iterator[FaultRow]:
    name = network_fault(sid, ()).fault
    row = FaultRow(name, sid, NETWORK, "unplug", "", None, name, action="unplug")
    yield row
    for peer in sids:
        if peer != sid:
            yield row._replace(to=peer, action="cut")
            yield row._replace(to=peer, action="cut", inbound=True)


def _pause_row(ledger: Ledger, sid: int) -> FaultRow:
    for entry in reversed(ledger.entries):
        if sid in entry.paused:
            return FaultRow(entry.id, sid, "", "pause", entry.detail, entry.left_ms)
    return FaultRow(f"pause-n{sid}", sid, "", "pause", "", None)


def _unapplied(ledger: Ledger, sid: int, applied: Container[str]) -> Iterator[FaultRow]:
    """Yield the fault rows that an interrupted command never sent to a node."""
    for entry in ledger.unapplied():
        if sid in entry.paused:
            row = FaultRow(entry.id, sid, "", "pause", entry.detail, entry.left_ms)
            yield row._replace(in_force=False)
        for command, commands in entry.commands.get(sid, {}).items():
            for fields in commands:
                row = _parse_row(sid, command, fields)._replace(left_ms=entry.left_ms)
                if row.part_id not in applied:
                    yield row._replace(in_force=False)


def _parse_row(sid: int, command: str, fields: dict[str, Any]) -> FaultRow:
    part_id = str(fields.get("id") or command)
    left_ms = fields.get("left_ms", fields.get("for_ms") or None)
    inbound = fields.get("action") == "ignore"
    action = "cut" if inbound else str(fields.get("action") or "")
    is_node_wide = action in ("unplug", "limit")  # older ledgers give these `to: 0`
    return FaultRow(
        inbound=inbound,
        fault=fault_id_of(part_id),
        sid=sid,
        command=command,
        kind=str(fields.get("kind") or action or command),
        detail=str(fields.get("detail") or ""),
        left_ms=left_ms if isinstance(left_ms, int) else None,
        part_id=part_id,
        to=None if is_node_wide else peer_of(fields),
        action=action if command in (LINK_FAULTS, CONTAINER_FAULTS) else "",
    )
