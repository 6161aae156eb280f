"""`labctl up --election` on a simulated lab."""

import json
import re
import shutil
from pathlib import Path

import pytest

from labctl.base.errors import CONFLICT, DONE, TIMED_OUT, USAGE, LabError
from labctl.classroom.attempts.scripted_lab import parse_untrusted
from labctl.core.execution.sandbox import Sandbox
from node.events.events import ElectionDecided, NotificationReceived
from tests.labctl.classroom.assignments.elections import (
    EAGER,
    FOLLOWS_AT_ONCE,
    ON_BALLOT,
    WRONG,
    edited,
    line_of,
)
from tests.labctl.core.narration.reasons.test_reasons import captions
from tests.support.messages import says, wording

UP = "up --election mine.py"
ZOOKEEPERS_REASONS = (
    r"higher id|is better|wins|better vote|votes for itself|already (leads|backs)"
    r"|changed rule|back-off|zoo\.cfg|by its count|more than half"
)


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    save(EAGER)
    with Sandbox() as sandbox:
        yield sandbox


def save(source, encoding="utf-8"):
    Path("mine.py").write_text(source, encoding=encoding)


def explanations(sandbox):
    questions = ("why", "why 1", "why 3 -v", "votes", "status", "replay -v")
    answers = [sandbox.run(question).out for question in questions]
    return "\n".join([*answers, str(captions(sandbox))])


def decisions(sandbox):
    records = sandbox.records()
    return {r.node: r.event for r in records if isinstance(r.event, ElectionDecided)}


def test_decisions_are_told_without_zookeepers_reasons(sandbox):
    save(WRONG["lowest-id"][0])
    sandbox.run(UP)
    story = sandbox.run("kill 1").out
    line = line_of(EAGER, "self.lab.decide")
    assert f"had heard n3 vote for n2 (your line {line})" in story
    assert "leader n2 · epoch" in story
    assert not re.search(ZOOKEEPERS_REASONS, story + explanations(sandbox))


def test_named_servers_are_those_whose_votes_had_arrived(sandbox):
    save(WRONG["one-word"][0])
    sandbox.run(f"{UP} --nodes 5")
    received = (
        r for r in sandbox.records() if isinstance(r.event, NotificationReceived)
    )
    first = next(record.event.sender for record in received if record.node == 5)
    assert decisions(sandbox)[5].votes == (first, 5)


@pytest.mark.system
def test_lab_without_a_leader_stays_up_and_points_to_the_check(sandbox):
    save(edited("2 * count > len(self.lab.voters)", "False"))
    result = sandbox.run(UP)
    assert result.code == TIMED_OUT
    why = sandbox.run("why").out
    assert "labctl code check mine.py" in result.err
    assert "labctl code check mine.py" in why
    vote = wording(
        "election.vote", state="LOOKING", round=1, leader=3, epoch=0, zxid="0x0"
    )
    assert says(why, "election.last-received", sid=2, sender=1, vote=vote)
    assert not re.search(ZOOKEEPERS_REASONS, explanations(sandbox))
    save(EAGER)
    assert says(sandbox.run("restart all").out, "verdict.yes", have=3, voters=3)


@pytest.mark.system
def test_lost_votes_are_no_excuse_for_the_code(sandbox):
    save(WRONG["no-timer"][0])
    sandbox.run(UP)
    sandbox.run("cut 1-3 --lose NOTIFICATION --count 3 --out-of-model")
    sandbox.run("kill 2")
    assert "labctl code check mine.py" in sandbox.run("why").out
    assert wording("caption.code.lost", node=1, peer=3) in dict(captions(sandbox))


def test_only_the_named_nodes_run_the_file(sandbox):
    save(EAGER.replace("\n", "\r\n"), "utf-16")
    assert sandbox.run("up --election 1,3=mine.py").code == DONE
    how = {sid: event.how for sid, event in decisions(sandbox).items()}
    assert how == {1: "code", 2: "vote", 3: "code"}
    assert sandbox.run("up --election 1,3=mine.py").code == DONE
    assert sandbox.run(UP).code == CONFLICT


