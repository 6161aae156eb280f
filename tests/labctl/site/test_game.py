"""A level as the browser plays it."""

import pytest

from labctl.base.console.console import Console
from labctl.classroom.exercises.exercise import FILE_SCALE, THINKING_SCALE
from labctl.classroom.grader.grading import grade
from labctl.core.execution.sandbox import Sandbox
from labctl.site.levels import Game, PageAttempt

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(("scale", "score"), [(FILE_SCALE, 4), (THINKING_SCALE, 0)])
def test_submission_after_the_solution_loses_points(tmp_path, scale, score):
    with Sandbox() as box:
        game = Game("next-leader", box)
        game.play(["kill", "2"], "en")
        page = PageAttempt(saw_solution=True, scale=scale)
        name, content = game.submission("Ada", page)
    (tmp_path / name).write_bytes(content)
    assert grade(tmp_path / name, Console("en")).score == score


def test_refused_write_has_a_receipt_and_is_not_a_move():
    with Sandbox() as box:
        game = Game("minority-report", box)
        game.play(["do", "--node", "1", "set /x B"], "en")
        status = game.status()
    assert (status["refusal"]["label"], status["refusal"]["node"]) == ("x=B", 1)
    assert status["played"] == []
