"""Splits what a student typed as a name into one name for each person.

Students' files hold the text as it was typed, because only the roster can tell
"Lee, Ada" from "Ana, Bo". A semicolon or "and" always separates two people. So does a
comma, unless it is within a listed name or beside an id. A space separates two listed
names, given names or ids. An id stays with the name beside it, even if it is another's.
"""

import re
from collections.abc import Iterator
from enum import Enum, auto
from typing import NamedTuple

from labctl.classroom.lms.identify import RosterIndex

_SEPARATOR = re.compile(r"[;；、&/]|\+(?![^\s@]*@)")  # an email address may have a +
_CHINESE = "\u3400-\u9fff\U00020000-\U000323af"
_WORD = re.compile(rf"[,，{_CHINESE}]|[^\s,，_()（）{_CHINESE}]+")
_UNLISTED_ID = re.compile(r"\D?\d{3,}|.+@.+")  # the 2 of "week 2" is none
_NAME_WORDS_MAX = 8
# For each word, so that an exact name is preferred, and an unknown word costs most.
_NEAR_COST, _UNKNOWN_COST = 1.5, 2


class _Kind(Enum):
    NAME = auto()  # of a listed student
    GIVEN_NAME = auto()  # perhaps before a misspelt family name
    ID = auto()
    COMMA = auto()
    AND = auto()
    UNKNOWN = auto()


_PUNCTUATION = {
    **dict.fromkeys(",，", _Kind.COMMA),
    **dict.fromkeys(("and", "和", "与"), _Kind.AND),  # 王和平 is a name, if listed
}


class _Piece(NamedTuple):
    kind: _Kind
    start: int
    end: int


def split_names(text: str, index: RosterIndex) -> list[str]:
    """Return the part of the text for each person, in order."""
    if index.has_id(text):
        return [text]
    names = [name for part in _SEPARATOR.split(text) for name in _people(part, index)]
    return names if len(names) > 1 else [text]


def _people(text: str, index: RosterIndex) -> Iterator[str]:
    people: list[list[_Piece]] = [[]]
    for piece in _pieces(text, index):
        if _begins_another(people[-1], piece, text, index):
            people.append([])
        people[-1].append(piece)
    for pieces in people:
        if words := [x for x in pieces if x.kind not in _PUNCTUATION.values()]:
            has_bracket = text.startswith((")", "）"), words[-1].end)
            yield text[words[0].start : words[-1].end + has_bracket]


def _begins_another(
    person: list[_Piece], piece: _Piece, text: str, index: RosterIndex
) -> bool:
    """Return whether a piece belongs to another person than the pieces before it."""
    kinds = [earlier.kind for earlier in person]
    follows_comma = kinds[-1:] == [_Kind.COMMA] and bool(index.roster.students)
    has_name = _Kind.NAME in kinds or _Kind.GIVEN_NAME in kinds
    has_words = has_name or _Kind.UNKNOWN in kinds
    match piece.kind:
        case _Kind.NAME | _Kind.GIVEN_NAME:
            return has_name or (follows_comma and has_words)
        case _Kind.UNKNOWN:
            return follows_comma and has_words
        case _Kind.ID if _Kind.ID in kinds and index.roster.students:
            return not has_words or index.has_id(text[piece.start : piece.end])
    return piece.kind is _Kind.AND


def _pieces(text: str, index: RosterIndex) -> list[_Piece]:
    """Return the reading of a text that explains its words best."""
    words = list(_WORD.finditer(text))
    best: list[tuple[float, list[_Piece]]] = [(0, [])]  # for the first N words
    for end in range(1, len(words) + 1):
        readings = []
        for start in reversed(range(end)[-_NAME_WORDS_MAX:]):  # ties: the earlier name
            cost_before, before = best[start]
            for cost, kind in _meanings(words[start:end], index):
                piece = _Piece(kind, words[start].start(), words[end - 1].end())
                readings.append((cost_before + cost, [*before, piece]))
        best.append(min(readings, key=lambda reading: reading[0]))
    return best[-1][1]


def _meanings(
    words: list[re.Match[str]], index: RosterIndex
) -> Iterator[tuple[float, _Kind]]:
    """Yield what some consecutive words may be together, each with its cost."""
    text = words[0].string[words[0].start() : words[-1].end()]
    marks = [_PUNCTUATION.get(word[0].casefold()) for word in words]
    if _Kind.COMMA not in (marks[0], marks[-1]):
        if index.has_name(text):
            yield 1 + _NEAR_COST * marks.count(_Kind.COMMA), _Kind.NAME
        elif _Kind.AND not in marks and index.near_matches(text):
            yield _NEAR_COST * len(words), _Kind.NAME
    # A login of letters alone may be another student's given name.
    is_listed_id = index.has_id(text) and not text.isalpha()
    if is_listed_id or (len(words) == 1 and _UNLISTED_ID.fullmatch(text)):
        yield 1, _Kind.ID
    elif len(words) == 1 and marks[0]:
        yield 1, marks[0]
    elif len(words) == 1:
        is_given_name = index.has_given_name(text)
        yield _UNKNOWN_COST, _Kind.GIVEN_NAME if is_given_name else _Kind.UNKNOWN
