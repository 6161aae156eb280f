"""Tells a container's later runs from its first: all get the same variables."""

import os
from collections.abc import MutableMapping
from contextlib import suppress
from pathlib import Path

_MARKER = Path("/logs/booted")  # in the container itself, not on its volume


def renew_lab_variables(
    environment: MutableMapping[str, str], marker: Path = _MARKER
) -> None:
    """After `docker restart`, extend the boot nonce and drop the first run's faults.

    Event ids would repeat otherwise, and healed faults would come back.
    """
    if "QUORUMLAB_BOOT" not in environment:
        return
    if marker.exists():
        environment["QUORUMLAB_BOOT"] += f"-{os.urandom(4).hex()}"
        environment.pop("QUORUMLAB_FAULTS", None)
    with suppress(OSError):  # a pod's files are read-only, and it never restarts
        marker.touch()
