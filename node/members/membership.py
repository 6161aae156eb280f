"""The ensemble's membership: the committed configuration and any proposed one.

    committed   the active configuration; clients read it from /zookeeper/config
    last_seen   the newest one proposed to us; equals `committed` unless a reconfig is
                in flight

While they differ, an election and a commit need a majority of both.  Each change is
persisted before it is acknowledged.  After ZooKeeper's QuorumPeer (quorumVerifier,
lastSeenQuorumVerifier) and Shraer, Reed, Malkhi, Junqueira: Dynamic Reconfiguration of
Primary/Backup Clusters, USENIX ATC 2012.
"""

import struct

from node.members.quorum import (
    Ensemble,
    JointMajority,
    Majority,
    OracleMajority,
    read_ensemble,
)
from node.wire.client import Op
from node.wire.jute import MalformedRecord, read_buffer
from node.wire.txn import HEADER_BYTES

_RECONFIG_TYPE_BYTES = struct.pack(">i", Op.RECONFIG)
_TYPE_OFFSET = HEADER_BYTES - len(_RECONFIG_TYPE_BYTES)


class Membership:
    """A server's committed and last seen configs, shared by its state machines."""

    def __init__(
        self,
        me: int,
        committed: Ensemble,
        last_seen: Ensemble | None = None,
        *,
        dynamic: bool = False,
        observer_masters: bool = False,
    ) -> None:
        """Start from the configured membership; `dynamic` is reconfigEnabled.

        `observer_masters`: followers serve observers, so that the leader need not.
        """
        self.me = me
        self.committed = committed
        self.last_seen = last_seen or committed
        self.dynamic = dynamic
        self.observer_masters = observer_masters
        self.quorum: Majority = committed.quorum
        self.members = committed.members
        # What the oracle says; None: there is none.
        self.may_lead_alone: bool | None = None
        self._update_quorum()

    def set_oracle_answer(self, *, may_lead_alone: bool) -> None:
        """Record whether the oracle lets us continue without the other voter."""
        self.may_lead_alone = may_lead_alone
        self._update_quorum()

    @property
    def is_observer(self) -> bool:
        """Whether this server should observe.

        A server that is not a member (yet, or any more) follows without a vote, as in
        ZooKeeper.  That way it is in sync and counts at once when a reconfig makes it a
        voter.
        """
        if self.me in self.committed.quorum.voters:
            return False
        return self.me in self.committed.observers or not self.dynamic

    @property
    def standalone(self) -> bool:
        """Whether this is a standalone server, with no member list."""
        return not self.committed.config and self.members == {self.me}

    @property
    def reconfig_pending(self) -> bool:
        """Whether a reconfig is proposed and not yet committed."""
        return self.last_seen.version != self.committed.version

    @property
    def new_voters(self) -> frozenset[int]:
        """The servers that get a vote from the reconfig in flight."""
        return self.last_seen.quorum.candidates - self.committed.quorum.candidates

    def is_proposed(self, ensemble: Ensemble) -> bool:
        """Return whether this configuration is the last one proposed to us."""
        last = self.last_seen
        return (ensemble.version, ensemble.servers) == (last.version, last.servers)

    def propose(self, ensemble: Ensemble) -> None:
        """Record a proposed configuration, from a reconfig or from NEWLEADER."""
        self.last_seen = ensemble
        self._update_quorum()

    def commit(self, ensemble: Ensemble) -> None:
        """Make a configuration the committed one, unless it is older."""
        if ensemble.version <= self.committed.version:
            return
        self.committed = ensemble
        if self.last_seen.version < ensemble.version:
            self.last_seen = ensemble
        self._update_quorum()

    def _update_quorum(self) -> None:
        quorum = self.committed.quorum
        if (
            self.may_lead_alone is not None
            and len(quorum.voters) == 2
            and not quorum.groups
        ):
            pair = OracleMajority(quorum.voters, alone=self.may_lead_alone)
            self.committed = self.committed._replace(quorum=pair)
        current, proposed = self.committed, self.last_seen
        self.quorum = current.quorum
        self.members = current.members | proposed.members
        changed = (proposed.quorum.voters, proposed.quorum.groups) != (
            current.quorum.voters,
            current.quorum.groups,
        )
        if self.reconfig_pending and changed:
            self.quorum = JointMajority(current.quorum, proposed.quorum)


def new_config(entry: bytes) -> Ensemble | None:
    """Return the ensemble that a transaction sets; None if it is not a reconfig."""
    if not entry.startswith(_RECONFIG_TYPE_BYTES, _TYPE_OFFSET):
        return None
    _, at = read_buffer(entry, HEADER_BYTES)
    text, _ = read_buffer(entry, at)
    try:
        return read_ensemble((text or b"").decode())
    except ValueError as error:
        raise MalformedRecord(f"reconfig: {error}") from None
