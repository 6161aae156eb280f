"""Checks on the requests of any client: patterns, the tree, gaps, and histories."""

import re
from itertools import permutations
from pathlib import Path

import pytest

from labctl.base.errors import USAGE
from labctl.classroom.scoring.verdicts import StepState, judge
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import JavaStarted, NodeEnded
from labctl.core.execution.sandbox import Sandbox
from node.events.client_events import (
    ClientDid,
    ClientUnrecorded,
    WatchFired,
    WatchRequested,
)
from node.events.events import Record, SessionClosed, SessionOpened
from tests.labctl.classroom.own_exercise import graded, ok, save
from tests.support.messages import says

OPENED = SessionOpened(7, 4000, reattached=False, client="", recorded_by="server")
GAP = ClientUnrecorded(7, "requests", 0, is_over=False)
GAP_END = GAP._replace(missed=9, is_over=True)
CREATE = {"event": "ClientDid", "op": "create"}
DELETE = {"event": "ClientDid", "op": "delete"}


def did(op, path="/a", result="ok", zxid=5, began_ms=0.0, **fields):
    result = f"ok {zxid:#x}" if result == "ok" else result
    event = ClientDid("", 1, op, path, "", result, began_ms, 1.0, 7, zxid=zxid)
    return event._replace(by_server=True, **fields)


def verdict(form, *events, earlier=(), not_before=None):
    """Judge a step with these events; the `earlier` ones precede it."""
    all_events = [OPENED, *earlier, *events]
    records = [
        Record(f"r{number}", "x", 1, "b", number, float(number), (), "", event)
        for number, event in enumerate(all_events)
    ]
    own = records[-len(events) :]
    state = StepState(own, initial_state((1,), ()), {}, records)
    if not_before is not None:
        state = state._replace(not_before=own[not_before].id)
    return judge(form, state)


@pytest.mark.parametrize(
    ("pattern", "path", "matches"),
    [
        ("/q/*", "/q/n-", True),
        ("/q/*", "/q", False),
        ("/q/*", "/qq/n", False),
        ("!=/q/*", "/r", True),
        ("!=/q/*", "/q/n", False),
        (["/r", "/q/*"], "/q/n", True),
        ("/[a]?*", "/[a]?", True),
        ("/[a]?*", "/ab", False),
    ],
)
def test_star_in_a_path_is_any_text_and_nothing_else_is_special(pattern, path, matches):
    form = {"eventually": {**CREATE, "path": pattern}}
    assert verdict(form, did("create", path)).passed is matches


def test_multi_matches_as_each_of_its_operations():
    multi = did("multi", "/a/b /a", parts=("delete /a/b", "set /a"))
    assert verdict({"eventually": {**DELETE, "path": "/a/b"}}, multi).passed
    assert verdict({"eventually": {**DELETE, "op": "multi"}}, multi).passed
    assert not verdict({"eventually": {**DELETE, "path": "/a"}}, multi).passed


def test_step_that_no_client_has_begun_says_that_earlier_work_does_not_count():
    result = verdict({"tree": {"path": "/a"}}, JavaStarted(2), earlier=[did("create")])
    assert (result.passed, result.remark.key) == (None, "ex.no-client-yet")


def test_star_in_a_value_is_still_literal():
    form = {"eventually": {**CREATE, "value": "*"}}
    assert verdict(form, did("create", value="x")).passed is False


@pytest.mark.parametrize(
    ("form", "without_gap", "with_gap"),
    [
        ({"eventually": CREATE}, True, True),
        ({"eventually": DELETE}, False, None),
        ({"never": DELETE}, True, None),
        ({"never": CREATE}, False, False),
        ({"not": {"sequence": [CREATE, DELETE]}}, True, None),
        ({"count": {"match": CREATE, "is": ">= 3"}}, True, True),
        ({"count": {"match": CREATE, "is": ">= 4"}}, False, None),
        ({"count": {"match": CREATE, "is": 3}}, True, None),
        ({"count": {"match": CREATE, "is": 2}}, False, False),
        ({"count": {"match": CREATE, "is": "<= 3"}}, True, None),
        ({"before": {"first": DELETE, "then": CREATE}}, False, None),
        ({"history": "no-stale-reads"}, True, None),
        ({"any": [{"eventually": CREATE}, {"never": DELETE}]}, True, True),
        ({"all": [{"eventually": CREATE}, {"never": DELETE}]}, True, None),
        ({"never": {"event": "WatchFired"}}, True, True),
        ({"never": {"event": "NodeEnded"}}, True, True),
    ],
)
def test_check_that_a_gap_could_change_is_not_reached(form, without_gap, with_gap):
    creates = did("create", times=3)
    assert verdict(form, creates).passed is without_gap
    result = verdict(form, creates, GAP, GAP_END)
    assert result.passed is with_gap
    assert (result.remark is not None) == (with_gap is None)


