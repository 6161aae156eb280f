"""The end of a command's screen: whether there is a quorum, and what to type next."""

from collections.abc import Mapping, Sequence

from labctl.config.fault_ledger import Ledger
from labctl.console.console import Console
from labctl.console.content import Content, Styled
from labctl.console.glyphs import GLYPHS
from labctl.console.theme import Mark
from labctl.events.findings import Looping, Undecided, Unexplained
from labctl.events.lab_events import network_fault
from labctl.events.verdict import Verdict
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab
from labctl.lab.solo_history import solo_history_texts
from labctl.lab.spent_faults import full_disk, remaining_faults
from labctl.lab.status import NodeView, mixed_code_text, verdict
from labctl.narration.verdict import headline, repair_text, wait_text
from labctl.runtimes import servers
from labctl.runtimes.base import PAUSED


def print_verdict(
    console: Console, status: Verdict, states: Mapping[int, str] | None = None
) -> None:
    """Print the quorum status, beside each node's symbol, and what holds it up."""
    symbols: list[Content] = [
        Styled(f"{GLYPHS[state]} n{sid}  ", state)
        for sid, state in (states or {}).items()
    ]
    console.result(Mark.of(status.is_well), headline(status), aside=symbols)
    if waiting := wait_text(status):
        console.print(waiting)


def conclude(lab: OpenLab, *details: Text | None) -> None:
    """Print the quorum status with these details, any warnings, and the next steps."""
    if lab.console.is_mute:
        return
    lab.name_silent_hosts()  # a host may have fallen silent during the command
    console, views = lab.console, lab.look()
    status = verdict(views, lab.changed_rule())
    print_verdict(console, status, {view.node.sid: view.state for view in views})
    for detail in filter(None, details):
        console.print(detail)
    warnings = [*solo_history_texts(lab.runtime, views)]
    if console.summarizes and not warnings:
        _print_spare_voters(lab, views, status)
    others = mixed_code_text(lab.topology, views), lab.full_disk(views)
    for warning in filter(None, (*warnings, *others)):
        console.warning(warning)
    console.suggest(*_next_steps(lab, views, status))


def quorum_repair(lab: OpenLab, status: Verdict) -> Text | None:
    """Return the commands that let writes commit again, if any are needed."""
    if not any(status.repair):
        return None
    return repair_text(status, lab.start_remedy(status))


def _print_spare_voters(
    lab: OpenLab, views: Sequence[NodeView], status: Verdict
) -> None:
    """Say how many voters may fail, if a plain count decides that."""
    all_serving = all(view.serving for view in views if view.up)
    has_oracle = "oraclePath" in lab.topology.settings
    if not status.quorum or not all_serving or has_oracle or not status.by.is_plain:
        return
    if status.faults or status.caveats or status.odd or not status.is_well:
        return
    spare = len(status.backers) - status.need
    # Another leader uses other ports and timeouts, which nothing has tried yet.
    is_edited = any(v.up and v.config and not v.config.is_original for v in views)
    if not spare:
        lab.console.warning(Text("short.spare.none"))
    elif is_edited or lab.topology.runs_student_code:
        lab.console.print(Text("short.spare.untried", {"spare": spare}))
    else:
        lab.console.print(Text("short.spare", {"spare": spare}))


def _next_steps(lab: OpenLab, views: Sequence[NodeView], status: Verdict) -> list[Text]:
    """Return a repair and `why`, the more useful one first; or else a fault to try."""
    is_puzzling = bool(status.odd) or isinstance(status.wait, Looping | Unexplained)
    serves = status.quorum and status.can_commit
    is_well = serves and not is_puzzling
    params = {"leader": status.leader}
    why = Text("next.why")
    if serves:
        why = Text("next.why.leads" if is_well else "next.why.odd", params)
    if isinstance(status.wait, Undecided):
        return [why, Text("next.code-check", {"file": status.wait.file})]
    if repair := _repair(lab, views, status, is_puzzling=is_puzzling):
        return [why, repair] if is_well else [repair, why]
    if not is_well:
        return [why]
    return [Text("next.break", params)]


def _repair(
    lab: OpenLab, views: Sequence[NodeView], status: Verdict, *, is_puzzling: bool
) -> Text | None:
    """Return what restores the quorum; with one, what brings back the rest."""
    is_only_stopped = not (any(view.up for view in views) or status.repair.heal)
    if not is_only_stopped and (repair := quorum_repair(lab, status)):
        return repair
    if paused := [view.node.sid for view in views if view.run.condition == PAUSED]:
        return _step_on_nodes("next.resume", paused)
    reachable = [view for view in views if not view.run.is_host_silent]
    down_sids = [view.node.sid for view in reachable if not view.up]
    active = remaining_faults(Ledger(lab.folder), lab.admin)
    if full := [fault for sid in down_sids if (fault := full_disk(active, sid))]:
        return Text("next.heal", {"fault": full[0]})
    if refusal := servers.refusal(lab.runtime, "start", down_sids):
        return refusal.hint
    if len(down_sids) == len(views):
        return Text("next.start-all")
    if down_sids:
        return _step_on_nodes("next.start", down_sids)
    for view in views:
        if view.run.is_host_silent:
            return Text("next.host", {"host": view.run.host})
        if view.run.is_disconnected:
            return Text("next.heal", {"fault": network_fault(view.node.sid, ()).fault})
    if active and (status.faults or not is_puzzling):
        blamed = [entry for entry in active if entry.id in status.blamed]
        return Text("next.heal", {"fault": (blamed or active)[-1].id})
    return None


def _step_on_nodes(key: str, sids: Sequence[int]) -> Text:
    return Text(key, {"ids": ",".join(map(str, sids)), "nodes": tuple(sids)})
