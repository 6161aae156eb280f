"""The output of `labctl status`."""

import sys
from collections.abc import Sequence
from dataclasses import dataclass, replace

from labctl.base.console.console import Console
from labctl.base.console.content import Content, state
from labctl.base.console.results import Json, ProgramStatus, Result, Status
from labctl.base.console.roles import Role
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.core.clients.background import running
from labctl.core.config.capabilities import Adopted, VirtualTime, has
from labctl.core.config.topology import DOCKER_RUN
from labctl.core.events.lab_events import GuaranteeBroken, network_fault
from labctl.core.faults.active import Fault, faults
from labctl.core.faults.matrix import print_faults
from labctl.core.files.lock import is_being_started
from labctl.core.lab.conclusion import print_verdict
from labctl.core.lab.divergence import mismatch_texts, mismatches
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import (
    NodeView,
    connect_text,
    mixed_code_text,
    select_sids,
    status_of,
    verdict,
)
from labctl.core.narration.guarantees import guarantee_text, timed_verdicts
from labctl.core.operations.config_problems import config_remarks
from labctl.core.programs.listing import print_programs, program_states
from labctl.core.runtimes.base import UP
from labctl.core.runtimes.exits import (
    EXIT_REFUSED,
    exception_hint,
    failed_after_edit,
    last_error,
)
from node.zxid import show


@dataclass
class StatusReport(Result):
    """The quorum, the selected nodes and the active faults."""

    lab: OpenLab
    views: list[NodeView]
    sids: Sequence[int]  # the selected nodes
    active: Sequence[Fault]
    broken: list[tuple[float, GuaranteeBroken]]  # each with its time in seconds
    diverged: dict[int, int]  # by node, the zxid of its digest mismatch
    programs: Sequence[ProgramStatus] = ()

    @property
    def value(self) -> Status:
        """The status that `Lab.status` returns."""
        status = status_of(self.lab.topology, self.views, self.lab.changed_rule())
        nodes = {sid: node for sid, node in status.nodes.items() if sid in self.sids}
        diverged = {sid: show(zxid) for sid, zxid in self.diverged.items()}
        programs = {program.name: program for program in self.programs}
        status = replace(status, diverged=diverged, programs=programs)
        return replace(status, nodes=nodes, faults=[fault.id for fault in self.active])

    def show(self, console: Console) -> None:
        """Print the quorum status, a row for each node, and the active faults."""
        lab = self.lab
        status = verdict(self.views, lab.changed_rule())
        is_starting = any(view.is_starting for view in self.views)
        if is_starting:
            console.result(Mark.WARNING, Text("status.starting"))
        else:
            print_verdict(console, status)
            is_real = not has(lab.topology.runtime, VirtualTime)
            may_have_raised = is_real and not status.can_commit
            if may_have_raised and (hint := exception_hint(lab.runtime)):
                console.warning(hint)
        lab.print_alarms(self._alarms())
        console.gap()
        active = self._print_nodes(console)
        console.gap()
        self._print_programs(console)
        console.gap()
        if console.shows(Role.CONNECTION):
            self._print_lab(console)
        self._print_clients(console)
        if active:
            console.gap()
            print_faults(console, active)

    def _print_programs(self, console: Console) -> None:
        is_for_person = console.shows(
            Role.NEXT_STEP
        )  # the API polls, and must be quick
        if not (self.programs and is_for_person):
            print_programs(console, self.programs)
            return
        from labctl.core.programs.story import outcome_so_far  # it loads the narrator

        outcome = outcome_so_far(self.lab)
        print_programs(console, self.programs, outcome.session_of)
        for warning in outcome.warnings():
            console.warning(warning)

    def _print_nodes(self, console: Console) -> list[Fault]:
        """Print the table and its remarks; return the faults that those leave out."""
        lab = self.lab
        shown_views = [view for view in self.views if view.node.sid in self.sids]
        remarks = _remarks(lab, shown_views)
        if lab.topology.runs_student_code:
            from labctl.core.lab.code_alarms import failure_lines  # it loads all events

            remarks += failure_lines(lab, shown_views)
        told = {remark.params.get("fault") for remark in remarks}
        active = [fault for fault in self.active if fault.id not in told]
        rows = [_row(lab, view, active) for view in shown_views]
        console.table(rows, optional=("admin", "client", "phase"))
        has_legend = console.summarizes and console.shows(Role.LEGEND)
        if has_legend and any(view.serving for view in shown_views):
            console.note(Text("status.legend"))
        console.gap()
        others = mixed_code_text(lab.topology, self.views), lab.full_disk(self.views)
        for warning in filter(None, (*remarks, *others)):
            console.warning(warning)
        for remark in config_remarks(lab, self.views):
            remark.show(console)
        stepping = [v.node.sid for v in self.views if v.answer and v.answer.stepping]
        if stepping:
            console.warning(Text("step.status", {"nodes": tuple(stepping)}))
        return active

    def _print_lab(self, console: Console) -> None:
        """Print where the lab runs, and how to reach it."""
        topology = self.lab.topology
        is_plain = topology.source == DOCKER_RUN
        runtime = DOCKER_RUN if is_plain else Text(f"runtime.{topology.runtime}")
        name = Text("status.lab", {"name": topology.lab, "runtime": runtime})
        console.field("lab", name)
        if isinstance(self.lab.runtime, Adopted):
            console.field("servers", self.lab.runtime.names_note())
        if hosts := _hosts(self.views):
            console.field("hosts", hosts)
        is_real = not has(topology.runtime, VirtualTime)
        addresses = topology.connection if is_real else ""
        console.field("connect", addresses or connect_text(topology))

    def _print_clients(self, console: Console) -> None:
        for helper in running(self.lab.folder):
            key = "data.clients" if helper.pid else "sim.clients"
            params = {"what": helper.what, "pid": helper.pid, "detail": helper.detail}
            console.field("client", Text(key, params))

    def _alarms(self) -> list[Text]:
        """Return the lines about differing data and broken guarantees."""
        serving = [view.node.sid for view in self.views if view.serving]
        lines = mismatch_texts(self.diverged, self.lab.topology.sids, serving)
        for after_s, event in self.broken:
            time_params = {"after": f"{after_s:.0f}", "verdict": guarantee_text(event)}
            lines.append(Text("guarantee.earlier", time_params))
        if self.lab.topology.replication_file:
            from labctl.core.lab.code_alarms import harm_lines  # it loads all events

            lines += harm_lines(self.lab)
        return lines

    def document(self, console: Console) -> Json:
        """Return the status, with each fault in full."""
        fields = self.value.document(console)
        fields["faults"] = [fault._asdict() for fault in self.active]
        fields["diverged"] = [
            {"node": sid, "zxid": show(zxid)} for sid, zxid in self.diverged.items()
        ]
        fields["programs"] = [*map(vars, self.programs)]
        if self.broken:
            fields["verdicts"] = [_verdict_to_json(e, console) for _, e in self.broken]
        return fields