@pytest.mark.parametrize(
    ("earlier", "passed"),
    [([GAP], None), ([GAP, GAP_END], True), ([GAP, NodeEnded(1, "killed")], True)],
)
def test_gap_of_an_earlier_step_matters_while_it_lasts(earlier, passed):
    assert verdict({"never": DELETE}, did("create"), earlier=earlier).passed is passed


def test_notification_alone_reaches_a_check():
    notified = WatchFired(7, "NODE_DELETED", "/a")
    assert verdict({"eventually": {"event": "WatchFired"}}, notified).passed


TOLD = WatchFired(8, "NODE_CHILDREN_CHANGED", "/a")
NOTIFIED = {"event": "WatchFired"}
CAUSES = [
    (CREATE, did("create", "/a/n-", created="/a/n-0000000000")),
    (DELETE, did("multi", "/b /a/n", parts=("delete /b", "delete /a/n"))),
    ({"event": "SessionClosed"}, SessionClosed(7, 1)),
]


@pytest.mark.parametrize(("pattern", "cause"), CAUSES)
def test_notification_and_its_cause_match_in_either_order(pattern, cause):
    for first, then in permutations([pattern, NOTIFIED]):
        for events in permutations([cause, TOLD]):
            assert verdict({"sequence": [first, then]}, *events).passed
            assert verdict({"before": {"first": first, "then": then}}, *events).passed


def test_recorded_order_of_a_notification_still_counts():
    read, cause = {"event": "ClientDid", "op": "get"}, CAUSES[0][1]
    assert verdict({"sequence": [NOTIFIED, read]}, TOLD, did("get"), cause).passed
    assert verdict({"sequence": [read, NOTIFIED]}, cause, did("get"), TOLD).passed


def test_notification_keeps_its_order_with_other_writes():
    other = did("create", "/b/n")
    assert not verdict({"sequence": [CREATE, NOTIFIED]}, TOLD, other).passed
    earlier, watch = did("create", "/a/n"), WatchRequested(8, "children", "/a")
    assert not verdict({"sequence": [NOTIFIED, CREATE]}, earlier, watch, TOLD).passed


@pytest.mark.parametrize(
    ("events", "passed"),
    [
        ([did("get"), TOLD, CAUSES[0][1]], True),
        ([did("get"), CAUSES[0][1], TOLD], True),
        ([CAUSES[0][1], did("get", zxid=6), *[did("exists")] * 300, TOLD], False),
    ],
)
def test_check_after_a_notification_may_be_its_cause_but_nothing_earlier(
    events, passed
):
    result = verdict({"eventually": CREATE}, *events, not_before=events.index(TOLD))
    assert result.passed is passed
    assert (result.remark and result.remark.key) == (None if passed else "ex.too-early")


def test_unmet_check_says_that_java_records_no_requests():
    result = verdict({"eventually": DELETE}, did("create"), earlier=[JavaStarted(2)])
    assert result.remark.key == "story.java"


@pytest.mark.parametrize(
    ("guarantee", "events", "holds"),
    [
        ("no-stale-reads", [did("set"), did("get", zxid=4, began_ms=9)], False),
        ("no-stale-reads", [did("set"), did("get", zxid=4, began_ms=0.5)], True),
        # It has read a newer write, whose reply is recorded later.
        (
            "no-stale-reads",
            [did("set"), did("get", zxid=6, began_ms=9, value="2")],
            True,
        ),
        ("no-lost-acks", [did("create"), did("get", "/a", "NO_NODE", 6, 9)], False),
        (
            "no-lost-acks",
            [did("create", ephemeral=True), did("get", "/a", "NO_NODE", 6, 9)],
            True,
        ),
        (
            "no-lost-acks",
            [
                did("create"),
                did("get", "/a", "NO_NODE", 6, 9),
                did("delete", began_ms=8),
            ],
            True,
        ),
    ],
)
def test_history_allows_for_clients_that_run_in_parallel(guarantee, events, holds):
    assert verdict({"history": guarantee}, *events).passed is holds


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_EXERCISES", str(tmp_path))
    return tmp_path


