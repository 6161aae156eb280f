"""`--break` finds functions and lines, including all that the course page names."""

import linecache
import re

import pytest

from labctl.base.errors import LabError
from labctl.base.system.server_source import short_path
from labctl.core.debugger.java_names import OUR_FUNCTIONS
from labctl.core.debugger.locations import locate
from node import rules
from tools.harness import pages

DEF_LINE = rules.vote_beats.__code__.co_firstlineno


@pytest.mark.parametrize(
    "spec",
    [
        "vote_beats",
        "node.rules.vote_beats",
        f"rules.py:{DEF_LINE}",
        f"node\\rules.py:{DEF_LINE + 1}",
        f"{rules.__file__}:{DEF_LINE}",
    ],
    ids=["name", "dotted", "def", "docstring", "absolute"],
)
def test_function_is_located_at_its_first_statement(spec):
    location = locate(f"{spec}@n3")
    assert "return (a.peer_epoch" in linecache.getline(location.path, location.line)
    assert location.sid == 3


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ("", "no function"),
        ("vote_beats@x", "no function"),
        ("_synchronize", "Leader._synchronize, Learner._synchronize"),
        ("server.py:100", "node/server.py, node/shell/server.py"),
        ("labctl/base/errors.py:40", "no file"),
        (":3", "no file"),
        ("rules.py:1", "not a statement"),
        ("rules.py:9999", "not a statement"),
    ],
)
def test_bad_location_is_refused(spec, message):
    with pytest.raises(LabError, match=message):
        locate(spec)


def test_unknown_name_lists_the_nine_rules():
    names = re.findall(r"(?m)^def (\w+)", pages.read("node/rules.py"))
    assert len(names) == 9
    with pytest.raises(LabError, match=", ".join(names)):
        locate("beats")


@pytest.mark.slow
@pytest.mark.parametrize("page", ["debugger.md", "debugger.zh.md"])
def test_functions_in_the_table_of_java_names_exist(page):
    table = pages.read(f"docs/course/{page}").partition("| Apache ZooKeeper |")[2]
    rows = [re.findall(r"`(.+?)`", row) for row in table.splitlines()[2:]]
    assert [java for java, _, _ in rows] == list(OUR_FUNCTIONS)
    for java, function, file in rows:
        module = file.removesuffix(".py").replace("/", ".")
        location = locate(f"{module}.{function}")
        assert short_path(location.path) == file
        assert locate(java) == location


def test_java_method_is_found_without_its_class():
    assert locate("lookForLeader@1") == locate("Election.handle@1")


def test_guides_in_both_languages_lead_through_the_same_files():
    def links(page, first_heading):
        sections = pages.read(page).partition(first_heading)[2].split("\n## ")[:2]
        return re.findall(r"\]\((\S+?\.py)\)", "".join(sections))

    english = links("node/README.md", "## Reading order")
    assert english == links("node/README.zh.md", "## 阅读顺序") != []


@pytest.mark.parametrize(
    ("typed", "meant"),
    [("lookForLeadr", "lookForLeader"), ("Election._finalise", "_finalize")],
)
def test_mistyped_name_gets_a_suggestion(typed, meant):
    with pytest.raises(LabError, match=f"did you mean {meant}"):
        locate(typed)
