"""Damages a node's disk or clock, and narrates what follows."""

from collections.abc import Sequence

from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.core.events.fault_kinds import NodeFault, TornTail
from labctl.core.faults import node_faults
from labctl.core.faults.outcome import (
    assess_outcome,
    conclude_fault,
    skips_settling,
)
from labctl.core.faults.waiting import settle
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.open_lab import OpenLab
from labctl.core.operations.kill_start import stop_nodes
from labctl.core.operations.prune import confirmed
from labctl.core.runtimes.base import PAUSED, UP
from labctl.core.runtimes.local import LocalFiles
from labctl.core.runtimes.servers import check_command

_FAULT_DELAY_S = 1.0  # a fault has reached its node by then


def wipe(
    lab: OpenLab, targets: Sequence[str], kind: str, *, out_of_model: bool, sure: bool
) -> None:
    """Empty the disks of nodes; running nodes are killed first."""
    views = lab.look()
    sids = lab.select(targets, views)
    if folders := _users_folders(lab, sids):
        question = Text("wipe.sure", {"folders": folders})
        if not confirmed(lab.console, "wipe", question, sure=sure):
            lab.console.result(Mark.NONE, Text("wipe.kept"))
            return
    options = [] if kind == "all" else [f"--what {kind}"]
    if out_of_model:
        options.append("--out-of-model")
    lab.record_command("wipe", [*targets, *options], sids)
    warning = node_faults.check_wipe_is_safe(views, sids, out_of_model=out_of_model)
    if running := lab.nodes(UP, PAUSED, among=sids):
        lab.console.heading(Text("wipe.kills", {"nodes": tuple(running)}))
        with lab.monitor() as monitor:
            stop_nodes(lab, monitor, running, graceful=False)
            if not skips_settling(lab, monitor):
                settle(lab, monitor)
        lab.console.gap()
    node_faults.wipe(lab, sids, kind)
    if warning is not None:
        lab.console.warning(warning)
    conclude(lab)


def _users_folders(lab: OpenLab, sids: Sequence[int]) -> tuple[str, ...]:
    """Return the nodes' data folders outside the lab, as after an edit of zoo.cfg."""
    if not isinstance(lab.runtime, LocalFiles):
        return ()
    folders = {
        (lab.runtime.node_folder(sid) / folder).resolve()
        for sid in sids
        for folder in lab.runtime.data_folders(sid)
    }
    own = lab.folder.resolve()
    return tuple(sorted(str(x) for x in folders if not x.is_relative_to(own)))


def inject(lab: OpenLab, targets: Sequence[str], fault: NodeFault, for_ms: int) -> None:
    """Inject a fault, and narrate the nodes' reaction."""
    views = lab.look()
    sids = lab.select(targets, views)
    if fault.effect.fails_writes:
        check_command(lab.runtime, "exit", sids)
    lab.record_command(fault.command, [*targets, *fault.options], sids)
    with lab.monitor() as monitor:
        fault_id = node_faults.set_node_fault(lab, sids, fault, for_ms)
        for view in views:
            if view.node.sid in sids and view.answer is None:
                lab.console.warning(Text("fault.later", {"sid": view.node.sid}))
        monitor.until(lambda _state: True, _FAULT_DELAY_S, stable_s=_FAULT_DELAY_S / 3)
        up_sids = [view.node.sid for view in views if view.up and view.node.sid in sids]
        exited_sids = tuple(
            sid for sid in up_sids if sid not in monitor.liveness.expected
        )
        if exited_sids and not skips_settling(lab, monitor):  # they had to write
            settle(lab, monitor)
        outcome = assess_outcome(lab, monitor) if exited_sids else None
    if exited_sids:
        struck = Text("fault.struck", {"fault": fault_id, "nodes": exited_sids})
        conclude(lab, struck, outcome, fault=fault_id)
        return
    conclude_fault(lab, fault_id)
    if isinstance(fault, TornTail):
        lab.console.offer(Text("next.power-cut", {"nodes": ",".join(map(str, sids))}))
