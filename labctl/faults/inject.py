"""Set a fault on links: write it down, send the commands, record it."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from labctl.errors import PARTLY, USAGE, LabError
from labctl.faults.active import Fault, rows
from labctl.faults.grammar import Link
from labctl.lab.fault_ledger import REAL, Entry, Ledger
from labctl.lab.lab import Lab, open_lab
from labctl.lab.processes.spawn import spawn
from labctl.lab.runtime.base import PAUSED, UP
from labctl.screen.screen import Screen
from labctl.shipped import python
from labctl.story import clock
from labctl.story.lab_events import FaultHealed, FaultSet, NodeResumed


class LinkFaultSpec(NamedTuple):
    """A fault on links, before it has a name."""

    kind: str  # partition | cut | hold | delay | lose
    links: tuple[Link, ...]
    action: str  # what each command does
    detail: str = ""
    for_ms: int = 0
    from_type: str = ""
    delay_ms: int = 0
    jitter_ms: int = 0
    times: int = 1
    unplug: tuple[int, ...] = ()  # nodes whose cable is pulled, clients or not
    real: bool = False  # the containers suffer it, the nodes know nothing


def set_links(lab: Lab, wanted: LinkFaultSpec) -> Fault:
    """Set the fault in every node that sends on these links.

    A node that is down or paused gets its part when it starts or resumes.  If one
    refuses, no node keeps its part.
    """
    wanted = feasible(lab, wanted)
    ledger = Ledger(lab.folder)
    name = ledger.next_id(row.fault for row in rows(lab))
    link_faults = _commands(name, wanted, () if wanted.real else lab.topology.java)
    until = _until(wanted.for_ms)
    kind = REAL if wanted.real else "link-faults"
    per_node = {sid: {kind: bodies} for sid, bodies in link_faults.items()}
    ledger.add(Entry(name, wanted.kind, wanted.detail, until, per_node))
    if wanted.real and wanted.for_ms:  # first: this command may be killed any moment
        end_in_time(lab, name)
    reached: list[int] = []
    try:
        for sid, bodies in link_faults.items():
            if lab.runtime.run(sid).condition == UP:
                reached.append(sid)
                if wanted.real:
                    enforce(lab, [sid])
                else:
                    lab.admin.send(sid, kind, bodies)
    except LabError:
        ledger.drop(name)
        for sid in reached[:-1]:
            if not wanted.real:
                lab.admin.clear(sid, kind, name)
        if wanted.real:
            enforce(lab, reached)
        raise
    ledger.mark_applied(name)
    ends = tuple(sorted({sid for link in wanted.links for sid in link}))
    arrows = tuple(f"{a}>{b}" for a, b in wanted.links)
    fault = Fault(name, wanted.kind, ends, arrows, wanted.detail, wanted.for_ms or None)
    note_set(lab, fault, wanted.for_ms)
    return fault


def feasible(lab: Lab, wanted: LinkFaultSpec) -> LinkFaultSpec:
    """Return the fault as it can be set where Java servers send, or refuse it."""
    if wanted.real:
        return wanted
    if wanted.action != "cut":
        lab.topology.require_ours((sender for sender, _ in wanted.links), wanted.kind)
    for one, other in wanted.links:
        if {one, other} <= {*lab.topology.java}:
            if lab.topology.runtime == "docker":
                return wanted._replace(real=True)
            raise LabError.of("java.cut", USAGE, one=one, other=other)
    return wanted


def enforce(lab: Lab, sids: Iterable[int]) -> None:
    """Set the written-down faults on these nodes' containers, and no others."""
    ledger = Ledger(lab.folder)
    for sid in sids:
        if lab.runtime.run(sid).condition == UP:
            lab.runtime.impair(sid, ledger.parts_of(sid).get(REAL, []))


def enforce_again(lab: Lab) -> None:
    """Impair all containers again after one was started: addresses may have changed."""
    if any(REAL in kinds for e in Ledger(lab.folder) for kinds in e.commands.values()):
        enforce(lab, lab.topology.sids)


def note_set(lab: Lab, fault: Fault, for_ms: int) -> None:
    """Record that a fault is active."""
    lab.did(
        FaultSet(fault.id, fault.kind, fault.nodes, fault.links, fault.detail, for_ms)
    )


