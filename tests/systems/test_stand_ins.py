"""Runs other tests under wine, and without the features that macOS lacks."""

import pytest

from tests.docker.own_engine import machine_lock
from tests.docs.shell import clean_environment, run
from tools.harness.pages import ROOT

pytestmark = pytest.mark.slow


@pytest.mark.wine
@pytest.mark.full(but=["short"])
@pytest.mark.parametrize("args", ["--short", ""], ids=["short", "whole"])
def test_lab_works_on_cpython_for_windows(args):
    with machine_lock("quorumlab-wine"):  # both cases use one wine prefix
        output = run(["make", "windows", f"ARGS={args}"], ROOT, clean_environment())
    assert " passed" in output


@pytest.mark.full(but=["short"])
@pytest.mark.parametrize(
    "paths", ["tests/systems tests/e2e/test_tls.py", ""], ids=["short", "whole"]
)
def test_lab_works_without_the_features_that_macos_lacks(paths):
    command = ["make", "macos", "LANES=0", f"ARGS={paths}"]
    assert " passed" in run(command, ROOT, clean_environment())
