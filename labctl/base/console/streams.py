r"""Handles streams that cannot encode all characters: Windows code pages, LC_ALL=C.

Writes never fail with an encoding error, and no text is lost: unencodable characters
are written as JSON escapes (`\u4e2d`), which can be decoded again.
"""

import codecs
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from io import StringIO, TextIOWrapper
from typing import TextIO

_ERROR_HANDLER = "labctl.escaped"
_PLAIN_LOCALES = ("C", "POSIX")


def configure_stream(stream: TextIO) -> None:
    """Choose the stream's encoding, and escape characters that it lacks.

    Python writes UTF-8 even under LC_ALL=C. A terminal can display that, but a program
    on a pipe, such as `less`, obeys LC_ALL, so pipes get ASCII.
    """
    if isinstance(stream, TextIOWrapper):
        is_plain = os.environ.get("LC_ALL") in _PLAIN_LOCALES and not stream.isatty()
        codecs.register_error(_ERROR_HANDLER, _escape_handler)
        encoding = "ascii" if is_plain else stream.encoding
        stream.reconfigure(encoding=encoding, errors=_ERROR_HANDLER)


@contextmanager
def redirected(stdin: str | TextIO, out: TextIO, err: TextIO) -> Iterator[None]:
    """Replace the standard streams temporarily."""
    original_stdin = sys.stdin
    sys.stdin = StringIO(stdin) if isinstance(stdin, str) else stdin
    try:
        with redirect_stdout(out), redirect_stderr(err):
            yield
    finally:
        sys.stdin = original_stdin


def can_encode(text: str, encoding: str) -> bool:
    """Return whether a stream of this encoding has all of these characters."""
    try:
        text.encode(encoding)
    except (UnicodeEncodeError, LookupError):
        return False
    return True


def _escape_handler(error: UnicodeError) -> tuple[str, int]:
    """Codec error handler: return escapes for the unencodable characters."""
    if not isinstance(error, UnicodeEncodeError):
        raise error
    missing = error.object[error.start : error.end]
    return "".join(map(_escape, missing)), error.end


def _escape(character: str) -> str:
    """Return a glyph's ASCII form, or else its JSON escape."""
    from labctl.base.console.glyphs import ascii_only  # most streams never need it

    if (replacement := ascii_only(character)) != character:
        return replacement
    units = character.encode("utf-16-be", "surrogatepass")
    return "".join(f"\\u{units[i : i + 2].hex()}" for i in range(0, len(units), 2))
