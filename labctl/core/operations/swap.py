"""`labctl swap`: stop a node, and start the other implementation on its data."""

from collections.abc import Sequence

from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.faults.active import faults
from labctl.core.faults.outcome import assess_outcome
from labctl.core.faults.stepping import is_step_mode
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.open_lab import OpenLab
from labctl.core.operations.edits import review_edits
from labctl.core.operations.kill_start import stop_for_restart
from labctl.core.operations.rolling import restart_order
from labctl.core.operations.start import start_nodes
from labctl.core.runtimes.java.choice import assign, parse
from labctl.core.runtimes.java.distribution import prepare


def swap(lab: OpenLab, targets: Sequence[str], impl: str) -> None:
    """Restart nodes as Java or Python one by one."""
    choice = parse(impl)
    if choice.nodes:
        raise LabError.of("swap.form", USAGE, word=impl)
    if is_step_mode(lab) or faults(lab):  # our node may be carrying them out
        raise LabError.of("swap.faults", CONFLICT)
    lab.update_code()
    with lab.monitor() as monitor:
        sids = lab.select(targets, monitor.before)
        target = assign(lab.topology, sids, choice)  # refused before anything stops
        review_edits(lab, sids)
        lab.record_command("swap", [*targets, "--impl", impl], sids)
        down_sids = {view.node.sid for view in monitor.before if not view.up}
        for sid in restart_order(sids, monitor.before):
            params = {"sid": sid, "server": Text(f"impl.{choice.impl}")}
            if target.node(sid) == lab.topology.node(sid):
                lab.console.print(Text("swap.already", params))
                continue
            prepare(lab.folder / f"n{sid}")  # watchers begin to read its log
            if sid not in down_sids:
                stop_for_restart(lab, monitor, [sid])
            lab.set_topology(assign(lab.topology, [sid], choice)._replace(blind=False))
            monitor.note(sid, Text("swap.now", params), Text("swap.now.why"))
            start_nodes(lab, monitor, [sid], together=False)
        outcome = assess_outcome(lab, monitor)
    conclude(lab, outcome)
