"""Helpers for batches of proposals: ordering checks, acks and commits."""

from collections import deque
from collections.abc import Iterable, Sequence

from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType
from node.wire.txn import HEADER_BYTES, Proposal
from node.zxid import is_next_zxid


def packet_per_zxid(kind: PacketType, proposals: Iterable[Proposal]) -> Batch:
    """Return one ACK or COMMIT per transaction, as Java servers expect."""
    return Batch(kind, [(proposal.zxid, None) for proposal in proposals])


def take(pending: deque[Proposal], count: int) -> list[Proposal]:
    """Remove and return the requested number of oldest proposals."""
    return [pending.popleft() for _ in range(count)]


def inform_and_activate(proposal: Proposal, leader: int) -> Batch:
    """Return the packet that tells observers of a reconfig and the next leader."""
    zxid, entry = proposal
    leader_bytes = leader.to_bytes(8, "big", signed=True)
    return Batch.of(PacketType.INFORMANDACTIVATE, zxid, leader_bytes + entry)


def check_order(proposals: Iterable[tuple[int, bytes | None]], last: int) -> int:
    """Return the last zxid of transactions that follow `last` without a gap.

    Raises ProtocolViolation for a gap or an entry that cannot be a transaction.
    """
    for zxid, entry in proposals:
        if zxid != last + 1 and not is_next_zxid(last, zxid):
            raise ProtocolViolation(f"Got zxid 0x{zxid:x} after 0x{last:x}")
        if entry is None or len(entry) < HEADER_BYTES:
            raise ProtocolViolation(f"PROPOSAL of {len(entry or b'')} bytes")
        last = zxid
    return last


def take_committed(
    pending: deque[Proposal], commits: Sequence[tuple[int, bytes | None]]
) -> list[Proposal]:
    """Take the oldest proposals, which must be those that are committed.

    Raises ProtocolViolation, and takes none, if they are not.
    """
    for (zxid, _), oldest in zip(commits, pending, strict=False):
        if zxid != oldest.zxid:
            raise _unexpected_commit_error(zxid, f"0x{oldest.zxid:x}")
    if len(commits) > len(pending):
        raise _unexpected_commit_error(commits[len(pending)][0], "none")
    return [pending.popleft() for _ in commits]


def _unexpected_commit_error(zxid: int, expected: str) -> ProtocolViolation:
    return ProtocolViolation(
        f"Committing zxid 0x{zxid:x} but next pending txn {expected}"
    )
