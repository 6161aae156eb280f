"""Free the nodes of a silent host, so that they can start on another one."""

from collections.abc import Sequence
from typing import Any

from labctl.base.console.line import Action
from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import MovableServers
from labctl.core.events.lab_events import NodeEnded
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.operations.progress import waiting_for_engine


def leave_silent_hosts(
    lab: OpenLab, monitor: EventMonitor, sids: Sequence[int], *, sure: bool
) -> LabError | None:
    """Abandon these nodes' runs on silent hosts; return why one had to stay, if any."""
    errors = []
    for view in monitor.before:
        if view.run.is_host_silent and view.node.sid in sids:
            try:
                _leave(lab, monitor, view.node.sid, sure=sure)
            except LabError as error:
                errors.append(error)
    return next(iter(errors), None)


def _leave(lab: OpenLab, monitor: EventMonitor, sid: int, *, sure: bool) -> None:
    runtime = lab.runtime
    run = runtime.process_state(sid)
    params: dict[str, Any] = {"sid": sid, "host": run.host}
    if not isinstance(runtime, MovableServers):
        raise LabError.of("host.pinned", CONFLICT, **params)
    with waiting_for_engine(lab, Text("host.asking", params)):
        obstacle = runtime.move_obstacle(sid)
    if obstacle:
        raise LabError.of(
            "host.stuck", CONFLICT, "host.pinned.hint", why=obstacle, **params
        )
    if run.exit_code is not None:  # the server ended before its host fell silent
        runtime.abandon(sid)
        return
    if not (sure or lab.console.confirm(Text("host.move.sure", params))):
        raise LabError.of("host.move.unconfirmed", CONFLICT, **params)
    why = Text("NodeEnded.abandoned.why", params)
    with monitor.noting(sid, Text("NodeEnded.abandoned"), why, Action.MARK_DOWN):
        lab.record_action(NodeEnded(sid, "killed"), lambda: runtime.abandon(sid))
