"""Takes what a program prints into its log, and into the recording within a budget.

Standard error goes only to the log, since client libraries flood it. A line without an
end, such as a prompt, is taken once the program has paused after it.
"""

import os
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import IO

from labctl.base.system import clock
from labctl.core.events.lab_events import OutputUnrecorded, ProgramPrinted, ProgramTyped
from labctl.core.files.program_log import STDERR, STDIN, STDOUT, LogWriter
from labctl.core.programs.crash_summary import CrashSummary
from labctl.core.programs.terminal_text import plain
from node.budgets import SECOND_MS, Budget, Rate

RECORDED_LINES = Rate(burst=200, per_s=5)
RECORDED_CHARS_MAX = 200  # of one line
# A program that prints faster has to wait, as on a slow terminal.
_READ_BYTES = Rate(burst=2_000_000, per_s=500_000)
_LINE_OVERHEAD_BYTES = 50
_LINE_BYTES_MAX = 16_384  # a longer line is split
_THROTTLE_S = 0.05
_PROMPT_PAUSE_S = 0.1
_GAP_REPORT_MS = 5 * SECOND_MS


@dataclass
class _OpenLine:
    """What a stream has had since its last line end."""

    data: bytes = b""
    grew_s: float = 0.0
    shown: str = ""  # the part that the log and the recording have


class OutputReader:
    """Reads both streams of one run, each in a thread."""

    def __init__(
        self, name: str, log: LogWriter, record: Callable[[object], object]
    ) -> None:
        self._name = name
        self._log = log
        self._record = record
        self._lock = threading.Lock()
        self._threads: list[threading.Thread] = []
        self._open_lines = {STDOUT: _OpenLine(), STDERR: _OpenLine()}
        self._crash = CrashSummary()
        self._recorded_lines = Budget(RECORDED_LINES)
        self._unrecorded_count = 0
        self._gap_began_ms = 0.0
        self._has_ended = threading.Event()

    @property
    def error(self) -> str:
        """Why the program has failed, if it has and standard error says so."""
        return self._crash.text[:RECORDED_CHARS_MAX]

    def follow(self, stream: str, pipe: IO[bytes]) -> None:
        """Begin to read one stream."""
        thread = threading.Thread(target=self._read, args=(stream, pipe), daemon=True)
        thread.start()
        self._threads.append(thread)

    def tick(self) -> None:
        """Show a prompt, and record how many lines were left out, if that is due."""
        with self._lock:
            for stream, line in self._open_lines.items():
                if time.monotonic() - line.grew_s >= _PROMPT_PAUSE_S:
                    self._show_prompt(stream, line)
            if clock.now_ms() - self._gap_began_ms >= _GAP_REPORT_MS:
                self._record_gap()

    def echo(self, typed: str) -> None:
        """Take text that is typed to the program; like Enter, it ends a prompt."""
        with self._lock:
            self._end_open_lines()
            for line in map(plain, typed.encode().split(b"\n")):
                self._log.write(STDIN, line)
                self._record_line(ProgramTyped(self._name, line[:RECORDED_CHARS_MAX]))

    def finish(self, limit_s: float) -> None:
        """Read the rest, now that the program has ended."""
        self._has_ended.set()
        for thread in self._threads:
            thread.join(limit_s)
        with self._lock:
            self._end_open_lines()
            self._record_gap()

    def _read(self, stream: str, pipe: IO[bytes]) -> None:
        budget = Budget(_READ_BYTES)
        while data := os.read(pipe.fileno(), _LINE_BYTES_MAX):
            with self._lock:
                self._take(stream, data)
            cost = len(data) + data.count(b"\n") * _LINE_OVERHEAD_BYTES
            while not budget.take(_monotonic_ms(), cost):
                if self._has_ended.wait(_THROTTLE_S):
                    break

    def _take(self, stream: str, data: bytes) -> None:
        *whole_lines, rest = (self._open_lines[stream].data + data).split(b"\n")
        if len(rest) >= _LINE_BYTES_MAX:
            whole_lines.append(rest)
            rest = b""
        for line in whole_lines:
            self._end_line(stream, plain(line))
        self._open_lines[stream].data = rest
        self._open_lines[stream].grew_s = time.monotonic()

    def _end_open_lines(self) -> None:
        for stream, line in self._open_lines.items():
            if text := plain(line.data):
                self._end_line(stream, text)

    def _end_line(self, stream: str, text: str) -> None:
        self._log.write(stream, text)
        self._record_news(stream, text)
        self._open_lines[stream] = _OpenLine()
        if stream == STDERR:
            self._crash.add(text, time.monotonic())

    def _show_prompt(self, stream: str, line: _OpenLine) -> None:
        text = plain(line.data)
        if text != line.shown:
            self._log.write(stream, text, is_open=True)
            self._record_news(stream, text)
            line.shown = text

    def _record_news(self, stream: str, text: str) -> None:
        """Record the part of a line that was not shown as a prompt."""
        news = text.removeprefix(self._open_lines[stream].shown)
        if stream == STDOUT and news.strip():
            self._record_line(ProgramPrinted(self._name, news[:RECORDED_CHARS_MAX]))

    def _record_line(self, event: ProgramPrinted | ProgramTyped) -> None:
        if self._recorded_lines.take(_monotonic_ms()):
            self._record(event)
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
