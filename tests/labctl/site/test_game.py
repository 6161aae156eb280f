"""A level as the browser plays it."""

import pytest

from labctl.classroom.grader.grading import grade
from labctl.console.console import Console
from labctl.execution.sandbox import Sandbox
from labctl.site.levels import Game

pytestmark = pytest.mark.slow


def test_submission_after_the_solution_loses_the_point_for_par(tmp_path):
    with Sandbox() as box:
        game = Game("next-leader", box)
        game.play(["kill", "2"], "en")
        name, content = game.submission("Ada", 0, [], saw_solution=True)
    (tmp_path / name).write_bytes(content)
    assert grade(tmp_path / name, Console("en")).score == 4


def test_refused_write_has_a_receipt_and_is_not_a_move():
    with Sandbox() as box:
        game = Game("minority-report", box)
        game.play(["do", "--node", "1", "set /x B"], "en")
        status = game.status()
    assert (status["refusal"]["label"], status["refusal"]["node"]) == ("x=B", 1)
    assert status["played"] == []
