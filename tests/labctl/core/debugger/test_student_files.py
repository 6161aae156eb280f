"""`--break` and `breakpoint()` stop in a student's own file, and never in its check."""

import re
from pathlib import Path

import pytest

from labctl.base.errors import ASKED_FALSE, DONE, INTERRUPTED, USAGE, LabError
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.check import TRACKS, check
from labctl.core.debugger.locations import display_path, locate_all
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.assignments.elections import EAGER
from tests.labctl.core.debugger.stops import stops, stops_with_output
from tests.support.messages import says
from tests.support.student_zab import ZAB

UP = "up --replication mine.py"
WRITE = "do 'create /a 1'"
ON_ACK = "if sid in self.on_disk:"  # its first line
LINE = ZAB[: ZAB.index(ON_ACK)].count("\n") + 1
CONTINUE = "c\n" * 500
RULES = "def vote_beats(a, b):\n    return a[::-1] > b[::-1]\n"


@pytest.fixture
def box(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LABCTL_LANG", "en")
    save(ZAB)
    with Sandbox() as box:
        box.may_debug = True
        yield box


def save(source):
    Path("mine.py").write_text(source, encoding="utf-8")


def places(spec, text=ZAB, filename="mine.py"):
    locations = locate_all(spec, [Source(text, filename)])
    return [(display_path(location.path), location.line) for location in locations]


@pytest.mark.parametrize(
    "spec",
    ["on_ack", "Leader.on_ack", f"mine.py:{LINE}", f"homework/mine.py:{LINE - 1}"],
)
def test_a_method_is_located_at_its_first_statement(spec):
    assert places(spec) == [("mine.py", LINE)]


def test_a_students_names_hide_ours_unless_ours_are_spelled_out():
    assert places("rules.py:2", RULES, "rules.py") == [("rules.py", 2)]
    assert places("node/rules.py:68", RULES, "rules.py")[0][0] == "node/rules.py"
    assert [file for file, _ in places("on_logged")] == ["mine.py"] * 2
    with pytest.raises(LabError, match="did you mean on_ackleader"):
        places("on_ack_leader")


@pytest.mark.full
def test_a_stop_shows_the_source_and_variables_and_quitting_takes_it_back(box):
    box.run(UP)
    before = box.records()
    keys = "ll\np self.followers\nprint('sid is', sid)\nq\n"
    result = box.run(f"{WRITE} --break on_ack", stdin=keys)
    assert stops(result.out) == [("2", "Leader.on_ack")]
    assert f"> mine.py({LINE})on_ack()\n-> {ON_ACK}" in result.out
    for shown in ("self.on_disk[sid] = zxid", "(Pdb) {1, 3}", "sid is 2"):
        assert shown in result.out
    assert (result.code, box.records()) == (INTERRUPTED, before)


@pytest.mark.full
@pytest.mark.parametrize("keys", ["s\n", "n\n", "r\n", "u\nn\n"])
def test_steps_stay_in_the_file_and_leave_no_trace(box, keys):
    box.run(UP)
    box.run(WRITE)
    expected = box.records()
    box.run("undo")
    out = box.run(f"{WRITE} --break on_request", stdin=keys * 80 + CONTINUE).out
    assert set(re.findall(r"(\S+\.py)\(\d+\)", out)) == {"mine.py"}
    assert {sid for sid, _ in stops(out)} == {"1", "2", "3"}
    assert box.records() == expected


@pytest.mark.full
def test_each_server_shows_the_version_that_it_runs(box):
    box.run(UP)
    save("# a new first line\n" + ZAB)
    box.run("restart 1")
    box.unload()
    out = box.run(f"{WRITE} --break on_commit", stdin=CONTINUE).out
    found = {
        (sid, *re.search(r"(?s)mine\.py\((\d+)\).*?-> (.*?)\n", shown).groups())
        for (sid, _), shown in stops_with_output(out)
    }
    (_, new_line, new_text), (_, old_line, old_text) = sorted(found)
    assert (int(new_line), new_text) == (int(old_line) + 1, old_text)


@pytest.mark.full
@pytest.mark.parametrize(
    ("option", "source", "name"),
    [
        ("--election 1=", EAGER, "Election.on_vote"),
        (
            "--replication ",
            TRACKS["server-replication"].starter("en"),
            "on_followerinfo",
        ),
        ("--rules ", RULES, "vote_beats"),
    ],
    ids=["election", "empty-method", "rules"],
)
def test_up_stops_in_the_file_that_it_is_given(box, option, source, name):
    save(source)
    result = box.run(f"up {option}mine.py --break {name}", stdin="q\n")
    assert (result.code, "> mine.py(" in result.out) == (INTERRUPTED, True)
    save("def (")
    result = box.run(f"up {option}mine.py --break {name}")
    assert (result.code, "mine.py:1" in result.err) == (USAGE, True)


@pytest.mark.full
def test_a_rule_stops_as_often_as_ours_would(box):
    def stops_of(up):
        box.run(up)
        out = box.run("restart all --break vote_beats", stdin=CONTINUE).out
        box.run("down --yes")
        return stops(out)

    save(RULES)
    assert stops_of("up --rules mine.py") == stops_of("up") != []


@pytest.mark.full
@pytest.mark.parametrize("call", ["breakpoint()", "import pdb; pdb.set_trace()"])
def test_the_check_passes_a_breakpoint_and_the_kept_lab_stops_there(box, call):
    save(ZAB.replace(ON_ACK, f"{call}\n        if False:"))
    result = box.run("code check mine.py")
    assert result.code == ASKED_FALSE
    assert says(result.out, "replication.broken.never-committed")
    assert box.run("undo").code == DONE
    result = box.run(WRITE, stdin="q\n")
    assert f"> mine.py({LINE + 1})on_ack()" in result.out


@pytest.mark.full
@pytest.mark.parametrize("call", ["breakpoint()", "import pdb; pdb.set_trace()"])
@pytest.mark.parametrize("track", ["rules", "counter", "server-election"])
def test_a_breakpoint_changes_no_verdict(track, call):
    """The browser and the grader call the check outside any command."""
    starter = TRACKS[track].starter("en")
    first_lines = r"(?m)^( +)(return a\.leader|data, stat|self\.round = 1)"
    edited, count = re.subn(first_lines, rf"\1{call}; \2", starter)
    before, after = (check(Source(text, "mine.py")) for text in (starter, edited))
    assert (count, after.failure.summary) == (1, before.failure.summary)
