"""Captions for the steps of a write, and for repairing a server's log."""

from enum import Enum, auto
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.requests import (
    client_of,
    format_reply,
    request_of,
    shortened,
)
from labctl.core.events.states import LEADING
from labctl.web.pictures.writes import Write, Writes, label_of
from node.events import client_events, events
from node.events.client_events import WRITE_OPS
from node.zxid import counter_of, epoch_of, show

_TEXT_MAX = 80  # characters of a request or a reply
_WRITES_NAMED_MAX = 3  # writes in one caption


class Loop(Enum):
    """A step that servers repeat in vain until something changes."""

    ELECTION = auto()
    JOIN = auto()


class RoutineReason(Text):
    """A reason that is alike in every election; a level hurries through such steps."""


class Caption(NamedTuple):
    """A picture caption: what happened, and why."""

    what: Text
    why: Text | None
    silence: tuple[int, int] | None = None  # who has timed out, waiting for whom
    series: str = ""  # a caption replaces the previous caption of the same series
    loop: Loop | None = None  # the repeats of this step need no further captions

    def as_routine(self) -> "Caption":
        """Return this caption with its reason marked as routine."""
        return self._replace(why=self.why and RoutineReason._make(self.why))


def caption(name: str, why: str = "", /, **params: object) -> Caption:
    """Return the named caption; `why` overrides its default reason."""
    reason = f"caption.{name}.{why or 'why'}"
    return Caption(Text(f"caption.{name}", params), Text(reason, params))


def write_caption(
    record: events.Record, state: ClusterState, writes: Writes
) -> Caption | None:
    """Return a caption if this record is a step in a write's replication."""
    sid = record.node
    match record.event:
        case events.TxnsProposed() if writes.proposed:
            write = writes.proposed[0]
            reason = "forwarded" if write.via_sid not in (None, sid) else ""
            if state.voter_count == 1:
                reason = "alone"
            successor = state.quorum_leader()
            if successor and successor.epoch > state.peers[sid].epoch:
                reason = "replaced"
            labels_text = named(writes.proposed)
            proposed = caption(
                "proposed", reason, write=labels_text, node=write.via_sid, leader=sid
            )
            if write.via_sid is not None:
                return proposed
            what = Text("caption.proposed.server-unknown", {"write": labels_text})
            return proposed._replace(what=what)
        case events.TxnsLogged(first=first, last=last):
            return _logged_caption(sid, writes.between(sid, first, last), state, writes)
        case events.TxnsCommitted(first=first, last=last):
            return _committed(sid, writes.between(sid, first, last), state)
        case client_events.ClientDid():
            return _reply_caption(record.event, writes)
        case _:
            return None


def sync_caption(
    record: events.Record, before: ClusterState, state: ClusterState, writes: Writes
) -> Caption | None:
    """Return a caption if this record changes a rejoining server's log."""
    sid = record.node
    match record.event:
        case events.PacketSent(type="DIFF" | "TRUNC" | "SNAP" as mode, to=learner):
            if learner in state.peers:
                return _sync_sent_caption(mode, sid, learner, state, writes)
        case events.SyncReceived() if writes.dropped:
            why = "safe" if any(write.safe for write in writes.dropped) else ""
            result = caption("dropped", why, node=sid, write=named(writes.dropped))
            return result._replace(why=None) if state.changed_rule else result
        case events.UpToDate() if sid in state.peers:
            if unlogged := writes.unlogged_on(sid, state):
                return caption("unlogged", node=sid, write=named(unlogged))
        case events.SnapshotTaken() if sid in before.peers:
            held = writes.held_by(sid, state)
            if saved := [w for w in writes.unlogged_on(sid, before) if w in held]:
                return caption("snapshot-taken", node=sid, write=named(saved))
        case events.LeaderEstablished(epoch=epoch) if state.voter_count > 1:
            if warning := _unlogged_history_caption(record.event, sid, state, writes):
                return warning
            adopted_writes = named(writes.newly_safe_writes)
            why = "adopted" if adopted_writes else ""
            result = caption("ready", why, node=sid, epoch=epoch, write=adopted_writes)
            if state.quorum.groups:
                return result._replace(why=None)
            return result if adopted_writes else result.as_routine()
    return None


