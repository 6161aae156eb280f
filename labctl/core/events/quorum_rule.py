"""Record the servers' quorum size if a planted bug has changed it."""

from pathlib import Path

from labctl.base.system import clock
from labctl.core.events.lab_events import QuorumRuleChanged
from labctl.core.events.quorum import Quorum
from labctl.core.events.recorder import Recorder, read_events

# After the lab has opened, and before its servers, which `sim` starts within 1 ms.
_DELAY_MS = 0.001


def is_rule_changed(voters: tuple[int, ...]) -> bool:
    """Return whether so many simulated servers need another count than a majority."""
    virtual_clock = clock.current_virtual()
    if virtual_clock is None:
        return False
    return virtual_clock.machine.votes_needed(voters) != Quorum(voters).need


def record_rule(folder: Path, voters: tuple[int, ...]) -> None:
    """Record the quorum size of a simulated lab's servers, unless it is a majority.

    A rule that shows only with one more voter is recorded for that size, for `add`.
    `Recorder.record` would advance the virtual clock, and so change the run.
    """
    virtual_clock = clock.current_virtual()
    grown = (*voters, max(voters, default=0) + 1)
    members = next(filter(is_rule_changed, (voters, grown)), None)
    if virtual_clock is None or members is None:
        return
    quorum_size = virtual_clock.machine.votes_needed(members)
    at_ms = virtual_clock.machine.now_ms + _DELAY_MS
    event = QuorumRuleChanged(quorum_size, len(members))
    Recorder(folder.name, folder, "rule").append(
        event, 1, at_ms, "node/members/quorum.py:1"
    )


def recorded_rule(folder: Path) -> QuorumRuleChanged | None:
    """Return the changed rule in a lab's recording, if there is one."""
    for record in read_events(folder, "QuorumRuleChanged"):
        if isinstance(record.event, QuorumRuleChanged):
            return record.event
    return None
