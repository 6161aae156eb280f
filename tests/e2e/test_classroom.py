"""A student's whole session on real servers, and the teacher's grading of it."""

import json
import re
import shlex

import pytest

from labctl.classroom.exercises import library
from tests.e2e.solving import solve
from tools.harness.labs import Cli

pytestmark = pytest.mark.e2e


@pytest.mark.slow
def test_student_completes_an_exercise_and_it_is_graded(cli: Cli) -> None:
    output = cli.ok("ex", "start", "kill-leader")
    path = re.findall(r"create (/\w+) 1", output)[0]
    early_check = cli.run("ex", "check")
    assert early_check.returncode == 1
    assert "not reached yet" not in early_check.stdout  # labels give answers away

    assert cli.run("ex", "predict", "the tall one").returncode == 2
    assert "locked in: n1" in cli.ok("ex", "predict", "n1")
    assert cli.run("ex", "predict", "3").returncode == 1  # it is locked
    assert cli.run("ex", "check").stdout.count("not reached yet") == 4
    cli.up()
    cli.ok("do", f"create {path} 1")
    cli.ok("kill", "follower:1")
    failed_check_run = cli.run("ex", "check")
    assert failed_check_run.returncode == 1
    assert "· The leader was killed (not reached yet)" in failed_check_run.stdout
    assert "stopped n1, which had to keep running" in failed_check_run.stdout
    assert cli.run("ex", "next").returncode == 1
    assert "costs 0.25" in cli.ok("ex", "hint")

    cli.ok("start", "1")  # a variation: the killed node restarts first
    cli.ok("kill", "leader")
    check_output = cli.ok("ex", "check", "-v")
    assert "You said n1, and it was n3." in check_output
    assert (
        "with equal data the higher id wins" in check_output
    )  # the misconception's answer
    number = re.findall(r" e(\d+) +n3 ▲ leads epoch 2", check_output)[0]
    assert "leads epoch 2" in cli.ok("why", "--event", number)

    do_second_step(cli)
    submit_and_grade(cli)


def do_second_step(cli: Cli) -> None:
    """Continue in a new terminal, and run the commands from `ex solve`."""
    assert "step 2 of 2" in cli.ok("ex", "next")
    assert "step 2 of 2" in cli.ok("ex", "start", "kill-leader")  # a new terminal
    cli.ok("ex", "predict", "n1")
    for command in re.findall(r"labctl (.+)", cli.ok("ex", "solve")):
        cli.ok(*shlex.split(command))
    assert "kill-leader is finished" in cli.ok("ex", "check")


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
    assert "leads epoch 2" in failed_check["rationale"]


@pytest.mark.slow
def test_brief_mode_prints_one_line_per_server_and_key_event(cli: Cli) -> None:
    story = [line for line in cli.up("--brief").splitlines() if line.startswith("  t+")]
    assert len(story) == 6  # three start, one leads, two follow
    assert sum("starts" in line for line in story) == 3


def solutions() -> list[tuple[str, str]]:
    """Return every exercise and every variant of it."""
    found = []
    for path in library.files():
        variants = [variant.id for variant in library.find(path.stem).variants]
        found += [(path.stem, variant) for variant in ("", *variants)]
    return found


@pytest.mark.full(in_system=["stale-read-", "broken-ensemble-"])
@pytest.mark.long(in_full=["reconfig-", "trunc-uncommitted-"])
@pytest.mark.parametrize(("name", "variant"), solutions())
def test_reference_solution_earns_full_marks_on_real_servers(
    cli: Cli, name: str, variant: str
) -> None:
    solve(cli, name, variant)
