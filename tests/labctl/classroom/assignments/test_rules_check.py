"""Tests `labctl code` on the rules assignment."""

import json
import re
from contextlib import closing
from functools import cache
from pathlib import Path

import pytest

from labctl.base.errors import BUG, LabError
from labctl.base.i18n.text import LANGUAGES, text
from labctl.base.system import parallel
from labctl.base.usercode.rules import StudentRules
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.check import TRACKS, check, check_spelling
from labctl.classroom.assignments.report import Status
from labctl.classroom.assignments.rules import shrink
from labctl.classroom.assignments.rules.lesson import command_meaning
from labctl.classroom.assignments.rules.scenarios import FIXED_SCENARIOS
from labctl.classroom.assignments.rules.search import replay
from labctl.classroom.assignments.rules.trial import Trial, TrialLabs, TrialStep, play
from labctl.classroom.assignments.show import as_text
from labctl.classroom.assignments.track import no_progress
from labctl.classroom.exercises import library
from labctl.core.execution.sandbox import Sandbox
from node import rules
from simulator.monitor.verdict import Verdict
from tests.labctl.classroom.assignments.solutions import (
    CORRECT_RULES,
    EPOCH_SIGNATURE,
    FOLLOW_SIGNATURE,
    QUORUM_SIGNATURE,
    SUBTLY_WRONG_RULES,
    UNUSUAL_RULES,
    VOTE_SIGNATURE,
    WRONG_RULES,
    rule_source,
)
from tests.support.messages import pattern_of, says, wording


def checked(code):
    return check(Source(code, "rules.py"))


@cache
def checked_mistake(name):
    return checked((WRONG_RULES | SUBTLY_WRONG_RULES)[name])


