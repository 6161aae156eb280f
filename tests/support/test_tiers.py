"""Tiers and shards lose no test, and run none twice."""

import os
import re
import subprocess
import sys

import pytest

from tools.harness.pages import ROOT

pytestmark = pytest.mark.slow

SUITE = """
from pytest import mark

def test_unit(): ...

@mark.e2e
@mark.smoke
def test_smoke(): ...

@mark.interop
def test_java(): ...

@mark.slow
@mark.torture
def test_kills(): ...

@mark.full(but=["a*"])
@mark.parametrize("case", ["a1", "b1"])
def test_search(case): ...
"""
QUICK = ["unit", "smoke"]
SYSTEM = ["java", "search[a1]"]
ALL = ["unit", "smoke", "java", "kills", "search[a1]", "search[b1]"]


def collect(folder, *args, suite=SUITE):
    (folder / "test_suite.py").write_text(suite)
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "tests.tiers", "--co", "-q", *args],
        cwd=folder,
        env=os.environ
        | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    )


def names(result):
    return re.findall(r"::test_(.*)", result.stdout)


@pytest.mark.parametrize(
    ("tier", "expected"), [("quick", QUICK), ("system", SYSTEM), ("full", ALL)]
)
def test_markers_choose_the_tier(tmp_path, tier, expected):
    assert names(collect(tmp_path, "--tier", tier)) == expected


def test_shards_hold_each_test_once(tmp_path):
    first, second = (names(collect(tmp_path, "--shard", f"{n}/2")) for n in (1, 2))
    assert sorted(first + second) == sorted(ALL)
    assert len(first) == len(second)


@pytest.mark.parametrize("shard", ["3", "0/2", "3/2"])
def test_invalid_shard_is_rejected(tmp_path, shard):
    result = collect(tmp_path, "--shard", shard)
    assert result.returncode == pytest.ExitCode.USAGE_ERROR
    assert f"invalid shard '{shard}'" in result.stderr


def test_renamed_case_does_not_leave_the_system_tier_unnoticed(tmp_path):
    result = collect(tmp_path, suite=SUITE.replace('"a1"', '"c1"'))
    assert result.returncode == pytest.ExitCode.INTERRUPTED
    assert "test_search has no case 'a*'" in result.stdout
