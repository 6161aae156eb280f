"""The make targets of earlier releases run what their replacements run."""

import sys

import pytest

from tests.docs.shell import clean_environment, run
from tools.harness.pages import ROOT

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="Windows has make.cmd")


def last_command(target):
    dry_run = ["make", "--dry-run", target, "ARGS=--help", "PYTHON=python3"]
    return run(dry_run, ROOT, clean_environment()).splitlines()[-1]


@pytest.mark.parametrize(
    ("target", "suite"),
    [
        ("bench", "compare"),
        ("bench-code", "code_check"),
        ("bench-page", "page"),
        ("bench-scale", "scale"),
        ("bench-sim", "simulated"),
        ("bench-site", "site"),
        ("bench-steps", "steps"),
        ("stalls", "stalls"),
    ],
)
def test_released_benchmark_target_runs_its_suite(target, suite):
    assert last_command(target).endswith(f"/python -m bench.{suite} --help")
    assert (ROOT / "bench" / f"{suite}.py").exists()


def test_stories_runs_the_slow_tests():
    assert " -m slow --help" in last_command("stories")
