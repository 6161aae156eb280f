"""Explores interleavings of client actions and faults, with increasing bounds.

A round visits each state once. A small round goes breadth first, so its failing run has
the fewest moves. A large one may not finish, so it first tries the runs that seldom
preempt a client: most races need that once or never.

A client waits forever if no run without a further fault leads to a good end.
"""

import heapq
from collections.abc import Callable, Sequence
from typing import NamedTuple

from labctl.classroom.assignments.recipes.actions import FINISH
from labctl.classroom.assignments.recipes.behavior import reaching
from labctl.classroom.assignments.recipes.constants import STAGES
from labctl.classroom.assignments.recipes.scenarios import Scenario
from labctl.classroom.assignments.recipes.specs import ADMIN, Harm
from labctl.classroom.assignments.recipes.state import State
from labctl.classroom.assignments.recipes.world import (
    ACT,
    CONNECTION_FAULTS,
    FAULTS,
    LAG,
    SESSION_FAULTS,
    Move,
    RunStep,
    World,
)
from labctl.classroom.assignments.track import Progress

# Of one round, in states. It is a count, so that no verdict depends on the machine.
WORK_MAX = 25_000
# Once a check has done this much, its large rounds get only a part of WORK_MAX; after
# twice as much, all do.
_GENEROUS_WORK = 60_000
_SPARING_DIVISOR = 4
SOLO_MOVES_MAX = 120  # in a row, while no other move is possible
_MOVES_MAX = 200  # of a run
_LONG_RUN = 25  # moves that weigh as much as one preemption
_PROGRESS_INTERVAL = 250  # states
_CLIENT_FAULTS = CONNECTION_FAULTS | SESSION_FAULTS


class RoundBounds(NamedTuple):
    """The bounds of one round of the state search."""

    stage: str
    clients: int
    faults: int = 0
    kinds: frozenset[str] = frozenset()
    scenario: int = 0

    @property
    def is_large(self) -> bool:
        """Whether the round may have too many states to finish."""
        return self.clients + self.faults + self.scenario > 3


ROUNDS = (
    RoundBounds("interleavings", 1),
    RoundBounds("interleavings", 2),
    RoundBounds("interleavings", 3),
    RoundBounds("interleavings", 1, scenario=1),
    RoundBounds("interleavings", 3, scenario=1),
    RoundBounds("connections", 1, 1, CONNECTION_FAULTS),
    RoundBounds("connections", 2, 1, CONNECTION_FAULTS),
    RoundBounds("connections", 1, 3, CONNECTION_FAULTS | {LAG}),
    RoundBounds("connections", 2, 1, frozenset((LAG,))),
    RoundBounds("connections", 3, 1, CONNECTION_FAULTS),
    RoundBounds("connections", 1, 1, CONNECTION_FAULTS | {LAG}, scenario=1),
    RoundBounds("sessions", 1, 1, SESSION_FAULTS),
    RoundBounds("sessions", 2, 1, SESSION_FAULTS),
    RoundBounds("sessions", 1, 2, _CLIENT_FAULTS),
    RoundBounds("sessions", 3, 1, SESSION_FAULTS),
    RoundBounds("sessions", 2, 2, _CLIENT_FAULTS),
    RoundBounds("sessions", 2, 1, _CLIENT_FAULTS, scenario=1),
)


class Run(NamedTuple):
    """A run, step by step."""

    scenario: Scenario
    steps: tuple[RunStep, ...]
    end: State  # before the violation, if a step causes one
    is_interrupted: bool  # its last step causes the violation

    def state_at(self, position: int) -> State:
        """Return the state after so many steps; a violating step changes nothing."""
        if position < len(self.steps):
            return self.steps[position].state
        return self.steps[-1].state if self.is_interrupted else self.end


class Counterexample(NamedTuple):
    """A run that violates the recipe's guarantee."""

    harm: Harm
    run: Run


class Result(NamedTuple):
    """A search's counterexample, if any, and how much it explored."""

    counterexample: Counterexample | None
    stages: tuple[str, ...]  # that have passed
    states: int
    truncated: tuple[RoundBounds, ...]  # rounds that did not finish


def search(worlds: Sequence[World], progress: Progress) -> Result:
    """Search a recipe's scenarios with increasing bounds until a violation is found."""
    rounds: Sequence[RoundBounds] = ROUNDS
    if not worlds[0].spec.clients_interact:
        rounds = tuple(dict.fromkeys(bounds._replace(clients=1) for bounds in ROUNDS))
    if worlds[0].spec.solo_faults:
        faults = worlds[0].spec.solo_faults
        extra = RoundBounds("connections", 1, faults, CONNECTION_FAULTS | {LAG})
        rounds = sorted((*rounds, extra), key=lambda bounds: STAGES.index(bounds.stage))
    total = 100
    states = 0
    behavior = worlds[0].behavior
    truncated: tuple[RoundBounds, ...] = ()
    for done_count, bounds in enumerate(rounds):

        def report(work: int, done: int = done_count) -> None:
            progress(int(total * (done + work / WORK_MAX) / len(rounds)), total)

        work_max = WORK_MAX
        if states + behavior.work > _GENEROUS_WORK * (1 if bounds.is_large else 2):
            work_max //= _SPARING_DIVISOR
        explorer = _Round(worlds[bounds.scenario], bounds)
        counterexample = explorer.explore(work_max, report)
        states += len(explorer.expanded)
        if counterexample is not None:
            passed = STAGES[: STAGES.index(bounds.stage)]
            return Result(counterexample, passed, states, truncated)
        if len(explorer.expanded) < len(explorer.nodes):
            truncated += (bounds,)
    progress(total, total)
    return Result(None, STAGES, states, truncated)


