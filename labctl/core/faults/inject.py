"""Inject and heal faults.

A fault is written to the ledger before any node gets it, and stays there until every
node has undone it. So whichever step fails, `status` lists it and `heal` can end it.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.errors import CONFLICT, PARTLY, USAGE, AdminUnheard, LabError
from labctl.base.i18n.text import Text
from labctl.base.shipped import python
from labctl.base.system import clock
from labctl.base.system.processes.spawn import spawn
from labctl.core.config.capabilities import Adopted, ContainerControl, has
from labctl.core.config.fault_ledger import Entry, Ledger
from labctl.core.config.server_config import mistakes_for_another
from labctl.core.config.starts import started_configs
from labctl.core.events.fault_kinds import CONTAINER_FAULTS, LinkFault
from labctl.core.events.lab_events import FaultHealed, FaultSet
from labctl.core.faults.active import NETWORK, FaultRow, fault_rows
from labctl.core.faults.grammar import Link
from labctl.core.faults.signals import resume_processes
from labctl.core.lab.fault_sync import (
    apply_container_faults,
    reapply_container_faults,
    reconcile_faults,
)
from labctl.core.lab.open_lab import OpenLab, open_lab
from labctl.core.runtimes.base import DOWN, PAUSED, UP, ImpairmentRefused
from labctl.core.runtimes.together import batches, for_each_node

BodiesByNode = Mapping[int, list[dict[str, Any]]]  # the commands for each node
_LINK_DEFAULTS = {"from_type": "", "delay_ms": 0, "jitter_ms": 0, "times": 1}


class LinkFaultSpec(NamedTuple):
    """A link fault that has not been injected yet, and where it goes."""

    what: LinkFault
    links: tuple[Link, ...]
    for_ms: int = 0
    unplug: tuple[int, ...] = ()  # nodes that are cut off from clients, too
    real: bool = False  # applied to the containers, without the nodes' knowledge

    @property
    def endpoints(self) -> tuple[int, ...]:
        """The ids of the nodes at either end of the fault's links."""
        return tuple(sorted({sid for link in self.links for sid in link}))


def next_fault_id(lab: OpenLab) -> str:
    """Return the id for a new fault."""
    return Ledger(lab.folder).next_id(row.fault for row in fault_rows(lab))


def inject(lab: OpenLab, fault: FaultSet, command: str, bodies: BodiesByNode) -> None:
    """Send a fault's commands to the nodes; roll all back if one node refuses.

    A node that is down or paused gets its part when it starts or resumes; a paused
    node's container gets it at once.
    """
    fault_id = fault.fault
    ledger = Ledger(lab.folder)
    commands = {sid: {command: body_list} for sid, body_list in bodies.items()}
    in_containers = command == CONTAINER_FAULTS
    entry = Entry(fault_id, fault.kind, fault.detail, deadline(fault.for_ms), commands)
    ledger.add(entry._replace(needs_lifting=in_containers))
    if in_containers and fault.for_ms:  # first, in case we are killed
        schedule_expiry(lab, fault_id)
    conditions = (UP, PAUSED) if in_containers else (UP,)
    reached_sids: set[int] = set()
    confirmed_sids: set[int] = set()

    def apply(sid: int) -> None:
        reached_sids.add(sid)  # a step that fails may still have been carried out
        try:
            if in_containers:
                apply_container_faults(lab.runtime, [sid])
            else:
                lab.admin.send(sid, command, bodies[sid])
        except LabError as error:
            may_have_acted = in_containers or isinstance(error, AdminUnheard)
            if isinstance(error, ImpairmentRefused) or not may_have_acted:
                reached_sids.remove(sid)
            raise
        confirmed_sids.add(sid)

    try:
        for_each_node(lab.runtime, apply, lab.nodes(*conditions, among=bodies))
    except LabError as error:
        sids = [sid for sid in bodies if sid in reached_sids]
        stuck_sids = _roll_back(lab, fault_id, command, sids)
        if in_force := [sid for sid in stuck_sids if sid in confirmed_sids]:
            lab.record_event(_part_on(fault, in_force))
        if stuck_sids:
            raise _stuck_error(lab, error, fault_id, stuck_sids) from error
        raise
    ledger.mark_applied(fault_id)


