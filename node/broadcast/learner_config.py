"""A learner's handling of configurations sent with NEWLEADER or in a reconfig."""

from collections.abc import Iterable

from node.broadcast import effects as do
from node.broadcast.reconfig import keeps_vote_and_address, record_config
from node.members.membership import Membership, new_config
from node.members.quorum import Ensemble, read_ensemble
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch
from node.wire.txn import Proposal

LEADER_SID_BYTES = 8


class LearnerConfig:
    """Tracks the configurations that a learner receives from its leader."""

    def __init__(
        self, membership: Membership, leader: int, *, observer: bool = False
    ) -> None:
        self.membership = membership
        self.leader = leader
        self.observer = observer
        self.received: Ensemble | None = None  # with NEWLEADER; in force by UPTODATE
        self.reason_to_leave = ""  # at UPTODATE, because of that configuration

    @property
    def version(self) -> int:
        """The version of this server's active configuration."""
        return self.membership.committed.version

    def accept(self, text: bytes | None) -> list[do.Effect]:
        """Save the configuration that NEWLEADER carries, in place of any proposed one.

        It is the leader's last word on the history before it. A reconfig in that
        history may be older, so it must not be recorded as if it were in flight.
        """
        if not self.membership.dynamic or not text:
            return []
        try:
            config = self.received = read_ensemble(text.decode())
        except ValueError as error:
            raise ProtocolViolation(f"NEWLEADER's configuration: {error}") from None
        if config.version == self.membership.last_seen.version:
            return []
        return record_config(self.membership, config, committed=False)

    def on_proposals(self, pending: Iterable[Proposal]) -> list[do.Effect]:
        """Activate NEWLEADER's config before we log a proposal made under it."""
        return self._activate_received(pending)

    def on_up_to_date(
        self, pending: Iterable[Proposal], serve_effect: do.Effect
    ) -> list[do.Effect]:
        """Activate NEWLEADER's config on UPTODATE; serve unless a role changes."""
        effects = self._activate_received(pending)
        if self.reason_to_leave:
            return [*effects, do.Abandon(self.reason_to_leave)]
        return [*effects, serve_effect]

    def _activate_received(self, pending: Iterable[Proposal]) -> list[do.Effect]:
        """Activate NEWLEADER's config, now that the leader is known to serve.

        A Java leader may send an uncommitted config, which waits for its commit.
        """
        config = self.received
        if config is None or config.version <= self.version:
            return []
        if any(zxid == config.version for zxid, _ in pending):
            return []
        if self._changes_role(config):
            self.reason_to_leave = "role changed"
        elif self._deposes_leader(config):
            self.reason_to_leave = "handed over"
        return record_config(self.membership, config, committed=True)

    def activate(
        self, entry: bytes, designated_sid: int, effects: list[do.Effect]
    ) -> list[do.Effect]:
        """Activate a committed reconfig and follow the leader it designates."""
        config = new_config(entry)
        if config is None:
            raise ProtocolViolation("a malformed reconfig")
        effects = [*record_config(self.membership, config, committed=True), *effects]
        if self._changes_role(config):
            return [*effects, do.Abandon("role changed")]
        if designated_sid != self.leader:
            return [*effects, do.Abandon("handed over", designated_sid)]
        return effects

    def _deposes_leader(self, config: Ensemble) -> bool:
        """Whether our leader has finished a reconfig that ends its leadership.

        A Java leader then commits nothing, and stays until its followers leave.
        """
        old = self.membership.committed
        return config.reconfigured and not keeps_vote_and_address(
            self.leader, old, config
        )

    def _changes_role(self, config: Ensemble) -> bool:
        """Whether we must reconnect in a different role.

        A removed server, even an observer, continues as a follower without a vote.
        """
        return self.observer != (self.membership.me in config.observers)


def read_designated_leader(packet: Batch) -> tuple[int, bytes]:
    """Return the leader that a reconfig designates, and the remaining bytes."""
    data = packet.data or b""
    if len(data) < LEADER_SID_BYTES:
        raise ProtocolViolation("a reconfig's commit that designates nobody")
    designated_sid = int.from_bytes(data[:LEADER_SID_BYTES], "big", signed=True)
    return designated_sid, data[LEADER_SID_BYTES:]
