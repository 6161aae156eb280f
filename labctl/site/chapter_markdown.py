"""Reads a chapter's Markdown as HTML whose links and commands work in the page."""

import re
from collections.abc import Iterator
from html import escape, unescape
from pathlib import Path
from urllib.parse import unquote

from markdown_it import MarkdownIt

from labctl.classroom.exercises import folders
from labctl.classroom.exercises.names import public_name
from labctl.classroom.levels.level_map import level_ids

# A chapter's id is its file's name without the number. Browsers store it.
_CHAPTER_FILE = re.compile(r"(?P<number>\d\d-)?(?P<id>[\w-]+)(?:\.zh)?\.md")
_OPTIONAL_READING = {"why-correct": 6}  # and the chapter that it follows
_LISTING = re.compile(
    r'(<pre><code class="language-python">)(.*?)(?=</code>)', re.DOTALL
)
_INLINE_COMMAND = re.compile(r"(?<!<pre>)<code>(labctl [^<]+)</code>")
_LINK = re.compile(r'<a href="([^"]*)"[^>]*>(.*?)</a>')
_PLACEHOLDER_PATTERN = re.compile(r"\b(N|ID|NAME|FILE|FOLDER|VERB|TERM|WORD)\b|…")
_NAVIGATION_PATTERN = re.compile(r"^\*\[(简体中文|English)\].*", re.MULTILINE)
_TERMINAL_SECTION = re.compile(r"<!-- terminal -->.*?<!-- /terminal -->", re.DOTALL)
_BROWSER_TEXT = re.compile(r"<!-- browser: (.*?) -->")


def chapter_id(file_name: str) -> str:
    """Return the id of the chapter in a file; empty if it holds none."""
    match = _CHAPTER_FILE.fullmatch(file_name)
    if match and (match["number"] or match["id"] in _OPTIONAL_READING):
        return match["id"]
    return ""


def course_order(path: Path) -> tuple[int, str]:
    """Return the sort key of a chapter's file."""
    number = _OPTIONAL_READING.get(chapter_id(path.name)) or int(path.name[:2])
    return number, path.name


def section_id(path: Path, heading: str) -> str:
    """Return the anchor that a heading or anchor has in the English chapter."""
    english = path.with_name(path.name.replace(".zh", ""))
    return _anchors(english)[_anchors(path).index(_anchor(heading))]


def html_blocks(path: Path) -> Iterator[str]:
    """Yield the top-level blocks: headings, paragraphs, lists, code and comments."""
    markdown = MarkdownIt().enable("table")
    tokens = []
    for token in markdown.parse(_browser_text(path)):
        tokens.append(token)
        if token.level == 0 and token.nesting <= 0:
            html = markdown.renderer.render(tokens, markdown.options, {})
            html = _LISTING.sub(_mark_indentation, html)
            yield _make_interactive(html.strip(), path.parent)
            tokens = []


def plain(html: str) -> str:
    """Return the text of some HTML."""
    return unescape(re.sub(r"<[^>]*>", "", html))


def _browser_text(path: Path) -> str:
    source = _NAVIGATION_PATTERN.sub("", path.read_text(encoding="utf-8"))
    return _BROWSER_TEXT.sub(r"\1", _TERMINAL_SECTION.sub("", source))


def _anchors(path: Path) -> list[str]:
    return list(map(_anchor, re.findall(r"(?m)^###? (.*)", _browser_text(path))))


def _anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def _mark_indentation(listing: re.Match[str]) -> str:
    """Tell the page each line's indentation, so that a long line wraps below it."""
    html = listing[1]
    for line in listing[2].splitlines():
        indent = len(line) - len(line.lstrip())
        html += f'<span style="--indent:{indent}ch">{line}\n</span>'
    return html


def _make_interactive(html: str, folder: Path) -> str:
    html = _LINK.sub(lambda link: _rewrite_link(link, folder), html)
    html = _INLINE_COMMAND.sub(_command_to_button, html)
    return re.sub(r"<code>([\w-]+)</code>", _name_to_link, html)


def _rewrite_link(link: re.Match[str], folder: Path) -> str:
    """Keep links to chapters and to the web; drop links to other manual pages."""
    file_name, _, anchor = link[1].partition("#")
    if not chapter_id(file_name):
        return link[0] if link[1].startswith("https://") else link[2]
    address = f"#course={chapter_id(file_name)}"
    if anchor:
        address += f"&section={section_id(folder / file_name, unquote(anchor))}"
    return f'<a href="{escape(address)}">{link[2]}</a>'


def _command_to_button(code: re.Match[str]) -> str:
    if _PLACEHOLDER_PATTERN.search(code[1]):
        return code[0]
    return _inline_button("command", code[1])


def _name_to_link(code: re.Match[str]) -> str:
    """Make a level's or an exercise's name open it: the page lists them by title."""
    name = code[1]
    if name in level_ids():
        return f'<a href="#level={name}">{name}</a>'
    if "-" in name and name in map(public_name, folders.ids()):
        return _inline_button("exercise", name)
    return code[0]


def _inline_button(kind: str, value: str) -> str:
    attributes = f'type="button" class="run" name="{kind}" value="{value}"'
    return f"<button {attributes}>{value}</button>"
