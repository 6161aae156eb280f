"""The options that every command takes, before or after its name."""

from dataclasses import dataclass
from typing import Annotated

import typer

from labctl.core.execution.params import Traits
from labctl.core.execution.typer_adapter import params_of
from labctl.core.files.home import lab_names

_LAB_NAMES = Traits(complete=lambda _folder: lab_names())
_WORDINGS = Traits(
    complete=("zookeeper", *(f"zookeeper-3.{minor}" for minor in (4, 5, 8, 9)))
)


@dataclass
class SharedOptions:
    """The values of the shared options; the last one wins, except for `--break`."""

    lab: Annotated[str, typer.Option(metavar="NAME"), _LAB_NAMES] = ""
    lang: Annotated[str, typer.Option(metavar="en|zh")] = ""
    detail: Annotated[str, typer.Option(metavar="brief|story|protocol|wire")] = ""
    level: Annotated[str, typer.Option(hidden=True)] = ""  # an alias of --detail
    brief: bool = False
    verbose: Annotated[bool, typer.Option("--verbose", "-v")] = False
    yes: Annotated[bool, typer.Option("--yes", "-y")] = False
    plain: bool = False
    ascii: bool = False
    wording: Annotated[
        str, typer.Option("--as", metavar="zookeeper[-3.N]"), _WORDINGS
    ] = ""
    breaks: Annotated[list[str] | None, typer.Option("--break", metavar="WHERE")] = None
    help: Annotated[bool, typer.Option("--help", "-h")] = False


SHARED_PARAMS = params_of(SharedOptions)
