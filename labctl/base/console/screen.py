"""Writes rows to one stream through rich, in the theme's colours."""

import math
from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import TextIO, cast

from rich.console import Console as RichConsole
from rich.segment import Segment, Segments
from rich.text import Text as RichText

from labctl.base.console.content import Row, plain
from labctl.base.console.pipe import Pipe
from labctl.base.console.spans import SpanStream
from labctl.base.console.theme import PAGE_THEME, THEME


class Screen:
    """A terminal, a pipe or a web page."""

    def __init__(self, pipe: Pipe | None, *, plain: bool = False) -> None:
        """Write to a pipe or, without one, to standard error."""
        self.pipe = pipe
        self.plain = plain

    @cached_property
    def rich(self) -> RichConsole:
        """The renderer, which a mute console never needs."""
        return RichConsole(
            file=cast(TextIO, self.pipe),
            stderr=self.pipe is None,
            force_terminal=False if self.plain else None,
        )

    @cached_property
    def _is_terminal(self) -> bool:
        return self.rich.is_terminal

    @property
    def width(self) -> float:
        """The number of cells in a line; a file has no edge."""
        return self.rich.width if self._is_terminal else math.inf

    def write(self, rows: Iterable[Row], end: str = "\n") -> None:
        """Write rows as text with ANSI codes or, to a page, as styled spans."""
        stream = self.pipe.stream if self.pipe else self.rich.file
        if isinstance(stream, SpanStream) and self._is_terminal:
            for row in rows:
                line = _styled(row, PAGE_THEME, end)
                for text, style, _ in line.render(self.rich, end):
                    stream.write(text, str(style) if style else "")
        else:
            segments = [part for row in rows for part in self._segments(row, end)]
            self.rich.print(Segments(segments), crop=False)

    def _segments(self, row: Row, end: str) -> Iterable[Segment]:
        """Style a row that is laid out already; rich would take long to do so again."""
        text = plain(row)
        if not self._is_terminal and text.isprintable():
            return [Segment((text.rstrip() if end else text) + end)]
        line = _styled(row, THEME, end)
        line.expand_tabs(self.rich.tab_size)
        return line.render(self.rich, end)


def _styled(row: Row, theme: Mapping[str, str], end: str) -> RichText:
    line = RichText.assemble(*((text, theme[role]) for text, role in row))
    if end:
        line.rstrip()
    return line
