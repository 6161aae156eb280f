"""`Program`, the handle that `Lab.start_program` returns."""

import re
import time
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple, TypeVar, Unpack

from labctl.api.fault import Fault, Selection
from labctl.base.console.results import ProgramStatus, Status
from labctl.base.console.values import Change
from labctl.base.i18n.text import Text, text
from labctl.core.files.program_log import (
    ENDED,
    KEEPER,
    STARTED,
    STDERR,
    STDOUT,
    LogTail,
)

T = TypeVar("T")

_POLL_S = 0.02
_PROMPT_S = 0.5  # a line that gets no end for so long is not just half written
_LINES_QUOTED = 10
_CHARS_QUOTED = 200


class NotPrintedError(AssertionError):
    """A program has not printed the line that a test was waiting for."""

    program = ""  # its name


def poll(probe: Callable[[], T], timeout_s: float) -> T:
    """Ask until the probe is true, or the time is up; return its last value."""
    __tracebackhide__ = True
    deadline = time.monotonic() + timeout_s
    while not (value := probe()) and time.monotonic() <= deadline:
        time.sleep(_POLL_S)
    return value


class LabCommands(NamedTuple):
    """The ways in which a program's methods run commands on its lab."""

    status: Callable[[], Status]
    change: Callable[..., Change]
    inject: Callable[..., Fault]
    poll: Callable[[Callable[[], Any], float], Any]


