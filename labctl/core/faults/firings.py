"""Find out whether a client fault has affected a message yet."""

from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes.base import wait_until
from node.events import fault_events
from node.events.events import decode

_FAULT_FIRED_EVENTS = (
    fault_events.ClientIsolated,
    fault_events.MessageDelayed,
    fault_events.RequestLost,
    fault_events.ReplyLost,
)
_POLL_S = 0.02


def has_fired(lab: OpenLab, fault: str, timeout_s: float = 0.0) -> bool:
    """Return whether any node reports that the fault fired, waiting up to a limit."""
    field = f'"fault":"{fault}"'

    def reported() -> bool:
        for sid in lab.topology.sids:
            lines = (line for line in lab.runtime.history(sid) if field in line)
            for record in map(decode, lines):
                if record is not None and isinstance(record.event, _FAULT_FIRED_EVENTS):
                    return True
        return False

    return wait_until(reported, timeout_s, _POLL_S)
