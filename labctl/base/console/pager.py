"""Shows a long text one screen at a time, in the terminal's own scrollback."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress

from rich.control import Control
from rich.segment import ControlType

from labctl.base.console.console import Console
from labctl.base.console.content import Row
from labctl.base.console.screen import Screen
from labctl.base.console.typed import plain_answer
from labctl.base.i18n.text import Text

_KEPT_LINES = 3  # the prompt's, and the end of the page before
_ERASE_LINE_ABOVE = Control((ControlType.CURSOR_UP, 1), (ControlType.ERASE_IN_LINE, 2))


class _Quit(Exception):
    """The reader has had enough."""


class Pager(Screen):
    """A screen that waits for Enter whenever it is full."""

    def __init__(self, console: Console) -> None:
        super().__init__(console.pipe, plain=console.plain)
        self.console = console
        self.lines = 0  # since the reader last pressed Enter
        self.is_asking = self.has_quit = False

    def write(self, rows: Iterable[Row], end: str = "\n") -> None:
        """Write rows; wait before one that would push unread text off the screen."""
        for row in rows:
            if not self.is_asking and self.lines >= self.rich.height - _KEPT_LINES:
                self.wait(Text("pager.more"))
            self.lines += 1
            super().write([row], end)

    def wait(self, how: Text) -> None:
        """Wait for Enter, if somebody can press it; `q` ends the text."""
        if not self.console.is_interactive:
            return
        self.is_asking = True
        entry = self.console.read_entry(how)
        self.is_asking, self.lines = False, 0
        if not entry:  # a typed prediction stays in view
            self.rich.control(_ERASE_LINE_ABOVE)
        if plain_answer(entry) in ("q", "quit", "exit", "退出"):
            self.has_quit = True
            raise _Quit


@contextmanager
def paging(console: Console) -> Iterator[Pager]:
    """Page what the block prints; the block ends early if the reader quits."""
    screen, pager = console.screen, Pager(console)
    console.screen = pager
    try:
        with suppress(_Quit):
            yield pager
    finally:
        console.screen = screen
