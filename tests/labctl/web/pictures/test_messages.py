"""The labels and delivery of message arrows."""

import io
import re
from collections import defaultdict

import pytest

from labctl.base.console.console import Console
from labctl.core.events.cluster_state import initial_state, with_peer
from labctl.core.events.recording import parse
from labctl.core.execution.sandbox import Sandbox
from labctl.core.operations.schedule import scheduled_lab
from labctl.web.pictures.messages import (
    NOTIFICATION,
    SYNC,
    Arrow,
    Messages,
    message_arrows,
)
from node.events.events import (
    MessageTapped,
    Record,
    TxnsCommitted,
    TxnsLogged,
    TxnsProposed,
    encode,
)
from node.zxid import make_zxid, show
from simulator.world import Scenario


@pytest.mark.system
def test_an_observer_that_votes_for_nobody_is_shown_without_numbers() -> None:
    with scheduled_lab(1, Scenario(3, 1, 100_000), Console("en")) as world:
        world.boot_all()
        world.run(3_000)
        run = world.recording()
    labels = {
        arrow.label
        for arrow in message_arrows(run)
        if arrow.kind == NOTIFICATION and arrow.source == 4
    }
    assert f"{NOTIFICATION} -" in labels
    assert not [label for label in labels if "-9" in label or "0x8000" in label]


@pytest.mark.parametrize(
    "published",
    [
        "2p 2l 1l 2c 1c 3l 3c",
        "2p 2l 1l 1c 2c 3l 3c",  # n1 reports its commit before the leader
        "1l 1c 2p 2l 2c 3l 3c",  # n1 reports both before the leader reports any
    ],
)
def test_arrows_are_drawn_as_delivered_whatever_the_order_of_events(
    published: str,
) -> None:
    kinds = {"p": TxnsProposed, "l": TxnsLogged, "c": TxnsCommitted}
    state = initial_state((1, 2, 3), ())
    state = with_peer(state, state.peers[2]._replace(learners=frozenset({1, 3})))
    messages, arrows_by_id = Messages(), dict[int, Arrow]()
    for counter in (1, 2):
        zxid = make_zxid(1, counter)
        for index, step in enumerate(published.split(), start=10 * counter):
            sid, event = int(step[0]), kinds[step[1]](zxid, zxid, 1)
            record = Record(f"{index}", "", sid, "", index, 0.0, (), "", event)
            arrows_by_id.update(messages.update(index, record, state))
    first = [
        arrow for arrow in arrows_by_id.values() if show(make_zxid(1, 1)) in arrow.label
    ]
    assert {(arrow.kind, arrow.target) for arrow in first} >= {
        ("PROPOSAL", 1),
        ("COMMIT", 1),
    }
    assert [arrow for arrow in first if not arrow.received] == []


@pytest.mark.full
def test_arrows_are_the_messages_on_the_wire() -> None:
    """The wire tap reports the bytes that leave a server, not what the server notes."""
    with Sandbox(1) as box:
        box.run("up --observers 1", mute=True)
        start = len(box.records())
        for line in ("kill 2", "do --node 3 'create /x 1'"):
            box.run(f"{line} --detail wire", out=io.StringIO())
        run = parse("", map(encode, box.records()))
    wire, drawn = defaultdict(list), defaultdict(list)
    for record in run.records[start:]:
        if isinstance(record.event, MessageTapped):
            wire[record.node, record.event.to].append(record.event.type)
    for arrow in message_arrows(run):
        if arrow.sent > start:
            drawn[arrow.source, arrow.target].append(arrow.kind)
            if (arrow.kind, arrow.purpose) == ("ACK", SYNC):
                # A learner repeats it in answer to UPTODATE, and nobody waits for that.
                drawn[arrow.source, arrow.target].append("ACK")
    assert "NEWLEADER" in wire[3, 4]
    assert drawn == wire


def test_a_votes_arrow_in_a_text_diagram_names_its_candidate() -> None:
    with Sandbox(1) as sandbox:
        sandbox.run("up")
        sandbox.run("kill 2")
        election = sandbox.run("export").out.partition("DOWN")[2]
    votes_of_n1 = re.findall(r"vote: (n\d) ─+▶", election)
    assert votes_of_n1 == ["n1", "n3"]
