"""`labctl code check` of a student's Zab, and its grading."""

import json
from pathlib import Path

import pytest
import yaml

from labctl.base.console.console import Console
from labctl.base.i18n.text import CATALOG, LANGUAGES, text
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.check import check, track_of
from labctl.classroom.assignments.replication.harm import harmful_run
from labctl.classroom.assignments.replication.lesson import explain_mistake
from labctl.classroom.assignments.replication.scenarios import (
    HARMFUL_RUNS,
    SCENARIOS,
    STAGES,
)
from labctl.classroom.assignments.replication.term_checker import TermChecker
from labctl.classroom.assignments.replication.track import TRACK
from labctl.classroom.assignments.replication.trial import RUNS
from labctl.classroom.assignments.report import Status
from labctl.classroom.assignments.staged.scenario import scenario
from labctl.classroom.assignments.track import no_progress
from labctl.classroom.grader.code_process import run_in_process
from labctl.classroom.grader.grading import grade
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.assignments.elections import line_of
from tests.labctl.classroom.assignments.replications import (
    FOLDER,
    RIGHT,
    UNFINISHED,
    WRONG,
    ZAB,
    edited,
)
from tests.support.messages import says, wording

FILE = "server_replication.py"
BY_NAME = {item.name: item for item in SCENARIOS}
MISTAKES = {
    kind: (Source(edited(*pairs), FILE), BY_NAME[name])
    for name, kinds in yaml.safe_load((FOLDER / "mistakes.yaml").read_bytes()).items()
    for kind, pairs in kinds.items()
}
ON_REPORT = "self.reported[sid] = accepted_epoch"


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as sandbox:
        yield sandbox


@pytest.fixture
def two_runs(monkeypatch, request):
    """Leave one run in each of the first two stages."""
    request.getfixturevalue("no_random_runs")
    runs = (BY_NAME["two of two"], BY_NAME["one write after another"])
    monkeypatch.setattr(
        "labctl.classroom.assignments.replication.scenarios.SCENARIOS", runs
    )


def check_command(sandbox, source):
    Path(FILE).write_text(source, encoding="utf-8")
    return sandbox.run(f"code check {FILE}")


@pytest.mark.full
@pytest.mark.parametrize("name", RIGHT)
def test_right_file_passes_every_stage(name):
    report = check(Source(RIGHT[name], FILE))
    assert (report.failure, report.stages) == (None, STAGES)


@pytest.mark.system
@pytest.mark.usefixtures("no_random_runs")
def test_right_file_passes_the_fixed_runs():
    assert check(Source(RIGHT["always-snap"], FILE)).stages == STAGES


@pytest.mark.full
@pytest.mark.parametrize("count", UNFINISHED)
def test_stage_passes_before_the_next_is_written(count):
    assert check(Source(UNFINISHED[count], FILE)).stages == STAGES[:count]


@pytest.mark.full
@pytest.mark.parametrize("name", WRONG)
def test_wrong_file_fails_at_the_stage_of_its_mistake(name):
    source, stage, kind, harm = WRONG[name]
    report = check(Source(source, FILE))
    assert (len(report.stages) + 1, report.failure.kind) == (stage, kind)
    if harm:
        assert says(text(report.failure.note, "en"), f"guarantee.{harm}", path="/a")
    else:
        assert report.failure.note is None


def test_every_kind_of_mistake_is_planted():
    keys = (key.split(".") for key in CATALOG if key.startswith("replication.broken."))
    assert {parts[2] for parts in keys} == {*MISTAKES, "error"}


@pytest.mark.system
@pytest.mark.parametrize("kind", MISTAKES)
def test_planted_mistake_is_named_with_a_line_and_a_hint(kind):
    source, run = MISTAKES[kind]
    failure = explain_mistake(source, RUNS.play(source, run).violation)
    assert failure.kind == kind
    assert "lab." in source.line(failure.line) or "def on_" in source.line(failure.line)
    for lang in LANGUAGES:
        assert text(failure.summary, lang)
        assert text(failure.hint, lang)


def test_follower_that_forgets_a_trunc_acknowledges_too_early_under_java():
    source = edited("truncate(zxid)\n        self.durable = zxid", "truncate(zxid)")
    run = RUNS.play(Source(source, FILE), BY_NAME["it joins a Java leader"])
    assert run.violation.kind == "history-not-durable"


@pytest.mark.full(in_system=["history-not-durable"])
@pytest.mark.parametrize("kind", HARMFUL_RUNS)
def test_harmful_run_loses_a_write_only_with_its_mistake(kind):
    source, failed = MISTAKES[kind]
    trial = harmful_run(source, failed, kind).trial
    assert trial.harm.kind in ("lost", "lost-readable")
    same_run = failed._replace(commands=trial.commands)
    assert RUNS.play(Source(ZAB, FILE), same_run).trial.harm is None


@pytest.mark.system
def test_lost_write_fails_a_run_even_if_no_property_notices(monkeypatch):
    monkeypatch.setattr(TermChecker, "check", lambda _self, _call: None)
    run = scenario(STAGES[1], "power cut", HARMFUL_RUNS["ack-early"][0])
    assert RUNS.play(MISTAKES["ack-early"][0], run).trial.harm.kind == "lost"


