"""A running server that is left without a leader gets one caption, with the rule."""

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import LEVEL_SEED
from labctl.core.execution.sandbox import Sandbox
from labctl.site.levels import Game
from labctl.site.recording import record
from tests.support.messages import says

pytestmark = pytest.mark.slow


def captions(level_id, moves):
    recording, _ = record(library.find(level_id).puzzle.setup, moves, LEVEL_SEED)
    shown = [entry["caption"] for entry in recording["entries"] if "caption" in entry]
    return [f"{caption['what'][0]} {caption['why'][0]}" for caption in shown]


def count(shown, key, **params):
    return sum(says(caption, f"caption.{key}", **params) for caption in shown)


@pytest.mark.parametrize(
    ("level_id", "moves", "key", "params"),
    [
        ("full-house", ["start 1"], "unconfirmed.why", {"need": 2, "nodes": "n2"}),
        (
            "full-house",
            ["kill 2", "start 1", "start 2"],
            "chose-unreachable",
            {"node": 1, "leader": 3},
        ),
        ("hub", ["start 4"], "uncounted.why", {"need": 3, "nodes": "n3, n4"}),
        (
            "empty-throne",
            ["kill 3", "kill 4", "kill 2", "start 3"],
            "chose-crashed",
            {"node": 1, "leader": 2},
        ),
        (
            "grand-coalition",
            ["kill 4", "kill 1", "start 3"],
            "elected.outlived",
            {"nodes": "n1"},
        ),
        (
            "clean-slate",
            ["start 1", "start 2", "start 3"],
            "older-epoch.why",
            {"accepted": 3, "leader": 2, "epoch": 2},
        ),
    ],
)
def test_caption_names_the_rule_once(level_id, moves, key, params):
    shown = captions(level_id, moves)
    assert count(shown, key, **params) == 1
    assert count(shown, "joined", node=3, leader=2) <= 1


def test_server_is_not_called_a_minority_while_its_neighbour_can_win():
    shown = captions("runner-up", ["kill 3", "start 3", "kill 3", "start 4"])
    assert count(shown, "elected", node=2)
    assert not count(shown, "minority", nodes="n2, n4")


def test_server_that_refuses_its_leader_is_not_an_error_of_the_move():
    with Sandbox() as box:
        game = Game("clean-slate", box)
        errors = [game.play(["start", sid], "en") for sid in "123"]
    assert errors == ["", "", ""]
