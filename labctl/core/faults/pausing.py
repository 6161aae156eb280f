"""Pause nodes as a named fault, optionally for a limited time.

A paused node cannot run its own timer. For `--for`, a small background process resumes
the node when the time is up; it exits as soon as the pause is healed or the lab is
gone.
"""

from collections.abc import Sequence
from contextlib import suppress

from labctl.base.errors import LabError
from labctl.core.config.fault_ledger import Entry, Ledger
from labctl.core.events.lab_events import FaultHealed, FaultSet
from labctl.core.faults.inject import (
    deadline,
    next_fault_id,
    schedule_expiry,
)
from labctl.core.faults.signals import OnSent, pause_processes, resume_processes
from labctl.core.lab.fault_sync import reconcile_faults
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes.base import PAUSED
from labctl.core.runtimes.together import batches


def pause_nodes(
    lab: OpenLab,
    sids: Sequence[int],
    for_ms: int,
    on_sent: OnSent = None,
) -> Entry | None:
    """Pause these nodes as one fault, which is written to the ledger first.

    If a node cannot be paused, the fault covers only those that were.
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
        for batch in batches(lab.runtime, sids):
            pause_processes(lab, batch, paused.append)
    except LabError:
        ledger.keep_on(entry.id, paused)
        raise
    finally:
        if on_sent:
            for sid in paused:
                on_sent(sid)
        if paused:
            lab.record_event(FaultSet(entry.id, "pause", tuple(paused), (), "", for_ms))
    ledger.mark_applied(entry.id)
    return entry


def resume_nodes(lab: OpenLab, sids: Sequence[int], on_sent: OnSent = None) -> None:
    """Resume nodes together, and send them the commands that they missed."""
    resumed: list[int] = []
    try:
        resume_processes(lab, sids, resumed.append)
    finally:
        forget_pauses(lab, resumed)
        for sid in resumed:
            with suppress(LabError):  # it may be busy: `status` shows what is active
                reconcile_faults(Ledger(lab.folder), lab.admin, sid)
            if on_sent:
                on_sent(sid)


def forget_pauses(lab: OpenLab, sids: Sequence[int]) -> None:
    """Remove these nodes' pause faults, unless they still pause another node."""
    ledger = Ledger(lab.folder)
    for entry in ledger:
        others = set(entry.paused) - set(sids)
        if set(entry.paused) & set(sids) and not lab.nodes(PAUSED, among=others):
            ledger.drop(entry.id)
            lab.record_event(FaultHealed(entry.id, "asked"))
