"""`labctl check history`: two independent checkers, and a count of stale reads.

The zxid checker verifies the zxids in the servers' replies against their own
logs.  The other checker knows no zxids and looks for any order that explains the
answers.  Stale reads are allowed; they are counted and one is shown.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.errors import (
    BROKEN,
    CONFLICT,
    DONE,
    INCONCLUSIVE,
    NO_MATCH,
    USAGE,
    LabError,
)
from labctl.base.i18n.text import Text
from labctl.core.clients import linearizability, zxid_order
from labctl.core.clients.background import running
from labctl.core.clients.endpoints import nodes_by_port
from labctl.core.clients.history import Call, History
from labctl.core.clients.history import load as read_history
from labctl.core.clients.txn_logs import (
    Contradiction,
    Entries,
    entries_in,
    final_history,
)
from labctl.core.lab.open_lab import OpenLab
from node.wire.txn import TxnHeader, header_of
from node.zxid import show

_PROBLEMS_SHOWN_MAX = 5
_VERDICTS = {
    DONE: (Mark.GOOD, "data.check.good"),
    BROKEN: (Mark.BAD, "data.check.bad"),
    INCONCLUSIVE: (Mark.WARNING, "data.check.open"),
}


class StaleRead(NamedTuple):
    """A read that missed a write acknowledged before the read began."""

    read: Call
    missed: Call

    @property
    def staleness_ms(self) -> float:
        """The time from the write's acknowledgement to the start of the read."""
        return (self.read.called - _reply_time(self.missed)) * 1000


def newest_history(lab: OpenLab) -> Path:
    """Return the lab's newest history, ignoring loads that are still running."""
    if any(client.what == "load" for client in running(lab.folder)):
        raise LabError.of("data.check.running", CONFLICT)
    paths = (lab.folder / "histories").glob("*.jsonl")
    latest = max(paths, key=lambda path: path.stat().st_mtime, default=None)
    if latest is None:
        raise LabError.of("data.check.none", NO_MATCH)
    return latest


def check_file(path: Path, servers: Sequence[Entries]) -> "HistoryReport":
    """Check a history file against the servers' transaction logs."""
    try:
        history = read_history(path)
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise LabError.of(
            "data.check.unreadable", USAGE, path=path, why=error
        ) from None
    doubts = [] if "end" in history.marks else [Text("data.doubt.cut")]
    sessions = {call.session for call in history.calls}
    by_zxid: list[str] | None = None
    try:
        final_txns = final_history(servers)
    except Contradiction as error:
        by_zxid = [str(error)]
    else:
        log_warning = _log_gap_warning(history, final_txns)
        if log_warning is None:
            own_txns = [txn for txn in final_txns if txn.session in sessions]
            by_zxid = zxid_order.check(history, own_txns)
        else:
            doubts.append(log_warning)
    load = history.marks.get("load", {})
    if _has_other_writers(servers, str(load.get("root", "")), sessions):
        doubts.append(Text("data.doubt.strangers", {"root": load["root"]}))
    stale, synced = stale_reads(history)
    by_order = linearizability.check(history)
    return HistoryReport(path, history, by_zxid, by_order, stale, synced, doubts)


def _log_gap_warning(history: History, final_txns: Sequence[TxnHeader]) -> Text | None:
    zxids = [write.zxid for write in history.acknowledged]
    if not final_txns:
        return Text("data.doubt.no-logs")
    if zxids and final_txns[0].zxid > min(zxids):
        params = {"first": show(final_txns[0].zxid), "asked": show(min(zxids))}
        return Text("data.doubt.late-logs", params)
    return None


def _has_other_writers(logs: Sequence[Entries], root: str, sessions: set[int]) -> bool:
    """Return whether other clients wrote below the load's root znode."""
    root_bytes = root.encode()
    return bool(root) and any(
        root_bytes in entry and header_of(entry).session not in sessions
        for entries in logs
        for entry in entries.values()
    )


