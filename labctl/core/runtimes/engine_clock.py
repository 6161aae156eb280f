"""Converts the time stamps of nodes in containers to this machine's time.

Docker in a virtual machine has its own clock, which often lags after the laptop has
slept. A recording merges the lab's events with the nodes', so it needs one time scale.
The offset between the clocks is measured, and each change of it is kept in the lab's
folder, so that a past event keeps its time. If they agree, no file is written.
"""

import json
import math
import re
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.base.system.atomic import append_lines

OFFSETS_FILE = "clock.jsonl"
_OFFSET_VALID_S = 5.0  # a long-running command measures again after this time
_PRECISION_MS = 25.0
_REFINE_LIMIT_S = 1.2  # long enough to see a clock with a resolution of one second tick
_REFINE_PAUSE_S = 0.01
_TIMESTAMP_PATTERN = re.compile(r'(?<="at_ms":)[0-9.]+')


class ClockOffset(NamedTuple):
    """The Docker engine's clock offset from ours, valid from a given engine time."""

    since_ms: float
    ahead_ms: float


class EngineClock:
    """The clock of the engine or cluster that runs one lab's nodes."""

    def __init__(
        self, folder: Path, read_ms: Callable[[], float], resolution_ms: float = 0.0
    ) -> None:
        self.path = folder / OFFSETS_FILE
        self.read_ms = read_ms
        self.resolution_ms = resolution_ms  # the true time may be this much later
        self.offsets: list[ClockOffset] = []
        self.valid_until = -math.inf

    def to_local_time(self, lines: Iterable[str]) -> list[str]:
        """Convert the timestamps in these event lines to the local clock."""
        self.synchronize()
        if not self.offsets:
            return list(lines)
        now_ms = clock.now_ms()

        def convert(stamp: re.Match[str]) -> str:
            return f"{min(local_ms(float(stamp[0]), self.offsets), now_ms):.3f}"

        return [_TIMESTAMP_PATTERN.sub(convert, line, count=1) for line in lines]

    def to_local_ms(self, engine_ms: float) -> float:
        """Convert one of the engine's times to the local clock."""
        self.synchronize()
        return local_ms(engine_ms, self.offsets)

    def synchronize(self) -> None:
        """Measure the clock offset unless just measured, and store it if it changed."""
        if time.monotonic() < self.valid_until:
            return
        self.valid_until = time.monotonic() + _OFFSET_VALID_S
        self.offsets = self._load()
        last_offset_ms = self.offsets[-1].ahead_ms if self.offsets else 0.0
        with suppress(LabError):  # the stored offsets still apply without an engine
            since_ms, low_ms, high_ms = self._measure_offset()
            if not low_ms - _PRECISION_MS <= last_offset_ms <= high_ms:
                self._store(ClockOffset(since_ms, self._refine_offset(low_ms, high_ms)))

    def _measure_offset(self) -> tuple[float, float, float]:
        """Return the Docker engine's time, and bounds on its offset from ours."""
        sent_ms = clock.now_ms()
        engine_ms = self.read_ms()
        received_ms = clock.now_ms()
        latest_ms = engine_ms + self.resolution_ms
        return engine_ms, engine_ms - received_ms, latest_ms - sent_ms

    def _refine_offset(self, low_ms: float, high_ms: float) -> float:
        """Narrow the bounds of the clock offset, and return the lower bound.

        With that bound, events appear slightly late, never before their cause.
        """
        deadline = time.monotonic() + _REFINE_LIMIT_S
        while high_ms - low_ms > _PRECISION_MS and time.monotonic() < deadline:
            time.sleep(_REFINE_PAUSE_S)
            _, new_low_ms, new_high_ms = self._measure_offset()
            low_ms = max(low_ms, new_low_ms)
            high_ms = min(high_ms, new_high_ms)
        return low_ms

    def _load(self) -> list[ClockOffset]:
        offsets = []
        with suppress(FileNotFoundError):
            for line in self.path.read_bytes().splitlines():
                with suppress(ValueError, TypeError):  # a write that was cut short
                    offsets.append(ClockOffset(**json.loads(line)))
        return offsets

    def _store(self, offset: ClockOffset) -> None:
        self.offsets.append(offset)
        line = json.dumps(offset._asdict()) + "\n"
        with suppress(OSError):  # the lab is gone, or the disk is full: measure again
            append_lines(self.path, line.encode())


def local_ms(engine_ms: float, offsets: Sequence[ClockOffset]) -> float:
    """Convert a Docker engine timestamp to the local clock.

    The offset may have changed between measurements, so the result is capped at the
    local time of the next measurement.
    """
    latest_ms = math.inf
    for offset in reversed(offsets):
        if offset.since_ms <= engine_ms:
            return min(engine_ms - offset.ahead_ms, latest_ms)
        latest_ms = offset.since_ms - offset.ahead_ms
    return min(engine_ms, latest_ms)
