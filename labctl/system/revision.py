"""Lets a stored command run as it did, where earlier releases behaved differently.

Simulated labs, links and attempts are rebuilt from their commands. Each change in what
a command does there is a `Departure`, and those of one release share a revision. A new
command that meets a departure is stored with its revision's marker. A stored command
without that marker keeps the earlier behaviour.

A check of a student's code is stored with its revision, and the grader repeats the
whole check without the departures of later revisions.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from enum import Enum, unique


@unique
class Departure(Enum):
    """A behaviour that earlier releases lacked: its revision, and what they did."""

    RETURNS_AT_STANDSTILL = 2, "A command waited out a patient lab's timeouts."
    LIMITS_WAITS = 2, "A command could wait for more than five minutes."
    RESTARTS_ABSENT_FIRST = 2, "A rolling restart went by id, with the leader last."
    KEEPS_QUORUM_IN_RESTART = 2, "A rolling restart could stop an essential voter."
    HEALS_LOST_MESSAGES = 2, "The damage of a lost message outlasted `heal`."
    HEALS_RUNNING_SYNCS = 2, "A slow sync that had begun outlasted its fault."

    RETURNS_AT_IMPASSE = 3, "A command waited for servers whose files keep them apart."
    AWAITS_BACKOFF = 3, "A command timed out during an election's back-off."
    NOTICES_ENDED_PAUSES = 3, "A command overlooked a pause that ended during its wait."
    STARTS_REMAINING_NODES = 3, "After one failed start, the other servers stayed down."
    RESTARTS_UNSETTLED = 3, "`restart` left servers down if the rest did not settle."
    KEEPS_FAILED_UP = 3, "A failed `up` always stopped the servers that it had started."
    UP_RETURNS_IN_STEP_MODE = 3, "In step mode, `up` failed for lack of a quorum."
    RECORDS_RECIPE_WATCHES = 3, "`recipe` did not have its watches recorded."
    COUNTS_OWN_VOTE = 3, "A server did not add its own vote to its peers' decisions."
    LIMITS_ANSWERS = 3, "A server answered a non-voter any number of times."

    QUIETS_OBSERVERS = 4, "An observer answered a worse vote, as a candidate does."
    ENDS_EXCHANGES = 4, "A server answered a voter any number of times."
    ADMITS_NEW_VOTERS = 4, "A new leader refused a new voter with a longer log."
    LEAVES_DEPOSED = 4, "A learner stayed with a new leader that had lost its vote."
    DEFERS_WRITES = 4, "Writes were proposed behind a reconfig that adds voters."
    ACTIVATES_FIRST = 4, "A learner logged proposals before it activated their config."
    FINISHES_PROMOTIONS = 4, "A new leader did not count an observer being promoted."
    HEARS_NON_MEMBERS = 4, "Only a member could report that a reconfig had committed."
    COUNTS_DEMOTED = 4, "A reconfig that needed a newly demoted server was refused."
    JUDGES_VOTES = 4, "`code check` judged an election's decisions, but not its votes."
    PLAYS_RARE_ELECTIONS = 4, "`code check` played only 27 runs of an election."
    RECHECKS_STALLS = 4, "`code check` blamed slow rules for a stall under a fault."
    REFUSES_OUR_SOLUTIONS = 4, "`code check` passed a file that called the lab's code."
    WAITS_BY_VERDICT = 4, "A command's wait knew neither earlier faults nor edited ids."
    TRANSLATES_IDS = 4, "Link faults and rolling restarts took a node for its id."
    ASKS_FOR_MEMBERS = 4, "The lab kept its planned roles after an unanswered reconfig."
    COUNTS_PROPOSED = 4, "The lab's own counts ignored a reconfig in flight."
    FINDS_PORT_OWNER = 4, "A client gave up on a port that a stopped server had too."
    COMPARES_EDITED_HOSTS = 4, "An edited host could pass for the name in other files."
    CRASHES_CLIENTS = 4, "`disconnect` had no `--crash`."
    GUARDS_LAB_LINES = 4, "A server could start with another's `quorumlab.` lines."

    def __init__(self, revision: int, earlier_behaviour: str) -> None:
        self.revision = revision
        self.earlier_behaviour = earlier_behaviour

    def is_enabled(self) -> bool:
        """Return False while an earlier revision's check is repeated; store nothing."""
        return all(self.revision <= limit for limit in _limits)

    def is_withheld(self) -> bool:
        """Return whether the command must keep the earlier behaviour; store nothing."""
        if not self.is_enabled():
            return True
        lines = _commands[-1].stored_lines if _commands else None
        return lines is not None and MARKERS[self.revision] not in lines

    def applies(self) -> bool:
        """Return whether the running command has this behaviour.

        Ask only once the behaviours differ: the call stores the marker, and earlier
        releases cannot open a lab that has it.
        """
        if self.is_withheld():
            return False
        if not _commands:
            return True
        command, marker = _commands[-1], MARKERS[self.revision]
        if marker not in command.recorded:
            command.recorded.add(marker)
            command.record(marker)
        return True


# By revision: the line in a command's stored input.
MARKERS = {item.revision: f"# revision {item.revision}" for item in Departure}
LATEST = max(MARKERS)


@dataclass
class _Command:
    stored_lines: list[str] | None  # None: the command is new
    record: Callable[[str], None]
    recorded: set[str] = field(default_factory=set)


_commands: list[_Command] = []  # a replay runs inside another command
_limits: list[int] = []


@contextmanager
def running(stored_input: str | None, record: Callable[[str], None]) -> Iterator[None]:
    """Enclose a command; `stored_input` is None if the command is new."""
    lines = None if stored_input is None else stored_input.split("\n")
    _commands.append(_Command(lines, record))
    try:
        yield
    finally:
        _commands.pop()


@contextmanager
def limited_to(revision: int) -> Iterator[None]:
    """Disable the departures of all later revisions, also for new commands."""
    _limits.append(revision)
    try:
        yield
    finally:
        _limits.pop()
