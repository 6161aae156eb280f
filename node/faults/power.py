"""The power cut: the disk's cache is lost and the process ends at once.

The cache is whatever no completed sync covers; `node.faults.faulty_files` undoes it.
"""

import asyncio
from collections.abc import Callable
from typing import Any

from node.faults.commands import CommandRefused, document

RESPONSE_DELAY_S = 0.05  # time to send the response before the power is cut


class PowerCut:
    """Handles the command to cut the power; `cut(torn)` does not return."""

    def __init__(self, cut: Callable[[bool], None]) -> None:
        self.cut = cut

    def handle(self, body: bytes) -> list[Any]:
        """Handle `{}` or `{"torn_tail": true}`: respond, then cut the power."""
        match document(body):
            case {"torn_tail": bool(torn), **more} if not more:
                self._cut_soon(torn=torn)
            case {**more} if not more:
                self._cut_soon(torn=False)
            case _:
                raise CommandRefused("a power cut has nothing but torn_tail")
        return []

    def clear(self) -> None:
        """Do nothing: a power cut cannot be undone."""

    def list_active(self) -> list[Any]:
        """Return no faults: a power cut has no duration."""
        return []

    def _cut_soon(self, *, torn: bool) -> None:
        asyncio.get_running_loop().call_later(RESPONSE_DELAY_S, self.cut, torn)
