"""A progress bar for long searches."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from rich.cells import cell_len

from labctl.console.console import Console
from labctl.i18n.text import Text

_BAR_WIDTH = 30
_COUNTS_WIDTH = 16  # with the brackets and spaces


@contextmanager
def progress_bar(
    console: Console, unit: Text | None = None
) -> Iterator[Callable[[int, int], None]]:
    """Draw a bar on a terminal, and erase it at the end."""
    if not console.shows_progress:
        yield lambda _done, _total: None
        return

    unit_name = console.text(unit) if unit else ""
    line_width = _BAR_WIDTH + _COUNTS_WIDTH + cell_len(unit_name)

    def draw(line: str) -> None:
        console.pipe.write(f"\r{line:<{line_width}}\r")
        console.pipe.flush()

    def progress(done: int, total: int) -> None:
        filled_bar = "#" * (_BAR_WIDTH * done // total)
        draw(f" [{filled_bar:<{_BAR_WIDTH}}] {done}/{total} {unit_name}")

    try:
        yield progress
    finally:
        draw("")
