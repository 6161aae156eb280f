"""Our pytest plugins: tiers, shards, seeds and shared fixtures."""

import os
import re
import shlex
import subprocess
import sys

import pytest
import yaml

from tests.tiers import SYSTEM_MARKERS
from tools.harness.pages import ROOT

pytestmark = pytest.mark.slow

SUITE = """
from pytest import mark
from tests.support.seeds import fresh_seeds

def test_unit(): ...

@mark.e2e
@mark.smoke
def test_smoke(): ...

@mark.interop
def test_java(): ...

@mark.slow
@mark.torture
def test_kills(): ...

@mark.system(in_quick=["en"])
@mark.parametrize("lang", ["en", "zh"])
def test_page(lang): ...

@mark.full(in_system=["a*"])
@mark.long(in_full=["b*"])
@mark.parametrize("case", ["a1", "b1", "c1", *fresh_seeds(1)])
def test_search(case): ...
"""
QUICK = ["unit", "smoke", "page[en]"]
SYSTEM = ["java", "page[zh]", "search[a1]"]
ALL = [*QUICK, *SYSTEM, "kills", "search[b1]"]
LONG = ["search[c1]", "search[fresh0]"]

SEARCH_THAT_FAILS = """
from pytest import mark
from tests.support.seeds import fresh_seeds

@mark.parametrize("seed", fresh_seeds(2))
def test_search(seed):
    assert seed % 2, f"drew {seed}"
"""
SHARED_LAB = """
from pytest import fixture

@fixture(scope="module")
def lab():
    return []

@fixture
def checked_lab(lab):
    yield lab
    assert "fault" not in lab

def test_first(lab):
    lab.append("write")

def test_shares_it_and_fails(lab):
    lab.append("fault")
    assert lab == ["fault"]

def test_after_a_failure(lab):
    assert lab == []

def test_fails_in_teardown(checked_lab):
    checked_lab.append("fault")

def test_after_a_failed_teardown(lab):
    assert lab == []
"""
PLUGINS = "tests.tiers,tests.support.seeds,tests.support.shared_fixtures"


def run_pytest(folder, suite, *args, **variables):
    (folder / "test_suite.py").write_text(suite)
    environment = dict(os.environ)
    environment.pop("QUORUMLAB_SEED", None)
    environment |= {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_PLUGINS": PLUGINS}
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-q", *args],
        cwd=folder,
        env=environment | {"PYTHONPATH": str(ROOT), **variables},
        capture_output=True,
        text=True,
        check=False,
    )


def collect(folder, *args, suite=SUITE):
    return run_pytest(folder, suite, "--co", "--disable-warnings", *args)


def names(result):
    return re.findall(r"::test_(.*)", result.stdout)


@pytest.mark.parametrize(
    ("tier", "expected"), [("quick", QUICK), ("system", SYSTEM), ("full", ALL)]
)
def test_markers_choose_the_tier(tmp_path, tier, expected):
    assert sorted(names(collect(tmp_path, "--tier", tier))) == sorted(expected)


def test_long_option_adds_the_searches(tmp_path):
    assert sorted(names(collect(tmp_path, "--long"))) == sorted(ALL + LONG)


def test_fresh_seed_differs_between_runs_and_its_failure_can_be_replayed(tmp_path):
    def failure(*args, **variables):
        output = run_pytest(tmp_path, SEARCH_THAT_FAILS, *args, **variables).stdout
        replay = re.search(r"QUORUMLAB_SEED=(\d+) python -m pytest (.*)", output)
        return re.search(r"drew \d+", output)[0], replay[1], shlex.split(replay[2])

    drawn, seed, args = failure("--long")
    assert failure("--long")[1] != seed
    assert failure(*args, QUORUMLAB_SEED=seed)[0] == drawn


def test_failed_test_does_not_pass_on_its_shared_fixtures(tmp_path):
    failed = names(run_pytest(tmp_path, SHARED_LAB, "--tb=no"))
    assert [line.split()[0] for line in failed] == [
        "shares_it_and_fails",
        "fails_in_teardown",
    ]


def test_shards_hold_each_test_once(tmp_path):
    first, second = (names(collect(tmp_path, "--shard", f"{n}/2")) for n in (1, 2))
    assert sorted(first + second) == sorted(ALL)
    assert len(first) == len(second)


def test_markers_choose_the_part(tmp_path):
    def part(name):
        return names(collect(tmp_path, "--tier", "system", "--part", name))

    assert part("java") == ["java"]
    assert part("python") == ["page[zh]", "search[a1]"]


def pytest_options(make_args):
    environment = {"PATH": os.environ["PATH"]}  # without the variables of our own make
    command = ["make", "--dry-run", *make_args.split()]
    plan = subprocess.check_output(command, cwd=ROOT, env=environment, text=True)
    (options,) = re.findall(r"--dist worksteal (.*)", plan)
    return options.split()


def test_jobs_of_the_workflow_run_each_test_once(tmp_path):
    suite = SUITE
    for marker in sorted(SYSTEM_MARKERS):
        suite += f"@mark.slow\n@mark.{marker}\ndef test_{marker}(): ...\n"
    workflow = yaml.safe_load((ROOT / ".github/workflows/tests.yml").read_bytes())
    selected = []
    for job in workflow["jobs"]["part"]["strategy"]["matrix"]["args"]:
        selected += names(collect(tmp_path, *pytest_options(job), suite=suite))
    assert sorted(selected) == sorted([*QUICK, *SYSTEM, *SYSTEM_MARKERS])


@pytest.mark.parametrize("shard", ["3", "0/2", "3/2"])
def test_invalid_shard_is_rejected(tmp_path, shard):
    result = collect(tmp_path, "--shard", shard)
    assert result.returncode == pytest.ExitCode.USAGE_ERROR
    assert f"invalid shard '{shard}'" in result.stderr


def test_renamed_case_does_not_leave_the_system_tier_unnoticed(tmp_path):
    result = collect(tmp_path, suite=SUITE.replace('"a1"', '"c1"'))
    assert result.returncode == pytest.ExitCode.INTERRUPTED
    assert "test_search has no case 'a*'" in result.stdout


def test_keyword_of_another_marker_is_rejected(tmp_path):
    result = collect(tmp_path, suite=SUITE.replace("in_system", "in_quick"))
    assert result.returncode == pytest.ExitCode.INTERRUPTED
    assert "mark.full takes only in_system=[...]" in result.stdout
