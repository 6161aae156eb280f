"""Print the matrix of links between nodes, and the list of active faults."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import permutations

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.glyphs import GLYPHS
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import ATTENTION, NOTE, Mark
from labctl.base.i18n.text import Text
from labctl.core.events.fault_kinds import CLIENT_FAULTS, ClientFault, Lose
from labctl.core.faults.active import Fault, FaultRow, merge_rows
from labctl.core.lab.status import NodeView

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
        console.heading(Text("net.head"))
        console.gap()
        console.table([self._row(view) for view in self.views])
        console.note(Text("net.legend", {"held": FAULT_SYMBOLS["hold"]}))
        if unplugged := tuple(view.node.sid for view in self.views if view.is_silent):
            console.warning(Text("net.clients.cut-off", {"nodes": unplugged}))
        elif not any(row.command == CLIENT_FAULTS for row in self.rows):
            console.note(Text("net.clients"))
        FaultList(self.lab, merge_rows(self.rows)).show(console)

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
        return {"sender": Styled(f"{GLYPHS[view.state]} n{sid}", view.state), **cells}

    def _cell(self, sender: int, receiver: int) -> Content:
        if sender == receiver:
            return ""
        action, names = self._worst_link_fault(sender, receiver)
        if not names:
            return Styled(OPEN_LINK_SYMBOL, NOTE)
        more = "+" if len(names) > 1 else ""
        return Styled(f"{FAULT_SYMBOLS.get(action, '?')} {names[0]}{more}", ATTENTION)


@dataclass
class FaultList(Result):
    """The active faults."""

    lab: str
    faults: Sequence[Fault]

    def show(self, console: Console) -> None:
        """Print how many faults there are, and a row for each."""
        if not self.faults:
            console.result(Mark.GOOD, Text("fault.none"))
            return
        console.result(Mark.WARNING, Text("fault.count", {"n": len(self.faults)}))
        print_faults(console, self.faults)

    def document(self, console: Console) -> Json:
        """Return the active faults as JSON."""
        return {"lab": self.lab, "faults": [fault._asdict() for fault in self.faults]}


def print_faults(console: Console, active: Sequence[Fault]) -> None:
    """Print one row per fault, with the time it has left."""
    console.table([_fault_cells(fault) for fault in active])
    for fault in active:
        if fault.unapplied:
            params = {"fault": fault.id, "unapplied": fault.unapplied}
            console.warning(Text("fault.unapplied", params))


def _fault_cells(fault: Fault) -> dict[str, Content]:
    targets = " ".join("n" + link.replace(">", "→n") for link in fault.links)
    if fault.kind == "partition" or not targets:  # its groups already imply the links
        targets = " ".join(f"n{sid}" for sid in fault.nodes)
    is_message_loss = (
        isinstance(fault.what, Lose | ClientFault) and fault.what.action == "lose"
    )
    time_left = Text("fault.until-spent" if is_message_loss else "fault.until-healed")
    if fault.left_ms is not None:
        time_left = Text("fault.left", {"left": f"{fault.left_ms / 1000:.1f}"})
    return {
        "fault": Styled(fault.id, ATTENTION),
        "fault-kind": f"{fault.kind} {fault.detail}".strip(),
        "lasts": time_left,
        "fault-place": targets or "-",
    }
