"""Runs a student's `Leader` and `Follower` classes for one server."""

from typing import Any

from node.usercode.actions import Action
from node.usercode.program import ServerProgram
from node.usercode.replication_lab import LABS, ReplicationLab


class ReplicationProgram(ServerProgram):
    """A student's Zab. Nothing outlasts a term, not even global variables."""

    _lab: ReplicationLab

    def call(self, method: str, *args: Any) -> list[Action]:
        """Call a method, and return what it did; CodeFailure if it fails.

        A class's name in place of a method, with a `Term`, begins a term in that role.
        """
        if method in LABS:
            (term,) = args
            self._lab = LABS[method](self._me, self._voters, term, self._collect)
            self._instantiate(method, self._lab)
            return self._take_actions()
        self._lab.observe(method, args)
        return super().call(method, *args)
