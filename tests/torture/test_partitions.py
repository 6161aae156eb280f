"""Under partitions the majority keeps serving, and a minority acknowledges nothing.

Each partition is a list of one-way links, cut by the nodes' own link faults, so peers
go silent but no connection is reset.  One client is pinned to each server; the other
clients may use any server.
"""

import time
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.torture import blocked, figures
from tests.torture.blocked import both_ways
from tests.torture.verdict import (
    WRITES_MIN,
    LogArchive,
    check_history,
    delete_server_files,
)
from tests.torture.workload import Workload, endpoints
from tools.harness.ensemble import Ensemble, Server, ours

pytestmark = [pytest.mark.torture, pytest.mark.usefixtures("each_interpreter")]

NODE_COUNT = 5
# Silence is noticed soon, so that ten partitions take a minute.  The slowest
# is a leader that hears nobody: its votes still draw the others, who elect it
# again and call in vain for initLimit before they agree without it.
SETTINGS: dict[str, object] = {
    **blocked.LAB_SETTINGS,
    "syncLimit": 3,
    "initLimit": 4,
    "preAllocSize": 1024,
}
SESSION_TIMEOUT_MS = 2000
SidPairs = list[tuple[int, int]]


class Fault(NamedTuple):
    """A partition: the links to cut, given the leader and the other servers."""

    name: str
    pairs: Callable[[int, list[int]], SidPairs]
    minority: Callable[[int, list[int]], list[int]]  # servers cut off from a majority
    flap_count: int = 0


def isolate(sid: int, others: Iterable[int]) -> SidPairs:
    """Cut one server off from all the others."""
    return both_ways([sid], others)


def ring_cuts(members: list[int]) -> SidPairs:
    """Return the cuts that leave each server linked only to its two neighbours."""
    size = len(members)
    return [
        (members[a], members[b])
        for a in range(size)
        for b in range(size)
        if (a - b) % size not in (0, 1, size - 1)
    ]


FAULTS = [
    Fault("leader alone", isolate, lambda leader_sid, _: [leader_sid]),
    Fault(
        "leader in a minority of two",
        lambda leader_sid, rest: both_ways([leader_sid, rest[0]], rest[1:]),
        lambda leader_sid, rest: [leader_sid, rest[0]],
    ),
    Fault(
        "majority ring",
        lambda leader_sid, rest: ring_cuts([leader_sid, *rest]),
        lambda _leader, _others: [],
    ),
    Fault(
        "one-way: the leader is not heard",
        lambda leader_sid, rest: [(leader_sid, other) for other in rest],
        lambda leader_sid, _: [leader_sid],
    ),
    Fault(
        "one-way: the leader hears nobody",
        lambda leader_sid, rest: [(other, leader_sid) for other in rest],
        lambda leader_sid, _: [leader_sid],
    ),
    Fault("flapping leader", isolate, lambda _leader, _others: [], flap_count=5),
    Fault(
        "follower alone",
        lambda leader_sid, rest: isolate(rest[0], [leader_sid, *rest[1:]]),
        lambda _, rest: [rest[0]],
    ),
    Fault(
        "two followers apart",
        lambda leader_sid, rest: both_ways(rest[:2], [leader_sid, *rest[2:]]),
        lambda _, rest: rest[:2],
    ),
    Fault(
        "bridge: two halves that share one server",
        lambda leader_sid, rest: both_ways([leader_sid, rest[0]], rest[2:]),
        lambda _leader, _others: [],
    ),
    Fault(
        "two groups and the leader between them alone",
        lambda leader_sid, rest: (
            isolate(leader_sid, rest) + both_ways(rest[:1], rest[1:])
        ),
        lambda leader_sid, rest: [leader_sid, rest[0]],
    ),
]


class LoadedEnsemble(NamedTuple):
    """An ensemble under load, with one client pinned to each server."""

    ensemble: Ensemble
    work: Workload
    pinned_clients: dict[int, int]  # client by server


class PartitionResult(NamedTuple):
    """The measurements taken during one partition."""

    recovery_s: float  # until the majority acknowledged a new write
    minority_writes: int  # writes that a minority was asked for
    acknowledged: int  # there, while it was one


def test_ten_partitions_lose_nothing_and_no_minority_acknowledges(
    tmp_path: Path, seed: int
):
    results: dict[str, PartitionResult] = {}
    with (
        Ensemble(tmp_path, [ours] * NODE_COUNT, settings=SETTINGS) as ensemble,
        LogArchive(ensemble, tmp_path) as archive,
    ):
        ensemble.start()
        work = Workload(endpoints(ensemble), seed, timeout_ms=SESSION_TIMEOUT_MS)
        pinned_clients = {
            sid: work.pin(endpoint)
            for sid, endpoint in enumerate(endpoints(ensemble), 1)
        }
        with work:
            work.wait_acknowledged(time.monotonic())
            for fault in FAULTS:
                results[fault.name] = _run_partition(
                    fault, LoadedEnsemble(ensemble, work, pinned_clients)
                )
                ensemble.wait_serving()
                work.wait_for_more(WRITES_MIN // len(FAULTS) + 1)
        check_history("partitions", work.history, ensemble, archive)
    slowest_fault = max(results, key=lambda name: results[name].recovery_s)
    summary = f"{results[slowest_fault].recovery_s:.2f} s ({slowest_fault})"
    request_count = sum(item.minority_writes for item in results.values())
    acknowledged = sum(item.acknowledged for item in results.values())
    figures.record_figure("partitions", "majority serves again, worst", summary)
    figures.record_figure(
        "partitions", "writes asked in a minority", request_count, "> 0"
    )
    figures.record_figure("partitions", "of them acknowledged there", acknowledged, "0")
    assert request_count > 0, "void: nobody asked a minority for anything"
    assert acknowledged == 0
    figures.count("partitions", "partitions survived", len(results))
    delete_server_files(tmp_path)


def _run_partition(fault: Fault, loaded_ensemble: LoadedEnsemble) -> PartitionResult:
    """Apply a partition, check both sides, and heal it."""
    ensemble, work, pinned_clients = loaded_ensemble
    for client in pinned_clients.values():  # without a session it would send nothing
        work.wait_acknowledged(time.monotonic(), client)
    leader_sid = ensemble.leader().sid
    rest = [(leader_sid + n - 1) % NODE_COUNT + 1 for n in range(1, NODE_COUNT)]
    pairs, minority = fault.pairs(leader_sid, rest), fault.minority(leader_sid, rest)
    for _ in range(fault.flap_count):
        blocked.cut(ensemble, pairs, for_ms=300)
        time.sleep(0.5)  # three tenths cut, two tenths whole
    blocked.cut(ensemble, pairs)
    cut_at = time.monotonic()
    majority_clients = [
        client for sid, client in pinned_clients.items() if sid not in minority
    ]
    write = work.wait_acknowledged(cut_at, *majority_clients)
    for sid in minority:
        ensemble.wait_for(partial(_is_silent, ensemble[sid]), f"{sid} serves nobody")
    time.sleep(max(0.0, cut_at + 1.5 - time.monotonic()))  # beyond every syncLimit
    healed_at = time.monotonic()
    blocked.heal(ensemble)
    clients = {pinned_clients[sid] for sid in minority}
    requests = [
        call
        for call in work.history.writes
        if call.client in clients and cut_at < call.called < healed_at
    ]
    acknowledged = [
        call for call in requests if call.returned and call.returned < healed_at
    ]
    return PartitionResult(
        (write.returned or 0) - cut_at, len(requests), len(acknowledged)
    )


def _is_silent(server: Server) -> bool:
    return not server.mode()
