"""`ScriptedLab` runs an exercise's commands, and keeps their records."""

import pytest

from labctl.base.errors import LabError
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.core.events.lab_events import FaultSet, NodeWiped, VerbGiven
from node.events.client_events import ClientDid
from node.events.events import (
    ConfigActivated,
    LeaderDesignated,
    LeaderEstablished,
    SyncPlanned,
)


def run_commands(*lines: str) -> ScriptedLab:
    lab = ScriptedLab(1)
    for line in lines:
        lab.perform(f"labctl {line}")
    return lab


def answers(lab: ScriptedLab) -> list[tuple[int, str, str]]:
    client_events = [r.event for r in lab.records if isinstance(r.event, ClientDid)]
    return [
        (
            event.node,
            event.op,
            event.value if event.result.startswith("ok") else event.result,
        )
        for event in client_events
    ]


def test_servers_start_in_order_or_together() -> None:
    for words, leader in (("up", 2), ("up --together", 3)):
        (leader_sid,) = [
            r.node
            for r in run_commands(words).records
            if isinstance(r.event, LeaderEstablished)
        ]
        assert leader_sid == leader


def test_held_commit_is_delayed_but_not_lost() -> None:
    lab = run_commands(
        "up",
        "do 'create /a 1'",
        "hold 'leader->1' --from COMMIT",
        "do --node 2 'set /a 2'",
        "call 'get /a'",
        "heal --all",
        "call 'get /a'",
    )
    reads = [(node, value) for node, op, value in answers(lab) if op == "get"]
    assert reads == [(1, "1"), (2, "2"), (3, "2"), (1, "2"), (2, "2"), (3, "2")]
    (fault,) = [r.event for r in lab.records if isinstance(r.event, FaultSet)]
    assert (fault.kind, fault.links, fault.detail) == ("hold", ("2>1",), "from COMMIT")


def test_write_with_wrong_version_is_refused() -> None:
    lab = run_commands("up", "do 'create /a 1'", "do 'set /a 2 7'", "do 'get /b'")
    assert [value for *_, value in answers(lab)] == [
        "1",
        "BAD_VERSION",
        "NO_NODE",
    ]


def test_wiped_node_is_resynchronized() -> None:
    lab = run_commands("up", "do 'create /a 1'", "kill 3", "wipe 3", "start 3")
    index = [type(r.event) for r in lab.records].index(NodeWiped)
    (sync,) = [r.event for r in lab.records[index:] if isinstance(r.event, SyncPlanned)]
    assert (sync.sid, sync.mode, sync.learner_last) == (3, "SNAP", 0)


def test_second_lab_starts_with_empty_disks_and_new_ids() -> None:
    lab = run_commands("up", "do 'create /a 1'", "down", "up", "do 'get /a'")
    assert answers(lab)[-1][2] == "NO_NODE"
    ids = [r.id for r in lab.records]
    assert len(ids) == len(set(ids))
    times = [r.at_ms for r in lab.records if isinstance(r.event, VerbGiven)]
    assert times == sorted(times)


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        (["kill 1"], "there is no lab"),
        (["up", "hold 1-2", "heal f9"], "no fault f9"),
        (["up", "kill all", "wait quorum --timeout 1"], "code 6"),
        (["up", "do --node 9 'get /a'"], "code 4"),
        (["up --nodez 3"], "code 2"),
        (["version"], "not a command for this lab"),
    ],
)
def test_refused_command_raises_an_error(lines: list[str], reason: str) -> None:
    with pytest.raises(LabError, match=reason):
        run_commands(*lines)


def test_reconfig_adds_and_removes_members_and_hands_over_leadership() -> None:
    lab = ScriptedLab(1)
    lab.perform("labctl up --nodes 3 --dynamic")
    first = lab.leader
    lab.perform("labctl add 4,5")
    assert members(lab)[-1] == (1, 2, 3, 4, 5)
    lab.perform("labctl reconfig 5=observer")
    assert members(lab)[-1] == (1, 2, 3, 4)
    lab.perform("labctl remove leader")
    assert members(lab)[-1] == tuple(sid for sid in (1, 2, 3, 4) if sid != first)
    assert lab.leader not in (None, first)
    designated_sids = [
        r.event.leader for r in lab.records if isinstance(r.event, LeaderDesignated)
    ]
    assert designated_sids[-1] == lab.leader


def members(lab: ScriptedLab) -> list[tuple[int, ...]]:
    return [r.event.voters for r in lab.records if isinstance(r.event, ConfigActivated)]
