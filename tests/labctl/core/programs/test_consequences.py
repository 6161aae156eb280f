"""What a command on a program still has to wait for."""

import pytest

from labctl.core.events.lab_events import FaultHealed, FaultSet, ProgramChanged
from labctl.core.programs.consequences import Consequences
from node.client_events import BY_CLIENT, BY_SERVER
from node.events import (
    ClientLost,
    SessionClosed,
    SessionExpired,
    SessionOpened,
    SessionRefused,
)


def opened(session, name, recorded_by=BY_SERVER):
    return SessionOpened(session, 4000, False, "", recorded_by, name)


def fault(kind, detail):
    return FaultSet("f1", kind, (), (), detail, 0)


def after(*events):
    state = Consequences()
    start = (ProgramChanged("A", "started"), opened(1, "A"))
    for event in (*start, ProgramChanged("B", "started"), opened(2, "B"), *events):
        state.update(event)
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
    assert after(*events).expiring(["A", "B"]) == expiring


def test_a_program_reconnects_only_when_it_can_and_until_it_has():
    paused = [ProgramChanged("A", "paused"), SessionExpired(1, 4000)]
    assert after(*paused).reconnecting(["A", "B"]) == []
    resumed = [*paused, ProgramChanged("A", "resumed")]
    assert after(*resumed).reconnecting(["A", "B"]) == ["A"]
    assert after(*resumed, SessionRefused(1, "", "expired")).reconnecting(["A"]) == []


def test_a_new_run_need_not_learn_of_the_old_runs_expiry():
    events = [ProgramChanged("A", "started"), opened(3, "A"), SessionExpired(1, 4000)]
    assert after(*events).reconnecting(["A"]) == []


def test_the_late_loss_of_an_earlier_connection_is_no_loss():
    moved = SessionOpened(1, 4000, True, "host:2", BY_SERVER)
    assert after(moved, ClientLost(1, "host:1")).reconnecting(["A"]) == []
    assert after(moved, ClientLost(1, "host:2")).reconnecting(["A"]) == ["A"]
