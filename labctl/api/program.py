"""`Program`, the handle that `Lab.start_program` returns."""

import re
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, Unpack

from labctl.api.fault import Fault, Selection
from labctl.base.console.results import ProgramStatus, Status
from labctl.base.console.values import Change
from labctl.base.system.program_log import (
    ENDED,
    KEEPER,
    STARTED,
    STDOUT,
    LogLine,
    LogTail,
)

_POLL_S = 0.02
_EXIT_POLL_S = 0.1
_LINES_QUOTED = 10
_CHARS_QUOTED = 200


class NotPrintedError(AssertionError):
    """A program has not printed the line that a test was waiting for."""


class LabCommands(NamedTuple):
    """The ways in which a program's methods run commands on its lab."""

    status: Callable[[], Status]
    change: Callable[..., Change]
    inject: Callable[..., Fault]


class Program:
    """A program that runs as a named client of a lab.

    A fault returns once its consequences are over, such as the expiry of the program's
    session; with `wait=False`, it returns at once.
    """

    def __init__(self, lab: LabCommands, name: str, lab_folder: Path) -> None:
        self.name = name
        self.client_id = f"client:{name}"  # so the lab's own methods take it too
        self._lab = lab
        self._log = LogTail(lab_folder, name)
        self._output: list[LogLine] = []  # of both streams, since the last start
        self._passed_count = 0  # of those lines, by `wait_for`
        self._has_ended = False

    def __str__(self) -> str:
        return self.client_id

    def __repr__(self) -> str:
        return f"<Program {self.name}>"

    @property
    def lines(self) -> list[str]:
        """The lines of its standard output, since it last started."""
        self._read()
        return [line.text for line in self._output if line.stream == STDOUT]

    def status(self) -> ProgramStatus:
        """Return its state, and its exit code if it has exited."""
        return self._lab.status().programs[self.name]

    def wait_for(
        self, pattern: str, timeout_s: float = 20.0, *, rule: str = ""
    ) -> re.Match[str]:
        """Return the match of a regular expression in the next line that has one.

        Each call goes on after the line that the last one found. NotPrintedError if the
        program ends, or the time runs out, before it prints such a line; its message
        begins with `rule`.
        """
        __tracebackhide__ = True  # pytest then points at the test's line
        deadline = time.monotonic() + timeout_s
        searched_count = 0
        while True:
            self._read()
            first = max(searched_count, self._passed_count)
            for number, line in enumerate(self._output[first:], first + 1):
                if line.stream == STDOUT and (match := re.search(pattern, line.text)):
                    self._passed_count = number
                    return match
            searched_count = len(self._output)
            if self._has_ended:
                failure = f"has ended without printing '{pattern}'"
                raise NotPrintedError(self._report(failure, rule))
            if time.monotonic() > deadline:
                failure = f"did not print '{pattern}' within {timeout_s:g} s"
                raise NotPrintedError(self._report(failure, rule))
            time.sleep(_POLL_S)

    def wait_for_exit(self, timeout_s: float = 20.0) -> int | None:
        """Return its exit code, or None if it was killed; AssertionError on timeout."""
        __tracebackhide__ = True
        deadline = time.monotonic() + timeout_s
        while (status := self.status()).state in ("running", "paused"):
            if time.monotonic() > deadline:
                failure = f"did not exit within {timeout_s:g} s"
                raise AssertionError(self._report(failure, ""))
            time.sleep(_EXIT_POLL_S)
        return status.exit_code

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

    def _read(self) -> None:
        for line in self._log.read():
            if line.stream != KEEPER:
                self._output.append(line)
                continue
            self._has_ended = line.text == ENDED
            if line.text == STARTED:
                self._output, self._passed_count = [], 0

    def _report(self, failure: str, rule: str) -> str:
        """Quote the end of each stream; a library's log would bury the other."""
        self._read()
        parts = [rule, f"{self.name} {failure}."]
        printed = [line.text for line in self._output if line.stream == STDOUT]
        errors = [line.text for line in self._output if line.stream != STDOUT]
        parts.append("Its last lines:" if printed else "It has printed nothing.")
        parts += _quoted(printed)
        if errors:
            parts += ["On standard error:", *_quoted(errors)]
        return "\n".join(filter(None, parts))


def _quoted(lines: list[str]) -> list[str]:
    return [f"  {line[:_CHARS_QUOTED]}" for line in lines[-_LINES_QUOTED:]]
