"""Narrates the programs of `labctl run`: their starts, signals, exits and output."""

from labctl.base.console.glyphs import one_line
from labctl.core.events import lab_events
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    detail,
    story,
    turning,
)


def _narrate_change(event: lab_events.ProgramChanged) -> Narration:
    if event.state in ("started", "resumed"):
        return story("ProgramChanged.{state}")
    if event.state not in ("exited", "failed"):
        return turning("ProgramChanged.{state}", "ProgramChanged.{state}.why")
    what = "ProgramChanged.signal" if event.code < 0 else "ProgramChanged.{state}"
    why = "as-is" if event.last_error else None
    return turning(what, why, signal=-event.code, text=one_line(event.last_error))


def _narrate_connection(event: lab_events.ProgramConnected) -> Narration:
    if event.unnamed_on:
        return story("ProgramConnected.unnamed", "ProgramConnected.unnamed.why")
    return detail("ProgramConnected")


NARRATORS: Narrators = {
    lab_events.ProgramChanged: _narrate_change,
    lab_events.ProgramConnected: _narrate_connection,
    lab_events.ProgramPrinted: lambda event: detail(
        "ProgramPrinted", line=one_line(event.line)
    ),
    lab_events.ProgramTyped: lambda event: detail(
        "ProgramTyped", line=one_line(event.line)
    ),
    lab_events.OutputUnrecorded: lambda event: detail(
        "OutputUnrecorded", "OutputUnrecorded.why", name=event.client
    ),
}
