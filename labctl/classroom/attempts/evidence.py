"""The lab's events that belong to an attempt, from saved runs and the running lab."""

import heapq
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.classroom.attempts.attempt import Attempt, is_finished
from labctl.classroom.attempts.storage import clock_offset_ms
from labctl.classroom.journal import (
    is_paused,
    lab_events,
)
from labctl.classroom.scoring.commands import commands_of_last_lab
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.order import causal_order
from labctl.core.events.recording import Parse, Recording, parse
from labctl.core.lab.open_lab import open_lab
from labctl.core.lab.runs import (
    current_recording,
    load,
    run_id,
    saved_at_ms,
    saved_paths,
    write,
)
from node.events.client_events import ClientDid
from node.events.events import Record

EVIDENCE_FILE = "done.jsonl.gz"
_TIMESTAMP_LENGTH = len("20260101-120000")  # the prefix of a saved recording's id


def records(attempt: Attempt, console: Console, parser: Parse = parse) -> list[Record]:
    """Return the lab's and the journal's records since the attempt began.

    Finished steps' events are copied to the attempt, because recordings are eventually
    deleted and the lab gets reused.
    """
    if attempt.exercise.tracks:  # the student's code is checked without a lab
        return list(attempt.journal)
    is_in_progress = not (is_finished(attempt.journal) or is_paused(attempt.journal))
    return all_records(attempt, console, newer=is_in_progress, parser=parser)


def all_records(
    attempt: Attempt, console: Console, *, newer: bool, parser: Parse = parse
) -> list[Record]:
    """Return the journal and saved lab records; `newer` adds the unsaved records."""
    path = attempt.folder / EVIDENCE_FILE
    kept = load(path, parser).records if path.exists() else ()
    kept_ids = {record.id for record in kept}
    recorded = _lab_records(attempt, console, parser) if newer else []
    later = [record for record in recorded if record.id not in kept_ids]
    return merged([*kept, *later], attempt.journal)


def has_lab(attempt: Attempt, console: Console) -> bool:
    """Return whether the attempt has a lab, or one that can be rebuilt."""
    if is_paused(attempt.journal):
        script = commands_of_last_lab(records(attempt, console))
        if script is not None:
            return bool(script)
    return attempt.lab_is_up


def keep(attempt: Attempt, recording: Sequence[Record]) -> None:
    """Save the lab's events in the attempt's folder."""
    if lab_records := lab_events(recording):
        write(attempt.folder / EVIDENCE_FILE, tuple(lab_records))


def merged(lab: Sequence[Record], journal: Sequence[Record]) -> list[Record]:
    """Merge lab and journal records by time, keeping the journal's order."""
    return list(
        heapq.merge(journal, causal_order(lab), key=lambda record: record.at_ms)
    )


def _lab_records(attempt: Attempt, console: Console, parser: Parse) -> list[Record]:
    recording = [record for run in saved_runs(attempt) for record in run.records]
    if attempt.lab_is_up:
        recording += current_recording(open_lab(attempt.lab, console), parser).records
    offset_ms = clock_offset_ms(attempt)
    return list(_delayed(recording, offset_ms)) if offset_ms else recording


def _delayed(recording: Sequence[Record], offset_ms: float) -> Iterator[Record]:
    """Yield the records with this offset, except those of simulated labs."""
    delay_ms = offset_ms
    for record in recording:
        event = record.event
        if isinstance(event, LabOpened):
            delay_ms = 0 if has(event.runtime, VirtualTime) else offset_ms
        elif isinstance(event, ClientDid):
            event = event._replace(began_ms=event.began_ms + delay_ms)
        yield record._replace(at_ms=record.at_ms + delay_ms, event=event)


def saved_runs(attempt: Attempt) -> Iterator[Recording]:
    """Yield the lab's saved recordings that ended after the attempt began."""
    earlier = set(attempt.earlier_runs or ())
    for path in saved_paths():
        name = run_id(path)
        if name[_TIMESTAMP_LENGTH:] == f"-{attempt.lab}" and name not in earlier:
            with suppress(LabError):  # a damaged one hides no other
                run = load(path)
                if _ended_during(attempt, run, path):
                    yield run


def _ended_during(attempt: Attempt, run: Recording, path: Path) -> bool:
    if attempt.earlier_runs is not None:
        return True  # it is none of those
    first = run.records[0].event
    if isinstance(first, LabOpened) and has(first.runtime, VirtualTime):
        return saved_at_ms(path) >= attempt.began_ms  # its events have their own clock
    return run.records[-1].at_ms >= attempt.began_ms
