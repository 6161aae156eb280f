"""`labctl code check` of a student's election, and its grading."""

import json
import re
from contextlib import closing
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.i18n.text import LANGUAGES, Text, text
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.check import check, track_of
from labctl.classroom.assignments.election.properties import decision_in, violation_in
from labctl.classroom.assignments.election.scenarios import SCENARIOS, STAGES
from labctl.classroom.assignments.election.track import CHECK, TRACK
from labctl.classroom.assignments.election.trial import RUNS
from labctl.classroom.assignments.report import Status
from labctl.classroom.assignments.staged.runs import RecordingLabs
from labctl.classroom.assignments.staged.tape import Recorder
from labctl.classroom.assignments.track import no_progress
from labctl.classroom.grader.code_process import run_in_process
from labctl.classroom.grader.grading import grade
from labctl.core.execution.sandbox import Sandbox
from labctl.site import code as code_screen
from node.events.events import ElectionStarted
from tests.labctl.classroom.assignments.elections import (
    EAGER,
    ON_BALLOT,
    RARELY_WRONG,
    RIGHT,
    WRONG,
    edited,
    line_of,
)
from tests.support.messages import pattern_of, says, wording

FILE = "server_election.py"


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as sandbox:
        yield sandbox


def check_command(sandbox, source):
    Path(FILE).write_text(source, encoding="utf-8")
    return sandbox.run(f"code check {FILE}")


@pytest.mark.full
@pytest.mark.parametrize("name", RIGHT)
def test_right_election_passes_every_stage(name):
    report = check(Source(RIGHT[name], FILE))
    assert (report.failure, report.status) == (None, Status.PASSED)
    assert report.stages == STAGES


@pytest.mark.system
@pytest.mark.usefixtures("no_random_runs")
def test_right_election_passes_the_fixed_runs():
    assert check(Source(RIGHT["no-wait"], FILE)).stages == STAGES


@pytest.mark.system
@pytest.mark.usefixtures("no_random_runs")
def test_command_suggested_after_a_pass_finds_the_file(sandbox, monkeypatch):
    monkeypatch.setattr(
        "labctl.classroom.assignments.election.scenarios.SCENARIOS", SCENARIOS[:1]
    )
    path = Path("class", FILE)
    path.parent.mkdir()
    path.write_text(EAGER, encoding="utf-8")
    output = sandbox.run(["code", "check", str(path)]).out
    assert f"labctl up --election {path} " in output.splitlines()[-1]


@pytest.mark.full(
    in_system=["half", "only-zxids", "silent-after", "old-ballots", "made-up-votes"]
)
@pytest.mark.parametrize("name", WRONG)
def test_wrong_election_fails_at_the_stage_of_its_mistake(name):
    source, stage, kind = WRONG[name]
    report = check(Source(source, FILE))
    assert (STAGES[len(report.stages)], report.failure.kind) == (stage, kind)
    assert report.failure.line > 0


@pytest.mark.system
@pytest.mark.parametrize("name", RARELY_WRONG)
def test_rare_run_still_catches_the_mistake_that_it_was_added_for(name):
    design, old, new, kind = RARELY_WRONG[name]
    (scenario,) = (scenario for scenario in SCENARIOS if scenario.name == name)
    source = Source(RIGHT[design].replace(old, new), FILE)
    assert RUNS.play(source, scenario).trial.harm.kind == kind


@pytest.mark.system
def test_paused_leader_is_not_said_to_serve():
    scenario = SCENARIOS[-1]._replace(nodes="")
    scenario = scenario.with_commands(["up", "kill 2", "start 2", "pause 3"])
    source = Source(WRONG["minimal-no-timer"][0], FILE)
    assert RUNS.play(source, scenario).trial.harm.kind == "no-leader"


@pytest.mark.system
def test_heartbeats_are_not_blamed_for_a_zookeeper_that_never_asks_again():
    scenario = SCENARIOS[-1]._replace(nodes="1")
    scenario = scenario.with_commands(["up --nodes 5", "pause 3"])
    trial = RUNS.play(Source(RIGHT["heartbeats"], FILE), scenario).trial
    assert (trial.harm, trial.commands[2:4]) == (None, ("wait 60s", "restart 5"))
    liar = RIGHT["heartbeats"].replace(
        "self.arm()  #", "self.arm(); self.vote = self.mine  #"
    )
    assert RUNS.play(Source(liar, FILE), scenario).trial.harm.kind == "left-out"


