"""`labctl status --watch`: the nodes, the faults and the latest events, redrawn."""

from collections.abc import Sequence
from contextlib import nullcontext

from labctl.base.console.line import Line
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.cli.reports.replay import TimeRange, narrated_lines
from labctl.cli.reports.status import status_report
from labctl.core.events.recording import parse_condensed
from labctl.core.lab import runs
from labctl.core.lab.open_lab import OpenLab

_REFRESH_S = 1.0


def watch_status(lab: OpenLab, targets: Sequence[str], *, full_screen: bool) -> None:
    """Show the status every second, until Ctrl-C or the end of the lab."""
    console = lab.console
    seen = None
    lines: list[tuple[int, Line]] = []
    with console.out.screen() if full_screen else nullcontext():
        while not console.gone and (lab.folder / "lab.json").exists():
            recording = runs.find("", lab.topology.lab, console, parse_condensed)
            if recording.records and recording != seen:
                seen = recording
                lines = narrated_lines(recording, console, TimeRange())
                console.origin_ms = recording.records[0].at_ms
            with console.out:  # one write for each frame
                if full_screen:
                    console.out.clear()
                status_report(lab, targets).show(console)
                console.heading(Text("status.latest"))
                free_rows = console.out.height - len(lab.topology.sids) - 16
                for _, line in lines[-max(1, free_rows) :]:
                    console.narrate(line._replace(why=None, below=()))
            clock.sleep(_REFRESH_S)
