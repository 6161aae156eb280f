"""Tests the sweep of single rules, and the scenarios that are built from its finds."""

import ast
import json
from pathlib import Path
from random import Random

import pytest

from labctl.base.i18n.text import LANGUAGES
from labctl.base.usercode.rules import BUILT_IN, StudentRules, rule_call
from labctl.base.usercode.source import CodeError, Source
from labctl.classroom.assignments.report import Status
from labctl.classroom.assignments.rules import search
from labctl.classroom.assignments.rules.built_scenarios import build_scenarios
from labctl.classroom.assignments.rules.sweep import sweep
from labctl.classroom.assignments.rules.trial import play
from labctl.classroom.assignments.show import as_text
from labctl.classroom.assignments.track import no_progress
from node import rules
from node.zxid import make_zxid
from tests.labctl.classroom.assignments.solutions import (
    CORRECT_RULES,
    EXPIRY_SIGNATURE,
    RARELY_WRONG_RULES,
    SUBTLY_WRONG_RULES,
    UNUSUAL_RULES,
    WRONG_RULES,
    rule_source,
)
from tests.mutation.edits import edits

LATE_EXPIRY = Source(rule_source(EXPIRY_SIGNATURE, "now + timeout + tick + 1"), "r.py")


def loaded(code):
    return StudentRules.load(Source(code, "rules.py"))


@pytest.fixture
def no_scenarios(monkeypatch):
    monkeypatch.setattr(search, "_plan_runs", lambda *_: [])


@pytest.mark.parametrize("name", CORRECT_RULES | UNUSUAL_RULES)
def test_safe_rule_breaks_no_requirement(name):
    assert sweep(loaded((CORRECT_RULES | UNUSUAL_RULES)[name])) == []


@pytest.mark.system(in_quick=["quorum-*"])
@pytest.mark.parametrize("name", WRONG_RULES | SUBTLY_WRONG_RULES)
def test_rule_that_fails_a_scenario_breaks_a_requirement(name):
    assert sweep(loaded((WRONG_RULES | SUBTLY_WRONG_RULES)[name]))


@pytest.mark.slow
@pytest.mark.parametrize("name", RARELY_WRONG_RULES)
def test_scenario_built_from_a_violation_harms_a_client(name):
    code, kind = RARELY_WRONG_RULES[name]
    student = loaded(code)
    harms = (play(student, s.commands).harm for s in build_scenarios(sweep(student)))
    assert next(filter(None, harms)).kind == kind


@pytest.mark.usefixtures("no_scenarios")
def test_violation_without_a_run_fails_and_names_the_input():
    report = search.check(LATE_EXPIRY, no_progress)
    assert (report.status, report.stages) == (Status.FAILED, ())
    for lang in LANGUAGES:
        shown = as_text(report, LATE_EXPIRY, lang)
        assert "session_expiry(0, 4000, 2000)" in shown
        assert "6001" in shown
    answers = json.loads(json.dumps(dict(report.answers)))
    assert search.replay(answers, no_progress).failure.kind == "broken-requirement"


def test_long_history_is_shown_around_the_followers_zxid():
    call = rule_call("sync_mode", 50, range(1, 201))
    assert call.short_text == "sync_mode(0x32, [0x1, …, 0x32, 0x33, …, 0xc8])"


def random_calls(rng):
    """Yield calls that share nothing with the sweep's own inputs."""
    voters = set(rng.sample(range(1, 20), rng.randint(1, 7)))
    servers = set(rng.sample(sorted(voters), rng.randint(1, len(voters))))
    yield "is_quorum", (servers, voters)
    on_disk = {sid: make_zxid(4, rng.randint(1, 6)) for sid in servers}
    yield "commit_point", (on_disk, voters)
    votes = [
        rules.Vote(rng.randint(1, 3), make_zxid(epoch, rng.randint(1, 3)), epoch)
        for epoch in rng.choices((5, 6), k=2)
    ]
    yield "vote_beats", votes
    own = rules.Epochs(rng.randint(20, 23), 20)
    yield "new_epoch", (own, [rng.randint(18, 25)])
    yield "may_follow", (rng.randint(18, 25), own)
    history = [make_zxid(4, 11), make_zxid(4, 12), make_zxid(6, 1), make_zxid(6, 2)]
    yield (
        "sync_mode",
        (make_zxid(rng.randint(3, 7), rng.choice((1, 5, 12, 13))), history),
    )
    yield "session_expiry", (rng.randrange(99), rng.randint(20, 99), 10)


def is_known_to_be_safe(name, args, answer):
    """Return whether an answer is ours, or one of the manual's alternatives."""
    ours = BUILT_IN[name](*args)
    if name == "new_epoch":
        return answer > args[0].accepted
    if name == "sync_mode" and answer != ours:
        return answer == "SNAP" or (answer == "TRUNC" and args[0] > args[1][0])
    if name == "session_expiry":
        return args[0] + args[1] <= answer <= sum(args)
    return answer == ours


@pytest.mark.system
def test_every_mutant_of_our_rules_is_refused_or_safe():
    tree = ast.parse(Path(rules.__file__).read_text(encoding="utf-8"))
    rng = Random(1)
    calls = [call for _ in range(200) for call in random_calls(rng)]
    refused = 0
    for edit in list(edits(tree)):
        undo = edit.apply()
        student = loaded(ast.unparse(tree))
        undo()
        student = student.without(set(student.written) - {edit.where})
        try:
            violations = sweep(student)
        except CodeError:
            violations = ["error"]
        if violations:
            refused += 1
            continue
        for name, args in calls:
            if name == edit.where:
                answer = student.answer(rule_call(name, *args))
                assert is_known_to_be_safe(name, args, answer), (edit.kind, name, args)
    assert refused >= 20  # so the mutants did reach the student's file
