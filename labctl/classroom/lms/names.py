"""Finds and compares names, whatever their accents and middle names."""

import re
import unicodedata
from collections.abc import Container, Iterator

from labctl.classroom.lms.roster import plain

_ACCENT = re.compile("[\u0300-\u036f]")  # in other scripts, a mark changes the letter
# Letters that Unicode does not split into a base and an accent.
_BASE_LETTERS = str.maketrans(
    {"ø": "o", "ł": "l", "đ": "d", "ð": "d", "\u0131": "i", "æ": "ae", "œ": "oe"}
)
# Chinese has no spaces. Only common words end a name, since 张伟明 is not 张伟.
_WORD_BREAK = re.compile(r"[\W_]+|(\d+|[a-z]+|作业|实验|[第的和与])")
_NAME_WORDS_MAX = 8


def words_of(name: str) -> list[str]:
    """Return a name's words without accents; "Costa, Inês" is ines, costa."""
    family, _, given = name.partition(",")
    return [word for word in map(plain, bare(f"{given} {family}").split()) if word]


def bare(text: str) -> str:
    """Return a text in lower case and without accents."""
    decomposed = unicodedata.normalize("NFKD", text.casefold())
    unaccented = _ACCENT.sub("", decomposed).translate(_BASE_LETTERS)
    return unicodedata.normalize("NFC", unaccented)


def names_in(text: str, known: Container[str]) -> Iterator[str]:
    """Yield the known names that consecutive words spell, the longest at each place."""
    words = [word for word in _WORD_BREAK.split(bare(text)) if word]
    while words:
        lengths = range(1, _NAME_WORDS_MAX + 1)
        length = max((n for n in lengths if "".join(words[:n]) in known), default=0)
        if length:
            yield "".join(words[:length])
        del words[: length or 1]


def are_near(written: list[str], listed: list[str]) -> bool:
    """Return whether two names, as `words_of` gives them, may be one person's."""
    if not (written and listed):
        return False
    family_first = [listed[-1], *listed[:-1]]
    if "".join(written) in ("".join(listed), "".join(family_first)):
        return True
    if min(len(written), len(listed)) < 2:
        return False
    family_last = [*written[1:], written[0]]
    return any(_differ_in_middle(order, listed) for order in (written, family_last))


def _differ_in_middle(one: list[str], other: list[str]) -> bool:
    """Return whether one name only omits or abbreviates the other's middle names."""
    if (one[0], one[-1]) != (other[0], other[-1]):
        return False
    fewer, more = sorted((one[1:-1], other[1:-1]), key=len)
    return all(any(_is_same_word(word, full) for full in more) for word in fewer)


def _is_same_word(one: str, other: str) -> bool:
    return one in (other, other[0]) or other == one[0]
