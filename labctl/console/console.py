"""The one way to the terminal: sentences for people, JSON for programs."""

import json
import math
import re
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from io import StringIO, TextIOBase
from typing import TYPE_CHECKING, Any, TextIO, cast

from rich.cells import cell_len
from rich.color import ColorSystem
from rich.console import Console as RichConsole
from rich.console import RenderableType
from rich.style import Style
from rich.text import Text as RichText

from labctl.console.glyphs import STYLES, ascii_only
from labctl.console.line import STORY, Line
from labctl.console.spans import COLOURS, SpanStream
from labctl.console.streams import shows
from labctl.console.wrap import fold
from labctl.errors import READER_LEFT, LabError
from labctl.i18n.text import CHINESE, ENGLISH, Text, text
from node.wording.line import RELEASES, Release, logger

if TYPE_CHECKING:
    from rich.table import Table

    from labctl.results import Result

_COLUMN_CELLS_MIN = 20
_STACKED_INDENT = 10  # the width of the time column
_WHAT_CELLS = 26  # what happened; the reason follows
_MARGIN = " "
_WIDE = 400
_GLYPHS = "●▲◇✕❚→"
_HAN = "中"
_LABEL = re.compile(r" *(?:\S{1,12} {2,})?")  # "plan     ", or just the margin


