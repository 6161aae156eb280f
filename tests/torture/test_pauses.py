"""Servers that are paused with SIGSTOP for longer than their timeouts."""

import time
from pathlib import Path
from random import Random

import pytest

from tests.torture import figures
from tests.torture.verdict import (
    WRITES_MIN,
    LogArchive,
    check_history,
    delete_server_files,
)
from tests.torture.workload import Workload, endpoints
from tools.harness.ensemble import Ensemble, Server, ours

pytestmark = [pytest.mark.torture, pytest.mark.usefixtures("each_interpreter")]

PAUSE_COUNT = 6
SESSION_TIMEOUT_MS = 1200
PAUSE_S = 1.5 * SESSION_TIMEOUT_MS / 1000
SYNC_LIMIT_S = 1.0
SETTINGS: dict[str, object] = {"syncLimit": 5, "initLimit": 10, "preAllocSize": 1024}


def test_ensemble_survives_pauses_longer_than_the_sync_limit(tmp_path: Path, seed: int):
    assert PAUSE_S > SYNC_LIMIT_S, "void"
    rng, rejoin_times = Random(seed), []
    with (
        Ensemble(tmp_path, [ours] * 3, settings=SETTINGS) as ensemble,
        LogArchive(ensemble, tmp_path) as archive,
    ):
        ensemble.start()
        workload = Workload(endpoints(ensemble), seed, timeout_ms=SESSION_TIMEOUT_MS)
        pinned_clients = {
            sid: workload.pin(endpoint)
            for sid, endpoint in enumerate(endpoints(ensemble), 1)
        }
        with workload:
            workload.wait_acknowledged(time.monotonic())
            for number in range(PAUSE_COUNT):
                leader = ensemble.leader()
                followers = [s for s in ensemble.servers if s is not leader]
                server = rng.choice(followers) if number % 2 else leader
                running_clients = [
                    pinned_clients[s.sid] for s in ensemble.servers if s is not server
                ]
                rejoin_times.append(_pause(server, workload, running_clients))
                ensemble.wait_serving()
                workload.wait_for_more(WRITES_MIN // PAUSE_COUNT + 1)
        check_history("pauses", workload.history, ensemble, archive)
        expiring_server_count = sum(
            "Expiring session" in server.log() for server in ensemble.servers
        )
    worst_time_text = f"{max(rejoin_times):.2f} s"
    figures.record_figure("pauses", "majority serves again, worst", worst_time_text)
    assert len(rejoin_times) == PAUSE_COUNT, "void"
    assert expiring_server_count, "void: no session has expired"
    figures.count("pauses", "SIGSTOPs survived", len(rejoin_times))
    delete_server_files(tmp_path)


def _pause(server: Server, workload: Workload, running_clients: list[int]) -> float:
    """Pause a server; return how long the others took to acknowledge a write."""
    server.pause()
    since_s = time.monotonic()
    try:
        write = workload.wait_acknowledged(since_s, *running_clients)
        time.sleep(max(0.0, since_s + PAUSE_S - time.monotonic()))
    finally:
        server.resume()
    assert write.returned is not None
    return write.returned - since_s
