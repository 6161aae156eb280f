"""`labctl explain chapter 3`: a chapter of the course, read in a terminal."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.json_console import JsonConsole
from labctl.base.console.pager import Pager, paging
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import NOTE
from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.markup import COMMAND, STRONG
from labctl.base.i18n.text import Text
from labctl.classroom.exercises import reading
from labctl.classroom.exercises.course import CHAPTER_OF

if TYPE_CHECKING:  # the browser imports this module, and has no markdown_it
    from markdown_it.tree import SyntaxTreeNode

_NAVIGATION = re.compile(r"^\*\[(简体中文|English)\].*", re.MULTILINE)
_COMMENT = re.compile(r"<!--.*?-->", re.DOTALL)
_SUMMARY = re.compile(r"<summary>(.*)</summary>")
_INLINE_ROLES = {"code_inline": COMMAND, "strong": STRONG, "em": STRONG}


def chapter(number: int | None, lang: str, *, has_lab: bool) -> Result:
    """Return a chapter, or without a number the list of all."""
    pages = reading.pages(lang)
    if number is None:
        return ChapterList(pages)
    if number not in pages:
        raise LabError.of("chapter.none", NO_MATCH, number=number, last=max(pages))
    return Chapter(number, pages, has_lab)


@dataclass
class ChapterList(Result):
    """The titles of the chapters."""

    pages: dict[int, Path]

    def show(self, console: Console) -> None:
        """Print each title."""
        console.heading(Text("chapter.list"))
        for page in self.pages.values():
            console.print(_title(page))
        console.offer(Text("next.chapter", {"number": min(self.pages)}))

    def document(self, console: Console) -> Json:
        """Return the titles."""
        return {"term": None, "chapters": [*map(_title, self.pages.values())]}


@dataclass
class Chapter(Result):
    """One chapter. At a terminal, each prediction waits for the reader."""

    number: int
    pages: dict[int, Path]
    has_lab: bool

    def show(self, console: Console) -> None:
        """Page the text, and offer its exercise and the next chapter."""
        from markdown_it import MarkdownIt
        from markdown_it.tree import SyntaxTreeNode

        source = self.pages[self.number].read_text(encoding="utf-8")
        source = _COMMENT.sub("", _NAVIGATION.sub("", source))
        tree = SyntaxTreeNode(MarkdownIt().enable("table").parse(source))
        with paging(console) as pager:
            if self.has_lab and console.is_interactive and "$ labctl up" in source:
                console.warning(Text("chapter.old-lab"))
            for block in tree.children:
                console.gap()
                _print_block(block, console, pager)
        if self.number in CHAPTER_OF.values() or pager.has_quit:
            console.offer(Text("next.exercises"))
        following = self.number if pager.has_quit else self.number + 1
        if following in self.pages:
            console.offer(Text("next.chapter", {"number": following}))

    def document(self, console: Console) -> Json:
        """Return the title, and the text as lines."""
        lines = JsonConsole(console.page_lang)
        self.show(lines)
        title = _title(self.pages[self.number])
        return {"term": None, "title": title, "lines": lines.lines}


def _title(page: Path) -> str:
    return page.read_text(encoding="utf-8").partition("\n")[0].removeprefix("# ")


def _print_block(block: "SyntaxTreeNode", console: Console, pager: Pager) -> None:
    match block.type:
        case "heading":
            console.heading(_inline(block))
        case "fence":
            for line in block.content.splitlines():
                code = line.lstrip(" ")
                indent = " " * (len(line) - len(code) + 1)
                console.listed(
                    indent, Styled(code, COMMAND if code[:2] == "$ " else "")
                )
        case "bullet_list" | "ordered_list":
            for number, item in enumerate(block.children, start=1):
                marker = f"{number}." if block.type == "ordered_list" else "-"
                console.listed(marker, _inline(item))
        case "table":
            _print_table([node for node in block.walk() if node.type == "tr"], console)
        case "html_block":
            if summary := _SUMMARY.search(block.content):
                pager.wait(Text("chapter.answer"))
                console.heading(summary[1])
        case _:
            console.print(_inline(block))
            if _asks_question(block):
                console.gap()
                pager.wait(Text("chapter.predict"))


def _print_table(rows: Sequence["SyntaxTreeNode"], console: Console) -> None:
    """Print each row as an item: cells of prose do not fit side by side."""
    headings, *body = ([*map(_inline, row.children)] for row in rows)
    for first, *others in body:
        console.listed("-", first)
        with console.indented():
            for heading, cell in zip(headings[1:], others, strict=True):
                label = Styled([heading, ": "], NOTE) if others[1:] else ""
                console.print([label, cell])


def _asks_question(paragraph: "SyntaxTreeNode") -> bool:
    """Return whether a paragraph asks for a prediction, which is set in bold."""
    bold_parts = (node for node in paragraph.walk() if node.type == "strong")
    texts = (node.content for part in bold_parts for node in part.walk() if node.token)
    return any(text.endswith(("?", "？")) for text in texts)


def _inline(node: "SyntaxTreeNode") -> Content:
    """Return a node's text; a link is its words, and a figure its description."""
    if node.type == "image":
        return Styled(Text("chapter.figure", {"text": node.content}), NOTE)
    if node.type == "softbreak":
        return " "
    text = [*map(_inline, node.children)] or node.content
    return Styled(text, _INLINE_ROLES.get(node.type, ""))
