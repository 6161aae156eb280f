"""Checks a student's rules: sweeps them, plays scenarios, and explains a failure."""

from collections.abc import Collection, Iterator, Sequence
from contextlib import closing
from itertools import product
from typing import Any, NamedTuple

from labctl.base.i18n.text import Text
from labctl.base.system.parallel import mapped
from labctl.base.usercode.rules import MissingAnswer, Printed, RuleCall, StudentRules
from labctl.base.usercode.source import CodeError, Source
from labctl.classroom.assignments.borrowing import BorrowingDetector
from labctl.classroom.assignments.report import (
    Answers,
    Failure,
    Report,
    Status,
    error_report,
)
from labctl.classroom.assignments.rules.blame import differs, is_suspect
from labctl.classroom.assignments.rules.built_scenarios import build_scenarios
from labctl.classroom.assignments.rules.lesson import (
    lesson,
    lesson_without_run,
    summary,
)
from labctl.classroom.assignments.rules.scenarios import (
    FIXED_SCENARIOS,
    RANDOM_SCENARIOS,
    Scenario,
)
from labctl.classroom.assignments.rules.shrink import shrink
from labctl.classroom.assignments.rules.sweep import VERSION, Violation, sweep
from labctl.classroom.assignments.rules.trial import Trial, TrialLabs
from labctl.classroom.assignments.track import Progress
from labctl.core.execution.preloading import preload_commands
from node.rules import Epochs, Vote
from node.zxid import make_zxid

# These stay the student's in every run: commit_point must agree with is_quorum, and
# the time at which a session ends hides no mistake.
_NEVER_REPLACED_RULES = frozenset({"is_quorum", "session_expiry"})
_SWEEP_KEY = "sweep"  # of its version, among recorded answers


class _Run(NamedTuple):
    """A scenario, and the student's functions to replace with reference versions."""

    scenario: Scenario
    replaced: tuple[str, ...] = ()


class _Outcome(NamedTuple):
    """The result of a search."""

    commands: int  # how many were run
    trial: Trial | None = None  # the first that failed
    replaced: tuple[str, ...] = ()  # in that trial
    violations: Sequence[Violation] = ()


def check(source: Source, progress: Progress) -> Report:
    """Check a file; a failure is shrunk and explained."""
    student = StudentRules.load(source)
    if not student.written:
        return Report(Status.EMPTY)
    try:
        outcome = _search(student, progress)
        answers = {**student.answers, _SWEEP_KEY: VERSION}
        if outcome.trial is not None:
            rules = student.without(outcome.replaced)
            failure = lesson(rules, shrink(rules, outcome.trial))
            failure = failure._replace(replaced=outcome.replaced)
        elif outcome.violations:
            failure = lesson_without_run(student, outcome.violations[0])
        else:
            return _passing_report(student, outcome.commands, answers)
    except CodeError as error:
        return error_report(error, student.written)
    return Report(Status.FAILED, student.written, failure=failure, answers=answers)


def replay(answers: Answers, progress: Progress) -> Report:
    """Replay a check from recorded rule results; ValueError if any is missing."""
    results = {text: answer for text, answer in answers.items() if text != _SWEEP_KEY}
    student = StudentRules.recorded(results)
    if not student.written:
        return Report(Status.EMPTY)
    try:
        outcome = _search(student, progress)
    except MissingAnswer as missing:
        raise ValueError(f"no answer to {missing.message.params['text']}") from None
    if (trial := outcome.trial) is not None:
        assert trial.harm is not None
        failure = Failure(trial.harm.kind, summary(trial), commands=trial.commands)
    elif outcome.violations:
        failure = lesson_without_run(student, outcome.violations[0])
    else:
        return _passing_report(student, outcome.commands, answers)
    return Report(Status.FAILED, student.written, failure=failure, answers=answers)


