"""Repeats the recorded actions of a student's `Election`."""

from typing import Any

from labctl.classroom.assignments.staged.tape import Player
from node.rules import Vote
from node.usercode.actions import Lab


class ElectionPlayer(Player):
    """Stands in for one server's file."""

    def perform(self, _method: str, _args: tuple[Any, ...], actions: Any) -> None:
        """Repeat a call's stored actions."""
        lab = Lab(self.me, self.voters, self.collect)
        for action in actions:
            match action:
                case ["send", to, round_, vote]:
                    lab.send(to, round_, Vote(*vote))
                case ["set_timer", name, ms]:
                    lab.set_timer(name, ms)
                case ["decide", vote]:
                    lab.decide(Vote(*vote))
                case _:
                    self.collect("print", "")
