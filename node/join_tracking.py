"""Computes a server's `JoinProgress` from its events."""

from node import events, fault_events
from node.join_progress import JoinProgress


def advance_progress(progress: JoinProgress, record: events.Record) -> JoinProgress:
    """Return a server's progress after one of its events."""
    at_ms = record.at_ms
    match record.event:
        case events.ElectionStarted():
            return progress._replace(is_established=False, voted_ms=at_ms, resend_ms=0)
        case events.NotificationTimedOut(next_ms=next_ms):
            return progress._replace(voted_ms=at_ms, resend_ms=next_ms)
        case events.ServingClients():
            return progress._replace(is_established=True, failures=0, changed_ms=at_ms)
        case events.LeaderLost(leader=leader, why=why):
            return _after_role(progress, at_ms, leader, why)
        case events.LeadershipLost(why=why):
            return _after_role(progress, at_ms, None, why)
        case events.PortUnavailable(port_of="quorum"):
            return _after_role(progress, at_ms, None, "no-quorum-port")
        case fault_events.SteppingChanged(on=is_on):
            return progress._replace(is_stepping=is_on)
        case (
            events.Recovered()
            | fault_events.LinkFaultCleared()
            | fault_events.NodeFaultCleared(action="fsync-delay")
        ):
            return progress._replace(changed_ms=at_ms)
        case _:
            return progress


def _after_role(
    progress: JoinProgress, at_ms: float, leader: int | None, why: str
) -> JoinProgress:
    if progress.is_established:
        return progress
    return progress._replace(
        failures=progress.failures + 1, failed_ms=at_ms, failed_under=leader, why=why
    )
