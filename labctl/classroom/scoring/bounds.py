"""Rejects recordings whose cluster state grows large enough to slow down grading.

The state is copied at every event, so bounding it keeps grading linear in the number
of events. Recordings of real labs stay far below these limits.
"""

from collections.abc import Iterable

from labctl.classroom.scoring.marking import replay_states
from labctl.core.events.cluster_state import ClusterState
from node.events import Record

GAPS_MAX = 100  # transaction ranges in one log; a real log has one per epoch
OPEN_ITEMS_MAX = 2000  # open sessions, active faults, changes of one node's vote


class StateTooLarge(Exception):
    """A recording's cluster state exceeds what a real lab could produce."""


def check(records: Iterable[Record]) -> None:
    """Replay the records; raise StateTooLarge at the first that exceeds a limit."""
    for _, record, cluster in replay_states(records):
        if _exceeds_limits(cluster, record.node):
            raise StateTooLarge(record.id)


def _exceeds_limits(cluster: ClusterState, sid: int) -> bool:
    sync_gaps = [peer.sync_gaps for peer in cluster.peers.values()]
    gap_count = max(map(len, [cluster.agreed, *sync_gaps]))
    open_item_count = len(cluster.faults)
    if (peer := cluster.peers.get(sid)) is not None:
        log = peer.log
        ballots = peer.ballots
        gap_count = max(gap_count, len(log.logged), len(log.committed), len(log.cut))
        sizes = (peer.sessions, peer.learners, peer.connected_peers, ballots.received)
        open_item_count = max(open_item_count, len(ballots.changes), *map(len, sizes))
    return gap_count > GAPS_MAX or open_item_count > OPEN_ITEMS_MAX
