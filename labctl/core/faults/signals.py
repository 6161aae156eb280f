"""Pause, resume or end nodes together, and record that only where it happened."""

from collections.abc import Callable, Sequence
from contextlib import nullcontext
from functools import partial
from typing import NamedTuple

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.core.events.lab_events import NodeEnded, NodePaused, NodeResumed
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes.base import DOWN, PAUSED, UP, HostSilent, Signal, wait_until
from labctl.core.runtimes.servers import silent_host
from labctl.core.runtimes.together import deferring_ctrl_c, for_each_node, frozen

_EXIT_LIMIT_S = 2.0  # for a node that may have got its signal despite an error

# Called for each node that got its signal, even if another node did not.
OnSent = Callable[[int], None] | None


class _Signal(NamedTuple):
    name: Signal
    result: str  # the node's condition afterwards
    event_of: Callable[[int], object]


def pause_processes(lab: OpenLab, sids: Sequence[int], on_sent: OnSent = None) -> None:
    """Pause nodes."""
    _send_all(lab, _Signal("STOP", PAUSED, NodePaused), sids, on_sent)


def resume_processes(lab: OpenLab, sids: Sequence[int], on_sent: OnSent = None) -> None:
    """Resume nodes, and record that as the cause of what they do next."""
    _send_all(lab, _Signal("CONT", UP, NodeResumed), sids, on_sent)


def end_processes(
    lab: OpenLab, sids: Sequence[int], on_sent: OnSent = None, *, graceful: bool
) -> None:
    """Send nodes SIGTERM or SIGKILL, without waiting for their exit."""
    name: Signal = "TERM" if graceful else "KILL"
    event_of = partial(NodeEnded, how="terminated" if graceful else "killed")
    _send_all(lab, _Signal(name, DOWN, event_of), sids, on_sent)


def _send_all(
    lab: OpenLab, signal: _Signal, sids: Sequence[int], on_sent: OnSent
) -> None:
    """Signal nodes, and date all their events before the first effect."""
    if not sids:
        return
    sent: list[int] = []

    def send(sid: int) -> None:
        _send(lab, signal, sid)
        sent.append(sid)

    uninterrupted = deferring_ctrl_c() if len(sids) > 1 else nullcontext()
    with uninterrupted, lab.recorder.pending() as began_ms:
        try:
            with frozen(lab.runtime, sids) if signal.result == DOWN else nullcontext():
                for_each_node(lab.runtime, send, sids)
        finally:
            for sid in sorted(sent):
                lab.record_event(signal.event_of(sid), at_ms=began_ms)
                if on_sent:
                    on_sent(sid)


def _send(lab: OpenLab, signal: _Signal, sid: int) -> None:
    """Signal a node. An engine may act and then fail, so the node's state decides."""
    run = lab.runtime.process_state(sid)
    try:
        lab.runtime.send_signal(sid, signal.name)
    except LabError:
        limit_s = _EXIT_LIMIT_S if signal.result == DOWN else 0.0
        if not wait_until(lambda: lab.condition(sid) == signal.result, limit_s):
            raise
        if host := silent_host(lab.runtime, sid):  # then nobody knows
            raise HostSilent.of("host.lost", ENVIRONMENT, host=host) from None
    if signal.result == PAUSED:  # a process stops only once it is scheduled
        wait_until(lambda: lab.condition(sid) != UP, _EXIT_LIMIT_S, 0.005)
    lab.detector.expect(sid, signal.result, run)
