"""Gives a journal's events times that keep them in order with the lab's."""

from hashlib import sha256

from labctl.base.console.console import Console
from labctl.base.system.clock import Clock
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.evidence import all_records, keep, saved_runs
from labctl.classroom.attempts.storage import clock_offset_ms, update_header
from labctl.classroom.journal import (
    is_paused,
)
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.events.recorder import read_events
from labctl.core.files.home import default_runtime, lab_folder
from labctl.core.runtimes.sim_script import read_cached_status, simulated
from simulator.lab import EPOCH_MS

QUIET_MS = 0.9  # a simulated command ends with this long without events
NOTE_MS = 0.002  # the gap between journal events when no virtual time passes
_SETBACK_MS = 100  # a smaller step back of the clock cannot reorder two commands


class AttemptClock(Clock):
    """A clock that timestamps journal events later than all recorded events."""

    def __init__(self, attempt: Attempt) -> None:
        folder = lab_folder(attempt.lab)
        times_ms = [record.at_ms + NOTE_MS for record in attempt.journal[-1:]]
        now_ms = super().now_ms() + clock_offset_ms(attempt)
        if simulated(folder):
            times_ms.append(read_cached_status(folder).now_ms - QUIET_MS)
        elif folder.exists():
            times_ms.append(now_ms)
            times_ms += [item.at_ms for item in read_events(folder, "VerbGiven")[-1:]]
        else:
            times_ms.append(EPOCH_MS if has_virtual_time(attempt) else now_ms)
            times_ms += [run.records[-1].at_ms + 1 for run in saved_runs(attempt)]
        self.at_ms = max(times_ms)
        self.event_count = len(attempt.journal)

    def now_ms(self) -> float:
        """Return the time of the next journal event."""
        return self.at_ms

    def token(self, size: int) -> str:
        """Return an id that no other journal event has."""
        digest = sha256(f"{self.at_ms} {self.event_count}".encode()).hexdigest()
        return digest[: 2 * size]


def allow_for_clock_change(attempt: Attempt) -> None:
    """Keep events in the order of their recording if the clock has been set back.

    The events so far are saved with their times. All later ones get an offset.
    """
    if attempt.exercise.tracks or has_virtual_time(attempt):
        return
    now_ms = Clock().now_ms()
    if AttemptClock(attempt).at_ms > now_ms + clock_offset_ms(attempt) + _SETBACK_MS:
        is_running = not is_paused(attempt.journal)
        recording = all_records(attempt, Console("en"), newer=is_running)
        keep(attempt, recording)
        offset_ms = max(record.at_ms for record in recording) + 1 - now_ms
        if offset_ms > clock_offset_ms(attempt):
            update_header(attempt, clock_offset_ms=offset_ms)


def has_virtual_time(attempt: Attempt) -> bool:
    """Return whether the attempt's lab is simulated, or will be."""
    folder = lab_folder(attempt.lab)
    return simulated(folder) if folder.exists() else has(default_runtime(), VirtualTime)