@pytest.mark.slow
def test_starter_rules_lose_a_write_and_the_failing_lab_stays_available(
    tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as sandbox:
        assert sandbox.run("code new rules").code == 0
        assert sandbox.run("code new rules").error.message.key == "code.exists"
        result = sandbox.run("code check rules.py")
        assert result.code == 1
        assert says(result.out, "guarantee.lost", path="/a")
        elected = pattern_of("rules.step.leader", epoch=2)
        assert re.search(
            f"{elected}; {pattern_of('rules.step.gone', path='/a')}", result.out
        )
        assert "rules.py:17" in result.out
        assert says(result.out, "rules.call.in-step", step=5)
        assert "vote_beats(" in result.out
        assert says(
            sandbox.run("why --lab other").err, "run.other-labs", first="default"
        )
        nothing_removed = sandbox.run("down --yes --lab other").out
        assert says(nothing_removed, "down.other-labs", names="default")
        Path("rules.py").unlink()  # the lab has its own copy
        assert sandbox.run("undo").code == 0
        assert says(sandbox.run("start 3").out, "guarantee.lost", path="/a")
        assert says(sandbox.run("down --yes").out, "down.done", lab="default")


@pytest.mark.slow
def test_step_that_writes_the_lost_znode_names_the_server_without_it():
    source = Source(WRONG_RULES["quorum-half"], "rules.py")
    shown = as_text(checked_mistake("quorum-half"), source, "en").splitlines()
    (write,) = (line for line in shown if '"create /a 1"' in line)
    lacked = wording("rules.step.lacked", nodes="n3", path="/a")
    assert write.endswith(f"# {wording('rules.step.written')}; {lacked}")


@pytest.mark.parametrize(
    ("code", "marked", "expected"),
    [
        ("if a:\n\tb\n\tif c:\n\t\td\n\te", 4, {2: "b", 3: "if c:", 4: "    d"}),
        ('a\ndef f():\n  """Doc."""\n  b\n\nc', 2, {2: "def f():", 4: "  b"}),
        ("a\r\n\r\ndef f(:\r\n", 3, {1: "a", 3: "def f(:"}),
        ("a", 7, {}),
    ],
)
def test_excerpt_has_the_lines_before_or_the_body_of_a_function(code, marked, expected):
    assert Source(code, "student.py").excerpt(marked) == expected


def test_failure_marks_the_line_and_shows_the_code_as_it_is():
    source = Source("a = '**[red]`'\nb = '\x1b[2J' +\n", "student.py")
    shown = as_text(check(source), source, "en")
    assert "  1 │ a = '**[red]`'" in shown
    assert "→ 2 │ b = ' [2J' +" in shown


def test_report_that_is_kept_for_feedback_is_in_its_language():
    source = Source("a +", "student.py")
    assert "语法错误" in as_text(check(source), source, "zh")


@pytest.mark.parametrize(
    ("code", "line", "message"),
    [
        (f"def {VOTE_SIGNATURE}:\n    while True: pass", 2, "still running"),
        (
            f"def {VOTE_SIGNATURE}:\n    a.leader > b.leader",
            1,
            "is a `return` missing?",
        ),
        (rule_source(QUORUM_SIGNATURE, "sorted(servers)[2]"), 2, "raised IndexError"),
        (rule_source(EPOCH_SIGNATURE, "1.5"), 1, "returned 1.5"),
        (rule_source("is_quorum(servers)", "True"), 1, "raised TypeError"),
        (rule_source("vote_beat(a, b)", "True"), 1, "did you mean vote_beats?"),
        (
            rule_source(EPOCH_SIGNATURE, "1.5")
            + rule_source("vote_beat(a, b)", "True"),
            3,
            "mean vote_beats?",
        ),
    ],
)
def test_a_broken_rule_is_reported_with_its_line(code, line, message):
    report = checked(code)
    assert report.status is Status.ERROR
    assert message in text(report.failure.summary, "en")
    assert report.failure.line == line


def test_incomplete_recorded_answers_are_refused():
    with pytest.raises(ValueError, match="no answer to is_quorum"):
        replay({"is_quorum({9}, {9})": True}, no_progress)


@pytest.mark.full(
    in_system=["vote-id-only", "quorum-half", "sync-never-trunc", "ack-before-fsync"]
)
@pytest.mark.long(
    in_full=[
        "vote-*",
        "sync-never-*",
        "epoch-before-history",
        "commit-first-disk",
        "session-in-ticks",
    ]
)
@pytest.mark.parametrize("name", WRONG_RULES | SUBTLY_WRONG_RULES)
def test_typical_rules_mistake_fails_both_the_check_and_its_replay(name):
    report = checked_mistake(name)
    assert report.status is Status.FAILED
    answers = json.loads(json.dumps(dict(report.answers)))
    assert replay(answers, no_progress).failure.kind == report.failure.kind


@pytest.mark.full(in_system=["reference"])
@pytest.mark.long(in_full=["casting-vote"])
@pytest.mark.parametrize("name", CORRECT_RULES | UNUSUAL_RULES)
def test_a_correct_solution_passes(name):
    assert checked((CORRECT_RULES | UNUSUAL_RULES)[name]).status is Status.PASSED


@pytest.mark.parametrize(
    "body",
    [
        f"def {VOTE_SIGNATURE}:\n    print('hi')",
        f"def {VOTE_SIGNATURE}:\n    print('hi')\n    1 / 0",
        "def increment(zk, name):\n    print('hi')\n    zk.set('/counter', '1')",
    ],
)
def test_printed_text_is_shown_with_an_error(body):
    source = Source(body, "student.py")
    shown = as_text(check(source), source, "en")
    assert "printed hi" in " ".join(shown.split())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "hint"),
    [
        ("vote-id-only", "rules.hint.vote_beats"),
        ("vote-no-tie-break", "rules.hint.vote_beats.tie"),
        ("vote-or-equal", "rules.hint.vote_beats.same"),
        ("vote-no-epoch", "rules.hint.vote_beats.epoch"),
    ],
)
def test_each_vote_comparison_mistake_gets_its_own_hint(name, hint):
    assert checked_mistake(name).failure.hint.key == hint


@pytest.mark.parametrize(
    "code",
    [
        rule_source("has_quorum(a, b)", "True")
        + rule_source(FOLLOW_SIGNATURE, "has_quorum(1, 2)"),
        rule_source("vote_beats2(a, b)", "True") + rule_source(VOTE_SIGNATURE, "True"),
        rule_source("vote_key(a)", "1") + rule_source(FOLLOW_SIGNATURE, "True"),
    ],
    ids=["used", "beside-the-rule", "another-name"],
)
def test_a_helper_function_is_not_taken_for_a_misspelled_rule(code):
    check_spelling(Source(code, "rules.py"), TRACKS["rules"])


