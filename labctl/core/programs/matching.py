"""Decides which of a server's new connections come from a program's sockets.

A server on this machine sees each socket's own address. One in a container sees that of
the engine's proxy, so there we count: each new socket of the program has a connection
among those that the server asks about. If they are equally many, all are the program's.
If there are more connections, nobody can tell which, and none is claimed. The server
then makes their clients try again, one at a time.
"""

from collections.abc import Collection
from typing import NamedTuple

from labctl.base.system.processes.sockets import Address

# A new socket may still be on its way through the proxy. Its connection is among those
# of this many questions, which the server spaces out.
_ARRIVAL_QUESTIONS = 3
_QUESTIONS_MAX = 8  # other keepers may claim some of those meanwhile


class Caller(NamedTuple):
    """A connection that a server asks about."""

    number: int
    address: Address
    session: int  # that it wants back; 0 for a new one


class Answer(NamedTuple):
    """The numbers of the callers; the server asks again about any others."""

    own: list[int]
    others: list[int]
    unsure: tuple[int, ...] = ()  # those of the others that may be the program's


class Matcher:
    """Answers the questions of one server, for one program."""

    def __init__(self, *, sees_addresses: bool) -> None:
        self.settled: set[Address] = set()  # sockets whose connections are dealt with
        self.doubted: set[Address] = set()  # the last that it could not match
        self._sees_addresses = sees_addresses
        self._callers: list[Caller] = []  # of the last question
        self._new: set[Address] = set()
        self._question_count = 0  # since those changed
        self._candidates: set[int] = set()

    def needs_sockets(self, callers: list[Caller]) -> bool:
        """Return False if those of the last question will do; reading them is slow."""
        may_decide = self._question_count + 1 == _ARRIVAL_QUESTIONS
        return callers != self._callers or may_decide

    def answer(
        self, callers: list[Caller], sockets: set[Address], sessions: Collection[int]
    ) -> Answer:
        """`sockets` must be read after the question; `sessions` are the program's."""
        self.settled &= sockets
        self._callers = callers
        if self._sees_addresses:
            own = [caller for caller in callers if caller.address in sockets]
            self.settled.update(caller.address for caller in own)
            return _answer(own, callers)
        return self._count(callers, sockets - self.settled, sessions)

    def _count(
        self, callers: list[Caller], new: set[Address], sessions: Collection[int]
    ) -> Answer:
        if new != self._new:
            self._new, self._question_count = new, 0
        if not (new and callers):
            return _answer([], callers)
        self._question_count += 1
        if self._question_count <= _ARRIVAL_QUESTIONS:
            self._candidates = {caller.number for caller in callers}
        candidates = [caller for caller in callers if caller.number in self._candidates]
        have_arrived = self._question_count >= _ARRIVAL_QUESTIONS
        own = [caller for caller in callers if caller.session in sessions]
        if have_arrived and len(candidates) == len(new):
            own = candidates
        elif len(own) < len(new) and self._question_count < _QUESTIONS_MAX:
            return _answer([], [it for it in callers if it not in candidates])
        self.settled |= new
        self._new = set()
        if len(own) >= len(new):
            return _answer(own, callers)
        self.doubted = new
        unsure = tuple(caller.number for caller in candidates if caller not in own)
        return _answer(own, callers)._replace(unsure=unsure)


def _answer(own: list[Caller], callers: list[Caller]) -> Answer:
    others = [caller.number for caller in callers if caller not in own]
    return Answer([caller.number for caller in own], others)