def status_report(lab: OpenLab, targets: Sequence[str] = ()) -> StatusReport:
    """Query the lab; by default, every node is selected."""
    was_starting = is_being_started(lab.folder)
    views = lab.look()
    if was_starting or is_being_started(lab.folder):
        views = [view._replace(is_starting=not view.up) for view in views]
    lab.final_views = views
    sids = select_sids(targets, views) if targets else lab.topology.sids
    is_simulated = has(lab.topology.runtime, VirtualTime)  # only sim has a monitor
    broken = timed_verdicts(lab.folder) if is_simulated else []
    diverged = mismatches(lab.runtime, views)
    programs = program_states(lab.folder)
    return StatusReport(lab, views, sids, faults(lab), broken, diverged, programs)


def _remarks(lab: OpenLab, views: Sequence[NodeView]) -> list[Text]:
    """Explain failed containers, and silent nodes that labctl has not stopped.

    A remark with the parameter `fault` takes the place of that fault's line.
    """
    views = [v for v in views if not (v.is_starting or v.run.is_host_silent)]
    sids = [v.node.sid for v in views if v.run.condition != UP or v.is_silent]
    has_left_network = any(view.run.is_disconnected for view in views)
    duplicates = []
    if isinstance(lab.runtime, Adopted):
        duplicates = lab.runtime.duplicate_notes()
    if not (sids or has_left_network) or not lab.detector.is_active:
        return duplicates
    from labctl.core.events.lab_events import NodeEnded, NodePaused
    from labctl.core.events.recorder import read_events  # these load all events
    from labctl.core.narration.outside import lasting_outages, outside_text

    records = sorted(read_events(lab.folder, '"Node', '"Fault'), key=lambda r: r.at_ms)
    remarks = []
    removed = {view.node.sid for view in views if view.run.is_removed}
    silent = {view.node.sid for view in views if view.is_silent}
    outages = [(sid, event) for sid in sids for event in lasting_outages(records, sid)]
    for sid, outage in outages:  # disconnections come from the runtime, below
        if isinstance(outage, NodePaused):
            remarks.append(outside_text(sid, outage).with_params(fault=f"pause-n{sid}"))
        elif isinstance(outage, NodeEnded):
            if sid not in silent:  # else the server has started again since
                remarks.append(outside_text(sid, outage))
            if outage.outside == "removed":
                removed.discard(sid)
    for view in views:
        sid = view.node.sid
        if failure := _failure(lab, view):
            remarks = [remark for remark in remarks if remark.params.get("sid") != sid]
            remarks.append(failure)
        if view.run.is_disconnected:
            remarks.append(_disconnection(view))
            silent.discard(view.node.sid)
    remarks += duplicates
    if removed and not duplicates:
        remarks.append(Text("status.removed", {"nodes": tuple(sorted(removed))}))
    if silent:
        remarks.append(Text("status.silent", {"nodes": tuple(sorted(silent))}))
    return remarks


