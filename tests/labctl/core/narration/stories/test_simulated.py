"""The clients' story and picture under random faults, in a simulated lab."""

import pytest

from labctl.core.events.lab_events import NodePaused
from labctl.core.events.sessions import Sessions
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration import story_rows
from node.events.client_events import WatchFired, WatchRestored
from node.events.events import SessionClosed
from node.faults.client_trace import ConnectionTrace
from node.shell import client_port
from tests.labctl.core.narration.stories.simulated import JournalledLab, random_moves
from tests.support.seeds import fresh_seeds


@pytest.mark.full(in_system=["0"])
@pytest.mark.parametrize("seed", [0, 1, 2, *fresh_seeds(280)])
def test_story_and_picture_agree_with_clients_and_servers(seed, monkeypatch):
    with Sandbox(seed) as box:
        lab = JournalledLab(box, monkeypatch)
        lab.play(*random_moves(seed))
        assert lab.judge()["SessionOpened"]


HOLDER = "do --client A --node 1 --session-timeout 4s 'create -e /q/e-A0' 'ls -w /q'"
SCENARIOS = {
    "isolated-leader": [HOLDER, "partition leader / rest"],
    "paused-leader": [HOLDER, "pause leader --for 14s", "wait 8s"],
    "killed-server": [HOLDER, "kill 1", "do 'create /q/s0'"],
    "own-deletion": [HOLDER, "expire client:A"],
    "lagging-server": [
        HOLDER,
        "hold 'leader->1' --from COMMIT",
        "do --node 3 'delete /q/e-A0'",
        "heal --all",
    ],
    "timed-cut": [HOLDER, "cut client:A --for 2s", "wait 3s"],
    "paused-server": [HOLDER, "pause all", "wait 9s", "kill 1"],
}


def play(scenario, monkeypatch):
    with Sandbox(1) as box:
        lab = JournalledLab(box, monkeypatch)
        lab.play(*SCENARIOS[scenario])
        return lab.judge(), box.records()


@pytest.mark.parametrize(
    ("scenario", "is_evidence"),
    [
        ("isolated-leader", lambda it: isinstance(it, SessionClosed) and it.ephemerals),
        ("paused-leader", lambda it: getattr(it, "is_abandoned", False)),
        ("killed-server", lambda it: isinstance(it, WatchRestored)),
        ("own-deletion", lambda it: isinstance(it, WatchFired)),
        ("lagging-server", lambda it: getattr(it, "op", "") == "delete"),
        ("timed-cut", lambda it: getattr(it, "why", "") == "time-up"),
        ("paused-server", lambda it: isinstance(it, NodePaused)),
    ],
    ids=list(SCENARIOS),
)
def test_event_of_one_server_does_not_mislead(scenario, is_evidence, monkeypatch):
    rows, records = play(scenario, monkeypatch)
    assert any(is_evidence(record.event) for record in records)
    assert rows["SessionOpened"]


def end_at_once(sessions, record, **_):
    sessions._end(record, record.event)


@pytest.mark.parametrize(
    ("scenario", "mistake"),
    [
        ("isolated-leader", (Sessions, "_close", end_at_once)),
        ("paused-leader", (client_port.Client, "has_hung_up", lambda _: False)),
        ("killed-server", (ConnectionTrace, "watch_restored", lambda *_: None)),
        ("paused-server", (Sessions, "_lose_sight", lambda *_: None)),
        ("timed-cut", (story_rows, "_ends_of_faults", lambda *_: ())),
    ],
    ids=lambda value: value if isinstance(value, str) else value[1],
)
def test_judge_catches_a_planted_mistake(scenario, mistake, monkeypatch):
    monkeypatch.setattr(*mistake)
    with pytest.raises(AssertionError) as failure:
        play(scenario, monkeypatch)
    assert failure.traceback[-1].path.name == "judge.py"
