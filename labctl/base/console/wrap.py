"""Line wrapping that follows English and Chinese line-breaking rules.

A line may break between any two Chinese characters, except before closing punctuation.
Other text breaks at spaces, but not between a number and its unit, nor in a command.
"""

import re
from collections.abc import Iterator
from itertools import accumulate

from labctl.base.console.content import Row, plain
from labctl.base.i18n.markup import COMMAND, Piece

_CLOSERS = "，。；：、！？）》」』”’…·"
_OPENERS = "（《「『“‘"
_CJK = "\u2e80-\u9fff\uff00-\uffef"
_QUANTITY = r"[\d.]+ (?:ms|s|min|MB|KiB)\b[,.;:)]*"
# Compiled at its first use: that takes milliseconds, and most lines fit.
_WORD = rf"[{_OPENERS}]*(?:{_QUANTITY}|[{_CJK}]|[^ {_CJK}]+)[{_CLOSERS}]*"


def cell_len(text: str) -> int:
    """Return the width of a text on the screen."""
    if text.isascii():
        return len(text)
    from rich import cells  # `labctl --help` does without rich

    return cells.cell_len(text)


def fold(content: str, width: float) -> list[str]:
    """Wrap a string to a width; only a single long word may exceed it."""
    return [plain(row) for row in wrap([Piece(content)], width)]


def wrap(row: Row, width: float) -> list[Row]:
    """Wrap a row, and end a line at each line feed; see `fold`."""
    text = plain(row)
    if "\n" not in text and cell_len(text) <= width:
        return [row]
    commands = [range(s + 1, e) for s, e, role in _extents(row) if role == COMMAND]
    rows = []
    for line in re.finditer(r"^.*$", text, re.MULTILINE):
        start = end = line.start()
        for word_end in _word_ends(line, commands):
            if end > start and cell_len(text[start:word_end]) > width:
                rows.append(_slice(row, start, end))
                start = word_end - len(text[end:word_end].lstrip(" "))
            end = word_end
        rows.append(_slice(row, start, end))
    return rows


def _word_ends(line: re.Match[str], commands: list[range]) -> Iterator[int]:
    """Yield the offsets at which a line may break."""
    for word in re.compile(_WORD).finditer(line.string, *line.span()):
        if not any(word.end() in command for command in commands):
            yield word.end()


def _extents(row: Row) -> Iterator[tuple[int, int, str]]:
    """Yield the start, the end and the role of each piece."""
    ends = accumulate(len(piece.text) for piece in row)
    for piece, end in zip(row, ends, strict=True):
        yield end - len(piece.text), end, piece.role


def _slice(row: Row, start: int, end: int) -> Row:
    text = plain(row)
    return [
        Piece(text[max(first, start) : min(last, end)], role)
        for first, last, role in _extents(row)
        if first < end and last > start
    ]
