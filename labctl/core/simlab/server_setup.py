"""The code that a simulated lab's servers run: ours, a planted bug, or a student's."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import partial

from labctl.base.errors import USAGE, LabError
from labctl.base.usercode.rules import StudentRules
from labctl.base.usercode.source import CodeError
from labctl.core.config.code_store import stored_source
from labctl.core.runtimes.sim_script import Script
from labctl.core.simlab.student_code import STORED_LOADERS
from simulator.lab.machine import VirtualMachine


class ServerSetup:
    """Builds and patches servers as a script says; a check may replace the parts."""

    def __init__(self) -> None:
        self.runs_checkers = False  # the simulator's
        self.rules: StudentRules | None = None  # instead of a script's stored ones
        self.code_loaders = dict(STORED_LOADERS)

    def new_machine(self, script: Script) -> VirtualMachine:
        """Return the machine on which a replay begins, with no server running."""
        machine = VirtualMachine(script.seed, script.origin_ms)
        if script.base:
            machine.skip_to(script.commands[script.base - 1].at_ms)
        machine.code_loaders = dict(self.code_loaders)
        if script.bug or script.rules:
            machine.start_monitor(strict=bool(script.rules))
        if self.runs_checkers:
            from simulator.lab.checked import CheckedProcess, LabChecker

            machine.lab_checker = LabChecker()
            machine.process = partial(CheckedProcess, machine.lab_checker)
        return machine

    def patched(self, script: Script) -> AbstractContextManager[object]:
        """Patch the servers with the script's planted bug, or a student's rules."""
        if not script.rules:
            return with_planted_bug(script.bug or None)
        if self.rules is not None:  # their owner handles a CodeError
            return self.rules.installed()
        return _with_stored_rules(script.rules)


@contextmanager
def _with_stored_rules(reference: str) -> Iterator[None]:
    source = stored_source(reference)
    try:
        student = StudentRules.load(source)
        student.calls_each_time = True
        with student.installed():
            yield
    except CodeError as error:
        raise error.as_lab_error(source.filename) from None


def with_planted_bug(bug: str | None) -> AbstractContextManager[object]:
    """Return a context in which the servers have this bug; LabError if unknown."""
    if bug is None:
        return nullcontext()
    from simulator.bugs.plant import BUGS, planted

    if bug not in BUGS:
        raise LabError.of("sim.no-bug", USAGE, name=bug, names=tuple(BUGS))
    return planted(bug)
