"""Checks a student's election stage by stage, and explains the first failure."""

from collections.abc import Iterator
from contextlib import closing

from labctl.assignments.election.lesson import lesson
from labctl.assignments.election.properties import ERROR
from labctl.assignments.election.scenarios import STAGES, Scenario, enabled_scenarios
from labctl.assignments.election.tape import Player
from labctl.assignments.election.trial import GRACE, ElectionRun, RecordingLabs, play
from labctl.assignments.report import Answers, Report, Status
from labctl.assignments.rules.shrink import drop_commands
from labctl.assignments.track import Progress
from labctl.execution.preloading import preload_commands
from labctl.i18n.text import Text
from labctl.simlab.student_code import StoredElection
from labctl.system.parallel import mapped
from labctl.usercode.election import method_lines
from labctl.usercode.source import Source
from node.usercode.election import CLASS_NAME

# `up` wants a file, also when a tape takes its place.
_STAND_IN = Source(f"class {CLASS_NAME}(object): ...", "recorded.py")


def check(source: Source, progress: Progress) -> Report:
    """Check a file; a failure is shrunk and explained."""
    method_lines(source)
    scenarios = enabled_scenarios()
    labs = RecordingLabs(source, scenarios)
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
        tried = Text("election.tried", {"runs": len(scenarios), "commands": commands})
        report = _report(Status.PASSED, STAGES, tapes)
        next_step = Text("election.next", {"file": source.filename})
        return report._replace(
            headline=Text("election.kept"), search_summary=tried, next_step=next_step
        )
    failure = lesson(source, scenario, shrink(source, scenario, run))
    status = Status.ERROR if failure.kind == ERROR else Status.FAILED
    return _report(status, _stages_before(scenario), tapes)._replace(failure=failure)


def replay(answers: Answers, progress: Progress) -> Report:
    """Repeat a check from its tapes; a stage passes if all of its runs do."""
    scenarios = enabled_scenarios()
    for done, scenario in enumerate(scenarios):
        progress(done, len(scenarios))
        player = Player(answers.get(scenario.name))
        if play(_STAND_IN, player.load, scenario).trial.harm:
            return _report(Status.FAILED, _stages_before(scenario), answers)
    return _report(Status.PASSED, STAGES, answers)


def shrink(source: Source, scenario: Scenario, run: ElectionRun) -> ElectionRun:
    """Return a run with the same failure, and as few commands as could be found."""
    runs = {_without_grace(run.trial.commands): run}

    def run_of(commands: tuple[str, ...]) -> ElectionRun:
        commands = _without_grace(commands)
        if commands not in runs:
            shorter = scenario._replace(commands=commands)
            runs[commands] = play(source, StoredElection, shorter)
        return runs[commands]

    shortest = drop_commands(run.trial, lambda commands: run_of(commands).trial)
    return next(run for run in runs.values() if run.trial is shortest)


def _without_grace(commands: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(command for command in commands if command != GRACE)


def _stages_before(scenario: Scenario) -> tuple[str, ...]:
    return STAGES[: STAGES.index(scenario.stage)]


def _report(status: Status, passed: tuple[str, ...], tapes: Answers) -> Report:
    lines = tuple(_stage_lines(passed))
    return Report(
        status, (CLASS_NAME,), answers=tapes, stages=passed, stage_lines=lines
    )


def _stage_lines(passed: tuple[str, ...]) -> Iterator[Text]:
    """Yield a line for each stage that has passed, and what the next one adds."""
    for number, stage in enumerate(STAGES[: len(passed) + 1], 1):
        params = {
            "number": number,
            "count": len(STAGES),
            "name": Text(f"election.stage.{stage}"),
            "adds": Text(f"election.stage.{stage}.adds"),
        }
        yield Text("election.passed" if stage in passed else "election.open", params)
