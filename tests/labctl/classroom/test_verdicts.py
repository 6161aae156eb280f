"""Each temporal check can be true, false or not reached."""

from typing import Any

import pytest

from labctl.classroom.scoring.verdicts import StepState, is_action, judge
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import NodeEnded, VerbGiven
from node.events.client_events import ClientDid
from node.events.events import LeaderEstablished, Record, TxnsCommitted


def record(number: int, node: int, event: Any) -> Record:
    return Record(f"r{number}", "x", node, "b", number, float(number), (), "", event)


def client_event(op: str, value: str, result: str, at: float = 0.0) -> ClientDid:
    return ClientDid("do", 1, op, "/a", value, result, at, 1.0)


KILL_RECORD = record(0, 0, VerbGiven("kill", ("2",), (2,)))
NODE_ENDED_RECORD = record(1, 0, NodeEnded(2, "killed"))
LEADER_RECORD = record(2, 3, LeaderEstablished(2, (1, 3), 2, 3))
COMMIT_RECORD = record(3, 3, TxnsCommitted(0x200000001, 0x200000001, 1))
RECORDS = (KILL_RECORD, NODE_ENDED_RECORD, LEADER_RECORD, COMMIT_RECORD)

LEADER_MATCHER = {"event": "LeaderEstablished"}
COMMIT_MATCHER = {"event": "TxnsCommitted"}
ABSENT_EVENT = {"event": "LeadershipLost"}


def verdict_for(
    kind: str, spec: Any, records: tuple[Record, ...] = RECORDS, **variables: Any
) -> bool | None:
    return judge(
        {kind: spec}, StepState(records, initial_state((1, 2, 3), ()), variables)
    )[0]


@pytest.mark.parametrize(
    ("kind", "spec", "passed"),
    [
        ("eventually", LEADER_MATCHER, True),
        ("eventually", {**LEADER_MATCHER, "epoch": ">1"}, True),
        ("eventually", {**LEADER_MATCHER, "epoch": ">2"}, False),
        ("eventually", {**LEADER_MATCHER, "epoch": "!=2"}, False),
        ("eventually", {**LEADER_MATCHER, "node": [1, 3]}, True),
        ("eventually", {**LEADER_MATCHER, "node": [1, 2]}, False),
        ("eventually", {**LEADER_MATCHER, "sids": 1}, True),
        ("eventually", {**LEADER_MATCHER, "sids": 2}, False),
        ("eventually", {**COMMIT_MATCHER, "first": "0x200000001"}, True),
        ("eventually", {**LEADER_MATCHER, "node": "{unknown}"}, None),
        ("eventually", {**LEADER_MATCHER, "node": "{three}"}, True),
        ("never", ABSENT_EVENT, True),
        ("never", LEADER_MATCHER, False),
        ("sequence", [LEADER_MATCHER, COMMIT_MATCHER], True),
        ("sequence", [COMMIT_MATCHER, LEADER_MATCHER], False),
        ("count", {"match": LEADER_MATCHER, "is": 1}, True),
        ("count", {"match": LEADER_MATCHER, "is": ">= 2"}, False),
        ("count", {"match": ABSENT_EVENT, "is": 0}, True),
        ("before", {"first": LEADER_MATCHER, "then": COMMIT_MATCHER}, True),
        ("before", {"first": COMMIT_MATCHER, "then": LEADER_MATCHER}, False),
        ("before", {"first": ABSENT_EVENT, "then": LEADER_MATCHER}, False),
        ("before", {"first": LEADER_MATCHER, "then": ABSENT_EVENT}, None),
        ("state", {"servers": 0, "serving": False}, True),
        ("state", {"node": 1, "word": "DOWN"}, True),
        ("state", {"node": 1, "word": "LEADING"}, False),
        ("state", {"node": 9, "word": "DOWN"}, None),
        ("not", {"eventually": LEADER_MATCHER}, False),
        ("not", {"eventually": {**LEADER_MATCHER, "node": "{unknown}"}}, None),
        ("all", [{"eventually": LEADER_MATCHER}, {"never": ABSENT_EVENT}], True),
        ("all", [{"eventually": LEADER_MATCHER}, {"eventually": ABSENT_EVENT}], False),
        ("any", [{"eventually": ABSENT_EVENT}, {"eventually": LEADER_MATCHER}], True),
        ("any", [{"eventually": ABSENT_EVENT}, {"never": LEADER_MATCHER}], False),
        (
            "all",
            [
                {"eventually": LEADER_MATCHER},
                {"before": {"first": LEADER_MATCHER, "then": ABSENT_EVENT}},
            ],
            None,
        ),
    ],
)
def test_check_verdict_is_passed_failed_or_not_reached(
    kind: str, spec: Any, passed: bool | None
) -> None:
    assert verdict_for(kind, spec, three=3) is passed


@pytest.mark.parametrize("kind", ["eventually", "never"])
def test_checks_are_unreached_without_any_action(kind: str) -> None:
    assert verdict_for(kind, LEADER_MATCHER, (LEADER_RECORD,)) is None


def test_evidence_lists_the_matching_events() -> None:
    step_state = StepState(RECORDS, initial_state((1, 2, 3), ()), {})
    assert judge(
        {"sequence": [LEADER_MATCHER, COMMIT_MATCHER]}, step_state
    ).evidence == ("r2", "r3")
    assert judge({"never": LEADER_MATCHER}, step_state).evidence == ("r2",)


@pytest.mark.parametrize(
    ("history", "lost", "stale"),
    [
        ([client_event("create", "1", "ok 0x1")], True, True),
        (
            [
                client_event("create", "1", "ok 0x1"),
                client_event("get", "", "NO_NODE", 9),
            ],
            False,
            False,
        ),
        (
            [
                client_event("create", "1", "unknown"),
                client_event("get", "", "NO_NODE", 9),
            ],
            True,
            True,
        ),
        (
            [
                client_event("create", "1", "ok 0x1"),
                client_event("set", "2", "ok 0x2", 5),
                client_event("get", "1", "ok", 9),
            ],
            True,
            False,
        ),
        (
            [
                client_event("create", "1", "ok 0x1"),
                client_event("set", "2", "ok 0x2", 5),
                client_event(
                    "get", "2", "ok", 5.5
                ),  # began before the set was answered
            ],
            True,
            True,
        ),
        (
            [
                client_event("create", "1", "ok 0x1"),
                client_event("delete", "", "ok 0x2", 5),
                client_event("get", "", "NO_NODE", 9),
            ],
            True,
            True,
        ),
    ],
)
def test_history_checks_detect_lost_writes_and_stale_reads(
    history: list[ClientDid], lost: bool, stale: bool
) -> None:
    records = tuple(record(index, 0, event) for index, event in enumerate(history))
    assert verdict_for("history", "no-lost-acks", records) is lost
    assert verdict_for("history", "no-stale-reads", records) is stale


def test_down_command_does_not_count_as_a_student_action() -> None:
    down_record = record(0, 0, VerbGiven("down", (), ()))
    assert not is_action(down_record)
    assert is_action(KILL_RECORD)
    assert verdict_for("never", LEADER_MATCHER, (down_record,)) is None, "not reached"
