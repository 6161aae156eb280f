"""What a verdict can find: a wait, a caveat on a write, an outlook, and a repair."""

from typing import NamedTuple

from labctl.core.events.lab_events import FaultSet
from node.members.members import JoinProgress


class SilentLeader(NamedTuple):
    """Followers wait for a leader that they no longer hear."""

    leader: int
    followers: tuple[int, ...]


class SilentFollowers(NamedTuple):
    """A leader waits for followers that it no longer hears."""

    leader: int
    followers: tuple[int, ...]


class HeldWrites(NamedTuple):
    """Heartbeats still pass, but the next write will be held back."""

    leader: int
    followers: tuple[int, ...]


class SlowWrites(NamedTuple):
    """Heartbeats still pass, but an ACK would come after the timeout."""

    leader: int
    followers: tuple[int, ...]
    faults: tuple[FaultSet, ...]


class LostWrites(NamedTuple):
    """Heartbeats still pass, but a PROPOSAL or an ACK is dropped."""

    leader: int
    followers: tuple[int, ...]
    faults: tuple[FaultSet, ...]


class FullDisks(NamedTuple):
    """Servers that a quorum needs will exit at the next write."""

    servers: tuple[int, ...]
    faults: tuple[FaultSet, ...]


class Abstentions(NamedTuple):
    """A leader counts on voters that take themselves for observers."""

    leader: int
    servers: tuple[int, ...]


class UnheardVotes(NamedTuple):
    """A candidate is cut off from voters that it needs."""

    candidate: int
    voters: tuple[int, ...]  # they vote for it
    reached: tuple[int, ...]  # itself included


class Backoff(NamedTuple):
    """Servers look for a leader, and have not asked again since the way is clear."""

    servers: tuple[int, ...]


class Looping(NamedTuple):
    """Servers take a role again and again, and lose it before they serve."""

    servers: tuple[int, ...]
    witness: int  # the rest is this server's report
    progress: JoinProgress
    epoch: int  # of its history


class Unconfirmed(NamedTuple):
    """Servers reach the leader, but too few of the voters that could confirm it."""

    servers: tuple[int, ...]
    leader: int
    faults: tuple[FaultSet, ...]


class Unexplained(NamedTuple):
    """Servers stay LOOKING, and nothing that the lab knows accounts for that."""

    servers: tuple[int, ...]


class Undecided(NamedTuple):
    """Servers do not serve, no fault explains it, and a student's code elects."""

    servers: tuple[int, ...]
    file: str


class Hindered(NamedTuple):
    """Servers do not serve yet, and a fault that slows them may be the cause."""

    servers: tuple[int, ...]
    faults: tuple[FaultSet, ...]


class Misconfigured(NamedTuple):
    """Servers do not serve, and the files of the odd ones disagree with the others'."""

    servers: tuple[int, ...]
    odd: tuple[int, ...]


Stall = (
    SilentLeader
    | SilentFollowers
    | HeldWrites
    | SlowWrites
    | LostWrites
    | FullDisks
    | Abstentions
)
Absence = Misconfigured | Undecided | Looping | Backoff | Unconfirmed | Unexplained
Wait = Stall | UnheardVotes | Hindered | Absence


class Uncounted(NamedTuple):
    """Writes commit, but without some voters that serve."""

    servers: tuple[int, ...]
    faults: tuple[FaultSet, ...]


class SlowCommits(NamedTuple):
    """This leader's writes commit, but each of them takes this long."""

    leader: int
    ms: int
    faults: tuple[FaultSet, ...]


class SlowHandshakes(NamedTuple):
    """Opening a session, itself a write, takes longer than a server waits for it."""

    seconds: int


class ClientsHindered(NamedTuple):
    """The servers can commit, but a fault lies between them and every client."""

    faults: tuple[FaultSet, ...]


class Standalone(NamedTuple):
    """Servers take writes that no other server learns of."""

    servers: tuple[int, ...]


class SecondEnsemble(NamedTuple):
    """Another leader commits too, with a majority by its own file."""

    leader: int
    servers: tuple[int, ...]


Caveat = (
    Uncounted
    | SlowCommits
    | SlowHandshakes
    | ClientsHindered
    | Standalone
    | SecondEnsemble
)


class Outlook(NamedTuple):
    """For each forecast, the timed fault whose end may overturn it, if any."""

    stall: FaultSet | None = None
    slow_commits: FaultSet | None = None
    slow_handshakes: FaultSet | None = None
    spare: FaultSet | None = None  # the count of the voters that may fail


class Repair(NamedTuple):
    """Steps that together let a quorum run and reach each other."""

    resume: tuple[int, ...] = ()
    heal: tuple[str, ...] = ()
    start: tuple[int, ...] = ()
    hosts: tuple[str, ...] = ()  # silent ones, which no command can bring back
