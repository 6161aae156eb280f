"""Random runs of a student's election.

Mistakes show when servers meet with different rounds and histories, or with votes that
are out of date. So a run keeps about half of the servers away, and changes which.
"""

from collections.abc import Callable

from labctl.classroom.assignments.election.scenarios import (
    AGREE,
    ARRIVE_LATE,
    ELECT_AGAIN,
    LOSE_VOTES,
)
from labctl.classroom.assignments.staged.random_run import (
    Commands,
    RandomRun,
    listed,
    without,
)

# Chosen for the variety of their situations by tests/mutation/assignments/seeds.py.
SEEDS: dict[str, tuple[int, ...]] = {
    "agree": (2, 1),
    "arrive-late": (1, 0),
    "elect-again": (49, 51, 2, 53),
    "lose-votes": (
        86, 44, 84, 4, 70, 102, 29, 100, 42, 2, 78, 153, 54, 124,
        342, 311, 399, 336, 306, 368,
    ),
    "meet-zookeeper": (12, 38, 18, 50, 69, 47, 10, 0, 40, 58, 76, 8, 48),
}  # fmt: skip
_MOVES = 6


class ElectionRandomRun(RandomRun):
    """Outages and returns, with the faults that its stage covers."""

    def __iter__(self) -> Commands:
        """Yield each command once the one before it has been played."""
        if self.stage == AGREE:
            return self._start_in_any_order()
        if self.stage == ARRIVE_LATE:
            return self._come_and_go()
        if self.is_everyday and self.stage != ELECT_AGAIN:
            has_two_sites = len(self.sids) == 5 and self.happens(0.5)
            return self._vote_from_afar() if has_two_sites else self._leave_minority()
        return self._wander()

    def _start_in_any_order(self) -> Commands:
        """Only the first majority has served, so only it has equal histories."""
        first_majority = self.sids[: self.lab.majority]
        self.rng.shuffle(first_majority)
        yield "kill all"
        yield from (f"start {sid}" for sid in first_majority)

    def _come_and_go(self) -> Commands:
        spare = len(self.sids) - self.lab.majority
        for _ in range(2):
            yield f"kill {listed(self.some(without(self.sids, [self.leader]), spare))}"
            yield from self.start(self.down)

    def _wander(self) -> Commands:
        for _ in range(_MOVES):
            if self.stage != ELECT_AGAIN and self.happens(0.35):
                yield from self.rng.choice((self.delay, self._lose, self._lose))()
            yield from self.rng.choice(self._moves())()
        yield from self._repair()

    def _leave_minority(self) -> Commands:
        """Leave too few servers alone for longer than any usual timeout."""
        minority = self.some(self.sids, self.lab.majority - 1)
        if self.happens(0.5):
            yield f"kill {listed(without(self.sids, minority))}"
        else:
            yield f"partition {listed(minority)} / rest"
        yield "wait 70s"
        yield from self._repair()

    def _vote_from_afar(self) -> Commands:
        """Let the best vote reach one server long before the majority that it had."""
        *lowest, third, best = without(self.sids, [self.leader])
        self.rng.shuffle(lowest)
        neighbour, other = lowest
        # No design survives long delays on only some links, unless they end.
        yield f'delay "{neighbour},{best}->{other},{third}" 600ms --for 2s'
        yield f'delay "{best}->{neighbour}" {self.rng.choice((20, 50, 100, 150))}ms'
        yield f"kill {self.leader}"
        yield from self._repair()

    def _repair(self) -> Commands:
        repairs = [iter(["heal --all"]), self.start(self.down)]
        self.rng.shuffle(repairs)
        for repair in repairs:
            yield from repair

    def _moves(self) -> list[Callable[[], Commands]]:
        """Return the moves that suit the state; a repeated one is more likely."""
        moves: list[Callable[[], Commands]] = [self._sleep_through_votes]
        if self.leader:
            moves += [self._depose, self._depose, self._fall_behind, self._fall_behind]
            moves += [self._leave, self._restart, self._fall_behind_in_new_epoch]
            if self.stage != ELECT_AGAIN:
                moves += [self._split, self._split]
            if self.stage == LOSE_VOTES:
                moves += [self._lose_all, self._lose_changed_votes]
        elif self.active:
            moves += [self._leave, self._swap, self._swap]
        if len(self.active) < len(self.sids):
            moves += [self._return, self._return]
        return moves

    def _depose(self) -> Commands:
        """Kill the leader or its majority, and perhaps more."""
        if self.happens(0.7):
            victims = {self.leader, *self.some(self.running, self.lab.majority)[1:]}
        else:
            staying = self.some(self.running, self.lab.majority - 1)
            victims = set(without(self.running, staying))
        yield f"kill {listed(filter(None, victims))}"

    def _fall_behind(self) -> Commands:
        if len(self.active) > self.lab.majority:
            yield f"kill {self.rng.choice(without(self.active, [self.leader]))}"
        yield from self.write()

    def _fall_behind_in_new_epoch(self) -> Commands:
        """Let two logs of the same epoch end in txns of different epochs."""
        yield from self.write()
        yield from self.write()
        if self.leader:
            yield f"restart {self.leader}"
        if self.leader:
            yield from self._fall_behind()
            yield f"kill {listed(self.some(self.running, len(self.running)))}"
            yield from self.start(self.down)

    def _leave(self) -> Commands:
        """A paused server keeps its round and its votes, and a killed one does not."""
        # Peers notice a pause at different times, which calls for stage 4's timer.
        is_paused = self.stage != ELECT_AGAIN and self.happens(0.5)
        yield f"{'pause' if is_paused else 'kill'} {self.rng.choice(self.active)}"

    def _restart(self) -> Commands:
        yield f"restart {self.rng.choice(self.active)}"

    def _return(self) -> Commands:
        yield from self._bring_back(self.rng.choice(without(self.sids, self.active)))

    def _swap(self) -> Commands:
        absent = without(self.sids, self.active)
        yield from self._leave()
        if absent:
            yield from self._bring_back(self.rng.choice(absent))

    def _sleep_through_votes(self) -> Commands:
        """Let votes wait for a paused server, while their senders come and go."""
        sleeper = self.rng.choice(self.sids)
        if self.running:
            yield "kill all"
        yield f"start {sleeper}"
        yield f"pause {sleeper}"
        yield from self.start(self.some(self.down, self.lab.majority - 1))
        yield f"kill {listed(self.some(self.active, self.lab.majority))}"
        yield from self.start(self.some(self.down, self.lab.majority - 1))
        yield f"resume {sleeper}"

    def _bring_back(self, sid: int) -> Commands:
        if sid not in self.down:
            yield f"resume {sid}"
        else:
            yield from self.start(self.down if self.happens(0.3) else [sid])

    def _split(self) -> Commands:
        if self.happens(0.8):
            yield from self.partition()
        else:
            first, second = self.rng.sample(self.sids, 2)
            yield f"cut {first}-{second}"
        if self.happens(0.5):
            yield from self.rng.choice((self.write, self._leave))()
        yield "heal --all"

    def _lose(self) -> Commands:
        """Lose a few votes from or to the student's code.

        Between ZooKeeper's own servers, a vote is repeated if its connection breaks.
        """
        own = self.rng.choice(list(filter(self.runs_code, self.sids)))
        other = self.rng.choice((self.rng.choice(without(self.sids, [own])), "*", "*"))
        links = self.rng.choice((f"{own}->{other}", f"{other}->{own}"))
        return _losing(links, f"--count {self.rng.randint(1, 4)}")

    def _lose_changed_votes(self) -> Commands:
        """Let a minority hear each other, and one of them miss the next votes."""
        minority = min(len(self.active), self.lab.majority - 1)
        staying = self.rng.sample(self.active, minority)
        yield f"kill {listed(without(self.running, staying))}"
        yield from _losing(f"*->{staying[0]}", "--count 3")
        yield from self.start(self.rng.sample(self.down, 2))

    def _lose_all(self) -> Commands:
        """Lose every vote for a third of the time that is allowed."""
        yield from _losing("*->*", "--count 256 --for 20s")
        yield from self._depose()
        yield "heal --all"


def _losing(links: str, amount: str) -> Commands:
    """Losses must not add up, since ZooKeeper doubles its wait after each try."""
    yield "heal --all"
    yield f'cut "{links}" --lose NOTIFICATION {amount} --out-of-model'
