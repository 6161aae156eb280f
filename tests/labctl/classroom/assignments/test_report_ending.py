"""The end of `code check`'s report, which is all that a small screen shows."""

import re
from pathlib import Path

import pytest

from labctl.base.console.screen import Screen
from labctl.classroom.assignments import assignment
from labctl.classroom.assignments.check import TRACKS
from labctl.classroom.assignments.report import Report, Status
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.assignments import elections, replications
from tests.labctl.core.debugger.stops import stops
from tests.support.messages import says, wording

SCREEN_LINES = 30
FILES = {
    "rules": ("write-rules", TRACKS["rules"].starter("en")),
    "election in its up": ("write-election", TRACKS["server-election"].starter("en")),
    **{
        f"election {name}": ("write-election", source)
        for name, (source, *_) in elections.WRONG.items()
    },
    **{
        f"zab {name}": ("write-zab", wrong.source)
        for name, wrong in replications.WRONG.items()
    },
}


@pytest.fixture
def box(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(Screen, "width", 80)
    with Sandbox() as box:
        box.may_debug = True
        yield box


@pytest.mark.long(
    in_full=[
        "rules",
        "election silent-after",
        "zab never-proposes",
        "*heartbeats-keeps-votes",
    ]
)
@pytest.mark.parametrize("name", FILES)
def test_last_screen_has_the_verdict_the_line_and_a_way_to_stop_there(box, name):
    exercise, source = FILES[name]
    Path("mine.py").write_text(source, encoding="utf-8")
    box.run(f"ex start {exercise}")
    output = box.run("code check mine.py").out
    screen = "\n".join(output.splitlines()[-SCREEN_LINES:])
    assert re.search(r"(?ms)^✗ .*^  mine\.py:\d+$.*^  → +\d+ │", screen)
    commands = re.findall(r"labctl (.*?--lab \w+)", screen)
    debugging = [x for x in commands if re.match("undo|down|.* --break ", x)]
    if name.endswith(("no-timer", "forwards-to-ours")):  # no run reaches the line
        assert not debugging
        return
    back, again = debugging
    assert box.run(back).code == 0
    assert stops(box.run(again, stdin="q\n").out)


def test_exercise_lists_the_stages_once(box):
    box.run("ex start write-election")
    box.run("code new server-election")
    output = box.run("code check server_election.py").out
    assert output.count(wording("election.stage.agree")) == 1
    assert "0 of 20 points" in output


def test_story_comes_before_the_verdict_and_the_hint_after_it(box):
    box.run("code new server-election")
    output = box.run("code check server_election.py").out
    parts = (
        wording("code.steps"),
        wording("election.yours", sid=1),
        "\n✗ ",
        "server_election.py:",
        wording("suggest.hint"),
        "--break",
    )
    positions = [output.index(part) for part in parts]
    assert positions == sorted(positions)


@pytest.mark.parametrize(
    ("code", "is_warned"),
    [("breakpoint()", True), ("pdb.set_trace()", True), ("0  # breakpoint()", False)],
)
def test_pass_warns_of_a_forgotten_breakpoint(box, monkeypatch, code, is_warned):
    monkeypatch.setattr(assignment, "check", lambda *_: Report(Status.PASSED))
    Path("mine.py").write_text(f"def f():\n    {code}\n", encoding="utf-8")
    result = box.run("code check mine.py")
    assert result.code == 0
    assert says(result.out, "code.breakpoint", file="mine.py", line=2) == is_warned
