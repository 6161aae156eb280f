"""Named students get personalized exercise cases with different answers."""

import json
from functools import cache
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.i18n.text import text
from labctl.classroom.attempts import storage
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import seed_of
from labctl.classroom.exercises.folders import versions
from labctl.classroom.exercises.load import load
from labctl.classroom.exercises.origin import Origin
from labctl.classroom.grader.grading import grade
from labctl.classroom.journal import PredictionLocked
from labctl.classroom.lint.lint import lint, perform
from labctl.classroom.scoring.marking import mark
from labctl.classroom.scoring.predictions import predicted
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.students import Student, commands

STUDENTS = [f"Student {number}" for number in range(30)]
EXERCISES_WITH_CASES = [
    path.stem for path in library.files() if library.has_cases(path.stem)
]
VARYING_EXERCISES = [*EXERCISES_WITH_CASES, "herd-effect", "stale-read"]
FIRST_VERSIONS_FILE = Path(__file__).with_name("first_versions.json")
FIRST_VERSIONS = json.loads(FIRST_VERSIONS_FILE.read_bytes())


def own_exercise(name, student):
    version = library.find(name, personal=True).version
    origin = Origin(version=version, personal=True)
    return library.load_for_attempt(name, "", origin, seed_of(student, name))


def test_exercise_variant_depends_only_on_the_student_name_or_seed():
    def start_exercise(lab_sandbox, line):
        assert lab_sandbox.run(f"ex start {line}").code == 0
        with lab_sandbox.entered():
            exercise = storage.current().exercise
        return exercise.version, exercise.case

    with Sandbox() as sandbox:
        assert start_exercise(sandbox, "first-quorum") == (4, 4)
        sandbox.run("ex predict 2")
        sandbox.run(f"ex submit --student ada -o {sandbox.home}")
        assert start_exercise(sandbox, "kill-leader") == (4, 0)
        own_case = own_exercise("observers", "ada").case
        assert start_exercise(sandbox, "no-majority --student ada")[0] == 4
        assert start_exercise(sandbox, "observers") == (5, own_case)
        assert (
            len(
                {
                    start_exercise(sandbox, f"observers --again --seed {n}")
                    for n in range(9)
                }
            )
            > 2
        )
        assert sandbox.run("ex start observers --seed 99").code == 5


def test_student_name_can_be_set_until_the_work_begins():
    with Sandbox() as sandbox:
        sandbox.run("ex start first-quorum")
        sandbox.run("ex start first-quorum --student ada")
        sandbox.run(f"ex submit -o {sandbox.home}")
        report = json.loads(sandbox.run(f"grade {sandbox.home} -f json").out)
    (work_by_variant,) = report["submissions"]
    assert (work_by_variant["version"], work_by_variant["conduct"]["restarts"]) == (
        4,
        0,
    )


def test_name_given_after_work_selects_the_cases_of_later_exercises():
    with Sandbox() as sandbox:
        for line in ("start first-quorum", "predict 2"):
            sandbox.run(f"ex {line}")
        sandbox.run("ex start first-quorum --student ada")
        for name in ("kill-leader", "observers"):
            sandbox.run(f"ex start {name}")
            with sandbox.entered():
                exercise = storage.current().exercise
            assert (exercise.version, exercise.case) == (
                library.find(name).version,
                own_exercise(name, "ada").case,
            )
            sandbox.run("ex start first-quorum")
            with sandbox.entered():
                assert not storage.current().origin.personal  # its work is kept


@pytest.mark.parametrize("name", FIRST_VERSIONS)
def test_released_exercise_definitions_are_unchanged(name):
    """Old submissions are graded against these files; edit a new version instead."""
    exercise = load(versions(library.path_of(name))[1])
    rules = {step.id: scoring_rules(exercise, step) for step in exercise.steps}
    assert json.loads(json.dumps(rules)) == FIRST_VERSIONS[name]


def scoring_rules(exercise, step):
    return {
        "correct_only": exercise.correct_only,
        "choices": exercise.choices,
        "questions": [
            (q.id, q.options, q.answer, q.tolerance, q.points) for q in step.questions
        ],
        "checks": [(c.id, c.points, c.needs, c.form) for c in step.checks],
        "hint_costs": [hint.cost for hint in step.hints],
        "captures": step.captures,
    }


@pytest.mark.parametrize("name", EXERCISES_WITH_CASES)
def test_every_exercise_version_has_the_same_maximum_score(name):
    paths = versions(library.path_of(name)).values()
    assert len({mark(load(path), [], 0).max_score for path in paths}) == 1


