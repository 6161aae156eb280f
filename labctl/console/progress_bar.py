"""A progress bar for long searches."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from labctl.console.console import Console

_BAR_WIDTH = 30


@contextmanager
def progress_bar(console: Console) -> Iterator[Callable[[int, int], None]]:
    """Draw a bar on a terminal, and erase it at the end."""
    if not console.shows_progress:
        yield lambda _done, _total: None
        return

    def draw(line: str) -> None:
        console.pipe.write(f"\r{line:<{_BAR_WIDTH + 16}}\r")
        console.pipe.flush()

    def progress(done: int, total: int) -> None:
        filled_bar = "#" * (_BAR_WIDTH * done // total)
        draw(f" [{filled_bar:<{_BAR_WIDTH}}] {done}/{total}")

    try:
        yield progress
    finally:
        draw("")
