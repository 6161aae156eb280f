"""The leader's handling of reconfiguration, and the effects it produces."""

from collections.abc import Iterable

from node.broadcast import effects as do
from node.effects import note
from node.events.events import ConfigActivated, ConfigProposed, QuorumGrouped
from node.members.membership import Membership, new_config
from node.members.quorum import Ensemble
from node.wire.txn import Proposal
from node.zxid import make_zxid


def record_config(
    membership: Membership, config: Ensemble, *, committed: bool
) -> list[do.Effect]:
    """Record a proposed or committed configuration: persist it, then publish it."""
    old = membership.committed
    if committed:
        membership.commit(config)
    else:
        membership.propose(config)
    kind = ConfigActivated if committed else ConfigProposed
    event = kind(
        config.version,
        tuple(sorted(config.quorum.voters)),
        tuple(sorted(config.observers)),
        tuple(sorted(old.quorum.voters)),
        config.quorum.need,
        old.quorum.need,
    )
    effects: list[do.Effect] = [
        do.Configure(membership.committed, membership.last_seen),
        note(event),
    ]
    groups = config.quorum.groups
    if committed and groups != old.quorum.groups:
        effects.append(note(QuorumGrouped(groups.text if groups else "")))
    return effects


def record_reconfigs(
    membership: Membership, proposals: Iterable[Proposal]
) -> list[do.Effect]:
    """Persist the configuration of a reconfig proposal before it is logged.

    From here on, a commit needs majorities of both the old and the new configuration.
    """
    effects: list[do.Effect] = []
    for proposal in proposals:
        if (config := new_config(proposal.entry)) is not None:
            effects += record_config(membership, config, committed=False)
    return effects


def assign_config_version(membership: Membership, epoch: int) -> list[do.Effect]:
    """Give a file-based configuration a version, so that it takes precedence.

    It must outrank a joining server's own member list, which was never active
    (ZOOKEEPER-1783).
    """
    if not membership.dynamic or membership.last_seen.version:
        return []
    versioned_config = membership.committed.with_version(make_zxid(epoch, 0))
    return record_config(membership, versioned_config, committed=False)


def complete(membership: Membership) -> list[do.Effect]:
    """Activate the configuration sent with NEWLEADER, once both quorums have it."""
    if not membership.reconfig_pending:
        return []
    return record_config(membership, membership.last_seen, committed=True)


def config_to_sync(membership: Membership, *, serving: bool) -> bytes:
    """Return the configuration that a learner may use once it gets UPTODATE.

    Before the leader serves, this is the newest configuration: by UPTODATE, majorities
    of the old and the new one have it. Once the leader serves, it is the committed
    configuration, and a reconfig in flight arrives as an ordinary PROPOSAL.
    """
    config = membership.committed if serving else membership.last_seen
    return config.config.encode()


def keeps_vote_and_address(sid: int, old: Ensemble, new: Ensemble) -> bool:
    """Return whether the leader keeps its vote and address in a new configuration."""
    old_spec, new_spec = old.server(sid), new.server(sid)
    if sid not in new.quorum.voters or new_spec is None:
        return False
    if old_spec is None:
        return True
    return old_spec.quorum_addresses == new_spec.quorum_addresses
