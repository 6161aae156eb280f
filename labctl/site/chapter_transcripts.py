"""Reads the commands of a chapter's transcript, and the lines that it shows of each."""

import re

from rich.cells import cell_len

from labctl.base.console.printer import INDENT
from labctl.site.chapter_blocks import Command

_NOT_SHOWN = re.compile(r"…|\(exit \d+\)|")
# Narration keeps its columns. In the table of votes, a round follows the time.
_TABLE_ROW = re.compile(r"  (?!t\+\S+ +[^\d ])\S+  ")
_COLUMN_GAP = 2
# A step has no room for the states beside a verdict, and its picture shows them.
_STATES = re.compile(r" {4}\S n\d+(  \S n\d+)+$", re.MULTILINE)


def commands_in(transcript: str) -> list[Command]:
    """Return a transcript's commands."""
    commands = []
    for part in re.split(r"(?m)^\$ labctl ", _STATES.sub("", transcript))[1:]:
        line, *output = part.splitlines()
        shown = [printed for printed in output if not _NOT_SHOWN.fullmatch(printed)]
        commands.append(Command(line, _narrow_table(shown)))
    return commands


def _narrow_table(lines: list[str]) -> list[str]:
    """Remove the padding that only the omitted rows of a table needed."""
    rows = {line: _cells(line) for line in lines if _TABLE_ROW.match(line)}
    needed = set(range(INDENT))
    for cells in rows.values():
        for column, cell in enumerate(cells):
            if cell != " ":
                needed.update(range(column, column + 1 + _COLUMN_GAP))
    narrowed = {
        line: "".join(cell for column, cell in enumerate(cells) if column in needed)
        for line, cells in rows.items()
    }
    return [narrowed.get(line, line) for line in lines]


def _cells(line: str) -> list[str]:
    """Return a terminal's cells; the second of a wide character is empty."""
    cells = []
    for character in line:
        cells += [character, ""] if cell_len(character) == 2 else [character]
    return cells
