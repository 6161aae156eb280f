"""Maps ZooKeeper's rarer log lines to themes, by the class that logs them.

They are the `~` lines of `i18n/logs.txt`.
"""

import re
from collections.abc import Mapping
from functools import cache, lru_cache
from typing import NamedTuple

from labctl.diagnosis.logs.causes import catalog_rows

PREFIX_LENGTH = 8  # letters by which a message's templates are looked up


class Template(NamedTuple):
    """A log message template from ZooKeeper's source, with its topic."""

    cls: str  # without its package: QuorumCnxManager
    text: str  # with <> for what is filled in
    theme: str  # its sentence is log.THEME


@cache
def templates() -> tuple[Template, ...]:
    """Return all templates from the catalog."""
    all_templates = []
    for theme, row in catalog_rows("log"):
        classes, _, text = row.partition(": ")
        all_templates += [Template(cls, text, theme) for cls in classes.split()]
    return tuple(all_templates)


def theme_of(cls: str, message: str) -> str | None:
    """Return the topic of a message logged by this class; None if it is unknown."""
    for pattern, theme in _candidates(cls, message[:PREFIX_LENGTH]):
        if pattern.fullmatch(message):
            return theme
    return None


def is_zookeeper(cls: str) -> bool:
    """Return whether ZooKeeper has a class of this name that writes logs."""
    return cls in _templates_by_class() or cls in _OTHER_CLASSES


# Those whose every line `templates.py` takes apart, or that only set things up.
_OTHER_CLASSES = """
    LeaderSessionTracker LearnerSessionTracker ZookeeperBanner ServerConfig
""".split()


@cache
def _templates_by_class() -> Mapping[str, list[Template]]:
    """Return the templates by class, the most specific first."""
    classes: dict[str, list[Template]] = {}
    for template in sorted(templates(), key=lambda t: -len(t.text)):
        classes.setdefault(template.cls, []).append(template)
    return classes


@lru_cache(maxsize=4096)
def _candidates(cls: str, start: str) -> tuple[tuple[re.Pattern[str], str], ...]:
    """Compile the class's templates that could match a message with this start."""
    candidates = []
    for _, text, theme in _templates_by_class().get(cls, ()):
        first_word = re.split("<>| ", text, maxsplit=1)[0]
        if start.startswith(first_word) or first_word.startswith(start):
            candidates.append((compiled(text), theme))
    return tuple(candidates)


@cache
def compiled(text: str, wildcard: str = ".*?", prefix: str = "") -> re.Pattern[str]:
    """Return a template as a pattern; a space stands for any run of spaces.

    The part after the last colon is optional: exceptions often have no message.
    """
    start = text.removesuffix(" <>") if text.endswith(": <>") else text
    words = (re.escape(word) for word in start.split("<>"))
    pattern = prefix + wildcard.join(words).replace(r"\ ", r"\s+")
    return re.compile(pattern if start == text else rf"{pattern}(?:\s+{wildcard})?")
