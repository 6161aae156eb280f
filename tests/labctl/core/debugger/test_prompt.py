"""What pdb's prompt accepts, and how it shows a write."""

import re

import pytest

from labctl.core.debugger.bookkeeping import REPORTING
from labctl.core.debugger.describe import show
from labctl.core.debugger.locations import locate
from labctl.core.execution.sandbox import Sandbox
from node.broadcast import effects as do
from tests.labctl.core.debugger.stops import stops
from tools.harness import pages

CONTINUE = "c\n" * 200


@pytest.fixture
def box(monkeypatch):
    monkeypatch.setenv("LABCTL_LANG", "en")
    with Sandbox() as box:
        box.may_debug = True
        box.run("up")
        yield box


@pytest.mark.system(in_quick=["new_epoch"])
@pytest.mark.parametrize(
    "place",
    [
        "new_epoch",
        "vote_beats@1",
        "_propose_epoch",  # it begins with a comprehension
        "getEpochToPropose",
        "rules.py:{line}@3",
    ],
)
def test_prompt_and_option_stop_at_the_same_calls(box, place):
    place = place.format(line=locate("may_follow").line - 9)
    expected = stops(box.run(f"kill 2 --break {place}", stdin=CONTINUE).out)
    box.run("undo")
    typed = f"b {place}\ndisable 1\n{CONTINUE}"
    _first, *found = stops(box.run("kill 2 --break _end_role", stdin=typed).out)
    assert found == expected != []


@pytest.mark.system(in_quick=["b self._finalize-expected0"])
@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("b self._finalize", ["1", "3"]),
        ("b self._finalize, self.sid == 3", ["3"]),
        ("b {line}@3", ["3"]),
        ("tbreak _finalize", ["1"]),
    ],
)
def test_prompt_keeps_the_forms_of_pdb(box, command, expected):
    command = command.format(line=locate("_finalize").line)
    typed = f"{command}\n{CONTINUE}"
    _first, *found = stops(box.run("kill 2 --break Election._start@1", stdin=typed).out)
    assert found == [(sid, "Election._finalize") for sid in expected]


@pytest.mark.parametrize(
    ("command", "message"),
    [("b beats", "no function 'beats'"), ("b new_epoch, own ==", "SyntaxError")],
)
def test_bad_breakpoint_is_refused_and_the_prompt_goes_on(box, command, message):
    result = box.run("kill 2 --break _decide@1", stdin=f"{command}\n{CONTINUE}")
    assert message in result.out + result.err
    assert (result.code, len(stops(result.out))) == (0, 1)


def step_through_a_write(box):
    typed = "s\n" * 2600 + "q\n"
    return box.run("do 'create /b 2' --break Service._request", stdin=typed).out


@pytest.mark.slow
def test_stepping_through_a_write_shows_the_protocol_and_no_packed_transaction(box):
    out = step_through_a_write(box)
    places = re.findall(r"> node/(\S+)\.py\(\d+\)(\w+)", out)
    path = ["_request", "_forward", "prepare", "propose", "_log", "_complete_write"]
    functions = list(dict.fromkeys(function for _, function in places))
    assert [function for function in functions if function in path] == path
    files = {file for file, _ in places}
    skipped = ("wire/", "faults/", "wording/", "shell/eventlog", "admin/", "measures")
    assert not [file for file in files if file.startswith(skipped)]
    returned = re.findall(r"> node/(?:broadcast/|peer|requests|server)\S*->(.*)", out)
    assert returned
    assert not [value for value in returned if "\\x" in value]
    assert "prepare()-><" in out


def test_breakpoint_in_skipped_code_stops_and_can_be_stepped(box):
    out = box.run("kill 2 --break EventLog.write", stdin="s\n" * 60 + "q\n").out
    assert "node/events/events.py" in out


def test_skipped_names_exist():
    for prefix in REPORTING:
        module, class_name, function = re.fullmatch(
            r"([a-z_.]+)\.(?:([A-Z]\w+)\.)?(\w*)", prefix
        ).groups()
        source = pages.read(f"{module.replace('.', '/')}.py")
        assert f"def {function}" in source
        assert class_name is None or re.search(rf"class {class_name}\b", source)


def test_long_list_is_cut_except_for_p():
    effects = [do.CloseLink(link) for link in range(100)]
    assert show("effects", effects).splitlines()[-2:] == ["    …", "]"]
    assert "CloseLink(link=99)," in show("effects", effects, in_full=True)
