"""A student's election in a simulated server."""

from typing import Any

from labctl.config.code_store import stored_source
from node.usercode.actions import Action
from node.usercode.election import ElectionProgram


class StoredElection(ElectionProgram):
    """Runs a stored file. A checkpoint keeps its calls, not the student's objects."""

    def __init__(self, reference: str, me: int, voters: tuple[int, ...]) -> None:
        source = stored_source(reference)
        super().__init__(source.text, source.filename, me, voters)
        self._origin = reference, me, voters
        self._calls: list[tuple[Any, ...]] = []

    def call(self, method: str, *args: Any) -> list[Action]:
        """Call a method, and return what it did; CodeFailure if it fails."""
        actions = super().call(method, *args)
        self._calls.append((method, *args))
        return actions

    def __reduce__(self) -> tuple[object, ...]:
        return StoredElection, self._origin, self._calls

    def __setstate__(self, calls: list[tuple[Any, ...]]) -> None:
        for call in calls:
            self.call(*call)
