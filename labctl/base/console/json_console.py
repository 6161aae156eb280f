"""The console of `--json`: it prints JSON documents, and collects all other text."""

import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from labctl.base.console.console import Console, Renderable
from labctl.base.console.content import Content, Row, plain, resolve
from labctl.base.console.glyphs import ascii_only
from labctl.base.console.layout import spaces
from labctl.base.console.line import Line
from labctl.base.console.printer import INDENT
from labctl.base.console.theme import Mark


class JsonConsole(Console):
    """Collects text as lines without wrapping, margin or symbols."""

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.lines: list[str] = []  # the `output` of a command without a document
        self.has_document = False

    @property
    def lang(self) -> str:
        """The requested language; JSON escapes what the stream cannot encode."""
        return self.page_lang

    @property
    def shows_text(self) -> bool:
        """No person reads the text."""
        return False

    def document(self, document: Mapping[str, Any]) -> None:
        """Print one JSON document; an iterator in it becomes a list, item by item."""
        self.has_document = True
        before = "{"
        for key, value in document.items():
            self.pipe.write(f"{before}{json.dumps(key)}: ")
            if isinstance(value, Iterator):
                self._print_list(value)
            else:
                self.pipe.write(json.dumps(value))
            before = ", "
        self.pipe.write("}\n" if document else "{}\n")
        self.pipe.flush()

    def _print_list(self, items: Iterator[Any]) -> None:
        before = "["
        for item in items:
            self.pipe.write(before + json.dumps(item))
            before = ", "
        self.pipe.write("[]" if before == "[" else "]")

    def narrate(self, line: Line, *, tag: str = "", src: str = "") -> None:
        """Collect what happened, without its time and reason."""
        if not self.is_mute and (tag or line.is_shown_at(self.level)):
            node = f"{line.who} " if line.who else ""
            self.raw(node + self.text(line.what))

    def raw(self, line: str) -> None:
        """Collect a line as it is."""
        self.lines += line.splitlines()

    def file(self, content: Content) -> None:
        """Collect a file's lines."""
        text = plain(resolve(content, self.lang, self.lab))
        self.raw(ascii_only(text) if self.bare else text)

    def result(self, mark: Mark, content: Content, aside: Content = "") -> None:
        """Collect a result without what stands beside it."""
        super().result(mark, content)

    def explain_error(self, content: Content) -> None:
        """Print to standard error, since no document follows an error."""
        self.remark(content)

    def _show(self, result: Renderable) -> None:
        self.document({"v": 1, **result.document(self)})

    @property
    def _width(self) -> float:
        return float("inf")

    @property
    def _margin(self) -> Row:
        return spaces(self._indent - INDENT)

    def _paragraph(self, head: Row, body: Row) -> None:
        is_symbol = bool(plain(head).strip())
        super()._paragraph([] if is_symbol else head, body)

    def _write(self, rows: Iterable[Row], end: str = "\n") -> None:
        if not self.is_mute:
            self.lines += (plain(row).rstrip() for row in rows)
