"""Less memory or CPU time for a node: limits of its container."""

import re
from collections.abc import Sequence
from typing import NamedTuple

from labctl.errors import USAGE, LabError
from labctl.faults.inject import inject, next_id
from labctl.lab.fault_ledger import REAL
from labctl.lab.lab import Lab
from labctl.story.lab_events import FaultSet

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
    name = next_id(lab)
    fault = FaultSet(name, "limit", tuple(sids), (), wanted.detail, for_ms)
    body = {"id": name, "to": 0, "action": "limit", **wanted._asdict()}
    body |= {"kind": "limit", "detail": wanted.detail}
    inject(lab, fault, REAL, {sid: [body] for sid in sids})
    lab.did(fault)
    return name
