"""Counts the messages that match a fault across the whole ensemble.

"Lose the next reply" must happen once, although every server has the fault and the
client retries at another server within milliseconds. So a server that sees a matching
message gives it a unique id (a ticket), and passes its list of tickets to each server
in order of their ids, itself included. Each appends the tickets that are new to it and
returns its list. The first server that answers thereby decides the order, and a server
that has restarted catches up from the others. A server that does not answer is skipped.
"""

import itertools
from collections.abc import Awaitable, Callable, Iterable, Mapping

TRACKED_FAULTS_MAX = 256

# Posts a client-faults command to a peer's AdminServer, given its sid and port.
# Returns the JSON response, or None if there is none.
PostToPeer = Callable[[int, int, object], Awaitable[object]]


class SharedCount:
    """This server's replica of each fault's ordered list of matched messages."""

    def __init__(self, sid: int, boot: str, post: PostToPeer) -> None:
        """`boot` identifies this process run, which keeps message tickets unique."""
        self.sid = sid
        self.boot = boot
        self.post = post
        self._tickets: dict[str, list[str]] = {}
        self._ticket_numbers = itertools.count(1)

    def seen(self, fault: str) -> int:
        """Return how many messages are known here to have matched this fault."""
        return len(self._tickets.get(fault, ()))

    def merge(self, fault: str, tickets: Iterable[str]) -> list[str]:
        """Append the new message tickets to a fault's list; return the list."""
        merged = list(dict.fromkeys([*self._tickets.get(fault, ()), *tickets]))
        self._tickets[fault] = merged
        if len(self._tickets) > TRACKED_FAULTS_MAX:
            del self._tickets[next(iter(self._tickets))]
        return merged

    async def count(self, fault: str, admin_ports: Mapping[int, int]) -> int:
        """Count a matching message ensemble-wide; return the count before it."""
        ticket = f"{self.sid}.{self.boot}.{next(self._ticket_numbers)}"
        tickets = [*self._tickets.get(fault, ()), ticket]
        position = 0
        for sid in sorted({self.sid, *admin_ports}):
            if sid == self.sid:
                response: object = self.merge(fault, tickets)
            else:
                command = {"fault": fault, "tickets": tickets}
                response = await self.post(sid, admin_ports[sid], command)
            if isinstance(response, list) and ticket in response:
                tickets = response
                position = max(position, tickets.index(ticket))
        self.merge(fault, tickets)
        return position
