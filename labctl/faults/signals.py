"""Pause, resume or end a node's process, and record that only if it happened."""

from collections.abc import Callable
from functools import partial

from labctl.errors import LabError
from labctl.events.lab_events import NodeEnded, NodePaused, NodeResumed
from labctl.lab.open_lab import OpenLab
from labctl.runtimes.base import DOWN, PAUSED, UP, wait_until

_EXIT_LIMIT_S = 2.0  # for a node that may have got its signal despite an error


def pause_process(lab: OpenLab, sid: int) -> None:
    """Pause a node."""
    pause = partial(_send, lab, lab.runtime.pause, sid, PAUSED)
    lab.record_action(NodePaused(sid), pause)


def resume_process(lab: OpenLab, sid: int) -> None:
    """Resume a node, and record that as the cause of what it does next."""
    resume = partial(_send, lab, lab.runtime.resume, sid, UP)
    lab.record_action(NodeResumed(sid), resume)


def end_process(lab: OpenLab, sid: int, *, graceful: bool) -> None:
    """Send a node SIGTERM or SIGKILL, without waiting for its exit."""
    was_paused = lab.condition(sid) == PAUSED
    signal = lab.runtime.terminate if graceful else lab.runtime.kill
    event = NodeEnded(sid, "terminated" if graceful else "killed")
    try:
        lab.record_action(event, partial(_send, lab, signal, sid, DOWN))
    except LabError:
        # A runtime resumes a paused node first, so that it gets the signal.
        if was_paused and lab.condition(sid) == UP:
            lab.record_event(NodeResumed(sid))
        raise


def _send(lab: OpenLab, signal: Callable[[int], None], sid: int, result: str) -> None:
    """Signal a node. An engine may act and then fail, so the node's state decides."""
    run = lab.runtime.process_state(sid)
    try:
        signal(sid)
    except LabError:
        limit_s = _EXIT_LIMIT_S if result == DOWN else 0.0
        if not wait_until(lambda: lab.condition(sid) == result, limit_s):
            raise
    if result == PAUSED:  # a process stops only once it is scheduled
        wait_until(lambda: lab.condition(sid) != UP, _EXIT_LIMIT_S, 0.005)
    lab.observer.expect(sid, result, run)
