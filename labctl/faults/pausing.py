"""Pause nodes as a named fault, optionally for a limited time.

A paused node cannot run its own timer. For `--for`, a small background process resumes
the node when the time is up; it exits as soon as the pause is healed or the lab is
gone.
"""

from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress

from labctl.config.fault_ledger import Entry, Ledger
from labctl.errors import LabError
from labctl.events.lab_events import FaultHealed, FaultSet
from labctl.faults.inject import (
    deadline,
    next_fault_id,
    schedule_expiry,
)
from labctl.faults.signals import pause_process, resume_process
from labctl.lab.fault_sync import reconcile_faults
from labctl.lab.open_lab import OpenLab
from labctl.runtimes.base import PAUSED


def pause_nodes(
    lab: OpenLab,
    sids: Sequence[int],
    for_ms: int,
    noting: Callable[[int], AbstractContextManager[object]] = nullcontext,
) -> Entry | None:
    """Pause these nodes as one fault, which is written to the ledger first.

    If a node cannot be paused, the fault covers those before it. `noting` narrates
    each pause.
    """
    if not sids:
        return None
    ledger = Ledger(lab.folder)
    entry = Entry(next_fault_id(lab), "pause", "", deadline(for_ms), paused=tuple(sids))
    ledger.add(entry)
    if for_ms:  # before the pause: this command may be killed at any moment
        schedule_expiry(lab, entry.id)
    paused: list[int] = []
    try:
        for sid in sids:
            with noting(sid):
                pause_process(lab, sid)
                paused.append(sid)
    except LabError:
        ledger.keep_on(entry.id, paused)
        raise
    finally:
        if paused:
            lab.record_event(FaultSet(entry.id, "pause", tuple(paused), (), "", for_ms))
    ledger.mark_applied(entry.id)
    return entry


def resume_node(lab: OpenLab, sid: int) -> None:
    """Resume a node, and send it the commands that it missed."""
    resume_process(lab, sid)
    forget_pause(lab, sid)
    with suppress(LabError):  # it may be busy: `status` shows what is active
        reconcile_faults(Ledger(lab.folder), lab.admin, sid)


def forget_pause(lab: OpenLab, sid: int) -> None:
    """Remove this node's pause fault, unless it still pauses another node."""
    ledger = Ledger(lab.folder)
    for entry in ledger:
        if sid in entry.paused and not lab.nodes(PAUSED, among=entry.paused):
            ledger.drop(entry.id)
            lab.record_event(FaultHealed(entry.id, "asked"))