def test_edit_takes_effect_at_the_next_start_and_replays_as_it_ran(sandbox):
    sandbox.run(UP)
    save(edited("self.mine = mine", "self.mine = mine; print('edited')"))
    assert "edited" not in sandbox.run("kill 2").out
    assert re.search("n2 +prints +edited", sandbox.run("start 2").out)
    records = sandbox.records()
    save("syntax error")
    sandbox.unload()
    assert sandbox.run("wait 1s").err == ""
    assert sandbox.records()[: len(records)] == records
    assert "mine.py:1: syntax error" in sandbox.run("restart 1").err
    assert "3/3 voters" in sandbox.run("status").out
    Path("mine.py").unlink()
    assert re.search("n1 +prints +edited", sandbox.run("restart 1").out)


def test_checkpoint_restores_the_students_objects(sandbox):
    save(edited("self.round = 0", "self.round = 0; self.unpicklable = (n for n in ())"))
    sandbox.run(UP)
    sandbox.checkpoint(sandbox.folder)
    state = sandbox.states[sandbox.folder]
    with sandbox.entered():
        assert state.cache.load(state.script) is not None
    sandbox.run("kill 2")
    first = decisions(sandbox)
    sandbox.run("undo")
    sandbox.run("kill 2")
    assert decisions(sandbox) == first


def test_copied_lab_brings_no_code_and_needs_a_new_reader(sandbox):
    sandbox.run(UP)
    assert not list(sandbox.folder.rglob("*.py"))
    assert json.loads((sandbox.folder / "lab.json").read_bytes())["v"] == 4
    sandbox.unload()
    shutil.rmtree(sandbox.home / "rules")
    assert "not stored on this machine" in sandbox.run("kill 2").err
    assert sandbox.run("down --yes").code == DONE
    assert not sandbox.folder.exists()


def test_submission_cannot_make_the_grader_run_a_file():
    assert parse_untrusted(["up"]).name == "up"
    with pytest.raises(LabError):
        parse_untrusted(["up", "--election=mine.py"])


def test_exception_stops_the_server_and_names_the_line(sandbox):
    save(edited(ON_BALLOT, "print('so far'); 1 / 0"))
    result = sandbox.run("up --election 1=mine.py")
    message = f"n1 stopped at mine.py:{line_of(EAGER, ON_BALLOT)}: on_vote raised Zero"
    assert message in result.err
    assert "so far" in result.out
    assert message in sandbox.run("why").out


@pytest.mark.system
def test_decision_counts_as_a_vote(sandbox):
    save(FOLLOWS_AT_ONCE)
    command = "up --nodes 2 --election 1=mine.py"
    assert sandbox.run(command).code == DONE


def test_advice_names_the_file_with_its_folder(sandbox):
    Path("work").mkdir()
    Path("work/mine.py").write_text(edited(ON_BALLOT, "1 / 0"))
    advice = "labctl code check work/mine.py"
    assert advice in sandbox.run("up --election work/mine.py").err
    assert advice in sandbox.run("why").out


def test_votes_repeated_faster_than_a_round_trip_still_connect(sandbox):
    for command in (UP, "kill 1", "delay 1-2 300ms"):
        sandbox.run(command)
    assert "3/3 voters" in sandbox.run("start 1").out


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--observers 1", "needs plain voters"),
        ("--dynamic", "needs plain voters"),
        ("-f lab.yaml", "needs plain voters"),
        ("--bug half-is-enough", "cannot be combined"),
        ("--election absent.py", "labctl code new server-election"),
    ],
)
def test_unsupported_lab_is_refused_before_anything_starts(sandbox, options, message):
    settings = "{group.1: '1:2:3', weight.1: 2}"
    Path("lab.yaml").write_text(
        f"apiVersion: labctl/v1\nkind: Lab\nsettings: {settings}"
    )
    result = sandbox.run(f"{UP} {options}")
    assert (result.code, result.out) == (USAGE, "")
    assert message in result.err
    assert not sandbox.folder.exists()
