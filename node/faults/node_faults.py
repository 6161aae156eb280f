"""Node faults: faults of a node's own disk and wall clock.

    fsync-delay   every sync of the log takes `ms` longer
    full          after `after_syncs` syncs, a write finds no space and ends the node
    torn-tail     the next power cut leaves half a record at the log's end
    clock         the wall clock is `ms` off: ctime and mtime, and nothing else

They are set like link faults (`node.faults.commands`): a list of faults, or
`{"clear": id | "*"}`; each ends by the node's own timer after `for_ms`.
"""

from collections.abc import Callable
from typing import Any, NamedTuple

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.fault_events import NodeFaultCleared, NodeFaultSet
from node.faults.active import DURATION_MAX_MS, ActiveFaults
from node.faults.commands import (
    CommandRefused,
    checked,
    document,
    fault_name_to_clear,
    number,
    text,
)

FSYNC_DELAY, DISK_FULL, TORN_TAIL, CLOCK_SKEW = (
    "fsync-delay",
    "full",
    "torn-tail",
    "clock",
)
NEEDS_MS_ARGUMENT = {
    FSYNC_DELAY: True,
    DISK_FULL: False,
    TORN_TAIL: False,
    CLOCK_SKEW: True,
}
DELAY_MAX_MS = 10 * 60 * 1000
OFFSET_MAX_MS = 100 * 365 * DURATION_MAX_MS
FAULTS_MAX = 64
SYNCS_UNTIL_FULL_MAX = 1000


class NodeFault(NamedTuple):
    """One fault, as given in the command; `kind` and `detail` are for display."""

    id: str
    action: str  # fsync-delay | full | torn-tail | clock
    ms: int = 0  # how much longer, or how far off; may be negative for a clock
    for_ms: int = 0  # 0: until cleared
    kind: str = "disk"  # disk | clock
    detail: str = ""
    after_syncs: int = 0  # a full disk still takes this many


class NodeFaults:
    """All node faults of one node; the disk thread and the clock read them."""

    def __init__(self, publish: Callable[[Note], object]) -> None:
        self.publish = publish
        self.active: ActiveFaults[NodeFault] = ActiveFaults(
            "node faults", FAULTS_MAX, self.clear
        )
        self.fsync_delay_ms = 0
        self.full = False
        self.syncs_until_full = 0
        self.torn_tail = False
        self.clock_offset_ms = 0  # how far off the wall clock is
        self.on_change: list[Callable[[], None]] = []  # a sync may be waiting

    def handle(self, body: bytes) -> list[dict[str, Any]]:
        """Set a list of faults or clear one; on CommandRefused, nothing has changed."""
        command = document(body)
        name = fault_name_to_clear(command)
        if name is not None:
            self.clear(name)
            return self.list_active()
        faults = [
            _parse(entry)
            for entry in (command if isinstance(command, list) else [command])
        ]
        self.active.add(faults)
        for fault in faults:
            published = NodeFaultSet(fault.id, fault.action, fault.ms, fault.for_ms)
            if fault.action == DISK_FULL:
                self.syncs_until_full = fault.after_syncs
                published = published._replace(after_syncs=fault.after_syncs)
            self.publish(note(published, EXTERNAL_CAUSE))
        self._apply_faults()
        return self.list_active()

    def clear(self, name: str = "*", why: str = "asked") -> None:
        """Clear one fault, or all; clearing an unknown fault is not an error."""
        for fault in self.active.take(name):
            self.publish(
                note(NodeFaultCleared(fault.id, fault.action, why), EXTERNAL_CAUSE)
            )
        self._apply_faults()

    def list_active(self) -> list[dict[str, Any]]:
        """Return all faults as JSON values, each with its remaining time."""
        return [
            {**fault._asdict(), "left_ms": self.active.left_ms(fault.id)}
            for fault in self.active.by_id.values()
        ]

    def _apply_faults(self) -> None:
        """Combine the active faults; delays and offsets add up."""
        faults = self.active.by_id.values()
        ms_by_action = {
            action: [fault.ms for fault in faults if fault.action == action]
            for action in NEEDS_MS_ARGUMENT
        }
        self.fsync_delay_ms = sum(ms_by_action[FSYNC_DELAY])
        self.full = bool(ms_by_action[DISK_FULL])
        self.torn_tail = bool(ms_by_action[TORN_TAIL])
        self.clock_offset_ms = sum(ms_by_action[CLOCK_SKEW])
        for listener in self.on_change:
            listener()


def _parse(entry: Any) -> NodeFault:
    fields = checked(entry, "a node fault", NodeFault._fields)
    action = text(fields, "action")
    if action not in NEEDS_MS_ARGUMENT:
        raise CommandRefused(
            f"action {action!r} is none of {', '.join(NEEDS_MS_ARGUMENT)}"
        )
    is_clock_offset = action == CLOCK_SKEW
    max_ms = OFFSET_MAX_MS if is_clock_offset else DELAY_MAX_MS
    ms = number(fields, "ms", max_ms, -max_ms if is_clock_offset else 0)
    for_ms = number(fields, "for_ms", DURATION_MAX_MS)
    if NEEDS_MS_ARGUMENT[action] != bool(ms):
        raise CommandRefused("ms goes with fsync-delay and clock, and only with them")
    name = fields.get("id")
    if not isinstance(name, str) or name in ("", "*") or len(name) > 64:
        raise CommandRefused(f"{str(name)[:64]!r} cannot be a fault's id")
    kind = text(fields, "kind", "clock" if is_clock_offset else "disk")
    detail = text(fields, "detail", action)
    after_syncs = number(fields, "after_syncs", SYNCS_UNTIL_FULL_MAX)
    return NodeFault(name, action, ms, for_ms, kind, detail, after_syncs)
