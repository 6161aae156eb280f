"""Causal ordering of several nodes' records: no effect precedes its cause."""

from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from labctl.core.events.order import LATE_MS, ReorderBuffer, causal_order
from labctl.core.events.recording import Recording
from labctl.core.lab.runs import load
from labctl.web.pictures.plain import columns
from labctl.web.pictures.spacetime import full_scope, layout
from node.events import events
from node.events.events import Record
from tests.support.event_streams import EventStream, started

RECORDINGS_DIR = Path(__file__).parents[3] / "vectors" / "runs"
E1 = 1 << 32
PROPOSED, LOGGED, COMMITTED = (
    events.TxnsProposed,
    events.TxnsLogged,
    events.TxnsCommitted,
)


def records_at(*timed_events: tuple[float, int, object]) -> list[Record]:
    """Return records built from (milliseconds, node, event) tuples."""
    stream = EventStream()
    for at_ms, node, event in timed_events:
        stream.at(at_ms / 1000, node, event)
    return stream.records


def kinds(records: list[Record]) -> list[tuple[int, type]]:
    return [(record.node, type(record.event)) for record in records]


def test_proposal_sorts_first_even_if_the_leader_reports_it_late() -> None:
    records = records_at(
        (1.0, 1, LOGGED(E1 + 1, E1 + 1, 1)),
        (1.1, 1, COMMITTED(E1 + 1, E1 + 1, 1)),
        (20.0, 2, PROPOSED(E1 + 1, E1 + 3, 3)),
        (20.1, 2, LOGGED(E1 + 1, E1 + 3, 3)),
        (20.2, 2, COMMITTED(E1 + 1, E1 + 3, 3)),
        (21.0, 1, LOGGED(E1 + 2, E1 + 3, 2)),
    )
    assert kinds(causal_order(records)) == [
        *((2, PROPOSED), (1, LOGGED), (2, LOGGED), (1, COMMITTED)),
        *((1, LOGGED), (2, COMMITTED)),
    ]


@pytest.mark.parametrize(("need", "disks_before_commit"), [(2, [1, 3]), (3, [1, 3, 2])])
def test_commit_follows_the_first_quorum_of_disks(need, disks_before_commit) -> None:
    write = (E1 + 1, E1 + 1, 1)
    records = records_at(
        (0.0, 2, events.LeaderEstablished(1, (1, 2, 3), need, 2 * need - 1)),
        (1.0, 2, PROPOSED(*write)),
        (2.0, 1, LOGGED(*write)),
        *([(3.3, 2, LOGGED(*write))] if need == 3 else []),
        (3.4, 2, COMMITTED(*write)),
        (3.5, 3, LOGGED(*write)),  # published after its ACK has left
        (9.0, 4, LOGGED(*write)),
    )
    order = kinds(causal_order(records))
    before = order[: order.index((2, COMMITTED))]
    assert {sid for sid, kind in before if kind is LOGGED} == {*disks_before_commit}


def test_commit_does_not_wait_for_a_disk_that_followed_its_own_commit() -> None:
    write = (E1 + 1, E1 + 1, 1)
    records = records_at(
        (0.2, 2, PROPOSED(*write)),
        (1.6, 2, LOGGED(*write)),
        (2.5, 3, COMMITTED(*write)),
        (3.9, 3, LOGGED(*write)),
        (4.0, 2, COMMITTED(*write)),
        (4.2, 1, LOGGED(*write)),  # its ACK made the quorum
    )
    assert kinds(causal_order(records))[2:] == [
        (1, LOGGED),
        (2, COMMITTED),
        (3, COMMITTED),
        (3, LOGGED),
    ]


def test_much_later_events_are_not_reordered() -> None:
    """An event stays in place if its apparent cause comes over LATE_MS later."""
    records = records_at(
        (1.0, 1, COMMITTED(E1 + 1, E1 + 1, 1)),
        (LATE_MS + 2, 2, PROPOSED(E1 + 1, E1 + 1, 1)),
        (LATE_MS + 3, 2, COMMITTED(E1 + 1, E1 + 1, 1)),
    )
    assert causal_order(records) == records


