"""A lab as systemd units: one template for all servers, one target for the lab."""

import sys

from labctl.base.shipped import SHIPPED
from labctl.core.deploy.blueprint import Blueprint, Files


def files(blueprint: Blueprint) -> Files:
    """Return the systemd template and target units, and each zoo.cfg and myid."""
    name = blueprint.topology.prefix
    units = [f"{name}@{node.sid}.service" for node in blueprint.topology.nodes]
    template = [
        *blueprint.comment("systemd", name=name, folder=blueprint.folder),
        "",
        "[Unit]",
        f"Description=ZooKeeper server %i of lab {blueprint.topology.lab}",
        f"PartOf={name}.target",
        "",
        "[Service]",
        "Type=exec",
        f"Environment={_quote(f'PYTHONPATH={SHIPPED}'.replace('%', '%%'))}",
        f"ExecStart={_quote(sys.executable)} -P -m node"
        f" {_quote(f'{_escape_expansions(str(blueprint.folder))}/n%i/zoo.cfg')}",
        *blueprint.comment("systemd.restart"),
        "Restart=no",
        "NoNewPrivileges=yes",
    ]
    target_lines = [
        *blueprint.comment("systemd.target"),
        "[Unit]",
        f"Description=The quorumlab lab {blueprint.topology.lab}",
        *(f"Wants={unit}" for unit in units),
    ]
    return {
        f"{name}@.service": "\n".join(template) + "\n",
        f"{name}.target": "\n".join(target_lines) + "\n",
        **dict(blueprint.node_files()),
    }


def _escape_expansions(text: str) -> str:
    """Escape text so that systemd expands nothing in it."""
    return text.replace("%", "%%").replace("$", "$$")


def _quote(text: str) -> str:
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'
