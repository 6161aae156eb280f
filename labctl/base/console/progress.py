"""Show the progress of a download or a build."""

from collections.abc import Iterable
from typing import cast

from labctl.base.console.console import Console
from labctl.base.i18n.progress import BuildDetail, ProgressUpdate
from labctl.base.i18n.text import Text

_LOG_INTERVAL_S = 5


def print_progress(steps: Iterable[Text], console: Console) -> None:
    """Print each step; those of the Dockerfile only with `-v`.

    On a terminal an update overwrites the last; a pipe gets an update now and then.
    """
    logged_s = 0
    try:
        for step in steps:
            if isinstance(step, ProgressUpdate):
                console.progress(step)
                seconds = cast(int, step.params["seconds"])
                logged_s = min(logged_s, seconds)  # a build counts from 0 again
                if console.shows_progress or seconds < logged_s + _LOG_INTERVAL_S:
                    continue
                logged_s = seconds
            elif isinstance(step, BuildDetail) and not console.is_verbose:
                continue
            console.print(step)
            console.pipe.flush()
    finally:
        console.end_progress()
