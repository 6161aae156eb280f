"""All terminal output for people; `json_console.py` has that for programs."""

import os
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property
from typing import Any, Protocol, TextIO

from rich.console import Console as RichConsole

from labctl.base.console.content import Content, Row, Styled, plain, resolve, with_role
from labctl.base.console.glyphs import ascii_only
from labctl.base.console.layout import beside, cells, hang, pad, spaces
from labctl.base.console.line import BRIEF, STORY, Line
from labctl.base.console.printer import INDENT, Printer
from labctl.base.console.screen import Screen
from labctl.base.console.spans import SpanStream
from labctl.base.console.theme import NOTE, Mark
from labctl.base.console.typed import yes_or_no
from labctl.base.console.wrap import wrap
from labctl.base.errors import LabError
from labctl.base.i18n.markup import STRONG
from labctl.base.i18n.text import ENGLISH, Text
from node.wording.line import RELEASES, Release, logger_name

_TIME_CELLS = 8
_EVENT_CELLS = 26  # what happened; the reason follows
_ROW_EVENT_CELLS = 16  # the same in the summary
_ROW_SERVERS_MAX = 4  # the summary's column of names has room for so many
_DETAIL_INDENT = 16
_PROGRESS_CELLS = 48
_ENTRY_CELLS = 6  # left for the answer on a prompt's line


class Renderable(Protocol):
    """The part of the `Result` interface that `render` uses."""

    @property
    def code(self) -> int:
        """The exit code."""

    def check(self) -> None:
        """Raise LabError if the result is incomplete."""

    def show(self, console: "Console") -> None:
        """Print the result as text."""

    def document(self, console: "Console") -> Mapping[str, Any]:
        """Return the result's JSON fields."""


