"""An empty server syncs a million znodes on its first attempt, under load."""

from pathlib import Path

import pytest

from node.storage.snapshot import file_chunks
from node.tree.znodes import Tree, Znode
from tests.torture import figures
from tests.torture.workload import Workload, endpoints
from tools.harness.ensemble import Ensemble, Server, ours

pytestmark = [pytest.mark.torture, pytest.mark.usefixtures("each_interpreter")]

STAGE = "large tree"
FOLDER_COUNT, NODES_PER_FOLDER = 1_000, 1_000
LAST_ZXID = 0x100000001
TIMEOUT_SETTINGS = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5}
PEAK_MEMORY_RATIO_MAX = 1.5  # times what the tree takes
JOIN_TIMEOUT_S = 300


def test_empty_server_syncs_a_million_znodes_on_the_first_attempt(
    tmp_path: Path, seed: int
) -> None:
    with Ensemble(tmp_path, [ours] * 3, settings=TIMEOUT_SETTINGS) as ensemble:
        first, second, third = ensemble.servers
        _write_large_snapshot(first, second)
        for server in (first, second):
            server.start()
        ensemble.wait_for(
            lambda: first.mode() and second.mode(), "two serve", JOIN_TIMEOUT_S
        )
        leader = ensemble.leader()
        with Workload(endpoints(ensemble)[:2], seed, timeout_ms=20_000) as work:
            work.wait_for_more(100)
            third.start()
            ensemble.wait_for(
                lambda: third.mode() == "follower", "the third follows", JOIN_TIMEOUT_S
            )
            work.wait_for_more(100)
        assert ensemble.leader() is leader
        sync_plans = [
            e for e in leader.events_named("SyncPlanned") if e["sid"] == third.sid
        ]
        peak_kib, tree = _memory_kib(third, "VmHWM"), _memory_kib(leader, "VmRSS")
        figures.record_figure(
            STAGE, "snapshots until the third server followed", len(sync_plans), 1
        )
        figures.record_figure(
            STAGE,
            "its peak memory, in trees",
            f"{peak_kib / tree:.2f}",
            f"<= {PEAK_MEMORY_RATIO_MAX}",
        )
        assert [plan["mode"] for plan in sync_plans] == ["SNAP"]
        assert peak_kib <= PEAK_MEMORY_RATIO_MAX * tree, (
            f"{peak_kib} KiB at the peak, the tree is {tree}"
        )


def _write_large_snapshot(*servers: Server) -> None:
    """Write a large snapshot into these servers' data directories."""
    tree = Tree()
    for folder in range(FOLDER_COUNT):
        tree.insert(f"/big{folder}", Znode(b"", -1, 0, LAST_ZXID))
        for number in range(NODES_PER_FOLDER):
            path = f"/big{folder}/znode-{number:06}"
            tree.insert(
                path, Znode(b"a value of 32 bytes, like many a", -1, 0, LAST_ZXID)
            )
    snapshot = b"".join(file_chunks(tree, LAST_ZXID))
    for server in servers:
        (server.data / f"snapshot.{LAST_ZXID:x}").write_bytes(snapshot)
        for name in ("acceptedEpoch", "currentEpoch"):
            (server.data / name).write_text("1")


def _memory_kib(server: Server, metric: str) -> int:
    """Return a memory statistic of the server process from /proc, in KiB."""
    assert server.process is not None
    status = Path(f"/proc/{server.process.pid}/status").read_text()
    (line,) = [line for line in status.splitlines() if line.startswith(f"{metric}:")]
    return int(line.split()[1])