def passed_checks(folder, checks, *commands):
    """Do a step with these commands in a simulated lab; return each check's result."""
    expect = [{"id": f"c{n}", "say": "It holds", **it} for n, it in enumerate(checks)]
    expect = [check | {"unordered": True} for check in expect]
    step = {"id": "s", "say": "Go.", "solve": ["labctl up"], "expect": expect}
    data = {"apiVersion": "labctl/v3", "id": "mine", "title": "Mine", "steps": [step]}
    with Sandbox() as box:
        ok(box, "ex", "start", save(folder, data), "--student", "Ada")
        for command in ("up", *commands):
            assert box.run(command, mute=True).code != USAGE
        ok(box, "ex", "submit", "-o", folder / "ada.sub.gz")
        entry = graded(box, folder / "ada.sub.gz")
    return [mark["passed"] for mark in entry["results"]]


@pytest.mark.system
def test_tree_check_counts_the_znodes_that_exist_at_the_end(folder):
    specs = {
        True: [
            {"path": "/e/*", "ephemeral": True, "is": 2},
            {"path": "/e/*", "ephemeral": False, "is": 1},
            {"path": "/e", "value": "a value of some length"},
            {"path": "/gone*", "is": 0},
        ],
        False: [
            {"path": "/e/*", "ephemeral": True, "is": 3},
            {"path": "/e", "value": "old"},
            {"path": "/gone"},
        ],
    }
    results = passed_checks(
        folder,
        [{"tree": spec} for group in specs.values() for spec in group],
        "do 'create /e old' 'create /e/plain' 'create /gone' 'create /gone/kid'",
        """do 'multi "delete /gone/kid" "delete /gone"'""",
        *(f"do --client {name} 'create -e -s /e/n-'" for name in "ABC"),
        "expire client:B",
        "kill leader",
        "do 'set /e \"a value of some length\"'",
    )
    assert results == [passed for passed, group in specs.items() for _ in group]


@pytest.mark.system
def test_tree_check_is_not_reached_if_writes_were_not_recorded(folder):
    creates = " ".join(f'"create /big/child-{number}"' for number in range(40))
    checks = [{"tree": {"path": path}} for path in ("/big/*", "/a")]
    commands = (
        "do 'create /a' 'create /big'",
        f"do 'multi {creates}'",
    )
    assert passed_checks(folder, checks, *commands) == [None, True]


@pytest.mark.system
def test_exercise_that_names_client_wrote_is_marked_as_by_0_9_0(folder):
    wrote = {"event": "ClientWrote", "op": "create"}
    checks = [
        {
            "eventually": {
                **wrote,
                "path": "/n-0000000000",
                "value": "1",
                "result": "OK",
            }
        },
        {"eventually": {**wrote, "path": "/lost", "result": "OK"}},
        {"count": {"match": wrote, "is": 2}},
        {"eventually": {**wrote, "path": "/other"}},
    ]
    results = passed_checks(
        folder,
        checks,
        "do --client A 'create -s /n- 1'",
        "cut clients --lose reply",
        "do --client A 'create /lost 1'",
    )
    assert results == [True, True, True, False]


@pytest.mark.system
@pytest.mark.parametrize("page", ["writing-exercises.md", "writing-exercises.zh.md"])
def test_manuals_exercise_for_zkcli_passes_lint(folder, page):
    text = (Path(__file__).parents[3] / "docs" / "teaching" / page).read_text("utf-8")
    (source,) = re.findall(
        r"```yaml\n(apiVersion: \S+\nid: members\n.*?)```", text, re.DOTALL
    )
    (folder / "members.yaml").write_text(source, encoding="utf-8")
    with Sandbox() as box:
        assert says(
            ok(box, "ex", "lint", folder / "members.yaml", "--seeds", 1), "lint.ok"
        )
