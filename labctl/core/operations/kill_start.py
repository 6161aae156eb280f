"""Stop, kill, pause, resume and start nodes, narrating until the lab settles."""

from collections.abc import Sequence

from labctl.base.console.line import Action
from labctl.base.errors import PARTLY, TIMED_OUT, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.fault_ledger import Entry
from labctl.core.events.settled import Goal
from labctl.core.faults.node_faults import cut_power
from labctl.core.faults.outcome import (
    assess_outcome,
    obstacles_text,
    print_detections,
    print_sides,
    skips_settling,
)
from labctl.core.faults.pausing import forget_pauses, pause_nodes, resume_nodes
from labctl.core.faults.resuming import recall_paused_roles, refresh_resumed_nodes
from labctl.core.faults.signals import end_processes
from labctl.core.faults.stepping import is_step_mode
from labctl.core.faults.waiting import CLOSE_GRACE_S, settle
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import NodeView, select_sids
from labctl.core.operations.edits import review_edits
from labctl.core.operations.moving import leave_silent_hosts
from labctl.core.operations.rolling import require_spare, restart_order
from labctl.core.operations.start import start_nodes
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN, PAUSED, UP
from labctl.core.runtimes.together import batches

STOP_LIMIT_S = 10.0  # then SIGTERM becomes SIGKILL


def kill(lab: OpenLab, targets: Sequence[str]) -> None:
    """Kill nodes with SIGKILL; what they wrote survives in the page cache."""
    _stop_or_kill(lab, targets, graceful=False)


def crash(lab: OpenLab, targets: Sequence[str], *, torn: bool) -> None:
    """Cut the power to nodes: anything not yet synced is lost."""
    with lab.monitor() as monitor:
        args = ("--torn-tail",) if torn else ()
        target_sids = _resolve_targets(lab, "crash", targets, monitor.before, args)
        running = cut_power(lab, monitor, target_sids, torn=torn)
        _await_exit(lab, monitor, running)
        for sid in running:
            servers.collect_events(lab.runtime, sid)
            monitor.mark_down(sid)
        is_noticed = bool(running and lab.nodes(UP))
        remark = Text("crash.real") if is_noticed else None
        _settle_and_report(lab, monitor, remark=remark)


def stop(lab: OpenLab, targets: Sequence[str]) -> None:
    """Shut nodes down cleanly, keeping their data."""
    _stop_or_kill(lab, targets, graceful=True)


def pause(lab: OpenLab, targets: Sequence[str], for_ms: int = 0) -> None:
    """Pause nodes, optionally for a duration; report who detects it, and when."""
    with lab.monitor() as monitor:
        target_sids = _resolve_targets(lab, "pause", targets, monitor.before)
        running = lab.nodes(UP, among=target_sids)
        for sid in target_sids:
            if sid not in running:
                lab.note_skipped(monitor, sid)
        note = monitor.begin_note(
            Text("NodePaused"), Text("NodePaused.why"), Action.PAUSE
        )
        fault = pause_nodes(lab, running, for_ms, note)
        for sid in running:
            monitor.set_paused(sid, paused=True)
        _settle_and_report(lab, monitor, pause=fault)


def resume(lab: OpenLab, targets: Sequence[str]) -> None:
    """Resume paused nodes, and narrate the effects."""
    with lab.monitor() as monitor:
        recall_paused_roles(lab, monitor)
        target_sids = _resolve_targets(lab, "resume", targets, monitor.before)
        paused = lab.nodes(PAUSED, among=target_sids)
        for sid in target_sids:
            if sid not in paused:
                lab.note_skipped(monitor, sid)
        for batch in batches(lab.runtime, paused):
            note = monitor.begin_note(
                Text("NodeResumed"), Text("NodeResumed.why"), Action.RESUME
            )
            resume_nodes(lab, batch, note)
        for sid in paused:
            monitor.set_paused(sid, paused=False)
        refresh_resumed_nodes(lab, monitor, target_sids)
        _settle_and_report(lab, monitor, stable_s=CLOSE_GRACE_S)


def start(
    lab: OpenLab, targets: Sequence[str], *, together: bool, sure: bool = False
) -> None:
    """Start nodes that are down, in order; `sure`: also those that may still run."""
    lab.update_code()
    with lab.monitor() as monitor:
        args = ("--together",) if together else ()
        target_sids = _resolve_targets(lab, "start", targets, monitor.before, args)
        stuck = leave_silent_hosts(lab, monitor, target_sids, sure=sure)
        if stuck and not lab.startable(target_sids):
            raise stuck
        _start_stopped_nodes(lab, monitor, target_sids, together=together)
        lab.unlock()
        details = _details_of_start(lab, monitor)
    conclude(lab, *details)
    if stuck:
        raise LabError(stuck.message, stuck.hint, PARTLY)


def restart(lab: OpenLab, targets: Sequence[str], *, rolling: bool = False) -> None:
    """Stop nodes cleanly, then start them again; `rolling`: one at a time."""
    lab.update_code()  # first, so that a mistake in the source stops no server
    with lab.monitor() as monitor:
        review_edits(
            lab, _reachable(select_sids(targets, monitor.before), monitor.before)
        )
        options = ["--rolling"] if rolling else []
        sids = _resolve_targets(lab, "restart", targets, monitor.before, options)
        batches = [sids]
        if rolling:
            order = restart_order(_reachable(sids, monitor.before), monitor.before)
            batches = [(sid,) for sid in order]
        for batch in batches:
            if rolling:
                require_spare(lab, batch[0])
            stop_for_restart(lab, monitor, batch)
            _start_stopped_nodes(lab, monitor, batch, together=False)
        details = _details_of_start(lab, monitor)
    conclude(lab, *details)


