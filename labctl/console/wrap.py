"""Line wrapping that follows English and Chinese line-breaking rules.

A line may break between any two Chinese characters, except before closing punctuation.
Other text breaks at spaces, but not between a number and its unit.
"""

import re
from collections.abc import Iterator

from rich.cells import cell_len

_CLOSERS = "，。；：、！？）》」』”’…·"
_OPENERS = "（《「『“‘"
_CJK = "\u2e80-\u9fff\uff00-\uffef"
_QUANTITY = r"[\d.]+ (?:ms|s|min|MB|KiB)\b[,.;:)]*"
# Compiled at its first use: that takes milliseconds, and most lines fit.
_PIECE = rf" +|[{_OPENERS}]*(?:{_QUANTITY}|[{_CJK}]|[^ {_CJK}]+)[{_CLOSERS}]*"


def fold(content: str, width: int) -> list[str]:
    """Wrap text to a width; only a single long word may exceed it."""
    lines = []
    line = ""
    for piece in _unbreakable_pieces(content):
        if line.strip() and cell_len(line + piece.rstrip()) > width:
            lines.append(line.rstrip())
            line = ""
        if line or not lines or piece.strip():
            line += piece
    return [*lines, line.rstrip()]


def _unbreakable_pieces(content: str) -> Iterator[str]:
    """Yield the unbreakable pieces; a run of spaces is a piece of its own."""
    offset = 0
    for match in re.finditer(_PIECE, content):
        yield content[offset : match.end()]
        offset = match.end()
    if offset < len(content):
        yield content[offset:]


def fold_addresses(content: str, width: int) -> list[str]:
    """Wrap a connection string between its addresses; [] for any other text."""
    if not re.fullmatch(r"[^ ,]+:\d+(,[^ ,]+:\d+)+", content):
        return []
    lines = [""]
    for address in re.findall("[^,]+,?", content):
        if lines[-1] and cell_len(lines[-1] + address) > width:
            lines.append("")
        lines[-1] += address
    return lines
