"""Reads the files that a user names, within limits."""

import os
import stat
from io import BufferedReader, TextIOWrapper
from pathlib import Path
from typing import TextIO

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.decoding import decode_text, unicode_form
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


def read_text(path: Path) -> str:
    """Return a file's text. Our own files are UTF-8."""
    if is_bundled(path):
        return path.read_text(encoding="utf-8")
    return decode_text(path.read_bytes())


def set_input_encoding(stream: TextIO) -> None:
    """Make an unread standard input decode a saved script, and reject invalid bytes.

    No code page is guessed: a script has too few words for that, and it writes data.
    """
    if not isinstance(stream, TextIOWrapper) or stream.isatty():
        return
    if isinstance(stream.buffer, BufferedReader):
        encoding = unicode_form(stream.buffer.peek())
        is_file = stat.S_ISREG(os.fstat(stream.fileno()).st_mode)
        if encoding == "utf-8" and not is_file:  # a pipe has the console's encoding
            encoding = stream.encoding
        stream.reconfigure(encoding=encoding, errors="strict")
