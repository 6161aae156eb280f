"""Checks a student's recipe, or replays a recorded check."""

from labctl.base.i18n.text import Text
from labctl.base.usercode.source import Source, is_stub
from labctl.classroom.assignments.recipes.actions import ERROR
from labctl.classroom.assignments.recipes.behavior import Behavior, Code
from labctl.classroom.assignments.recipes.cost import measure
from labctl.classroom.assignments.recipes.lesson import explain_failure, summary
from labctl.classroom.assignments.recipes.record import RecordedRecipe, Recorder
from labctl.classroom.assignments.recipes.runtime.stat import NeedsAllFields
from labctl.classroom.assignments.recipes.search import Result, search
from labctl.classroom.assignments.recipes.server import STAT_FIELDS
from labctl.classroom.assignments.recipes.specs import SPECS, Spec
from labctl.classroom.assignments.recipes.student import StudentRecipe
from labctl.classroom.assignments.recipes.world import World
from labctl.classroom.assignments.report import Answers, Failure, Report, Status
from labctl.classroom.assignments.track import Progress


def check(name: str, source: Source, progress: Progress) -> Report:
    """Check a file; CodeError if it cannot be loaded."""
    spec = SPECS[name]
    function = source.functions().get(spec.function)
    if function is None or is_stub(function):
        return Report(Status.EMPTY)
    student = StudentRecipe(spec, source)
    try:
        return _check(student, student.stat_fields, progress)
    except NeedsAllFields:
        return _check(StudentRecipe(spec, source), frozenset(STAT_FIELDS), progress)


def replay(name: str, answers: Answers, progress: Progress) -> Report:
    """Replay a recorded check; ValueError if the record is incomplete."""
    spec = SPECS[name]
    recorded = RecordedRecipe(spec, answers)
    worlds = worlds_of(spec, recorded, recorded.stat_fields)
    result = search(worlds, progress)
    found = result.counterexample
    failure = Failure(found.harm.kind, summary(found.harm)) if found else None
    report = _report(worlds[0], result, failure)
    recorded.require_finished()
    return report._replace(answers=answers)


def worlds_of(spec: Spec, code: Code, fields: frozenset[str]) -> list[World]:
    """Return a world for each of a recipe's scenarios."""
    behavior = Behavior(code)
    return [World(spec, scenario, behavior, fields) for scenario in spec.scenarios]


def _check(
    student: StudentRecipe, fields: frozenset[str], progress: Progress
) -> Report:
    recorder = Recorder(student)
    worlds = worlds_of(student.spec, recorder, fields)
    result = search(worlds, progress)
    found = result.counterexample
    report = _report(
        worlds[0], result, explain_failure(student, found) if found else None
    )
    return report._replace(answers=recorder.encode(student.spec, fields))


def _report(world: World, result: Result, failure: Failure | None) -> Report:
    report = Report(Status.FAILED, (world.spec.function,), stages=result.stages)
    if failure is not None:
        status = Status.ERROR if failure.kind == ERROR else Status.FAILED
        return report._replace(status=status, failure=failure)
    interact = world.spec.clients_interact
    key = "recipes.tried" if interact else "recipes.tried.alone"
    if world.behavior.is_incomplete or any(not r.is_large for r in result.truncated):
        key = "recipes.tried.partly"
    elif result.truncated:
        key = "recipes.tried.mostly" if interact else "recipes.tried.alone.mostly"
    coverage = Text(key, {"states": f"{result.states:,}"})
    return report._replace(
        status=Status.PASSED, search_summary=coverage, cost=measure(world)
    )
