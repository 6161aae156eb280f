"""Code asks what a runtime can do, and compares its name only to choose one."""

import ast

import pytest

from labctl.config.capabilities import RUNTIMES
from tests.style.test_tidy import ROOT, tree

pytestmark = pytest.mark.slow

# The top-level functions and classes that choose a runtime, or check the user's choice.
CHOOSERS = {
    "classroom/exercises/exercise.py: Exercise",
    "commands/lifecycle.py: up",
    "operations/runtime_choice.py: may_use_processes",
    "runtimes/registry.py: make_runtime",
    "runtimes/registry.py: place",
    "testing/lab.py: ZooKeeperLab",
}
# Here "sim" is a command, and "process" is a kind of resource.
OTHER_SUBJECTS = {"args[0]", "resource.kind"}


def names_a_runtime(node):
    match node:
        case ast.Constant(value):
            return value in RUNTIMES
        case ast.Name(name) | ast.Attribute(attr=name):
            return name.isupper() and name.lower() in RUNTIMES
        case ast.Tuple(items) | ast.List(items) | ast.Set(items):
            return any(map(names_a_runtime, items))
    return False


def is_name_comparison(node):
    match node:
        case ast.Compare(left, _, others) if any(map(names_a_runtime, [left, *others])):
            return ast.unparse(left) not in OTHER_SUBJECTS
        case ast.MatchValue(value):
            return names_a_runtime(value)
    return False


def test_runtime_names_are_compared_only_where_a_runtime_is_chosen():
    found = set()
    for path in (ROOT / "labctl").rglob("*.py"):
        file = path.relative_to(ROOT / "labctl").as_posix()
        for statement in tree(path).body:
            if any(map(is_name_comparison, ast.walk(statement))):
                found.add(f"{file}: {getattr(statement, 'name', statement.lineno)}")
    assert found == CHOOSERS, "ask `has` in labctl/config/capabilities.py instead"


@pytest.mark.parametrize(
    "code",
    [
        'lab.runtime.name == "docker"',
        'name not in ("auto", "swarm")',
        "plans.COMPOSE != topology.runtime",
        'match runtime:\n case "sim": pass',
    ],
)
def test_each_form_of_comparison_is_found(code):
    assert any(map(is_name_comparison, ast.walk(ast.parse(code))))