def _details_of_start(lab: OpenLab, monitor: EventMonitor) -> list[Text | None]:
    if not lab.settles:
        return []
    return [assess_outcome(lab, monitor), obstacles_text(monitor.cluster)]


def stop_for_restart(lab: OpenLab, monitor: EventMonitor, sids: Sequence[int]) -> None:
    """Stop nodes, and give the others a chance to settle without them."""
    stopped = lab.startable(sids)
    stop_nodes(lab, monitor, [sid for sid in sids if sid not in stopped], graceful=True)
    if skips_settling(lab, monitor):
        return
    try:
        settle(lab, monitor)
    except LabError as error:
        if error.code != TIMED_OUT:
            raise
        lab.console.print(Text("restart.unsettled", {"nodes": tuple(sids)}))


def _reachable(sids: tuple[int, ...], views: Sequence[NodeView]) -> tuple[int, ...]:
    """Leave out the nodes on silent hosts, unless there are no others."""
    lost = {view.node.sid for view in views if view.run.is_host_silent}
    return tuple(sid for sid in sids if sid not in lost) or sids


def _stop_or_kill(lab: OpenLab, targets: Sequence[str], *, graceful: bool) -> None:
    with lab.monitor() as monitor:
        target_sids = _resolve_targets(
            lab, "stop" if graceful else "kill", targets, monitor.before
        )
        stop_nodes(lab, monitor, target_sids, graceful=graceful)
        _settle_and_report(lab, monitor)


def _resolve_targets(
    lab: OpenLab,
    command: str,
    targets: Sequence[str],
    views: Sequence[NodeView],
    args: Sequence[str] = (),
) -> tuple[int, ...]:
    """Resolve the targets, print the selected nodes, and record the command."""
    target_sids = lab.select(targets, views)
    states = {view.node.sid: view.state for view in views}
    for sid in target_sids:
        # The summary has the role in the row; "n2 is down" would read as an error.
        is_expected = command == "start" and states[sid] == "DOWN"
        if not lab.console.summarizes and not is_expected:
            lab.console.print(Text(f"is.{states[sid]}", {"sid": sid}))
    lab.record_command(command, [*targets, *args], target_sids)
    return target_sids


def _start_stopped_nodes(
    lab: OpenLab, monitor: EventMonitor, target_sids: Sequence[int], *, together: bool
) -> None:
    down_sids = lab.startable(target_sids)
    for sid in target_sids:
        if sid not in down_sids:
            lab.note_skipped(monitor, sid)
    start_nodes(lab, monitor, down_sids, together=together)
    if down_sids and lab.settles and not is_step_mode(lab):
        settle(lab, monitor, Goal(only_if_partial=True))


def stop_nodes(
    lab: OpenLab, monitor: EventMonitor, target_sids: Sequence[int], *, graceful: bool
) -> None:
    """Stop or kill the processes, and wait until they have exited."""
    running = lab.nodes(UP, PAUSED, among=target_sids)
    paused = [view.node.sid for view in monitor.before if view.run.condition == PAUSED]
    for sid in target_sids:
        if sid not in running:
            lab.note_skipped(monitor, sid)
    what = Text("NodeEnded.terminating" if graceful else "NodeEnded.killed")
    action = Action.STOP if graceful else Action.KILL
    for sid in running:
        monitor.liveness.expect_exit(sid)
    try:
        for batch in batches(lab.runtime, running):
            note = monitor.begin_note(what, action=action)
            end_processes(lab, batch, note, graceful=graceful)
    except LabError:
        forget_pauses(lab, lab.nodes(UP, DOWN, among=paused))
        raise
    if not _await_exit(lab, monitor, running):
        for sid in lab.nodes(UP, PAUSED, among=running):
            with monitor.noting(sid, Text("stop.slow", {"limit": int(STOP_LIMIT_S)})):
                lab.runtime.send_signal(sid, "KILL")
        _await_exit(lab, monitor, running)
    for sid in running:
        if graceful:
            servers.collect_events(lab.runtime, sid)
        if sid in paused:
            forget_pauses(lab, [sid])
        monitor.mark_down(sid)


def _await_exit(lab: OpenLab, monitor: EventMonitor, sids: Sequence[int]) -> bool:
    what = Text("long-wait.exit", {"nodes": tuple(sids)})
    return monitor.until(
        lambda _: not lab.nodes(UP, PAUSED, among=sids), STOP_LIMIT_S, what=what
    )


def _settle_and_report(
    lab: OpenLab,
    monitor: EventMonitor,
    *,
    stable_s: float = 0.0,
    pause: Entry | None = None,
    remark: Text | None = None,
) -> None:
    """Narrate until the lab settles, and print the status."""
    lab.unlock()
    if skips_settling(lab, monitor):
        return
    settle(lab, monitor, Goal(stable_s=stable_s))
    print_detections(lab, monitor)
    if remark:
        lab.console.note(remark)
    outcome = assess_outcome(lab, monitor)
    print_sides(lab, monitor.cluster)
    conclude(lab, outcome, fault=pause.id if pause else "")
