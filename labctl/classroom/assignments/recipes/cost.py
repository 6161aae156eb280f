"""Measures what a correct recipe costs, in one run without faults.

Three clients take turns, one action each. Only when all of them wait does a holder
finish its work, the leader crash, or the admin write.
"""

from labctl.base.i18n.text import Text
from labctl.classroom.assignments.recipes.actions import FINISH, REQUEST
from labctl.classroom.assignments.recipes.specs import ADMIN, NAMES, Harm
from labctl.classroom.assignments.recipes.state import ClientState, State
from labctl.classroom.assignments.recipes.world import ACT, CRASH, Move, World
from labctl.classroom.assignments.report import Cost

_WAKING_RECIPES = ("lock", "fencing", "election", "watcher")
_TURNS_MAX = 60  # between two releases; a client that needs more is polling


def measure(world: World) -> Cost | None:
    """Return the cost of the run; None if it goes wrong, beyond the search's bounds."""
    meter = _Meter(world)
    try:
        meter.run()
    except Harm:
        return None
    params = {
        "clients": len(NAMES),
        "requests": meter.requests,
        "wakeups": meter.wakeups,
    }
    text = Text("recipes.cost", params)
    if meter.polls:
        text = Text("recipes.cost.polls", params)
    elif meter.wakeups and world.spec.name in _WAKING_RECIPES:
        text = Text(f"recipes.cost.{world.spec.name}", params)
    return Cost(len(NAMES), meter.requests, meter.wakeups, meter.polls, text)


class _Meter:
    def __init__(self, world: World) -> None:
        self._world = world
        self._state = world.start(len(NAMES), faults=1)
        self._woken: set[int] = set()
        self.requests = self.wakeups = 0
        self.polls = False

    def run(self) -> None:
        self._run_until_all_wait()
        while (release := self._release()) is not None:
            self._woken.clear()
            self._apply(release)
            self._run_until_all_wait()
            self.wakeups = max(self.wakeups, len(self._woken - {release.client}))

    def _run_until_all_wait(self) -> None:
        seen: set[tuple[object, ClientState]] = set()
        for _ in range(_TURNS_MAX):
            before = len(seen)
            for index in range(len(NAMES)):
                move = self._next_move(index)
                position = (self._state.tree, self._state.clients[index])
                if move is not None and position in seen:
                    self.polls = True
                elif move is not None:
                    seen.add(position)
                    self._apply(move)
            if len(seen) == before:
                return
        self.polls = True

    def _next_move(self, index: int) -> Move | None:
        moves = self._moves(index)
        moves = [move for move in moves if _kind(move) not in (FINISH, None)]
        return min(
            moves, key=lambda m: bool(m.option and m.option.sleeps), default=None
        )

    def _moves(self, index: int) -> list[Move]:
        client = self._state.clients[index]
        options = client.point.options(client.inbox) if client.running else ()
        return [Move(index, ACT, option) for option in options]

    def _release(self) -> Move | None:
        for index, client in enumerate(self._state.clients):
            for move in self._moves(index):
                if _kind(move) == FINISH or client.point.name == ADMIN:
                    return move
        leader = getattr(self._state.observed, "leader", "")
        if leader and self._state.faults_left:
            return Move(NAMES.index(leader), CRASH)
        return None

    def _apply(self, move: Move) -> None:
        before: State = self._state
        self._state = self._world.after(before, move)
        self.requests += _kind(move) == REQUEST and move.client < len(NAMES)
        for index, client in enumerate(self._state.clients):
            if len(client.inbox) > len(before.clients[index].inbox):
                self._woken.add(index)


def _kind(move: Move) -> str | None:
    return move.option.action.kind if move.option and move.option.action else None
