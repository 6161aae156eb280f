"""The ownership marks that a lab puts on its external resources.

`quorumlab.folder` names the machine and the state folder of the lab, so whoever finds
a container or a pod can tell whether its lab still exists.
"""

import platform
from collections.abc import Mapping
from pathlib import Path

from labctl.lab.runtime.base import Belonging

LAB = "quorumlab.lab"
NODE = "quorumlab.node"
BOOT = "quorumlab.boot"
TOPOLOGY = "quorumlab.topology"  # the whole lab, as lab.json had it then
FOLDER = "quorumlab.folder"


def marks_of(lab: str, folder: Path) -> dict[str, str]:
    """Return the marks that all of this lab's resources carry."""
    return {LAB: lab, FOLDER: f"{_machine()}:{folder}"}


def belonging(kind: str, name: str, marks: Mapping[str, str]) -> Belonging:
    """Read the marks; what belongs to another machine's lab is not ours to end."""
    machine, _, folder = marks.get(FOLDER, "").partition(":")
    ours = machine == _machine()
    return Belonging(kind, name, marks.get(LAB, ""), folder, ours=ours)


def _machine() -> str:
    """Return this machine's name; its domain changes with the network it is in."""
    return platform.node().partition(".")[0]
