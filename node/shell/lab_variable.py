"""QUORUMLAB_LAB makes a server that labctl did not start a member of that lab.

The variable works with any zoo.cfg, also a mounted one. The server then writes its
events to its data directory, and answers the lab on a local socket, because its
AdminServer may be disabled or unpublished. Faults also need QUORUMLAB_TOKEN.
"""

from collections.abc import Mapping
from pathlib import Path

from node.config.config import Config

READ_ONLY_COMMANDS = ("glance", "tap")


def lab_of(variables: Mapping[str, str]) -> str:
    """Return the lab that the variable names; "" for a server that labctl started."""
    return "" if "QUORUMLAB_BOOT" in variables else variables.get("QUORUMLAB_LAB", "")


def with_lab_settings(config: Config, variables: Mapping[str, str]) -> Config:
    """Return the config with the settings that the variable stands for."""
    lab = lab_of(variables)
    if not lab:
        return config
    events = str(Path(config.data_dir, "events.jsonl"))
    settings = {"quorumlab.lab": lab, "quorumlab.events": events}
    return config._replace(extra={**config.extra, **settings})


def socket_address(lab: str, sid: int) -> str:
    """Return the address of a server's socket, in Linux's abstract namespace."""
    return f"\0quorumlab-{lab}-{sid}"
