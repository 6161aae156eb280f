"""Tests of the mutation testing tool itself."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.mutation import report
from tests.mutation.__main__ import MUTANT_COUNTS, TESTS_BY_PACKAGE, package_of
from tests.mutation.mutants import (
    ROOT,
    Mutant,
    mutants_of_file,
    mutants_of_package,
    sample,
)
from tests.mutation.plugin import Outcome

SAMPLE_SOURCE = '''"""A thing."""

from typing import NamedTuple

BASE = 2
MOST = 5


class Limits(NamedTuple):
    most: int = MOST


def count(numbers):
    """Return how many are above the base, and how many there are."""
    found = [0, len(numbers)]
    for number in numbers:
        if number < 0 and not number == -1:
            continue
        if number > BASE:
            found[0] += 1
    unused = max(found)
    return found


def steps(wanted):
    at = 0
    while at < wanted:
        at += 1
    return at
'''
TEST_SOURCE = """from thing import BASE, Limits, count, steps

def test_count():
    assert count([1, 2, 3, 4]) == [2, 4]
    assert BASE == 2
    assert Limits().most == 5

def test_steps():
    assert steps(3) == 3
"""
RUN_SCRIPT = """
import json, sys
from pathlib import Path
import pytest
from tests.mutation import plugin
from tests.mutation.plugin import Outcome
from tests.mutation.mutants import apply_mutant, mutants_of_file
plugin.CPU_LIMIT_SLACK_S = 0.3
mutants = mutants_of_file(Path("thing.py"))
source = Path("thing.py").read_text()
it = plugin.MutantRunner(
    mutants, lambda m: ["test_thing.py"], lambda m: apply_mutant(m.file, source, m.edit)
)
code = pytest.main(
    ["-q", "-s", "-p", "no:cacheprovider", "--rootdir=.", "test_thing.py"], plugins=[it]
)
fates = {o.mutant.key: [o.fate, o.killed_by] for o in it.outcomes}
Path("fates.json").write_text(json.dumps([int(code), len(mutants), fates]))
"""


def run(folder: Path, test: str) -> tuple[int, int, dict[str, list[str]]]:
    """Run every mutant of the sample module against a test, in a pytest process."""
    (folder / "thing.py").write_text(SAMPLE_SOURCE)
    (folder / "test_thing.py").write_text(test)
    process = subprocess.run(
        [sys.executable, "-c", RUN_SCRIPT], cwd=folder, capture_output=True, text=True,
        env={"PYTHONPATH": f"{ROOT}:{folder}", "PATH": ""}, check=False,
    )  # fmt: skip
    results_path = folder / "fates.json"
    assert results_path.exists(), process.stdout + process.stderr
    code, count, outcomes = json.loads(results_path.read_text())
    return code, count, outcomes


@pytest.mark.slow
def test_tested_mutants_are_killed_and_untested_ones_survive(tmp_path: Path):
    code, count, outcomes = run(tmp_path, TEST_SOURCE)
    assert code == 0
    assert len(outcomes) == count

    def outcome_of(change: str) -> str:
        return outcomes[f"thing.py {change}"][0]

    assert outcome_of("count: number > BASE → number >= BASE") == "killed"
    assert outcome_of("constant: BASE = 2 → BASE = 1") == "killed"
    assert outcome_of("constant: MOST = 5 → MOST = 6") == "killed", "a default"
    assert outcome_of("count: found[0] += 1 → pass") == "killed"
    assert outcome_of("count: continue → break") == "survived", "no number is negative"
    assert outcome_of("count: unused = max(found) → unused = min(found)") == "survived"
    assert outcome_of("steps: at += 1 → pass") == "endless"
    outcome = outcomes["thing.py steps: at += 1 → at += 2"]
    assert outcome == ["killed", "test_thing.py::test_steps"]


@pytest.mark.system
def test_mutation_run_aborts_if_the_tests_already_fail(tmp_path: Path):
    code, _, outcomes = run(
        tmp_path, TEST_SOURCE + "\ndef test_wrong():\n    assert False\n"
    )
    assert code != 0
    assert outcomes == {}


def test_every_mutation_kind_is_generated(tmp_path: Path):
    path = tmp_path / "thing.py"
    path.write_text(SAMPLE_SOURCE)
    kinds = {mutant.kind for mutant in mutants_of_file(path)}
    assert kinds >= {
        "comparison", "and/or", "number", "dropped statement", "dropped element",
        "jump", "extreme", "negated condition", "operator",
    }  # fmt: skip
    assert not [m for m in mutants_of_file(path) if m.before == m.after]


@pytest.mark.system(in_quick=["broadcast"])
@pytest.mark.parametrize("package", MUTANT_COUNTS)
def test_mutant_sample_is_reproducible_and_keys_are_unique(
    package: str,
):
    assert sample(package, 7, 50) == sample(package, 7, 50)
    assert sample(package, 7, 50) != sample(package, 8, 50)
    all_mutants = mutants_of_package(package)
    assert (
        len({mutant.key for mutant in all_mutants})
        == len(all_mutants)
        >= MUTANT_COUNTS[package]
    )
    for path in TESTS_BY_PACKAGE[package]:
        assert (ROOT / path).exists(), path


def test_mutation_report_combines_results_with_manual_reviews(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    mutants: list[Mutant] = sample("election", 7, 3)
    outcomes = [
        Outcome(mutant, fate)
        for mutant, fate in zip(
            mutants, ("killed", "survived", "survived"), strict=True
        )
    ]
    monkeypatch.setattr(report, "HERE", tmp_path)
    monkeypatch.setattr(report, "REPORT_PATH", tmp_path / "mutation.md")
    messages = {"equivalent": {mutants[1].key: "it makes no difference"}}
    (tmp_path / "verdicts.yml").write_text(json.dumps(messages))
    monkeypatch.setattr(report, "load_verdicts", report.load_verdicts.__wrapped__)
    report.save_run("election", 7, outcomes)
    assert not report.write(), "one of two is less than the bar"
    page = (tmp_path / "mutation.md").read_text()
    assert "| `election` | 7 |" in page
    assert "50.0 %" in page
    assert "equivalent: it makes no difference" in page
    assert f"{mutants[2].file}:{mutants[2].line}" in page
    assert "not judged yet" in page


@pytest.mark.system(in_quick=["broadcast"])
@pytest.mark.parametrize("package", MUTANT_COUNTS)
def test_every_mutated_file_belongs_to_its_package(package):
    one_of_each_file = {mutant.file: mutant for mutant in mutants_of_package(package)}
    assert {package_of(mutant) for mutant in one_of_each_file.values()} == {package}


def test_every_manual_review_refers_to_an_existing_mutant():
    keys = {
        mutant.key
        for package in MUTANT_COUNTS
        for mutant in mutants_of_package(package)
    }
    assert {verdict for verdict, _ in report.load_verdicts().values()} <= set(
        report.VERDICT_LABELS
    )
    assert not report.load_verdicts().keys() - keys, "the code has changed: judge again"
