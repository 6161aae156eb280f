"""The course's chapters, and the sections to reread after an exercise."""

import re
from functools import cache
from pathlib import Path
from typing import NamedTuple

from labctl.base.i18n.text import ENGLISH
from labctl.base.shipped import SHIPPED
from labctl.classroom.exercises.exercise import Exercise
from labctl.core.glossary.explain import find_term, is_term

# A chapter, a section's English heading, and the exercises and terms that it teaches.
SECTIONS = (
    (2, "Start them", "start-order first-quorum LOOKING"),
    (2, "Why more than half", "even-numbers no-majority quorum majority no-quorum"),
    (2, "The file", "broken-ensemble"),
    (3, "How they vote", "next-in-line read-the-log election leader failover"),
    (3, "Bring n2 back", "rolling-restart epoch"),
    (3, "When the data differs", "kill-leader zxid"),
    (4, "Follow one write", "PROPOSAL COMMIT follower"),
    (4, "Why not answer sooner", "disk-loss durability committed"),
    (5, "A log that is too short", "DIFF"),
    (5, "A log that is too long", "trunc-uncommitted TRUNC"),
    (5, "A log that cannot be patched", "SNAP"),
    (5, "The three phases", "strangers-log NEWLEADER"),
    (6, "Cut the leader off", "split-brain-impossible partition"),
    (6, "The moment with two leaders", "zombie-leader syncLimit"),
    (7, "How a session ends", "session-expiry session ephemeral"),
    (8, "A watch fires once", "watch"),
    (8, "A queue instead of a crowd", "herd-effect"),
    (9, "A stale read", "stale-read"),
    (9, "Catching up with sync", "read-latest SYNC"),
    (9, "Update a value safely", "lost-update version"),
    (10, "Did my write happen?", "ambiguous-write"),
    (10, "The fencing token", "paused-holder"),
    (11, "Which crashes matter", "observers observer voter"),
    (12, "Why five, and not four", "even"),
    (12, "Change the list with a write", "reconfig membership"),
    (13, "Plant a bug", "bug-counting bug-replicas bug-sessions"),
    (14, "The nine decisions", "write-rules"),
    (15, "What your code must survive", "write-recipes"),
    (16, "Five stages", "write-election"),
    (17, "Five stages", "write-zab"),
)
_COURSE_DIR = SHIPPED / "docs" / "course"
_LEVEL_TERMS = ("zxid", "durability")  # levels are about losing a saved write


class Section(NamedTuple):
    """A section of the course, as its reader sees it."""

    number: int  # of the chapter
    chapter: str
    heading: str


def terms_of(exercise: Exercise) -> list[str]:
    """Return the glossary's names for the exercise's concepts."""
    terms = [find_term(word) for word in exercise.concepts if is_term(word)]
    return terms or list(_LEVEL_TERMS if exercise.puzzle else ())


def sections_for(exercise: Exercise, lang: str) -> list[Section]:
    """Return a bundled exercise's own section, or else those of its concepts."""
    if not pages(lang):
        return []
    for names in ({exercise.id}, set(terms_of(exercise))):
        rows = [row for row in SECTIONS if not names.isdisjoint(row[2].split())]
        if rows:
            return [section(number, heading, lang) for number, heading, _ in rows]
    return []


def pages(lang: str) -> dict[int, Path]:
    """Return the chapters by number; a browser's lab has only the page of questions."""
    return {
        int(page.name[:2]): page if lang == ENGLISH else page.with_suffix(f".{lang}.md")
        for page in sorted(_COURSE_DIR.glob("[0-9][0-9]-*.md"))
        if len(page.suffixes) == 1
    }


def section(number: int, english_heading: str, lang: str) -> Section:
    """Return a section in this language; both have their headings in the same order."""
    position = _headings(number, ENGLISH).index(english_heading)
    headings = _headings(number, lang)
    return Section(number, headings[0].partition(" ")[2], headings[position])


@cache
def _headings(number: int, lang: str) -> list[str]:
    """Return a chapter's title, and then the headings of its sections."""
    page = pages(lang)[number].read_text(encoding="utf-8")
    prose = re.sub(r"(?ms)^```.*?^```", "", page)
    return re.findall(r"(?m)^##? (.+)$", prose)
