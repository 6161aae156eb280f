"""Tests the inference of event causes that no single node can know."""

from labctl.core.events.causes import inferred_cause, unblocking_event
from labctl.core.events.lab_events import (
    FaultHealed,
    FaultSet,
    NodeEnded,
    NodePaused,
    NodeResumed,
    VerbGiven,
)
from node.events import events, fault_events
from node.events.events import Record
from tests.support.event_streams import LOOKING, EventStream, started, votes_for_itself

LAB_SID = 0
VOTE_SENT = events.NotificationSent(1, "LEADING", 1, 2, 0, 1)
VOTE_RECEIVED = events.NotificationReceived(2, "LEADING", 1, 2, 0, 1, 2, 0, LOOKING)
LEADER_LOST = events.LeaderLost(2, "closed", 9000)


def cut(name: str) -> FaultSet:
    return FaultSet(name, "cut", (1, 2), ("1>2", "2>1"), "", 0)


def fault_cleared(name: str, reason: str) -> fault_events.LinkFaultCleared:
    return fault_events.LinkFaultCleared(f"{name}>1", 1, "cut", reason)


def records_of(*node_events: tuple[int, object]) -> list[Record]:
    stream = EventStream()
    for second, (node, event) in enumerate(node_events):
        stream.at(second, node, event)
    return stream.records


def test_healed_fault_is_not_blamed_when_a_kill_explains_the_lost_leader() -> None:
    records = records_of(
        (LAB_SID, NodeEnded(2, "killed")),
        (LAB_SID, cut("f1")),
        (LAB_SID, FaultHealed("f1", "asked")),
        (1, LEADER_LOST),
    )
    assert inferred_cause(records, 3) == 0


def test_expired_fault_is_not_blamed_when_a_pause_explains_the_lost_leader() -> None:
    records = records_of(
        (LAB_SID, NodePaused(2)),
        (LAB_SID, cut("f1")),
        (2, fault_cleared("f1", "time-up")),
        (1, LEADER_LOST),
    )
    assert inferred_cause(records, 3) == 0


def test_healed_fault_is_blamed_when_there_is_no_other_cause() -> None:
    records = records_of(
        (LAB_SID, cut("f1")), (LAB_SID, FaultHealed("f1", "asked")), (1, LEADER_LOST)
    )
    assert inferred_cause(records, 2) == 0


def test_leader_loss_after_a_resume_is_traced_to_the_pause() -> None:
    records = records_of(
        (LAB_SID, VerbGiven("pause", ("1",), (1,))),
        (LAB_SID, NodePaused(1)),
        (LAB_SID, NodeResumed(1)),
        (1, LEADER_LOST),
    )
    assert inferred_cause(records, 3) == 2
    assert inferred_cause(records, 2) == 1


def test_delayed_vote_is_attributed_to_the_clearing_of_the_link_fault() -> None:
    records = records_of(
        (2, VOTE_SENT), (2, fault_cleared("f1", "asked")), (1, VOTE_RECEIVED)
    )
    assert unblocking_event(records, 0, 2) == 1


def test_clearing_an_unrelated_link_fault_does_not_explain_a_delivery() -> None:
    other = fault_events.LinkFaultCleared("f1>3", 3, "cut", "asked")
    records = records_of((2, VOTE_SENT), (2, other), (1, VOTE_RECEIVED))
    assert unblocking_event(records, 0, 2) is None


def test_delivery_to_a_paused_node_is_attributed_to_its_resume() -> None:
    records = records_of((2, VOTE_SENT), (LAB_SID, NodeResumed(1)), (1, VOTE_RECEIVED))
    assert unblocking_event(records, 0, 2) == 1


def test_peer_connection_is_attributed_to_an_election_on_either_end() -> None:
    records = records_of(
        (1, votes_for_itself(1, 1)),
        (3, votes_for_itself(3, 1)),
        (1, events.PeerConnected(2)),
    )
    assert inferred_cause(records, 2) == 0


def test_cleared_link_fault_is_attributed_to_its_expiry_or_to_heal() -> None:
    records = records_of(
        (LAB_SID, cut("f1")),
        (LAB_SID, VerbGiven("heal", ("f2",), ())),
        (2, fault_cleared("f1", "time-up")),
        (2, fault_cleared("f2", "asked")),
    )
    assert inferred_cause(records, 2) == 0
    assert inferred_cause(records, 3) == 1


def test_start_is_attributed_to_the_last_command_that_acted_on_the_node() -> None:
    records = records_of(
        (LAB_SID, VerbGiven("up", (), (1, 2, 3))),
        (LAB_SID, VerbGiven("add", ("4",), (4,))),
        (3, started(3)),
        (4, started(4)),
    )
    assert inferred_cause(records, 2) == 0
    assert inferred_cause(records, 3) == 1


def test_vote_logged_before_its_election_is_not_traced_to_an_earlier_one() -> None:
    """A Java server can answer a vote before it logs its own new election."""
    records = records_of(
        (3, votes_for_itself(3, 1)),
        (3, LEADER_LOST),
        (3, events.StateChanged("FOLLOWING", LOOKING, "leader-lost")),
        (1, events.NotificationReceived(3, LOOKING, 2, 3, 0, 1, 2, 0, LOOKING)),
    )
    assert inferred_cause(records, 3) == 2
