"""Finds templates anywhere in a line whose layout is unknown.

Templates are indexed by their first word, so only those whose first word occurs in the
line are tried.
"""

import re
from collections.abc import Iterable, Mapping
from functools import cache, lru_cache
from typing import NamedTuple

from labctl.diagnosis.logs.rare_templates import compiled, templates

_WORDS_MAX = 60  # of one line that are looked up
_GROUP = re.compile(r"\((?:[^()]|\([^()]*\))*\)")  # what may be left out, or varies
_LITERAL = re.compile(r"(?<![A-Za-z)\\])([A-Za-z]{3,})(?![A-Za-z)(\[?*+{])")
_LETTERS_PATTERN = re.compile(r"[A-Za-z]+")
_PATTERN_LETTERS_MIN = 21  # literal letters in a pattern
_TEMPLATE_LETTERS_MIN = 14  # literal letters in a template
_GENERIC_THEMES = frozenset({"ending", "audit", "setting"})


class Rule(NamedTuple):
    """A pattern that may occur in a line."""

    rank: int  # the lowest that matches wins
    key: str
    pattern: re.Pattern[str]


def alternatives(pattern: str) -> list[str]:
    """Return a pattern's top-level alternatives."""
    depth = 0
    parts = [""]
    for char in pattern:
        depth += (char == "(") - (char == ")")
        if char == "|" and depth == 0:
            parts.append("")
        else:
            parts[-1] += char
    return parts


RuleIndex = Mapping[str, list[Rule]]  # by each word that one of them needs


def index_rules(table: Iterable[tuple[str, str]]) -> RuleIndex:
    """Index the patterns that are specific enough to search for within a line."""
    index: dict[str, list[Rule]] = {}
    for rank, (key, text) in enumerate(table):
        if len(re.sub(r"\(\?P<\w+>|[^A-Za-z ]", "", text)) < _PATTERN_LETTERS_MIN:
            continue
        literals = [_LITERAL.findall(_GROUP.sub(")", p)) for p in alternatives(text)]
        if all(literals):
            words = frozenset(max(group, key=len) for group in literals)
            pattern = text.removeprefix(".*").replace(" ?", r"\s*").replace(" ", r"\s+")
            for word in words:
                index.setdefault(word, []).append(Rule(rank, key, re.compile(pattern)))
    return index


def search(index: RuleIndex, text: str) -> tuple[str, re.Match[str]] | None:
    """Return the key and match of the first rule that matches the text."""
    candidates = {rule for word in _split_words(text) for rule in index.get(word, ())}
    for _, key, pattern in sorted(candidates):
        if match := pattern.search(text):
            return key, match
    return None


def theme_in(text: str) -> str | None:
    """Return the topic of the first log template found in the text, if any."""
    index = _template_index()
    words = _split_words(text)
    if index.keys().isdisjoint(words):
        return None
    for word in dict.fromkeys(words[:_WORDS_MAX]):
        for pattern, theme in index.get(word, ()):
            if pattern.search(text):
                return theme
    return None


@lru_cache(maxsize=1)  # a line is looked at for several things, one after another
def _split_words(text: str) -> list[str]:
    return _LETTERS_PATTERN.findall(text)


@cache
def _template_index() -> Mapping[str, list[tuple[re.Pattern[str], str]]]:
    index: dict[str, list[tuple[re.Pattern[str], str]]] = {}
    for _, text, theme in sorted(templates(), key=lambda t: -len(t.text)):
        literals = text.replace("<>", "")
        first = _LETTERS_PATTERN.match(text)
        if first is None or theme in _GENERIC_THEMES:
            continue
        if len(literals) < _TEMPLATE_LETTERS_MIN or len(literals.split()) < 2:
            continue
        pattern = compiled(text.rstrip("<>"), ".{0,200}?", prefix="(?<![A-Za-z])")
        index.setdefault(first[0], []).append((pattern, theme))
    return index
