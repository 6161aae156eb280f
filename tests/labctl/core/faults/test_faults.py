"""Fault syntax, the fault ledger, partitions and chaos plans."""

import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.system import clock
from labctl.core.config.fault_ledger import Entry, Ledger, environment, token
from labctl.core.config.selectors import SelectableNode
from labctl.core.events.cluster_state import ClusterState, initial_state
from labctl.core.events.fault_kinds import Delay
from labctl.core.events.settled import connected_groups, settled
from labctl.core.execution.sandbox import Sandbox
from labctl.core.faults import chaos, grammar, link_faults
from labctl.core.faults.active import Fault, FaultRow, merge_rows
from labctl.core.runtimes.base import UP
from labctl.core.runtimes.sim import SimRuntime

FIVE_NODES = [
    SelectableNode(
        sid, voter=True, up=True, state="LEADING" if sid == 3 else "FOLLOWING"
    )
    for sid in range(1, 6)
]


@pytest.mark.parametrize(
    ("word", "links"),
    [
        ("3->1", {(3, 1)}),
        ("3→1", {(3, 1)}),
        ("3-1", {(3, 1), (1, 3)}),
        ("3<->1", {(3, 1), (1, 3)}),
        ("leader->2", {(3, 2)}),
        ("*->3", {(1, 3), (2, 3), (4, 3), (5, 3)}),
        ("1-2,3-4", {(1, 2), (2, 1), (3, 4), (4, 3)}),
        ("1-2,3->4", {(1, 4), (2, 4), (3, 4)}),
        ("1,2->3", {(1, 3), (2, 3)}),
    ],
)
def test_link_syntax_expands_to_directed_links(
    word: str, links: set[tuple[int, int]]
) -> None:
    assert set(grammar.parse_links(word, FIVE_NODES)) == links


@pytest.mark.parametrize("word", ["3->", "3-", "->1", "3", "1->1", "3->9", "a->b", ""])
def test_invalid_link_is_rejected_with_a_hint(word: str) -> None:
    with pytest.raises(LabError) as raised:
        grammar.parse_links(word, FIVE_NODES)
    assert raised.value.hint is not None


@pytest.mark.parametrize(
    ("words", "groups"),
    [
        (["1,2", "/", "3"], ((1, 2), (3, 4, 5))),
        (["1,2/3"], ((1, 2), (3, 4, 5))),
        (["leader", "/", "rest"], ((3,), (1, 2, 4, 5))),
        (["rest", "/", "1"], ((2, 3, 4, 5), (1,))),
        (["4"], ((4,), (1, 2, 3, 5))),
        (["1,2,3", "/", "3,4,5"], ((1, 2, 3), (3, 4, 5))),
    ],
)
def test_partition_groups_cover_every_node(
    words: list[str], groups: tuple[tuple[int, ...], ...]
) -> None:
    assert grammar.parse_groups(words, FIVE_NODES) == groups


def test_node_in_two_partition_groups_stays_connected_to_both() -> None:
    cut = grammar.links_between(((1, 2, 3), (3, 4, 5)))
    assert len(cut) == 8
    assert not any(3 in link for link in cut)


@pytest.mark.parametrize("words", [["/"], ["1", "/"], ["all"], ["1-5", "/", "all"]])
def test_partition_that_cuts_no_link_is_rejected(words: list[str]) -> None:
    with pytest.raises(LabError):
        grammar.parse_groups(words, FIVE_NODES)


def test_jitter_must_not_exceed_the_delay() -> None:
    assert grammar.parse_delay("300ms") == Delay(300, 0)
    assert (
        grammar.parse_delay("300ms+-50ms")
        == grammar.parse_delay("300ms±50ms")
        == Delay(300, 50)
    )
    for bad_value in ("10ms±20ms", "±5ms", "soon"):
        with pytest.raises(LabError) as raised:
            grammar.parse_delay(bad_value)
        assert raised.value.message.key == "span.unknown"


def test_ledger_returns_only_the_active_faults_of_a_node(tmp_path: Path) -> None:
    ledger = Ledger(tmp_path)
    part = {"id": "f1>2", "to": 2, "action": "cut"}
    ledger.add(Entry(ledger.next_id(), "cut", "", 0, {1: {"link-faults": [part]}}))
    expiry_ms = time.time() * 1000 + 60_000
    ledger.add(
        Entry(ledger.next_id(), "cut", "", expiry_ms, {1: {"link-faults": [part]}})
    )
    ledger.add(Entry(ledger.next_id(), "cut", "", 1.0, {1: {"link-faults": [part]}}))
    remaining_ms = [
        fault_command["for_ms"]
        for fault_command in Ledger(tmp_path).commands_for(1)["link-faults"]
    ]
    assert remaining_ms[0] == 0
    assert 50_000 < remaining_ms[1] <= 60_000
    assert len(remaining_ms) == 2
    assert Ledger(tmp_path).commands_for(2) == {}
    Ledger(tmp_path).drop("f1")
    assert [entry.id for entry in Ledger(tmp_path).active()] == ["f2"]
    assert Ledger(tmp_path).next_id(["f9"]) == "f10"


