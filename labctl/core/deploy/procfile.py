"""A lab as a Procfile: one line per server, for honcho, foreman or overmind."""

import shlex

from labctl.base.shipped import SHIPPED, python
from labctl.core.deploy.blueprint import Blueprint, Files


def files(blueprint: Blueprint) -> Files:
    """Return the Procfile, and each server's zoo.cfg and myid beside it."""
    server = shlex.join(python("-m", "node"))
    topology = blueprint.topology
    lines = [*blueprint.comment("procfile", lab=topology.lab, folder=blueprint.folder)]
    for node in topology.nodes:
        python_path = shlex.quote(f"PYTHONPATH={SHIPPED}")
        config = shlex.quote(str(blueprint.folder / f"n{node.sid}" / "zoo.cfg"))
        lines.append(f"n{node.sid}: exec env {python_path} {server} {config}")
    return {"Procfile": "\n".join(lines) + "\n", **dict(blueprint.node_files())}
