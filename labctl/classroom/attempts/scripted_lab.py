"""Runs an exercise's commands without a student, in a separate state folder.

Only labctl's own commands are run, because exercises and submissions are untrusted.
"""

import re
import shlex
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from functools import partial
from typing import Any, NamedTuple, TypeVar

from labctl.base.console.console import Console
from labctl.base.errors import (
    ASKED_FALSE,
    BUG,
    DONE,
    INTERRUPTED,
    NO_MATCH,
    PARTLY,
    USAGE,
    BadTarget,
    LabError,
    UnknownCommand,
)
from labctl.base.i18n.text import Text
from labctl.base.shipped import our_environment, python
from labctl.base.system import clock, parallel
from labctl.base.system.folder_copy import FolderCopy
from labctl.classroom.attempts.attempt_clock import NOTE_MS, QUIET_MS
from labctl.classroom.attempts.evidence import merged
from labctl.classroom.journal import events_of
from labctl.core.config.topology import MAX_NODES_UNCONFIRMED, free_base_port, load
from labctl.core.events.lab_events import FaultSet
from labctl.core.events.recorder import LAB
from labctl.core.execution.declaration import Access
from labctl.core.execution.parser import Invocation, parse
from labctl.core.execution.recorded import invocation_of
from labctl.core.execution.sandbox import Captured, Sandbox
from labctl.core.lab import runs
from labctl.core.lab.open_lab import OpenLab, open_lab
from labctl.core.lab.status import verdict
from labctl.core.runtimes.sim_script import Script
from node.events.events import Record
from simulator.lab import EPOCH_MS

Item = TypeVar("Item")
Outcome = TypeVar("Outcome")

# A write may be refused, and a node may not serve.
_EXPECTED_EXIT_CODES = (DONE, ASKED_FALSE, PARTLY)


class LabCheckpoint(NamedTuple):
    """A state to which a `ScriptedLab` can return."""

    script: Script | None  # of the lab that was up
    next_script: Script
    past_records: tuple[Record, ...]
    notes: tuple[Record, ...]


class ScriptedLab(AbstractContextManager["ScriptedLab"]):
    """Runs commands on successive simulated labs, and keeps all their records."""

    def __init__(
        self, seed: int, bug: str = "", *, judged: bool = False, is_trial: bool = False
    ) -> None:
        """With `judged`, the simulator's invariant checkers are enabled.

        A trial is faster, and has no node.log; see `TrialState`.
        """
        self.box = Sandbox()
        self.box.is_trial = is_trial
        self.box.script = Script(seed, bug, EPOCH_MS)
        self.box.setup.runs_checkers = judged
        self.past_records: list[Record] = []  # of labs that are down
        self.notes: list[Record] = []

    def __exit__(self, *_: object) -> None:
        """Remove the state folder."""
        self.box.close()

    @property
    def records(self) -> list[Record]:
        """Everything that was recorded, in order."""
        return merged([*self.past_records, *self._current_records()], self.notes)

    @property
    def now_ms(self) -> float:
        """A time just after the last recorded event."""
        return (self.box.now_ms or self.box.script.origin_ms) - QUIET_MS

    @property
    def leader(self) -> int | None:
        """The id of the leader that has a quorum, if there is one."""
        if not self.box.folder.exists():
            return None
        with self.box.entered():
            return verdict(open_lab(self.box.folder.name, Console("en")).look()).leader

    def note(self, event: Any) -> None:
        """Record an exercise journal event."""
        at_ms = max([self.now_ms, *(note.at_ms + NOTE_MS for note in self.notes[-1:])])
        seq = len(self.notes) + 1
        lab = self.box.folder.name
        note = Record(f"{LAB}.ex.{seq}", lab, LAB, "ex", seq, at_ms, (), "", event)
        self.notes.append(note)

    def perform(self, line: str) -> Text | None:
        """Run a command of a solution; LabError if the lab refuses it.

        A request without a response is not an error: an exercise may be about that.
        The reason of such a failure is returned.
        """
        try:
            program, *args = shlex.split(line)
        except ValueError:
            program = ""
            args = []
        if program != "labctl":
            raise LabError.of("stage.no-verb", USAGE, command=line)
        invocation = invocation_of(args)
        if invocation.name == "heal":  # with nothing to heal, a lab lets any name pass
            for name in invocation.arguments:
                if re.fullmatch(r"f\d+", name) and name not in self._fault_ids():
                    raise LabError.of("stage.no-fault", NO_MATCH, fault=name)
        result = self.try_run(args)
        got_no_reply = invocation.name == "do" and not isinstance(
            result.error, BadTarget
        )
        if result.code not in _EXPECTED_EXIT_CODES and not got_no_reply:
            raise _refusal_error(args, result)
        return result.error.message if result.error else None

    def try_run(self, args: Sequence[str], stdin: str | None = None) -> Captured:
        """Run a command that may fail; LabError only if it is invalid.

        Only a recorded command has `stdin`.
        """
        command = parse_untrusted(args).command
        if command and not command.unattended:
            return Captured(0, "", "")
        confirmation = ["--yes"] if command and command.removes_lab else []
        result = self._run([*args, *confirmation], stdin)
        for path in self.box.home.glob("runs/*"):
            self.past_records += runs.load(path).records
            path.unlink()
            next_origin_ms = int(self.past_records[-1].at_ms) + 1000
            self.box.script = self.box.script._replace(origin_ms=next_origin_ms)
        if result.code == INTERRUPTED:
            raise KeyboardInterrupt
        if result.code in (USAGE, BUG):
            raise _refusal_error(args, result)
        return result

    def branches(
        self, work: Callable[[Item], Outcome], items: Sequence[Item]
    ) -> Iterator[Outcome]:
        """Yield `work(item)` for each item, starting from the present state each time.

        `work` may run in another process. The lab is left as the last item leaves it.
        """
        pending = list(items)
        # A fork costs more than a checkpoint, but less than the replay in its place.
        if len(pending) > 1 and not self._cache_state() and parallel.can_fork():
            files = FolderCopy(self.box.home)
            while len(pending) > 1:
                try:
                    outcome = parallel.forked(partial(work, pending[0]))
                except parallel.ForkFailed:
                    break  # if the work raises, it does so again below
                finally:
                    files.restore()
                del pending[0]
                yield outcome
        if len(pending) > 1:
            checkpoint = self.checkpoint()
            while len(pending) > 1:
                yield work(pending.pop(0))
                self.return_to(checkpoint)
        yield from map(work, pending)

    def checkpoint(self) -> LabCheckpoint:
        """Remember the present state."""
        self._cache_state()
        script = self.box.stored_script
        records = tuple(self.past_records)
        return LabCheckpoint(script, self.box.script, records, tuple(self.notes))

    def return_to(self, checkpoint: LabCheckpoint) -> None:
        """Undo everything since a checkpoint."""
        script, present = checkpoint.script, self.box.stored_script
        if present and not (script and present.begins_with(script)):
            self.try_run(["down"])  # a later lab
        if script:
            self.box.rewind(script)
        self.box.script = checkpoint.next_script
        self.past_records = list(checkpoint.past_records)
        self.notes = list(checkpoint.notes)

    def _cache_state(self) -> bool:
        """Return False if only a replay can restore the lab, as with a busy client."""
        return not self.box.folder.exists() or self.box.checkpoint(self.box.folder)

    def _fault_ids(self) -> set[str]:
        return {event.fault for event in events_of(FaultSet, self.records)}

    def _current_records(self) -> Sequence[Record]:
        return self.box.unsorted_records()

    def _run(self, args: list[str], stdin: str | None = None) -> Captured:
        return self.box.run(args, mute=True, stored_input=stdin)


