"""Follows one lab after another under the same name, while a person is watching."""

from collections.abc import Callable

from labctl.base.errors import DONE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.execution.context import Context
from labctl.core.execution.simulated import run_simulated
from labctl.core.files.home import DOWN_MARKER
from labctl.core.files.lock import is_being_started
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes.sim_script import simulated

_POLL_S = 0.2


def follow_labs(
    ctx: Context,
    follow: Callable[[OpenLab], None],
    is_watched: Callable[[], bool],
    on_wait: Callable[[], None] = lambda: None,
) -> None:
    """Call `follow` for each lab; it returns or raises when its lab is removed.

    `on_wait` is called repeatedly while there is no lab, or `up` is starting it.
    """
    console = ctx.console
    with clock.use_clock(clock.Clock()):  # the next lab may have another runtime
        while True:
            if ctx.has_lab:
                _follow_lab(ctx, follow)
            if console.gone or not is_watched():
                return
            console.note(Text("watch.next", {"lab": ctx.lab}))
            console.pipe.flush()
            while not _is_there(ctx) or is_being_started(ctx.folder):
                if not is_watched():
                    return
                on_wait()
                clock.sleep(_POLL_S)


def _follow_lab(ctx: Context, follow: Callable[[OpenLab], None]) -> None:
    def run() -> int:
        follow(ctx.open_lab())
        return DONE

    try:
        if simulated(ctx.folder):
            run_simulated(ctx, run)
        else:
            run()
    except LabError:
        if _is_there(ctx):
            raise
        ctx.console.heading(Text("watch.over", {"lab": ctx.lab}))


def _is_there(ctx: Context) -> bool:
    return ctx.has_lab and not (ctx.folder / DOWN_MARKER).exists()
