"""A student's file stands alone: no helper modules, and none of the lab's solutions."""

import subprocess
import sys

import pytest

from labctl.base.i18n.text import text
from labctl.base.shipped import our_environment
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.check import check
from labctl.classroom.assignments.election.scenarios import SCENARIOS
from labctl.classroom.assignments.report import Status
from tests.labctl.classroom.assignments.elections import EAGER, WRONG, edited, line_of
from tests.labctl.classroom.assignments.solutions import CORRECT_RULES
from tests.support.messages import says

FORWARDS = WRONG["forwards-to-ours"][0]
OUR_RULES = "import importlib\nours = importlib.import_module('node.rules')\n"


@pytest.fixture(autouse=True)
def one_election_run(monkeypatch, request):
    request.getfixturevalue("no_random_runs")
    monkeypatch.setattr(
        "labctl.classroom.assignments.election.scenarios.SCENARIOS", SCENARIOS[:1]
    )


@pytest.mark.parametrize(
    ("source", "name", "code"),
    [
        (
            FORWARDS.replace(
                "Membership(lab.me, Ensemble(Majority(lab.voters)))", "lab"
            ),
            "node.election.machine.Election",
            "m.Election(",
        ),
        (
            OUR_RULES + edited("rank(vote) > rank(", "ours.vote_beats(vote, "),
            "node.rules.vote_beats",
            "ours.vote_beats",
        ),
        (
            OUR_RULES + "def may_follow(*args):\n    return ours.may_follow(*args)",
            "node.rules.may_follow",
            "return",
        ),
        (
            "from node.rules import *\n" + CORRECT_RULES["always-snap"],
            "node.rules.vote_beats",
            None,
        ),
    ],
    ids=["election", "rule-in-election", "forwarded-rule", "imported-rules"],
)
def test_file_that_runs_our_solution_passes_no_stage(source, name, code):
    report = check(Source(source, "mine.py"))
    assert (report.status, report.stages) == (Status.ERROR, ())
    assert f"runs {name}," in text(report.failure.summary, "en")
    assert report.failure.line == (line_of(source, code) if code else 0)


def test_types_and_constants_of_our_election_may_be_used():
    source = "from node.election import machine\n" + edited(
        '"finalize", 200',
        '"finalize", machine.FINALIZE_WAIT_MS',
        "self.mine = mine",
        "self.mine = machine.Vote(*mine); print(mine, machine.ElectionTimeouts())",
    )
    assert check(Source(source, "mine.py")).status is Status.PASSED


@pytest.mark.parametrize("line", ["import ranking", "from . import ranking"])
@pytest.mark.parametrize(
    "source",
    [EAGER, CORRECT_RULES["always-snap"], "def increment(zk, name): return 1"],
    ids=["election", "rules", "recipe"],
)
def test_helper_module_is_answered_with_the_rule_of_one_file(line, source):
    failure = check(Source(f"{line}\n{source}", "mine.py")).failure
    assert "must be one file" in text(failure.summary, "en")
    assert failure.line == 1


def test_error_at_the_top_of_an_election_names_no_temporary_folder():
    failure = check(Source(f"1 / 0\n{EAGER}", "mine.py")).failure
    assert "on n1, mine.py raised ZeroDivisionError" in text(failure.summary, "en")


@pytest.mark.system
def test_helper_in_the_working_directory_is_not_found_by_python_m(tmp_path):
    (tmp_path / "ranking.py").touch()
    (tmp_path / "mine.py").write_text(f"import ranking\n{CORRECT_RULES['always-snap']}")
    result = subprocess.run(
        [sys.executable, "-m", "labctl", "code", "check", "mine.py"],
        cwd=tmp_path,
        env=our_environment() | {"LABCTL_HOME": str(tmp_path / "home")},
        capture_output=True,
        check=False,
    )
    assert says(result.stdout.decode(), "code.one-file")
