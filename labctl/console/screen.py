"""Writes rows to one stream through rich, in the theme's colours."""

import math
from functools import cached_property
from typing import TextIO, cast

from rich.console import Console as RichConsole
from rich.text import Text as RichText

from labctl.console.content import Row
from labctl.console.pipe import Pipe
from labctl.console.spans import SpanStream
from labctl.console.theme import PAGE_THEME, THEME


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

    @property
    def width(self) -> float:
        """The number of cells in a line; a file has no edge."""
        return self.rich.width if self.rich.is_terminal else math.inf

    def write(self, row: Row, end: str = "\n") -> None:
        """Write a row as text with ANSI codes or, to a page, as styled spans."""
        stream = self.pipe.stream if self.pipe else self.rich.file
        is_page = isinstance(stream, SpanStream) and self.rich.is_terminal
        theme = PAGE_THEME if is_page else THEME
        line = RichText.assemble(*((text, theme[role]) for text, role in row))
        if end:
            line.rstrip()
        if is_page:
            for text, style, _ in line.render(self.rich, end):
                cast(SpanStream, stream).write(text, str(style) if style else "")
        else:
            self.rich.print(line, soft_wrap=True, end=end)
