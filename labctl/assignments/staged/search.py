"""Checks a student's file stage by stage, and explains the first failure."""

from collections.abc import Callable, Sequence
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from typing import Generic

from labctl.assignments.report import Answers, Failure, Report, Status
from labctl.assignments.staged.lab import ERROR
from labctl.assignments.staged.runs import RecordingLabs, Run, Runs
from labctl.assignments.staged.scenario import Scenario
from labctl.assignments.staged.tape import Player, Recorder, TapeReader
from labctl.assignments.track import Progress
from labctl.execution.preloading import preload_commands
from labctl.i18n.text import Text
from labctl.system.parallel import mapped
from labctl.usercode.source import Source


@dataclass(frozen=True)
class StagedCheck(Generic[Run]):
    """The check of one track. Its texts are `PART.stage.STAGE` and `PART.kept`."""

    runs: Runs[Run]
    classes: tuple[str, ...]  # that the student writes
    stages: tuple[str, ...]
    scenarios: Callable[[], Sequence[Scenario]]  # in the order of their stages
    check_form: Callable[[Source], object]  # CodeError if the lab cannot call the file
    explain: Callable[[Source, Scenario, Run], Failure]
    player: type[Player]

    def check(self, source: Source, progress: Progress) -> Report:
        """Check a file; a failure is shrunk and explained."""
        self.check_form(source)
        scenarios = self.scenarios()
        labs = RecordingLabs(self.runs, source, scenarios)
        tapes = {}
        commands = 0
        progress(0, len(scenarios))
        preload_commands()
        with closing(labs), mapped(labs.play, scenarios) as outcomes:
            for scenario, (run, tape) in zip(scenarios, outcomes, strict=True):
                if run.trial.harm:
                    break
                tapes[scenario.name] = tape
                commands += len(run.trial.played)
                progress(len(tapes), len(scenarios))
        if run.trial.harm is None:
            part = self.runs.part
            counts = {"runs": len(scenarios), "commands": commands}
            return self._report(Status.PASSED, self.stages, tapes)._replace(
                headline=Text(f"{part}.kept"),
                search_summary=Text("code.runs", counts),
                next_step=Text(f"{part}.next", {"file": source.filename}),
            )
        failure = self.explain(source, scenario, run)
        status = Status.ERROR if failure.kind == ERROR else Status.FAILED
        report = self._report(status, self._stages_before(scenario), tapes)
        return report._replace(failure=failure)

    def replay(self, answers: Answers, progress: Progress) -> Report:
        """Repeat a check from its tapes; a stage passes if all of its runs do."""
        # `up` wants a file, also when a tape takes its place.
        text = "".join(f"class {name}(object): ...\n" for name in self.classes)
        stand_in = Source(text, "recorded.py")
        scenarios = self.scenarios()
        for done, scenario in enumerate(scenarios):
            progress(done, len(scenarios))
            load = partial(self.player, TapeReader(answers.get(scenario.name)))
            if self.runs.play(stand_in, scenario, Recorder(load)).trial.harm:
                passed = self._stages_before(scenario)
                return self._report(Status.FAILED, passed, answers)
        return self._report(Status.PASSED, self.stages, answers)

    def _stages_before(self, scenario: Scenario) -> tuple[str, ...]:
        return self.stages[: self.stages.index(scenario.stage)]

    def _report(
        self, status: Status, passed: tuple[str, ...], tapes: Answers
    ) -> Report:
        names = tuple(Text(f"{self.runs.part}.stage.{stage}") for stage in self.stages)
        return Report(
            status, self.classes, answers=tapes, stages=passed, stage_names=names
        )
