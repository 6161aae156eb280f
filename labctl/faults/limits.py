"""Less memory or CPU time for a node: limits of its container."""

import re
from collections.abc import Sequence
from typing import NamedTuple

from labctl.errors import USAGE, LabError
from labctl.faults.active import Fault, rows
from labctl.faults.inject import end_in_time, enforce, note_set
from labctl.lab.fault_ledger import REAL, Entry, Ledger
from labctl.lab.lab import Lab
from labctl.story import clock

_LEAST = 6 << 20  # Docker refuses less
_UNITS = {"k": 10, "m": 20, "g": 30}


class Limits(NamedTuple):
    """A node's resource limits; 0 means unlimited."""

    memory: int  # bytes
    cpus: float  # 0.5: half of one

    @property
    def detail(self) -> str:
        """Its description in the list of faults."""
        memory = f"{self.memory >> 20} MB" if self.memory else ""
        cpus = f"{self.cpus:g} CPU" if self.cpus else ""
        return " · ".join(filter(None, (memory, cpus)))


def limits(memory: str, cpus: float | None) -> Limits:
    """Return what was asked for: `64m` or `1g`, and a share of the CPUs."""
    match = re.fullmatch(r"(\d+)([kmg])b?", memory.lower())
    if (memory and not match) or not (memory or cpus):
        raise LabError.of("limit.none", USAGE, hint="limit.hint")
    size = int(match[1]) << _UNITS[match[2]] if match else 0
    if memory and size < _LEAST:
        raise LabError.of("limit.low", USAGE, memory=memory)
    return Limits(size, cpus or 0.0)


def limit(lab: Lab, sids: Sequence[int], wanted: Limits, for_ms: int) -> str:
    """Limit these nodes under one new name, which is returned."""
    ledger = Ledger(lab.folder)
    name = ledger.next_id(row.fault for row in rows(lab))
    body = {"id": name, "to": 0, "action": "limit", **wanted._asdict()}
    body |= {"kind": "limit", "detail": wanted.detail}
    until_ms = clock.now_ms() + for_ms if for_ms else 0.0
    per_node = {sid: {REAL: [body]} for sid in sids}
    ledger.add(Entry(name, "limit", wanted.detail, until_ms, per_node))
    if for_ms:  # first: this command may be killed any moment
        end_in_time(lab, name)
    try:
        enforce(lab, sids)
    except LabError:
        ledger.drop(name)
        enforce(lab, sids)
        raise
    ledger.mark_applied(name)
    fault = Fault(name, "limit", tuple(sids), (), wanted.detail, for_ms or None)
    note_set(lab, fault, for_ms)
    return name
