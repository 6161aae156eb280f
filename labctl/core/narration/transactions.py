"""`labctl log`: each transaction, and its status on each node.

The recording shows which nodes logged and committed each zxid; the transaction logs on
disk supply the contents.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import ATTENTION, BAD, GOOD, NOTE, Mark
from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.log_comparison import (
    Spans,
    spans_contain,
    union_spans,
    zxid_status,
)
from node.wire.client import Op
from node.wire.jute import read_ustring
from node.wire.txn import HEADER_BYTES, header_of
from node.zxid import show

_OP_NAMES: Mapping[int, str] = {
    value: name.lower().replace("_", "-")
    for name, value in vars(Op).items()
    if isinstance(value, int)
}
_OPS_WITH_PATH = (
    Op.CREATE,
    Op.CREATE2,
    Op.CREATE_CONTAINER,
    Op.CREATE_TTL,
    Op.DELETE,
    Op.SET_DATA,
    Op.SET_ACL,
    Op.CHECK,
    Op.DELETE_CONTAINER,
)
_FATE_ROLES = {"logged": ATTENTION, "doomed": BAD, "cut": BAD, "": NOTE}
_SPELLED_COLUMNS_MAX = 3  # with more servers, a tick stands for "committed"


class LogRow(NamedTuple):
    """The status of one transaction on every node."""

    zxid: int
    what: str  # create, set-data, … ; "" if no disk at hand holds it
    path: str
    fates: Mapping[int, str]  # node -> logged | committed | doomed | cut | before | ""


def log_rows(
    cluster: ClusterState, entries: Mapping[int, Mapping[int, bytes]], last: int
) -> list[LogRow]:
    """Return the latest zxids, ascending, with their status on each node.

    `entries` are the transactions on each node's disk now, by zxid.
    """
    spans: Spans = ()
    for peer in cluster.peers.values():
        spans = union_spans(spans, union_spans(peer.log.logged, peer.log.cut))
    on_disk = (zxid for log in entries.values() for zxid in log)
    zxids = sorted({*_newest_zxids(spans, last), *on_disk})[-last:]
    return [row for zxid in zxids for row in _rows_of(cluster, entries, zxid)]


def _rows_of(
    cluster: ClusterState, entries: Mapping[int, Mapping[int, bytes]], zxid: int
) -> Iterable[LogRow]:
    """Yield a row for each transaction with this zxid: standalone servers clash."""
    fates = _status_by_node(cluster, entries, zxid)
    held = {sid: log[zxid] for sid, log in entries.items() if zxid in log}
    if not held:
        yield LogRow(zxid, "", "", fates)
    for header, entry in {e[:HEADER_BYTES]: e for e in held.values()}.items():
        others = (sid for sid in held if not held[sid].startswith(header))
        yield LogRow(zxid, *describe_txn(entry), fates | dict.fromkeys(others, ""))


def _newest_zxids(spans: Spans, count: int) -> Iterable[int]:
    for first, end in reversed(spans):
        low = max(first, end - count + 1)
        yield from range(low, end + 1)
        count -= end - low + 1
        if count <= 0:
            return


def _status_by_node(
    cluster: ClusterState, entries: Mapping[int, Mapping[int, bytes]], zxid: int
) -> dict[int, str]:
    statuses = {}
    for sid, peer in sorted(cluster.peers.items()):
        outcome = zxid_status(peer.log, zxid, cluster.agreed, cluster.epoch)
        if not outcome and zxid in entries.get(sid, {}):
            outcome = "committed" if spans_contain(cluster.agreed, zxid) else "logged"
        statuses[sid] = outcome
    return statuses


def describe_txn(entry: bytes) -> tuple[str, str]:
    """Return the transaction's type and, if it has one, its path."""
    head = header_of(entry)
    name = _OP_NAMES.get(head.type, str(head.type))
    if head.type in _OPS_WITH_PATH:
        path, _ = read_ustring(entry, HEADER_BYTES)
        return name, path or ""
    if head.type in (Op.CREATE_SESSION, Op.CLOSE_SESSION):
        return name, show(head.session)
    return name, ""


