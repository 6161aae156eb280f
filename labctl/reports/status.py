"""What `status` and `logs` print."""

from collections.abc import Sequence

from rich.table import Table
from rich.text import Text as RichText

from labctl.clients.background import running
from labctl.cluster.lab import OpenLab
from labctl.cluster.status import (
    NodeView,
    candidates,
    connect_phrase,
    document,
    verdict_phrase,
)
from labctl.config.selectors import select
from labctl.config.topology import SIM
from labctl.console.console import coloured
from labctl.console.glyphs import shape
from labctl.events.lab_events import GuaranteeBroken
from labctl.faults.active import Fault, faults
from labctl.faults.matrix import document as fault_document
from labctl.faults.matrix import print_faults
from labctl.i18n.text import Text
from labctl.narration.guarantees import dated_verdicts, guarantee_text
from labctl.system import clock

_POLL_S = 0.05


def status_report(lab: OpenLab, targets: Sequence[str] = ()) -> None:
    """Print the verdict and a row for each target (default: all), or JSON."""
    views = lab.look()
    sids = select(targets, candidates(views)) if targets else lab.topology.sids
    active = faults(lab)
    broken = dated_verdicts(lab.folder) if lab.topology.runtime == SIM else []
    if lab.console.quiet:
        answer = document(lab.topology, views)
        answer["nodes"] = [node for node in answer["nodes"] if node["id"] in sids]
        answer["faults"] = [fault_document(fault) for fault in active]
        if broken:
            answer["verdicts"] = [_verdict_document(lab, event) for _, event in broken]
        lab.console.document(answer)
        return
    lab.console.print(verdict_phrase(views, lab.changed_rule()))
    for after_s, event in broken:
        dated = {"after": f"{after_s:.0f}", "verdict": guarantee_text(event)}
        lab.console.print(Text("guarantee.earlier", dated))
    shown = [view for view in views if view.node.sid in sids]
    lab.console.show(_table(lab, shown, active))
    if full := lab.full_disk(views):
        lab.console.print(full)
    on = tuple(v.node.sid for v in views if v.answer and v.answer.stepping)
    if on:
        lab.console.print(Text("step.status", {"nodes": on}))
    lab.console.print(connect_phrase(lab.topology))
    for helper in running(lab.folder):
        params = {"what": helper.what, "pid": helper.pid, "detail": helper.detail}
        lab.console.print(Text("data.clients" if helper.pid else "sim.clients", params))
    if active:
        print_faults(lab, active)


def _verdict_document(lab: OpenLab, event: GuaranteeBroken) -> dict[str, object]:
    return {
        "kind": event.kind,
        "nodes": event.nodes,
        "path": event.path or None,
        "text": lab.console.text(guarantee_text(event)),
    }


def show_logs(lab: OpenLab, targets: list[str], *, last: int, follow: bool) -> None:
    """Print the ends of the logs; then, if asked, what comes, across restarts."""
    chosen = select(targets, candidates(lab.look()))
    tails = {}
    for sid in chosen:
        lines, tails[sid] = lab.runtime.log(sid, last=last)
        for line in lines:
            lab.console.raw(f"n{sid} | {line}")
    lab.console.pipe.flush()
    try:
        while follow and not lab.console.gone:
            for sid, tail in tails.items():
                for line in tail.read():
                    lab.console.raw(f"n{sid} | {line}")
            lab.console.pipe.flush()
            clock.sleep(_POLL_S)
    finally:
        for tail in tails.values():
            tail.close()


def _table(lab: OpenLab, views: Sequence[NodeView], active: Sequence[Fault]) -> Table:
    """Return one row per node; faults have a column if there are any."""
    console = lab.console
    columns = ["node", "state", "phase", "epoch", "zxid", "client", "admin"]
    if lab.topology.java and not lab.topology.blind:
        columns.append("impl")
    if active:
        columns.append("faults")
    table = console.table(*columns, no_wrap=True)
    for view in views:
        node = view.node
        state = shape(view.state)
        if view.stranger:
            state += f" · {console.text(Text('stranger'))}"
        cells: dict[str, str | RichText] = {
            "node": f"n{node.sid}",
            "state": coloured(console.fit(state)),
            "client": f":{node.client}",
            "admin": f":{node.admin}" if node.admin else "",
            "impl": node.impl,
            "faults": " ".join(fault.id for fault in active if node.sid in fault.nodes),
        }
        if answer := view.answer:
            cells |= {"epoch": str(answer.epoch), "zxid": f"0x{answer.zxid:x}"}
            if answer.phase:
                cells["phase"] = console.text(Text(f"PhaseChanged.{answer.phase}"))
        table.add_row(*(cells.get(column) or "-" for column in columns))
    return table
