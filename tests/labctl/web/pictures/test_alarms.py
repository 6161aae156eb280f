"""The picture marks lost writes, rival leaders and stale reads, and nothing else."""

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import LEVEL_SEED
from labctl.classroom.levels.level_map import level_ids
from labctl.site.recording import record
from tests.support.messages import says

# Each level's goal says what its solution breaks; all other solutions break nothing.
ALARMS = {
    "amnesia": ("lost", "lost.wiped", {"nodes": "n1"}),
    "weakest-link": ("lost", "lost.wiped", {"nodes": "n3"}),
    "clean-slate": ("lost", "lost.wiped", {"nodes": "n1"}),
    "last-word": ("lost", "lost.wiped", {"nodes": "n1"}),
    "half-a-majority": ("lost", "lost.why", {}),
    "rounding-down": ("lost", "lost.why", {}),
    "harmless-bug": ("lost", "lost.why", {}),
    "empty-promise": ("lost", "lost.outvoted", {"nodes": "n2"}),
    "figure-eight": ("lost", "lost.outvoted", {"nodes": "n1"}),
    "deja-vu": ("same-epoch", "same-epoch.wiped", {}),
    "two-crowns": ("deposed", "deposed.why", {"new": 3}),
    "read-the-past": ("stale", "stale.why", {"node": 1}),
    "two-truths": ("diverged", "diverged.why", {}),
}


def solve(level_id):
    level = library.find(level_id)
    return record(level.puzzle.setup, level.steps[0].solve, LEVEL_SEED)


def receipts(scene):
    return [(receipt["label"], receipt["status"]) for receipt in scene["receipts"]]


@pytest.mark.slow
@pytest.mark.full(in_system=["two-*", "amnesia", "read-the-past", "make-it-*"])
@pytest.mark.parametrize("level_id", level_ids())
def test_a_solution_raises_the_alarm_that_its_goal_describes(level_id):
    recording, last = solve(level_id)
    if level_id in ALARMS:
        kind, reason, params = ALARMS[level_id]
        assert last["alarm"]["kind"] == kind
        assert says(last["alarm"]["why"][0], f"caption.{reason}", **params)
    else:
        changes = [entry.get("changes", {}) for entry in recording["entries"]]
        kinds = {change["alarm"]["kind"] for change in changes if change.get("alarm")}
        assert kinds <= {"deposed"}  # a leader that is cut off steps down a little late
        assert last["alarm"] is None


def test_lost_write_turns_its_receipt_red_and_is_missing_on_the_voters():
    _, last = solve("amnesia")
    assert receipts(last) == [("x=A", "ok"), ("x=B", "lost")]
    assert last["alarm"]["nodes"] == (1, 3)
    assert [block["label"] for block in last["alarm"]["missing"]] == ["x=B"]
    assert not last["alarm"]["late"]


def test_only_the_read_from_the_server_that_is_behind_is_stale():
    _, last = solve("read-the-past")
    assert receipts(last)[-3:] == [("x=A", "stale"), ("x=B", "read"), ("x=B", "read")]
    assert last["alarm"]["late"]


def test_two_writes_with_one_zxid_are_each_drawn_on_their_own_disks():
    _, last = solve("two-truths")
    newest = {sid: blocks[-1]["label"] for sid, blocks in last["blocks"].items()}
    assert newest == {1: "x=C", 2: "x=C", 3: "x=B"}
    assert receipts(last)[-1] == ("x=B", "diverged")


def test_verdicts_on_a_planted_bug_are_captioned_once_in_the_picture_s_words():
    recording, last = solve("rounding-down")
    entries = recording["entries"]
    captions = [entry["caption"]["what"][0] for entry in entries if "caption" in entry]
    assert last["alarm"]["what"][0] == "Promise broken: x=B was saved, and is lost."
    assert captions[-2:] == [
        "n2 has established epoch 2.",
        "Promise broken: n3 and n2 both lead.",
    ]


def test_rule_that_only_an_added_server_exposes_is_drawn_as_the_servers_apply_it():
    level = library.find("harmless-bug")
    _, last = record(level.puzzle.setup, level.steps[0].solve[:3], LEVEL_SEED)
    assert (last["leader"], last["have"], last["voters"]) == (2, 2, 4)
    assert last["blocks"][2][-1]["safe"]