def _search(student: StudentRules, progress: Progress) -> _Outcome:
    """Sweep the rules, then play every run until one fails."""
    samples = _call_with_samples(student)
    violations = sweep(student)
    runs = _plan_runs(student, samples, violations)
    labs = TrialLabs()

    def play(run: _Run) -> tuple[Trial, Answers, Printed]:
        known = len(student.answers)
        trial = labs.play(student.without(run.replaced), run.scenario.commands)
        return trial, *student.results_after(known)

    commands = 0
    progress(0, len(runs))
    preload_commands()
    with closing(labs), mapped(play, runs) as outcomes:
        for index, (played, answers, printed) in enumerate(outcomes):
            # The code may have answered differently in another process.
            is_valid = student.adopt(answers, printed)
            trial = played if is_valid else play(runs[index])[0]
            commands += len(trial.played)
            if trial.harm is not None:
                return _Outcome(commands, trial, runs[index].replaced)
            progress(index + 1, len(runs))
    return _Outcome(commands, violations=violations)


def _plan_runs(
    student: StudentRules, samples: Collection[RuleCall], violations: list[Violation]
) -> list[_Run]:
    """Return the runs to play; those that test a suspect rule come first."""
    broken = {violation.rule for violation in violations}
    suspects = broken | {call.name for call in samples if is_suspect(student, call)}
    different = broken | {call.name for call in samples if differs(student, call)}
    directed = sorted(
        [*FIXED_SCENARIOS, *build_scenarios(violations)],
        key=lambda scenario: (
            scenario.tests.isdisjoint(broken),
            scenario.tests.isdisjoint(suspects),
            scenario.tests.isdisjoint(student.written),
        ),
    )
    runs = [_Run(scenario) for scenario in (*directed, *RANDOM_SCENARIOS)]
    # One function can hide another's mistake: after a SNAP, a follower has nothing left
    # to write, so any order of `newleader_steps` works.
    for name in student.written:
        replaced = tuple(sorted(different - {name} - _NEVER_REPLACED_RULES))
        if name in suspects and replaced:
            runs += [_Run(s, replaced) for s in directed if name in s.tests]
    return runs


def _passing_report(student: StudentRules, commands: int, answers: Answers) -> Report:
    params = {
        "directed": len(FIXED_SCENARIOS),
        "random": len(RANDOM_SCENARIOS),
        "commands": commands,
        "calls": len(student.answers),
    }
    search_summary = Text("rules.tried", params)
    written = student.written
    return Report(
        Status.PASSED, written, search_summary, answers=answers, stages=written
    )


def _call_with_samples(student: StudentRules) -> list[RuleCall]:
    """Call each of the student's functions with typical arguments."""
    detector = BorrowingDetector(f"node.rules.{name}" for name in student.written)
    with detector.watching():
        for name, args in _sample_calls():
            if name in student.written:
                student.ask(name, *args)
    detector.raise_if_borrowed()
    return list(student.asked)


def _sample_calls() -> Iterator[tuple[str, tuple[Any, ...]]]:
    old, older, new = make_zxid(1, 5), make_zxid(1, 2), make_zxid(2, 1)
    votes = [Vote(3, older, 1), Vote(2, old, 1), Vote(1, new, 2), Vote(2, old, 3)]
    for pair in product(votes, repeat=2):
        yield "vote_beats", pair
    for count in (3, 4, 5):
        voters = set(range(1, count + 1))
        for size in range(1, count + 1):
            yield "is_quorum", (set(range(1, size + 1)), voters)
            yield (
                "commit_point",
                ({sid: old + sid for sid in range(1, size + 1)}, voters),
            )
    for epoch in (1, 2, 3):
        yield "new_epoch", (Epochs(2, 1), [epoch])
        yield "may_follow", (epoch, Epochs(2, 1))
    for last_zxid in (older, old, old + 1, new + 1):
        yield "sync_mode", (last_zxid, [old, new])
    yield "session_expiry", (500, 10_000, 2000)
    yield "newleader_steps", ()
    yield "proposal_steps", ()