@pytest.mark.full(in_system=["first-quorum", "kill-leader"])
@pytest.mark.long(in_full=["stale-read", "trunc-uncommitted"])
@pytest.mark.parametrize("name", EXERCISES_WITH_CASES)
def test_lint_solves_every_exercise_variant(name):
    *_, newest = versions(library.path_of(name)).values()
    remarks = list(lint(newest, 1))
    assert [
        (remark.case, text(remark.what, "en"))
        for remark in remarks
        if not remark.warning
    ] == []


@pytest.mark.full(in_system=["first-quorum", "kill-leader"])
@pytest.mark.long(in_full=["no-majority"])
@pytest.mark.parametrize("name", VARYING_EXERCISES)
def test_copied_answers_lose_points_for_most_of_the_class(name):
    work_by_variant = {}  # by what was drawn: a solution, and the right predictions
    values_by_student = {}
    for student in STUDENTS:
        exercise = own_exercise(name, student)
        seed = seed_of(student, name)
        values = {
            k: v
            for k, v in exercise.variables_for(seed).items()
            if k in ("clients", "old", "new")
        }
        student_variant = values_by_student[student] = (exercise.case, *values.values())
        if student_variant not in work_by_variant:
            records = perform(exercise, seed)
            variables = mark(exercise, records, seed).variables
            work_by_variant[student_variant] = (
                exercise,
                predicted(exercise, records, variables),
                seed,
            )

    @cache
    def copied_score_percent(copying_student, source):
        exercise, records, seed = work_by_variant[copying_student]
        predictions = (
            r.event
            for r in work_by_variant[source][1]
            if isinstance(r.event, PredictionLocked)
        )
        copied_records = [
            r._replace(event=next(predictions))
            if isinstance(r.event, PredictionLocked)
            else r
            for r in records
        ]
        return mark(exercise, copied_records, seed).percent

    for source in STUDENTS:
        assert (
            copied_score_percent(values_by_student[source], values_by_student[source])
            == 100
        )
        others = [
            copied_score_percent(values_by_student[item], values_by_student[source])
            for item in STUDENTS
            if item != source
        ]
        assert sum(score < 100 for score in others) > len(others) / 2


@pytest.mark.full(in_system=["first-quorum", "kill-leader"])
@pytest.mark.long(in_full=["reconfig", "next-in-line", "session-expiry"])
@pytest.mark.parametrize("name", EXERCISES_WITH_CASES)
def test_named_student_passes_by_following_the_printed_commands(name):
    with Sandbox() as sandbox:
        student = Student(lambda line: sandbox.run(line).out)

        def play_turn(_number, console):
            student.predict(console)
            return commands(console)

        student.work(student.type(f"ex start {name} --student Kim"), play_turn)
        sandbox.run(["ex", "submit", "-o", str(sandbox.home / "work.sub.gz")])
        result = grade(sandbox.home / "work.sub.gz", Console("en"), rerun_seed=11)
    assert student.causes == []
    assert result.marks.exercise.version == max(versions(library.path_of(name)))
    assert all(line.passed for line in result.lines if line.kind == "check")


def server_counts(exercise):
    return [step.started_sids for step in exercise.steps]


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    # The cases of these four differ in their values, and start the same servers.
    sorted(
        set(EXERCISES_WITH_CASES)
        - {"lost-update", "reconfig", "session-expiry", "stale-read"}
    ),
)
def test_work_on_the_common_version_fails_a_case_with_other_servers(name):
    common = library.find(name)
    records = perform(common, 1)
    copied_work = predicted(common, records, mark(common, records, 1).variables)
    cases = [own_exercise(name, student) for student in STUDENTS]
    others = [case for case in cases if server_counts(case) != server_counts(common)]
    assert others
    for exercise in others:
        assert mark(exercise, copied_work, 1).percent < 100, exercise.case


def test_prediction_earns_nothing_on_a_lab_of_the_wrong_size():
    with Sandbox() as sandbox:
        start = sandbox.run("ex start first-quorum --student Ana")
        assert "4 empty servers" in start.out
        sandbox.run("ex predict 2")
        sandbox.run("up")
        feedback = sandbox.run("ex check").out
        sandbox.run(["ex", "submit", "-o", str(sandbox.home / "work.sub.gz")])
        result = grade(sandbox.home / "work.sub.gz", Console("en"))
    assert result.marks.score == 0
    assert "has 3 servers" in feedback