def stale_reads(history: History) -> tuple[list[StaleRead], list[StaleRead]]:
    """Return the stale plain reads, and the stale reads that followed a sync."""
    # By path: each write that was the newest one when it was acknowledged.
    newest: dict[str, list[Call]] = defaultdict(list)
    for write in sorted(history.acknowledged, key=_reply_time):
        writes = newest[write.path]
        if not writes or write.zxid > writes[-1].zxid:
            writes.append(write)
    syncs = {(c.session, c.cxid): c for c in history.calls if c.kind == "sync"}
    write_ids = {(write.session, write.cxid) for write in history.writes}
    reads: list[StaleRead] = []
    synced: list[StaleRead] = []
    for read in history.calls:
        preceding_id = read.session, read.behind
        if read.kind != "get" or read.returned is None or preceding_id in write_ids:
            continue
        started = syncs.get(preceding_id, read).called
        writes = newest[read.path]
        index = bisect_left(writes, started, key=_reply_time) - 1
        if index >= 0 and writes[index].zxid > read.zxid:
            (synced if read.behind else reads).append(StaleRead(read, writes[index]))
    return reads, synced


def _reply_time(call: Call) -> float:
    return call.returned or 0.0


def check_history(lab: OpenLab, file: Path | None) -> "HistoryReport":
    """Check a history; by default, the lab's newest."""
    path = file or newest_history(lab)
    logs = [entries_in(lab.runtime.open_txn_logs(sid)) for sid in lab.topology.sids]
    return replace(check_file(path, logs), nodes=nodes_by_port(lab))


@dataclass
class HistoryReport(Result):
    """The findings of both checkers in one history file, and its stale reads."""

    path: Path
    history: History
    zxid_problems: list[str] | None  # None: the logs do not say enough
    order_problems: list[str]
    stale: list[StaleRead]
    stale_synced: list[StaleRead]
    doubts: list[Text]
    nodes: dict[int, int] = field(default_factory=dict)  # their ids, by client port

    @property
    def counts(self) -> Json:
        """How many requests of each kind the history has."""
        history = self.history
        return {
            "writes": len(history.acknowledged),
            "unknown": len(history.unknown),
            "reads": sum(call.kind == "get" for call in history.calls),
            "clients": len({call.client for call in history.calls}),
            "stale": len(self.stale),
            "synced": len(self.stale_synced),
        }

    @property
    def code(self) -> int:
        """The exit code: 8 if a guarantee is broken, 9 if that cannot be decided."""
        if self.doubts:
            return INCONCLUSIVE
        return BROKEN if self.order_problems or self.zxid_problems else DONE

    def show(self, console: Console) -> None:
        """Print what each checker found."""
        params = self.counts
        console.heading(Text("data.check.head", params))
        console.note(str(self.path))
        console.gap()
        if self.zxid_problems is not None:
            _print_result(console, "zxid_order", self.zxid_problems)
        _print_result(console, "linear", self.order_problems)
        key = "data.check.stale" if self.stale else "data.check.fresh"
        console.item(Mark.GOOD, Text(key, params))
        if self.stale:
            stalest = max(self.stale, key=lambda stale: stale.staleness_ms)
            example = {
                "node": self.nodes.get(stalest.read.endpoint, 0),
                "path": stalest.read.path,
                "value": stalest.read.value,
                "zxid": show(stalest.read.zxid),
                "new": stalest.missed.data,
                "new_zxid": show(stalest.missed.zxid),
                "ms": f"{stalest.staleness_ms:.0f}",
            }
            with console.indented():
                console.note(Text("data.check.example", example))
        if self.stale_synced:
            console.item(Mark.WARNING, Text("data.check.stale-synced", params))
        for log_warning in self.doubts:
            console.item(Mark.WARNING, Text("data.check.doubt", {"why": log_warning}))
        mark, key = _VERDICTS[self.code]
        console.result(mark, Text(key))

    def document(self, console: Console) -> Json:
        """Return the counts and each checker's findings."""
        return {
            **self.counts,
            "file": str(self.path),
            "zxid_order": self.zxid_problems,
            "linear": self.order_problems,
            "code": self.code,
        }


def _print_result(console: Console, checker: str, problems: list[str]) -> None:
    params = {"count": len(problems)}
    key = f"data.check.{checker}"
    message = Text(f"{key}.bad" if problems else f"{key}.good", params)
    console.item(Mark.of(not problems), message)
    with console.indented():
        for problem in problems[:_PROBLEMS_SHOWN_MAX]:
            console.print(problem)
