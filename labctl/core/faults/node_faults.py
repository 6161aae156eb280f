"""Faults inside one node: its disk, data, clock, power, memory and CPU time."""

import re
from collections.abc import Sequence
from dataclasses import asdict
from typing import Any

from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.server_config import STANDALONE_ROLE
from labctl.core.events.fault_kinds import Limit, NodeFault
from labctl.core.events.lab_events import FaultSet, NodeEnded, NodeWiped
from labctl.core.events.quorum import Quorum
from labctl.core.faults.inject import inject, next_fault_id
from labctl.core.faults.pausing import resume_nodes
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import NodeView, shared_quorum
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN, PAUSED
from labctl.core.runtimes.together import batches
from node.members.members import PARTICIPANT

WIPE_GLOBS = {
    "log": ("log.*",),
    "snapshots": ("snapshot.*",),
    "epochs": ("acceptedEpoch", "currentEpoch"),
    "all": ("log.*", "snapshot.*", "acceptedEpoch", "currentEpoch"),
}
_MEMORY_MIN_BYTES = 6 << 20  # Docker refuses less
_SHIFT_BY_UNIT = {"k": 10, "m": 20, "g": 30}


def set_node_fault(
    lab: OpenLab, sids: Sequence[int], fault: NodeFault, for_ms: int
) -> str:
    """Set the fault in these nodes; return its id.

    A node that is down or paused gets its part when it starts or resumes.
    """
    lab.topology.require_python(sids, fault.kind)
    name = next_fault_id(lab)
    event = FaultSet(name, fault.kind, tuple(sids), (), fault.detail, for_ms)
    body = {"id": name, "action": fault.action, "ms": 0, "for_ms": for_ms}
    body |= {"kind": fault.kind, "detail": fault.detail, **fault.server_fields}
    inject(lab, event, fault.carrier, {sid: [body] for sid in sids})
    lab.recorder.record(event)
    return name


def cut_power(
    lab: OpenLab, monitor: EventMonitor, sids: Sequence[int], *, torn: bool
) -> list[int]:
    """Make running nodes lose unsynced data and exit; return their ids."""
    lab.topology.require_python(sids, "crash")
    conditions = {sid: lab.condition(sid) for sid in sids}
    running = [sid for sid in sids if conditions[sid] != DOWN]
    paused = [sid for sid in sids if conditions[sid] == PAUSED]
    for sid in sids:
        if sid not in running:
            lab.note_skipped(monitor, sid)
    for batch in batches(lab.runtime, paused):  # they lose power the moment they resume
        note = monitor.begin_note(Text("crash.resumed"), Text("crash.resumed.why"))
        resume_nodes(lab, batch, note)
    for sid in paused:
        monitor.set_paused(sid, paused=False)
    # A node cuts its own power, so it cannot be frozen first. Instead the leader goes
    # last: the loss of a follower starts no election.
    leaders = {peer.sid for peer in monitor.cluster.leaders()}
    for batch in batches(lab.runtime, running):
        for sid in sorted(batch, key=lambda sid: sid in leaders):
            monitor.liveness.expect_exit(sid)
            lab.admin.send(sid, "power", {"torn_tail": True} if torn else {})
            lab.recorder.record(NodeEnded(sid, "unsynced-lost"))
    return running


def wipe(lab: OpenLab, sids: Sequence[int], what: str) -> None:
    """Empty the disks of nodes that are down."""
    for sid in sids:
        removed = servers.wipe(lab.runtime, sid, WIPE_GLOBS[what])
        lab.record_event(NodeWiped(sid, what))
        params = {"sid": sid, "count": removed, "what": Text(f"wipe-of.{what}")}
        lab.console.print(Text("wiped", params))


def parse_wipe_kind(what: str) -> str:
    """Validate the argument of `--what`."""
    if what not in WIPE_GLOBS:
        raise LabError.of(
            "wipe.unknown", USAGE, what=what, kinds=" | ".join(WIPE_GLOBS)
        )
    return what


def check_wipe_is_safe(
    views: Sequence[NodeView], wiped_sids: Sequence[int], *, out_of_model: bool
) -> Text | None:
    """Refuse a wipe that could lose an acknowledged write.

    A write is acknowledged once a quorum has it. If the wiped voters and the absent
    ones form a quorum by the rule of any server, they can elect a leader that lacks the
    write. With `out_of_model`, return a warning instead of refusing.
    """
    risks = (_forgetting_quorum(views, wiped_sids, view) for view in views)
    params = next(filter(None, risks), None)
    if params is None:
        return None
    if not out_of_model:
        raise LabError.of("wipe.majority", CONFLICT, "wipe.majority.hint", **params)
    return Text("wipe.beyond", params)


def _forgetting_quorum(
    views: Sequence[NodeView], wiped_sids: Sequence[int], counter: NodeView
) -> dict[str, Any] | None:
    """Describe the quorum that a wipe would leave in doubt, as one server counts."""
    quorum = counter.quorum or shared_quorum(views)
    intact = {v.server_id for v in views if v.serving and v.role == PARTICIPANT}
    if counter.role == STANDALONE_ROLE:  # no other server has its writes
        quorum = Quorum((counter.server_id,))
    wiped = {v.server_id for v in views if v.node.sid in wiped_sids} & {*quorum.voters}
    away = {*quorum.voters} - intact - wiped
    if not wiped or not quorum.agree(wiped | away):
        return None
    return {
        "wiped": tuple(sorted(wiped)),
        "away": tuple(sorted(away)),
        "have": len(wiped | away),
        "voters": len(quorum.voters),
    }


def parse_limits(memory: str, cpus: float | None) -> Limit:
    """Parse a memory size such as `64m` or `1g`, and a share of the CPUs."""
    match = re.fullmatch(r"(\d+)([kmg])b?", memory.lower())
    if (memory and not match) or not (memory or cpus):
        raise LabError.of("limit.none", USAGE, hint="limit.hint")
    size = int(match[1]) << _SHIFT_BY_UNIT[match[2]] if match else 0
    if memory and size < _MEMORY_MIN_BYTES:
        raise LabError.of("limit.low", USAGE, memory=memory)
    return Limit(size, cpus or 0.0)


def limit(lab: OpenLab, sids: Sequence[int], limits: Limit, for_ms: int) -> str:
    """Limit these nodes' containers; return the fault's id."""
    name = next_fault_id(lab)
    fault = FaultSet(name, limits.kind, tuple(sids), (), limits.detail, for_ms)
    body = {"id": name, "to": None, "action": "limit", **asdict(limits)}
    body |= {"kind": limits.kind, "detail": limits.detail}
    inject(lab, fault, limits.carrier, {sid: [body] for sid in sids})
    lab.record_event(fault)
    return name
