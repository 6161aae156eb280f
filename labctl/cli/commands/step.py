"""Verbs that let messages go one by one: step, deliver, go."""

from typing import Annotated

import typer

from labctl.cli.commands.arguments import OutOfModel, Output
from labctl.cli.session import Session
from labctl.faults import stepping


def step(
    session: Session,
    count: Annotated[
        int | None,
        typer.Argument(
            help="How many messages to deliver; 0 only shows what waits.",
            metavar="[N]",
            min=0,
            max=10_000,
            show_default=False,
        ),
    ] = None,
    _output: Output = "text",
) -> None:
    """Hold all peer messages; from then on deliver the oldest, one or N."""
    with session.changing() as lab:
        stepping.step(lab, count)


def deliver(
    session: Session,
    message: Annotated[str, typer.Argument(help="n1>n2#17", metavar="ID")],
    out_of_model: OutOfModel = False,
) -> None:
    """Deliver one waiting message; order on a connection is kept."""
    with session.changing() as lab:
        stepping.deliver(lab, message, out_of_model=out_of_model)


def go(session: Session) -> None:
    """Let everything flow again; no time limit has run out meanwhile."""
    with session.changing() as lab:
        stepping.go(lab)
