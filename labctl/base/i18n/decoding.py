"""Decodes the files that people save: rosters, exercises, lab files, code and logs."""

import codecs
import json
from collections.abc import Sequence

_UNICODE = ("ascii", "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be")
# What Excel and Notepad save, by the language of Windows.
_WINDOWS = (
    "gb18030 big5 cp932 cp949 cp874"
    " cp1250 cp1251 cp1252 cp1253 cp1254 cp1255 cp1256 cp1257 cp1258"
).split()
# For English text with a few Chinese words, which would pass for a Western code page.
CHINESE_ONLY = ("gb18030",)


def encoding_of(
    data: bytes, code_pages: Sequence[str] = _WINDOWS, default: str = "utf-8"
) -> str:
    """Return the form of Unicode or the code page that fits best, or else `default`."""
    import chardet  # slow to import, and most commands read only our own files

    guess = chardet.detect(
        data,
        max_bytes=len(data) + 1,
        include_encodings=(*_UNICODE, *code_pages),
        no_match_encoding=None,
        compat_names=False,
    )
    return guess["encoding"] or default


def decode_text(data: bytes) -> str:
    """Return a file's text, without a byte order mark and with LF line endings."""
    return _text(data, encoding_of(data))


def unicode_form(start: bytes) -> str:
    """Return the form of Unicode that a text's first bytes show; by default, UTF-8."""
    return json.detect_encoding(start)  # YAML has the same rule as JSON


def decode_unicode(data: bytes, *, is_whole: bool) -> str:
    """Like `decode_text`, but guess nothing: UnicodeDecodeError for a code page."""
    decoder = codecs.getincrementaldecoder(unicode_form(data))()
    return _with_lf(decoder.decode(data, final=is_whole))


def decode_code(data: bytes) -> str:
    """Decode a student's program, of which only a few comments are not ASCII."""
    return _text(data, encoding_of(data, CHINESE_ONLY, "cp1252"))


def _text(data: bytes, encoding: str) -> str:
    return _with_lf(data.decode(encoding, "replace"))


def _with_lf(text: str) -> str:
    return text.replace("\r\n", "\n").replace("\r", "\n")
