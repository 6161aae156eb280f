"""Reads the commands under a screen's `Next`, as a person would."""

import re

from labctl.base.i18n.text import LANGUAGES
from tests.support.messages import wording

_LABEL = "|".join(wording("suggest.next", lang) for lang in LANGUAGES)
NEXT_BLOCK = re.compile(rf"^(?:{_LABEL})  (.*(?:\n +\S.*)*)", re.MULTILINE)


def next_steps(screen):
    """Return the steps without their purposes; a screen may have only one `Next`."""
    blocks = NEXT_BLOCK.findall(screen)
    assert len(blocks) <= 1, screen
    return [line.strip().split("   ")[0] for line in "".join(blocks).splitlines()]


def commands_of(step):
    """Return the commands of a step: a repair may have several."""
    commands = step.split(": ")[0].split(", then ")
    assert all(command.startswith("labctl ") for command in commands), step
    return commands
