"""Reads the small files of a lab's state, which a command looks at many times.

Another command may change them at any moment, so every look reads the file again, and
only the parsing is cached, by the file's content. `pathlib` would take three times as
long to read one.
"""

import os
from pathlib import Path

_READ_FLAGS = os.O_RDONLY | getattr(os, "O_BINARY", 0)  # that flag exists on Windows
_CHUNK_BYTES = 1 << 16


def read_file(folder: Path, name: str, offset: int = 0) -> bytes:
    """Return the content of a file below this folder, from an offset on."""
    descriptor = os.open(f"{folder}/{name}", _READ_FLAGS)
    try:
        if offset:
            os.lseek(descriptor, offset, os.SEEK_SET)
        data = b""
        while chunk := os.read(descriptor, max(len(data), _CHUNK_BYTES)):
            data += chunk
        return data
    finally:
        os.close(descriptor)


def node_files(folder: Path, name: str) -> list[str]:
    """Return the sorted paths `nN/NAME` that exist in a lab's folder."""
    try:
        entries = sorted(os.listdir(folder))  # noqa: PTH208  (pathlib is slower)
    except OSError:
        return []
    paths = (f"{entry}/{name}" for entry in entries if entry.startswith("n"))
    return [path for path in paths if os.access(f"{folder}/{path}", os.F_OK)]
