"""A serving node does its log, config and output I/O in background threads."""

import asyncio
import io
import threading
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from node.broadcast import effects as do
from node.config.config import load_config
from node.shell import zklog
from node.shell.eventlog import EventLog
from node.shell.server import Node
from node.shell.zklog import ZkLog, log_context
from node.wording.line import V3_5, Line, LogContext
from tests.node.storage.stores import create


@asynccontextmanager
async def serving(folder: Path) -> AsyncIterator[Node]:
    """Yield a serving standalone node that listens on no port."""
    path = folder / "zoo.cfg"
    path.write_text(f"dataDir={folder}/data\nclientPort=2181\n")
    config = load_config(str(path))
    log = ZkLog(log_context(config), io.StringIO())
    node = Node(config, EventLog("", "", 0, ""), log)
    node.server.boot()
    try:
        yield node
    finally:
        node.stop("test")


def test_log_is_read_for_a_diff_in_another_thread(tmp_path, monkeypatch):
    threads = set()

    async def run() -> None:
        async with serving(tmp_path) as node:
            names = node.store.log_disk.names
            read = asyncio.Event()

            def list_files() -> list[str]:
                threads.add(threading.current_thread())
                node.loop.call_soon_threadsafe(read.set)
                return names()

            monkeypatch.setattr(node.store.log_disk, "names", list_files)
            node.server.perform([do.ReadLog(1, 1, 2)])
            await read.wait()
            monkeypatch.undo()

    asyncio.run(run())
    assert threading.main_thread() not in threads


def slow_reconfig(node: Node, steps: list[str]) -> threading.Event:
    """Begin to save a configuration; the save ends when the returned event is set."""
    disk = threading.Event()

    def save(*_ensembles: object) -> None:
        assert threading.current_thread() is not threading.main_thread()
        disk.wait()
        steps.append("saved")

    node.config_files.save = save
    ensemble = node.server.membership.committed
    node.configure(ensemble, ensemble)
    return disk


def test_reconfig_is_saved_in_a_thread_before_later_writes_are_durable(tmp_path):
    steps: list[str] = []

    async def run() -> None:
        async with serving(tmp_path) as node:
            disk = slow_reconfig(node, steps)
            durable_event = asyncio.Event()
            node.store.append([(1, create(1))])
            node.store.when_durable(durable_event.set)
            node.store.sync()
            steps.append("loop runs")
            disk.set()
            await durable_event.wait()
            steps.append("durable")

    asyncio.run(run())
    assert steps == ["loop runs", "saved", "durable"]


def test_snapshots_and_role_changes_wait_until_a_reconfig_is_saved(tmp_path):
    steps: list[str] = []

    async def run() -> None:
        async with serving(tmp_path) as node:
            node.store._trigger.txns = 10**6
            assert node.store.snapshot_due()
            disk = slow_reconfig(node, steps)
            is_due = node.store.snapshot_due()
            disk.set()
            node.store.flush()
            assert (is_due, steps) == (False, ["saved"])

    asyncio.run(run())


class BlockedOutput(io.StringIO):
    """An output stream that blocks until `open` is set."""

    def __init__(self) -> None:
        super().__init__()
        self.open = threading.Event()

    def write(self, text: str) -> int:
        assert threading.current_thread() is not threading.main_thread()
        self.open.wait()
        return super().write(text)


def test_blocked_output_drops_log_lines_and_reports_how_many(monkeypatch):
    out = BlockedOutput()
    log = ZkLog(LogContext(V3_5, 1, "", {}), out)
    log.write_in_background()
    monkeypatch.setattr(zklog, "BACKLOG_MAX", 2500)
    for number in range(10):
        log.write_line(Line("main", "QuorumPeer", f"line {number}".ljust(1000)))
    monkeypatch.undo()
    log.write_line(Line("main", "QuorumPeer", "last"))
    out.open.set()
    log.close()
    messages = [line.split("] - ")[-1].strip() for line in out.getvalue().splitlines()]
    notice = "7 log lines were dropped: the output was blocked"
    assert messages == ["line 0", "line 1", "line 2", notice, "last"]
