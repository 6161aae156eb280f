"""Gives nodes and their containers the faults that the ledger lists for them."""

from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.core.config.capabilities import Adopted
from labctl.core.config.fault_ledger import STEPPING_MARKER, Entry, Ledger
from labctl.core.events.fault_kinds import CONTAINER_FAULTS
from labctl.core.lab.admin import AdminClient
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN, Runtime


def apply_container_faults(
    runtime: Runtime,
    sids: Iterable[int],
    without: Collection[str] = (),
    held: Collection[int] = (),
) -> None:
    """Apply the ledger's network and resource faults to these nodes' containers.

    `without` names faults, or links such as `f1>3`, that are being undone. `held` names
    nodes whose containers run before their servers do.
    """
    entries = [
        entry
        for entry in Ledger(runtime.folder)
        if not entry.has_expired and entry.id not in without
    ]
    for sid in sids:
        is_down = sid not in held and runtime.process_state(sid).condition == DOWN
        if is_down and not isinstance(runtime, Adopted):  # ours get new containers
            continue
        impairments = [
            impairment
            for entry in entries
            for impairment in entry.commands_of(sid).get(CONTAINER_FAULTS, [])
            if impairment["id"] not in without
        ]
        servers.impair(runtime, sid, impairments)


def reapply_container_faults(runtime: Runtime) -> None:
    """Reapply all container faults after a start, since addresses may change."""
    if _has_container_faults(runtime):
        apply_container_faults(runtime, runtime.topology.sids)


@contextmanager
def starting_with_faults(runtime: Runtime, sids: Collection[int]) -> Iterator[None]:
    """Give the nodes that the block starts their container faults.

    Where possible that happens first, or a vote could cross a partition.
    """
    held = []
    if _has_container_faults(runtime):
        held = [sid for sid in sids if servers.hold(runtime, sid)]
    if held:
        apply_container_faults(runtime, runtime.topology.sids, held=held)
    try:
        yield
    finally:  # some may have started
        if len(held) < len(sids):
            reapply_container_faults(runtime)


def _has_container_faults(runtime: Runtime) -> bool:
    parts = (
        part for entry in Ledger(runtime.folder) for part in entry.commands.values()
    )
    return any(CONTAINER_FAULTS in part for part in parts)


def reconcile_faults(
    ledger: Ledger, admin: AdminClient, sid: int, healing: Collection[str] = ()
) -> None:
    """Give a node that was unreachable all that a starting node would get."""
    expected = {  # also timed faults that the node itself is about to end
        body.get("id")
        for entry in ledger
        if entry.id not in healing
        for bodies in entry.commands_of(sid).values()
        for body in bodies
    }
    active = admin.active_faults(sid) or {}
    for command, faults in active.items():
        for fault in faults:
            if fault.get("id") not in expected:
                admin.clear(sid, command, str(fault.get("id", "")))
    for command, bodies in ledger.commands_for(sid).items():
        missing_ids = expected - {fault.get("id") for fault in active.get(command, [])}
        if missing := [body for body in bodies if body.get("id") in missing_ids]:
            admin.send(sid, command, missing)
    if sid in admin.topology.java:
        return
    is_on = (ledger.folder / STEPPING_MARKER).exists()
    with suppress(LabError):  # a server that takes no faults lacks the command
        if admin.listed(sid, "step").get("on", is_on) != is_on:
            admin.send(sid, "step", {"on": is_on})


def end_faults_of_removed_containers(runtime: Runtime) -> list[Entry]:
    """End and return the faults whose containers another program has all removed."""
    from labctl.core.events.lab_events import FaultSet
    from labctl.core.events.recorder import read_events

    entries = list(Ledger(runtime.folder))
    if not isinstance(runtime, Adopted) or not entries:
        return []
    now_ms = clock.now_ms()
    set_ms = {
        record.event.fault: record.at_ms
        for record in read_events(runtime.folder, "FaultSet")
        if isinstance(record.event, FaultSet)
    }
    ended = []
    for entry in entries:
        created = [runtime.created_ms(sid) for sid in {*entry.commands, *entry.paused}]
        if created and min(created) > set_ms.get(entry.id, now_ms):
            at_ms = min(max(created), now_ms)
            end_orphaned_fault(runtime.topology.lab, runtime.folder, entry.id, at_ms)
            ended.append(entry)
    return ended


def end_orphaned_fault(lab: str, folder: Path, fault: str, at_ms: float) -> None:
    """Drop a fault whose servers the lab no longer has, and record that."""
    from labctl.core.events.lab_events import FaultHealed
    from labctl.core.events.recorder import Recorder

    Ledger(folder).drop(fault)
    Recorder(lab, folder).record(FaultHealed(fault, "node-gone"), at_ms=at_ms)
