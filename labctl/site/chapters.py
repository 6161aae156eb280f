"""Turns the course's Markdown into cards, on which every command is a button.

Some comments in a chapter are meant for the browser:

    <!-- choices: n1 | *n3 | nobody -->    buttons for a prediction; * is right
    <!-- start: up -->    the lab to show beside this card; `down` for none
    <!-- picture: clients -->    the picture from here on; at first it is `servers`
    <!-- outcome -->    marks the last prediction here, as its "Answer" does
    <!-- output -->    the text explains the narration of the commands above: show it
    <!-- terminal --> … <!-- /terminal -->    terminal-only text, which is omitted
    <!-- browser: … -->    a paragraph that only the browser shows
    <!-- code: lock -->    a link to this track of the Code screen

The name of an exercise starts it, and the name of a level links to it. A paragraph in
italics after an image is its caption. A figure whose point the live picture already
makes is marked as terminal-only.
"""

import base64
import mimetypes
import re
import shlex
from collections.abc import Callable, Iterator
from html import escape, unescape
from pathlib import Path
from typing import Any

from markdown_it import MarkdownIt
from markdown_it.token import Token
from rich.cells import cell_len

from labctl.classroom.exercises import folders
from labctl.classroom.exercises.names import public_name
from labctl.classroom.levels.level_map import level_ids
from labctl.execution.parser import parse
from labctl.i18n.quoting import join_command
from labctl.i18n.text import ENGLISH, Text, text
from labctl.shipped import SHIPPED

COURSE_DIR = SHIPPED / "docs" / "course"
CARD_CELLS = 620  # of text on one card; a single paragraph or table may exceed it
_BUTTON_CELLS = 70  # a button takes the room of this much text
_FIGURE_CELLS = 400
# A chapter's id is its file's name without the number. Browsers store it.
_CHAPTER_FILE = re.compile(r"\d\d-(?P<id>[\w-]+)(?:\.zh)?\.md(?:#.*)?")
_CONSOLE_BLOCK = re.compile(
    r'<pre><code class="language-console">(.*?)</code></pre>'
    r"(?P<explained>\s*<!-- output -->)?",
    re.DOTALL,
)
_INLINE_COMMAND = re.compile(r"(?<!<pre>)<code>(labctl [^<]+)</code>")
_PLACEHOLDER_PATTERN = re.compile(r"\b(N|ID|NAME|FILE|FOLDER|VERB|TERM|WORD)\b|…")
_NAVIGATION_PATTERN = re.compile(r"^\*\[(简体中文|English)\].*", re.MULTILINE)
_TERMINAL_SECTION = re.compile(r"<!-- terminal -->.*?<!-- /terminal -->", re.DOTALL)
_BROWSER_TEXT = re.compile(r"<!-- browser: (.*?) -->")
_FIGURE = re.compile(
    r'<p><img src="(?P<file>[^"]+)" alt="(?P<alt>[^"]*)" /></p>'
    r"(?:\s*<p><em>(?P<caption>.*)</em></p>)?"
)
_CODE_PATTERN = re.compile(r"<!-- code: ([\w-]+) -->")
_CHOICES_PATTERN = re.compile(r"<!-- choices: (.*?) -->")
_START_PATTERN = re.compile(r"<!-- start: (.*?) -->")
_PICTURE_PATTERN = re.compile(r"<!-- picture: (clients|servers) -->")
# `up` replaces the lab by itself, and the page has its own button for exports.
_TERMINAL_COMMANDS = ("labctl down ", "labctl export ")
_RUN_BUTTON = re.compile(r'class="run"[^>]*>labctl (.*?)</button>')
_OUTCOME_COMMENT = "<!-- outcome -->"
_OUTCOME_HTML = '<p class="outcome" role="status"></p>'


def chapters(lang: str) -> list[dict[str, Any]]:
    """Return every chapter in one language, in order."""
    paths = sorted(COURSE_DIR.glob("[0-9][0-9]*.md"))
    return [chapter(p) for p in paths if (".zh" in p.suffixes) != (lang == ENGLISH)]


def chapter(path: Path) -> dict[str, Any]:
    """Parse a chapter into its title and cards, omitting its sample output."""
    title, _, body = path.read_text(encoding="utf-8").partition("\n")
    body = _TERMINAL_SECTION.sub("", _NAVIGATION_PATTERN.sub("", body))
    body = _BROWSER_TEXT.sub(r"\1", body)
    lang = "zh" if ".zh" in path.suffixes else ENGLISH
    cards: list[dict[str, Any]] = []
    for heading, blocks in _split_sections(body):
        markup = [_make_interactive(block, path.parent, lang) for block in blocks]
        cards += [{"heading": heading, "html": html} for html in _fill_cards(markup)]
    _add_needed_commands(cards)
    _add_subjects(cards)
    return {"id": _chapter_id(path.name), "title": title.lstrip("# "), "cards": cards}


def _chapter_id(link: str) -> str | None:
    """Return the id of the chapter that a file name or link names, if any."""
    match = _CHAPTER_FILE.fullmatch(link)
    return match["id"] if match else None


