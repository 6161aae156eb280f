"""All terminal output: text for people, JSON for programs."""

import json
import math
import os
import re
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from io import StringIO
from typing import TYPE_CHECKING, Any, Protocol, TextIO, cast

from rich.cells import cell_len
from rich.color import ColorSystem
from rich.console import Console as RichConsole
from rich.console import RenderableType
from rich.style import Style
from rich.text import Text as RichText

from labctl.console.glyphs import STYLES, ascii_only, escape_controls
from labctl.console.line import STORY, Line
from labctl.console.pipe import Pipe
from labctl.console.spans import COLOURS, SpanStream
from labctl.console.streams import can_encode
from labctl.console.typed import yes_or_no
from labctl.console.wrap import fold, fold_addresses
from labctl.errors import LabError
from labctl.i18n.text import CHINESE, ENGLISH, Text, TextFilter, text
from node.wording.line import RELEASES, Release, logger_name

if TYPE_CHECKING:
    from rich.table import Table

_COLUMN_CELLS_MIN = 24
_STACKED_INDENT = 10  # the width of the time column
_EVENT_COLUMN_CELLS = 26  # what happened; the reason follows
_ROW_EVENT_CELLS = 16  # the same in the summary
_ROW_SERVERS_MAX = 4  # the summary's column of names has room for so many
_PROGRESS_CELLS = 44
_MARGIN = " "
_NO_WRAP_WIDTH = 400
_GLYPHS = "●▲◇✕❚→"
_HAN = "中"  # any Chinese character
_LABEL_PATTERN = re.compile(r" *(?:\S{1,12} {2,})?")  # "plan     ", or just the margin


class _Result(Protocol):
    """The part of the `Result` interface that `render` uses."""

    @property
    def code(self) -> int: ...
    def check(self) -> None: ...
    def show(self, console: "Console") -> None: ...
    def document(self, console: "Console") -> Mapping[str, Any]: ...