def test_lab_token_is_readable_only_by_its_owner(tmp_path: Path) -> None:
    assert len(token(tmp_path)) == 32
    assert token(tmp_path) == token(tmp_path)
    assert (tmp_path / "token").stat().st_mode & 0o077 == 0
    assert environment(tmp_path, 1) == {"QUORUMLAB_TOKEN": token(tmp_path)}


def test_per_node_rows_of_one_fault_are_merged() -> None:
    rows = [
        FaultRow("f10", 1, "link-faults", "cut", "", None, "f10>2", 2, "cut"),
        FaultRow("f2", 1, "link-faults", "partition", "1 / 2", 500, "f2>2", 2, "cut"),
        FaultRow("f2", 2, "link-faults", "partition", "1 / 2", 400, "f2>1", 1, "cut"),
    ]
    second, tenth_row = merge_rows(rows)
    assert (second.id, second.nodes, second.links, second.left_ms) == (
        "f2",
        (1, 2),
        ("1>2", "2>1"),
        500,
    )
    assert (tenth_row.id, tenth_row.left_ms) == ("f10", None)


def partitioned_cluster(*, minority: str) -> ClusterState:
    """Return a cluster in which n2 leads n1, and n3 is isolated in the given state."""
    state = initial_state((1, 2, 3), ())
    peers = {
        sid: peer._replace(up=True, serving=sid != 3, leader=2 if sid != 3 else 0)
        for sid, peer in state.peers.items()
    }
    peers[1] = peers[1]._replace(state="FOLLOWING", epoch=1)
    peers[2] = peers[2]._replace(state="LEADING", epoch=1, learners=frozenset({1}))
    peers[3] = peers[3]._replace(state=minority, serving=minority != "LOOKING")
    return state._replace(peers=peers)


N3_ISOLATED = frozenset({(1, 3), (3, 1), (2, 3), (3, 2)})


def test_partition_settles_once_the_minority_is_looking() -> None:
    assert settled(partitioned_cluster(minority="LOOKING"), N3_ISOLATED)
    assert not settled(partitioned_cluster(minority="FOLLOWING"), N3_ISOLATED)
    assert not settled(partitioned_cluster(minority="LOOKING"))


def test_one_way_cut_does_not_count_as_a_partition() -> None:
    state = partitioned_cluster(minority="LOOKING")
    assert connected_groups(state, N3_ISOLATED) == ((1, 2), (3,))
    assert connected_groups(state, frozenset({(3, 2)})) is None
    assert connected_groups(state, frozenset({(3, 2), (2, 3)})) is None
    assert settled(state, frozenset({(3, 2)}))


def test_chaos_plan_depends_only_on_the_seed_and_server_ids() -> None:
    spec = chaos.ChaosSpec(7, chaos.KINDS, 2000, 120_000, (1,))
    plan = chaos.plan(spec, (1, 2, 3, 4, 5))
    assert plan == chaos.plan(spec, (5, 4, 3, 2, 1))
    assert plan != chaos.plan(spec._replace(seed=8), (1, 2, 3, 4, 5))
    assert len(plan) == 60
    assert {step.kind for step in plan} == set(chaos.KINDS)
    assert not any(1 in step.nodes for step in plan)
    assert all(step.at_ms + step.for_ms <= 120_000 for step in plan)


def test_healing_an_expired_fault_reports_that_it_is_gone(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    active = Fault("f2", "cut", (1, 2), ("1>2",), "", None)
    monkeypatch.setattr(link_faults, "faults", lambda _lab: (active,))
    lab: Any = SimpleNamespace(look=list)
    with pytest.raises(LabError) as raised:
        link_faults.heal_faults(lab, "f1")
    assert (raised.value.code, raised.value.message.key) == (NO_MATCH, "heal.gone")


def test_chaos_plan_rejects_a_zero_interval() -> None:
    with pytest.raises(LabError) as raised:
        chaos.plan(chaos.ChaosSpec(7, chaos.KINDS, 0, 1000, ()), (1, 2, 3))
    assert raised.value.message.key == "span.unknown"


def test_chaos_restarts_a_node_that_is_slow_to_exit(monkeypatch):
    exit_times = {}
    kill, run = SimRuntime.send_signal, SimRuntime.process_state

    def kill_slowly(runtime, sid, name):
        exit_times[sid] = clock.monotonic() + 3  # after its planned restart
        kill(runtime, sid, name)

    def run_state_with_slow_exit(runtime, sid):
        real_run = run(runtime, sid)
        has_exited = clock.monotonic() >= exit_times.get(sid, 0)
        return real_run if has_exited else real_run._replace(condition=UP)

    with Sandbox(seed=1) as sandbox:
        sandbox.run(["up"])
        monkeypatch.setattr(SimRuntime, "send_signal", kill_slowly)
        monkeypatch.setattr(SimRuntime, "process_state", run_state_with_slow_exit)
        result = sandbox.run(
            "chaos --seed 1 --faults kill --every 3s --for 24s".split()
        )
    assert result.out.count("SIGKILL") == 8
