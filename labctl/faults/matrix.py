"""Print the matrix of links between nodes, and the list of active faults."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import permutations

from labctl.console.console import Console
from labctl.console.content import Content
from labctl.console.glyphs import GLYPHS
from labctl.console.results import Json, Result
from labctl.events.fault_kinds import CLIENT_FAULTS, ClientFault, Lose
from labctl.faults.active import Fault, FaultRow, merge_rows
from labctl.i18n.text import Text
from labctl.lab.status import NodeView

# By action, the most severe first.
FAULT_SYMBOLS: Mapping[str, str] = {"cut": "⊘", "hold": "❚", "delay": "~", "lose": "?"}
OPEN_LINK_SYMBOL = "─"


@dataclass
class LinkMatrix(Result):
    """The state of each link, and the active faults."""

    lab: str
    views: list[NodeView]
    rows: Sequence[FaultRow]

    def show(self, console: Console) -> None:
        """Print the matrix and the faults."""
        console.print(Text("net.head"))
        console.table([self._row(view) for view in self.views])
        console.print(Text("net.legend"))
        if unplugged := {view.node.sid for view in self.views if view.is_silent}:
            console.print(
                Text("net.clients.cut-off", {"nodes": tuple(sorted(unplugged))})
            )
        elif not any(row.command == CLIENT_FAULTS for row in self.rows):
            console.print(Text("net.clients"))
        print_faults(console, merge_rows(self.rows))

    def document(self, console: Console) -> Json:
        """Return one object for each direction of each link."""
        nodes = [{"id": view.node.sid, "state": view.state} for view in self.views]
        links = []
        for a, b in permutations((view.node.sid for view in self.views), 2):
            action, names = self._worst_link_fault(a, b)
            links.append({"from": a, "to": b, "state": action, "faults": names})
        faults = [fault._asdict() for fault in merge_rows(self.rows)]
        return {"lab": self.lab, "nodes": nodes, "links": links, "faults": faults}

    def _worst_link_fault(self, sender: int, receiver: int) -> tuple[str, list[str]]:
        """Return the most severe action on a link, and the ids of its faults."""
        rows = [r for r in self.rows if r.in_force and r.link == (sender, receiver)]
        actions = {row.action for row in rows}
        action = next((name for name in FAULT_SYMBOLS if name in actions), "open")
        return action, [row.fault for row in rows]

    def _row(self, view: NodeView) -> dict[str, Content]:
        sid = view.node.sid
        others = (other.node.sid for other in self.views)
        cells = {f"→n{other}": self._cell(sid, other) for other in others}
        return {"sender": f"n{sid} {GLYPHS.get(view.state, '?')}", **cells}

    def _cell(self, sender: int, receiver: int) -> str:
        if sender == receiver:
            return ""
        action, names = self._worst_link_fault(sender, receiver)
        if not names:
            return OPEN_LINK_SYMBOL
        more = "+" if len(names) > 1 else ""
        return f"{FAULT_SYMBOLS.get(action, '?')} {names[0]}{more}"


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
        return {"lab": self.lab, "faults": [fault._asdict() for fault in self.faults]}


def print_faults(console: Console, active: Sequence[Fault]) -> None:
    """Print one line per fault, with the time it has left."""
    for fault in active:
        console.print(_fault_line(fault))
    if not active:
        console.print(Text("fault.none"))


def _fault_line(fault: Fault) -> Text:
    targets = " ".join(link.replace(">", "→") for link in fault.links)
    if fault.kind == "partition" or not targets:  # its groups already imply the links
        targets = " ".join(f"n{sid}" for sid in fault.nodes)
    is_message_loss = (
        isinstance(fault.what, Lose | ClientFault) and fault.what.action == "lose"
    )
    time_left = Text("fault.until-spent" if is_message_loss else "fault.until-healed")
    if fault.left_ms is not None:
        time_left = Text("fault.left", {"left": f"{fault.left_ms / 1000:.1f}"})
    params: dict[str, object] = {
        "fault": f"{fault.id:<4}",
        "kind": f"{fault.kind:<9}",
        "detail": f"{fault.detail}  " if fault.detail and targets else fault.detail,
        "where": targets,
        "left": time_left,
        "unapplied": fault.unapplied,
        "id": fault.id,
    }
    return Text("fault.unapplied" if fault.unapplied else "fault.line", params)
