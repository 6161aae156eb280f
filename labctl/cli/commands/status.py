"""How a lab is now: status, wait, logs."""

from typing import Annotated

import typer

from labctl.cli.commands import completion
from labctl.cli.commands.arguments import OptionalTargets, Output
from labctl.cli.reports.status import show_logs, status_report
from labctl.cli.session import Session


def status(session: Session, _output: Output = "text") -> None:
    """Show every node's role, phase, epoch, zxid and ports; the verdict first."""
    status_report(session.open_lab())


def wait(
    session: Session,
    condition: Annotated[
        str,
        typer.Argument(
            help="quorum, leader, synced, no-leader, n2=FOLLOWING, sent",
            autocompletion=completion.conditions,
        ),
    ] = "quorum",
    timeout: Annotated[
        float, typer.Option(help="How many seconds to wait at most.", min=0)
    ] = 60.0,
) -> None:
    """Wait until a condition is true: exit 0; exit 6 when time is up."""
    from labctl.lifecycle.wait import wait as ask  # `status` does not need it

    ask(session.open_lab(), condition, timeout)


def logs(
    session: Session,
    targets: OptionalTargets = None,
    follow: Annotated[
        bool, typer.Option("--follow", "-f", help="Keep showing new lines.")
    ] = False,
    lines: Annotated[
        int,
        typer.Option("--lines", "-n", help="How many old lines to show first.", min=0),
    ] = 20,
) -> None:
    """Show the nodes' own logs, in ZooKeeper's wording."""
    show_logs(session.open_lab(), targets or ["all"], last=lines, follow=follow)
