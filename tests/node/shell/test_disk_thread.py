"""Disk jobs run in a thread, never on the event loop."""

import asyncio
import threading
from unittest.mock import Mock

import pytest

from node.config.config import load_config
from node.faults.node_faults import NodeFaults
from node.shell.storage import WorkerThread, open_store


def test_fsync_never_runs_on_the_event_loop_thread_even_when_fast(tmp_path) -> None:
    path = tmp_path / "zoo.cfg"
    path.write_text(f"dataDir={tmp_path}\nclientPort=2181\n")
    threads = set()

    async def run() -> None:
        sync_worker = open_store(load_config(str(path)), Mock(), None).env.sync_worker
        results: asyncio.Queue[OSError | None] = asyncio.Queue()
        for _ in range(50):
            sync_worker.start(
                lambda: threads.add(threading.get_ident()), results.put_nowait
            )
            await results.get()
        sync_worker.close()

    asyncio.run(run())
    assert threads.isdisjoint({threading.get_ident()})


def test_event_loop_keeps_running_while_a_worker_job_blocks() -> None:
    async def run() -> None:
        worker = WorkerThread("SyncThread")
        disk = threading.Event()
        completions: asyncio.Queue[OSError | None] = asyncio.Queue()
        worker.start(disk.wait, completions.put_nowait)
        await asyncio.sleep(0)
        assert completions.empty()
        disk.set()
        assert await completions.get() is None
        worker.close()

    asyncio.run(run())


def test_worker_job_error_is_reported_once() -> None:
    error = OSError(5, "Input/output error")

    def fail() -> None:
        raise error

    async def run() -> None:
        worker = WorkerThread("SyncThread")
        completions: asyncio.Queue[OSError | None] = asyncio.Queue()
        worker.start(fail, completions.put_nowait)
        with pytest.raises(OSError, match="Input/output"):
            worker.finish()
        worker.start(fail, completions.put_nowait)
        assert await completions.get() is error
        assert completions.empty()
        worker.close()

    asyncio.run(run())


def test_slow_disk_does_not_block_the_event_loop_when_a_role_ends(tmp_path) -> None:
    path = tmp_path / "zoo.cfg"
    path.write_text(f"dataDir={tmp_path}\nclientPort=2181\n")
    faults = NodeFaults(Mock())
    faults.handle(b'{"id": "f1", "action": "fsync-delay", "ms": 600000}')

    async def run() -> None:
        env = open_store(load_config(str(path)), Mock(), faults).env
        for disk, worker in (
            (env.log_disk, env.sync_worker),
            (env.snap_disk, env.snapshot_worker),
        ):
            disk.write("file", 0, b"x")
            synced = threading.Event()

            def sync(disk=disk, synced=synced) -> None:
                disk.sync("file")
                synced.set()

            worker.start(sync, Mock())
            assert not synced.wait(0.05)
            worker.finish()  # the suite's timeout ends a wait for the delay
            assert synced.is_set()
            disk.sync("file")  # as for the last batch, on the loop's own thread
            worker.close()

    asyncio.run(run())