class Console(TextFilter):
    """Prints texts, narration and JSON documents in one language."""

    is_mute = False  # a command may then skip the work of finding what to print

    def __init__(
        self,
        lang: str,
        level: str = STORY,
        *,
        plain: bool = False,
        bare: bool = False,
        out: TextIO | None = None,
    ) -> None:
        """Create a console that prints in the language `lang`.

        `plain` is for a screen reader or a log: no colour, no columns, one event to a
        line. `bare` uses only glyphs that every terminal has.
        """
        self.page_lang = lang  # of pages and files, which are UTF-8 everywhere
        self.lab = ""  # appended to suggested commands: ` --lab NAME`
        self.level = level
        self.pipe = Pipe(out or sys.stdout)
        self.plain = plain
        self.bare = bare
        self.ascii = bare or not can_encode(_GLYPHS, self.pipe.encoding)
        self.prints_json = False  # then all text is withheld
        self.has_document = False  # whether JSON was printed
        self.suppressed_lines: list[str] = []  # the text that was withheld
        # Gets each line that a change narrates, with its record, before any summary.
        self.on_event: Callable[[Line, Any], None] | None = None
        self._remarks: list[Text] = []
        self.origin_ms = 0.0  # t+0 of the narration
        self.release: Release | None = None  # whose log lines accompany the narration
        self.prefers_summary = False  # no option asked for an amount of detail
        self.flush_rows: Callable[[], None] = lambda: None  # held back for merging
        self.narrate_pending: Callable[[], None] = lambda: None  # before a pdb prompt

    @cached_property
    def out(self) -> RichConsole:
        """The renderer of standard output, which a mute console seldom needs."""
        out = RichConsole(
            file=cast(TextIO, self.pipe),
            highlight=False,
            markup=False,
            emoji=False,
            force_terminal=False if self.plain else None,
        )
        if not out.is_terminal:
            out.width = _NO_WRAP_WIDTH  # a file has no edge
        return out

    @cached_property
    def err(self) -> RichConsole:
        """The renderer of standard error."""
        return RichConsole(stderr=True, highlight=False, markup=False, emoji=False)

    @property
    def lang(self) -> str:
        """The output language; English if the stream cannot encode Chinese."""
        return (
            ENGLISH if self.lacks_chinese and not self.prints_json else self.page_lang
        )

    @property
    def lacks_chinese(self) -> bool:
        """Whether Chinese was requested but the output cannot display it."""
        return self.page_lang == CHINESE and not can_encode(_HAN, self.pipe.encoding)

    @property
    def summarizes(self) -> bool:
        """Whether to show the summary; JSON, `--plain` and `--as` need every event."""
        needs_events = self.prints_json or self.plain or self.release is not None
        return self.prefers_summary and self.level == STORY and not needs_events

    @property
    def shows_progress(self) -> bool:
        """Whether a line can be overwritten; a web page only gets the final output."""
        if isinstance(self.pipe.stream, SpanStream):
            return False
        return self.pipe.isatty() and not self.prints_json and not self.plain

    @property
    def quiet(self) -> bool:
        """The name that `prints_json` was released with."""
        return self.prints_json

    @quiet.setter
    def quiet(self, value: bool) -> None:
        self.prints_json = value

    @property
    def gone(self) -> bool:
        """Whether the reader has closed the output."""
        return self.pipe.broken

    def text(self, message: Text) -> str:
        """Return a localized message, using only glyphs the terminal supports."""
        return self.fit(text(message, self.lang, self.lab))

    def fit(self, content: str) -> str:
        """Escape control characters, and replace unsupported glyphs with ASCII."""
        content = escape_controls(content)
        return ascii_only(content) if self.ascii else content

    def print(self, message: Text, *, wrap: bool = True) -> None:
        """Print one sentence; a command to be copied needs `wrap=False`."""
        if self.hides(message):
            return
        if self.prints_json:
            self.suppressed_lines += self.text(message).splitlines()
        else:
            for content in (_MARGIN + self.text(message)).splitlines():
                for line in self._wrap(content) if wrap else [content]:
                    self._print(colour_line(line))

    def progress(self, message: Text | None) -> None:
        """On a terminal, show a line that the next one overwrites; None erases it."""
        if self.shows_progress:
            content = _MARGIN + self.text(message) if message else ""
            self.pipe.write(f"{content:<{_PROGRESS_CELLS}}\r")
            self.pipe.flush()

    def narrate(self, line: Line, *, tag: str = "", src: str = "") -> None:
        """Print one line of narration, if its level is shown or it is tagged.

        `tag` is the event's number; `src` is the source line that emitted the event.
        """
        if self.prints_json:
            if tag or line.is_shown_at(self.level):
                node = f"{line.who} " if line.who else ""
                self.suppressed_lines += (node + self.text(line.what)).splitlines()
        elif line.bare:
            self.java(line)
        elif tag or line.is_shown_at(self.level):
            self._print_event(line, tag, src)
            for row in line.below:
                self._print(RichText(self.fit(f"{'':16}{row}"), style="dim"))
            self.java(line)

    def narrate_row(self, line: Line, nodes: Sequence[int], lab_size: int) -> None:
        """Print a row of the summary: what these servers of the lab did, and why."""
        elapsed_s = max(0.0, line.at_ms - self.origin_ms) / 1000
        names = " ".join(f"n{sid}" for sid in nodes)
        # The leader seldom shares a row with the others.
        names_cells = len("n1 ") * min(max(lab_size - 1, 2), _ROW_SERVERS_MAX)
        head = f"{_MARGIN}t+{elapsed_s:<5.2f} {names + ' ':<{names_cells}}"
        summary = self.text(line.what)
        cause = self.text(line.why) if line.why else ""
        gap = " " * max(2, _ROW_EVENT_CELLS - cell_len(summary)) if cause else ""
        self._print_columns(head + summary + gap, cause)

    def _print_event(self, line: Line, tag: str, src: str) -> None:
        elapsed_s = max(0.0, line.at_ms - self.origin_ms) / 1000
        summary = self.text(line.what)
        cause = self.text(line.why) if line.why else ""
        if self.plain:
            source = f"[{src}]" if src else ""
            reason = f"({cause})" if cause else ""
            parts = (f"t+{elapsed_s:.2f}", tag, line.who, summary, reason, source)
            self._print(RichText(" ".join(part for part in parts if part)))
            return
        number = f"{tag:<5} " if tag else ""
        head = f"{_MARGIN}t+{elapsed_s:<6.2f} {number}{line.who:<3} "
        gap = " " * max(2, _EVENT_COLUMN_CELLS - cell_len(summary)) if cause else ""
        source = f"  [{src}]" if src else ""
        width = self.out.width if self.out.is_terminal else math.inf
        if cause or cell_len(head + summary + source) <= width:
            self._print_columns(head + summary + gap, cause + source)
        else:  # a long path is never broken
            self._print_columns(head + summary, "")
            self._print(RichText(" " * cell_len(head) + source.strip()))

    def java(self, line: Line) -> None:
        """Print the equivalent Java ZooKeeper log line below a narration line."""
        release = self.release or RELEASES[-1]
        for entry in line.java:
            place = logger_name(release, entry.place)
            if self.plain:
                content = f"n{line.node} logs: {entry.level} [{entry.thread}:{place}]"
                self._print(RichText(self.fit(f"{content} - {entry.message}")))
                continue
            prefix = f"{'':10}{line.who:<3} {self.fit('┊')} {entry.level:<5} "
            indent = " " * (len(prefix) + 2)
            pieces = [self.fit(f"{place} - {entry.message}")]
            if self.out.is_terminal:
                pieces = fold(pieces[0], self.out.width - len(prefix) - 2)
            for piece in (*pieces, *entry.trace.split("\n")[:1]):
                if piece:
                    self._print(RichText(prefix + piece, style="dim"))
                prefix = indent

    def render(self, result: _Result) -> int:
        """Print a command's result as text or as JSON; return its exit code."""
        if self.prints_json:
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
                self._print_json_list(value)
            else:
                self.pipe.write(json.dumps(value))
            before = ", "
        self.pipe.write("}\n" if document else "{}\n")
        self.pipe.flush()

    def _print_json_list(self, items: Iterator[Any]) -> None:
        before = "["
        for item in items:
            self.pipe.write(before + json.dumps(item))
            before = ", "
        self.pipe.write("[]" if before == "[" else "]")

    def raw(self, line: str) -> None:
        """Print a line without margin, wrapping or colour."""
        if self.prints_json:
            self.suppressed_lines += line.splitlines()
        else:
            self.pipe.write(self.fit(line) + "\n")

    def file(self, content: str) -> None:
        """Print a file's content; a pipe gets UTF-8 regardless of the locale."""
        shown_text = ascii_only(content) if self.bare else content
        if self.prints_json:
            self.suppressed_lines += shown_text.splitlines()
        else:
            self.pipe.write_utf8(shown_text.rstrip("\n") + "\n")

    def table(self, *columns: str, **style: Any) -> "Table":
        """Return an empty table; `column.NAME` is the text of each heading."""
        from rich.table import Table  # most commands print no table

        table = Table(box=None, pad_edge=False, padding=(0, 1))
        for column in columns:
            table.add_column(self.text(Text(f"column.{column}")), **style)
        return table

    def show(self, renderable: RenderableType) -> None:
        """Print something that rich can render."""
        if self.prints_json:
            wide = RichConsole(file=StringIO(), width=_NO_WRAP_WIDTH, color_system=None)
            rendered = "".join(segment.text for segment in wide.render(renderable))
            self.suppressed_lines += map(str.rstrip, rendered.splitlines())
        else:
            _render(self.out, renderable)

    def fail(self, error: LabError) -> None:
        """Print an error's message and its suggested remedy."""
        self._print_error(self.fit("✕ "), "bold red", self.text(error.message))
        if error.hint is not None and not self.hides(error.hint):
            self._print_error(self.fit("  → "), "", self.text(error.hint))

    def remark(self, message: Text, *, wrap: bool = True) -> None:
        """Print a sentence to standard error, apart from the result."""
        lang = ENGLISH if self.lacks_chinese else self.page_lang
        content = self.fit(text(message, lang))
        if wrap:
            self._print_error("", "", content)
        else:
            _render(self.err, RichText(content), wrap=False)

    def remark_once(self, message: Text) -> None:
        """Print a remark, unless this console has printed it already."""
        if message not in self._remarks:
            self._remarks.append(message)
            self.remark(message)

    def _print_error(self, prefix: str, style: str, content: str) -> None:
        """Print to standard error, wrapping at word boundaries on a terminal."""
        width = self.err.width - cell_len(prefix)
        needs_wrapping = self.err.is_terminal and cell_len(content) > width
        pieces = fold(content, width) if needs_wrapping else [content]
        for piece in pieces:
            line = RichText.assemble((prefix, style), piece)
            _render(self.err, line, wrap=False)
            prefix = " " * cell_len(prefix)

    @property
    def is_interactive(self) -> bool:
        """Whether a user at a terminal can answer questions."""
        if "JPY_PARENT_PID" in os.environ:
            return False  # a notebook's `!` provides a terminal, but no keyboard
        return sys.stdin.isatty() and self.out.is_terminal and not self.prints_json

    def confirm(self, question: Text) -> bool:
        """Ask a yes-or-no question; without a terminal, the answer is no."""
        if not self.is_interactive:
            return False
        self.out.print(_MARGIN + self.text(question) + " [y/N] ", end="")
        return yes_or_no(sys.stdin.readline()) is True

    def _print_columns(self, left: str, why: str) -> None:
        """Print an event and its reason side by side, with a hanging indent."""
        width = self.out.width - cell_len(left)
        if not self.out.is_terminal or cell_len(why) <= width or not why:
            self._print(colour_line(left + why))
            return
        if width < _COLUMN_CELLS_MIN:
            self._print_stacked(left, why)
            return
        for number, piece in enumerate(fold(why, width)):
            before = left if number == 0 else " " * cell_len(left)
            self._print(colour_line(before + piece))

    def _print_stacked(self, left: str, why: str) -> None:
        """Print the reason below the event, for narrow terminals."""
        indent = " " * _STACKED_INDENT
        width = max(self.out.width - _STACKED_INDENT, _COLUMN_CELLS_MIN)
        first, *rest = fold(left[_STACKED_INDENT:].rstrip(), width)
        self._print(colour_line(left[:_STACKED_INDENT] + first))
        for piece in (*rest, *fold(why, width)):
            self._print(colour_line(indent + piece))

    def _wrap(self, content: str) -> list[str]:
        """Wrap a sentence into lines with a hanging indent."""
        if not self.out.is_terminal or cell_len(content) <= self.out.width:
            return [content]
        match = _LABEL_PATTERN.match(content)
        label = match[0] if match else ""
        body = content[len(label) :]
        # Without the indent, five addresses stay on one line that can be copied.
        if lines := fold_addresses(body, self.out.width - len(_MARGIN)):
            return [label.rstrip(), *(_MARGIN + line for line in lines)]
        lines = fold(body, self.out.width - cell_len(label))
        indent = " " * cell_len(label)
        return [label + lines[0], *(indent + line for line in lines[1:])]

    def _print(self, content: RichText) -> None:
        self.flush_rows()
        _render(self.out, content, wrap=False)


class MuteConsole(Console):
    """A silent console for replayed commands; it confirms every prompt."""

    is_mute = True

    def print(self, message: Text, *, wrap: bool = True) -> None:
        """Discard the message."""

    def narrate(self, line: Line, *, tag: str = "", src: str = "") -> None:
        """Discard the narration line."""

    def narrate_row(self, line: Line, nodes: Sequence[int], lab_size: int) -> None:
        """Discard the row."""

    def show(self, renderable: object) -> None:
        """Discard the renderable."""

    def confirm(self, question: Text) -> bool:
        """Answer yes without prompting."""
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


def colour_line(content: str) -> RichText:
    """Return a line with node states in their colours, and the time dimmed."""
    line = RichText(content)
    for pattern, style in STYLES.items():
        line.highlight_regex(pattern, style)
    line.highlight_regex(r"^ t\+\S+", "dim")
    return line
