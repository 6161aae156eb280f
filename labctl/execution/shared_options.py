"""The options that every command takes, before or after its name."""

from dataclasses import dataclass
from typing import Annotated

from labctl.execution.params import Option, one_of, params_of
from labctl.system.home import lab_names

_LAB_OPTION = Option(metavar="NAME", complete=lambda _folder: lab_names())
_WORDING_OPTION = Option(
    "--as",
    metavar="zookeeper[-3.N]",
    complete=("zookeeper", *(f"zookeeper-3.{minor}" for minor in (4, 5, 8, 9))),
)


@dataclass
class SharedOptions:
    """The values of the shared options; the last one wins, except for `--break`."""

    lab: Annotated[str, _LAB_OPTION] = ""
    lang: Annotated[str, one_of("en|zh")] = ""
    detail: Annotated[str, one_of("brief|story|protocol|wire")] = ""
    level: Annotated[str, Option(hidden=True)] = ""  # an alias of --detail
    brief: bool = False
    verbose: Annotated[bool, Option("--verbose -v")] = False
    yes: Annotated[bool, Option("--yes -y")] = False
    plain: bool = False
    ascii: bool = False
    wording: Annotated[str, _WORDING_OPTION] = ""
    breaks: Annotated[list[str] | None, Option("--break", metavar="WHERE")] = None
    help: Annotated[bool, Option("--help -h")] = False


SHARED_PARAMS = params_of(SharedOptions)
