"""A student's election or replication in a simulated server."""

from collections.abc import Mapping
from typing import Any

from labctl.core.config.code_store import stored_source
from node.usercode.actions import Action
from node.usercode.election import ElectionProgram
from node.usercode.parts import ELECTION, REPLICATION
from node.usercode.program import ServerProgram
from node.usercode.replication import ReplicationProgram
from node.usercode.replication_lab import LABS
from simulator.lab.server import CodeLoader


class _StoredCode:
    """Runs a stored file. A checkpoint keeps its calls, not the student's objects."""

    program_class: type[ServerProgram]

    def __init__(self, reference: str, me: int, voters: tuple[int, ...]) -> None:
        source = stored_source(reference)
        self._program = self.program_class(source.text, source.filename, me, voters)
        self._origin = reference, me, voters
        self._calls: list[tuple[Any, ...]] = []

    def call(self, method: str, *args: Any) -> list[Action]:
        """Call a method, and return what it did; CodeFailure if it fails."""
        actions = self._program.call(method, *args)
        if method in LABS:  # a new term depends on no earlier call
            self._calls.clear()
        self._calls.append((method, *args))
        return actions

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), self._origin, self._calls

    def __setstate__(self, calls: list[tuple[Any, ...]]) -> None:
        for call in calls:
            self.call(*call)


class StoredElection(_StoredCode):
    """The file given to `up --election`."""

    program_class = ElectionProgram


class StoredReplication(_StoredCode):
    """The file given to `up --replication`."""

    program_class = ReplicationProgram


STORED_LOADERS: Mapping[str, CodeLoader] = {
    ELECTION: StoredElection,
    REPLICATION: StoredReplication,
}