class Pipe(TextIOBase):
    """A stream whose reader may leave: the verb then finishes silently."""

    def __init__(self, stream: TextIO) -> None:
        """Write to this stream until it breaks."""
        self.stream = stream
        self.broken = False
        self.lines_written = 0

    @property
    def encoding(self) -> str:  # type: ignore[override]  # read-only here
        """The stream's own."""
        return self.stream.encoding or "ascii"

    def write(self, text: str) -> int:
        """Write, unless nobody reads any more."""
        self.lines_written += text.count("\n")
        if not self.broken:
            with self._forgiving():
                self.stream.write(text)
        return len(text)

    def write_utf8(self, text: str) -> None:
        """Write bytes, if that is possible and this is not a terminal."""
        buffer = getattr(self.stream, "buffer", None)
        if buffer is None or self.isatty():
            self.write(text)
        elif not self.broken:
            with self._forgiving():
                self.stream.flush()
                buffer.write(text.encode("utf-8", "surrogateescape"))
                buffer.flush()

    def flush(self) -> None:
        """Flush, unless nobody reads any more."""
        if not self.broken:
            with self._forgiving():
                self.stream.flush()

    @contextmanager
    def _forgiving(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            if error.errno not in READER_LEFT:
                raise
            self.broken = True

    def isatty(self) -> bool:
        """Whether it is a terminal."""
        return self.stream.isatty()

    def fileno(self) -> int:
        """The stream's own."""
        return self.stream.fileno()


class Console:
    """Shows phrases, story lines and documents in one language."""

    def __init__(
        self,
        lang: str,
        level: str = STORY,
        *,
        plain: bool = False,
        bare: bool = False,
        out: TextIO | None = None,
    ) -> None:
        """Speak this language.

        `plain` is for a screen reader or a log: no colour, no columns, one event to
        a line.  `bare` keeps to glyphs that every terminal has.
        """
        self.page_lang = lang  # of pages and files, which are UTF-8 everywhere
        self.lab = ""  # appended to suggested commands: ` --lab NAME`
        self.level = level
        self.pipe = Pipe(out or sys.stdout)
        self.plain = plain
        self.bare = bare
        self.ascii = bare or not shows(_GLYPHS, self.pipe.encoding)
        self.quiet = False  # a program reads: no sentences
        self.has_document = False  # whether JSON was printed
        self._withheld: list[Text | RenderableType] = []  # while it was quiet
        self.unsaid: frozenset[str] = frozenset()  # phrases that are left out
        self.origin_ms = 0.0  # the story's t+0
        self.release: Release | None = None  # whose log lines accompany the story
        self.out = RichConsole(
            file=cast(TextIO, self.pipe),
            highlight=False,
            markup=False,
            emoji=False,
            force_terminal=False if plain else None,
        )
        if not self.out.is_terminal:
            self.out.width = _WIDE  # a file has no edge
        self.err = RichConsole(stderr=True, highlight=False, markup=False, emoji=False)

    @property
    def lang(self) -> str:
        """The language of what is shown: English where a stream has no Chinese."""
        return ENGLISH if self.lacks_chinese and not self.quiet else self.page_lang

    @property
    def lacks_chinese(self) -> bool:
        """Whether Chinese was asked for, and people could not read it here."""
        return self.page_lang == CHINESE and not shows(_HAN, self.pipe.encoding)

    @property
    def gone(self) -> bool:
        """Whether nobody reads any more."""
        return self.pipe.broken

    def text(self, phrase: Text) -> str:
        """Return the phrase in our language, with glyphs that the terminal has."""
        return self.fit(text(phrase, self.lang, self.lab))

    def fit(self, words: str) -> str:
        """Return the words with glyphs that the terminal has."""
        return ascii_only(words) if self.ascii else words

    def print(self, phrase: Text) -> None:
        """Print one sentence."""
        if phrase.key in self.unsaid:
            return
        if self.quiet:
            self._withheld.append(phrase)
        else:
            for words in (_MARGIN + self.text(phrase)).splitlines():
                for line in self._folded(words):
                    self._print(coloured(line))

    def narrate(self, line: Line, *, tag: str = "", src: str = "") -> None:
        """Print one line of the story, if it is of our level, or tagged.

        The tag is the event's number; `src` the line of our source that saw it.
        """
        if self.quiet:
            if tag or line.shows(self.level):
                node = f"n{line.node} " if line.node else ""
                self._withheld.append(node + self.text(line.what))
        elif line.bare:
            self.java(line)
        elif tag or line.shows(self.level):
            self._event(line, tag, src)
            for row in line.below:
                self._print(RichText(self.fit(f"{'':16}{row}"), style="dim"))
            self.java(line)

    def _event(self, line: Line, tag: str, src: str) -> None:
        since = max(0.0, line.at_ms - self.origin_ms) / 1000
        who = f"n{line.node}" if line.node else ""
        what = self.text(line.what)
        why = self.text(line.why) if line.why else ""
        if self.plain:
            seen = f"[{src}]" if src else ""
            reason = f"({why})" if why else ""
            parts = (f"t+{since:.2f}", tag, who, what, reason, seen)
            self._print(RichText(" ".join(part for part in parts if part)))
            return
        number = f"{tag:<6}" if tag else ""
        head = f"{_MARGIN}t+{since:<6.2f} {number}{who:<4}"
        gap = " " * max(2, _WHAT_CELLS - cell_len(what)) if why else ""
        seen = f"  [{src}]" if src else ""
        room = self.out.width if self.out.is_terminal else math.inf
        if why or cell_len(head + what + seen) <= room:
            self._columns(head + what + gap, why + seen)
        else:  # a long path is never broken
            self._columns(head + what, "")
            self._print(RichText(" " * cell_len(head) + seen.strip()))

    def java(self, line: Line) -> None:
        """Print below a line what ZooKeeper would have logged."""
        release = self.release or RELEASES[-1]
        for entry in line.java:
            place = logger(release, entry.place)
            if self.plain:
                words = f"n{line.node} logs: {entry.level} [{entry.thread}:{place}]"
                self._print(RichText(self.fit(f"{words} - {entry.message}")))
                continue
            lead = f"{'':10}{f'n{line.node}':<4}{self.fit('┊')} {entry.level:<5} "
            hang = " " * (len(lead) + 2)
            pieces = [self.fit(f"{place} - {entry.message}")]
            if self.out.is_terminal:
                pieces = fold(pieces[0], self.out.width - len(lead) - 2)
            for piece in (*pieces, *entry.trace.split("\n")[:1]):
                if piece:
                    self._print(RichText(lead + piece, style="dim"))
                lead = hang

    def render(self, result: "Result") -> int:
        """Print a command's result as text or as JSON; return its exit code."""
        if self.quiet:
            self.document({"v": 1, **result.document(self)})
        else:
            result.show(self)
        result.check()
        return result.code

    def document(self, document: Mapping[str, Any]) -> None:
        """Print one JSON document; an iterator in it becomes a list, item by item."""
        self.has_document = True
        before = "{"
        for key, value in document.items():
            self.pipe.write(f"{before}{json.dumps(key)}: ")
            if isinstance(value, Iterator):
                self._list(value)
            else:
                self.pipe.write(json.dumps(value))
            before = ", "
        self.pipe.write("}\n" if document else "{}\n")
        self.pipe.flush()

    def withheld_lines(self) -> list[str]:
        """Return the text that was not printed because a program reads the output."""
        plain = RichConsole(file=StringIO(), width=_WIDE, color_system=None)
        lines = []
        for item in self._withheld:
            if isinstance(item, Text):
                lines += self.text(item).splitlines()
            elif isinstance(item, str):
                lines += item.splitlines()
            else:
                rendered = "".join(segment.text for segment in plain.render(item))
                lines += map(str.rstrip, rendered.splitlines())
        return lines

    def _list(self, items: Iterator[Any]) -> None:
        before = "["
        for item in items:
            self.pipe.write(before + json.dumps(item))
            before = ", "
        self.pipe.write("[]" if before == "[" else "]")

    def raw(self, line: str) -> None:
        """Print a line as it is."""
        if self.quiet:
            self._withheld.append(line)
        else:
            self.pipe.write(self.fit(line) + "\n")

    def file(self, words: str) -> None:
        """Print what would be a file elsewhere: as UTF-8, whatever a terminal has."""
        shown = ascii_only(words) if self.bare else words
        if self.quiet:
            self._withheld.append(shown)
        else:
            self.pipe.write_utf8(shown.rstrip("\n") + "\n")

    def table(self, *columns: str, **style: Any) -> "Table":
        """Return an empty table; `column.NAME` is the phrase of each heading."""
        from rich.table import Table  # most verbs print none

        table = Table(box=None, pad_edge=False, padding=(0, 1))
        for column in columns:
            table.add_column(self.text(Text(f"column.{column}")), **style)
        return table

    def show(self, renderable: RenderableType) -> None:
        """Print something that rich can render."""
        if self.quiet:
            self._withheld.append(renderable)
        else:
            _render(self.out, renderable)

    def fail(self, error: LabError) -> None:
        """Print what went wrong, and what to do about it."""
        self._blame(self.fit("✕ "), "bold red", self.text(error.message))
        if error.hint is not None:
            self._blame(self.fit("  → "), "", self.text(error.hint))

    def remark(self, phrase: Text) -> None:
        """Print a sentence to standard error, outside the answer."""
        lang = ENGLISH if self.lacks_chinese else self.page_lang
        self._blame("", "", self.fit(text(phrase, lang)))

    def _blame(self, lead: str, style: str, words: str) -> None:
        """Print to the error stream; on a terminal no word is broken."""
        room = self.err.width - cell_len(lead)
        folds = self.err.is_terminal and cell_len(words) > room
        pieces = fold(words, room) if folds else [words]
        for piece in pieces:
            line = RichText.assemble((lead, style), piece)
            _render(self.err, line, wrap=False)
            lead = " " * cell_len(lead)

    @property
    def person(self) -> bool:
        """Whether somebody is there to answer a question."""
        return sys.stdin.isatty() and self.out.is_terminal and not self.quiet

    def asks(self, question: Text) -> bool:
        """Ask a person; nobody there means no."""
        if not self.person:
            return False
        self.out.print(_MARGIN + self.text(question) + " [y/N] ", end="")
        return sys.stdin.readline().strip().lower() in ("y", "yes", "是")

    def _columns(self, left: str, why: str) -> None:
        """Print what happened and then the reason with a hanging indent."""
        room = self.out.width - cell_len(left)
        if not self.out.is_terminal or cell_len(why) <= room or not why:
            self._print(coloured(left + why))
            return
        if room < _COLUMN_CELLS_MIN:
            self._stacked(left, why)
            return
        for number, piece in enumerate(fold(why, room)):
            before = left if number == 0 else " " * cell_len(left)
            self._print(coloured(before + piece))

    def _stacked(self, left: str, why: str) -> None:
        """Print the reason below what happened, where there is no room beside it."""
        indent = " " * _STACKED_INDENT
        room = max(self.out.width - _STACKED_INDENT, _COLUMN_CELLS_MIN)
        first, *rest = fold(left[_STACKED_INDENT:].rstrip(), room)
        self._print(coloured(left[:_STACKED_INDENT] + first))
        for piece in (*rest, *fold(why, room)):
            self._print(coloured(indent + piece))

    def _folded(self, words: str) -> list[str]:
        """Return a sentence's lines; the later ones hang below its beginning."""
        if not self.out.is_terminal or cell_len(words) <= self.out.width:
            return [words]
        match = _LABEL.match(words)
        label = match[0] if match else ""
        lines = fold(words[len(label) :], self.out.width - cell_len(label))
        hang = " " * cell_len(label)
        return [label + lines[0], *(hang + line for line in lines[1:])]

    def _print(self, words: RichText) -> None:
        _render(self.out, words, wrap=False)


class MuteConsole(Console):
    """The console of a replayed command, whose questions were answered before."""

    def print(self, phrase: Text) -> None:
        """Print nothing."""

    def narrate(self, line: Line, *, tag: str = "", src: str = "") -> None:
        """Print nothing."""

    def show(self, renderable: object) -> None:
        """Print nothing."""

    def asks(self, question: Text) -> bool:
        """Return yes."""
        return True


def _render(target: RichConsole, content: RenderableType, *, wrap: bool = True) -> None:
    """Print as text with ANSI codes or, to a `SpanStream`, as styled spans."""
    stream = getattr(target.file, "stream", target.file)  # behind a Pipe
    if not isinstance(stream, SpanStream) or not target.is_terminal:
        target.print(content, soft_wrap=not wrap)
        return
    options = target.options
    if not wrap:
        options = options.update(no_wrap=True, overflow="ignore")
    for segment in target.render(content, options):
        stream.write(segment.text, _style_names(segment.style or Style()))


def _style_names(style: Style) -> str:
    names = [name for name in ("bold", "dim") if getattr(style, name)]
    if style.color:
        number = style.color.downgrade(ColorSystem.STANDARD).number or 0
        names.append(COLOURS[number % len(COLOURS)])
    return " ".join(names)


def coloured(words: str) -> RichText:
    """Return the words with states in their colours, and the time dimmed."""
    line = RichText(words)
    for pattern, style in STYLES.items():
        line.highlight_regex(pattern, style)
    line.highlight_regex(r"^ t\+\S+", "dim")
    return line