class ScriptedProcessLab(ScriptedLab):
    """A scripted lab whose servers are real processes."""

    def __exit__(self, *_: object) -> None:
        """Stop the servers, and remove the state folder."""
        try:
            self._run(["down", "--yes"])
        finally:
            super().__exit__()

    @property
    def now_ms(self) -> float:
        """The wall-clock time in milliseconds."""
        return clock.now_ms()

    def _run(self, args: list[str], stdin: str | None = None) -> Captured:
        if not self.box.folder.exists():
            invocation = invocation_of(args)
            if invocation.name != "up":  # a real one would look for its lab everywhere
                return super()._run(args, stdin)
            args += ["--runtime", "process"]
            if "config" not in invocation.given:
                args += ["--base-port", str(free_base_port(MAX_NODES_UNCONFIRMED))]
        variables = {"LABCTL_HOME": str(self.box.home), "LABCTL_LAB": ""}
        process = subprocess.run(  # noqa: S603  (our own interpreter and commands)
            python("-m", "labctl", *args),
            env=our_environment() | variables,
            input=stdin or "",
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            check=False,
        )
        return Captured(process.returncode, process.stdout, process.stderr)

    def _current_records(self) -> Sequence[Record]:
        """Read the current recording, parsing Java servers' events from logs."""
        folder = self.box.folder
        if (topology := load(folder)) is None:
            return ()
        lab = OpenLab.at(topology, folder, Console("en"))
        return runs.current_recording(lab).records


def parse_untrusted(args: Sequence[str]) -> Invocation:
    """Parse an untrusted command; LabError unless it stays within its own lab."""
    not_allowed_error = LabError.of("stage.no-verb", USAGE, command=shlex.join(args))
    try:
        invocation = parse(args)
    except UnknownCommand:
        raise not_allowed_error from None
    except LabError as error:
        raise _refusal_error(args, Captured(error.code, "", "", error)) from None
    command = invocation.command
    if command is None or command.access in (Access.NONE, Access.REWIND):
        raise not_allowed_error
    file_pattern = r"(^|=)java:|^--rules|^--election|^--replication"
    names_local_files = any(re.search(file_pattern, arg) for arg in args)
    if invocation.shared.lab or invocation.shared.breaks or names_local_files:
        raise not_allowed_error
    return invocation


def _refusal_error(args: Sequence[str], result: Captured) -> LabError:
    reason = result.error.message if result.error else result.err.partition("\n")[0]
    code = result.code
    command = shlex.join(args)
    return LabError.of("stage.refused", code, command=command, code=code, why=reason)
