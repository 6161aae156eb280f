"""A write whose server is killed is told once, with or without its reply."""

import pytest

from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import NodeEnded
from labctl.core.narration.story_rows import StoryRows
from node.events.client_events import ClientDid
from node.events.events import NodeStarted, Record, SessionOpened, TxnsProposed

REPLY = ClientDid("", 1, "create", "/a", "", "ok 0x5", 0, 0, 7, zxid=5, by_server=True)
GIVEN_UP = REPLY._replace(result="unknown", zxid=0)


@pytest.mark.parametrize(
    ("late", "told"),
    [([], "unknown"), ([(1, REPLY)], "ok 0x5"), ([(1, GIVEN_UP)], "unknown")],
)
def test_reply_in_a_servers_last_moment_counts(late, told):
    started = NodeStarted("participant", (1, 2), (), 2181, 0, 2000, 10, 5, 0, False)
    events = [
        (1, started),
        (2, started),
        (1, SessionOpened(7, 4000, False, "a:1", "server")),
        (2, TxnsProposed(5, 5, 1, sessions=(7,), requests=("create /a",))),
        (0, NodeEnded(1, "killed")),
        *late,
        (2, SessionOpened(7, 4000, True, "a:2", "server")),
    ]
    rows = StoryRows(initial_state((1, 2), ()))
    beats = [
        beat.record.event
        for n, (node, event) in enumerate(events)
        for beat in rows.update(Record(f"e{n}", "lab", node, "b", n, n, (), "", event))
    ]
    assert [it.result for it in beats if isinstance(it, ClientDid)] == [told]
