"""The interface between a server and a student's class, and the election's `lab`."""

from collections.abc import Callable
from typing import Any, NamedTuple, Protocol

from node.rules import Vote

_LONG_MAX = 2**63 - 1
_TIMER_MS_MAX = 3_600_000
_TIMER_NAME_MAX = 100  # characters


class Action(NamedTuple):
    """One call that the student's code has made."""

    name: str  # a method of the class's `lab`, or "print"
    args: tuple[Any, ...]
    line: int  # in the student's file


class StudentCode(Protocol):
    """One server's instance of the student's class, or a recording of it."""

    def call(self, method: str, *args: Any) -> list[Action]:
        """Call a method, and return what it did; CodeFailure if it fails."""


class Lab:
    """All that the student's class can see and do. It checks and collects the calls."""

    def __init__(
        self, me: int, voters: tuple[int, ...], collect: Callable[..., None]
    ) -> None:
        """`collect` gets the name and the arguments of each valid call."""
        self.me = me
        self.voters = voters
        self._voters = voters  # the student's code may overwrite the other
        self._collect = collect

    def send(self, to: int, round: int, vote: Vote) -> None:  # noqa: A002  (the chapter's name)
        """Send a vote; the server adds its state."""
        self._check_voter("to", to)
        _check_number("round", round)
        self._collect("send", to, round, self._checked(vote))

    def set_timer(self, name: object, ms: object) -> None:
        """Call `on_timer(name)` later; setting a timer again replaces it."""
        if not isinstance(name, str) or len(name) > _TIMER_NAME_MAX:
            raise TypeError(f"a timer's name must be a short string, not {name!r}")
        if not isinstance(ms, int | float) or not (ms == 0 or ms >= 1):
            raise ValueError(f"ms must be a number of milliseconds, not {ms!r}")
        self._collect("set_timer", str(name), max(1, int(min(ms, _TIMER_MS_MAX))))

    def decide(self, vote: Vote) -> None:
        """End the election, and cancel its timers."""
        self._collect("decide", self._checked(vote))

    def _checked(self, vote: object) -> Vote:
        if not isinstance(vote, Vote):
            raise TypeError(f"vote must be `mine` or a received vote, not {vote!r}")
        self._check_voter("vote.leader", vote.leader)
        _check_number("vote.zxid", vote.zxid)
        _check_number("vote.peer_epoch", vote.peer_epoch)
        return Vote(*vote)

    def _check_voter(self, name: str, sid: object) -> None:
        if type(sid) is not int or sid not in self._voters:
            raise ValueError(f"{name} must be one of {self._voters}, not {sid!r}")


def _check_number(name: str, value: object) -> None:
    if type(value) is not int or not 0 <= value <= _LONG_MAX:
        raise ValueError(f"{name} must be an int from 0 to 2**63 - 1, not {value!r}")
