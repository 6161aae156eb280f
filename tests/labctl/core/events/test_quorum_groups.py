"""Hierarchical quorums in labctl's cluster state and narration."""

from labctl.base.i18n.text import Text, text
from labctl.core.events.cluster_state import advance, initial_state
from labctl.core.narration.counting import count_text
from node.events.events import QuorumGrouped, Record
from tests.support.event_streams import EventStream

PLAIN_MAJORITY = Text("why.enough")


def test_cluster_state_counts_a_quorum_by_groups_when_configured() -> None:
    state = initial_state((1, 2, 3, 4, 5), ())
    assert state.need == 3
    assert state.agree((1, 2, 3))
    assert count_text(state, PLAIN_MAJORITY, (1, 2, 3)) is PLAIN_MAJORITY

    lines = "group.1=1:2:3 group.2=4 group.3=5"
    grouped_state = advance(state, groups_record(lines))
    assert grouped_state.need == 2
    assert grouped_state.agree((4, 5))
    assert not grouped_state.agree((1, 2, 3))
    message = count_text(grouped_state, PLAIN_MAJORITY, (1, 2, 3))
    assert text(message, "en") == (
        "n1, n2, n3: more than half of group 1; 1 of 3 groups, need 2"
    )
    assert advance(grouped_state, groups_record("")).need == 3


def groups_record(lines: str) -> Record:
    stream = EventStream()
    stream.at(0.0, 1, QuorumGrouped(lines))
    return stream.records[0]
