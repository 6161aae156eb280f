"""Computes the picture's state after each event, as a diff against the previous.

The page computes no state of its own. A scene depends only on earlier events, so a
running lab gives the same scenes as its recording. `frontend/core/types.js` describes
the fields.
"""

from typing import Any

from labctl.base.i18n.text import translations
from labctl.core.events.ballots import Ballot
from labctl.core.events.cluster_state import ClusterState, NodeState
from labctl.core.events.lab_events import FaultSet
from labctl.core.events.log_comparison import doomed, subtract_spans
from labctl.core.events.states import LEADING, LOOKING
from labctl.core.events.verdict.decision import Verdict, decide
from labctl.core.events.verdict.findings import SilentFollowers, SilentLeader
from labctl.core.narration.verdict import wait_text
from labctl.web.pictures.sides import sides
from labctl.web.pictures.writes import Writes
from node.events.events import (
    LeaderEstablished,
    Record,
    TxnsCommitted,
    TxnsLogged,
    TxnsProposed,
)
from node.zxid import show

Scene = dict[str, Any]
SERVER_FIELDS = ("servers", "votes", "logs", "blocks")  # these change server by server
_MERGED_FIELDS = (*SERVER_FIELDS, "clients")  # a change lists only the keys that differ


class Frames:
    """Keeps the picture's current state, and reports each record's changes to it."""

    def __init__(self) -> None:
        self.previous = ClusterState({})
        self.writes_version = 0
        self.verdict_inputs: object = None
        self.verdict: Verdict | None = None
        self.last_established: NodeState | None = None  # at its LeaderEstablished
        self.scene: Scene = {name: {} for name in _MERGED_FIELDS}

    def update(
        self, record: Record, state: ClusterState, writes: Writes, extra_fields: Scene
    ) -> Scene:
        """Advance to a new state; return the scene diff, with `extra_fields`."""
        if isinstance(record.event, LeaderEstablished):
            self.last_established = state.peers.get(record.node)
        fields = dict(extra_fields)
        merged_fields = self._per_server_fields(state, writes)
        merged_fields["clients"] = fields.pop("clients")
        is_write = isinstance(record.event, TxnsProposed | TxnsLogged | TxnsCommitted)
        peer = state.peers.get(record.node)
        is_routine = is_write and not (peer and peer.held_commits)
        if "quorum" not in self.scene or not (is_routine or state is self.previous):
            verdict = self._verdict_of(state)
            fields |= _ensemble_fields(state, verdict)
            fields["timers"] = self._timers(verdict, record.at_ms)
        changes = {
            name: value
            for name, value in fields.items()
            if name not in self.scene or self.scene[name] != value
        }
        for name, parts in merged_fields.items():
            shown_value = self.scene[name]
            changed = {k: v for k, v in parts.items() if shown_value.get(k) != v}
            if changed:
                changes[name] = changed
        self.previous = state
        self.writes_version = writes.version
        self.scene = apply_changes(self.scene, changes)
        return changes

    def _verdict_of(self, state: ClusterState) -> Verdict:
        inputs = state.verdict_inputs()
        if self.verdict is None or inputs != self.verdict_inputs:
            self.verdict_inputs = inputs
            self.verdict = decide(*inputs)
        return self.verdict

    def _timers(self, verdict: Verdict, now_ms: float) -> list[Scene]:
        """Return the timeouts that a stalled ensemble waits for."""
        match verdict.wait:
            case SilentLeader(followers=sids):
                pass
            case SilentFollowers(leader=leader):
                sids = (leader,)
            case _:
                return []
        running = self.scene.get("timers", ())
        since = running[0]["since"] if running else round(now_ms)
        limit = round(verdict.sync_limit_s * 1000)
        return [{"node": sid, "since": since, "limit": limit} for sid in sids]

    def _per_server_fields(self, state: ClusterState, writes: Writes) -> Scene:
        """Recompute the per-server scene fields that may have changed."""
        previous = self.previous
        parts: Scene = {name: {} for name in SERVER_FIELDS}
        committed = (state.agreed, state.epoch) != (previous.agreed, previous.epoch)
        for sid, peer in state.peers.items():
            before = previous.peers.get(sid)
            if peer is not before:
                parts["servers"][sid] = _server_to_json(peer)
                parts["servers"][sid]["established"] = self._is_established(peer)
                if not peer.up and self._was_unstarted(sid):
                    parts["servers"][sid]["unstarted"] = True
                parts["votes"][sid] = _votes_to_json(peer)
            log_changed = before is None or peer.log is not before.log or committed
            if log_changed:
                parts["logs"][sid] = _log(peer, state)
            memory_changed = before is not None and peer.unlogged != before.unlogged
            if log_changed or memory_changed or writes.version != self.writes_version:
                parts["blocks"][sid] = writes.blocks_on(sid, state)
        return parts

    def _was_unstarted(self, sid: int) -> bool:
        shown = self.scene["servers"].get(sid)
        return shown is None or "unstarted" in shown

    def _is_established(self, peer: NodeState) -> bool:
        """Whether a server leads an epoch; its phase says so one event too late."""
        is_broadcasting = (peer.state, peer.phase) == (LEADING, "broadcast")
        return is_broadcasting or peer is self.last_established


