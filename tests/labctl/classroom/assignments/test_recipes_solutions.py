"""Correct recipes pass; buggy ones fail, and the lab replays their failing run."""

import json
import shlex
from functools import cache

import pytest

import labctl.cli.commands  # noqa: F401  (declares the commands)
from labctl.base.errors import TIMED_OUT
from labctl.base.i18n.text import LANGUAGES, text
from labctl.classroom.assignments.check import TRACKS, check
from labctl.classroom.assignments.recipes.actions import REQUEST
from labctl.classroom.assignments.recipes.search import search
from labctl.classroom.assignments.recipes.story import FAIL_REQUEST, story_of
from labctl.classroom.assignments.recipes.world import ACT, LAG
from labctl.classroom.assignments.report import Status
from labctl.classroom.assignments.track import no_progress
from labctl.core.clients.execute import ERROR_NAMES
from labctl.core.clients.stored_input import RENEWAL_MARKER
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.assignments.recipes import (
    CORRECT_RECIPES,
    WRONG_RECIPES,
    check_text,
    source_of,
    worlds_for,
)

pytestmark = pytest.mark.slow


@cache
def report_on(name):
    return check(source_of(name))


@pytest.mark.full(
    in_system=["counter-list", "lock-queue", "reader-sync", "watcher-loop"]
)
@pytest.mark.long(
    in_full=["election-queue", "fencing-czxid", "*-polls", "*-retry-class"]
)
@pytest.mark.parametrize("name", CORRECT_RECIPES)
def test_correct_recipe_passes(name):
    report = check(source_of(name))
    assert report.status is Status.PASSED
    assert report.search_summary.key != "recipes.tried.partly"
    assert report.stages == TRACKS[name.split("-")[0]].stages


@pytest.mark.parametrize("name", WRONG_RECIPES)
def test_wrong_recipe_fails_in_a_few_steps(name):
    kind, stages, blamed_code, hint = WRONG_RECIPES[name]
    source = source_of(name)
    report = report_on(name)
    failure = report.failure
    assert (failure.kind, len(report.stages)) == (kind, stages)
    needs_three_clients = name == "lock-waiter-never-looks"
    assert 1 <= len(failure.steps) <= (21 if needs_three_clients else 12)
    assert blamed_code in source.line(failure.line or failure.call.line)
    assert failure.hint.key == f"recipes.hint.{hint}"
    texts = [failure.summary, failure.hint]
    texts += [step.action for step in failure.steps]
    texts += [step.remark for step in failure.steps if step.remark]
    assert all(text(part, lang) for part in texts for lang in LANGUAGES)


@pytest.mark.full(in_system=["counter-*", "lock-orphan", "reader-*", "watcher-*"])
@pytest.mark.parametrize("name", WRONG_RECIPES)
def test_simulated_lab_gives_the_replies_of_the_counterexample(name):
    """If the lab's replies match the checker's, it reproduces the same violation."""
    source = source_of(name)
    story = story_of(search(worlds_for(source), no_progress).counterexample.run.steps)
    requests = [
        step
        for step in story
        if step.action.kind == REQUEST and step.move != FAIL_REQUEST
    ]
    skipped = 1 + any(step.move == LAG for step in story)  # the setup's commands
    results = []
    with Sandbox() as box:
        for args in report_on(name).failure.lab_commands(""):
            if args[0] == "do":
                results.append(box.run([*args, "--json"], stored_input=RENEWAL_MARKER))
            else:
                assert box.run(args, mute=True).code == 0, shlex.join(args)
    for step, result in zip(requests, results[skipped:], strict=True):
        if step.move == ACT:
            assert_same_reply(step, json.loads(result.out)["answers"][0])
        else:
            assert result.code == TIMED_OUT


def assert_same_reply(step, answer):
    kind, reply = step.action.command.kind, step.input.reply
    errors = [part.err for part in reply.value] if kind == "multi" else [reply.err]
    assert answer["result"] == ERROR_NAMES[next(filter(None, errors), 0)]
    if any(errors):
        return
    if kind in ("create", "get"):
        assert answer["value"] == reply.value
    if kind == "children":
        assert answer["children"] == sorted(reply.value)
    if reply.stat:
        assert answer["version"] == dict(reply.stat)["version"]


def test_reader_that_ignores_a_failed_sync_is_not_told_to_call_sync():
    failure = check_text(
        "from contextlib import suppress\n"
        "from kazoo.exceptions import KazooException\n"
        "def read_latest(zk):\n"
        "    with suppress(KazooException):\n"
        "        zk.sync('/config')\n"
        "    return zk.retry(zk.get, '/config')[0]\n"
    ).failure
    assert (failure.call.line, failure.hint.key) == (5, "recipes.hint.failed-sync")
