"""Takes what a program prints into its log, and into the recording within a budget.

Standard error goes only to the log, since client libraries flood it.
"""

import threading
import time
from collections.abc import Callable
from typing import IO

from labctl.base.system import clock
from labctl.base.system.program_log import STDERR, STDOUT, LogWriter
from labctl.core.events.lab_events import OutputUnrecorded, ProgramPrinted
from node.budgets import SECOND_MS, Budget, Rate

RECORDED_LINES = Rate(burst=200, per_s=5)
RECORDED_CHARS_MAX = 200  # of one line
# A program that prints faster has to wait, as on a slow terminal.
_READ_BYTES = Rate(burst=2_000_000, per_s=500_000)
_LINE_OVERHEAD_BYTES = 50
_LINE_BYTES_MAX = 16_384  # a longer line is split
_THROTTLE_S = 0.05
_GAP_REPORT_MS = 5 * SECOND_MS


class OutputReader:
    """Reads both streams of one run, each in a thread."""

    def __init__(
        self, name: str, log: LogWriter, record: Callable[[object], None]
    ) -> None:
        self.last_error = ""  # the last line of standard error that is not indented
        self._name = name
        self._log = log
        self._record = record
        self._lock = threading.Lock()
        self._threads: list[threading.Thread] = []
        self._recorded_lines = Budget(RECORDED_LINES)
        self._unrecorded_count = 0
        self._gap_began_ms = 0.0
        self._has_ended = threading.Event()

    def follow(self, stream: str, pipe: IO[bytes]) -> None:
        """Begin to read one stream."""
        thread = threading.Thread(target=self._read, args=(stream, pipe), daemon=True)
        thread.start()
        self._threads.append(thread)

    def tick(self) -> None:
        """Record how many lines were left out, if that is due."""
        with self._lock:
            if clock.now_ms() - self._gap_began_ms >= _GAP_REPORT_MS:
                self._record_gap()

    def finish(self, limit_s: float) -> None:
        """Read the rest, now that the program has ended."""
        self._has_ended.set()
        for thread in self._threads:
            thread.join(limit_s)
        with self._lock:
            self._record_gap()

    def _read(self, stream: str, pipe: IO[bytes]) -> None:
        budget = Budget(_READ_BYTES)
        while raw := pipe.readline(_LINE_BYTES_MAX):
            with self._lock:
                self._take(stream, raw.decode("utf-8", "replace").rstrip("\r\n"))
            cost = len(raw) + _LINE_OVERHEAD_BYTES
            while not budget.take(_monotonic_ms(), cost):
                if self._has_ended.wait(_THROTTLE_S):
                    break

    def _take(self, stream: str, line: str) -> None:
        self._log.write(stream, line)
        short_line = line[:RECORDED_CHARS_MAX]
        if stream == STDERR and line[:1].strip():
            self.last_error = short_line
        if stream != STDOUT or not line.strip():
            return
        if self._recorded_lines.take(_monotonic_ms()):
            self._record(ProgramPrinted(self._name, short_line))
            return
        if not self._unrecorded_count:
            self._gap_began_ms = clock.now_ms()
        self._unrecorded_count += 1

    def _record_gap(self) -> None:
        if self._unrecorded_count:
            self._record(OutputUnrecorded(self._name, self._unrecorded_count))
        self._unrecorded_count = 0


def _monotonic_ms() -> int:
    return int(time.monotonic() * SECOND_MS)
