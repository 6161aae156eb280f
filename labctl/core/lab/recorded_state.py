"""The status of a node that cannot be asked, computed from its events."""

from functools import reduce

from labctl.core.events.cluster_state import advance, initial_state
from labctl.core.events.order import causal_order
from labctl.core.events.recorder import read_events
from labctl.core.events.recording import parse_condensed
from labctl.core.lab.probe import NodeAnswer
from labctl.core.runtimes.base import Runtime
from labctl.core.runtimes.java.streams import history


def recorded_answer(runtime: Runtime, sid: int) -> NodeAnswer | None:
    """Return what the node would answer; None if its current run has no state yet."""
    own = parse_condensed("", history(runtime, sid)).records
    records = causal_order([*own, *read_events(runtime.folder, "NodeEnded")])
    peer = reduce(advance, records, initial_state([sid], ())).peers[sid]
    if not (peer.up and peer.state):
        return None
    return NodeAnswer(
        lab=runtime.topology.lab,
        node=sid,
        boot=own[-1].boot,
        state=peer.state,
        phase=peer.phase,
        leader=peer.leader,
        epoch=peer.current_epoch or peer.epoch,
        zxid=peer.log.last_committed,
        serving=peer.serving,
        progress=peer.progress,
        proposal=peer.proposal,
        seq=own[-1].seq,
        vote=peer.ballots.vote.candidate if peer.ballots.vote else None,
    )
