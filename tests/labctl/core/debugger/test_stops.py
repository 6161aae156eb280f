"""Where `--break` stops, and that stopping leaves no trace in the lab."""

import re

import pytest

from labctl.base.errors import INTERRUPTED, NO_MATCH, USAGE
from labctl.core.execution.sandbox import Sandbox
from node import rules
from tests.labctl.core.debugger.stops import stops
from tests.support.messages import says

pytestmark = pytest.mark.slow

CONTINUE = "c\n" * 5000
COMMANDS = (
    "up",
    "do 'create /a 1'",
    "kill 2",
    "start 2 --detail wire",
    "restart all",
    "step",
    "kill leader",
    "step",
)


@pytest.fixture
def box(monkeypatch):
    monkeypatch.setenv("LABCTL_LANG", "en")
    with Sandbox() as box:
        box.may_debug = True
        yield box


def story(output):
    return sorted(re.findall(r"t\+\d.*", output))


def test_run_with_stops_has_the_same_recording_script_and_story(box):
    plain = [box.run(f"{line} --plain") for line in COMMANDS]
    records, commands = box.records(), box.commands
    box.run("down --yes")
    for line, expected in zip(COMMANDS, plain, strict=True):
        line_with_stops = f"{line} --plain --break Peer.handle --break=is_quorum"
        result = box.run(line_with_stops, stdin="s\nn\nr\n" + CONTINUE)
        assert result.code == expected.code == 0, result.err
        assert stops(result.out) or line == "step"
        assert story(result.out) == story(expected.out)
    assert box.records() == records
    assert box.commands == commands


def test_stops_once_for_each_call_and_never_in_a_replay(box, monkeypatch):
    box.run("up")
    calls = []
    vote_beats = rules.vote_beats
    with monkeypatch.context() as patch:
        patch.setattr(rules, "vote_beats", lambda *v: calls.append(v) or vote_beats(*v))
        box.run("kill 2")
    box.run("undo")
    box.unload()
    out = box.run("kill 2 --break vote_beats", stdin=CONTINUE).out
    assert calls
    assert re.findall(r"a = (.*)\n +b = (.*)", out) == [
        (repr(a), repr(b)) for a, b in calls
    ]


def test_calls_by_the_lab_and_its_checkers_do_not_stop(box):
    box.setup.runs_checkers = True
    callers = "p [f.filename for f in __import__('traceback').extract_stack()]\nc\n"
    out = box.run("up --break is_quorum --break epoch_of", stdin=callers * 999).out
    stacks = re.findall(r"\(Pdb\) (\[.*)", out)
    assert stacks
    for stack in stacks:
        assert "scheduler.py" in stack
        assert "checkers" not in stack


def test_breakpoint_on_one_server_and_with_a_comprehension_stops_once(box):
    box.run("up")
    line = "kill 2 --break Election._start@1 --break Leader._synced_sids@1"
    assert stops(box.run(line, stdin=CONTINUE).out) == [("1", "Election._start")]
    box.run("undo")
    out = box.run("kill 2 --break _propose_epoch", stdin=CONTINUE).out
    assert stops(out) == [("3", "Leader._propose_epoch")] * 2  # alone, then with n1


@pytest.mark.parametrize("keys", ["r\nn\n", "r\n"])
def test_stepping_stays_in_the_servers_and_names_each_one(box, keys):
    box.run("up")
    out = box.run("kill 2 --break _decide@3", stdin="w\n" + keys * 60).out
    assert {sid for sid, _ in stops(out)} == {"1", "3"}
    assert set(re.findall(r"(\w+)/\S+\.py\(\d+\)", out)) == {"node"}


@pytest.mark.parametrize(
    "line",
    [
        "kill 2 --break vote_beats",
        "restart 1 --break Server.boot",  # in an asyncio task
        "load --for 1s --break commit_point",  # it handles Ctrl-C itself
        "chaos --for 3s --break Peer.handle",
    ],
)
def test_quitting_takes_the_command_back(box, line):
    box.run("up")
    before = box.records(), box.commands, box.run("status").out
    result = box.run(line, stdin="q\n")
    assert (result.code, len(stops(result.out))) == (INTERRUPTED, 1)
    assert (box.records(), box.commands, box.run("status").out) == before


def test_closure_restored_from_a_checkpoint_stops(box):
    box.run("up")
    box.checkpoint(box.folder)
    box.unload()
    out = box.run("wait 1s --break repeat@1", stdin="q\n").out
    assert "-> callback()" in out


def test_quitting_the_first_up_leaves_no_lab(box):
    assert box.run("up --break vote_beats", stdin="q\n").code == INTERRUPTED
    assert not box.folder.exists()
    assert box.run("up").code == 0


def test_breakpoint_that_is_not_reached_is_reported(box):
    box.run("up")
    assert says(
        box.run("kill 1 --break new_epoch").out, "break.not-reached", names="new_epoch"
    )


def test_refused_commands_change_nothing(box):
    box.run("up")
    for line, key, code in [
        ("status --break vote_beats", "break.no-servers", USAGE),
        ("kill 2 --json --break vote_beats", "break.no-prompt", USAGE),
        ("kill 2 --break vote_beats@7", "break.no-node", NO_MATCH),
        ("up --lab b --runtime process --break vote_beats", "break.real", USAGE),
    ]:
        result = box.run(line)
        assert (result.error.message.key, result.code) == (key, code)
    assert len(box.commands) == 1


def test_sandbox_of_a_browser_or_grader_has_no_debugger():
    with Sandbox() as box:
        assert box.run("up --break vote_beats").error.message.key == "break.no-prompt"
