"""A progress bar for long searches."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text


@contextmanager
def progress_bar(
    console: Console, unit: Text | None = None
) -> Iterator[Callable[[int, int], None]]:
    """Draw a bar on a terminal, and erase it at the end."""
    if not console.shows_progress:
        yield lambda _done, _total: None
        return
    from rich import progress

    with progress.Progress(
        progress.BarColumn(),
        progress.MofNCompleteColumn(),
        console.text(unit) if unit else "",
        progress.TimeRemainingColumn(),
        console=console.out,
        auto_refresh=False,  # its thread would prevent forking
        redirect_stdout=False,
        redirect_stderr=False,
        transient=True,
    ) as bar:
        console.out.show_cursor()  # rich would leave it hidden after Ctrl-Z
        task = bar.add_task("", total=None)
        yield lambda n, total: bar.update(task, completed=n, total=total, refresh=True)
