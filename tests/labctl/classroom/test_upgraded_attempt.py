"""The restart after an upgrade neither gives an attempt points nor takes any."""

import json
import shlex
import shutil
import subprocess

import pytest

from labctl.base.console.console import Console
from labctl.classroom.attempts.step_status import current_status
from labctl.classroom.exercises import folders, library
from labctl.classroom.exercises.exercise import fill
from labctl.core.files.home import environment
from tests.support.desk import Desk
from tests.support.messages import says
from tests.support.next_release import next_release
from tools.harness.forked import ROOT

LEVELS = sorted(path.stem for path in ROOT.glob("conf/exercises/levels/*.yaml"))
NAMES = [
    name
    for name in (*folders.ids(), *LEVELS)
    if any(step.needs_lab and step.solution for step in library.find(name).steps)
]


@pytest.fixture
def desk(tmp_path):
    return Desk(tmp_path / "desk")


def marks_of(desk):
    with environment(LABCTL_HOME=str(desk.home)):
        return current_status(Console("en")).marks


def results(desk):
    return {mark.id: mark.score for mark in marks_of(desk).marks}


def solution_of(desk, step):
    return (fill(line, marks_of(desk).variables) for line in step.solution)


def run(desk, line):
    program, _, args = line.partition(" ")
    if program == "labctl":
        desk.run(f"--yes {args}")
    else:  # a solution may edit the exercise's files
        subprocess.run(shlex.split(line), check=True)


@pytest.mark.full(in_system=["two-of-three", "dark-horse"])
@pytest.mark.long(in_full=["kill-leader"])
@pytest.mark.parametrize("name", NAMES)
def test_points_stay_after_each_command_of_a_solution(desk, tmp_path, name):
    copy = Desk(tmp_path / "copy")
    desk.ok(f"ex start {name}")
    comparisons = 0
    for step in marks_of(desk).exercise.steps:
        for line in solution_of(desk, step) if step.needs_lab else ():
            run(desk, line)
            if (desk.home / "labs/default/sim").exists():
                shutil.copytree(desk.home, copy.home)
                with next_release():
                    notice = copy.run("status").err
                    assert says(notice, "sim.upgraded") or says(
                        notice, "sim.upgraded.stopped"
                    ), line
                    assert results(copy) == results(desk), line
                shutil.rmtree(copy.home)
                comparisons += 1
        desk.ok("ex next")
    assert comparisons


@pytest.mark.slow
def test_open_step_takes_a_prediction_and_is_finished_after_a_retry(desk):
    desk.ok("ex start kill-leader", "ex predict 3")
    first, second = marks_of(desk).exercise.steps
    for line in solution_of(desk, first):
        run(desk, line)
    with next_release():
        next_step = desk.run("ex next")
        assert says(next_step.err, "sim.upgraded")
        assert "labctl ex retry" in next_step.out
        assert "labctl ex retry" in desk.ok("ex predict 1")
        assert "labctl ex retry" in desk.ok("start down")
        advice = desk.run("ex check").out
        assert says(advice, "blocked.upgraded")
        assert "labctl ex retry" in advice
        desk.ok("ex submit -o half.sub.gz", "ex retry --yes")
        assert not says(desk.ok("grade half.sub.gz"), "conduct.left-scenario")
        for line in solution_of(desk, second):
            run(desk, line)
        graded = desk.ok("ex submit -o all.sub.gz", "grade all.sub.gz")
        assert not says(graded, "conduct.retries")
        (row,) = json.loads(desk.ok("grade all.sub.gz --rerun --seed 1 --json"))[
            "submissions"
        ]
    assert row["score"] == row["max_score"]


@pytest.mark.slow
@pytest.mark.parametrize("first_line", ["ex show", "hold 2-1"])
def test_restarted_level_takes_no_move_until_it_is_set_up_again(desk, first_line):
    desk.ok("ex start in-limbo")
    (step,) = marks_of(desk).exercise.steps
    with next_release():
        first = desk.run(first_line)
        assert "labctl ex retry" in first.out + first.err
        assert "labctl ex retry" in desk.run("ex show").out
        assert "labctl ex retry" in desk.run("hold 2-1").err
        assert "labctl ex retry" in desk.run("ex check").out
        assert not says(desk.ok("ex retry --yes"), "blocked.upgraded")
        for line in solution_of(desk, step):
            run(desk, line)
        graded = desk.ok("ex submit -o w.sub.gz", "grade w.sub.gz --rerun")
        assert says(graded, "ex.sum", score=5, most=5)
