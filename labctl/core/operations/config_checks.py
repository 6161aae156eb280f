"""The checks of config files that the core asks for; `commands.load` supplies them."""

from collections.abc import Callable, Collection, Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # every start of labctl imports this module
    from labctl.base.console.console import Console
    from labctl.base.console.remark import Remark
    from labctl.core.config.topology import Topology

# Each gets the files of `up --config`, and raises LabError if no server could run them.
BEFORE_ADOPTING: list[Callable[["Console", Sequence[Path]], None]] = []
# Each gets a lab, its folder, some nodes and a language. It returns what is wrong with
# the files that those nodes have started with.
AFTER_STARTING: list[
    Callable[["Topology", Path, Collection[int], str], Iterable["Remark"]]
] = []
