"""The words of questions and of glossary entries, in one small vocabulary.

The index holds each term's names and the questions in `i18n/questions.txt`. That file's
synonyms map English and Chinese to the same words; rare words weigh more than common
ones.
"""

import difflib
import math
import re
import unicodedata
from collections import Counter
from functools import cache
from itertools import chain

from labctl.base.i18n.text import CATALOG
from labctl.core.glossary.terms import TERMS

QUESTION_CHARS_MAX = 1000  # characters that are looked at
UNKNOWN_WORD_WEIGHT = 2.5  # the weight of a word that no entry has
_FILLER_WORD = "filler"
_SUFFIX = re.compile(r"(?<=\w{3})(?:(?<=([gmnpt]))\1(?:ing|ed)|ing|ed|es|(?<!s)s|e)$")
_WORD_PATTERN = re.compile(r"[a-z0-9]+|[\u3400-\u9fff]")

Words = frozenset[str]


def words_in(sentence: str) -> list[str]:
    """Return the normalized words of a text, in the form that the index uses."""
    return _normalize(_stems(sentence))


def question_words(question: str) -> Words:
    """Return the words of a question, with misspellings corrected."""
    stems = [_correct_spelling(stem) for stem in _stems(question[:QUESTION_CHARS_MAX])]
    return frozenset(_normalize(stems))


@cache
def explanation_words(term: str) -> Words:
    """Return the words of a term's definition, in both languages."""
    return word_set(" ".join(CATALOG[f"term.{term}"]))


def weight(words: Words) -> float:
    """Return how much these words say about the topic."""
    return math.fsum(rarity().get(word, UNKNOWN_WORD_WEIGHT) for word in words)


@cache
def rarity() -> dict[str, float]:
    """Return the weight of each word of the index."""
    entries = Counter(w for forms in phrasings().values() for w in set().union(*forms))
    entries["zookeeper"] = len(TERMS) // 2  # people add it to any question
    return {word: math.log(len(TERMS) / count) for word, count in entries.items()}


@cache
def phrasings() -> dict[str, list[Words]]:
    """Return each term's names and sample questions."""
    index = {}
    for name, term in TERMS.items():
        wordings = [name, *term.aliases.split(",")]
        if f"asked.{name}" in CATALOG:
            wordings += " | ".join(CATALOG[f"asked.{name}"]).split(" | ")
        forms = map(word_set, wordings)
        index[name] = [form for form in forms if form and form != {"server"}]
    return index


@cache
def situations() -> dict[str, list[Words]]:
    """Return the everyday descriptions of each term, from `i18n/situations.txt`."""
    texts = {name: " | ".join(CATALOG.get(f"told.{name}", ())) for name in TERMS}
    return {
        name: [*filter(None, map(word_set, text.split(" | ")))]
        for name, text in texts.items()
    }


@cache
def everyday_words() -> Words:
    """Return the words of all situations."""
    return frozenset().union(*chain.from_iterable(situations().values()))


@cache
def _synonyms() -> dict[tuple[str, ...], str]:
    english, chinese = map(str.splitlines, CATALOG["synonyms"])
    lines = [
        " | ".join(pair).split(" | ") for pair in zip(english, chinese, strict=True)
    ]
    whole_words = {  # 快照 is one word, although 快 is another
        tuple(_stems(alias)): "-".join(_stems(name))
        for name, term in TERMS.items()
        for alias in term.aliases.split(",")
        if not alias.isascii()
    }
    return whole_words | {
        tuple(_stems(wording)): line[0] for line in lines for wording in line
    }


def _stems(sentence: str) -> list[str]:
    """Tokenize a sentence into English word stems and single Chinese characters."""
    text = unicodedata.normalize("NFKC", sentence).casefold()
    text = re.sub(r"\bn\d+\b", "server", re.sub("['’]", "", text), flags=re.ASCII)
    words = _WORD_PATTERN.findall(text)
    # LOOKING is a state; "look" is not.
    return [word if word == "looking" else _SUFFIX.sub("", word) for word in words]


def _correct_spelling(stem: str) -> str:
    if len(stem) < 5 or stem in rarity() or (stem,) in _synonyms():
        return stem
    if stem in everyday_words():
        return stem
    vocabulary = {*rarity(), *(word for wording in _synonyms() for word in wording)}
    similar = [word for word in vocabulary if word[:2] == stem[:2] and len(word) > 4]
    return next(iter(difflib.get_close_matches(stem, similar, 1, 0.83)), stem)


def word_set(sentence: str) -> Words:
    """Return the distinct words of a text."""
    return frozenset(words_in(sentence))


def _normalize(stems: list[str]) -> list[str]:
    """Replace synonyms, longest first; split the remaining Chinese into pairs."""
    parts = []
    while stems:
        starts = (tuple(stems[:length]) for length in range(5, 0, -1))
        wording = next((start for start in starts if start in _synonyms()), (stems[0],))
        word = _synonyms().get(wording, stems[0])
        parts.append(f" {word} " if word.isascii() else word)
        stems = stems[len(wording) :]
    words = []
    for part in "".join(parts).split():
        pairs = [part[index : index + 2] for index in range(len(part) - 1)]
        words += [part] if part.isascii() else pairs
    return [word for word in words if word != _FILLER_WORD]
