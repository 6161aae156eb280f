"""`labctl code` on recipes: failure explanations, errors and recorded checks."""

import base64
import json
import zlib
from pathlib import Path

import pytest

import labctl.cli.commands  # noqa: F401  (declares the commands)
from labctl.base.i18n.text import LANGUAGES, text
from labctl.base.usercode.source import Source
from labctl.classroom.assignments import show
from labctl.classroom.assignments.check import TRACKS, check
from labctl.classroom.assignments.recipes import search
from labctl.classroom.assignments.recipes.cost import measure
from labctl.classroom.assignments.recipes.specs import SPECS
from labctl.classroom.assignments.report import Status
from labctl.classroom.assignments.track import no_progress
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.assignments.recipes import (
    RECIPES_DIR,
    WRONG_RECIPES,
    check_text,
    source_of,
    worlds_for,
)
from tests.support.messages import says

STARTER_VIOLATIONS = {
    "counter": "same-count",
    "lock": "stuck",
    "election": "two-leaders",
    "watcher": "uncaught",
    "fencing": "refused",
    "reader": "stale-read",
}
LOCK_DEF_LINE = "def run_locked(zk, name, work):\n    "
COUNTER_DEF_LINE = "def increment(zk, name):\n    "
ELECTION_DEF_LINE = "def elect(zk, name, announce):\n    "
WATCHER_DEF_LINE = "def watch_config(zk, apply):\n    "


def test_every_wrong_recipe_has_an_expected_failure():
    assert {
        path.stem for path in RECIPES_DIR.glob("wrong/*.txt")
    } == WRONG_RECIPES.keys()


@pytest.mark.parametrize("lang", LANGUAGES)
@pytest.mark.parametrize("name", SPECS)
def test_starter_file_fails_and_the_report_points_to_its_line(name, lang):
    source = Source(TRACKS[name].starter(lang), f"{name}.py")
    report = check(source)
    function = source.functions()[SPECS[name].function]
    parameters = ", ".join(parameter.arg for parameter in function.args.args)
    assert f"{function.name}({parameters})" == SPECS[name].signature
    assert report.failure.kind == STARTER_VIOLATIONS[name]
    output = show.as_text(report, source, lang)
    assert f"{name}.py:{report.failure.call.line}" in output


