"""No acknowledged write is lost across many kill -9s."""

import time
from pathlib import Path
from random import Random
from statistics import median

import pytest

from tests.torture import figures
from tests.torture.verdict import LogArchive, check_history, delete_server_files
from tests.torture.workload import Workload, endpoints
from tools.harness.ensemble import Ensemble, Launcher, Server, ours
from tools.harness.java import java

WRITES_BETWEEN_KILLS = 80  # acknowledged between two kills, all three serving


@pytest.mark.torture
def test_forty_kills_lose_no_acknowledged_write(tmp_path: Path, seed: int):
    _check_kills("kill -9", [ours] * 3, 40, tmp_path, seed)


@pytest.mark.pypy
@pytest.mark.full(in_system=["4"])
@pytest.mark.usefixtures("on_pypy")
@pytest.mark.parametrize("kill_count", [4, pytest.param(50, marks=pytest.mark.long)])
def test_kills_on_pypy_lose_no_acknowledged_write(kill_count, tmp_path, seed):
    _check_kills(f"{kill_count} kills on PyPy", [ours] * 3, kill_count, tmp_path, seed)


@pytest.mark.pypy
@pytest.mark.interop
@pytest.mark.long
@pytest.mark.usefixtures("on_pypy")
def test_kills_on_pypy_and_java_lose_no_acknowledged_write(tmp_path, seed):
    _check_kills("kills on PyPy and Java", [ours, java, ours], 50, tmp_path, seed)


def _check_kills(
    stage: str, launchers: list[Launcher], kill_count: int, folder: Path, seed: int
) -> None:
    """Kill the leader and a follower in turn under load, and check the history."""
    rng = Random(seed)
    with (
        Ensemble(folder, launchers, settings={"preAllocSize": 1024}) as ensemble,
        LogArchive(ensemble, folder) as archive,
    ):
        ensemble.start()
        rejoin_times: list[tuple[bool, float]] = []
        with Workload(endpoints(ensemble), seed) as workload:
            workload.wait_acknowledged(time.monotonic())
            for number in range(kill_count):
                is_leader = number % 2 == 0
                followers = ensemble.followers()
                victim = ensemble.leader() if is_leader else rng.choice(followers)
                rejoin_times.append((is_leader, _kill(victim, workload)))
                victim.start()
                ensemble.wait_serving()
                workload.wait_for_more(WRITES_BETWEEN_KILLS)
        check_history(stage, workload.history, ensemble, archive)
    leader_rejoin_times = [s for was_leader, s in rejoin_times if was_leader]
    median_s, worst_s = median(leader_rejoin_times), max(leader_rejoin_times)
    figures.record_figure(
        stage, "of them leaders", len(leader_rejoin_times), f">= {kill_count // 2}"
    )
    figures.record_figure(stage, "acknowledged writes/s", f"{workload.rate:.0f}")
    figures.record_figure(stage, "leader killed: back, median", f"{median_s:.2f} s")
    figures.record_figure(stage, "leader killed: back, worst", f"{worst_s:.2f} s")
    assert len(rejoin_times) == kill_count, "void"
    assert len(leader_rejoin_times) >= kill_count // 2, "void"
    assert len(workload.history.acknowledged) >= kill_count * WRITES_BETWEEN_KILLS, (
        "void: hardly a write"
    )
    figures.count(stage, "kills survived", len(rejoin_times))
    delete_server_files(folder)


def _kill(victim: Server, workload: Workload) -> float:
    """Kill a server; return the seconds until a new write is acknowledged."""
    victim.kill()
    killed_at = time.monotonic()
    write = workload.wait_acknowledged(killed_at)
    assert write.returned is not None
    return write.returned - killed_at
