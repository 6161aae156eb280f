"""Any step can ask for predictions, and then list commands or set a goal."""

from pathlib import Path

import pytest
import yaml

from labctl.classroom.exercises import library
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.own_exercise import graded, ok, save
from tests.labctl.classroom.students import mark_of
from tests.support.messages import says, wording

QUESTION = {"id": "who", "type": "node", "ask": "Who?", "answer": 2, "points": 2}
GOAL = {
    "id": "goal",
    "say": "Your turn.",
    "predict": [QUESTION | {"basis": "reasoning"}],
    "solve": ["labctl up", "labctl kill 1"],
    "expect": [{"id": "two", "say": "Two servers serve", "state": {"servers": 2}}],
}


@pytest.fixture
def box(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as box:
        yield box


def with_steps(*steps):
    data = {"apiVersion": "labctl/v3", "id": "mine", "title": "Mine", "steps": steps}
    return save(Path(), yaml.safe_dump(data))


def level_with_question(name, **question):
    (step,) = yaml.safe_load(library.find(name).source)["steps"]
    return with_steps(step | {"predict": [QUESTION | question]})


def test_goal_follows_the_prediction_and_any_way_to_it_counts(box):
    said = ok(box, "ex", "start", with_steps(GOAL))
    assert "Two servers serve" not in said
    said += ok(box, "ex", "predict", 2)
    assert "goal     Two servers serve" in said
    said += box.run("ex check").out + ok(box, "up", "--nodes", 3)
    said += box.run("ex check").out + ok(box, "ex", "start", "mine.yaml")
    assert "goal is not reached yet" in said
    assert not any(words in said for words in ("labctl kill", "retry --yes"))
    ok(box, "stop", 3)
    assert "3 of 3" in ok(box, "ex", "check")


@pytest.mark.slow
def test_step_after_a_goal_can_be_retried(box):
    written = {"event": "ClientDid", "path": "/a"}
    after = {"id": "after", "say": "Write.", "do": ['labctl do "create /a 1"']}
    after["expect"] = [{"id": "written", "say": "Written", "eventually": written}]
    ok(box, "ex", "start", with_steps(GOAL, after))
    for line in ("ex predict 2", "up", "kill 3", "ex next", "ex retry --yes"):
        ok(box, *line.split())
    assert "2/3" in ok(box, "status")
    ok(box, "do", "create /a 1")
    ok(box, "ex", "submit", "-o", "a.sub.gz")
    assert says(ok(box, "ex", "check"), "ex.sum", score=4, most=4)


def test_goal_needs_a_solution(box):
    step = {key: value for key, value in GOAL.items() if key != "solve"}
    result = box.run(["ex", "lint", str(with_steps(step))])
    assert "give yours under solve" in result.err


@pytest.mark.slow
@pytest.mark.parametrize(("is_in_time", "score"), [(True, 1), (False, 0)])
def test_level_takes_a_prediction_before_the_first_move(
    box, monkeypatch, is_in_time, score
):
    path = level_with_question("two-of-three")
    monkeypatch.setenv("LABCTL_EXERCISES", str(path.absolute().parent))
    result = box.run("ex start mine")
    assert ("Who?" in result.out, result.err) == (True, "")
    lines = ["start 1", 'do "set /x B"']
    lines.insert(0 if is_in_time else 1, "ex predict 2")
    for line in (*lines, "ex check", "ex submit -o a.sub.gz"):
        assert box.run(line).code == 0
    prediction, *others = graded(box, "a.sub.gz", "--rerun")["results"]
    assert prediction["score"] == score * QUESTION["points"]
    assert all(mark["passed"] for mark in others)


@pytest.mark.slow
def test_prediction_is_not_taken_for_a_claim_that_a_level_is_impossible(box):
    puzzle = library.find("any-one-crash").puzzle
    path = level_with_question("any-one-crash", type="text", answer="x")
    ok(box, "ex", "start", path)
    ok(box, "ex", "predict", puzzle.impossible)
    assert box.run("ex check").code == 1
    ok(box, "ex", "claim", puzzle.reasons.index(puzzle.impossible) + 1)
    assert (
        mark_of(ok(box, "ex", "check"), wording("level.par", par=puzzle.par)) == "✓ 1/1"
    )


def test_question_of_a_level_cannot_take_the_id_of_its_own_marks(box):
    path = level_with_question("two-of-three", id="par")
    assert "par is given twice" in box.run(["ex", "start", str(path)]).err


@pytest.mark.slow
@pytest.mark.parametrize(("answer", "code"), [(2, 0), ("n2, n3", 1)])
def test_lint_checks_the_answers_of_a_level(box, answer, code):
    path = level_with_question("two-of-three", answer=answer)
    assert box.run(["ex", "lint", str(path), "--seeds", "1"]).code == code
