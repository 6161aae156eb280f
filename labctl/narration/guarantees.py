"""The verdicts on a simulated lab with a planted bug: their sentences and records."""

from pathlib import Path
from typing import TYPE_CHECKING

from labctl.events.lab_events import LAB_EVENTS, GuaranteeBroken, LabOpened
from labctl.events.recorder import FILE, LAB
from labctl.i18n.text import Text, text_or_literal
from node.events import Record, decode, encode
from node.zxid import show

if TYPE_CHECKING:
    from simulator.lab.machine import VirtualMachine

_BOOT = "verdict"
_DELAY_MS = 0.003  # a verdict comes after the event that led to it


def guarantee_text(event: GuaranteeBroken) -> Text:
    """Describe a broken guarantee as a client would notice it."""
    params = {
        **event._asdict(),
        "session": show(event.session),
        "zxid": show(event.zxid),
    }
    return text_or_literal(f"guarantee.{event.kind}", event.kind, params)


def verdict_line(event: GuaranteeBroken) -> Text:
    """Return the sentence as a line of its own."""
    return Text("guarantee.line", {"verdict": guarantee_text(event)})


def recorded_verdicts(folder: Path) -> list[GuaranteeBroken]:
    """Return the verdicts in a lab's recording, oldest first."""
    return [event for _, event in dated_verdicts(folder)]


def dated_verdicts(folder: Path) -> list[tuple[float, GuaranteeBroken]]:
    """Return each recorded verdict after its time, in seconds since the lab opened."""
    try:
        lines = (folder / FILE).read_text("utf-8", "replace").splitlines()
    except OSError:
        return []
    relevant = (line for line in lines if _BOOT in line or "LabOpened" in line)
    records = [record for line in relevant if (record := decode(line, LAB_EVENTS))]
    opened_ms = next((r.at_ms for r in records if isinstance(r.event, LabOpened)), 0)
    return [
        ((record.at_ms - opened_ms) / 1000, record.event)
        for record in records
        if isinstance(record.event, GuaranteeBroken)
    ]


def record_verdicts(world: "VirtualMachine", folder: Path) -> None:
    """Append the monitor's new verdicts, each with the time at which it was found.

    A `Recorder` would use the present time, and advance the virtual clock.
    """
    if world.monitor is None:
        return
    world.monitor.inspect()
    known = len(recorded_verdicts(folder))
    new = list(world.monitor.verdicts.values())[known:]
    with (folder / FILE).open("ab") as file:
        for number, (after_ms, verdict) in enumerate(new, start=known + 1):
            record = Record(
                id=f"{LAB}.{_BOOT}.{number}",
                lab=folder.name,
                node=LAB,
                boot=_BOOT,
                seq=number,
                at_ms=world.origin_ms + after_ms + _DELAY_MS,
                cause=(),
                src="simulator/lab/monitored.py:1",
                event=GuaranteeBroken(*verdict),
            )
            file.write(encode(record).encode() + b"\n")
