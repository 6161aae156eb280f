"""No acknowledged write is lost across forty kill -9s."""

import time
from pathlib import Path
from random import Random
from statistics import median

import pytest

from tests.torture import figures
from tests.torture.verdict import LogArchive, check_history, delete_server_files
from tests.torture.workload import Workload, endpoints
from tools.harness.ensemble import Ensemble, Server, ours

pytestmark = pytest.mark.torture

STAGE = "kill -9"
KILL_COUNT = 40
WRITES_BETWEEN_KILLS = 80  # acknowledged between two kills, all three serving


def test_forty_kills_lose_no_acknowledged_write(tmp_path: Path, seed: int):
    rng = Random(seed)
    with (
        Ensemble(tmp_path, [ours] * 3, settings={"preAllocSize": 1024}) as ensemble,
        LogArchive(ensemble, tmp_path) as archive,
    ):
        ensemble.start()
        rejoin_times: list[tuple[bool, float]] = []
        with Workload(endpoints(ensemble), seed) as workload:
            workload.wait_acknowledged(time.monotonic())
            for number in range(KILL_COUNT):
                is_leader = number % 2 == 0
                followers = ensemble.followers()
                victim = ensemble.leader() if is_leader else rng.choice(followers)
                rejoin_times.append((is_leader, _kill(victim, workload)))
                victim.start()
                ensemble.wait_serving()
                workload.wait_for_more(WRITES_BETWEEN_KILLS)
        check_history(STAGE, workload.history, ensemble, archive)
    leader_rejoin_times = [s for was_leader, s in rejoin_times if was_leader]
    median_s, worst_s = median(leader_rejoin_times), max(leader_rejoin_times)
    figures.record_figure(
        STAGE, "of them leaders", len(leader_rejoin_times), f">= {KILL_COUNT // 2}"
    )
    figures.record_figure(STAGE, "acknowledged writes/s", f"{workload.rate:.0f}")
    figures.record_figure(STAGE, "leader killed: back, median", f"{median_s:.2f} s")
    figures.record_figure(STAGE, "leader killed: back, worst", f"{worst_s:.2f} s")
    assert len(rejoin_times) == KILL_COUNT, "void"
    assert len(leader_rejoin_times) >= KILL_COUNT // 2, "void"
    assert len(workload.history.acknowledged) >= KILL_COUNT * WRITES_BETWEEN_KILLS, (
        "void: hardly a write"
    )
    figures.count(STAGE, "kills survived", len(rejoin_times))
    delete_server_files(tmp_path)


def _kill(victim: Server, workload: Workload) -> float:
    """Kill a server; return the seconds until a new write is acknowledged."""
    victim.kill()
    killed_at = time.monotonic()
    write = workload.wait_acknowledged(killed_at)
    assert write.returned is not None
    return write.returned - killed_at
