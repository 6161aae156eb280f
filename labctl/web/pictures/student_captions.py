"""Captions for writes and synchronization in a lab that runs a student's Zab."""

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.narration.student_replication import heard_text, step_facts
from labctl.web.pictures.write_captions import Caption, caption, named
from labctl.web.pictures.writes import Writes
from node.events import events
from node.events.service_events import ReplicationCodeStep
from node.zxid import show


def student_zab_caption(
    record: events.Record, usual: Caption | None, state: ClusterState, writes: Writes
) -> Caption | None:
    """Replace Zab's reason in a caption with what the server had done and received."""
    sid, event = record.node, record.event
    is_by_code = sid in state.peers and bool(state.peers[sid].replication_file)
    match event:
        case ReplicationCodeStep():
            return _step_caption(record, writes)
        case events.SyncPlanned() if is_by_code:
            return _sync_caption(record)
        case events.TxnsCommitted() | events.PacketSent() if is_by_code:
            return None  # the two cases above have their captions
        case events.TxnsProposed() if usual and is_by_code:
            return usual._replace(why=Text("caption.zab.request", {"node": sid}))
        case events.LeaderEstablished(epoch=epoch):
            facts = heard_text("ACKLEADER", sid, event.sids)
            return caption("zab.serves", node=sid, epoch=epoch, facts=facts)
        case events.LeadershipLost(why="never-served"):
            return caption("resigned", "never-served", node=sid)
        case events.SyncReceived() if usual:
            return usual._replace(why=None)
        case _:
            return usual


def _step_caption(record: events.Record, writes: Writes) -> Caption | None:
    step = record.event
    is_early_ack = step.action == "ACK" and not step.on_disk
    labels = named(writes.between(record.node, step.first, step.last))
    if not labels or not (is_early_ack or step.action == "apply"):
        return None
    params = {"node": record.node, "write": labels, "line": _line(record)}
    name = "zab.ack" if is_early_ack else "zab.apply"
    return caption(name, facts=step_facts(step), **params)


def _sync_caption(record: events.Record) -> Caption | None:
    plan = record.event
    if plan.learner_last == plan.max_committed:
        return None
    return caption(
        "zab.sync",
        leader=record.node,
        node=plan.sid,
        mode=plan.mode,
        line=_line(record),
        theirs=show(plan.learner_last),
        ours=show(plan.max_committed),
    )


def _line(record: events.Record) -> str:
    return record.src.rpartition(":")[2]
