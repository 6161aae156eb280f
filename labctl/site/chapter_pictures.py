"""Chooses the picture that stands beside each block of a chapter."""

import shlex
from collections.abc import Sequence
from itertools import groupby

from labctl.core.execution.parser import parse
from labctl.site import link
from labctl.site.chapter_blocks import Block, Chapter, Figure, LabPicture, Prose, Step

BOOK_SEED = 1  # the transcripts' seed, so that the picture shows the book's own run


def lab_after(lines: Sequence[str], earlier: link.Link | None = None) -> link.Link:
    """Return the link to the lab that these commands leave."""
    commands = list(earlier.commands) if earlier else []
    for args in map(shlex.split, lines):
        command = parse(args).command
        if args[0] == "down":
            commands = []
        elif command and command.scriptable and command.changes_lab:
            commands.append(link.Command(tuple(args)))
    return link.Link(BOOK_SEED, tuple(commands))


def add_step_pictures(
    chapter: Chapter, step: Step, lab: link.Link, subject: str
) -> None:
    """Give a step the pictures of its start and its key moment, if it runs on a lab."""
    before = lab_after([command.line for command in step.setup], lab)
    after = lab_after([command.line for command in step.commands], before)
    if not after.commands:
        return
    step.link = str(lab)
    result = LabPicture(str(after), subject, step=step.key)
    if before == after:
        start = result
    elif before.commands:
        start = LabPicture(str(before), chapter.subject)
    else:
        start = LabPicture(str(after), started=False)
    step.picture = chapter.add_picture(start)
    step.result = chapter.add_picture(result)


def spread_pictures(chapter: Chapter, opening: int | None) -> None:
    """Give every other block the picture of the step or figure that it is about.

    A section opens on its first picture, or else keeps the last lab. A picture stays
    until the paragraph that introduces the next.
    """
    last_lab = opening
    for _, group in groupby(chapter.blocks, key=lambda block: block.section):
        blocks = list(group)
        own = [block.picture for block in blocks if block.picture is not None]
        if not own and any(isinstance(block, Step) for block in blocks):
            last_lab = opening  # the last run would pass for that of these steps
        current = own[0] if own else last_lab
        for index, block in enumerate(blocks):
            if isinstance(block, Step) and block.result is not None:
                current = last_lab = block.result
            elif isinstance(block, Figure):
                current = block.picture
            elif _introduces_next(blocks, index):
                block.picture = blocks[index + 1].picture
            else:
                block.picture = current


def _introduces_next(blocks: Sequence[Block], index: int) -> bool:
    """Whether a paragraph leads to a picture, rather than explains a step."""
    if not 0 < index < len(blocks) - 1:
        return False
    previous, block, following = blocks[index - 1 : index + 2]
    if isinstance(previous, Step):
        return False
    return isinstance(block, Prose) and following.picture is not None
