"""What to type next on a lab that no exercise is using: a repair, or an experiment."""

from collections.abc import Sequence

from labctl.base.i18n.text import Text
from labctl.core.clients.background import OPEN, running
from labctl.core.config.fault_ledger import Ledger
from labctl.core.events.lab_events import network_fault
from labctl.core.events.verdict.decision import Verdict
from labctl.core.events.verdict.findings import Looping, Undecided, Unexplained
from labctl.core.lab.conclusion import quorum_repair
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.spent_faults import full_disk, remaining_faults
from labctl.core.lab.status import NodeView, verdict
from labctl.core.operations.tour import Tour
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import PAUSED
from labctl.core.runtimes.exits import EXIT_REFUSED


def steps_on_lab(
    lab: OpenLab,
    *,
    has_changed: bool,
    offers_why: bool,
    repair: Text | None,
    offers: Sequence[Text],
) -> list[Text]:
    """Return the steps, the most useful first.

    `repair` is one that `why` has found, and `offers` are the command's own steps.
    """
    views = lab.final_views or lab.look()
    if any(view.is_starting for view in views):
        return [*offers]
    if any(client.stage == OPEN for client in running(lab.folder)):
        return [*offers, Text("data.async.send")]
    if any(view.answer and view.answer.stepping for view in views):
        return [*offers, repair or Text("next.go"), Text("step.next")]
    status = verdict(views, lab.changed_rule())
    is_puzzling = bool(status.odd) or isinstance(status.wait, Looping | Unexplained)
    why = [_why(status, is_puzzling=is_puzzling)] if offers_why else []
    if isinstance(status.wait, Undecided):
        return [*offers, *why, Text("next.code-check", {"file": status.wait.file})]
    repair = repair or _repair(lab, views, status, is_puzzling=is_puzzling)
    if is_puzzling or not (status.quorum and status.can_commit):
        return [repair, *offers, *why] if repair else [*offers, *why]
    tour = Tour(lab, views, status)
    if repair is None:
        return [*offers, *filter(None, [tour.next_experiment()])]
    if offers or not has_changed:
        return [repair, *offers]
    return [*why, repair] if tour.is_first_failover else [repair, *why]


def _why(status: Verdict, *, is_puzzling: bool) -> Text:
    if not (status.quorum and status.can_commit):
        return Text("next.why")
    key = "next.why.odd" if is_puzzling else "next.why.leads"
    return Text(key, {"leader": status.leader})


def _repair(
    lab: OpenLab, views: Sequence[NodeView], status: Verdict, *, is_puzzling: bool
) -> Text | None:
    """Return what restores the quorum; with one, what brings back the rest."""
    is_only_stopped = not (any(view.up for view in views) or status.repair.heal)
    refused = [v.node.sid for v in views if v.run.exit_code == EXIT_REFUSED]
    is_in_vain = any(sid in refused for sid in status.repair.start)
    if not (is_only_stopped or is_in_vain) and (repair := quorum_repair(lab, status)):
        return repair
    if paused := [view.node.sid for view in views if view.run.condition == PAUSED]:
        return _step_on_nodes("next.resume", paused)
    removed = set(lab.topology.voters) - set(status.voters)  # by a client's reconfig
    reachable = [view for view in views if not view.run.is_host_silent]
    down_sids = [v.node.sid for v in reachable if not (v.up or v.node.sid in removed)]
    active = remaining_faults(Ledger(lab.folder), lab.admin)
    if full := [fault for sid in down_sids if (fault := full_disk(active, sid))]:
        return Text("next.heal", {"fault": full[0]})
    if refusal := servers.refusal(lab.runtime, "start", down_sids):
        return refusal.hint
    startable = [sid for sid in down_sids if sid not in refused]
    if len(startable) == len(views):
        return Text("next.start-all")
    if startable:
        return _step_on_nodes("next.start", startable)
    if down_sids:
        return Text("next.refused", {"sid": down_sids[0]})
    for view in views:
        if view.run.is_host_silent:
            return Text("repair.host", {"host": view.run.host})
        if view.run.is_disconnected:
            return Text("next.heal", {"fault": network_fault(view.node.sid, ()).fault})
    if active and (status.faults or not is_puzzling):
        blamed = [entry for entry in active if entry.id in status.blamed]
        return Text("next.heal", {"fault": (blamed or active)[-1].id})
    return None


def _step_on_nodes(key: str, sids: Sequence[int]) -> Text:
    return Text(key, {"ids": ",".join(map(str, sids)), "nodes": tuple(sids)})
