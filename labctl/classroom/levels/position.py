"""Summarizes a level's state, so that the solver explores equal positions only once.

Two runs count as one position if they end with the same roles, faults, progress towards
the goal, and order of epochs and logs. The order is enough while no number is used
twice. A wiped server can cause that, so a level with wipes keeps the exact numbers.
Votes for crashed servers count too, but timing does not. A planted bug outside
`node/rules.py` may change state that no event shows, so `board.py` then merges nothing.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence

from labctl.classroom.exercises.exercise import Form
from labctl.classroom.scoring.histories import has_zxid
from labctl.classroom.scoring.verdicts import StepState, judge
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import FaultSet
from labctl.core.events.states import LOOKING
from node.events.client_events import ClientDid
from node.events.events import Record

_SILENCE_S = 10  # syncLimit ticks: then the servers give a silent link up


def position_of(state: StepState, goals: Iterable[Form], *, exact: bool) -> Hashable:
    """Return what decides how the level can go on from this state."""
    cluster = state.cluster
    return (
        _servers(cluster),
        _numbers(cluster) if exact else None,
        _votes_for_crashed_servers(cluster),
        _disagreements(cluster),
        _saved_writes(state.lab_records, cluster),
        _faults(state.lab_records, cluster),
        tuple(progress for goal in goals for progress in _progress(goal, state)),
    )


def _servers(cluster: ClusterState) -> Hashable:
    peers = [peer for _, peer in sorted(cluster.peers.items())]
    epochs = sorted(
        {0, *(e for peer in peers for e in (peer.accepted_epoch, peer.current_epoch))}
    )
    zxids = sorted({0, *(peer.log.last for peer in peers)})
    return tuple(
        (
            peer.voter,
            peer.status,
            peer.leader,
            peer.serving,
            epochs.index(peer.accepted_epoch),
            epochs.index(peer.current_epoch),
            zxids.index(peer.log.last),
        )
        for peer in peers
    )


def _numbers(cluster: ClusterState) -> Hashable:
    return tuple(
        (peer.accepted_epoch, peer.current_epoch, peer.log.last)
        for _, peer in sorted(cluster.peers.items())
    )


def _votes_for_crashed_servers(cluster: ClusterState) -> Hashable:
    """Return the votes that outlive their candidates: no other state implies them."""
    down = {peer.sid for peer in cluster.peers.values() if not peer.up}
    return frozenset(
        (peer.sid, vote.leader)
        for peer in cluster.alive()
        if peer.state == LOOKING and (vote := peer.ballots.vote) and vote.leader in down
    )


def _disagreements(cluster: ClusterState) -> Hashable:
    """Return the pairs of servers of which the second lacks the first's last write."""
    return frozenset(
        (peer.sid, other.sid)
        for peer in cluster.peers.values()
        for other in cluster.peers.values()
        if not has_zxid(other.log, peer.log.last)
    )


def _saved_writes(records: Sequence[Record], cluster: ClusterState) -> Hashable:
    """Return the sets of servers that hold some acknowledged write."""
    zxids = [
        record.event.outcome.zxid
        for record in records
        if isinstance(record.event, ClientDid) and record.event.outcome.is_ok
    ]
    return frozenset(
        frozenset(p.sid for p in cluster.peers.values() if has_zxid(p.log, zxid))
        for zxid in zxids
    )


def _faults(records: Sequence[Record], cluster: ClusterState) -> Hashable:
    """Return the active faults, and for a held link whether it can have timed out."""
    faults = set()
    for record in records:
        fault = record.event
        if isinstance(fault, FaultSet) and fault.fault in cluster.faults:
            age_s = (records[-1].at_ms - record.at_ms) / 1000
            is_old = fault.kind == "hold" and age_s > _SILENCE_S
            faults.add((fault.kind, frozenset(fault.links), fault.nodes, is_old))
    return frozenset(faults)


def _progress(form: Form, state: StepState) -> Iterator[Hashable]:
    """Yield how far each condition of a goal has come."""
    ((kind, spec),) = form.items()
    if kind in ("all", "any"):
        for part in spec:
            yield from _progress(part, state)
    elif kind == "not":
        yield from _progress(spec, state)
    else:
        verdict = judge(form, state)
        matches = len(verdict.evidence) if kind in ("sequence", "count") else 0
        yield verdict.passed, matches
