"""Rejects recordings whose cluster state grows large enough to slow down grading.

The state is copied at every event, so bounding it keeps grading linear in the number
of events. Recordings of real labs stay far below these limits.
"""

from collections.abc import Sequence

from labctl.classroom.scoring.marking import replay_states
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.sessions import Sessions
from node.events.events import Record, SessionOpened

GAPS_MAX = 100  # transaction ranges in one log; a real log has one per epoch
OPEN_ITEMS_MAX = 2000  # open sessions, active faults, changes of one node's vote


class StateTooLarge(Exception):
    """A recording's cluster state exceeds what a real lab could produce."""


def check(records: Sequence[Record]) -> None:
    """Replay the records; raise StateTooLarge at the first that exceeds a limit."""
    opened = sum(isinstance(record.event, SessionOpened) for record in records)
    sessions = Sessions()
    for _, record, cluster in replay_states(records):
        if isinstance(record.event, LabOpened):
            sessions = Sessions()
        if opened > OPEN_ITEMS_MAX:  # hardly any recording needs this replay
            sessions.update(record, cluster)
        if _exceeds_limits(cluster, record.node) or sessions.count() > OPEN_ITEMS_MAX:
            raise StateTooLarge(record.id)


def _exceeds_limits(cluster: ClusterState, sid: int) -> bool:
    sync_gaps = [peer.sync_gaps for peer in cluster.peers.values()]
    gap_count = max(map(len, [cluster.agreed, *sync_gaps]))
    open_item_count = len(cluster.faults)
    if (peer := cluster.peers.get(sid)) is not None:
        log = peer.log
        ballots = peer.ballots
        gap_count = max(gap_count, len(log.logged), len(log.committed), len(log.cut))
        sizes = (peer.learners, peer.connected_peers, ballots.received)
        open_item_count = max(open_item_count, len(ballots.changes), *map(len, sizes))
    return gap_count > GAPS_MAX or open_item_count > OPEN_ITEMS_MAX
