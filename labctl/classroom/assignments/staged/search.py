"""Checks a student's file stage by stage, and explains the first failure."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from typing import Generic

from labctl.base.i18n.text import Text
from labctl.base.system.parallel import mapped
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.report import Answers, Failure, Report, Status
from labctl.classroom.assignments.staged.lab import ERROR
from labctl.classroom.assignments.staged.runs import RecordingLabs, Run, Runs
from labctl.classroom.assignments.staged.scenario import Scenario
from labctl.classroom.assignments.staged.tape import Player, Recorder, TapeReader
from labctl.classroom.assignments.track import Progress, Track
from labctl.core.execution.preloading import preload_commands

_LONG_SEARCH_RUNS = 300


@dataclass(frozen=True)
class StagedCheck(Generic[Run]):
    """The check of one track. Its texts are `PART.stage.STAGE` and `PART.kept`."""

    runs: Runs[Run]
    classes: tuple[str, ...]  # that the student writes
    stages: tuple[str, ...]
    fixed_runs: Sequence[Scenario]
    random_run: Callable[[str, int], Scenario]  # by stage and seed
    seeds: Mapping[str, Sequence[int]]  # by stage
    check_form: Callable[[Source], object]  # CodeError if the lab cannot call the file
    explain: Callable[[Source, Scenario, Run], Failure]
    player: type[Player]

    def scenarios(self, more: Sequence[Scenario] = ()) -> list[Scenario]:
        """Return each stage's fixed runs, then its random runs, and then `more`."""
        scenarios = list(self.fixed_runs)
        for stage, seeds in self.seeds.items():
            scenarios += [self.random_run(stage, s) for s in seeds]
        scenarios += [scenario for scenario in more if scenario not in scenarios]
        return sorted(scenarios, key=lambda run: self.stages.index(run.stage))

    def track(self, starter: Callable[[str], str]) -> Track:
        """Return the assignment that this check marks."""
        name = f"server-{self.runs.part}"
        return Track(
            name, (), starter, self.check, self.replay, self.stages, self.search
        )

    def search(self, source: Source, progress: Progress, first_seed: int) -> Report:
        """Check a file with many more random runs."""
        stage = self.stages[-2]  # it has every situation, and the file on all servers
        seeds = range(first_seed, first_seed + _LONG_SEARCH_RUNS)
        more = [self.random_run(stage, seed) for seed in seeds]
        return self.check(source, progress, more)

    def check(
        self, source: Source, progress: Progress, more: Sequence[Scenario] = ()
    ) -> Report:
        """Check a file, also with `more` runs; a failure is shrunk and explained."""
        self.check_form(source)
        graded = self.scenarios()
        scenarios = self.scenarios(more)
        labs = RecordingLabs(self.runs, source, scenarios)
        tapes = {}
        done = commands = 0
        progress(0, len(scenarios))
        preload_commands()
        with closing(labs), mapped(labs.play, scenarios) as outcomes:
            for scenario, (run, tape) in zip(scenarios, outcomes, strict=True):
                if run.trial.harm:
                    break
                if scenario in graded:
                    tapes[scenario.name] = tape
                done += 1
                commands += len(run.trial.played)
                progress(done, len(scenarios))
        if run.trial.harm is None:
            part = self.runs.part
            counts = {"runs": len(scenarios), "commands": commands}
            return self._report(Status.PASSED, self.stages, tapes)._replace(
                headline=Text(f"{part}.kept"),
                search_summary=Text("code.runs", counts),
                next_step=Text(f"{part}.next", {"file": source.filename}),
            )
        search_seed = None if scenario in graded else scenario.seed
        if scenario.generator:
            scenario = scenario.with_commands(run.trial.commands)
        failure = self.explain(source, scenario, run)
        status = Status.ERROR if failure.kind == ERROR else Status.FAILED
        report = self._report(status, self._stages_before(scenario), tapes)
        return report._replace(failure=failure, search_seed=search_seed)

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
