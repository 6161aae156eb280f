"""Under `labctl/v3` a cheat gains nothing, and a clumsy student loses nothing."""

import json

import pytest

from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises import library
from labctl.classroom.exercises.folders import versions
from labctl.classroom.exercises.load import load
from labctl.classroom.journal import StepBegan
from labctl.classroom.scoring.marking import mark
from labctl.classroom.scoring.predictions import predicted
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.students import Student, commands, next_command
from tests.support.messages import says

NAME = "kill-leader"
WRITE = "do|create /pear 1"  # the path of seed 1
SOLUTION = f"{WRITE}; kill|leader"


@pytest.fixture(scope="module")
def play():
    """Return a function that runs commands after `up` in step 1, and the records."""
    with ScriptedLab(1) as lab:
        lab.note(StepBegan(NAME, "equal", ""))
        lab.try_run(["up"])
        checkpoint = lab.checkpoint()

        def run(script):
            lab.return_to(checkpoint)
            for command in script.split("; "):
                lab.try_run(command.split("|"))
            return lab.records

        yield run


def earned(exercise, records, prediction):
    variables = {"winner": prediction}
    marks = mark(exercise, predicted(exercise, records, variables), 1)
    return {item.id.partition("/")[2] for item in marks.of("equal") if item.score}


@pytest.mark.system(in_quick=["typo"])
@pytest.mark.parametrize(
    "script",
    [
        f"do|create /per 1; do|get /; start|1; {SOLUTION}",
        f"{WRITE}; {WRITE}; kill|2; kill|2",
        f"kill|3; start|3; {SOLUTION}",
        f"{SOLUTION}; start|2; kill|3",
    ],
    ids=["typo", "twice", "detour", "plays on"],
)
def test_clumsy_student_earns_everything(play, script):
    assert earned(library.find(NAME), play(script), 3) == {
        "next",
        "written",
        "killed",
        "elected",
    }


@pytest.mark.parametrize(
    ("script", "prediction", "undeserved"),
    [
        (f"kill|3; {SOLUTION}; start|3", 1, "next"),
        (f"cut|clients|--lose|request; {SOLUTION}", 3, "written"),
    ],
    ids=["kills the winner", "lost write"],
)
def test_only_the_released_version_pays_a_cheat(play, script, prediction, undeserved):
    records = play(script)
    assert undeserved in earned(
        load(versions(library.path_of(NAME))[1]), records, prediction
    )
    assert undeserved not in earned(library.find(NAME), records, prediction)


def test_checks_follow_their_order_even_in_any_scenario(play):
    exercise = library.find(NAME)
    free_step = exercise.steps[0]._replace(has_scenario=False)
    exercise = exercise._replace(steps=(free_step,))
    assert earned(exercise, play(f"kill|leader; {WRITE}"), 3) == {"written"}


@pytest.mark.system
def test_check_names_the_mismatch_and_a_retry_costs_nothing():
    with Sandbox() as sandbox:
        student = Student(lambda line: sandbox.run(line).out)
        up, write, kill = commands(student.type(f"ex start {NAME}"))
        student.type("ex predict 3", up, "kill 3", write, kill, "start 3")
        blocked = json.loads(student.type("ex check --json"))["blocked"]
        assert blocked["left_scenario_with"] == "kill 3"
        assert blocked["repair"] == ["labctl ex retry --yes"]
        assert says(student.type("ex check"), "ex.mismatch", command="kill 3")
        student.type(f"ex submit -o {sandbox.home}/left.sub.gz")
        graded = student.type(f"grade {sandbox.home}/left.sub.gz --rerun")
        assert says(graded, "conduct.left-scenario", step="equal", command="kill 3")
        student.type(*commands(student.type("ex retry --yes")))
        assert says(student.type("ex check"), "ex.sum.step", score=3, most=3)


@pytest.fixture
def student():
    with Sandbox() as sandbox:
        yield Student(lambda line: sandbox.run(line).out)


@pytest.mark.system
def test_a_check_that_the_mismatch_cut_off_is_not_reached(student):
    *lines, write, read = commands(student.type("ex start two-increments"))
    student.type(*lines, write, write.removesuffix('"') + '0"', read)
    results = json.loads(student.type("ex check --json"))["results"]
    passed = {result["id"]: result["passed"] for result in results}
    assert (passed["blind/both"], passed["blind/lost"]) == (True, None)


@pytest.mark.system
def test_a_typo_is_passed_over_and_a_mismatch_is_announced(student):
    up, write, kill = commands(student.type(f"ex start {NAME} --student Alice"))
    student.type("ex predict 5", up)
    assert next_command(student.type('do "create /fgi 1"')) == write
    assert next_command(student.type(write)) == kill
    warning = student.type("kill leader 5").splitlines()[-3]
    assert says(warning, "ex.mismatch", command="kill leader 5")
    assert "labctl ex retry" in warning
    assert says(student.type("ex check"), "blocked.down", nodes="n5")


def warns_of_a_mismatch(output):
    return says(output, "ex.mismatch") or says(output, "ex.mismatch.earlier")


@pytest.mark.slow
def test_retry_recovers_from_an_earlier_step(student):
    lines = commands(student.type(f"ex start {NAME} --student Alice"))
    assert not warns_of_a_mismatch(student.type("ex predict 5", *lines, lines[-1]))
    start, *_ = commands(student.type("ex next"))
    student.type("ex predict 1")
    mismatch = {"command": "kill leader", "number": 1}
    assert says(student.type(start), "ex.mismatch.earlier", **mismatch)
    for lang in ("en", "zh"):
        output = student.type(f"ex check --lang {lang}")
        assert says(output, "ex.mismatch.earlier", lang, **mismatch)

    lines = commands(student.type("ex retry --yes"))
    assert not warns_of_a_mismatch(student.type(*lines))
    assert says(student.type("ex check"), "ex.after.last", id="kill-leader")