class Program:
    """A program that runs as a named client of a lab.

    A fault returns once its consequences are over, such as the expiry of the program's
    session; with `wait=False`, it returns at once.
    """

    def __init__(
        self, lab: LabCommands, name: str, lab_folder: Path, language: str
    ) -> None:
        self.name = name
        self.client_id = f"client:{name}"  # so the lab's own methods take it too
        self._lab = lab
        self._language = language
        self._log = LogTail(lab_folder, name)
        self._lines: list[str] = []  # since the last start
        self._errors: deque[str] = deque(maxlen=_LINES_QUOTED)
        self._prompt = ""  # the next line, which has no end yet
        self._prompt_s = 0.0
        self._passed_count = 0  # of the lines, by `wait_for`
        self._passed_prompt = ""  # of the line after those
        self._has_ended = False
        self._end_state = ""  # once somebody has asked

    def __str__(self) -> str:
        return self.client_id

    def __repr__(self) -> str:
        return f"<Program {self.name}>"

    @property
    def lines(self) -> list[str]:
        """The lines of its standard output, since it last started."""
        self._read()
        return list(self._lines)

    @property
    def is_running(self) -> bool:
        """Whether it has yet to exit or be killed; a paused program runs, too."""
        self._read()
        return not self._has_ended

    @property
    def was_killed(self) -> bool:
        """Whether it has been killed, and not started again."""
        if not (self.is_running or self._end_state):
            self._end_state = self.status().state
        return self._end_state == "killed"

    def status(self) -> ProgramStatus:
        """Return its state, and its exit code if it has exited."""
        return self._lab.status().programs[self.name]

    def wait_for(
        self, pattern: str, timeout_s: float = 20.0, *, rule: str = ""
    ) -> re.Match[str]:
        """Return the match of a regular expression in the next line that has one.

        Each call goes on after the line or the prompt that the last one found.
        NotPrintedError if the program ends, or the time runs out, before it prints such
        a line; its message begins with `rule`.
        """
        __tracebackhide__ = True  # pytest then points at the test's line
        searched_count = 0

        def probe() -> re.Match[str] | bool:
            nonlocal searched_count
            self._read()
            match = self._search(pattern, max(searched_count, self._passed_count))
            searched_count = len(self._lines)
            return match or self._has_ended

        found = self._lab.poll(probe, timeout_s)
        if isinstance(found, re.Match):
            return found
        key = "program.awaited.ended" if found else "program.awaited.line"
        failure = Text(key, {"pattern": pattern, "seconds": f"{timeout_s:g}"})
        error = NotPrintedError(self._report(failure, rule))
        error.program = self.name
        raise error

    def send(self, text: str) -> None:
        """Type a line to its standard input; this does not wait for its answer."""
        __tracebackhide__ = True
        self._lab.change("send", self.name, text, wait=False)

    def wait_for_exit(self, timeout_s: float = 20.0) -> int | None:
        """Return its exit code, or None if it was killed; AssertionError on timeout."""
        __tracebackhide__ = True
        if not self._lab.poll(lambda: not self.is_running, timeout_s):
            failure = Text("program.awaited.exit", {"seconds": f"{timeout_s:g}"})
            raise AssertionError(self._report(failure, ""))
        return self.status().exit_code

    def kill(self, *, wait: bool = True) -> Change:
        """Kill it and its child processes; its sessions stay until they expire."""
        return self._lab.change("kill", self.client_id, wait=wait)

    def stop(self, *, wait: bool = True) -> Change:
        """Send it SIGTERM."""
        return self._lab.change("stop", self.client_id, wait=wait)

    def start(self, *, wait: bool = True) -> Change:
        """Start it again, after it has ended."""
        return self._lab.change("start", self.client_id, wait=wait)

    def restart(self, *, wait: bool = True) -> Change:
        """Stop it and start it again."""
        return self._lab.change("restart", self.client_id, wait=wait)

    def pause(self, *, wait: bool = True) -> Fault:
        """Suspend it, as a long garbage collection would; healing resumes it."""
        fault = self._lab.inject("pause", self.client_id, wait=wait)
        return Fault(fault.id, fault.description, fault.output, self._resume_if_paused)

    def resume(self, *, wait: bool = True) -> Change:
        """Resume it after `pause`."""
        return self._lab.change("resume", self.client_id, wait=wait)

    def isolate(self, *, wait: bool = True) -> Fault:
        """Let nothing pass between it and any server, until healed."""
        return self._lab.inject("cut", self.client_id, wait=wait)

    def expire(self) -> Fault:
        """End its sessions now."""
        return self._lab.inject("expire", self.client_id)

    def disconnect(self) -> Fault:
        """Drop its connections once."""
        return self._lab.inject("disconnect", self.client_id)

    def lose_request(self, **selection: Unpack[Selection]) -> Fault:
        """Drop its connection before a matching request (default: a write) arrives."""
        return self._lab.inject("cut", self.client_id, lose="request", **selection)

    def lose_reply(self, **selection: Unpack[Selection]) -> Fault:
        """Run a matching request (default: a write); disconnect before the reply."""
        return self._lab.inject("cut", self.client_id, lose="reply", **selection)

    def delay(
        self,
        latency: str,
        *,
        messages: str | None = None,
        **selection: Unpack[Selection],
    ) -> Fault:
        """Delay its requests, replies or events."""
        return self._lab.inject(
            "delay", self.client_id, latency, messages=messages, **selection
        )

    def hold(
        self, *, messages: str | None = None, **selection: Unpack[Selection]
    ) -> Fault:
        """Hold its requests, replies or events until healed."""
        return self._lab.inject("hold", self.client_id, messages=messages, **selection)

    def _resume_if_paused(self, _fault_id: str) -> None:
        if self.status().state == "paused":
            self.resume()

    def _search(self, pattern: str, first: int) -> re.Match[str] | None:
        """Pass the first line from this one on that matches, or else the prompt."""
        for number in range(first, len(self._lines)):
            if match := self._match_news(pattern, number, self._lines[number]):
                self._passed_count, self._passed_prompt = number + 1, ""
                return match
        if not self._prompt or time.monotonic() - self._prompt_s < _PROMPT_S:
            return None
        if match := self._match_news(pattern, len(self._lines), self._prompt):
            self._passed_count, self._passed_prompt = len(self._lines), self._prompt
        return match

    def _match_news(self, pattern: str, number: int, line: str) -> re.Match[str] | None:
        if number != self._passed_count or not self._passed_prompt:
            return re.search(pattern, line)
        news = line.removeprefix(self._passed_prompt)
        return re.search(pattern, news) if news else None

    def _read(self) -> None:
        for line in self._log.read():
            if line.stream == KEEPER:
                self._note_run(line.text)
            elif line.stream == STDOUT and line.is_open:
                self._prompt, self._prompt_s = line.text, time.monotonic()
            elif line.stream == STDOUT:
                self._lines.append(line.text)
                self._prompt = ""
            elif line.stream == STDERR and not line.is_open:
                self._errors.append(line.text)

    def _note_run(self, change: str) -> None:
        self._has_ended, self._end_state = change == ENDED, ""
        if change == STARTED:
            self._lines.clear()
            self._errors.clear()
            self._prompt = self._passed_prompt = ""
            self._passed_count = 0

    def _report(self, failure: Text, rule: str) -> str:
        """Quote the end of each stream; a library's log would bury the other."""
        self._read()
        parts = [rule, text(failure.with_params(name=self.name), self._language)]
        printed = [*self._lines, self._prompt] if self._prompt else self._lines
        heading = Text("program.awaited.output" if printed else "program.awaited.none")
        parts += [text(heading, self._language), *_quoted(printed)]
        if self._errors:
            heading = Text("program.awaited.errors")
            parts += [text(heading, self._language), *_quoted([*self._errors])]
        return "\n".join(filter(None, parts))


def _quoted(lines: list[str]) -> list[str]:
    return [f"  {line[:_CHARS_QUOTED]}" for line in lines[-_LINES_QUOTED:]]
