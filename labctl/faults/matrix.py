"""Print the matrix of links between nodes, and the list of active faults."""

from collections.abc import Mapping, Sequence
from itertools import permutations
from typing import Any

from rich.table import Table

from labctl.cluster.lab import OpenLab
from labctl.cluster.status import NodeView
from labctl.config.fault_ledger import CLIENT_FAULTS
from labctl.console.glyphs import GLYPHS
from labctl.faults.active import Fault, FaultRow, fault_rows, merge_rows
from labctl.i18n.text import Text

MARKS: Mapping[str, str] = {"cut": "⊘", "hold": "❚", "delay": "~", "lose": "?"}
OPEN = "─"


def net_report(lab: OpenLab) -> None:
    """Print the matrix of links and the faults, as text or JSON."""
    views = lab.look()
    parts = fault_rows(lab)
    in_force = [row for row in parts if row.in_force]
    if lab.console.quiet:
        lab.console.document(net_document(lab, views, parts))
        return
    lab.console.print(Text("net.head"))
    lab.console.show(_matrix(lab, views, in_force))
    lab.console.print(Text("net.legend"))
    if not any(row.command == CLIENT_FAULTS for row in parts):
        lab.console.print(Text("net.clients"))
    print_faults(lab, merge_rows(parts))


def fault_report(lab: OpenLab) -> None:
    """Print the active faults, as text or JSON."""
    active = merge_rows(fault_rows(lab))
    if lab.console.quiet:
        shown = [document(fault) for fault in active]
        lab.console.document({"v": 1, "lab": lab.topology.lab, "faults": shown})
        return
    print_faults(lab, active)


def print_faults(lab: OpenLab, active: Sequence[Fault]) -> None:
    """Print one line per fault, with the time it has left."""
    for fault in active:
        lab.console.print(fault_line(fault))
    if not active:
        lab.console.print(Text("fault.none"))


def fault_line(fault: Fault) -> Text:
    """Describe a fault in one line."""
    where = " ".join(link.replace(">", "→") for link in fault.links)
    if fault.kind == "partition" or not where:  # its groups already imply the links
        where = " ".join(f"n{sid}" for sid in fault.nodes)
    is_used_up_by_messages = fault.kind.startswith("lose")
    left = Text("fault.until-spent" if is_used_up_by_messages else "fault.until-healed")
    if fault.left_ms is not None:
        left = Text("fault.left", {"left": f"{fault.left_ms / 1000:.1f}"})
    params: dict[str, object] = {
        "fault": f"{fault.id:<4}",
        "kind": f"{fault.kind:<9}",
        "detail": f"{fault.detail}  " if fault.detail and where else fault.detail,
        "where": where,
        "left": left,
        "unapplied": fault.unapplied,
        "id": fault.id,
    }
    return Text("fault.unapplied" if fault.unapplied else "fault.line", params)


def document(fault: Fault) -> dict[str, Any]:
    """Return a fault as a JSON document."""
    lists = {"nodes": fault.nodes, "links": fault.links, "unapplied": fault.unapplied}
    return {**fault._asdict(), **{name: list(row) for name, row in lists.items()}}


def net_document(
    lab: OpenLab, views: Sequence[NodeView], parts: Sequence[FaultRow]
) -> dict[str, Any]:
    """Return the link matrix as JSON, with one object per direction."""
    links = []
    for a, b in permutations(lab.topology.sids, 2):
        link_rows = [row for row in parts if row.in_force and row.link == (a, b)]
        state = _strongest_action(link_rows) or "open"
        names = [row.fault for row in link_rows]
        links.append({"from": a, "to": b, "state": state, "faults": names})
    nodes = [{"id": view.node.sid, "state": view.state} for view in views]
    faults = [document(fault) for fault in merge_rows(parts)]
    head = {"v": 1, "lab": lab.topology.lab}
    return {**head, "nodes": nodes, "links": links, "faults": faults}


def _matrix(
    lab: OpenLab, views: Sequence[NodeView], parts: Sequence[FaultRow]
) -> Table:
    fit = lab.console.fit
    table = Table(box=None, pad_edge=False, padding=(0, 1))
    table.add_column(lab.console.text(Text("net.from")), no_wrap=True)
    for view in views:
        table.add_column(fit(f"→n{view.node.sid}"), no_wrap=True)
    for view in views:
        sid = view.node.sid
        cells = [_cell(parts, sid, other) for other in lab.topology.sids]
        name = f"n{sid} {GLYPHS.get(view.state, '?')}"
        table.add_row(fit(name), *(fit(cell) for cell in cells))
    return table


def _cell(parts: Sequence[FaultRow], sender: int, receiver: int) -> str:
    if sender == receiver:
        return ""
    link_rows = [row for row in parts if row.link == (sender, receiver)]
    if not link_rows:
        return OPEN
    names = link_rows[0].fault + ("+" if len(link_rows) > 1 else "")
    return f"{MARKS.get(_strongest_action(link_rows), '?')} {names}"


def _strongest_action(parts: Sequence[FaultRow]) -> str:
    """Return the most severe action among these rows; a cut is the most severe."""
    return next((m for m in MARKS if any(row.action == m for row in parts)), "")