@pytest.mark.parametrize("lang", LANGUAGES)
def test_the_starter_lists_its_functions_in_the_order_of_the_exercise(lang):
    steps = library.find("write-rules").steps
    stages = [check.form["code"]["stage"] for step in steps for check in step.checks]
    assert list(Source(TRACKS["rules"].starter(lang), "").functions()) == stages


@pytest.mark.slow
def test_slow_rule_is_not_blamed_while_a_fault_keeps_any_rule_from_serving():
    code = "def new_epoch(own, reported): return own.accepted + 1"
    commands = ["up", "hold 3->* --from NEWLEADER", "kill leader", "crash leader"]
    commands += ["start down", "heal --all", 'do "create /a"']
    trial = play(StudentRules.load(Source(code, "rules.py")), commands)
    assert "wait 2m" in trial.commands
    assert (trial.harm, trial.played[-1].succeeded) == (None, True)


def test_every_scenario_command_with_an_option_has_an_explanation():
    for scenario in FIXED_SCENARIOS:
        for command in scenario.commands:
            is_plain_write = command.startswith("do ") and "--async" not in command
            if " --" in command and not is_plain_write and not command.startswith("up"):
                assert text(command_meaning(command), "en")


def test_a_misspelled_file_name_suggests_the_file_beside_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("lock.py").touch()
    with Sandbox() as sandbox:
        assert "did you mean lock.py?" in sandbox.run("code check lok.py").err
        assert "code new" in sandbox.run("code check election.py").err


@pytest.mark.long
def test_wrong_newleader_steps_are_found_even_if_sync_mode_is_always_snap(
    tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    wrong = rule_source("newleader_steps()", "['fsync', 'write', 'save_epoch', 'ack']")
    code = CORRECT_RULES["always-snap"] + wrong
    report = checked(code)
    assert (report.status, report.stages) == (Status.FAILED, ())
    assert replay(dict(report.answers), no_progress).status is Status.FAILED
    Path("rules.py").write_text(code, encoding="utf-8")
    with Sandbox() as sandbox:
        assert says(
            sandbox.run("code check rules.py").out, "rules.replaced", names="sync_mode"
        )
        assert sandbox.run("undo").code == 0
        assert says(sandbox.run(report.failure.commands[-1]).out, "guarantee.lost")


def test_shrinking_skips_a_candidate_run_that_raises_lab_error(monkeypatch):
    def fail(_labs, _student, _commands):
        raise LabError.of("as-is", BUG, text="broken")

    monkeypatch.setattr(shrink.TrialLabs, "play", fail)
    step = TrialStep("up", succeeded=True, leaders=(), asked=())
    trial = Trial((step, step), Verdict("lost", ()))
    assert shrink.shrink(None, trial) is trial


@pytest.mark.system
def test_trial_on_a_rewound_lab_plays_as_on_a_new_one():
    student = StudentRules.load(Source(TRACKS["rules"].starter("en"), "rules.py"))
    first = ("up", 'do "create /a 1"', "kill {A}", "start {A}")
    second = ("up", "kill {C}", 'do "create /a 1"', "kill {A}", "start {C}")
    with closing(TrialLabs()) as labs:
        trials = [labs.play(student, commands) for commands in (first, second, first)]
    assert trials == [play(student, commands) for commands in (first, second, first)]
    assert trials[1].harm.kind == "lost"


@pytest.mark.full(in_system=["starter"])
@pytest.mark.long
@pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning")
@pytest.mark.parametrize("track_file", ["starter", "reference"])
def test_report_is_the_same_for_any_number_of_cores(track_file, monkeypatch):
    code = TRACKS["rules"].starter("en")
    if track_file == "reference":
        code = Path(rules.__file__).read_text(encoding="utf-8")
    reports = []
    for cores in (1, 3):
        monkeypatch.setattr(parallel, "worker_count", lambda cores=cores: cores)
        reports.append(checked(code))
    assert reports[0] == reports[1]
    assert list(reports[0].answers) == list(reports[1].answers)


def test_answers_that_contradict_earlier_ones_are_not_adopted():
    student = StudentRules.recorded({"is_quorum({1}, {1})": True})
    contradiction = {"is_quorum({1}, {1})": False, "is_quorum({2}, {2})": True}
    assert not student.adopt(contradiction, {})
    assert student.answers == {"is_quorum({1}, {1})": True}