@pytest.mark.system
def test_older_vote_is_a_mistake():
    source = Source(WRONG["only-ids"][0], FILE)
    (scenario,) = (item for item in SCENARIOS if item.name == "a newer epoch")
    assert RUNS.play(source, scenario).trial.harm.kind == "older-vote"


@pytest.mark.full
@pytest.mark.parametrize(
    ("name", "hint"),
    [
        ("heartbeats-decides-silently", "futile"),
        ("heartbeats-joins-if-better", "join"),
        ("no-rounds", "rounds"),
        ("minimal-hearsay", "dead"),
        ("no-timer", "lost"),
    ],
)
def test_hint_for_an_outage_follows_the_votes(name, hint):
    failure = check(Source(WRONG[name][0], FILE)).failure
    assert failure.hint.key == f"election.hint.{hint}"


@pytest.mark.system
def test_run_on_a_shared_lab_has_the_steps_and_the_tape_of_one_on_its_own():
    source = Source(EAGER, FILE)
    scenarios = [item for item in SCENARIOS[2:7] if item.commands[0] == "up"]
    assert len(scenarios) > 2
    with closing(RecordingLabs(RUNS, source, scenarios)) as labs:
        for scenario in scenarios:
            recorder = Recorder(RUNS.load)
            alone = RUNS.play(source, scenario, recorder)
            assert labs.play(scenario) == (alone, recorder.tape)


@pytest.mark.full(in_system=["a newer epoch"])
@pytest.mark.parametrize(
    "scenario", CHECK.scenarios(), ids=lambda scenario: scenario.name
)
def test_built_in_election_keeps_the_properties(sandbox, scenario):
    for command in RUNS.play(Source(EAGER, FILE), scenario).trial.commands:
        sandbox.run(command, mute=True)
    elections, latest = [], {}
    for record in sandbox.records():
        if isinstance(record.event, ElectionStarted):
            latest[record.node] = []
            elections.append(latest[record.node])
        latest.get(record.node, []).append(record)
    assert any(map(decision_in, elections))
    assert not any(map(violation_in, elections))


@pytest.mark.system
@pytest.mark.usefixtures("no_random_runs")
def test_failure_shows_property_line_and_votes_and_is_kept_as_a_lab(sandbox):
    source = WRONG["only-ids"][0]
    result = check_command(sandbox, source)
    assert result.code == 1
    for mark, number, name in (("✓", 2, "arrive-late"), ("·", 4, "lose-votes")):
        stage = wording(
            "code.stage", number=number, name=Text(f"election.stage.{name}")
        )
        assert f"{mark} {stage}" in result.out
    failed = pattern_of(
        "code.stage.failed",
        number=3,
        name=Text("election.stage.elect-again"),
        adds=Text("election.stage.elect-again.adds"),
    )
    assert re.search(f"✗ {failed}", result.out)
    assert says(result.out, "election.broken.older-vote", sid=1, new_leader=2)
    assert f"{FILE}:{line_of(source, 'self.lab.send')}" in result.out
    assert says(result.out, "election.yours", sid=1)
    assert says(result.out, "election.start-state", epoch=2)
    vote = wording(
        "election.vote", state="LOOKING", round=1, leader=2, epoch=1, zxid="0x0"
    )
    assert says(result.out, "election.received", nodes="n2", vote=vote)
    assert says(result.out, "election.zab.vote")
    commands = [" ".join(entry.args) for entry in sandbox.commands[1:]]
    assert commands == ["kill 2", "kill 3", "start 2"]
    assert "Follower is ahead of the leader" in sandbox.run("why").out


@pytest.mark.system
@pytest.mark.parametrize("lang", LANGUAGES)
def test_starter_file_elects_nobody(sandbox, lang):
    sandbox.run(f"code new server-election --lang {lang}")
    result = json.loads(sandbox.run(f"code check {FILE} --json").out)
    assert (result["stages"], result["failure"]["kind"]) == ([], "no-majority")
    assert says(sandbox.run("status").out, "verdict.no")


