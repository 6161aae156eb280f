"""Checks that no two servers answer each other's votes without end.

Only the receiver's events are needed, so the sender may be Apache's server.
"""

from node.events.events import NotificationReceived, Record
from simulator.checkers.violation import Violation

VOTES_MAX = 500
PAUSE_MS = 150  # shorter than any wait for a resend


class VoteExchanges:
    """Counts the votes that each server gets from each peer without a pause."""

    def __init__(self) -> None:
        # By sender and receiver: how many votes, and the time of the last one.
        self.exchanges: dict[tuple[int, int], tuple[int, float]] = {}

    def feed(self, record: Record) -> None:
        """Check a server's next event; raise Violation if it is one vote too many."""
        if not isinstance(record.event, NotificationReceived):
            return
        sender, receiver = link = record.event.sender, record.node
        count, last_ms = self.exchanges.get(link, (0, 0.0))
        count = count + 1 if record.at_ms - last_ms < PAUSE_MS else 1
        self.exchanges[link] = count, record.at_ms
        if count > VOTES_MAX:
            raise Violation(
                f"Flood: n{sender} sent n{receiver} {count} votes without a pause"
            )
