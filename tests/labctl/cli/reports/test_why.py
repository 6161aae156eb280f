"""`labctl why`, on recordings of real labs."""

import pytest

from labctl.base.i18n.text import LANGUAGES
from labctl.cli.reports.why import document
from labctl.core.events.lab_events import NodeEnded
from labctl.core.narration.timeline import Timeline
from labctl.core.narration.why import explain_event, explain_lab, explain_node
from tests.labctl.core.narration.recorded import in_english, timeline


def test_why_leader_shows_the_votes_tally_and_deciding_rule() -> None:
    reason = explain_node(timeline("first-quorum"), 2)
    assert in_english(reason.state) == "n2 is ▲ LEADING in epoch 1, and serves"
    assert [(ballot.voter, ballot.vote.leader) for ballot in reason.votes] == [
        (1, 2),
        (2, 2),
    ]
    assert in_english(reason.tally) == "2 of 3: n1, n2; need 2: a majority"
    (rule,) = reason.rules
    assert in_english(rule).startswith("over n1: n2's vote is better: same epoch 0")
    assert in_english(rule).endswith("higher id")


def test_why_explains_that_a_late_starter_follows_despite_its_higher_id() -> None:
    reason = explain_node(timeline("first-quorum"), 3)
    (rule,) = reason.rules
    assert "follows it, whatever its own id" in in_english(rule)


def test_why_lab_explains_the_current_leader() -> None:
    reason = explain_lab(timeline("leader-killed"))
    assert in_english(reason.state).startswith("quorum: yes · n3 leads epoch 2")
    assert [step.line.node for step in reason.chain][-1] == 3


def test_why_without_quorum_suggests_starting_a_node() -> None:
    history = timeline("first-quorum")
    exit_records = [
        history.recording.records[-1]._replace(
            id=f"x{sid}", event=NodeEnded(sid, "killed")
        )
        for sid in (1, 2)
    ]
    records = history.recording.records[: history.end] + tuple(exit_records)
    reason = explain_lab(Timeline(history.recording._replace(records=records)))
    assert "1 of 3 voters up, need 2: no leader, no service" in in_english(reason.state)
    assert "labctl start 1: a quorum needs 1 more" in in_english(reason.repair)


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["first-quorum", "leader-killed", "ghost", "partition"]
)
def test_why_can_explain_every_recorded_event(name: str) -> None:
    history = timeline(name)
    for number in range(1, len(history) + 1):
        reason = explain_event(history, number)
        for lang in LANGUAGES:
            answer = document(reason, lang)
            assert answer["state"]
            assert all(link["event"] <= number for link in answer["chain"])
