"""Verbs that change who belongs to a lab while it runs."""

from typing import Annotated

import typer

from labctl.cli.commands import completion
from labctl.cli.commands.arguments import Targets
from labctl.cli.session import Session
from labctl.lifecycle import members


def add(
    session: Session,
    ids: Annotated[
        list[str] | None,
        typer.Argument(help="4 · 4,5 [the next one]", metavar="[IDS]"),
    ] = None,
    observer: Annotated[
        bool, typer.Option("--observer", help="Add observers: members without a vote.")
    ] = False,
) -> None:
    """Start servers and let the ensemble take them in."""
    with session.changing() as lab:
        members.add(lab, ids or [], observer=observer)


def remove(session: Session, targets: Targets) -> None:
    """Take servers out of the ensemble, then end them."""
    with session.changing() as lab:
        members.remove(lab, targets)


def reconfig(
    session: Session,
    changes: Annotated[
        list[str] | None,
        typer.Argument(
            help="3=observer · 4=voter [show the members]",
            metavar="[N=ROLE]",
            autocompletion=completion.roles,
        ),
    ] = None,
) -> None:
    """Say who belongs, or turn voters into observers and back."""
    if not changes:
        members.show_members(session.open_lab())
        return
    with session.changing() as lab:
        members.change(lab, changes)