@dataclass
class LogComparison(Result):
    """The newest transactions, with their status on each of these nodes."""

    rows: Sequence[LogRow]
    sids: Sequence[int]
    java_nodes: tuple[int, ...] = ()
    has_earlier: bool = False  # older transactions are left out
    loss: Text | None = None  # of committed transactions
    by_code: bool = False  # the lab runs a student's Zab; the rest is about that code
    confirmed: Mapping[int, Sequence[int]] = field(default_factory=dict)  # by zxid
    findings: Sequence[Text] = ()

    def show(self, console: Console) -> None:
        """Print one row for each zxid, one column for each node."""
        rows = self.rows
        if not rows:
            console.result(Mark.NONE, Text("log.none"))
            return
        console.heading(Text("log.head"))
        console.gap()
        console.table([self._cells(row) for row in rows], shortened="path")
        console.gap()
        self._print_legend(console)
        console.gap()
        if len({row.zxid for row in rows}) < len(rows):
            console.warning(Text("log.clash"), Mark.BAD)
        if self.loss:
            console.warning(self.loss, Mark.BAD)
        for finding in self.findings:
            console.warning(finding)

    def _print_legend(self, console: Console) -> None:
        rows = self.rows
        seen = {row.fates[sid] for row in rows for sid in self.sids} - {""}
        if len(self.sids) <= _SPELLED_COLUMNS_MAX:
            seen.discard("committed")
        terms: list[tuple[Content, Text]] = []
        for name in sorted(seen):
            meaning = Text(f"fate.{name}.why")
            if self.by_code:
                meaning = meaning.variant("replication.{}") or meaning
            terms.append((self._fate(name), meaning))
        if self.confirmed:
            terms.append((Text("column.confirmed"), Text("replication.confirmed")))
        legend = [{"term": term, "meaning": Styled(why, NOTE)} for term, why in terms]
        console.table(legend, headings=False)
        if any(row.what.endswith("-session") for row in rows):
            console.note(Text("log.sessions"))
        if any(row.what == "error" for row in rows):
            console.note(Text("transactions.errors"))
        if self.has_earlier:
            params = {"count": len(rows), "more": 10 * len(rows)}
            console.note(Text("transactions.cut", params))
        if self.java_nodes:
            console.note(Text("java.log", {"nodes": self.java_nodes}))

    def _fate(self, name: str) -> Content:
        if name == "committed" and len(self.sids) > _SPELLED_COLUMNS_MAX:
            return Styled(Mark.GOOD.glyph, GOOD)
        return Styled(Text(f"fate.{name or 'none'}"), _FATE_ROLES.get(name, ""))

    def _cells(self, row: LogRow) -> dict[str, Content]:
        cells: dict[str, Content] = {"zxid": show(row.zxid)}
        if any(other.what for other in self.rows):  # a kept run has no disks
            kind = row.what.replace("create2", "create")  # it differs only in its reply
            cells |= {"txn": kind or "?", "path": row.path}
        if self.confirmed:
            cells["confirmed"] = self._confirmers(row)
        for sid in self.sids:
            cells[f"n{sid}"] = self._fate(row.fates[sid])
        return cells

    def _confirmers(self, row: LogRow) -> str:
        if row.zxid not in self.confirmed:
            return ""
        return " ".join(f"n{sid}" for sid in self.confirmed[row.zxid]) or "-"

    def document(self, console: Console) -> Json:
        """Return the transactions and their status as JSON."""
        return {"log": [_row_to_json(row, self.sids) for row in self.rows]}


def _row_to_json(row: LogRow, sids: Sequence[int]) -> dict[str, Any]:
    return {
        "zxid": show(row.zxid),
        "type": row.what or None,
        "path": row.path or None,
        "nodes": {str(sid): row.fates[sid] or None for sid in sids},
    }
