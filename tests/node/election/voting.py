"""Helpers for driving one server's election state machine."""

from typing import TypeVar

from node.effects import Note
from node.election.machine import (
    Effect,
    Elected,
    Election,
    ElectionTimeouts,
    SendVote,
    Start,
    VoteReceived,
)
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority
from node.rules import Vote
from node.wire.notification import Notification, PeerState
from tests.support.effects import of

LOOKING, FOLLOWING = PeerState.LOOKING, PeerState.FOLLOWING
LEADING, OBSERVING = PeerState.LEADING, PeerState.OBSERVING
LAST_ZXID = 0x100000005  # the default last zxid
T = TypeVar("T")


def election(
    sid: int = 1,
    voters: tuple[int, ...] = (1, 2, 3),
    observers: tuple[int, ...] = (),
    config: str = "",
) -> Election:
    """Return an election that has not started."""
    ensemble = Ensemble(Majority(voters), config, frozenset(observers))
    return Election(Membership(sid, ensemble), ElectionTimeouts())


def started(
    sid: int = 1,
    voters: tuple[int, ...] = (1, 2, 3),
    observers: tuple[int, ...] = (),
    now_ms: int = 1000,
) -> Election:
    """Return an election in which the server has voted for itself."""
    machine = election(sid, voters, observers)
    machine.handle(Start(Vote(sid, LAST_ZXID, 1), now_ms))
    return machine


def vote_for(
    leader: int, state: PeerState = LOOKING, round_: int = 1, version: int = 2
) -> Notification:
    """Return a vote for this leader."""
    return Notification(state, leader, LAST_ZXID, round_, 1, version)


def received_from(
    sender: int, notification: Notification, now_ms: int = 1000
) -> VoteReceived:
    """Return a received-notification event, with an id of sender and time."""
    return VoteReceived(sender, notification, f"n{sender}@{now_ms}", now_ms)


def recipients(effects: list[Effect]) -> list[int]:
    """Return the servers to which a notification is sent."""
    return [send.to for send in of(SendVote, effects)]


def causes(kind: type[object], effects: list[Effect]) -> list[tuple[str, ...]]:
    """Return the causes of the published events of one type."""
    return [n.cause for n in of(Note, effects) if isinstance(n.event, kind)]


def elected(effects: list[Effect]) -> Elected | None:
    """Return the Elected effect, or None."""
    decisions = of(Elected, effects)
    return decisions[0] if decisions else None
