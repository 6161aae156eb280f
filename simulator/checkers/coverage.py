"""Protocol coverage: which packets arrived in which states, and how learners synced.

These are measured counts: `tests/simulator` checks that its runs reach each required
pair.
"""

from collections import Counter

from node.broadcast.leader import Leader
from node.broadcast.learner import Learner
from node.events.events import SyncPlanned
from node.peer import Peer
from node.wire.notification import Notification, PeerState
from node.wire.quorum import Batch, PacketType


class Coverage(Counter[str]):
    """Counts each combination of state and message in one simulated run."""

    def heard(self, peer: Peer, notification: Notification) -> None:
        """Count a received vote by the receiver's and sender's state, and its round."""
        receiver = peer.state.name
        sender = PeerState(notification.state).name
        rounds_ahead = notification.round - peer.election.round
        age = "older" if rounds_ahead < 0 else "newer" if rounds_ahead > 0 else "same"
        self[f"{receiver} <- {sender}, {age} round"] += 1

    def received(self, peer: Peer, link: int, batch: Batch) -> None:
        """Count packets by the receiver's role and phase."""
        kind = PacketType(batch.type).name
        role = peer.role
        if isinstance(role, Leader):
            learner = role.learners.get(link)
            if learner is not None:
                who = "observer" if learner.observer else "learner"
                stage = learner.stage
                self[f"leader in {role.phase.value}, {who} {stage} <- {kind}"] += 1
        elif isinstance(role, Learner) and link in role.observers.handlers:
            stage = role.observers.handlers[link].stage
            self[f"observer master, observer {stage} <- {kind}"] += 1
        elif isinstance(role, Learner):
            who = "observer" if role.observer else "follower"
            has_acked = role.phase.value == "synchronization" and role.acked_newleader
            phase = "NEWLEADER acked" if has_acked else role.phase.value
            self[f"{who} in {phase} <- {kind}"] += 1

    def count_sync_plan(self, peer: Peer, event: SyncPlanned) -> None:
        """Count the way in which a leader chose to synchronize a learner."""
        pending = isinstance(peer.role, Leader) and peer.role.agreement.outstanding
        plan = f"sync {event.mode} {event.because}"
        self[plan + (" + outstanding" if pending else "")] += 1
