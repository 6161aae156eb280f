"""Show what a runtime is doing while the user waits."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from labctl.config.topology import traits
from labctl.console.console import Console
from labctl.console.line import PROTOCOL, WIRE
from labctl.errors import LabError
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab


@contextmanager
def waiting_for_engine(lab: OpenLab, message: Text) -> Iterator[None]:
    """On a terminal, show a line during a step that takes an engine a few seconds."""
    if traits(lab.topology.runtime).local:
        yield
        return
    lab.console.progress(message)
    try:
        yield
    finally:
        lab.console.progress(None)


def print_progress(steps: Iterable[Text], console: Console) -> None:
    """Print each step; those of the Dockerfile only with `-v`, or if one fails."""
    is_verbose = console.level in (PROTOCOL, WIRE)
    withheld: list[Text] = []
    try:
        for step in steps:
            if is_verbose or step.key not in ("docker.step", "docker.built"):
                console.print(step)
            elif step.key == "docker.step":
                withheld.append(step)
                # Docker writes "Step 3/20 :" and then the instruction.
                position = str(step.params["step"]).partition(" :")[0].split()[-1]
                console.progress(Text("docker.progress", {"position": position}))
            else:
                withheld.clear()
                console.progress(None)
    except LabError:
        console.progress(None)
        for step in withheld:
            console.print(step)
        raise
