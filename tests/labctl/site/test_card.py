"""The browser's card and list of exercises, judged by the commands of a terminal."""

import json
import subprocess
from contextlib import closing

import pytest

from labctl.base.console.console import Console
from labctl.classroom.exercises import folders
from labctl.classroom.grader.grading import grade
from labctl.site.exercise_list import rows
from labctl.site.tab import Tab
from tests.browser.solver import solve_in
from tests.labctl.site.test_tab import ask, other, tab
from tests.released.test_browser import STORAGE
from tests.support.messages import says, wording

__all__ = ["other", "tab"]  # fixtures
DOWN = "labctl down --yes"


def run(tab, *lines):
    for line in lines:
        result = json.loads(tab.ask("do", json.dumps({"line": line})))
    return "".join(text for text, _ in result["spans"])


def edit(tab, name, edits):
    for file, script in edits:
        path = tab.box.home / "classroom" / name / "files" / file
        subprocess.run(["sed", "-i", script, path], check=True)


def press_buttons(tab):
    """Run the card's commands until it offers none, and return them."""
    pressed = [""]
    while command := ask(tab, "exercise", last=pressed[-1])["command"]:
        assert len(pressed) < 12, pressed
        assert ask(tab, "exercise")["marks"] == []
        run(tab, command)
        pressed.append(command)
    return pressed[1:]


def marks_of(tab):
    report = json.loads(tab.box.run("ex check --json").out)
    return {
        mark["id"]: (mark["score"], mark["max_score"]) for mark in report["results"]
    }


@pytest.mark.full(in_system=["bug-counting"])
@pytest.mark.parametrize("name", folders.ids())
def test_buttons_run_the_listed_commands_and_earn_what_typing_does(name, tmp_path):
    start = f"ex start {name} --student Ada"
    with closing(Tab(tmp_path / "first")) as first:
        run(first, start)
        steps = solve_in(first)
    marks = []
    for by_buttons in (True, False):
        with closing(Tab(tmp_path / str(by_buttons))) as tab:
            run(tab, start)
            for step in steps:
                for answer in step.predictions:
                    assert ask(tab, "exercise")["command"] == ""
                    run(tab, f"ex predict {answer}")
                edit(tab, name, step.edits)
                listed = ask(tab, "exercise")["commands"]
                if by_buttons:
                    assert press_buttons(tab) == listed
                    assert ask(tab, "exercise")["isSolved"]
                else:
                    run(tab, *listed)
                run(tab, "ex next")
            marks.append(marks_of(tab))
    assert marks[0] == marks[1]
    assert all(score == most for score, most in marks[0].values())


@pytest.mark.system
def test_question_stands_beside_the_servers_that_the_step_will_start(tab):
    run(tab, "ex start first-quorum --student Ada")
    assert ask(tab, "exercise")["planned"] == [1, 2, 3, 4]
    run(tab, "ex predict 3", "up --nodes 4")
    assert not ask(tab, "exercise")["needsClearing"]
    run(tab, "ex next")
    assert ask(tab, "exercise")["needsClearing"]
    run(tab, DOWN)
    assert ask(tab, "exercise")["planned"] == [1, 2, 3]


@pytest.mark.system
def test_buttons_repair_a_wrong_command(tab):
    run(tab, "ex start kill-leader --student Ada", "ex predict 5")
    up, write, kill = ask(tab, "exercise")["commands"]
    run(tab, up, write, "kill 1")
    assert says(ask(tab, "exercise")["obstacle"], "blocked.down.instead")
    assert press_buttons(tab) == ["labctl start 1", kill]
    assert ask(tab, "exercise")["score"] == 3


def test_question_about_files_or_a_log_stands_beside_them(tab):
    def exhibit():
        return "".join(text for text, _ in ask(tab, "exercise")["exhibit"])

    run(tab, "ex start broken-ensemble")
    assert "ensemble1/zoo2.cfg" in exhibit()
    assert "clientPort=2482" in exhibit()
    assert "ensemble2" not in exhibit()
    run(tab, "ex start read-the-log")
    assert "LEADING" in exhibit()


def test_suggested_guide_command_shows_the_list_or_the_step(tab):
    assert "write-zab" in run(tab, "labctl ex")
    assert "Who leads" in run(tab, "ex start kill-leader", "labctl ex")


@pytest.mark.system
def test_list_is_that_of_the_terminal_and_includes_the_code_screen_s_attempts(tab):
    run(tab, "ex start first-quorum --student Ada", "ex predict 3", "up --nodes 4")
    run(tab, "ex next", "ex predict 1", DOWN, "up --nodes 3 --together")
    ask(tab, "check-if-solved")
    files = ask(tab, "save")["files"]
    attempts = {name: files[name] for name in files if "/first-quorum/" in name}
    lines = tab.box.run("ex ls").out.splitlines()
    ask(tab, "follow", link="")  # another lab
    progress = ask(tab, "exercises", attempts=attempts, after="")
    spans = ask(tab, "do", line="ex ls", attempts=attempts)["spans"]
    assert "✓ first-quorum" in "".join(text for text, _ in spans)
    names = [row["name"] for row in rows("en")]
    assert [word for line in lines for word in line.split()[:4] if word in names][
        : len(names)
    ] == names
    is_finished, points = progress["standings"]["first-quorum"]
    assert is_finished
    assert any("✓ first-quorum" in line and points in line for line in lines)
    assert any(f"→ {progress['next']} " in line for line in lines)

    code = STORAGE["042d60e20"]["settings"]["quorumlab /lab/ code attempts"]
    standings = ask(tab, "exercises", attempts=json.loads(code), after="")["standings"]
    assert standings["write-recipes"] == [False, wording("ex.ls.begun")]


@pytest.mark.system
def test_finished_exercise_does_not_claim_another_s_servers(tab):
    run(tab, "ex start start-order --student Ada", "ex predict 1", "ex predict 1")
    (up,) = press_buttons(tab)
    run(tab, "ex check", "kill 1")
    assert ask(tab, "exercise")["hasLab"]
    run(tab, "ex start no-majority", "ex predict 1", "ex predict 1", DOWN, up)
    run(tab, "ex start start-order --yes")
    assert not ask(tab, "exercise")["hasLab"]


@pytest.mark.parametrize("name", ["Moi", "May"])
def test_corrected_name_is_noted_only_if_it_draws_another_case(tab, other, name):
    run(other, f"ex start kill-leader --student {name}")
    due = other.box.run("ex solve --yes").out
    run(tab, "ex start kill-leader --student Mai", "ex predict 1")
    drawn = tab.box.run("ex solve --yes").out
    for former, corrected, signed in (
        ("Bo", name, "Mai"),
        ("Mai", "Typo", "Typo"),
        ("Typo", name, name),
    ):
        names = {"student": name, "corrections": {former: corrected}, "partners": None}
        ask(tab, "do", line="ex show", names=names)
        assert ask(tab, "exercise")["student"] == signed
    assert tab.box.run("ex solve --yes").out == drawn
    run(tab, "ex submit -o work.sub.gz")
    graded = grade(tab.work_dir / "work.sub.gz", Console("en"))
    assert (graded.student, graded.why) == (name, None)
    is_noted = wording("conduct.renamed", name="Mai") in graded.notes("en")
    assert is_noted == (drawn != due)


def test_undo_after_a_prediction_says_that_it_is_final(tab):
    output = run(tab, "ex start kill-leader", "ex predict 1", "undo")
    assert says(output, "undo.exercise")