def _roll_back(lab: OpenLab, name: str, command: str, sids: Iterable[int]) -> list[int]:
    """Undo a fault on these nodes; return those on which that failed."""
    stuck_sids = []
    for sid in sids:
        try:
            if _can_clear(command, lab.condition(sid)):
                _clear_on_node(lab, sid, command, name)
        except LabError:
            stuck_sids.append(sid)
    Ledger(lab.folder).keep_on(name, stuck_sids)
    return stuck_sids


def _part_on(fault: FaultSet, sids: Collection[int]) -> FaultSet:
    """Return the part of a fault that these nodes carry out."""
    ends = {link: tuple(map(int, link.split(">"))) for link in fault.links}
    links = tuple(link for link in fault.links if ends[link][0] in sids)
    affected = {*sids, *(ends[link][1] for link in links)}
    nodes = tuple(sid for sid in fault.nodes if sid in affected)
    return fault._replace(nodes=nodes, links=links)


def _stuck_error(
    lab: OpenLab, error: LabError, name: str, sids: Iterable[int]
) -> LabError:
    params = {"fault": name, "nodes": tuple(sorted(sids)), "lab": lab.suffix}
    return LabError(error.message, Text("fault.stuck", params), PARTLY)


def _can_clear(command: str, condition: str) -> bool:
    """Return False for a fault that a node must clear itself, once it runs again."""
    return condition == UP or command in (CONTAINER_FAULTS, NETWORK)


def _conditions(lab: OpenLab, rows: Iterable[FaultRow]) -> dict[int, str]:
    """Ask in advance, so that no request to an engine delays a part of the change."""
    return {sid: lab.condition(sid) for sid in sorted({row.sid for row in rows})}


def _clear_on_node(
    lab: OpenLab, sid: int, command: str, name: str, healing: Collection[str] = ()
) -> None:
    """Clear a fault, or one link of it, on one node.

    A container's faults are set all at once, so those in `healing` must be left out.
    """
    if command == CONTAINER_FAULTS:
        apply_container_faults(lab.runtime, [sid], without={name, *healing})
    elif command == NETWORK:
        runtime = lab.runtime
        assert isinstance(runtime, ContainerControl)  # it has reported this fault
        if runtime.process_state(sid).is_disconnected:
            healed = FaultHealed(name, "asked")
            lab.record_action(healed, lambda: runtime.reconnect(sid))
            reapply_container_faults(runtime)  # its address may be new
    else:
        lab.admin.clear(sid, command, name)


def set_links(lab: OpenLab, spec: LinkFaultSpec) -> str:
    """Set the fault in every node that sends on these links; return its id."""
    spec = adapt_to_java(lab, spec)
    fault_id = next_fault_id(lab)
    links = tuple(f"{a}>{b}" for a, b in spec.links)
    fault = FaultSet(
        fault_id, spec.what.kind, spec.endpoints, links, spec.what.detail, spec.for_ms
    )
    bodies = _link_commands(fault_id, spec, () if spec.real else lab.topology.java)
    if not spec.real:
        _address_by_id(lab, bodies)
    inject(lab, fault, CONTAINER_FAULTS if spec.real else spec.what.carrier, bodies)
    lab.record_event(fault)
    return fault_id


def _address_by_id(lab: OpenLab, bodies: BodiesByNode) -> None:
    """Name each command's peer as the server knows it.

    A peer that is down with another node's id keeps its number, to spare that node.
    LabError if a server dials its peer under a third one's id: the fault would miss.
    """
    configs = started_configs(lab.folder, lab.topology.sids)
    ids = [config.server_id for config in configs.values()]
    for sid, commands in bodies.items():
        for command in commands:
            to = command["to"]
            peer = configs.get(to)
            if peer is None or peer.own_line is None:
                continue
            if sid in configs and mistakes_for_another(configs[sid], peer.own_line):
                raise LabError.of("fault.mixed-up", CONFLICT, sid=sid, peer=to)
            if ids.count(peer.server_id) == 1 or lab.condition(to) != DOWN:
                command["to"] = peer.server_id


