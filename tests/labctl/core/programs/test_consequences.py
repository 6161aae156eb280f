"""What a command on a program still has to wait for."""

import pytest

from labctl.core.events.cluster_state import NodeState, initial_state, with_peer
from labctl.core.events.lab_events import (
    FaultHealed,
    FaultSet,
    NodePaused,
    NodeResumed,
    ProgramChanged,
    ProgramConnected,
)
from labctl.core.programs.consequences import Consequences
from labctl.core.programs.outcome import Outcome
from node.events.client_events import BY_CLIENT, BY_SERVER, ClientDid, WatchFired
from node.events.events import (
    ClientLost,
    Record,
    SessionClosed,
    SessionExpired,
    SessionOpened,
    SessionRefused,
)

SERVER = NodeState(1, voter=True, up=True, serving=True)


def opened(session, name, recorded_by=BY_SERVER):
    return SessionOpened(session, 4000, False, "", recorded_by, name)


def fault(kind, detail):
    return FaultSet("f1", kind, (), (), detail, 0)


def after(*events):
    state = Consequences(with_peer(initial_state((1,), ()), SERVER))
    start = (ProgramChanged("A", "started"), opened(1, "A"))
    for event in (*start, ProgramChanged("B", "started"), opened(2, "B"), *events):
        state.update(Record("id", "lab", 1, "boot", 1, 0.0, (), "", event))
    return state


@pytest.mark.parametrize(
    ("events", "expiring"),
    [
        ([], []),
        ([ProgramChanged("A", "killed")], [1]),
        ([ProgramChanged("A", "exited"), SessionClosed(1, 0)], []),
        ([ProgramChanged("A", "killed"), opened(3, "A")], [1, 3]),
        ([ProgramChanged("A", "started"), opened(3, "A")], [1]),
        ([ProgramChanged("A", "paused")], [1]),
        ([ProgramChanged("A", "paused"), ProgramChanged("A", "resumed")], []),
        ([fault("isolate", "client:A")], [1]),
        ([fault("isolate", "client:A"), FaultHealed("f1", "asked")], []),
        ([fault("hold-requests", "client:B")], [2]),
        ([fault("hold-requests", "client:B create")], []),
        ([fault("hold-replies", "client:B")], []),
        ([opened(3, "A", BY_CLIENT), ProgramChanged("A", "killed")], [1]),
    ],
)
def test_sessions_that_nobody_keeps_alive(events, expiring):
    assert [it.id for it in after(*events).expiring(["A", "B"])] == expiring


def test_a_program_reconnects_only_when_it_can_and_until_it_has():
    paused = [
        ProgramChanged("A", "paused"),
        SessionExpired(1, 4000),
        SessionClosed(1, 0),
    ]
    assert after(*paused).reconnecting(["A", "B"]) == []
    resumed = [*paused, ProgramChanged("A", "resumed")]
    assert after(*resumed).reconnecting(["A", "B"]) == ["A"]
    assert after(*resumed, SessionRefused(1, "", "expired")).reconnecting(["A"]) == []


def test_no_wait_for_a_program_that_found_no_other_server_in_a_whole_timeout():
    expiry = [SessionExpired(1, 4000), SessionClosed(1, 0)]
    assert after(NodePaused(1), *expiry).reconnecting(["A"]) == []
    assert after(NodePaused(1), *expiry, NodeResumed(1)).reconnecting(["A"]) == ["A"]
    untried = [ProgramChanged("A", "paused"), *expiry, ProgramChanged("A", "resumed")]
    assert after(NodePaused(1), *untried).reconnecting(["A"]) == ["A"]


@pytest.mark.parametrize(
    ("events", "why"),
    [([], "story.held.paused"), ([SessionExpired(1, 4000)], "story.unread.paused")],
)
def test_a_paused_program_is_promised_no_notification(events, why):
    state = after(ProgramChanged("A", "paused"), *events)
    fired = WatchFired(1, "NODE_DELETED", "/a")
    (beat,) = state.update(Record("id", "lab", 1, "boot", 1, 0.0, (), "", fired))
    assert beat.why.key == why


def test_a_session_without_its_name_is_unknown_until_a_named_one_follows():
    def shown(*events, unnamed=()):
        outcome = Outcome((), after(*expired, *events), (), unnamed)
        return outcome.session_of("A").key.removeprefix("program.session.")

    expired = [SessionExpired(1, 4000), SessionClosed(1, 0)]
    connected = ProgramConnected("A", unnamed_on=1)
    assert shown() == "untold"
    assert shown(unnamed=["A"]) == shown(connected) == "unknown"
    assert shown(connected, opened(3, "A")) == "connected"


def test_a_program_is_connected_although_a_leader_tries_to_expire_its_session():
    def shown(*events):
        return Outcome((), after(*events), ()).session_of("A").key

    assert shown(SessionExpired(1, 4000)) == "program.session.connected"
    assert shown(ClientLost(1, "")) == "program.session.stranded"


def test_a_new_run_is_not_confused_with_the_old_runs_expiry():
    events = [ProgramChanged("A", "killed"), ProgramChanged("A", "started")]
    state = after(*events, SessionExpired(1, 4000))
    end = Record("id", "lab", 1, "boot", 1, 0.0, (), "", SessionClosed(1, 0))
    assert state.update(end)[0].variant == "named"
    assert Outcome((), state, ()).session_of("A") is None


def test_a_new_run_need_not_learn_of_the_old_runs_expiry():
    events = [ProgramChanged("A", "started"), opened(3, "A"), SessionExpired(1, 4000)]
    assert after(*events).reconnecting(["A"]) == []


def test_reply_of_a_server_that_its_client_has_left_is_no_reply():
    state = after()
    reply = ClientDid("", 2, "set", "/a", "", "ok 0x5", 0.0, 1.0, 1, by_server=True)
    (beat,) = state.update(Record("id", "lab", 2, "boot", 1, 0.0, (), "", reply))
    assert beat.record.event.outcome.is_unknown


def test_the_late_loss_of_an_earlier_connection_is_no_loss():
    moved = SessionOpened(1, 4000, True, "host:2", BY_SERVER)
    assert after(moved, ClientLost(1, "host:1")).reconnecting(["A"]) == []
    assert after(moved, ClientLost(1, "host:2")).reconnecting(["A"]) == ["A"]
