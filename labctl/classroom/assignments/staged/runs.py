"""Plays, records and shrinks the runs of one part of the server."""

from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import closing
from dataclasses import dataclass
from typing import Any, Generic, Protocol, TypeVar

from labctl.base.i18n.text import Text
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.report import Failure, ServerCode
from labctl.classroom.assignments.rules.lesson import steps_of
from labctl.classroom.assignments.rules.shrink import drop_commands
from labctl.classroom.assignments.rules.trial import Trial
from labctl.classroom.assignments.staged.lab import GRACE, CodeLab
from labctl.classroom.assignments.staged.scenario import Scenario
from labctl.classroom.assignments.staged.tape import Recorder
from simulator.lab.server import CodeLoader


class JudgedRun(Protocol):
    """A trial, with a track's own evidence for its failure."""

    @property
    def trial(self) -> Trial:
        """The commands that were played, and the kind of failure."""


Run = TypeVar("Run", bound=JudgedRun)


@dataclass(frozen=True)
class Runs(Generic[Run]):
    """How to run a student's election, or a student's replication."""

    part: str  # as in `up --PART FILE`
    load: CodeLoader
    solutions: tuple[str, ...]  # ours, which the file must not call
    run: Callable[[CodeLab, Scenario], Run]  # until a property is broken

    def play(
        self, source: Source, scenario: Scenario, recorder: Recorder | None = None
    ) -> Run:
        """Run a scenario on a lab of its own."""
        with closing(CodeLab(source, ServerCode(self.part, scenario.nodes))) as lab:
            lab.begin_run(recorder or Recorder(self.load))
            return self.run(lab, scenario)

    def shrink(self, source: Source, scenario: Scenario, run: Run) -> Run:
        """Return a run with the same failure, and as few commands as could be found."""
        runs = {_without_grace(run.trial.commands): run}

        def trial_of(commands: tuple[str, ...]) -> Trial:
            commands = _without_grace(commands)
            if commands not in runs:
                runs[commands], _ = labs.play(scenario.with_commands(commands))
            return runs[commands].trial

        with closing(RecordingLabs(self, source)) as labs:
            shortest = drop_commands(run.trial, trial_of)
        return next(run for run in runs.values() if run.trial is shortest)

    def with_run(self, failure: Failure, scenario: Scenario, trial: Trial) -> Failure:
        """Add a trial's steps to a failure, and what repeats them in a lab."""
        code = ServerCode(self.part, scenario.nodes)
        up, *steps = steps_of(trial)
        command = " ".join(["labctl", trial.commands[0], *code.up_options("FILE")])
        up = up._replace(action=Text("code.command", {"command": command}))
        if scenario.nodes:
            own = tuple(map(int, scenario.nodes.split(",")))
            remark = Text("code.runs-on", {"own": own, "then": up.remark})
            up = up._replace(remark=remark)
        return failure._replace(
            steps=(up, *steps),
            commands=trial.commands,
            server_code=code,
        )


class RecordingLabs(Generic[Run]):
    """Plays and records many scenarios; those that begin alike share their `up`."""

    def __init__(
        self, runs: Runs[Run], source: Source, scenarios: Iterable[Scenario] = ()
    ) -> None:
        """A beginning that only one of `scenarios` has is not worth a checkpoint."""
        self._runs = runs
        self._source = source
        self._uses = Counter(map(_beginning, scenarios))
        self._labs: dict[tuple[str, ...], CodeLab] = {}

    def play(self, scenario: Scenario) -> tuple[Run, dict[str, Any]]:
        """Run a scenario until a property is broken; also return its tape."""
        key = _beginning(scenario)
        if key not in self._labs:
            code = ServerCode(self._runs.part, scenario.nodes)
            is_shared = self._uses[key] != 1
            self._labs[key] = CodeLab(self._source, code, is_shared=is_shared)
        lab = self._labs[key]
        lab.begin_run(Recorder(self._runs.load, self._runs.solutions))
        run = self._runs.run(lab, scenario)
        lab.recorder.detector.raise_if_borrowed()
        return run, lab.recorder.tape

    def close(self) -> None:
        """Remove the labs."""
        for lab in self._labs.values():
            lab.close()


def _beginning(scenario: Scenario) -> tuple[str, ...]:
    return scenario.nodes, *scenario.commands[:1]


def _without_grace(commands: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(command for command in commands if command != GRACE)