def adapt_to_java(lab: OpenLab, spec: LinkFaultSpec) -> LinkFaultSpec:
    """Adapt a link fault that has Java senders; LabError if that is not possible."""
    if spec.real:
        return spec
    if spec.what.action != "cut":
        lab.topology.require_python(
            (source for source, _ in spec.links), spec.what.kind
        )
    for sender, receiver in spec.links:
        if {sender, receiver} <= {*lab.topology.java}:
            if has(lab.topology.runtime, ContainerControl):
                return spec._replace(real=True)
            raise LabError.of("java.cut", USAGE, one=sender, other=receiver)
    return spec


def heal(lab: OpenLab, names: Sequence[str], why: str = "asked") -> None:
    """Heal these faults; a node that one of them paused is resumed."""
    ledger = Ledger(lab.folder)
    rows = [row for row in fault_rows(lab) if row.fault in names]
    for name in names:
        ledger.mark_unapplied(name)  # in case we are killed half way
    errors: list[LabError] = []
    stuck_sids: dict[str, set[int]] = {name: set() for name in names}
    with lab.recorder.pending(clock.now_ms()) as began_ms:
        for batch in batches(lab.runtime, sorted({row.sid for row in rows})):
            batch_rows = [row for row in rows if row.sid in batch]
            errors += _heal_together(lab, batch_rows, stuck_sids)
        for name, sids in stuck_sids.items():
            ledger.keep_on(name, sids)
            if not sids and name not in _network_faults(rows):
                # Dated at its beginning, since servers react before it is complete.
                lab.record_event(FaultHealed(name, why), at_ms=began_ms)
    for name, sids in stuck_sids.items():
        if sids:
            raise _stuck_error(lab, errors[0], name, sids)
    if isinstance(lab.runtime, Adopted):
        reconnected = {row.sid for row in rows if row.command == NETWORK}
        if error := lab.runtime.moved_error(reconnected):
            errors.append(error)
    if errors:
        raise LabError(errors[0].message, errors[0].hint, PARTLY)


def _heal_together(
    lab: OpenLab, rows: Sequence[FaultRow], stuck_sids: Mapping[str, set[int]]
) -> list[LabError]:
    """Undo these rows; add to `stuck_sids`, by fault, the nodes where that fails."""
    errors = []  # a silent node must not keep the others from being healed
    healing = stuck_sids.keys()
    conditions = _conditions(lab, rows)
    paused = {r.sid for r in rows if not r.command and conditions[r.sid] == PAUSED}
    resumed: list[int] = []
    try:
        resume_processes(lab, sorted(paused), resumed.append)
    except LabError as error:
        errors.append(error)
    conditions |= dict.fromkeys(resumed, UP)
    for sid, command, name in _healing_order(lab, rows):
        try:
            if command:
                if _can_clear(command, conditions[sid]):
                    _clear_on_node(lab, sid, command, name, healing)
            elif sid in resumed:
                reconcile_faults(Ledger(lab.folder), lab.admin, sid, healing)
            elif sid in paused:
                stuck_sids[name].add(sid)
        except LabError as error:
            errors.append(error)
            if command:
                stuck_sids[name].add(sid)
    return errors


def _healing_order(
    lab: OpenLab, rows: Sequence[FaultRow]
) -> list[tuple[int, str, str]]:
    """Return the node, the command and the fault of each step of a heal."""
    steps = sorted({(row.sid, row.command, row.fault) for row in rows})
    if not isinstance(lab.runtime, Adopted):
        return steps
    names = {sid: name for sid, command, name in steps if command == NETWORK}
    order = lab.runtime.reconnection_order(names)
    reconnections = [(sid, NETWORK, names[sid]) for sid in order]
    return reconnections + [step for step in steps if step not in reconnections]


