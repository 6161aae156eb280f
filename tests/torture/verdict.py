"""Checks a torture test's client history against the servers' logs."""

import contextlib
import shutil
import threading
from collections import Counter
from pathlib import Path

from labctl.core.clients import linearizability, zxid_order
from labctl.core.clients.history import READ_OPS, History
from labctl.core.clients.txn_logs import entries_in, final_history
from labctl.core.runtimes.files import log_files
from node.wire.txn import TxnHeader
from tests.support.floods import assert_no_flood
from tests.torture import figures
from tests.torture.workload import endpoints, read_all_znodes
from tools.harness.ensemble import Ensemble

WRITES_MIN = 300  # fewer prove nothing


def settle(ensemble: Ensemble) -> None:
    """Wait until all servers are serving and have the same last zxid."""
    ensemble.wait_serving()
    ensemble.wait_in_sync()
    for server in ensemble.servers:
        assert "Traceback" not in server.log(), f"{server.folder}\n{server.log()}"
        if server.events.exists():
            assert_no_flood(server.folder)


class LogArchive:
    """Preserves every log file that the servers create, even if they delete it.

    A SNAP replaces a server's log, so after a few faults no server has the beginning.
    Hard links preserve the files, and still reflect truncation.
    """

    def __init__(self, ensemble: Ensemble, folder: Path):
        self.servers = {s.data: folder / f"logs{s.sid}" for s in ensemble.servers}
        self._stop_event = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    @property
    def folders(self) -> list[Path]:
        """The log folder of each server."""
        return list(self.servers.values())

    def __enter__(self) -> "LogArchive":
        """Start watching for new log files."""
        for kept in self.folders:
            kept.mkdir()
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        """Archive any last files, and stop watching."""
        self._stop_event.set()
        self._thread.join(10)
        self.link_new_logs()

    def _run(self) -> None:
        while not self._stop_event.wait(0.05):
            self.link_new_logs()

    def link_new_logs(self) -> None:
        """Hard-link any new log files."""
        for data, kept in self.servers.items():
            for log in data.glob("log.*"):
                with contextlib.suppress(FileNotFoundError, FileExistsError):
                    (kept / f"{log.name}.{log.stat().st_ino}").hardlink_to(log)


def check_history(
    stage: str, history: History, ensemble: Ensemble, archive: LogArchive
) -> None:
    """Run both checkers, once all servers are healed and in sync."""
    settle(ensemble)
    read_all_znodes(history, endpoints(ensemble))
    archive.link_new_logs()
    keep_dir = archive.folders[0].parent
    check_against_logs(stage, history, merged_history(archive.folders), keep_dir)


def check_against_logs(
    stage: str, history: History, final_log: list[TxnHeader], keep_dir: Path
) -> None:
    """Fail unless the history is long enough and passes both checkers.

    The results go into the run's figures; a failing history is saved.
    """
    assert final_log, "void: no final history to judge by"
    report = zxid_order.check(history, final_log)
    order_violations = linearizability.check(history)
    write_counts = Counter((txn.session, txn.cxid) for txn in final_log)
    counts = [write_counts[write.session, write.cxid] for write in history.acknowledged]
    write_counts_text = f"{len(history.acknowledged)}, {len(history.unknown)}"
    figures.record_figure(
        stage, "writes acknowledged, never answered", write_counts_text
    )
    figures.record_figure(stage, "reads and events judged", _observation_count(history))
    regression_count = sum(problem.startswith("rule 5") for problem in report)
    summary = (
        f"{counts.count(0)}, {sum(count > 1 for count in counts)}, {regression_count}"
    )
    figures.record_figure(
        stage, "acknowledged but lost, twice, zxids back", summary, "0, 0, 0"
    )
    call_count = sum(map(len, linearizability.operations_by_znode(history).values()))
    description = f"violations: zxid order, linearizability of {call_count} calls"
    figures.record_figure(
        stage, description, f"{len(report)}, {len(order_violations)}", "0, 0"
    )
    assert len(counts) >= WRITES_MIN, f"void: only {len(counts)} acknowledged writes"
    if report or order_violations:
        history_path = keep_dir / "history.jsonl"
        history_path.write_text("".join(history.lines()))
        summary = "\n".join((report + order_violations)[:10])
        raise AssertionError(f"see {history_path}\n{summary}")


def _observation_count(history: History) -> int:
    reads = sum(call.kind in READ_OPS for call in history.calls)
    return reads + len(history.events)


def merged_history(folders: list[Path]) -> list[TxnHeader]:
    """Return the merged history of the logs in these directories."""
    return final_history([entries_in(log_files(folder)) for folder in folders])


def delete_server_files(folder: Path) -> None:
    """Delete the servers' files after a passing test, because logs are large."""
    shutil.rmtree(folder, ignore_errors=True)