def _hosts(views: Sequence[NodeView]) -> str:
    """Say which host of a cluster has which nodes."""
    names: dict[str, list[str]] = {}
    for view in views:
        if view.run.host:
            names.setdefault(view.run.host, []).append(f"n{view.node.sid}")
    return " · ".join(f"{host}: {' '.join(nodes)}" for host, nodes in names.items())


def _failure(lab: OpenLab, view: NodeView) -> Text | None:
    """Quote the error of a server that has refused its files, or may have."""
    sid = view.node.sid
    has_refused = view.run.exit_code == EXIT_REFUSED and not view.run.is_disconnected
    if has_refused and (why := last_error(lab.runtime, sid)):
        why = why.removeprefix("quorumlab: ")
        return Text("status.refused", {"sid": sid, "why": why})
    # Only the command that started a process learns its exit code.
    if not view.up and failed_after_edit(lab.runtime, sid):
        words = last_error(lab.runtime, sid)
        return Text("why.failed.exit", {"sid": sid, "words": words})
    return None


def _disconnection(view: NodeView) -> Text:
    sid = view.node.sid
    key = "status.disconnected" if view.is_silent else "status.disconnected.halted"
    what = Text("outside.FaultSet", {"sid": sid})
    return Text(key, {"what": what, "fault": network_fault(sid, ()).fault})


def _verdict_to_json(event: GuaranteeBroken, console: Console) -> Json:
    return {
        "kind": event.kind,
        "nodes": event.nodes,
        "path": event.path or None,
        "text": console.text(guarantee_text(event)),
    }


def _row(lab: OpenLab, view: NodeView, active: Sequence[Fault]) -> dict[str, Content]:
    """Return a node's cells; faults have a column if there are any."""
    node, answer = view.node, view.answer
    condition: list[Content] = [state(view.state)]
    if view.stranger:
        condition += [" · ", Text("stranger")]
    if view.run.is_host_silent:
        condition += [" · ", Text("host.silent.state")]
    cells: dict[str, Content] = {"node": f"n{node.sid}", "state": condition}
    cells |= dict.fromkeys(("phase", "epoch", "zxid"), "-")
    if answer and view.has_zxid:
        cells |= {"epoch": str(answer.epoch), "zxid": f"0x{answer.zxid:x}"}
    if answer and answer.phase:
        cells["phase"] = Text(f"PhaseChanged.{answer.phase}")
    if sys.platform != "emscripten":  # a browser has no ports
        cells["client"] = f":{node.client}" if node.client else "-"
        cells["admin"] = f":{node.admin}" if node.admin else "-"
    if lab.topology.java and not lab.topology.blind:
        cells["impl"] = node.impl
    if active:
        own_faults = (fault.id for fault in active if node.sid in fault.nodes)
        cells["faults"] = " ".join(own_faults) or "-"
    return cells
