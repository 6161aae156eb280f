"""The roles that a line can have. Callers say what a line is, never how it looks.

    Starting 3 servers in Docker.                        heading

      n2 is the leader.                                  print, note
      connect  127.0.0.1:2181                            field
      ✓ The leader was killed                     1/1    item
      labctl kill leader                                 command

    ✓ quorum: yes                                        result
    ! No voter to spare.                                 warning

    Next  labctl why   see why n3 won                    suggest

There are also `table` and `listing`. A heading, a result and the suggestions each
begin a part of the screen, after a blank line; `gap` begins any other part.
"""

import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import TextIO

from labctl.base.console import layout
from labctl.base.console.content import Content, Row, Styled, plain, resolve, with_role
from labctl.base.console.glyphs import ascii_only, escape_controls
from labctl.base.console.layout import GAP, beside, cells, hang, pad, spaces
from labctl.base.console.pipe import Pipe
from labctl.base.console.roles import Role
from labctl.base.console.screen import Screen
from labctl.base.console.streams import can_encode
from labctl.base.console.theme import ATTENTION, BAD, NOTE, Mark
from labctl.base.i18n.markup import COMMAND, STRONG, Piece
from labctl.base.i18n.text import CHINESE, ENGLISH, Text, text, text_or_literal

INDENT = 2
_LABEL_CELLS = {ENGLISH: 9, CHINESE: 10}
_CODE_CELLS_MIN = 9
_ASIDE_END = 76  # the column at which an item's points end
_GLYPHS = "●▲◇✕❚→"
_HAN = "中"  # any Chinese character