def test_causal_cycle_loses_no_records() -> None:
    ping_id, pong_id = "0.1", "3.1"
    first, other = records_at((1.0, 3, LOGGED(1, 1, 1)), (1.0, 2, LOGGED(1, 1, 1)))
    first, other = (
        first._replace(id=pong_id, cause=(ping_id,)),
        other._replace(id=ping_id),
    )
    other = other._replace(cause=(pong_id,))
    assert sorted(causal_order([first, other])) == sorted([first, other])


RandomEvent = tuple[float, int, Any, int, int]
writes = st.lists(
    st.tuples(
        st.floats(0, 300),
        st.integers(1, 3),
        st.sampled_from((PROPOSED, LOGGED, COMMITTED)),
        st.integers(1, 9),
        st.integers(0, 4),
    ),
    max_size=25,
)


@given(writes)
def test_causal_sort_keeps_every_record_and_the_order_within_each_node(
    random_events: list[RandomEvent],
) -> None:
    records = records_at(
        *(
            (at_ms, node, kind(low, low + extra, extra + 1))
            for at_ms, node, kind, low, extra in sorted(
                random_events, key=lambda item: item[0]
            )
        )
    )
    ordered_records = causal_order(records)
    assert sorted(r.id for r in ordered_records) == sorted(r.id for r in records)
    for node in (1, 2, 3):
        own_seqs = [record.seq for record in ordered_records if record.node == node]
        assert own_seqs == sorted(own_seqs)
    assert causal_order(ordered_records) == ordered_records


def test_buffered_records_are_released_in_causal_order() -> None:
    records = records_at(
        (1.0, 1, LOGGED(E1 + 1, E1 + 1, 1)), (15.0, 2, PROPOSED(E1 + 1, E1 + 1, 1))
    )
    hold = ReorderBuffer(40.0)
    hold.add(records[:1])
    assert hold.release(30.0) == []
    hold.add(records[1:])
    assert kinds(hold.release(42.0)) == [(2, PROPOSED), (1, LOGGED)]
    assert hold.release(99.0) == []


@pytest.mark.parametrize(
    "name", sorted(path.name for path in RECORDINGS_DIR.glob("*.gz"))
)
def test_no_picture_shows_a_commit_above_its_proposal(name: str) -> None:
    check_pictures(load(RECORDINGS_DIR / name))


def check_pictures(run: Recording) -> None:
    """Check that every format draws PROPOSAL, ACK and COMMIT from top to bottom."""
    arrows = layout(run, full_scope(run)).arrows
    assert all(item.y2 > item.y1 for item in arrows if item.arrow.received)
    proposed: dict[tuple[int, str], int] = {}
    for item in sorted(arrows, key=lambda item: (item.y2, item.y1)):
        kind, _, label = item.arrow.label.partition(" ")
        if kind == "PROPOSAL" and item.arrow.received:
            proposed.setdefault((item.arrow.target, label), item.y2)
        elif kind == "COMMIT":
            assert proposed.get((item.arrow.target, label), 0) <= item.y2
        elif kind == "ACK":
            assert proposed.get((item.arrow.source, label), 0) < item.y2
    text = columns(run, full_scope(run), "en")
    times = [float(line[2:9]) for line in text.splitlines() if line.startswith("t+")]
    assert times == sorted(times)


def test_causal_cycle_does_not_move_a_stop_after_the_restart() -> None:
    """Under load, two batched events can each depend on the other."""
    stop_event = events.NodeStopped("SIGTERM", 0)
    records = records_at(
        (0.0, 1, LOGGED(E1 + 1, E1 + 1, 1)),
        (1.0, 2, PROPOSED(E1 + 1, E1 + 1, 1)),
        (2.0, 1, stop_event),
        (900.0, 1, started(1)),
        (950.0, 3, COMMITTED(E1 + 1, E1 + 1, 1)),
    )
    records[0] = records[0]._replace(cause=(records[1].id,))
    records[1] = records[1]._replace(cause=(records[0].id,))
    records[3] = records[3]._replace(boot="another life", seq=1)
    ordered_records = [record.event for record in causal_order(records)]
    assert ordered_records.index(stop_event) < ordered_records.index(records[3].event)