@pytest.mark.system(in_quick=["exception"])
@pytest.mark.parametrize(
    ("code", "key", "detail"),
    [
        pytest.param(
            "{}[sender]", "code.raised", "on_vote raised KeyError", id="exception"
        ),
        ("while True: self.lab.me", "code.endless", ""),
        ("raise SystemExit", "code.raised", "SystemExit"),
        ("import time", "code.import", "time"),
        ("self.lab.send(9, 1, vote)", "code.raised", "to must be one of (1, 2), not 9"),
        ("self.lab.send(sender, 2**70, vote)", "code.raised", "round must be an int"),
        (
            "self.lab.decide(vote.leader)",
            "code.raised",
            "vote must be `mine` or a received vote",
        ),
        ("self.lab.decide(vote); self.lab.decide(vote)", "code.decided-twice", ""),
        (
            "[self.lab.set_timer(str(n), 9) for n in range(999)]",
            "code.timer-flood",
            "100",
        ),
    ],
)
def test_broken_code_is_reported_at_its_line(code, key, detail):
    failure = check(Source(edited(ON_BALLOT, code), FILE)).failure
    assert says(text(failure.summary, "en"), key)
    assert detail in text(failure.summary, "en")
    assert failure.line == line_of(EAGER, ON_BALLOT)


def test_timer_in_seconds_instead_of_milliseconds_is_a_flood():
    failure = check(Source(EAGER.replace("400", "1"), FILE)).failure
    assert failure.kind == "vote-flood"
    assert "milliseconds" in text(failure.hint, "en")


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("class Election", "class MyElection", "no class named Election"),
        ("def on_timer", "def on_timers", "needs the method on_timer(self, name)"),
        ("def on_vote", "def receive", "needs the method on_vote("),
        ("on_start(self, mine)", "on_start(self)", "on_start(self, mine)"),
    ],
)
def test_class_that_the_lab_cannot_call_is_refused(old, new, message):
    assert message in text(check(Source(edited(old, new), FILE)).failure.summary, "en")


def test_helper_names_do_not_change_the_assignment():
    assert track_of(Source(EAGER.replace("rank", "vote_beats"), FILE)) is TRACK
    recipe = "class Election: ...\ndef elect(zk, name, lead): ..."
    assert track_of(Source(recipe, FILE)).name == "election"


@pytest.mark.system
def test_grader_runs_the_file_only_with_run_code(sandbox, tmp_path):
    witness = tmp_path / "ran"
    source = WRONG["one-word"][0].replace(ON_BALLOT, "print(vote)")
    sandbox.run("ex start write-election --student Ann")
    check_command(sandbox, f"{source}\nopen({str(witness)!r}, 'w').close()")
    sandbox.run("ex submit -o ann.sub.gz")
    witness.unlink()
    for run_code in (None, run_in_process):
        assert grade(Path("ann.sub.gz"), Console("en"), run_code=run_code).score == 6
        assert witness.exists() == bool(run_code)


@pytest.mark.parametrize(
    "tape",
    [
        None,
        {"results": [[["send", 2, "1", [1, 0, 0]]]], "calls": [0] * 99},
        {"results": [[["decide", [2, 0, 0]]], []], "calls": [0, 0, *[1] * 99]},
    ],
)
def test_forged_answers_pass_no_stage(tape):
    answers = {scenario.name: tape for scenario in SCENARIOS}
    assert TRACK.replay(answers, no_progress).stages == ()


def test_browser_gets_the_open_stage_in_both_languages(sandbox):
    request = {"action": "check", "track": TRACK.name, "source": TRACK.starter("en")}
    shown = json.loads(json.dumps(code_screen.answer(request, sandbox)))["lesson"]
    ((english, chinese),) = shown["stages"]
    assert english.startswith("stage 1 of 5, Agree: the first majority")
    assert chinese.startswith("第 1 关")
    assert shown["stageCount"] == {"passed": 0, "all": 5}