@pytest.mark.system
@pytest.mark.usefixtures("two_runs")
def test_failure_shows_property_line_and_harm_and_is_kept_as_a_lab(sandbox):
    source = WRONG["ack-before-fsync"].source
    result = check_command(sandbox, source)
    assert result.code == 1
    line = line_of(source, '"ACK", txn.zxid')
    stage = wording(
        "code.stage", number=1, name=wording("replication.stage.shake-hands")
    )
    assert f"✓ {stage}" in result.out
    assert says(result.out, "replication.broken.ack-early", sid=1, zxid="0x100000001")
    assert f"{FILE}:{line}" in result.out
    assert says(result.out, "replication.mistake", line='lab.send("ACK", 0x100000001)')
    assert says(result.out, "guarantee.lost", path="/a")
    assert ("crash", "1") in [entry.args for entry in sandbox.commands]
    assert says(sandbox.run("why").out, "guarantee.lost", path="/a")


@pytest.mark.system
@pytest.mark.usefixtures("two_runs")
@pytest.mark.parametrize("lang", LANGUAGES)
def test_starter_file_stops_at_the_first_unwritten_method(sandbox, lang):
    sandbox.run(f"code new server-replication --lang {lang}")
    result = json.loads(sandbox.run(f"code check {FILE} --json").out)
    line = line_of(TRACK.starter(lang), "def on_followerinfo")
    assert (result["stages"], result["failure"]["line"]) == ([], line)


@pytest.mark.system(in_quick=["exception"])
@pytest.mark.usefixtures("two_runs")
@pytest.mark.parametrize(
    ("code", "key", "detail"),
    [
        pytest.param(
            "{}[sid]", "code.raised", "on_followerinfo raised KeyError", id="exception"
        ),
        ("while True: self.lab.me", "code.endless", ""),
        ('self.lab.send(sid, "HELLO")', "code.raised", "kind must be one of"),
        (
            "import node.rules as r; r.is_quorum({1}, {1})",
            "code.borrowed",
            "node.rules.is_quorum",
        ),
        (
            "import node.broadcast.leader as ours; ours.Leader(None, None, None)",
            "code.borrowed",
            "node.broadcast.leader.Leader",
        ),
    ],
)
def test_broken_or_borrowed_code_is_reported_at_its_line(code, key, detail):
    report = check(Source(edited(ON_REPORT, code), FILE))
    assert (report.status, report.stages) == (Status.ERROR, ())
    assert says(text(report.failure.summary, "en"), key)
    assert detail in text(report.failure.summary, "en")
    assert report.failure.line == line_of(ZAB, ON_REPORT)


@pytest.mark.system
@pytest.mark.usefixtures("two_runs")
def test_endless_exchange_of_messages_is_reported_at_one_of_its_methods():
    source = edited(
        "self.commit()",
        'self.commit(); self.lab.send(sid, "COMMIT", self.lab.applied_zxid)',
        "while self.uncommitted",
        'self.lab.send("ACK", self.durable)\n        while self.uncommitted',
    )
    report = check(Source(source, FILE))
    assert report.status is Status.ERROR
    assert says(text(report.failure.summary, "en"), "code.restless")
    lines = (line_of(source, "def on_ack("), line_of(source, "def on_commit("))
    assert report.failure.line in lines


@pytest.mark.system
@pytest.mark.usefixtures("two_runs")
def test_report_shows_what_the_failing_call_printed():
    source = edited(ON_REPORT, "print('from', sid); 1 / 0")
    assert check(Source(source, FILE)).failure.printed == ("from 1",)


def test_helper_names_do_not_change_the_assignment():
    assert track_of(Source(ZAB.replace("epoch_of", "is_quorum"), FILE)) is TRACK
    recipe = "class Leader: ...\ndef elect(zk, name, lead): ..."
    assert track_of(Source(recipe, FILE)).name == "election"


@pytest.mark.system
@pytest.mark.usefixtures("two_runs")
def test_grader_scores_a_stage_without_running_the_file(sandbox, tmp_path):
    witness = tmp_path / "ran"
    source = edited(ON_REPORT, f"{ON_REPORT}; print(sid)", source=UNFINISHED[1])
    sandbox.run("ex start write-zab --student Ann")
    check_command(sandbox, f"{source}\nopen({str(witness)!r}, 'w').close()")
    sandbox.run("ex submit -o ann.sub.gz")
    witness.unlink()
    assert grade(Path("ann.sub.gz"), Console("en")).score == 4
    assert not witness.exists()


@pytest.mark.full
def test_file_that_fails_only_beside_java_gets_all_points(sandbox):
    sandbox.run("ex start write-zab --student Ann")
    assert check_command(sandbox, WRONG["one-ack-per-fsync"].source).code == 1
    sandbox.run("ex submit -o ann.sub.gz")
    assert grade(Path("ann.sub.gz"), Console("en"), run_code=run_in_process).score == 20


@pytest.mark.parametrize(
    "actions", [None, [], [[]], [["serve", 1]], [["apply", [5, None]]], [["truncate"]]]
)
def test_forged_answers_pass_no_stage(actions):
    answers = {name: {"results": [actions], "calls": [0] * 99} for name in BY_NAME}
    assert TRACK.replay(answers, no_progress).stages == ()
