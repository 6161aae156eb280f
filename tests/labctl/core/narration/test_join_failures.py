"""Which failed connections `labctl why` shows, and which are out of date."""

import pytest

from labctl.base.i18n.text import ENGLISH, text
from labctl.core.events.cluster_state import advance, initial_state
from labctl.core.narration.failures import join_failures
from node.events import events
from tests.support.event_streams import EventStream, started

PEER_REFUSED = events.PeerUnreachable(2, "h", 3888, "Connection refused")
OLDER_EPOCH_ERROR = "protocol: Leaders epoch, 2 is less than accepted epoch, 3"


def failures(*node_events):
    stream = EventStream()
    for node, event in [(1, started(1)), (2, started(2)), *node_events]:
        stream.at(0.0, node, event)
    state = initial_state((1, 2, 3), ())
    for record in stream.records:
        state = advance(state, record)
    return [
        text(finding, ENGLISH) for finding in join_failures(state, stream.records, 1)
    ]


def test_why_shows_a_repeated_connection_failure_once():
    loss_event = (1, events.LeaderLost(2, OLDER_EPOCH_ERROR, 5))
    assert failures(loss_event, loss_event) == [
        "n1 could not follow n2: it has accepted epoch 3 and may not follow a leader"
        " of the older epoch 2"
    ]


def test_why_shows_a_failed_connection_to_a_running_peer():
    assert failures((1, PEER_REFUSED)) == [
        "n1 could not connect to n2 at h:3888: Connection refused"
    ]


def test_rejection_logged_only_by_the_leader_is_shown():
    refusal = events.PeerRefused("quorum", 1, "", "sid-taken")
    assert failures((2, refusal)) == ["n2 turned n1 away: another server has its sid"]


@pytest.mark.parametrize(
    "later_event",
    [
        (1, events.PeerConnected(2)),
        (1, events.ServingClients("FOLLOWING", 1)),
        (1, started(1)),
        (2, events.ListenerOpened("election", "h", 3888)),
        (2, events.NodeStopped("SIGTERM", 0)),
    ],
    ids=lambda pair: type(pair[1]).__name__,
)
def test_why_omits_an_outdated_connection_failure(later_event):
    assert failures((1, PEER_REFUSED), later_event) == []


def test_leader_crash_is_not_a_join_failure():
    assert failures((1, events.LeaderLost(2, "closed", 5))) == []


def leading_events(port):
    return [
        (2, events.StateChanged("LOOKING", "LEADING", "elected")),
        (2, events.ListenerOpened("quorum", "h", port)),
    ]


DIAL_FAILED = (1, events.LeaderUnreachable(2, "h", 2999, 5, "Connection refused"))


def test_wrong_quorum_port_failure_names_the_port_the_leader_listens_on():
    assert failures(*leading_events(2888), DIAL_FAILED) == [
        "n1 could not connect to n2 at h:2999: Connection refused;"
        " n2 listens on port 2888: compare server.2 in their zoo.cfg files"
    ]


def test_why_omits_a_connection_refused_before_the_leader_was_listening():
    assert failures(DIAL_FAILED, *leading_events(2999)) == []


def test_host_name_rejection_logged_only_by_a_peer_is_shown():
    refusal = events.TlsRefused("election", "127.0.0.1:54510", "wrong-host")
    assert failures((2, refusal), (2, refusal._replace(address="127.0.0.1:54511"))) == [
        "n2 refused a connection from a server: its certificate does not match the"
        " host it connects from"
    ]