def _unlogged_history_caption(
    event: events.LeaderEstablished, leader: int, state: ClusterState, writes: Writes
) -> Caption | None:
    """Caption an epoch whose history is not on the disks that acknowledged it."""
    for sid in event.sids:
        if sid in state.peers and (unlogged := writes.unlogged_on(sid, state)):
            params = {"epoch": event.epoch, "holder": sid, "write": named(unlogged)}
            return caption("ready", "unlogged", node=leader, **params)
    return None


def _sync_sent_caption(
    mode: str, leader: int, learner: int, state: ClusterState, writes: Writes
) -> Caption | None:
    missing = writes.missing_on(learner, leader, state)
    extra_writes = writes.missing_on(leader, learner, state)
    node_params = {"node": learner, "leader": leader}
    if mode == "SNAP" and (missing or extra_writes):
        return caption("snapshot", **node_params)
    if mode == "TRUNC" and extra_writes:
        return caption("truncated", write=named(extra_writes), **node_params)
    if skipped := writes.skipped_in_sync(learner, leader, state):
        return caption("skipped", write=named(skipped), **node_params)
    if missing:
        return caption("caught-up", write=named(missing), **node_params)
    return None


def _logged_caption(
    sid: int, logged: list[Write], state: ClusterState, writes: Writes
) -> Caption | None:
    """Caption each server's logging of a write, until a majority has logged it."""
    if not logged or not state.peers[sid].voter or not state.peers[sid].serving:
        return None
    write = logged[-1]
    if write.safe and write not in writes.newly_safe_writes:
        return None
    reason = "majority" if write.safe else ""
    if state.quorum.groups or state.reconfiguring:
        reason = "uncounted"
    if state.voter_count == 1:
        reason = "alone"
    count = {"have": len(writes.holders(write, state)), "voters": state.voter_count}
    return caption("logged", reason, node=sid, write=named(logged), **count)


def _committed(sid: int, committed: list[Write], state: ClusterState) -> Caption | None:
    peer = state.peers[sid]
    own_writes = [write for write in committed if epoch_of(write.zxid) == peer.epoch]
    if not own_writes or peer.state != LEADING or state.voter_count == 1:
        return None
    result = caption("committed", node=sid, write=named(own_writes))
    if all(write.safe for write in own_writes) and not state.changed_rule:
        return result
    return result._replace(why=None)  # a changed rule, or a disk that reports late


def _reply_caption(event: client_events.ClientDid, writes: Writes) -> Caption:
    request = request_of(event)
    params = {"node": event.node, "request": shortened(request, _TEXT_MAX)}
    reply = shortened(format_reply(event), _TEXT_MAX)
    generic_caption = caption("client", reply=reply, **params)
    succeeded = event.outcome.is_ok
    if event.op == "children" and succeeded:
        generic_caption = generic_caption._replace(why=Text("caption.client.children"))
    if client := client_of(event):
        what = Text("caption.client.named", {"client": client, **params})
        if zxid := event.written_zxid:
            parts = {"epoch": epoch_of(zxid), "counter": counter_of(zxid)}
            why = Text("caption.client.zxid", {"zxid": show(zxid), **parts})
            return Caption(what, why)
        return generic_caption._replace(what=what)
    if event.op in WRITE_OPS and event.op != "delete" and succeeded:
        label = label_of(request)
        write = writes.by_zxid.get(event.written_zxid)
        if event.op == "create" and write and write.path:
            label = write.label  # the request lacks a sequential znode's number
        return caption("acknowledged", node=event.node, write=label)
    if event.op in WRITE_OPS and event.outcome.is_unknown:
        return caption("unanswered", write=label_of(request))
    if event.op == "get" and succeeded:
        value = label_of(f"{request} {event.value}")
        return caption("read", node=event.node, write=value)
    if event.op == "get" and event.outcome.error == "NO_NODE":
        return caption("missing", node=event.node, write=label_of(request))
    return generic_caption


def named(writes: list[Write]) -> str:
    """Return the labels of these writes, or of the first and the last of many."""
    labels = [write.label for write in writes]
    if len(labels) > _WRITES_NAMED_MAX:
        return f"{labels[0]} … {labels[-1]}"
    return ", ".join(labels)
