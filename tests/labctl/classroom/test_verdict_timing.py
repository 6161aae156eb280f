"""A prediction is marked once its event has happened, and no verdict goes unseen."""

import json
import shutil

import pytest

from labctl.classroom.exercises import library
from labctl.core.execution.sandbox import Sandbox
from labctl.site.card import card
from tests.labctl.classroom.students import commands, mark_of

# Both answers are written in the file. The first is right, the second a misconception.
PREDICTIONS = ("ex predict nothing", "ex predict yes")


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox(seed=1) as sandbox:
        yield sandbox


@pytest.fixture(params=["no-majority", "no-majority.yaml"], ids=["bundled", "own"])
def listed(request, sandbox, tmp_path):
    """Start the exercise and predict; return the step's commands."""
    shutil.copy(library.path_of("no-majority"), tmp_path)
    sandbox.run(f"ex start {request.param}")
    return commands(run(sandbox, *PREDICTIONS))


def run(sandbox, *lines):
    return [sandbox.run(line).out for line in lines][-1]


def card_of(sandbox):
    with sandbox.entered():
        return card("en")


def reply(lang="en"):
    exercise = library.find("no-majority")
    (entry,) = (x for x in exercise.misconceptions if x.question == "after-two")
    return entry.text.render(lang, {})


@pytest.mark.system(in_quick=["bundled"])
def test_no_verdict_is_shown_before_its_event(sandbox, listed):
    for line in ("ex show", *listed[:2]):
        run(sandbox, line)
        output = run(sandbox, "ex check")
        assert "✗" not in output
        assert "✓" not in output
        assert reply() not in output
        assert "you have 0 of" in output
        shown = card_of(sandbox)
        assert shown["score"] == 0
        assert not any(mark["details"] for mark in shown["marks"])
    output = run(sandbox, *listed[2:], "ex check")
    assert mark_of(output, "What does the first crash cause?") == "✓ 1/1"
    assert reply() in output
    mark = card_of(sandbox)["marks"][1]
    assert (mark["details"], mark["reply"], mark["passed"]) == (
        'You said "yes", and it was "no".',
        reply(),
        False,
    )


def test_answers_alone_earn_nothing_in_a_bundled_exercise(sandbox):
    run(sandbox, "ex start no-majority", *PREDICTIONS, "ex submit -o w.sub.gz")
    (work,) = json.loads(run(sandbox, "grade w.sub.gz --json"))["submissions"]
    assert work["score"] == 0
    assert [result["passed"] for result in work["results"][:2]] == [None, None]


@pytest.mark.system(in_quick=["bundled"])
def test_next_shows_the_verdicts_that_check_has_not(sandbox, listed):
    output = run(sandbox, *listed, "ex next")
    assert output.index('it was "no"') < output.index(reply()) < output.index("step 2")


@pytest.mark.system(in_quick=["bundled"])
def test_next_does_not_repeat_what_check_has_shown(sandbox, listed):
    assert "You said" not in run(sandbox, *listed, "ex check", "ex next")


@pytest.mark.usefixtures("listed")
def test_skipping_a_step_gives_no_answer_away(sandbox):
    assert "You said" not in run(sandbox, "ex next --skip")
    assert card_of(sandbox)["marks"] == []