def run_of(world: World, state: State, moves: Sequence[Move]) -> Run:
    """Repeat a run, and return each of its steps."""
    steps: list[RunStep] = []
    world.log = steps
    is_interrupted = False
    try:
        for move in moves:
            state = world.after(state, move)
        state = world.settle(state)
    except Harm:
        is_interrupted = True
    world.log = None
    return Run(world.scenario, tuple(steps), state, is_interrupted)


class _Node(NamedTuple):
    """A state, and the first run that reached it."""

    state: State
    parent: int = -1
    move: Move | None = None
    depth: int = 0
    preemptions: int = 0
    solo_moves: int = 0


class _Round:
    """The graph of the states within some bounds."""

    def __init__(self, world: World, bounds: RoundBounds) -> None:
        self._world = world
        self._bounds = bounds
        self.nodes = [_Node(world.start(bounds.clients, bounds.faults))]
        self.expanded: set[int] = set()
        self._numbers = {self.nodes[0].state: 0}
        self._frontier = [(0, 0, 0)]  # by preemptions, depth and number
        self._sources: dict[int, list[int]] = {}  # by moves that are bound to happen

    def explore(
        self, work_max: int, report: Callable[[int], None]
    ) -> Counterexample | None:
        """Return a violating run, if there is one."""
        behavior = self._world.behavior
        earlier_work = behavior.work
        while self._frontier:
            work = len(self.expanded) + behavior.work - earlier_work
            if work >= work_max:
                break
            if len(self.expanded) % _PROGRESS_INTERVAL == 0:
                report(work)
            number = heapq.heappop(self._frontier)[-1]
            self.expanded.add(number)
            if found := self._expand(number):
                return found
        return self._find_endless_polling()

    def _expand(self, number: int) -> Counterexample | None:
        node = self.nodes[number]
        moves = list(self._world.moves(node.state, self._bounds.kinds))
        certain = [move for move in moves if _is_certain(node.state, move)]
        is_end = not certain or node.solo_moves >= SOLO_MOVES_MAX
        if is_end and (harm := self._world.unfinished(node.state)):
            if certain:
                name = node.state.clients[certain[0].client].point.name
                harm = Harm("endless", name, steps=SOLO_MOVES_MAX)
            return self._counterexample(harm, number, [])
        busy = _busy_client(node, moves) if self._bounds.is_large else None
        for move in moves:
            try:
                state = self._world.after(node.state, move)
            except Harm as harm:
                return self._counterexample(harm, number, [move])
            is_certain = _is_certain(node.state, move)
            target = self._numbers.setdefault(state, len(self.nodes))
            if target == len(self.nodes):
                preemptions = node.preemptions + (busy not in (None, move.client))
                is_solo = is_certain and len(certain) == 1
                solo_moves = node.solo_moves + 1 if is_solo else 0
                self._add(
                    _Node(state, number, move, node.depth + 1, preemptions, solo_moves)
                )
            if is_certain:
                self._sources.setdefault(target, []).append(number)
        return None

    def _add(self, node: _Node) -> None:
        if node.depth < _MOVES_MAX:
            weight = node.preemptions + node.depth // _LONG_RUN
            heapq.heappush(self._frontier, (weight, node.depth, len(self.nodes)))
        self.nodes.append(node)

    def _find_endless_polling(self) -> Counterexample | None:
        """Return a run into a cycle from which no good end can be reached."""
        hopeful = [
            number
            for number, node in enumerate(self.nodes)
            if number not in self.expanded or not self._world.unfinished(node.state)
        ]
        doomed = self.expanded - reaching(hopeful, self._sources)
        if not doomed:
            return None
        first = min(doomed)
        state = self.nodes[first].state
        seen = set()
        moves: list[Move] = []
        turn = -1
        while (state, turn) not in seen:  # the clients take turns until they repeat
            seen.add((state, turn))
            choices = self._world.moves(state, frozenset())
            certain = [move for move in choices if _is_certain(state, move)]
            moves.append(next((m for m in certain if m.client > turn), certain[0]))
            turn = moves[-1].client
            state = self._world.after(state, moves[-1])
        harm = self._world.unfinished(state)
        assert harm is not None
        return self._counterexample(harm, first, moves)

    def _counterexample(
        self, harm: Harm, number: int, moves: list[Move]
    ) -> Counterexample:
        node = self.nodes[number]
        while node.move is not None:
            moves.insert(0, node.move)
            node = self.nodes[node.parent]
        return Counterexample(harm, run_of(self._world, node.state, moves))


def _is_certain(state: State, move: Move) -> bool:
    """Return whether a move is bound to come; faults and the admin's are not."""
    return move.kind not in FAULTS and state.clients[move.client].point.name != ADMIN


def _busy_client(node: _Node, moves: list[Move]) -> int | None:
    """Return the client that has just acted, if it could go on at once."""
    if node.move is None or node.move.kind != ACT:
        return None
    for client, kind, option in moves:
        is_next = client == node.move.client and kind == ACT
        if is_next and option and option.action and not option.sleeps:
            return None if option.action.kind == FINISH else client
    return None