def _network_faults(rows: Iterable[FaultRow]) -> set[str]:
    """Return the disconnections, whose end is recorded as they are healed."""
    return {row.fault for row in rows if row.command == NETWORK}


def heal_links(lab: OpenLab, links: Collection[Link]) -> None:
    """Lift all faults from these directions, leaving other links as they are."""
    ledger = Ledger(lab.folder)
    rows = fault_rows(lab)
    conditions = _conditions(lab, rows)
    errors = []
    with lab.recorder.pending(clock.now_ms()) as began_ms:
        for row in (row for row in rows if row.link in links):
            try:
                if _can_clear(row.command, conditions[row.sid]):
                    _clear_on_node(lab, row.sid, row.command, row.part_id)
            except LabError as error:
                ledger.mark_unapplied(row.fault)
                errors.append(_stuck_error(lab, error, row.fault, [row.sid]))
            else:
                ledger.drop_command(row.fault, row.sid, row.part_id)
        remaining = {row.fault for row in fault_rows(lab)} | _network_faults(rows)
        for name in sorted({row.fault for row in rows} - remaining):
            ledger.drop(name)
            lab.record_event(FaultHealed(name, "asked"), at_ms=began_ms)
    if errors:
        raise errors[0]


def _link_commands(name: str, spec: LinkFaultSpec, java: Sequence[int]) -> BodiesByNode:
    commands: dict[int, list[dict[str, Any]]] = {}
    what = spec.what
    for sender, receiver in spec.links:
        command = {
            "id": f"{name}>{receiver}",
            "to": receiver,
            "action": what.action,
            **_LINK_DEFAULTS,
            **what.server_fields,
            "for_ms": spec.for_ms,
            "kind": what.kind,
            "detail": what.detail[:100],
        }
        if sender in java:
            command |= {"id": f"{name}>from{sender}", "to": sender, "action": "ignore"}
        commands.setdefault(receiver if sender in java else sender, []).append(command)
    for sid in spec.unplug:
        command = {"id": name, "to": None, "action": "unplug", "for_ms": spec.for_ms}
        commands[sid].append({**command, "kind": what.kind, "detail": what.detail})
    return commands


def deadline(for_ms: int) -> float:
    """Return the expiry time of a fault starting now; 0 if it has no duration."""
    return clock.now_ms() + for_ms if for_ms else 0.0


def schedule_expiry(lab: OpenLab, fault: str) -> None:
    """Schedule the fault's end, in a background process or in virtual time."""
    if virtual_clock := clock.current_virtual():
        entry = next(entry for entry in Ledger(lab.folder) if entry.id == fault)
        remaining_s = (entry.until_ms - clock.now_ms()) / 1000
        virtual_clock.machine.timers.call_later(
            remaining_s, _heal_expired, lab.topology.lab, fault
        )
        return
    spawn(
        python("-m", "labctl.core.faults.timekeeper", str(lab.folder), fault), cwd="/"
    )


def _heal_expired(name: str, fault: str) -> None:
    lab = open_lab(name, Console("en"))
    if entry := Ledger(lab.folder).get(fault):
        with suppress(LabError):  # do not fail the unrelated, waiting command
            expire_fault(lab, entry)


def expire_fault(lab: OpenLab, entry: Entry) -> None:
    """End a timed fault: lift it from containers, or resume the nodes it paused."""
    if entry.needs_lifting:
        heal(lab, [entry.id], "time-up")
        return
    paused = lab.nodes(PAUSED, among=entry.paused)
    for batch in batches(lab.runtime, paused):
        resume_processes(lab, batch)
    lab.recorder.record(FaultHealed(entry.id, "time-up"))
    for sid in paused:
        reconcile_faults(Ledger(lab.folder), lab.admin, sid)
