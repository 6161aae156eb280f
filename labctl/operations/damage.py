"""Damages a node's disk or clock, and narrates what follows."""

from collections.abc import Sequence

from labctl.config.fault_ledger import Ledger
from labctl.events.fault_kinds import NodeFault
from labctl.faults import node_faults
from labctl.faults.outcome import assess_outcome, skips_settling
from labctl.faults.overlap import print_overlaps
from labctl.faults.waiting import settle
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab
from labctl.lab.status import verdict
from labctl.narration.verdict import headline, wait_text
from labctl.operations import kill_start as change
from labctl.runtimes.base import PAUSED, UP
from labctl.runtimes.servers import check_command

_FAULT_DELAY_S = 1.0  # a fault has reached its node by then


def wipe(
    lab: OpenLab, targets: Sequence[str], kind: str, *, out_of_model: bool
) -> None:
    """Empty the disks of nodes; running nodes are killed first."""
    views = lab.look()
    sids = lab.select(targets, views)
    lab.record_command("wipe", targets, sids)
    warning = node_faults.check_wipe_is_safe(views, sids, out_of_model=out_of_model)
    if running := lab.nodes(UP, PAUSED, among=sids):
        lab.console.print(Text("wipe.kills", {"nodes": tuple(running)}))
        change.kill(lab, [str(sid) for sid in running])
    if warning is not None:
        lab.console.print(warning)
    node_faults.wipe(lab, sids, kind)
    params = {"nodes": ",".join(map(str, sids)), "lab": lab.suffix}
    lab.console.print(Text("wipe.next", params))


def inject(lab: OpenLab, targets: Sequence[str], fault: NodeFault, for_ms: int) -> None:
    """Inject a fault, narrate the nodes' reaction, and print what to expect."""
    views = lab.look()
    sids = lab.select(targets, views)
    if fault.effect.fails_writes:
        check_command(lab.runtime, "exit", sids)
    lab.record_command(fault.kind, [*targets, fault.detail], sids)
    with lab.monitor() as monitor:
        fault_id = node_faults.set_node_fault(lab, sids, fault, for_ms)
        for view in views:
            if view.node.sid in sids and view.answer is None:
                lab.console.print(Text("fault.later", {"sid": view.node.sid}))
        monitor.until(lambda _state: True, _FAULT_DELAY_S, stable_s=_FAULT_DELAY_S / 3)
        up_sids = [view.node.sid for view in views if view.up and view.node.sid in sids]
        exited_sids = tuple(
            sid for sid in up_sids if sid not in monitor.liveness.expected
        )
        if exited_sids and not skips_settling(lab, monitor):  # they had to write
            settle(lab, monitor)
        outcome = assess_outcome(lab, monitor) if exited_sids else None
    params = {"fault": fault_id, "lab": lab.suffix, "s": f"{for_ms / 1000:g}"}
    if exited_sids:
        lab.console.print(Text("fault.struck", {**params, "nodes": exited_sids}))
        lab.conclude(outcome)
        return
    params["nodes"] = ",".join(map(str, sids))
    expectation_key = f"fault.expect.{fault.action}"
    if fault.effect.fsync_ms and not monitor.cluster.agree(_fast_disk_sids(lab)):
        expectation_key = "fault.expect.fsync-delay.majority"
    if fault.effect.syncs_until_full:
        expectation_key = "fault.expect.full-after"
    print_overlaps(lab, fault_id)
    lines = [Text(expectation_key, params)]
    if fault.effect.fsync_ms or fault.effect.syncs_until_full:  # these promise writes
        status = verdict(lab.look(), lab.changed_rule())
        if not status.can_commit:
            lines = [wait_text(status) or headline(status)]
        elif file := status.replication_file:
            lines.append(Text("replication.assumed", {"file": file}))
    for line in lines:
        lab.console.print(line)
    lab.console.print(Text("fault.name.for" if for_ms else "fault.name", params))


def _fast_disk_sids(lab: OpenLab) -> list[int]:
    """Return the running nodes whose disks no fault has slowed."""
    faults = [f for f in Ledger(lab.folder).active() if f.what.effect.fsync_ms]
    return [sid for sid in lab.nodes(UP) if not any(sid in f.commands for f in faults)]
