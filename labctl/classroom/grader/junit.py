"""Reads the JUnit file of one pytest run, and gives points for its tests."""

import math
import re
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree as ET

from labctl.base.i18n.text import LANGUAGES, Text
from labctl.base.system import junit
from labctl.classroom.attempts.code_files import printable_report
from labctl.classroom.attempts.submission import Refused
from labctl.classroom.exercises.exercise import Bilingual, Exercise, Step
from labctl.classroom.grader.code_reasons import CodeReason
from labctl.classroom.grader.downloads import SubmissionFile
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import Marks, StepOutcome
from node.usercode.runner import printable

_STEP = "tests"
_DEFAULT_SUITE = "pytest"
_UNSAFE_IN_NAME = re.compile(r"[^\w -]+")  # it names a column, and files
_CHARS_QUOTED = 200
# The path of the run's page, and the name of our exception.
_NOT_FOR_STUDENTS = re.compile(r"(?m)^.*quorumlab-failed-.*\n?|^labctl\.[\w.]+: ")


class Outcome(NamedTuple):
    """How one test ended."""

    test: str  # as in test_store::test_failover
    points: float
    failure: str | None  # the report, if the program has failed it
    problem: Text | None  # why it says nothing about the program

    @property
    def title(self) -> str:
        """The test's name as words."""
        name = self.test.partition("::")[2].removeprefix("test_").replace("_", " ")
        return name[:1].upper() + name[1:]


class Run(NamedTuple):
    """The tests of one program."""

    assignment: str
    outcomes: list[Outcome]
    defect: Text | None = None  # of the whole file, or of the whole run

    def problem(self, expected_tests: Collection[str]) -> Text | None:
        """Return why the run gives no score; `expected_tests` are the class's."""
        if problem := next((x.problem for x in self.outcomes if x.problem), None):
            return problem
        if self.defect:
            return self.defect
        if missing := sorted({*expected_tests} - {x.test for x in self.outcomes}):
            return Text("sub.tests.lacking", {"tests": tuple(missing)})
        return None

    def marks(self, folder: Path) -> Marks:
        """Return the points, as those of an exercise with one step."""
        marks = tuple(
            Mark(
                f"{_STEP}/{outcome.test}",
                "test",
                Bilingual(outcome.title, outcome.title),
                outcome.failure is None,
                outcome.points if outcome.failure is None else 0.0,
                outcome.points,
            )
            for outcome in self.outcomes
        )
        finished = StepOutcome(is_cut_short=False, left_with=None, has_strayed=False)
        exercise = _exercise(self.assignment, folder)
        return Marks(exercise, {}, marks, hints=0.0, outcomes={_STEP: finished})

    def remarks(self) -> tuple[Text, ...]:
        """Say why no test has passed, since the teacher's setup may be the cause."""
        reports = [x.failure for x in self.outcomes if x.failure is not None]
        if len(reports) < len(self.outcomes):
            return ()
        return (Text("grade.tests.failed", {"why": _first_line(reports[0])}),)

    def reasons(self) -> dict[str, CodeReason]:
        """Return the report of each failed test, by its mark's id."""
        return {
            f"{_STEP}/{outcome.test}": CodeReason(
                Text("feedback.test.failed"),
                printable_report(dict.fromkeys(LANGUAGES, outcome.failure)),
            )
            for outcome in self.outcomes
            if outcome.failure is not None
        }


def read_run(file: SubmissionFile) -> Run:
    """Return the run in a JUnit file; one without tests, if the file is unusable."""
    try:
        return _parse(file.read())
    except Refused as refused:
        return Run("", [], refused.why)


def _parse(content: bytes) -> Run:
    if not content.strip():
        raise Refused("tests.empty")
    try:
        root = ET.fromstring(content)  # noqa: S314  (the teacher's own file)
    except (ET.ParseError, LookupError, ValueError):
        raise Refused("tests.damaged") from None
    suite = next(root.iter("testsuite"), None)
    if suite is None:
        raise Refused("tests.damaged")
    cases: dict[str, list[ET.Element]] = {}  # a failed teardown repeats its test
    for case in root.iter("testcase"):
        cases.setdefault(_test_of(case), []).append(case)
    was_interrupted = cases.pop("", None) is not None  # that test has no name yet
    if not cases:
        raise Refused("tests.unfinished")
    counts = _properties([root], junit.TEST_COUNT)
    is_complete = not was_interrupted and counts <= {str(len(cases))}
    name = suite.get("name") or _DEFAULT_SUITE
    if name == _DEFAULT_SUITE:
        name = min(cases).partition("::")[0].removeprefix("test_") or name
    outcomes = [_outcome(test, elements) for test, elements in cases.items()]
    defect = None if is_complete else Text("sub.tests.unfinished")
    return Run(_UNSAFE_IN_NAME.sub("-", name), outcomes, defect)


def _test_of(case: ET.Element) -> str:
    """Return a test's name without its folders, which may differ between students."""
    if not (name := case.get("name")):
        return ""
    parts = case.get("classname", "").split(".")
    modules = [index for index, part in enumerate(parts) if part.startswith("test_")]
    start = max(modules, default=-1)
    return printable(f"{'.'.join(parts[start:])}::{name}")


def _outcome(test: str, cases: list[ET.Element]) -> Outcome:
    skips, errors, failures = (
        [element for case in cases for element in case.findall(tag)]
        for tag in ("skipped", "error", "failure")
    )
    causes = _properties(cases, junit.CAUSE)
    points = _points(cases)
    problem = None
    if skips:
        problem = Text("sub.tests.skipped", {"test": test, "why": _headline(skips)})
    elif (errors and not causes) or ((errors or failures) and junit.OTHER in causes):
        why = _headline(errors + failures)
        problem = Text("sub.tests.broke", {"test": test, "why": why})
    elif points is None:
        problem = Text("sub.tests.points", {"test": test})
    reports = [x.text or x.attrib.get("message") or "" for x in failures + errors]
    failure = _NOT_FOR_STUDENTS.sub("", "\n".join(reports)) if reports else None
    return Outcome(test, points or 0.0, failure, problem)


def _points(cases: list[ET.Element]) -> float | None:
    """Return what a test is worth; None if its file gives something else."""
    try:
        points = max(map(float, _properties(cases, junit.POINTS)), default=1.0)
    except ValueError:
        return None
    return points if 0 <= points < math.inf else None


def _properties(elements: list[ET.Element], name: str) -> set[str]:
    found = (x for element in elements for x in element.iter("property"))
    return {x.get("value", "") for x in found if x.get("name") == name}


def _headline(elements: list[ET.Element]) -> str:
    return _first_line(elements[0].get("message", ""))


def _first_line(report: str) -> str:
    line = report.strip().partition("\n")[0]
    return printable(line[:_CHARS_QUOTED])


def _exercise(name: str, folder: Path) -> Exercise:
    nothing = Bilingual("", "")
    step = Step(
        id=_STEP,
        say=nothing,
        do=(),
        solve=(),
        questions=(),
        captures=(),
        checks=(),
        hints=(),
        explain=nothing,
        logs=(),
        simulated={},
    )
    return Exercise(
        id=name,
        title=Bilingual(name, name),
        level=0,
        minutes=0,
        concepts=(),
        requires=(),
        runtimes=(),
        correct_only=True,
        choices={},
        steps=(step,),
        misconceptions=(),
        variant="",
        variants=(),
        folder=folder,
        files="",
    )
