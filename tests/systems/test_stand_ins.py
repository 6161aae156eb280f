"""Runs other tests under wine, and without the features that macOS lacks."""

import pytest
import yaml

from tests.docker.own_engine import machine_lock
from tests.docker.slow_engine import slow_engine
from tests.docs.shell import clean_environment, run
from tools.harness.pages import ROOT

pytestmark = pytest.mark.slow


def under_wine(test):
    """These tests share one wine prefix, so each may wait for those of `--long`."""
    return pytest.mark.wine(pytest.mark.timeout(3 * 3600)(test))


def make_windows(args, **variables):
    with machine_lock("quorumlab-wine"):
        command = ["make", "windows", f"ARGS={args}"]
        return run(command, ROOT, clean_environment() | variables)


@under_wine
@pytest.mark.long(in_full=["short"])
@pytest.mark.parametrize("args", ["--short", ""], ids=["short", "whole"])
def test_lab_works_on_cpython_for_windows(args):
    assert " passed" in make_windows(args)


@under_wine
@pytest.mark.long
@pytest.mark.parametrize("part", ["1/3", "2/3", "3/3"])
def test_quick_tests_of_the_windows_workflow_pass(part):
    assert " passed" in make_windows(f"--tier quick --shard {part} tests")


@under_wine
@pytest.mark.long
@pytest.mark.parametrize("part", ["1/2", "2/2"])
def test_system_tests_of_the_windows_workflow_pass(part):
    workflow = yaml.safe_load((ROOT / ".github/workflows/systems.yml").read_bytes())
    options = workflow["jobs"]["test"]["steps"][-1]["env"]["ARGS"]
    assert " passed" in make_windows(
        f"--tier system --shard {part} tests", PYTEST_ADDOPTS=options
    )


@under_wine
@pytest.mark.full
@pytest.mark.docker
def test_lab_works_on_an_engine_behind_a_named_pipe():
    """Unlike the short run, this one also installs with pip."""
    with slow_engine() as url:
        output = make_windows("tests/systems/over_named_pipe.py", TEST_ENGINE=url)
    assert "1 passed" in output


@pytest.mark.full
@pytest.mark.long(in_full=["short"])
@pytest.mark.parametrize(
    "paths", ["tests/systems tests/e2e/test_tls.py", ""], ids=["short", "whole"]
)
def test_lab_works_without_the_features_that_macos_lacks(paths):
    command = ["make", "macos", "LANES=0", f"ARGS={paths}"]
    assert " passed" in run(command, ROOT, clean_environment())
