"""Seeded random runs, which choose each command from the state that the last one left.

A run is the same for the same seed and the same actions of the student's code, so a
grader can repeat it from a tape. Like a fixed run, it must not change once released.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from itertools import count
from random import Random

from labctl.classroom.assignments.rules.trial import leaders_of, nodes_of
from labctl.classroom.assignments.staged.lab import CodeLab
from labctl.classroom.assignments.staged.scenario import MEET_ZOOKEEPER, Scenario

Commands = Iterator[str]

FIRST_EVERYDAY_SEED = 300  # the lower seeds were chosen without everyday steps
_SIZES = (5, 3, 5, 4, 5, 3)  # by seed; only five leave room between one and a majority
# A follower gives up on its leader's port after 0.4 s, so long delays on only some
# links can break any design.
_DELAYS_MS = (20, 50, 100)


class RandomRun(ABC):
    """Iterates over the commands that follow `up`, while a lab plays them."""

    def __init__(self, lab: CodeLab, scenario: Scenario) -> None:
        self.lab = lab
        self.stage = scenario.stage
        self.seed = scenario.seed
        self.runs_code = scenario.runs_code
        self.rng = Random(scenario.name)
        # Such a run plays one long, ordinary story, which chance would rarely tell.
        self.is_everyday = (self.seed or 0) >= FIRST_EVERYDAY_SEED and self.happens(0.4)
        self.sids = list(range(1, lab.voter_count + 1))
        self._paths = (f"/k{number}" for number in count(1))

    @classmethod
    def scenario(cls, stage: str, seed: int) -> Scenario:
        """Return a stage's run with this seed."""
        size = _SIZES[seed % len(_SIZES)]
        own = []
        if stage == MEET_ZOOKEEPER:
            rng = Random(seed)
            own = rng.sample(range(1, size + 1), rng.randint(1, size - 1))
        up = " ".join(["up", "--nodes", str(size), *cls.up_options(stage, seed)])
        return Scenario(stage, f"{stage}, seed {seed}", (up,), listed(own), seed, cls)

    @staticmethod
    def up_options(_stage: str, _seed: int) -> Sequence[str]:
        """Return the options of the run's `up`, besides its size."""
        return ()

    @abstractmethod
    def __iter__(self) -> Commands:
        """Yield each command once the one before it has been played."""

    @property
    def running(self) -> list[int]:
        """The servers that are up, paused or not."""
        return list(nodes_of(self.lab))

    @property
    def active(self) -> list[int]:
        """The servers that are up, and not paused."""
        return list(self.lab.reachable())

    @property
    def down(self) -> list[int]:
        """The servers that are not running."""
        return without(self.sids, self.running)

    @property
    def leader(self) -> int | None:
        """The active server that serves as leader in the newest epoch, if any."""
        epochs = dict(leaders_of(self.lab))
        leaders = [sid for sid in self.active if sid in epochs]
        return max(leaders, key=epochs.__getitem__, default=None)

    def happens(self, odds: float) -> bool:
        """Return True with this probability."""
        return self.rng.random() < odds

    def some(self, sids: Sequence[int], most: int) -> list[int]:
        """Return between one and `most` of these servers."""
        return self.rng.sample(sids, self.rng.randint(1, min(most, len(sids))))

    def new_path(self) -> str:
        """Return a path that this run has not written."""
        return next(self._paths)

    def write(self) -> Commands:
        """Write through the leader, if there is one."""
        if self.leader:
            yield f'do --node {self.leader} "create {self.new_path()} 1"'

    def delay(self) -> Commands:
        """Make some links slower than the others."""
        yield f'delay "{self.links()}" {self.rng.choice(_DELAYS_MS)}ms'

    def links(self) -> str:
        """Return one link, or all from or to one server."""
        first, second = self.rng.sample(self.sids, 2)
        return self.rng.choice((f"{first}->{second}", f"{first}->*", f"*->{first}"))

    def partition(self) -> Commands:
        """Cut off at most half of the servers, often with the leader."""
        side = self.some(self.sids, len(self.sids) // 2)
        if self.leader and self.leader not in side and self.happens(0.4):
            side[0] = self.leader
        yield f"partition {listed(side)} / rest"

    def start(self, sids: Sequence[int]) -> Commands:
        """Start these servers at once, if there are any."""
        if sids:
            yield f"start {listed(sids)}" + (" --together" if len(sids) > 1 else "")


def listed(sids: Iterable[int]) -> str:
    """Return servers as an argument of a command."""
    return ",".join(map(str, sorted(sids)))


def without(sids: Iterable[int], others: Sequence[int | None]) -> list[int]:
    """Return the servers that are not among the others."""
    return [sid for sid in sids if sid not in others]