@pytest.mark.system
def test_second_code_check_replaces_the_lab_opened_by_the_first(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("orphan.py").write_text(source_of("lock-orphan").text)
    with Sandbox() as box:
        box.run("code new counter")
        assert box.run("code check counter.py").code == 1
        report = box.run("code check orphan.py").out
        assert says(report, "recipes.harm.stuck", client="A")
        assert "labctl tree --lab" in report
        tree = box.run("tree").out
        assert "counter" not in tree
        assert tree.count("ephemeral") == 2
        assert "n-0000000000" in box.run("why clients").out
        assert box.run("undo").code == 0


def test_code_check_does_not_replace_a_lab_created_by_the_user(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as box:
        for line in ("up", 'do "create /mine 1"', "code new counter"):
            box.run(line, mute=True)
        assert "is in use" in box.run("code check counter.py").out
        assert box.run('do "get /mine"').code == 0


def test_named_client_keeps_its_session_until_it_expires():
    with Sandbox() as box:
        box.run("up", mute=True)
        assert box.run('do --client A "create -e /a"').code == 0
        assert box.run('do --client A "exists /a"').code == 0
        assert "with it /a" in box.run("expire client:A").out
        assert "SESSION_EXPIRED" in box.run('do --client A "exists /a"').out
        assert "NO_NODE" in box.run('do --client A "exists /a"').out
        assert "there is no client:B" in box.run("expire client:B").err
        assert "invalid client name" in box.run('do --client ../x "ls /"').err


@pytest.mark.parametrize(
    ("code", "line", "message"),
    [
        (LOCK_DEF_LINE + "while True: pass", 2, "still running"),
        (LOCK_DEF_LINE + "zk.create('/a', 'text')", 2, "must be a byte string"),
        (LOCK_DEF_LINE + "zk.get_children('/lock')[0]", 2, "raised IndexError"),
        (LOCK_DEF_LINE + "zk.Lock('/lock')", 2, "one of kazoo's finished recipes"),
        (
            "from threading import Barrier\n" + LOCK_DEF_LINE + "work()",
            1,
            "Barrier is not",
        ),
        ("def run_locked(zk):\n    return 1", 1, "raised TypeError"),
        (LOCK_DEF_LINE + "zk.get_async('/lock')", 2, "only kazoo's blocking calls"),
        (LOCK_DEF_LINE + "zk.stop()", 2, "starts and stops each client"),
        ("import datetime\n" + LOCK_DEF_LINE + "work()", 1, "reads the real clock"),
        ("import asyncio\n" + LOCK_DEF_LINE + "work()", 1, "order of its tasks"),
        (
            "import kazoo.recipe.lock\n" + LOCK_DEF_LINE + "work()",
            1,
            "finished recipes",
        ),
        ("import time\ntime.sleep(1)\n" + LOCK_DEF_LINE + "work()", 2, "being loaded"),
        (COUNTER_DEF_LINE + "return b'1'", 1, "as an int, not b'1'"),
        (ELECTION_DEF_LINE + "announce(name.encode())", 2, "not b'A'"),
        (WATCHER_DEF_LINE + "apply(zk.get('/config'))", 2, "as bytes"),
        (
            "import tempfile\n" + LOCK_DEF_LINE + "zk.exists(tempfile.mktemp())",
            3,
            "different call",
        ),
    ],
)
def test_broken_recipe_is_reported_with_its_line(code, line, message):
    report = check_text(code)
    assert report.status is Status.ERROR
    assert report.failure.line == line
    assert message in text(report.failure.summary, "en")


@pytest.mark.parametrize(
    ("code", "kind"),
    [
        (LOCK_DEF_LINE + "return", "no-work"),
        (LOCK_DEF_LINE + "work()", "two-holders"),
        (LOCK_DEF_LINE + "while not zk.exists('/never'): pass", "stuck"),
        (LOCK_DEF_LINE + "while True: zk.set('/lock', b'')", "endless"),
        (
            LOCK_DEF_LINE
            + "while True:\n        try: zk.get('/never')\n        except: pass",
            "stuck",
        ),
        (COUNTER_DEF_LINE + "return 0", "low-count"),
        (COUNTER_DEF_LINE + "return ' ABC'.index(name)", "high-count"),
        (ELECTION_DEF_LINE + "announce(None)", "no-leader"),
        (ELECTION_DEF_LINE + "announce('C')", "dead-leader"),
        (WATCHER_DEF_LINE + "apply(b'v3')", "invented-config"),
        (
            WATCHER_DEF_LINE
            + "zk.DataWatch('/config', lambda data, _: (apply(data), apply(b'v1')))",
            "older-config",
        ),
    ],
)
def test_recipe_that_takes_a_shortcut_fails_the_check(code, kind):
    report = check_text(code)
    assert report.failure.kind == kind
    assert len(report.failure.steps) <= 10
    for lang in LANGUAGES:
        assert text(report.failure.summary, lang)
        assert text(report.failure.hint, lang)


def test_check_is_deterministic_and_reports_the_printed_output():
    code = (
        "import uuid\n" + LOCK_DEF_LINE + "print(zk.create(f'/{uuid.uuid4()}')); work()"
    )
    first = check_text(code)
    assert first == check_text(code)
    (printed,) = first.failure.call.printed
    assert printed in text(first.failure.call.text, "en")


def test_passing_report_mentions_an_incomplete_search(monkeypatch):
    monkeypatch.setattr(search, "WORK_MAX", 20)
    report = check(source_of("counter-list"))
    assert "too many orders to finish" in text(report.search_summary, "en")


@pytest.fixture(scope="module")
def passed():
    return check(source_of("reader-version-check"))


def replay_answers(answers, track="reader"):
    return TRACKS[track].replay(json.loads(json.dumps(answers)), no_progress)


@pytest.mark.system
def test_replaying_recorded_answers_reproduces_a_pass(passed):
    assert passed.status is Status.PASSED
    assert replay_answers(passed.answers) == passed


def test_replaying_recorded_answers_reproduces_a_failure_and_its_stages():
    report = replay_answers(check(source_of("counter-blind-retry")).answers, "counter")
    assert (report.failure.kind, report.stages) == ("high-count", ("interleavings",))


def test_recipe_that_raises_in_a_later_stage_keeps_its_passed_stages():
    code = source_of("counter-list").text.replace(
        "return names.index(name)", "return x"
    )
    report = check_text(code)
    for result in (report, replay_answers(report.answers, "counter")):
        assert (result.status, result.stages) == (Status.ERROR, ("interleavings",))
        assert text(result.failure.summary, "en")


@pytest.mark.parametrize(
    "edit",
    [
        lambda rows, _order: [rows, []],
        lambda rows, order: [rows, order[:-1]],
        lambda rows, order: [rows, [*order, order[0]]],
        lambda rows, _order: [rows, [[0, 0, [len(rows)]]]],
        lambda _rows, _order: [[["request", ["get", 1], None, [], 0]], [[0, 0, [0]]]],
        lambda _rows, _order: [[["return", None, 1, [], 0]], [[0, 0, [0]]]],
        lambda _rows, _order: None,
    ],
    ids=["empty", "short", "long", "index", "request", "result", "null"],
)
def test_tampered_recorded_answers_are_refused(passed, edit):
    rows, order = json.loads(
        zlib.decompress(base64.b64decode(passed.answers["actions"]))
    )
    encoded = zlib.compress(json.dumps(edit(rows, order)).encode())
    with pytest.raises(ValueError, match="recorded actions"):
        replay_answers(
            {**passed.answers, "actions": base64.b64encode(encoded).decode()}
        )


def test_empty_answers_or_answers_for_another_recipe_are_refused(passed):
    with pytest.raises(ValueError, match="malformed"):
        replay_answers({})
    with pytest.raises(ValueError, match="not a record of the recipe lock"):
        replay_answers(passed.answers, "lock")


def test_a_kazoo_exception_that_is_not_imported_gets_its_import_line():
    failure = check_text(LOCK_DEF_LINE + "raise ConnectionLoss").failure
    assert "from kazoo.exceptions import ConnectionLoss" in text(failure.hint, "en")


def test_hint_suggests_putting_the_client_name_in_the_lock_znode_path():
    create = "zk.create, '/lock/n-', name.encode(), ephemeral=True, sequence=True"
    code = LOCK_DEF_LINE + (
        f"own = zk.retry({create})\n"
        "    while min(zk.retry(zk.get_children, '/lock')) != own[6:]:\n"
        "        time.sleep(1)\n"
        "    work()\n"
        "    zk.retry(zk.delete, own, recursive=True)\n"
        "import time"
    )
    assert "in the path" in text(check_text(code).failure.hint, "en")


@pytest.mark.parametrize(
    ("name", "requests", "wakeups", "polls"),
    [
        # Each lists, creates, lists and deletes; two wait, and list again.
        ("lock-queue", 16, 1, False),
        ("lock-class-condition", None, 2, True),
        ("lock-transaction", None, 2, False),
        ("lock-polls-with-backoff", None, 0, True),
        ("reader-sync", 6, 0, False),
    ],
)
def test_cost_tells_a_queue_from_a_herd_and_from_polling(
    name, requests, wakeups, polls
):
    cost = measure(worlds_for(source_of(name))[0])
    assert (cost.wakeups, cost.polls) == (wakeups, polls)
    assert requests in (None, cost.requests)


def test_counter_that_checks_versions_is_not_told_to_check_versions():
    code = COUNTER_DEF_LINE + (
        "while True:\n"
        "        data, stat = zk.get('/counter')\n"
        "        try: zk.set('/counter', data + b'x', stat.version)\n"
        "        except Exception: continue\n"
        "        return len(zk.get('/counter')[0])"
    )
    failure = check_text(code).failure
    assert (failure.kind, failure.hint.key) == ("same-count", "recipes.hint.own-count")
