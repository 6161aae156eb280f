"""The rules as a subject of mutation. Their whole check counts as one run."""

from labctl.base.usercode.rules import StudentRules
from labctl.base.usercode.source import CodeError, Source
from labctl.classroom.assignments.rules import trial
from labctl.classroom.assignments.rules.scenarios import random_scenario
from labctl.classroom.assignments.rules.search import check
from labctl.classroom.assignments.rules.shrink import shrink
from labctl.classroom.assignments.rules.sweep import sweep
from labctl.classroom.assignments.track import no_progress
from tests.labctl.classroom.assignments.solutions import CORRECT_RULES
from tests.mutation.assignments.search import Played, Subject

_FILE = "mutant.py"
_CHECK = "the whole check"


def _load(text):
    return StudentRules.load(Source(text, _FILE))


def _play(text, run):
    try:
        return _check(text) if run == _CHECK else _play_commands(text, run)
    except CodeError:
        return Played("error")


def _check(text):
    if violations := sweep(_load(text)):  # the check fails, and would look for a harm
        return Played(violations[0].requirement)
    failure = check(Source(text, _FILE), no_progress).failure
    return Played(failure.kind if failure else "")


def _play_commands(text, commands):
    student = _load(text)
    played, harm = trial.play(student, commands)
    calls = [(call, student.answer(call)) for step in played for call in step.asked]
    return Played(harm.kind if harm else "", calls)


def _repeats(text, calls):
    if calls is None:
        return False
    try:
        student = _load(text)
        return all(student.answer(call) == answer for call, answer in calls)
    except CodeError:
        return False


def _shorten(text, run):
    if run == _CHECK:
        return run
    try:
        student = _load(text)
        return "; ".join(shrink(student, trial.play(student, run)).commands)
    except CodeError:
        return "; ".join(run)


SUBJECT = Subject(
    designs={"reference": CORRECT_RULES["reference"]},
    check_runs=(_CHECK,),
    random_run=lambda seed: random_scenario(seed).commands,
    play=_play,
    repeats=_repeats,
    shorten=_shorten,
)
