"""A lab as a Procfile: one line per server, for honcho, foreman or overmind."""

import shlex

from labctl.render.blueprint import Blueprint, Files
from labctl.shipped import SHIPPED, python


def files(blueprint: Blueprint) -> Files:
    """Return the Procfile, and each server's zoo.cfg and myid beside it."""
    server = shlex.join(python("-m", "node"))
    lines = [
        *blueprint.comment(
            "procfile", lab=blueprint.topology.lab, folder=blueprint.folder
        ),
        *(
            f"n{node.sid}: exec env {shlex.quote(f'PYTHONPATH={SHIPPED}')} {server}"
            f" {shlex.quote(str(blueprint.folder / f'n{node.sid}' / 'zoo.cfg'))}"
            for node in blueprint.topology.nodes
        ),
    ]
    return {"Procfile": "\n".join(lines) + "\n", **dict(blueprint.node_files())}
