"""The notation for zxids, votes and events in scenario files."""

from typing import Any

from node.election.machine import SendVote
from node.wire.notification import Notification, PeerState
from node.zxid import counter_of, epoch_of, make_zxid

SidPair = tuple[int, int]  # sender, receiver

_ZXID_FIELDS = frozenset(
    "learner_last min_committed max_committed truncate_to was first last".split()
)
_TIME_FIELDS = ("took_ms", "after_ms")


def wire(text: str) -> SidPair:
    """Parse a link: `1->2`, or `1-2` where the direction does not matter."""
    sender, receiver = text.replace(">", "").split("-")
    return int(sender), int(receiver)


def zxid(text: str) -> int:
    """Parse a zxid written as epoch:counter; an `x` prefix means hex, `-` means -1."""
    if text == "-":
        return -1
    epoch, counter = text.split(":")
    base = 16 if counter.startswith("x") else 10
    return make_zxid(int(epoch), int(counter.removeprefix("x"), base))


def entry(text: str) -> bytes:
    """Return a placeholder log entry that contains the transaction's name."""
    return text.encode().ljust(32)


def show(value: int) -> str:
    """Format a zxid as epoch:counter, which is more readable than hex."""
    if value < 0:
        return "-"
    counter = counter_of(value)
    return f"{epoch_of(value)}:{counter if counter < 0xFFFF else f'x{counter:x}'}"


def vote(state: str, leader: str, last: str, round_: str, epoch: str) -> Notification:
    """Parse a vote: `LOOKING 3 1:5 2 1` is for server 3, in round 2, of epoch 1."""
    peer_state = PeerState[state]
    return Notification(peer_state, int(leader), zxid(last), int(round_), int(epoch))


def format_vote(sid: int, effect: SendVote) -> str:
    """Format an outgoing vote."""
    vote = effect.notification
    return (
        f"n{sid} -> n{effect.to}: {PeerState(vote.state).name} in round {vote.round},"
        f" votes for n{vote.leader} ({show(vote.zxid)}, epoch {vote.peer_epoch})"
    )


def describe(event: Any) -> str:
    """Return an event with its fields; times and unused defaults are left out."""
    fields = []
    for name, value in event._asdict().items():
        if name in _TIME_FIELDS or (name, value) in event._field_defaults.items():
            continue
        is_zxid = "zxid" in name or name in _ZXID_FIELDS
        fields.append(f"{name}={show(value) if is_zxid else value}")
    return f"{type(event).__name__}({', '.join(fields)})"
