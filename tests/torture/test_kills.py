"""No acknowledged write is lost across forty kill -9s."""

import time
from pathlib import Path
from random import Random
from statistics import median

import pytest

from tests.e2e.ensemble import Ensemble, Server, ours
from tests.sample import times
from tests.torture import figures
from tests.torture.verdict import Archive, check_history, delete_server_files
from tests.torture.workload import Workload, endpoints

pytestmark = [pytest.mark.torture, pytest.mark.timeout(900)]

STAGE = "kill -9"
KILLS = times(40)
WRITES_BETWEEN_KILLS = 80  # acknowledged between two kills, all three serving


def test_forty_kills_lose_no_acknowledged_write(tmp_path: Path, seed: int):
    rng = Random(seed)
    with (
        Ensemble(tmp_path, [ours] * 3, settings={"preAllocSize": 1024}) as ensemble,
        Archive(ensemble, tmp_path) as archive,
    ):
        ensemble.start()
        rejoin_times: list[tuple[bool, float]] = []
        with Workload(endpoints(ensemble), seed) as work:
            work.wait_acknowledged(time.monotonic())
            for number in range(KILLS):
                is_leader = number % 2 == 0
                followers = ensemble.followers()
                victim = ensemble.leader() if is_leader else rng.choice(followers)
                rejoin_times.append((is_leader, _kill(victim, work)))
                victim.start()
                ensemble.wait_serving()
                work.wait_for_more(WRITES_BETWEEN_KILLS)
        check_history(STAGE, work.history, ensemble, archive)
    leader_rejoin_times = [s for was_leader, s in rejoin_times if was_leader]
    middle, worst = median(leader_rejoin_times), max(leader_rejoin_times)
    figures.note(STAGE, "of them leaders", len(leader_rejoin_times), f">= {KILLS // 2}")
    figures.note(STAGE, "acknowledged writes/s", f"{work.rate:.0f}")
    figures.note(STAGE, "leader killed: back, median", f"{middle:.2f} s")
    figures.note(STAGE, "leader killed: back, worst", f"{worst:.2f} s")
    assert len(rejoin_times) == KILLS, "void"
    assert len(leader_rejoin_times) >= KILLS // 2, "void"
    assert len(work.history.acknowledged) >= KILLS * WRITES_BETWEEN_KILLS, (
        "void: hardly a write"
    )
    figures.count(STAGE, "kills survived", len(rejoin_times))
    delete_server_files(tmp_path)


def _kill(victim: Server, work: Workload) -> float:
    """Kill a server; return the seconds until a new write is acknowledged."""
    victim.kill()
    killed_at = time.monotonic()
    write = work.wait_acknowledged(killed_at)
    assert write.returned is not None
    return write.returned - killed_at
