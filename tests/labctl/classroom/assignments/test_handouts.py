"""Tests `labctl code` on the assignments that pytest judges."""

from pathlib import Path

import pytest

from labctl.base.errors import USAGE
from labctl.core.execution.sandbox import Sandbox


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as sandbox:
        yield sandbox


def test_assignment_is_not_written_twice_and_the_hint_names_its_sheet(sandbox):
    assert sandbox.run("code new leader-election").code == 0
    refusal = sandbox.run("code new leader-election")
    assert refusal.error.hint.key == "code.handout.exists.hint"
    assert Path(refusal.error.hint.params["sheet"]).is_file()


@pytest.mark.parametrize(
    ("name", "file", "tests"),
    [
        ("leader-election", "", "test_election.py"),
        ("leader-election", "election.py", "test_election.py"),
        ("leader-election", "Election.java", "test_election.py"),
        ("primary-backup", "store.py", "test_store.py"),
    ],
)
def test_check_of_an_assignment_gives_its_pytest_command(sandbox, name, file, tests):
    sandbox.run(f"code new {name}")
    refusal = sandbox.run(f"code check {name}/{file}")
    assert refusal.code == USAGE
    params = refusal.error.hint.params
    assert params["command"].startswith(f"pytest {tests} --zk-program ")
    assert Path(params["folder"], tests).is_file()


def test_recipe_is_checked_beside_its_authors_own_tests(sandbox):
    sandbox.run("code new election")
    without_tests = sandbox.run("code check election.py")
    Path("test_election.py").write_text("def test_mine(): ...")
    assert sandbox.run("code check election.py").code == without_tests.code != USAGE
