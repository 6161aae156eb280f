"""A student's whole session on real servers, and the teacher's grading of it."""

import json
import re
import shlex

import pytest

from labctl.classroom.exercises import library
from tests.e2e.solving import solve
from tests.support.messages import pattern_of, says, wording
from tools.harness.labs import Cli

pytestmark = pytest.mark.e2e


@pytest.mark.slow
def test_student_completes_an_exercise_and_it_is_graded(cli: Cli) -> None:
    output = cli.ok("ex", "start", "kill-leader")
    path = re.findall(r"create (/\w+) 1", output)[0]
    early_check = cli.run("ex", "check")
    assert early_check.returncode == 1
    assert not says(early_check.stdout, "ex.unreached")  # labels give answers away

    assert cli.run("ex", "predict", "the tall one").returncode == 2
    assert says(cli.ok("ex", "predict", "n1"), "ex.locked", said="n1")
    assert cli.run("ex", "predict", "3").returncode == 1  # it is locked
    assert (
        len(re.findall(pattern_of("ex.unreached"), cli.run("ex", "check").stdout)) == 4
    )
    cli.up()
    cli.ok("do", f"create {path} 1")
    cli.ok("kill", "follower:1")
    failed_check_run = cli.run("ex", "check")
    assert failed_check_run.returncode == 1
    unreached = wording("ex.unreached", title="The leader was killed")
    assert f"· {unreached}" in failed_check_run.stdout
    assert says(failed_check_run.stdout, "blocked.down.instead", nodes="n1")
    assert cli.run("ex", "next").returncode == 1
    assert says(cli.ok("ex", "hint"), "ex.hint", cost="0.25")

    cli.ok("start", "1")  # a variation: the killed node restarts first
    cli.ok("kill", "leader")
    check_output = cli.ok("ex", "check", "-v")
    assert says(check_output, "ex.said.and-was", said="n1", true="n3")
    assert (
        "with equal data the higher id wins" in check_output
    )  # the misconception's answer
    established = pattern_of("LeaderEstablished", epoch=2)
    number = re.findall(rf" e(\d+) +n3 {established}", check_output)[0]
    assert says(cli.ok("why", "--event", number), "LeaderEstablished", epoch=2)

    do_second_step(cli)
    submit_and_grade(cli)


def do_second_step(cli: Cli) -> None:
    """Continue in a new terminal, and run the commands from `ex solve`."""
    assert says(cli.ok("ex", "next"), "ex.head.step", number=2, steps=2)
    in_new_terminal = cli.ok("ex", "start", "kill-leader")
    assert says(in_new_terminal, "ex.head.step", number=2, steps=2)
    cli.ok("ex", "predict", "n1")
    for command in re.findall(r"labctl (.+)", cli.ok("ex", "solve")):
        cli.ok(*shlex.split(command))
    assert says(cli.ok("ex", "check"), "ex.after.last", id="kill-leader")


def submit_and_grade(cli: Cli) -> None:
    """Submit before and after removing the lab, and check the grade."""
    folder = cli.home / "handed-in"
    folder.mkdir()
    cli.ok("ex", "submit", "-o", str(folder), "--student", "ada")
    cli.ok("down", "--yes")
    cli.ok("ex", "submit", "-o", str(folder))  # its recording outlives the lab

    report = json.loads(cli.ok("grade", str(folder), "--format", "json"))
    (row,) = report["submissions"]
    assert (row["student"], row["refused"]) == ("ada", None)
    assert row["max_score"] - row["score"] == 2.25  # a wrong prediction and a hint
    assert [r["id"] for r in row["results"] if not r["passed"]] == ["equal/next"]
    (failed_check,) = [r for r in row["results"] if not r["passed"]]
    assert says(failed_check["rationale"], "LeaderEstablished", epoch=2)


@pytest.mark.slow
def test_brief_mode_prints_one_line_per_server_and_key_event(cli: Cli) -> None:
    story = [line for line in cli.up("--brief").splitlines() if line.startswith("  t+")]
    assert len(story) == 6  # three start, one leads, two follow
    assert sum(says(line, "NodeStarted") for line in story) == 3


def solutions() -> list[tuple[str, str]]:
    """Return every exercise and every variant of it."""
    found = []
    for path in library.files():
        variants = [variant.id for variant in library.find(path.stem).variants]
        found += [(path.stem, variant) for variant in ("", *variants)]
    return found


@pytest.mark.full(in_system=["stale-read-"])
@pytest.mark.long(in_full=["broken-ensemble-", "reconfig-", "trunc-uncommitted-"])
@pytest.mark.parametrize(("name", "variant"), solutions())
def test_reference_solution_earns_full_marks_on_real_servers(
    cli: Cli, name: str, variant: str
) -> None:
    solve(cli, name, variant)
