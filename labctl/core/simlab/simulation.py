"""Runs a command in a simulated lab: restore its state, run the command, save it.

Restoring replays the lab's script, from a checkpoint if there is one. A command is
recorded if virtual time has passed, even if it fails. An interrupted command is
discarded, and so is one in which the server's source, which a student may have edited,
raises an exception.
"""

import io
import math
import shlex
from collections.abc import Callable, Iterator, Sequence
from contextlib import (
    AbstractContextManager,
    ExitStack,
    closing,
    contextmanager,
    nullcontext,
)

from labctl.base.console.console import Console
from labctl.base.console.streams import redirected
from labctl.base.errors import (
    INTERRUPTED,
    NO_SPACE_ERRNOS,
    TIMED_OUT,
    USAGE,
    EndlessSimulation,
    LabError,
)
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.server_source import SourceError
from labctl.base.usercode.source import CodeError
from labctl.core.config.code_store import stored_source
from labctl.core.config.rewrites import reporting_rewrites
from labctl.core.events.lines import in_time_order
from labctl.core.files.ownership import remove_files, remove_if_empty
from labctl.core.lab import runs
from labctl.core.narration.guarantees import record_verdicts
from labctl.core.runtimes.sim_script import (
    Script,
    ScriptEntry,
    read_cached_status,
    write_script,
)
from labctl.core.simlab import base_files, checkpoint, config_edits, event_logs, guards
from labctl.core.simlab.digest import digest_of
from labctl.core.simlab.server_setup import ServerSetup
from labctl.core.simlab.state import LabState
from node import VERSION
from simulator.lab.budget import WorkLimitExceeded
from simulator.lab.machine import TimeLimitExceeded, VirtualMachine

Replay = Callable[[Sequence[str], str], int]  # runs a command again, with its input
Debugger = AbstractContextManager[None]  # spans a command, and the pause after it
TYPING_S = 0.25  # passes after each command: nobody types the next one sooner


