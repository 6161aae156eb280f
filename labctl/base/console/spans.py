"""Output as styled spans, for a page that shows a terminal."""

import io
import os
from collections.abc import Iterable
from typing import NamedTuple, TextIO

COLOURS = ("black", "red", "green", "yellow", "blue", "magenta", "cyan", "white")
_ANSI_CODES = {"bold": 1, "dim": 2} | {name: 30 + n for n, name in enumerate(COLOURS)}


class Span(NamedTuple):
    """A piece of text in one style."""

    text: str
    style: str = ""  # names separated by spaces: bold, dim, or one of COLOURS


class SpanStream(io.StringIO):
    """A terminal-like stream that stores styled spans instead of ANSI codes."""

    encoding = "utf-8"

    def __init__(self) -> None:
        super().__init__()
        self._spans: list[Span] = []

    def isatty(self) -> bool:
        """Claim to be a terminal, to get colours and line wrapping."""
        return True

    def write(self, text: str, style: str = "") -> int:
        """Append text in a style."""
        if text:
            self._spans.append(Span(text, style))
        return super().write(text)

    def spans(self, start: int = 0, end: int | None = None) -> list[Span]:
        """Return the output between two positions, merging spans of equal style."""
        end = self.tell() if end is None else end
        merged: list[Span] = []
        position = 0
        for span_text, style in self._spans:
            text = span_text[max(0, start - position) : max(0, end - position)]
            position += len(span_text)
            if merged and merged[-1].style == style:
                text = merged.pop().text + text
            if text:
                merged.append(Span(text, style))
        return merged


def write_spans(stream: TextIO, spans: Iterable[Span]) -> None:
    """Write spans to any stream, with their styles if it can show them."""
    use_colour = stream.isatty() and not os.environ.get("NO_COLOR") and os.name != "nt"
    for text, style in spans:
        if isinstance(stream, SpanStream):
            stream.write(text, style)
        elif use_colour and style:
            codes = ";".join(str(_ANSI_CODES[name]) for name in style.split())
            stream.write(f"\x1b[{codes}m{text}\x1b[0m")
        else:
            stream.write(text)