def _add_subjects(cards: list[dict[str, Any]]) -> None:
    """Give each card the subject of its picture."""
    subject = "servers"
    for card in cards:
        if choice := _PICTURE_PATTERN.search(card["html"]):
            subject = choice[1]
            card["html"] = _PICTURE_PATTERN.sub("", card["html"])
        card["subject"] = subject


def _add_needed_commands(cards: list[dict[str, Any]]) -> None:
    """Give each card the commands that make its lab, before and after its own."""
    commands: list[str] = []
    is_automatic = True  # no button has a part in them yet
    for card in cards:
        lines = [unescape(line) for line in _RUN_BUTTON.findall(card["html"])]
        if start := re.search(r'data-start="(.*?)"', card["html"]):
            commands = [] if start[1] == "down" else [start[1]]
            is_automatic = True
        leaves_lab = bool(lines) and lines[0].startswith(("up", "ex start", "sim"))
        card["needs"] = [] if is_automatic or leaves_lab else list(commands)
        card["steps"] = [0] * len(lines)  # each button's place in `leaves`, from 1
        for index, args in enumerate(map(shlex.split, lines)):
            command = parse(args).command
            if args[0] in ("up", "sim", "ex"):
                commands = []
                card["steps"] = [0] * len(lines)
            if command and command.scriptable and command.changes_lab:
                commands.append(join_command(args))
                card["steps"][index] = len(commands)
                is_automatic = False
        card["leaves"] = list(commands)


def _split_sections(body: str) -> list[tuple[str, list[str]]]:
    """Return each heading with the HTML of the blocks under it."""
    markdown = MarkdownIt().enable("table")
    sections: list[tuple[str, list[str]]] = [("", [])]
    for tokens in _group_blocks(markdown.parse(body)):
        html = markdown.renderer.render(tokens, markdown.options, {})
        blocks = sections[-1][1]
        if tokens[0].tag == "h2":
            sections.append((_plain(html).strip(), []))
        elif blocks and _continues(blocks[-1], html):
            blocks[-1] += html
        elif tokens[0].tag == "table" and _is_wide(html):
            blocks += _stack_rows(html)
        else:
            blocks.append(html)
    return sections


def _continues(previous: str, block: str) -> bool:
    """Whether `block` is part of a folded answer, a caption or a comment."""
    in_details = previous.count("<details") > previous.count("</details")
    is_caption = previous.startswith("<p><img ") and block.startswith("<p><em>")
    return in_details or is_caption or block.startswith("<!--")


def _is_wide(table: str) -> bool:
    return table.count("<th>") > 2 and cell_len(_plain(table)) > CARD_CELLS * 2 // 3


def _stack_rows(table: str) -> list[str]:
    """Return a block for each row, with its cells one below the other."""
    _, *labels = re.findall(r"<th>(.*?)</th>", table)
    blocks = []
    for row in table.split("<tr>")[2:]:
        name, *cells = re.findall(r"<td>(.*?)</td>", row)
        pairs = zip(labels, cells, strict=True)
        items = "".join(
            f"<dt>{label}</dt><dd>{cell}</dd>" for label, cell in pairs if cell
        )
        blocks.append(f"<h3>{name}</h3><dl>{items}</dl>")
    return blocks


def _group_blocks(tokens: list[Token]) -> Iterator[list[Token]]:
    """Group tokens into top-level blocks: paragraphs, lists, code, tables."""
    block = []
    for token in tokens:
        block.append(token)
        if token.level == 0 and token.nesting <= 0:
            yield block
            block = []


def _fill_cards(blocks: list[str]) -> list[str]:
    """Split a section's blocks into cards."""
    groups: list[str] = []
    for block in filter(str.strip, blocks):
        is_first_command = len(groups) == 1 and block.startswith("<button")
        if is_first_command or (groups and _belong_together(groups[-1], block)):
            groups[-1] += block
        else:
            groups.append(block)
    return _join(_join(groups, _fits), _completes)


def _join(parts: list[str], go_together: Callable[[str, str], bool]) -> list[str]:
    joined: list[str] = []
    for part in parts:
        if joined and go_together(joined[-1], part):
            joined[-1] += part
        else:
            joined.append(part)
    return joined


def _completes(card: str, next_card: str) -> bool:
    """Whether the next card only marks a prediction by this card's commands."""
    has_commands = 'class="run"' in card and 'class="run"' not in next_card
    is_small = _size(card + next_card) <= CARD_CELLS * 3 // 2
    return has_commands and is_small and _OUTCOME_HTML in next_card


def _fits(card: str, group: str) -> bool:
    """Whether both go on one card; it may grow to take in a few lines."""
    is_short = min(_size(card), _size(group)) < CARD_CELLS // 3
    limit = CARD_CELLS * 3 // 2 if is_short else CARD_CELLS
    return _size(card + group) <= limit


