"""`--impl`: which nodes run Apache's server, and from which distribution."""

import random
import re
import sys
from collections.abc import Sequence
from contextlib import closing
from typing import NamedTuple

from labctl.base.errors import ENVIRONMENT, USAGE, LabError
from labctl.base.system.ports import LOOPBACK
from labctl.core.config.capabilities import HostProcesses, JavaServers, has
from labctl.core.config.selectors import SelectableNode, select
from labctl.core.config.topology import JAVA, PYTHON, Node, Topology
from labctl.core.runtimes.java.distribution import is_image, locate

RANDOM = "random"
_CHOICE_PATTERN = re.compile(r"(?:([\w,-]+)=)?(?:python|(java)(?::(.+))?)")


class Choice(NamedTuple):
    """A parsed `--impl [NODES=]java[:DISTRIBUTION]` option."""

    nodes: str  # "": all
    impl: str
    distribution: str  # "": the lab's, or else this machine's


def parse(word: str) -> Choice:
    """Parse the value of one `--impl` option."""
    form = _CHOICE_PATTERN.fullmatch(word)
    if form is None:
        raise LabError.of("impl.form", USAGE, word=word)
    return Choice(form[1] or "", form[2] or PYTHON, locate(form[3]) if form[3] else "")


def runtime_for(words: Sequence[str]) -> str | None:
    """Return the default runtime for these `--impl` values; None without Java."""
    names = [choice.distribution for choice in map(parse, words) if choice.impl == JAVA]
    if not names:
        return None
    return "docker" if any(map(is_image, names)) else "process"


def apply_choices(topology: Topology, words: Sequence[str]) -> Topology:
    """Apply `--impl` choices to a topology; later ones override earlier ones."""
    nodes = [SelectableNode(n.sid, n.voter, up=False, state="") for n in topology.nodes]
    for choice in map(parse, words):
        if choice.nodes != RANDOM:
            topology = assign(topology, select([choice.nodes or "all"], nodes), choice)
            continue
        chosen_sids = [n.sid for n in topology.nodes if n.impl == choice.impl]
        if not (topology.blind and chosen_sids):  # a second `up` does not draw again
            chosen_sids = [random.choice(topology.sids)]
        topology = assign(topology, chosen_sids, choice)._replace(blind=True)
    return topology


def assign(topology: Topology, sids: Sequence[int], choice: Choice) -> Topology:
    """Assign an implementation to these nodes in a topology; LabError if invalid."""
    default = next((n.distribution for n in topology.nodes if n.distribution), "")

    def changed(node: Node) -> Node:
        if choice.impl == PYTHON:
            return node._replace(impl=PYTHON)
        if not has(topology.runtime, JavaServers):
            raise LabError.of("impl.runtime", USAGE, runtime=topology.runtime)
        name = locate(choice.distribution or node.distribution or default)
        _check(topology, name)
        return node._replace(impl=JAVA, distribution=name)

    nodes = tuple(changed(n) if n.sid in sids else n for n in topology.nodes)
    return topology._replace(nodes=nodes)


def _check(topology: Topology, name: str) -> None:
    """Refuse a distribution that this lab's runtime cannot start."""
    if has(topology.runtime, HostProcesses):
        if is_image(name):
            raise LabError.of("impl.no-folder", USAGE, name=name)
    elif is_image(name):
        from labctl.core.runtimes.docker import engine

        with closing(engine.connect(topology.engine)) as client:
            if engine.find(client.images.get, name) is None:
                raise LabError.of("impl.no-image", ENVIRONMENT, name=name)
    elif topology.nodes[0].host != LOOPBACK or sys.platform != "linux":
        raise LabError.of("impl.no-mount", ENVIRONMENT, name=name)
