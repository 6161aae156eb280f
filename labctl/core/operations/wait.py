"""Wait until a condition is true: `labctl wait`."""

import math
import re
from collections.abc import Callable, Sequence

from labctl.base.errors import TIMED_OUT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.durations import parse_duration_ms
from labctl.core.clients.background import SENT, running
from labctl.core.clients.sessions import has_no_sessions
from labctl.core.config.selectors import unknown_id_error
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import STATES, NodeView, verdict
from labctl.core.narration.verdict import headline

Condition = Callable[[Sequence[NodeView]], bool]
_POLL_S = 0.1

_CONDITIONS: dict[str, Condition] = {
    "quorum": lambda views: verdict(views).quorum,
    "leader": lambda views: verdict(views).quorum,
    "no-leader": lambda views: not verdict(views).quorum,
    "no-quorum": lambda views: not verdict(views).quorum,
    "synced": lambda views: verdict(views).quorum and all(v.serving for v in views),
    "down": lambda views: not any(view.up for view in views),
}


def wait(lab: OpenLab, condition: str, timeout_s: float) -> None:
    """Wait until the condition holds; LabError (exit 6) on timeout."""
    if re.fullmatch(r"[\d.]+[a-z]+", condition):
        _pass_time(lab, parse_duration_ms(condition) / 1000)
        return
    predicate = _parse_condition(condition, lab)
    deadline = clock.monotonic() + timeout_s
    while not predicate(views := lab.look()):
        if clock.monotonic() > deadline:
            now = headline(verdict(views, lab.changed_rule()))
            params = {"condition": condition, "limit": f"{timeout_s:g}", "now": now}
            raise LabError(Text("wait.no", params), None, TIMED_OUT)
        clock.sleep(_POLL_S)
    if condition == "no-sessions":
        lab.console.print(Text("wait.yes.no-sessions"))
    else:
        lab.console.print(Text("wait.yes", {"condition": condition}))


def _pass_time(lab: OpenLab, seconds: float) -> None:
    """Narrate events for the given number of seconds."""
    with lab.monitor() as monitor:
        monitor.narrate_for(seconds, _poll_interval_s(seconds))
    lab.console.print(Text("wait.passed", {"seconds": f"{seconds:g}"}))


def _poll_interval_s(seconds: float) -> float:
    """Return an interval of at most 0.25 s whose last poll is just after the end."""
    poll_count = math.ceil(seconds / 0.25)
    return seconds / poll_count + 1e-6


def _parse_condition(condition: str, lab: OpenLab) -> Condition:
    if condition in _CONDITIONS:
        return _CONDITIONS[condition]
    if condition == "sent":  # every `do --async` has its request on the socket
        return lambda _views: all(
            helper.stage == SENT
            for helper in running(lab.folder)
            if helper.what == "async"
        )
    if condition == "no-sessions":  # closed, or expired
        return lambda _views: has_no_sessions(lab)
    state = re.fullmatch(r"n?(\d+)=([A-Za-z]+)", condition)
    if state is None or state[2].upper() not in STATES:
        raise LabError.of("wait.unknown", USAGE, hint="wait.hint", condition=condition)
    sid = int(state[1])
    expected = state[2].upper()
    if sid not in lab.topology.sids:
        raise unknown_id_error(state[1], lab.topology.sids)
    return lambda views: any(
        view.node.sid == sid and view.state == expected for view in views
    )
