"""Describe and record the guarantees that a planted bug has broken in a lab."""

from pathlib import Path
from typing import TYPE_CHECKING

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.lab_events import GuaranteeBroken, LabOpened
from node.zxid import show

if TYPE_CHECKING:
    from simulator.lab.machine import VirtualMachine

_VERDICT_BOOT_ID = "verdict"
_VERDICT_SOURCE = "simulator/lab/monitored.py:1"
_VERDICT_DELAY_MS = 0.003  # a verdict comes after the event that led to it


def guarantee_text(event: GuaranteeBroken) -> Text:
    """Describe a broken guarantee as a client would notice it."""
    ids = {"session": show(event.session), "zxid": show(event.zxid)}
    return text_or_literal(f"guarantee.{event.kind}", event.kind, event._asdict() | ids)


def verdict_line(event: GuaranteeBroken) -> Text:
    """Return the description as a standalone output line."""
    return Text("guarantee.line", {"verdict": guarantee_text(event)})


def recorded_verdicts(folder: Path) -> list[GuaranteeBroken]:
    """Return the guarantee violations in a lab's recording, oldest first."""
    return [event for _, event in timed_verdicts(folder)]


def timed_verdicts(folder: Path) -> list[tuple[float, GuaranteeBroken]]:
    """Return the recorded violations, each with its time since the lab opened."""
    from labctl.core.events.recorder import read_events  # it loads all events

    records = read_events(folder, _VERDICT_BOOT_ID, "LabOpened")
    opened_ms = next((r.at_ms for r in records if isinstance(r.event, LabOpened)), 0)
    return [
        ((record.at_ms - opened_ms) / 1000, record.event)
        for record in records
        if isinstance(record.event, GuaranteeBroken)
    ]


def record_verdicts(machine: "VirtualMachine", folder: Path) -> None:
    """Record the monitor's new violations, each at the time it was detected.

    `Recorder.record` would use the present time, and advance the virtual clock.
    """
    from labctl.core.events.recorder import Recorder

    if machine.monitor is None:
        return
    machine.monitor.inspect()
    known = [event.kind for event in recorded_verdicts(folder)]
    new = [item for kind, item in machine.monitor.verdicts.items() if kind not in known]
    recorder = Recorder(folder.name, folder, _VERDICT_BOOT_ID)
    for number, (after_ms, verdict) in enumerate(new, start=len(known) + 1):
        at_ms = machine.origin_ms + after_ms + _VERDICT_DELAY_MS
        recorder.append(GuaranteeBroken(*verdict), number, at_ms, _VERDICT_SOURCE)
