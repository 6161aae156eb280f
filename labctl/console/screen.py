"""Writes rows to one stream through rich, in the theme's colours."""

import math
from functools import cached_property
from typing import TextIO, cast

from rich.color import ColorSystem
from rich.console import Console as RichConsole
from rich.style import Style
from rich.text import Text as RichText

from labctl.console.content import Row
from labctl.console.pipe import Pipe
from labctl.console.spans import COLOURS, SpanStream
from labctl.console.theme import THEME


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
        line = RichText.assemble(*((text, THEME[role]) for text, role in row))
        if end:
            line.rstrip()
        stream = self.pipe.stream if self.pipe else self.rich.file
        if isinstance(stream, SpanStream) and self.rich.is_terminal:
            for segment in line.render(self.rich, end):
                stream.write(segment.text, _style_names(segment.style or Style()))
        else:
            self.rich.print(line, soft_wrap=True, end=end)


def _style_names(style: Style) -> str:
    names = [name for name in ("bold", "dim") if getattr(style, name)]
    if style.color:
        number = style.color.downgrade(ColorSystem.STANDARD).number or 0
        names.append(COLOURS[number % len(COLOURS)])
    return " ".join(names)
