"""A rolling upgrade from the last release to the current code, under load."""

import time
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.released.trees import RELEASED_COMMITS, program, tree
from tests.torture import figures
from tests.torture.verdict import LogArchive, check_history, delete_server_files
from tests.torture.workload import Workload, endpoints
from tools.harness.ensemble import Ensemble, ours

ENSEMBLE_SIZES = (
    pytest.param(3, marks=pytest.mark.slow),
    pytest.param(5, marks=pytest.mark.torture),
)
WRITES_PER_UPGRADE = 100  # writes that are acknowledged between two servers


def launcher_of(commit: str) -> Callable[[Path], list[str]]:
    """Return a launcher for that commit's node."""
    return lambda config: program(commit, "node", str(config))


@pytest.mark.full
@pytest.mark.parametrize("size", ENSEMBLE_SIZES)
def test_rolling_upgrade_loses_no_acknowledged_write(size: int, tmp_path: Path) -> None:
    commit = RELEASED_COMMITS[-1]
    settings = {"preAllocSize": 1024}
    with (
        Ensemble(tmp_path, [launcher_of(commit)] * size, settings=settings) as ensemble,
        LogArchive(ensemble, tmp_path) as archive,
    ):
        leader = ensemble.start()
        start_s = time.monotonic()
        with Workload(endpoints(ensemble), seed=size, timeout_ms=10_000) as work:
            for server in [*ensemble.followers(), leader]:
                work.wait_for_more(WRITES_PER_UPGRADE)
                assert str(tree(commit)) in server.process.args
                server.stop()
                server.launcher = ours
                server.start()
                ensemble.wait_serving()
            work.wait_for_more(WRITES_PER_UPGRADE)
        elapsed_s = time.monotonic() - start_s
        check_history("upgrades", work.history, ensemble, archive)
        for server in ensemble.servers:
            assert str(tree(commit)) not in server.process.args
    writes = len(work.history.acknowledged)
    seen = f"{writes} writes, {elapsed_s:.0f} s, 0 lost"
    figures.record_figure("upgrades", f"{size} servers from {commit}", seen)
    delete_server_files(tmp_path)