class Simulation:
    """Keeps one lab's simulated state consistent with its script and its folder."""

    def __init__(
        self,
        state: LabState,
        replay: Replay,
        setup: ServerSetup | None = None,
        limit_s: float = math.inf,
    ) -> None:
        """`limit_s` caps the virtual time of one command."""
        self.state = state
        self.folder = state.folder
        self.replay = replay
        self.setup = setup or ServerSetup()
        self.limit_s = limit_s

    @property
    def _has_lab(self) -> bool:
        return (self.folder / "lab.json").exists()

    @contextmanager
    def locked(self, command: str) -> Iterator[None]:
        """Lock the lab for one command, since all commands share one virtual clock."""
        with self.state.lock(command):
            try:
                yield
            except SourceError as failure:
                raise failure.error from None
            except OSError as error:
                if error.filename is None and error.errno in NO_SPACE_ERRNOS:
                    error.filename = str(self.folder)  # a simulated server's write
                raise
            finally:
                if self._has_lab:
                    self.state.end_command()
                else:
                    self.state.close()
                    remove_files(self.folder, only="sim")
                    remove_if_empty(self.folder)

    # --- Running a new command ------------------------------------------------------

    def perform(
        self,
        script: Script,
        args: Sequence[str],
        action: Callable[[], int],
        console: Console,
        debugger: Debugger | None = None,
    ) -> int:
        """Restore the lab from a script, run a command, and return its exit code."""
        entry = ScriptEntry(tuple(args), files=config_edits.find(self.folder, script))
        is_new = not self._has_lab
        with self.setup.patched(script):
            with ExitStack() as stack:
                # After a killed command, an edit cannot be told from its writes.
                if self.state.was_interrupted:
                    stack.enter_context(reporting_rewrites(self.folder, console.remark))
                self._restore(script, console)
            with self._undone_if_aborted(entry, console, is_new=is_new):
                return self._run_and_save(entry, action, debugger)

    def _run_and_save(
        self, entry: ScriptEntry, action: Callable[[], int], debugger: Debugger | None
    ) -> int:
        state = self.state
        state.mark_busy()
        with guards.work_budget(state), guards.on_source_error(state, guards.abort):
            finished_entry, outcome = self._run(entry, action, debugger)
        if self._has_lab and finished_entry is not None:
            commands = (*state.script.commands, finished_entry)
            state.save(state.script._replace(commands=commands))
        state.mark_saved()
        if isinstance(outcome, LabError):
            raise outcome
        return outcome

    def _run(
        self,
        entry: ScriptEntry,
        action: Callable[[], int],
        debugger: Debugger | None = None,
        *,
        is_replay: bool = False,
    ) -> tuple[ScriptEntry | None, int | LabError]:
        """Run a command; return its entry (None if no time passed) and its outcome."""
        machine = self.state.machine
        assert machine is not None
        config_edits.apply(self.folder, entry.files)
        sizes = event_logs.sizes(self.folder)
        began_s = machine.now_s
        machine.deadline_s = began_s + self.limit_s
        virtual_clock = clock.VirtualClock(machine, is_replay=is_replay)
        virtual_clock.omits_settings = self.state.script.omits_settings
        outcome: int | LabError
        with clock.use_clock(virtual_clock), debugger or nullcontext():
            try:
                outcome = action()
            except LabError as error:
                outcome = error
            if machine.now_s == began_s or not self.folder.exists():
                return None, outcome
            machine.run(TYPING_S)
        if machine.writes_logs:
            machine.take_events()
        # A millisecond without events: an exercise notes its own here.
        machine.scheduler.now_us += 1000
        new_lines = event_logs.read_since(self.folder, sizes).splitlines(keepends=True)
        if self._has_lab:
            # The verdicts only observe the run, so they are not in the digest.
            record_verdicts(machine, self.folder)
        stdin = "".join(f"{line}\n" for line in virtual_clock.input_lines)
        files = {**entry.files, **virtual_clock.files}
        digest = digest_of(new_lines)
        return ScriptEntry(entry.args, stdin, files, digest, machine.now_ms), outcome

    @contextmanager
    def _undone_if_aborted(
        self, entry: ScriptEntry, console: Console, *, is_new: bool
    ) -> Iterator[None]:
        """Put the lab back as it was, if the command does not end by itself."""
        before, sizes = self.state.script, event_logs.sizes(self.folder)
        try:
            yield
        except LabError:
            raise
        except BaseException as error:
            self.state.close()
            has_failed = isinstance(error, OSError | SourceError)
            keeps_lab = self.setup.rules is None  # a check of rules starts anew
            if keeps_lab and is_new and has_failed:  # its script may be missing
                remove_files(self.folder)
            elif keeps_lab and before.commands and self.folder.exists():
                event_logs.truncate(self.folder, sizes)  # first: it needs no space
                if self.state.script != before:
                    write_script(self.folder, before)
                self._restore(before, console)
                config_edits.apply(self.folder, entry.files)
            self._report_abort(error, console)
            raise

    def _report_abort(self, error: BaseException, console: Console) -> None:
        """Say that a command was undone; LabError if it has exceeded a limit."""
        if isinstance(error, TimeLimitExceeded):
            limit = f"{self.limit_s:g}"
            raise LabError.of("sim.too-long", USAGE, limit=limit) from None
        if isinstance(error, WorkLimitExceeded):
            sids = error.sids
            raise EndlessSimulation.of("sim.unsettled", TIMED_OUT, nodes=sids) from None
        if isinstance(error, OSError | SourceError):
            console.remark(Text("sim.unchanged"))
        elif not isinstance(error, CodeError):
            console.remark(Text("sim.rolled-back"))

    def remove(
        self, args: Sequence[str], action: Callable[[], int], console: Console
    ) -> int:
        """Run the command that removes the lab, without replaying its script."""
        state = self.state
        # A student's stored rules may have been deleted, so do not load them.
        if state.machine is not None and not state.script.rules:
            return self.perform(state.script, args, action, console)
        state.close()
        now_ms = math.ceil(read_cached_status(self.folder).now_ms)
        sizes = event_logs.sizes(self.folder)
        try:
            with clock.use_clock(clock.VirtualClock(VirtualMachine(0, now_ms))):
                return action()
        except BaseException as error:
            event_logs.truncate(self.folder, sizes)
            if isinstance(error, OSError | KeyboardInterrupt):
                console.remark(Text("sim.unchanged"))
            raise

    # --- Replaying stored commands --------------------------------------------------

    def rewind(self, script: Script, console: Console) -> None:
        """Rewind the lab to the state after this script."""
        with self.setup.patched(script):
            self._restore(script, console)
            self.state.save(self.state.script)

    def reproduces(self, script: Script) -> bool:
        """Replay a script in this spare folder; return whether it runs as it did."""
        with self.setup.patched(script), closing(self.state):
            start = self._beginning(script)
            self.state.machine, self.state.script = start.machine, script
            checkpoint.restore_files(self.folder, start.files)
            entries = script.commands[start.commands :]
            try:
                return all(self._replay(entry).ran_like(entry) for entry in entries)
            except (SourceError, CodeError):
                return False

    def _restore(self, script: Script, console: Console) -> None:
        """Restore the simulation and the folder to the state after this script."""
        state = self.state
        if state.machine is not None and state.script == script:
            return
        for reference in script.code_references():
            stored_source(reference)  # without it, a replay would rewrite the run
        state.close()
        (self.folder / "sim").mkdir(parents=True, exist_ok=True)
        start = state.load_checkpoint(script) or self._beginning(script)
        state.machine = start.machine
        state.script = script._replace(version=VERSION)
        if not script.commands:
            return
        recorded = event_logs.read_since(self.folder, {})
        kept = script.commands[: start.commands]
        entries = script.commands[start.commands :]
        with checkpoint.keeping_files(self.folder) if entries else nullcontext():
            try:
                state.mark_busy()
                checkpoint.restore_files(self.folder, start.files)
                replayed = [self._replay(entry) for entry in entries]
            except BaseException:
                state.close()  # it is half replayed, and closing may write
                raise
        state.script = state.script._replace(commands=(*kept, *replayed))
        if not script.awaits_restart:
            self._report_difference(script, recorded, console)
        if replayed:
            state.save(state.script)
        state.mark_saved()

    def _beginning(self, script: Script) -> checkpoint.Checkpoint:
        """Return the state in which a replay begins, with no server running."""
        files = base_files.load(self.folder, script.base) if script.base else {}
        machine = self.setup.new_machine(script)
        machine.writes_logs = self.state.writes_logs
        return checkpoint.Checkpoint(script.base, machine, files)

    def _replay(self, entry: ScriptEntry) -> ScriptEntry:
        def action() -> int:
            if (code := self.replay(entry.args, entry.stdin)) == INTERRUPTED:
                raise KeyboardInterrupt
            return code

        errors: list[LabError] = []
        is_limited = guards.may_be_endless_up(self.state)
        with (
            redirected(entry.stdin, io.StringIO(), io.StringIO()),
            guards.on_source_error(self.state, errors.append),
            guards.work_budget(self.state) if is_limited else nullcontext(),
        ):
            try:
                finished_entry, outcome = self._run(entry, action, is_replay=True)
            except WorkLimitExceeded:
                guards.abort(LabError.of("source.endless", TIMED_OUT))
        replayed = finished_entry or entry._replace(digest="")
        if errors and not replayed.ran_like(entry):  # else the stored run had them too
            guards.abort(errors[0])
        if is_limited and outcome == TIMED_OUT:
            guards.abort(LabError.of("source.endless", TIMED_OUT))
        return replayed

    def _report_difference(
        self, script: Script, recorded: bytes, console: Console
    ) -> None:
        """If edited source has changed the run, say where, and save the old run."""
        pairs = zip(script.commands, self.state.script.commands, strict=True)
        differing = [n for n, (old, new) in enumerate(pairs) if not new.ran_like(old)]
        if not differing:
            return
        index = differing[0]
        lines = recorded.decode("utf-8", "replace").splitlines()
        path = runs.archive(self.folder.name, in_time_order(lines), console)
        params = {
            "number": index + 1,
            "verb": shlex.join(script.commands[index].args),
            "id": runs.run_id(path),
        }
        console.remark(Text("sim.differs", params))
