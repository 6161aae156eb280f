"""The bundled puzzle levels, grouped into chapters in playing order."""

from functools import cache
from typing import NamedTuple

import yaml

from labctl.base.shipped import SHIPPED
from labctl.classroom.exercises.exercise import Bilingual


class Chapter(NamedTuple):
    """A group of puzzle levels in the level list."""

    title: Bilingual
    levels: tuple[str, ...]


@cache
def chapters() -> list[Chapter]:
    """Return the chapters of puzzle levels, easiest first."""
    entries = yaml.safe_load((SHIPPED / "conf" / "levels.yaml").read_bytes())
    return [
        Chapter(Bilingual(**entry["title"]), tuple(entry["levels"]))
        for entry in entries
    ]


def level_ids() -> list[str]:
    """Return the ids of all bundled levels, in order."""
    return [level_id for chapter in chapters() for level_id in chapter.levels]
