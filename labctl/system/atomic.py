"""Atomic file writes."""

import os
from pathlib import Path

from node.system.sharing import retry_while_in_use


def write_atomically(path: Path, data: bytes) -> None:
    """Write a file atomically."""
    temporary = path.with_suffix(".new")
    temporary.write_bytes(data)
    retry_while_in_use(lambda: temporary.replace(path))


def load_or_create_secret(path: Path) -> str:
    """Return the secret stored in this file, creating it on first use.

    The file is written atomically: an empty secret would let everybody in.
    """
    if not path.exists():
        write_secret(path, os.urandom(16).hex())
    return path.read_text(encoding="ascii").strip()


def write_secret(path: Path, value: str) -> None:
    """Write a secret to a file that only its owner can read."""
    path.parent.mkdir(parents=True, exist_ok=True)
    temporary = path.with_name(f"{path.name}.{os.getpid()}")
    temporary.touch(0o600)
    temporary.write_text(value, encoding="ascii")
    retry_while_in_use(lambda: temporary.replace(path))
