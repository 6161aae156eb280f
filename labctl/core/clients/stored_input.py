"""The input that is stored with `do` and `sh`, to repeat them in a lab or a link."""

from collections.abc import Callable
from typing import NamedTuple

from labctl.base.system import clock

# A recipe's named client opens a new session after an expiry, as kazoo does.
RENEWAL_MARKER = "# renews its session"


class Input(NamedTuple):
    """Where a command's input comes from, and who else keeps it."""

    stored: str | None = None  # None: the command is new
    on_line: Callable[[str], None] | None = None  # an attempt's journal

    @property
    def renews_session(self) -> bool:
        """Whether a request is sent in a new session if its own has expired."""
        return RENEWAL_MARKER in (self.stored or "").split("\n")

    def record(self, line: str) -> None:
        """Store a line with the command, so that it can be repeated."""
        clock.current().record_input(line)
        if self.on_line:
            self.on_line(line)
