"""Repeat the `up` in a simulated lab's script."""

from labctl.base.console.console import Console
from labctl.base.system import clock
from labctl.core.lab.open_lab import open_lab
from labctl.core.operations.up import report_ready, start_missing, start_servers
from labctl.core.runtimes.base import DOWN


def replay_up(name: str, console: Console, *, together: bool) -> None:
    """Replay a simulated lab's `up`, using the topology in its folder."""
    lab = open_lab(name, console)
    is_first_command = clock.monotonic() == 0
    if is_first_command:
        # No rollback: it would remove the lab, with all its later commands.
        start_servers(lab, lab.nodes(DOWN), fresh=True, together=together)
        report_ready(lab)
    else:
        start_missing(lab, together=together)