class Printer:
    """Prints content in its role, in one language."""

    def __init__(
        self, lang: str, out: TextIO | None, *, plain: bool, bare: bool
    ) -> None:
        self.page_lang = lang  # of pages and files, which are UTF-8 everywhere
        self.lab = ""  # appended to suggested commands: ` --lab NAME`
        self.pipe = Pipe(out or sys.stdout)
        self.screen = Screen(self.pipe, plain=plain)
        self.plain = plain
        self.bare = bare
        self.ascii = bare or not can_encode(_GLYPHS, self.pipe.encoding)
        self.is_mute = False  # a command may then skip finding out what to print
        self.muted_roles: frozenset[Role] = frozenset()
        self.flush_rows: Callable[[], None] = lambda: None  # those held for merging
        self._indent = INDENT
        self._has_printed = False
        self._owes_gap = False
        self._is_suggesting = False
        self._last_label = ""

    @property
    def lang(self) -> str:
        """The output language; English if the stream cannot encode Chinese."""
        return ENGLISH if self.lacks_chinese else self.page_lang

    @property
    def lacks_chinese(self) -> bool:
        """Whether Chinese was requested but the output cannot display it."""
        return self.page_lang == CHINESE and not can_encode(_HAN, self.pipe.encoding)

    def text(self, message: Text) -> str:
        """Return a localized message, using only glyphs the terminal supports."""
        return self.fit(text(message, self.lang, self.lab))

    def fit(self, content: str) -> str:
        """Escape control characters, and replace unsupported glyphs with ASCII."""
        content = escape_controls(content)
        return ascii_only(content) if self.ascii else content

    def heading(self, content: Content) -> None:
        """Say what is being done; it is bold, or else its **strong** words are."""
        if not self.is_mute:
            self.gap()
            self._paragraph([], _stressed(self._row(content), STRONG))

    def print(self, content: Content) -> None:
        """Print ordinary text."""
        if not self.is_mute:
            self._paragraph(self._margin, self._row(content))

    def print_all(self, lines: Iterable[Content]) -> None:
        """Print many lines of ordinary text at once."""
        margin, width = self._margin, self._width
        self._write(row for it in lines for row in hang(margin, self._row(it), width))

    def note(self, content: Content) -> None:
        """Print text that the reader can skip."""
        self.print(Styled(content, NOTE))

    def command(self, line: str) -> None:
        """Print a command to copy."""
        self.print(Styled(line, COMMAND))

    def field(self, label: str, content: Content) -> None:
        """Print content after the text `label.LABEL`, which is not repeated at once."""
        if not self.is_mute:
            self.flush_rows()
            name = self._row(Styled(Text(f"label.{label}"), NOTE))
            head = pad(name, _LABEL_CELLS[self.lang])
            if label == self._last_label and not self._owes_gap:
                head = spaces(cells(head))
            self._write(hang(self._margin + head, self._row(content), self._width))
            self._last_label = label

    def listed(self, marker: str, content: Content) -> None:
        """Print an entry of a list, after its number or dash."""
        head = self._margin + self._row(f"{marker} ")
        self._write(hang(head, self._row(content), self._width))

    def item(self, mark: Mark, content: Content, aside: Content = "") -> None:
        """Print an entry of a checklist; `aside`, such as points, is on the right."""
        if self.is_mute:
            return
        right = self._row(Styled(aside, mark.role if mark is Mark.BAD else ""))
        end = int(min(self._width, _ASIDE_END))
        room = self._width
        if plain(right) and room != float("inf"):
            room = end - cells(right) - GAP
        body = self._row(Styled(content, mark.text_role))
        rows = hang(self._margin + self._symbol(mark), body, room)
        if plain(right):
            rows[0] = pad(rows[0], end - cells(right)) + right
        self._write(rows)

    def result(self, mark: Mark, content: Content, aside: Content = "") -> None:
        """Say how it went; the text, or its **strong** words, get the mark's colour."""
        if self.is_mute:
            return
        self.gap()
        head = [] if mark is Mark.NONE else self._symbol(mark)
        body = _stressed(self._row(content), mark.role)
        right = spaces(2 * GAP) + self._row(aside)
        if cells(head + body + right) <= self._width:
            body += right
        self._paragraph(head, body)

    def warning(self, content: Content, mark: Mark = Mark.WARNING) -> None:
        """Print text that needs attention; with `Mark.BAD`, it is an alarm."""
        if not self.is_mute:
            role = BAD if mark is Mark.BAD else ATTENTION
            head = spaces(self._indent - INDENT) + self._symbol(mark)
            self._paragraph(head, self._row(Styled(content, role)))

    def suggest(self, *steps: Content, label: str = "next") -> None:
        """Say what to type next: each step is "`command`: purpose", or a sentence."""
        is_muted = label == "next" and not self.shows(Role.NEXT_STEP)
        if self.is_mute or is_muted or not steps:
            return
        if not self._is_suggesting:
            self.gap()
        head = pad(self._row(Styled(Text(f"suggest.{label}"), NOTE)), 0)
        pairs = [_command_and_purpose(self._row(step)) for step in steps]
        column = max(cells(left) if right else 0 for left, right in pairs) + GAP + 1
        for left, right in pairs:
            self._write(beside(head, left, with_role(right, NOTE), column, self._width))
            head = spaces(cells(head))
        self._is_suggesting = True

    def table(
        self,
        rows: Sequence[Mapping[str, Content]],
        *,
        optional: Sequence[str] = (),
        shortened: str = "",
        headings: bool = True,
    ) -> None:
        """Print rows of cells by column; a heading is `column.NAME`, or else the name.

        To fit a terminal, the `optional` columns go in turn, the column `shortened` is
        cut or else joins the one before it, and the last one wraps. The remaining
        columns continue in a second table.
        """
        if self.is_mute or not rows:
            return
        columns = {}
        for name in dict.fromkeys(name for row in rows for name in row):
            title = Styled(text_or_literal(f"column.{name}", name), NOTE)
            column = [self._row(row.get(name, "-")) for row in rows]
            columns[name] = [self._row(title), *column] if headings else column
        width = self._width - self._indent
        lines = layout.table(columns, width, optional, shortened, self.fit("…"))
        self._write(self._margin + line for line in lines)

    def listing(self, lines: Mapping[int, str], marked: Collection[int] = ()) -> None:
        """Print lines of a source file by their numbers; a terminal cuts long ones."""
        digits = len(str(max(lines, default=0)))
        for number, source in lines.items():
            is_marked = number in marked
            arrow = self.fit("→")
            parts: Content = [
                Styled(arrow, BAD) if is_marked else " " * len(arrow),
                Styled(f" {number:>{digits}} │ ", NOTE),
            ]
            head, code = self._margin + self._row(parts), self._row(source)
            if cells(head + code) > self._width:
                room = max(int(self._width) - cells(head), _CODE_CELLS_MIN)
                code = layout.shorten(code, room, self.fit("…"))
            self._write([head + with_role(code, STRONG if is_marked else "")])

    def gap(self) -> None:
        """Leave a blank line, if anything is printed both before and after it."""
        self.flush_rows()
        self._owes_gap = True

    @contextmanager
    def indented(self) -> Iterator[None]:
        """Print under the text of an item."""
        self._indent += INDENT
        try:
            yield
        finally:
            self._indent -= INDENT

    def shows(self, role: Role) -> bool:
        """Return whether lines of this role are printed."""
        return role not in self.muted_roles

    @contextmanager
    def muting(self, *roles: Role) -> Iterator[None]:
        """Leave out the lines of these roles."""
        before = self.muted_roles
        self.muted_roles = before.union(roles)
        try:
            yield
        finally:
            self.muted_roles = before

    @property
    def _width(self) -> float:
        return self.screen.width

    @property
    def _margin(self) -> Row:
        return spaces(self._indent)

    def _row(self, content: Content, lang: str = "") -> Row:
        row = resolve(content, lang or self.lang, self.lab)
        return [Piece(self.fit(piece.text), piece.role) for piece in row]

    def _symbol(self, mark: Mark) -> Row:
        return self._row([Styled(mark.glyph, mark.role), " "])

    def _paragraph(self, head: Row, body: Row) -> None:
        self._write(hang(head, body, self._width))

    def _write(self, rows: Iterable[Row], end: str = "\n") -> None:
        if self.is_mute:
            return
        self.flush_rows()
        if self._owes_gap and self._has_printed and not self.plain:
            self.screen.write([[]])
        self._has_printed = True
        self._owes_gap = self._is_suggesting = False
        self._last_label = ""
        self.screen.write(rows, end)


def _stressed(row: Row, role: str) -> Row:
    """Give a role to the strong words of a row or, if it has none, to all words."""
    if not any(piece.role == STRONG for piece in row):
        return with_role(row, role)
    return [Piece(p.text, role) if p.role == STRONG else p for p in row]


def _command_and_purpose(row: Row) -> tuple[Row, Row]:
    """Split a step at the colon after its command; a sentence has no second part."""
    command, *rest = row
    if command.role == COMMAND and rest and rest[0].text.startswith((":", "：")):
        return [command], [rest[0]._replace(text=rest[0].text[1:].lstrip()), *rest[1:]]
    return row, []
