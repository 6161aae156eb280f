"""Reads a user's file only if it is small enough to hold in memory."""

from pathlib import Path

from labctl.errors import USAGE, LabError

_CHUNK_BYTES = 1 << 20


def read_limited(path: Path, limit: int, hint: str, code: int = USAGE) -> bytes:
    """Return a file's content; LabError if it has more than `limit` bytes."""
    if path.stat().st_size <= limit:
        data = bytearray()
        with path.open("rb") as file:
            while len(data) <= limit:  # a pipe has no size
                chunk = file.read(_CHUNK_BYTES)
                if not chunk:
                    return bytes(data)
                data += chunk
    raise LabError.of("file.too-large", code, hint, path=path, limit=limit >> 20)