def _belong_together(before: str, block: str) -> bool:
    """Whether `block` continues an open question or a colon, or goes with code."""
    if 'class="prediction"' in before and 'class="outcome"' not in before:
        return True
    if block.startswith(("<pre>", "<button")) and 'class="run"' not in before:
        return True
    if _plain(before).rstrip().endswith((":", "：")):
        return True
    return before.rstrip().endswith("</button>") and block.startswith("<p>")


def _plain(html: str) -> str:
    return unescape(re.sub(r"<[^>]*>", "", html))


def _size(html: str) -> int:
    pictures = html.count("<img") * _FIGURE_CELLS
    return cell_len(_plain(html)) + html.count('class="run"') * _BUTTON_CELLS + pictures


def _make_interactive(html: str, folder: Path, lang: str) -> str:
    html = re.sub(r'<a href="([^"]*)"[^>]*>(.*?)</a>', _rewrite_link, html)
    html = _INLINE_COMMAND.sub(_code_to_button, html)
    html = re.sub(r"<code>([\w-]+)</code>", _level_to_link, html)
    html = re.sub(r"<code>(\w+(?:-\w+)+)</code>", _exercise_to_button, html)
    html = _CONSOLE_BLOCK.sub(_block_to_buttons, html)
    html = _CHOICES_PATTERN.sub(_render_choices, html)
    html = _START_PATTERN.sub(r'<span data-start="\1" hidden></span>', html)
    html = html.replace(_OUTCOME_COMMENT, _OUTCOME_HTML)
    html = re.sub(r"<summary>(Answer|答案)</summary>", rf"\g<0>{_OUTCOME_HTML}", html)
    html = _CODE_PATTERN.sub(lambda track: _code_link(track[1], lang), html)
    return _FIGURE.sub(lambda figure: _figure(figure, folder, lang), html)


def _code_link(track: str, lang: str) -> str:
    label = text(Text("tab.course.open-code", {"track": track}), lang)
    return f'<p><a class="to-code" href="#code={track}">{label} →</a></p>'


def _figure(figure: re.Match[str], folder: Path, lang: str) -> str:
    """Return a picture with its caption; a click enlarges it."""
    enlarge = text(Text("tab.course.enlarge"), lang)
    caption = figure["caption"] or figure["alt"]
    return (
        f'<figure><button type="button" class="enlarge" title="{enlarge}">'
        f'<img src="{_data_url(folder / figure["file"])}" alt="{figure["alt"]}">'
        f"</button><figcaption>{caption}</figcaption></figure>"
    )


def _block_to_buttons(block: re.Match[str]) -> str:
    _, *commands = re.split(r"(?m)^\$ ", unescape(block[1]))
    if not commands:
        return block[0]
    buttons = []
    for command in commands:
        line, _, output = command.partition("\n")
        exit_code = re.search(r"(?m)^\(exit (\d+)\)$", output)
        if not line.startswith(_TERMINAL_COMMANDS):
            button = _button(line, "run", int(exit_code[1]) if exit_code else 0)
            if block["explained"] and " t+" in output:
                button = button.replace(">", " data-narrates>", 1)
            buttons.append(button)
    return "".join(buttons)


def _level_to_link(code: re.Match[str]) -> str:
    name = code[1]
    return f'<a href="#level={name}">{name}</a>' if name in level_ids() else code[0]


def _exercise_to_button(code: re.Match[str]) -> str:
    """Make an exercise's name start it: the page lists exercises only by title."""
    name = code[1]
    if name not in map(public_name, folders.ids()):
        return code[0]
    data = f'data-exercise="{name}"'
    return f'<button type="button" class="run inline" {data}>{name}</button>'


def _code_to_button(code: re.Match[str]) -> str:
    if _PLACEHOLDER_PATTERN.search(code[1]):
        return code[0]
    return _button(unescape(code[1]), "run inline")


def _button(line: str, style: str, exit_code: int = 0) -> str:
    """Return a command's button. `up` first replaces any existing lab."""
    match shlex.split(line)[1:]:
        case ["ex", "start", exercise]:
            data = f' data-exercise="{escape(exercise)}"'
        case ["up", *args] if style == "run" and "--lab" not in args:
            data = " data-afresh"
        case _:
            data = f' data-code="{exit_code}"' if exit_code else ""
    return f'<button type="button" class="{style}"{data}>{escape(line)}</button>'


def _render_choices(comment: re.Match[str]) -> str:
    labels = (escape(label.strip()) for label in comment[1].split("|"))
    buttons = "".join(
        f'<button type="button" data-right>{label[1:]}</button>'
        if label.startswith("*")
        else f'<button type="button">{label}</button>'
        for label in labels
    )
    return f'<div class="prediction">{buttons}</div>'


def _rewrite_link(link: re.Match[str]) -> str:
    """Keep links to chapters and to the web; drop links to other manual pages."""
    if chapter_id := _chapter_id(link[1]):
        return f'<a href="#" data-chapter="{chapter_id}">{link[2]}</a>'
    return link[0] if link[1].startswith("https://") else link[2]


def _data_url(picture: Path) -> str:
    kind, _ = mimetypes.guess_type(picture)
    return f"data:{kind};base64,{base64.b64encode(picture.read_bytes()).decode()}"
