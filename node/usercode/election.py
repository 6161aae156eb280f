"""Runs one server's instance of a student's `Election` class."""

from typing import Any

from node.usercode.actions import Action, Lab
from node.usercode.program import ServerProgram

CLASS_NAME = "Election"


class ElectionProgram(ServerProgram):
    """A student's election; one instance lasts as long as the server."""

    def call(self, method: str, *args: Any) -> list[Action]:
        """Call a method, and return what it did; CodeFailure if it fails."""
        if self._runner is None:
            self._instantiate(CLASS_NAME, Lab(self._me, self._voters, self._collect))
        return super().call(method, *args)