class Console(Printer):
    """Prints narration, errors and prompts, besides the `Printer`'s roles."""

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
        super().__init__(lang, out, plain=plain, bare=bare)
        self.level = level
        # Gets each line that a change narrates, with its record, before any summary.
        self.on_event: Callable[[Line, Any], None] | None = None
        self.offers: list[Text] = []  # see `offer`
        self.has_printed_data = False  # lines that a program may be reading
        self._has_progress = False  # the cursor stands on a line of progress
        self._remarks: list[Text] = []
        self.origin_ms = 0.0  # t+0 of the narration
        self._names_cells = 0  # of the rows; see `fit_rows`
        self.release: Release | None = None  # whose log lines accompany the narration
        self.prefers_summary = False  # no option asked for an amount of detail
        self.narrate_pending: Callable[[], None] = lambda: None  # before a pdb prompt

    @property
    def out(self) -> RichConsole:
        """The renderer of standard output, which knows the terminal's size."""
        return self.screen.rich

    @cached_property
    def _errors(self) -> Screen:
        return Screen(None)

    @property
    def shows_text(self) -> bool:
        """Whether the text is printed, rather than dropped or collected for JSON."""
        return not self.is_mute

    @property
    def summarizes(self) -> bool:
        """Whether to show the summary; JSON, `--plain` and `--as` need every event."""
        needs_events = not self.shows_text or self.plain or self.release is not None
        return self.prefers_summary and self.level == STORY and not needs_events

    @property
    def is_verbose(self) -> bool:
        """Whether `-v` or `--detail` asks for more than the usual screen."""
        return self.level not in (BRIEF, STORY)

    @property
    def shows_progress(self) -> bool:
        """Whether a line can be overwritten; a web page only gets the final output."""
        if isinstance(self.pipe.stream, SpanStream):
            return False
        return self.pipe.isatty() and self.shows_text and not self.plain

    @property
    def gone(self) -> bool:
        """Whether the reader has closed the output."""
        return self.pipe.broken

    def progress(self, message: Text | None) -> None:
        """On a terminal, show a line that the next one overwrites; None erases it."""
        if self.shows_progress:
            content = " " * INDENT + self.text(message) if message else ""
            self.pipe.write(f"{content:<{_PROGRESS_CELLS}}\r")
            self.pipe.flush()
            self._has_progress = message is not None

    def end_progress(self) -> None:
        """Erase the line of progress, if there is one."""
        if self._has_progress:
            self.progress(None)

    def _write(self, rows: Iterable[Row], end: str = "\n") -> None:
        self.end_progress()
        super()._write(rows, end)

    def narrate(self, line: Line, *, tag: str = "", src: str = "") -> None:
        """Print one line of narration, if its level is shown or it is tagged.

        `tag` is the event's number; `src` is the source line that emitted the event.
        """
        if self.is_mute:
            return
        if line.bare:
            self.java(line)
        elif tag or line.is_shown_at(self.level):
            self._print_event(line, tag, src)
            for row in line.below:
                self._write([spaces(_DETAIL_INDENT) + self._row(Styled(row, NOTE))])
            self.java(line)

    def fit_rows(self, lab_size: int, clients: Iterable[str] = ()) -> None:
        """Make the rows' column of names wide enough for a lab, and these clients."""
        # The leader seldom shares a row with the others.
        servers = len("n1 ") * min(max(lab_size - 1, 2), _ROW_SERVERS_MAX) + 1
        widths = (len(_client_label(name, "n1")) + 2 for name in clients)
        self._names_cells = max(self._names_cells, servers, *widths)

    def narrate_row(self, line: Line, nodes: Sequence[int], lab_size: int) -> None:
        """Print a row of the summary: what these servers of the lab did, and why."""
        self.fit_rows(lab_size)
        self._print_row(line, " ".join(f"n{sid}" for sid in nodes))

    def narrate_client(self, line: Line) -> None:
        """Print a row of a client's story: who, on which server, and what."""
        self._print_row(line, _client_label(line.client, line.who))

    def _print_row(self, line: Line, names: str) -> None:
        if self.is_mute:
            return
        head = self._time_column(line) + pad(self._row(names), self._names_cells, gap=1)
        what, why = self._row(line.what), self._row(line.why or "")
        self._write(beside(head, what, why, _ROW_EVENT_CELLS, self._width))

    def _elapsed(self, line: Line) -> str:
        return f"t+{max(0.0, line.at_ms - self.origin_ms) / 1000:.2f}"

    def _time_column(self, line: Line) -> Row:
        time = self._row(Styled(self._elapsed(line), NOTE))
        return spaces(INDENT) + pad(time, _TIME_CELLS, gap=1)

    def _print_event(self, line: Line, tag: str, src: str) -> None:
        what, why = self._row(line.what), self._row(line.why or "")
        source = f"[{src}]" if src else ""
        if self.plain:
            reason = f"({plain(why)})" if line.why else ""
            parts = (self._elapsed(line), tag, line.who, plain(what), reason, source)
            self._write([self._row(" ".join(part for part in parts if part))])
            return
        number = Styled(f"{tag:<5} " if tag else "", NOTE)
        head = self._time_column(line) + self._row([number, f"{line.who:<3} "])
        if source:
            last = why if line.why else what
            last += self._row(Styled(f"  {source}", NOTE))
        self._write(beside(head, what, why, _EVENT_CELLS, self._width))

    def java(self, line: Line) -> None:
        """Print the equivalent Java ZooKeeper log line below a narration line."""
        release = self.release or RELEASES[-1]
        for entry in line.java:
            place = logger_name(release, entry.place)
            if self.plain:
                content = f"n{line.node} logs: {entry.level} [{entry.thread}:{place}]"
                self._write([self._row(f"{content} - {entry.message}")])
                continue
            head = spaces(INDENT + _TIME_CELLS)
            head += self._row(f"{line.who:<3} ┊ {entry.level:<5} ")
            indent = spaces(cells(head) + INDENT)
            message = self._row(f"{place} - {entry.message}")
            first, *rest = wrap(message, self._width - cells(indent))
            if entry.trace:
                rest.append(self._row(entry.trace.split("\n")[0]))
            rows = [head + first, *(indent + row for row in rest)]
            self._write(with_role(row, NOTE) for row in rows)

    def render(self, result: Renderable) -> int:
        """Print a command's result, and return its exit code."""
        self._show(result)
        result.check()
        return result.code

    def _show(self, result: Renderable) -> None:
        result.show(self)

    def offer(self, step: Text) -> None:
        """Propose what to type after this command; `commands/next_step.py` decides."""
        self.offers.append(step)

    def raw(self, line: str) -> None:
        """Print a line without margin, wrapping or colour."""
        self.has_printed_data = True
        self.pipe.write(self.fit(line) + "\n")

    def file(self, content: Content) -> None:
        """Print a file's content; a pipe gets UTF-8 regardless of the locale."""
        self.has_printed_data = True
        if self.out.is_terminal and not isinstance(content, str):
            self.screen.write([self._row(content)], end="")
            return
        text = plain(resolve(content, self.lang, self.lab)).rstrip("\n")
        self.pipe.write_utf8((ascii_only(text) if self.bare else text) + "\n")

    def explain_error(self, content: Content) -> None:
        """Print a detail of the error that the command is about to end with."""
        self.print(content)

    def fail(self, error: LabError) -> None:
        """Print an error's message and its suggested remedy."""
        self.flush_rows()
        self._print_error(self._symbol(Mark.BAD), Styled(error.message, STRONG))
        if error.hint is not None:
            self._print_error(self._row(Styled("  → ", NOTE)), error.hint)

    def remark(self, content: Content) -> None:
        """Print a sentence to standard error, apart from the result."""
        self._print_error([], content)

    def remark_on_wait(self, message: Text) -> None:
        """Say what a long wait is for, unless a line of progress is saying that."""
        if not self._has_progress:
            self.remark(message)

    def remark_once(self, message: Text) -> None:
        """Print a remark, unless this console has printed it already."""
        if message not in self._remarks:
            self._remarks.append(message)
            self.remark(message)

    def _print_error(self, head: Row, content: Content) -> None:
        self.end_progress()
        body = self._row(content, ENGLISH if self.lacks_chinese else self.page_lang)
        for row in hang(head, body, self._errors.width):
            self._errors.write([row])

    @property
    def is_interactive(self) -> bool:
        """Whether a user at a terminal can answer questions."""
        if "JPY_PARENT_PID" in os.environ:
            return False  # a notebook's `!` provides a terminal, but no keyboard
        return sys.stdin.isatty() and self.out.is_terminal and self.shows_text

    def confirm(self, question: Text) -> bool:
        """Ask a yes-or-no question; without a terminal, the answer is no.

        A mute console repeats commands that were confirmed before, so it says yes.
        """
        if self.is_mute:
            return True
        if not self.is_interactive:
            return False
        self.prompt([question, " [y/N]"])
        return yes_or_no(sys.stdin.readline()) is True

    def prompt(self, question: Content) -> None:
        """Print a question, and leave the cursor behind it."""
        self.gap()
        *rows, last = wrap(self._row(Styled(question, STRONG)), self._width - 1)
        self._write(rows)
        self._write([last + spaces(1)], end="")

    def read_entry(self, how: Content = "") -> str:
        """Return a typed line, after saying `how` to answer; Ctrl-D is like Ctrl-C."""
        if how:
            body = self._row([Styled(how, NOTE), " ›"])
            *rows, last = hang(self._margin, body, self._width - _ENTRY_CELLS)
            self._write(rows)
            self._write([last + spaces(1)], end="")
        if not (line := sys.stdin.readline()):
            raise KeyboardInterrupt
        return line.strip()


def _client_label(client: str, server: str) -> str:
    """Return `A@n1`; a bare number would read as a server's."""
    name = f"client:{client}" if client.isdecimal() else client
    return "@".join(filter(None, (name, server)))
