"""Gives the requests of a run their turns, and strikes with the run's faults.

Whenever all programs are at rest, the first one with a waiting request gets a turn. The
test goes last. A held request passes when nobody else can go on, not even the test.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.testing.turns.faults import AT_REQUEST, AT_REST, Fault, Plan
from labctl.testing.turns.gate import Connection
from labctl.testing.turns.player import Player
from labctl.testing.turns.stage import Stage

_STREAK_MAX = 40  # turns, after which a program that never waits lets the others act
_COMMANDS = {"disconnect": "disconnect", "expire": "expire", "crash": "kill"}
_LOST_MESSAGES = {"lose-reply": "replies", "lose-request": "requests"}


class Controls(NamedTuple):
    """What a run needs of its lab."""

    command: Callable[[list[str]], object]  # runs one, without waiting
    note: Callable[[Text, str], object]  # adds a row about a program to the timeline


class Turns:
    """The order of one run."""

    def __init__(self, stage: Stage, plan: Plan, controls: Controls) -> None:
        self.stage = stage
        self.unfired = list(plan)
        self.struck: list[Text] = []  # what the faults have hit
        self.choices: list[Fault] = []  # that could follow the run's last fault
        self._controls = controls
        self._wait_count = 0

    def pass_next(self) -> bool:
        """Give one request its turn, or its fault; return False if none is ready."""
        for player in self.stage.players.values():
            is_ready = not player.is_held and player.streak < _STREAK_MAX
            if is_ready and (connection := player.waiting):
                self._give_turn(player, connection)
                return True
        return False

    def strike_at_rest(self) -> bool:
        """Count a wait of the test; return whether a fault has struck in it."""
        self._wait_count += 1
        has_struck = False
        for player in self.stage.players.values():
            if not player.connections:
                continue
            if fault := self._fault_at(player, self._wait_count, AT_REST, at_rest=True):
                params = {"name": player.name, "number": fault.number}
                self.struck.append(Text(f"search.at-rest.{fault.kind}", params))
                self._strike(player, fault.kind)
                has_struck = True
        return has_struck

    def release_held(self) -> bool:
        """Let a held request have its turn; return False if there is none."""
        for player in self.stage.players.values():
            if player.is_held:
                player.is_held = False
                if connection := player.waiting:
                    params = {"request": connection.command}
                    self._controls.note(Text("search.released", params), player.name)
                    self._pass(player, connection)
                return True
        return False

    def end_streaks(self) -> bool:
        """Note that the test has had a turn; return whether a request waits."""
        for player in self.stage.players.values():
            player.streak = 0
        return any(player.waiting for player in self.stage.players.values())

    def _give_turn(self, player: Player, connection: Connection) -> None:
        player.request_count += 1
        player.streak += 1
        kinds = AT_REQUEST[connection.group]
        fault = self._fault_at(player, player.request_count, kinds, at_rest=False)
        if fault is None:
            self._pass(player, connection)
            return
        request = connection.command
        params = {"name": player.name, "number": fault.number, "request": request}
        self.struck.append(Text(f"search.at-request.{fault.kind}", params))
        if fault.kind == "hold":
            player.is_held = True
            self._controls.note(Text("search.held", params), player.name)
        elif fault.kind in _LOST_MESSAGES:
            self.stage.gate.lose(connection, _LOST_MESSAGES[fault.kind], str(fault))
            player.expect_reconnection()
            self.stage.gate.look((player.name,), connection.session)
        else:
            self._controls.note(Text("search.sends", params), player.name)
            self._strike(player, fault.kind)

    def _pass(self, player: Player, connection: Connection) -> None:
        player.informed_by = connection.session
        self.stage.gate.look((player.name,), connection.session)

    def _fault_at(
        self, player: Player, number: int, kinds: Sequence[str], *, at_rest: bool
    ) -> Fault | None:
        possible = [Fault(player.name, number, kind, at_rest) for kind in kinds]
        fault = next((it for it in self.unfired if it in possible), None)
        if fault:
            self.unfired.remove(fault)
            self.choices.clear()
        else:
            self.choices += possible
        return fault

    def _strike(self, player: Player, kind: str) -> None:
        self._controls.command([_COMMANDS[kind], "--", player.program.client_id])
        player.expect_reconnection()
        if kind == "crash":
            player.is_crashed = player.is_killed = True
