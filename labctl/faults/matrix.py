"""Print the matrix of links between nodes, and the list of active faults."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import permutations
from typing import Any

from rich.table import Table

from labctl.cluster.status import NodeView
from labctl.config.fault_ledger import CLIENT_FAULTS
from labctl.console.console import Console
from labctl.console.glyphs import GLYPHS
from labctl.console.results import Json, Result
from labctl.faults.active import Fault, FaultRow, merge_rows
from labctl.i18n.text import Text

MARKS: Mapping[str, str] = {"cut": "⊘", "hold": "❚", "delay": "~", "lose": "?"}
OPEN = "─"


@dataclass
class LinkMatrix(Result):
    """The state of each link, and the active faults."""

    lab: str
    views: list[NodeView]
    rows: Sequence[FaultRow]

    def show(self, console: Console) -> None:
        """Print the matrix and the faults."""
        console.print(Text("net.head"))
        in_force = [row for row in self.rows if row.in_force]
        console.show(_matrix(console, self.views, in_force))
        console.print(Text("net.legend"))
        if not any(row.command == CLIENT_FAULTS for row in self.rows):
            console.print(Text("net.clients"))
        print_faults(console, merge_rows(self.rows))

    def document(self, console: Console) -> Json:
        """Return one object for each direction of each link."""
        nodes = [{"id": view.node.sid, "state": view.state} for view in self.views]
        links = []
        for a, b in permutations((view.node.sid for view in self.views), 2):
            rows = [row for row in self.rows if row.in_force and row.link == (a, b)]
            state = _strongest_action(rows) or "open"
            names = [row.fault for row in rows]
            links.append({"from": a, "to": b, "state": state, "faults": names})
        faults = [document(fault) for fault in merge_rows(self.rows)]
        return {"lab": self.lab, "nodes": nodes, "links": links, "faults": faults}


@dataclass
class FaultList(Result):
    """The active faults."""

    lab: str
    faults: Sequence[Fault]

    def show(self, console: Console) -> None:
        """Print one line for each fault."""
        print_faults(console, self.faults)

    def document(self, console: Console) -> Json:
        """Return the active faults as JSON."""
        return {"lab": self.lab, "faults": [document(fault) for fault in self.faults]}


def print_faults(console: Console, active: Sequence[Fault]) -> None:
    """Print one line per fault, with the time it has left."""
    for fault in active:
        console.print(fault_line(fault))
    if not active:
        console.print(Text("fault.none"))


def fault_line(fault: Fault) -> Text:
    """Describe a fault in one line."""
    targets = " ".join(link.replace(">", "→") for link in fault.links)
    if fault.kind == "partition" or not targets:  # its groups already imply the links
        targets = " ".join(f"n{sid}" for sid in fault.nodes)
    is_used_up_by_messages = fault.kind.startswith("lose")
    left = Text("fault.until-spent" if is_used_up_by_messages else "fault.until-healed")
    if fault.left_ms is not None:
        left = Text("fault.left", {"left": f"{fault.left_ms / 1000:.1f}"})
    params: dict[str, object] = {
        "fault": f"{fault.id:<4}",
        "kind": f"{fault.kind:<9}",
        "detail": f"{fault.detail}  " if fault.detail and targets else fault.detail,
        "where": targets,
        "left": left,
        "unapplied": fault.unapplied,
        "id": fault.id,
    }
    return Text("fault.unapplied" if fault.unapplied else "fault.line", params)


def document(fault: Fault) -> dict[str, Any]:
    """Return a fault as a JSON document."""
    lists = {"nodes": fault.nodes, "links": fault.links, "unapplied": fault.unapplied}
    return {**fault._asdict(), **{name: list(row) for name, row in lists.items()}}


def _matrix(
    console: Console, views: Sequence[NodeView], rows: Sequence[FaultRow]
) -> Table:
    fit = console.fit
    table = Table(box=None, pad_edge=False, padding=(0, 1))
    table.add_column(console.text(Text("net.from")), no_wrap=True)
    for view in views:
        table.add_column(fit(f"→n{view.node.sid}"), no_wrap=True)
    for view in views:
        sid = view.node.sid
        cells = [_cell(rows, sid, other.node.sid) for other in views]
        name = f"n{sid} {GLYPHS.get(view.state, '?')}"
        table.add_row(fit(name), *(fit(cell) for cell in cells))
    return table


def _cell(rows: Sequence[FaultRow], sender: int, receiver: int) -> str:
    if sender == receiver:
        return ""
    link_rows = [row for row in rows if row.link == (sender, receiver)]
    if not link_rows:
        return OPEN
    names = link_rows[0].fault + ("+" if len(link_rows) > 1 else "")
    return f"{MARKS.get(_strongest_action(link_rows), '?')} {names}"


def _strongest_action(rows: Sequence[FaultRow]) -> str:
    """Return the most severe action among these rows; a cut is the most severe."""
    return next((m for m in MARKS if any(row.action == m for row in rows)), "")
