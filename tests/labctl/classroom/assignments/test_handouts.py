"""Tests `labctl code` on the assignments that pytest judges."""

import ast
import re
from pathlib import Path

import pytest

from labctl.base.errors import USAGE
from labctl.classroom.assignments.handouts import (
    HANDOUTS,
    chinese_phrases,
    handout_files,
)
from labctl.core.execution.sandbox import Sandbox

COMMENT = re.compile(r"(?:#|//|/\*\*) (.*)")
# Two words in a row. A command line, such as `ls /store`, is no prose.
PROSE = re.compile(r"(?<!`)\b[A-Za-z][a-z]*,? [a-z]+\b")
COMMAND = re.compile(r"\s*(labctl|pytest|javac) ")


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
        ("distributed-lock", "lock.py", "test_lock.py"),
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


def strings_of(tree):
    constants = (node for node in ast.walk(tree) if isinstance(node, ast.Constant))
    return [node for node in constants if isinstance(node.value, str)]


def code_of(file, source):
    """Return a file without its comments, and without any prose in its strings."""
    if not file.endswith(".py"):
        return COMMENT.sub("", source)
    tree = ast.parse(source)
    for node in ast.walk(tree):
        if isinstance(node, ast.JoinedStr):
            node.values = [it for it in node.values if not isinstance(it, ast.Constant)]
    for node in strings_of(tree):
        if PROSE.search(node.value) or not node.value.isascii():
            node.value = ""
    return ast.dump(tree)


@pytest.mark.parametrize("name", HANDOUTS)
def test_chinese_assignment_has_the_same_code_and_no_english(sandbox, name):
    assert sandbox.run(f"code new {name} --lang zh").code == 0
    english = handout_files(name, "en")
    del english["README.md"]
    assert Path(name, "README.md").read_text(encoding="utf-8").startswith("# 作业")
    for file, original in english.items():
        source = Path(name, file).read_text(encoding="utf-8")
        assert code_of(file, source) == code_of(file, original)
        comments = [it for it in COMMENT.findall(source) if not COMMAND.match(it)]
        assert [it for it in comments if it.isascii()] == []
        strings = strings_of(ast.parse(source)) if file.endswith(".py") else []
        lines = [line for node in strings for line in node.value.splitlines()]
        texts = [it for it in (*comments, *lines) if not COMMAND.match(it)]
        assert [it for it in texts if PROSE.search(it)] == []


def test_each_chinese_phrase_is_used():
    files = [it for name in HANDOUTS for it in handout_files(name, "zh").values()]
    everything = "".join(files)
    assert [it for it in chinese_phrases().values() if it not in everything] == []