def apply_changes(scene: Scene, changes: Scene) -> Scene:
    """Return a new scene with the changes applied, as the page does."""
    merged = scene | changes
    for name in _MERGED_FIELDS:
        if name in changes:
            merged[name] = scene.get(name, {}) | changes[name]
    return merged


def _ensemble_fields(state: ClusterState, verdict: Verdict) -> Scene:
    leader = verdict.leader if verdict.committer is None else verdict.committer
    waiting = wait_text(verdict)
    return {
        "quorum": verdict.can_commit,
        "stalled": verdict.is_stalled,
        "waiting": waiting and translations(waiting),
        "voters": len(verdict.voters),
        "need": verdict.need,
        "have": len({*verdict.in_contact} & {*verdict.voters}),  # not the new voters
        "leader": leader,
        "epoch": 0 if leader is None else state.peers[leader].epoch,
        "faults": [_fault_to_json(fault) for fault in state.faults.values()],
        "sides": sides(state),
    }


def _fault_to_json(fault: FaultSet) -> dict[str, Any]:
    links = [[int(end) for end in link.split(">")] for link in fault.links]
    return {
        "id": fault.fault,
        "kind": fault.kind,
        "nodes": fault.nodes,
        "links": links,
        "detail": fault.detail,
    }


def _server_to_json(peer: NodeState) -> dict[str, Any]:
    vote = current_vote(peer)
    return {
        "state": peer.status,
        "phase": peer.phase if peer.up else "",
        "leader": peer.leader,
        "epoch": shown_epoch(peer),
        "serving": peer.serving,
        "zxid": show(peer.log.last),
        "vote": vote.candidate if vote and peer.voter else None,
    }


def shown_epoch(peer: NodeState) -> int:
    """Return the epoch on a server's card: the one on its disk, if that is known."""
    if peer.ballots.seen is None:  # its events are incomplete, as on a Java server
        return peer.current_epoch or peer.epoch
    return peer.current_epoch


def current_vote(peer: NodeState) -> Ballot | None:
    """Return a server's current vote; None if it is down or has yet to vote again."""
    is_outdated = peer.state == LOOKING and peer.ballots.decided is not None
    return peer.ballots.vote if peer.up and not is_outdated else None


def _votes_to_json(peer: NodeState) -> dict[str, str]:
    """Return the votes that this server has received, and its own."""
    own_vote = current_vote(peer)
    if own_vote is None:
        return {}
    votes = {**peer.ballots.received, peer.sid: own_vote}
    return {
        str(sid): f"n{vote.leader} ({vote.epoch}, {show(vote.zxid)})"
        for sid, vote in sorted(votes.items())
        if vote.candidate is not None
    }


def _log(peer: NodeState, state: ClusterState) -> dict[str, Any]:
    """Return a log's zxid ranges by status, and the last zxid of its snapshot."""
    log = peer.log
    pending = subtract_spans(log.logged, log.committed)
    lost_spans = doomed(log, state.agreed, state.epoch)
    ranges = {
        "committed": subtract_spans(log.logged, pending),
        "doomed": lost_spans,
        "logged": subtract_spans(pending, lost_spans),
        "cut": subtract_spans(log.cut, log.logged),
        "snapshot": log.base,
    }
    return {status: value for status, value in ranges.items() if value}
