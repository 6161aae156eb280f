"""Reads the files that a user names, within limits."""

from pathlib import Path

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.decoding import decode_text
from labctl.base.shipped import is_bundled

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


def read_text(path: Path, limit: int = -1) -> str:
    """Return a file's text, or its beginning. Our own files are UTF-8."""
    if is_bundled(path):
        return path.read_text(encoding="utf-8")
    with path.open("rb") as file:
        return decode_text(file.read(limit))