def heal(lab: Lab, names: Sequence[str]) -> None:
    """Heal these faults; a node that one of them paused is resumed."""
    ledger = Ledger(lab.folder)
    parts = [row for row in rows(lab) if row.fault in names]
    for name in names:
        ledger.drop(name)
    unreached: list[
        LabError
    ] = []  # one that does not answer must not keep the others from being healed
    for sid, command, name in sorted({(r.sid, r.command, r.fault) for r in parts}):
        try:
            if not command and lab.runtime.run(sid).condition == PAUSED:
                resume_process(lab, sid)
                reconcile(lab, sid)
            elif command == REAL:
                enforce(lab, [sid])
            elif command and lab.runtime.run(sid).condition == UP:
                lab.admin.clear(sid, command, name)
        except LabError as error:
            unreached.append(error)
    for name in names:
        lab.did(FaultHealed(name, "asked"))
    if unreached:
        raise LabError(unreached[0].message, unreached[0].hint, PARTLY)


def heal_links(lab: Lab, links: Iterable[Link]) -> None:
    """Free these directions of every fault; faults elsewhere stay."""
    ledger = Ledger(lab.folder)
    before = {row.fault for row in rows(lab)}
    for row in rows(lab):
        if row.link in set(links):
            ledger.drop_one(row.fault, row.sid, row.place)
            if row.command == REAL:
                enforce(lab, [row.sid])
            elif lab.runtime.run(row.sid).condition == UP:
                lab.admin.clear(row.sid, row.command, row.place)
    for name in sorted(before - {row.fault for row in rows(lab)}):
        ledger.drop(name)
        lab.did(FaultHealed(name, "asked"))


def resume_process(lab: Lab, sid: int) -> None:
    """Resume a node, and record that as the cause of what it does next."""
    lab.did(NodeResumed(sid))
    lab.runtime.resume(sid)


def reconcile(lab: Lab, sid: int) -> None:
    """Send a node what was set and healed while it could not be reached."""
    wanted = Ledger(lab.folder).commands_for(sid)
    known = {entry.id for entry in Ledger(lab.folder)}
    has = lab.admin.active_faults(sid) or {}
    for command, listed in has.items():
        for one in listed:
            if str(one.get("id", "")).partition(">")[0] not in known:
                lab.admin.clear(sid, command, str(one.get("id", "")))
    for command, bodies in wanted.items():
        names = {one.get("id") for one in has.get(command, [])}
        if missing := [body for body in bodies if body.get("id") not in names]:
            lab.admin.send(sid, command, missing)


def _commands(
    name: str, wanted: LinkFaultSpec, java: Sequence[int]
) -> dict[int, list[dict[str, Any]]]:
    commands: dict[int, list[dict[str, Any]]] = {}
    for sender, receiver in wanted.links:
        command = {
            "id": f"{name}>{receiver}",
            "to": receiver,
            "action": wanted.action,
            "from_type": wanted.from_type,
            "delay_ms": wanted.delay_ms,
            "jitter_ms": wanted.jitter_ms,
            "times": wanted.times,
            "for_ms": wanted.for_ms,
            "kind": wanted.kind,
            "detail": wanted.detail[:100],
        }
        if sender in java:
            command |= {"id": f"{name}>from{sender}", "to": sender, "action": "ignore"}
        commands.setdefault(receiver if sender in java else sender, []).append(command)
    for sid in wanted.unplug:
        pulled = {"id": name, "to": 0, "action": "unplug", "for_ms": wanted.for_ms}
        commands[sid].append({**pulled, "kind": wanted.kind, "detail": wanted.detail})
    return commands


def _until(for_ms: int) -> float:
    return clock.now_ms() + for_ms if for_ms else 0.0


def end_in_time(lab: Lab, fault: str) -> None:
    """Have this fault healed when its time is up: by a process, or by the world."""
    if acting := clock.virtual():
        entry = next(entry for entry in Ledger(lab.folder) if entry.id == fault)
        left_s = (entry.until_ms - clock.now_ms()) / 1000
        acting.world.timers.call_later(left_s, _time_is_up, lab.topology.lab, fault)
        return
    spawn(python("-m", "labctl.faults.timekeeper", str(lab.folder), fault), cwd="/")


def _time_is_up(name: str, fault: str) -> None:
    lab = open_lab(name, Screen("en"))
    for entry in Ledger(lab.folder):
        if entry.id == fault:
            with suppress(LabError):  # it is not the fault of the verb that waits now
                expire(lab, entry)


def expire(lab: Lab, entry: Entry) -> None:
    """Record that a fault's time is up, and resume the nodes that it paused."""
    paused = [s for s in entry.paused if lab.runtime.run(s).condition == PAUSED]
    for sid in paused:
        resume_process(lab, sid)
    lab.recorder.record(FaultHealed(entry.id, "time-up"))
    for sid in paused:
        reconcile(lab, sid)
