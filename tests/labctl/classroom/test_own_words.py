"""Students who follow a step's words, and not its commands, get fair marks."""

import json
import re

import pytest

from labctl.classroom.attempts import storage
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import fill
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.students import cause_in, commands
from tests.labctl.core.forecasts.sentences import find
from tests.support.messages import says, wording

pytestmark = pytest.mark.slow

WRITE = "do create {path} 1"
FAIR_RUNS = {
    "stop": f"kill-leader; up; {WRITE}; stop 2",
    "crash": "kill-leader; up; do create {path} hello; crash leader",
    "corrected": "kill-leader; up; do create {path}; do set {path} 1; kill leader",
    "leader-first": (
        f"kill-leader --student Alice; up --nodes 5; {WRITE}; kill 3; ex next; "
        "start down; kill 5; do create /mine 1; stop 4; do create {path}-2; "
        "kill all; start 5; start 4; start 2"
    ),
    "interim-leader": "next-in-line; up --nodes 5; kill 3; kill 5",
    "probes": (
        f"no-majority; up; {WRITE}; kill 1; do create /alive 1; kill 3; ex next; "
        "start 3; call get {path}"
    ),
    "at-once": f"no-majority; up; {WRITE}; kill followers",
    "by-hand": (
        f"rolling-restart; up; {WRITE}; kill 3; do get {{path}}; start 3; restart 1; "
        "stop 2; do create /mine 1; start 2"
    ),
    "wipe-kills": (
        "disk-loss; up; do create {early} 1; wipe 3 --out-of-model; up; "
        "do --node 3 get {early}; ex next; stop 3; do create {acked} x; "
        "wipe 2 --out-of-model; wipe 1 --out-of-model; start 3; start 2; start 1; "
        "call get {early}; do get {acked}"
    ),
    "link-by-link": (
        "even-numbers; up --nodes 4; kill 1; kill 2; ex next; start 2; start 1; "
        "cut 1-3; cut 1-4; cut 2-3; cut 2-4"
    ),
    "heal-resumes": (
        "paused-leader; up --nodes 5; stop 5; pause 3; do create /agreed x; ex next; "
        "heal --all"
    ),
    "named-client": (
        "session-expiry; up; do --node 1 --client A 'create -e {path} 1'; kill 1; "
        "do get {path}"
    ),
    "any-write": (
        "observers; up --nodes 4 --observers 2; do --node 6 create {path} x; ex next; "
        "stop 6; kill 5; do create /more 1"
    ),
}


@pytest.fixture
def box():
    with Sandbox() as sandbox:
        yield sandbox


def play(box, script):
    """Start an exercise and run commands; return what each command printed."""
    name, *lines = script.split("; ")
    assert box.run(f"ex start {name}").code == 0
    with box.entered():
        active = storage.current()
    variables = active.exercise.variables_for(active.seed)
    return [box.run(fill(line, variables)).out for line in lines]


@pytest.mark.full(
    in_system=["stop", "interim-leader", "probes", "by-hand", "corrected"]
)
@pytest.mark.parametrize("name", FAIR_RUNS)
def test_another_way_finishes_the_step_without_a_warning(box, name):
    *outputs, check = play(box, FAIR_RUNS[name] + "; ex check")
    assert not cause_in(check)
    assert [out for out in outputs if "ex retry" in out] == []


def test_probe_that_changes_who_is_elected_is_named(box):
    script = f"no-majority; up; {WRITE}; kill 3; do create /alive 1; kill 1; ex next; "
    *_, started, check = play(box, script + "start 3; ex check")
    assert says(started, "verdict.yes", leader=2)  # n3 wins without the probe
    probe = wording("ex.side-effect.write", command="create /alive 1")
    assert says(check, "blocked.side-effect.election", request=probe)
    assert commands(check) == ["labctl ex retry --yes"]


def test_interim_leader_is_not_the_answer(box):
    play(box, "next-in-line; ex predict 5; up --nodes 5; kill 3; kill 5")
    prediction = json.loads(box.run("ex check --json").out)["results"][0]
    assert (prediction["passed"], prediction["score"]) == (False, 0)


@pytest.mark.parametrize(
    ("script", "needed"),
    [
        ("reconfig; up", "up --nodes 3 --dynamic"),
        (f"reconfig; up --dynamic; {WRITE}; add 4", "add 4,5,6"),
        (f"observers; up --nodes 4 --observers 2; {WRITE}", "do --node 5"),
        ("session-expiry; up; do --node 1 --async 'create {path} 1'", "do --node 1"),
        ("kill-leader; up --patient", "up --nodes 3"),
    ],
    ids=["option", "pieces", "server", "ephemeral", "extra option"],
)
def test_wrong_means_is_named_at_once(box, script, needed):
    assert find("blocked.means", play(box, script)[-1])["command"].startswith(
        f"labctl {needed}"
    )
    assert commands(box.run("ex check").out) == ["labctl ex retry --yes"]


@pytest.mark.parametrize("pattern", ["NodeEnded, how: killed", "VerbGiven, verb: kill"])
def test_check_can_insist_on_a_kill(box, tmp_path, pattern):
    source = library.path_of("kill-leader").read_text(encoding="utf-8")
    path = tmp_path / "kill-leader.yaml"
    path.write_text(source.replace('NodeEnded, sid: "{before}"', pattern), "utf-8")
    output = play(box, f"{path.as_posix()}; up; {WRITE}; stop 2")[-1]
    assert says(output, "blocked.means", used="stop 2")


def test_mistyped_value_is_corrected_without_a_retry(box):
    *_, warning, check = play(box, "no-majority; up; do create {path} 11; ex check")
    assert "ex retry" not in warning
    correction = commands(check)[0]
    assert " do " in correction
    box.run(correction)
    box.run("kill followers")
    assert box.run("ex check").code == 0


def test_missing_read_is_named(box):
    script = f"network-split; up --nodes 5; partition 1,3 / rest; {WRITE}; ex next; "
    check = play(box, script + "heal --all; do --node 5 get {path}; ex check")[-1]
    (read,) = commands(check)
    box.run(read)
    assert box.run("ex check").code == 0


def test_leaving_keeps_the_work_and_silences_the_exercise(box):
    play(box, f"kill-leader; ex predict 3; up; {WRITE}; ex leave")
    for line in ("down --yes", "up --nodes 5", "kill 1"):
        assert "labctl ex" not in box.run(line).out
    assert commands(box.run("ex start kill-leader").out) == ["labctl kill leader"]
    box.run("kill leader")
    assert says(box.run("ex check").out, "ex.sum.step", score=3, most=3)
    box.run("down --yes")
    resumed = box.run("ex start kill-leader").out
    assert says(resumed, "ex.step-done")
    assert commands(resumed) == []


def test_advice_after_down_sets_the_level_up_again(box):
    play(box, "next-leader")
    (advice,) = re.findall(r"labctl ex \w+", box.run("down --yes").out)
    assert box.run(advice).code == 0
    assert json.loads(box.run("status --json").out)["leader"] == 2


def test_up_leaves_a_level_whose_lab_is_gone(box):
    play(box, "next-leader; down --yes")
    assert box.run("up --nodes 4").code == 0
    box.run("ex start next-leader --yes")
    for line in library.find("next-leader").steps[0].solution:
        box.run(line)
    assert box.run("ex check").code == 0
