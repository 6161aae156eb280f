"""A running server that is left without a leader gets one caption, with the rule."""

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import LEVEL_SEED
from labctl.execution.sandbox import Sandbox
from labctl.site.levels import Game
from labctl.site.recording import record

pytestmark = pytest.mark.slow


def captions(level_id, moves):
    recording, _ = record(library.find(level_id).puzzle.setup, moves, LEVEL_SEED)
    shown = [entry["caption"] for entry in recording["entries"] if "caption" in entry]
    return [f"{caption['what'][0]} {caption['why'][0]}" for caption in shown]


@pytest.mark.parametrize(
    ("level_id", "moves", "expected"),
    [
        ("full-house", ["start 1"], "from 2 other servers. It has it only from n2."),
        ("full-house", ["kill 2", "start 1", "start 2"], "n1 chooses n3, but cannot"),
        ("hub", ["start 4"], "It needs 3 votes, and sees only those of n3, n4."),
        (
            "empty-throne",
            ["kill 3", "kill 4", "kill 2", "start 3"],
            "n1 chooses n2, which is down.",
        ),
        (
            "grand-coalition",
            ["kill 4", "kill 1", "start 3"],
            "a majority. n1 voted before going down",
        ),
        (
            "clean-slate",
            ["start 1", "start 2", "start 3"],
            "It has accepted epoch 3, and n2 leads the older epoch 2.",
        ),
    ],
)
def test_caption_names_the_rule_once(level_id, moves, expected):
    shown = captions(level_id, moves)
    assert sum(expected in caption for caption in shown) == 1
    assert sum("n3 learns that n2" in caption for caption in shown) <= 1


def test_server_is_not_called_a_minority_while_its_neighbour_can_win():
    shown = captions("runner-up", ["kill 3", "start 3", "kill 3", "start 4"])
    assert any("n2 is elected" in caption for caption in shown)
    assert not any("No leader for n2, n4" in caption for caption in shown)


def test_server_that_refuses_its_leader_is_not_an_error_of_the_move():
    with Sandbox() as box:
        game = Game("clean-slate", box)
        errors = [game.play(["start", sid], "en") for sid in "123"]
    assert errors == ["", "", ""]
