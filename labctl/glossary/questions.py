"""Finds the glossary entry that answers a natural-language question.

The index holds each term's names and the questions in `i18n/questions.txt`. That file's
synonyms map English and Chinese to one small vocabulary; rare words weigh more than
common ones. A weak or ambiguous match is a suggestion, not an answer.
"""

import difflib
import math
import re
import unicodedata
from collections import Counter
from functools import cache
from typing import NamedTuple

from labctl.glossary.terms import TERMS
from labctl.i18n.text import CATALOG

CERTAIN_SCORE = 0.9  # the score above which no alternatives are offered
_LIKELY_SCORE = 0.55  # below this, a match is only suggested
_POSSIBLE_SCORE = 0.3  # below this, it is not even suggested
_MIN_MARGIN = 0.05  # how far a likely match must be ahead of the next
_OFF_TOPIC_SHARE = 1 / 3  # this share of unknown words suggests another subject
_QUESTION_CHARS_MAX = 400  # characters that are looked at
_UNKNOWN_WORD_WEIGHT = 2.5  # the weight of a word that no entry has
_COMMON_WORDS = ("zookeeper", "server")  # in any question
_FILLER_WORD = "filler"
_SUFFIX = re.compile(r"(?<=\w{3})(?:(?<=([gmnpt]))\1(?:ing|ed)|ing|ed|es|(?<!s)s|e)$")
_WORD_PATTERN = re.compile(r"[a-z0-9]+|[\u3400-\u9fff]")

Words = frozenset[str]


class Match(NamedTuple):
    """A glossary term, with a score from 0 to 1 for how well it fits."""

    score: float
    term: str


def matches(question: str) -> list[Match]:
    """Return the terms that may answer the question, the best first."""
    words = question_words(question)
    if not words:
        return []
    term_matches = [Match(_score(words, term), term) for term in TERMS]
    term_matches.sort(key=lambda match: -match.score)
    return [match for match in term_matches if match.score >= _POSSIBLE_SCORE]


def best_term(question: str) -> str | None:
    """Return the term that answers the question; None if that would be a guess."""
    best, runner_up, *_ = *matches(question), Match(0, ""), Match(0, "")
    if best.score >= CERTAIN_SCORE:
        return best.term
    if best.score < max(_LIKELY_SCORE, runner_up.score + _MIN_MARGIN):
        return None
    if is_off_topic(question_words(question)):
        return None
    return best.term


def is_off_topic(words: Words) -> bool:
    """Return whether many of the words are unknown, and none is ZooKeeper jargon."""
    unknown = words.difference(_rarity(), *map(_explanation_words, TERMS))
    jargon = words & _word_set(" ".join(CATALOG["jargon"]))
    return not jargon and len(unknown) / len(words) >= _OFF_TOPIC_SHARE


def covers_question(term: str, question: str) -> bool:
    """Return whether a term's entry covers every word of the question."""
    return question_words(question) <= _explanation_words(term).union(
        *_index()[term], _COMMON_WORDS
    )


def words_in(sentence: str) -> list[str]:
    """Return the normalized words of a text, in the form that the index uses."""
    return _normalize(_stems(sentence))


def question_words(question: str) -> Words:
    """Return the words of a question, with misspellings corrected."""
    stems = [_correct_spelling(stem) for stem in _stems(question[:_QUESTION_CHARS_MAX])]
    return frozenset(_normalize(stems))


def _score(words: Words, term: str) -> float:
    """Score a term against a query, mostly by its best-matching phrasing."""
    forms = _index()[term]
    best_similarity = max(
        _weight(words & form) / math.sqrt(_weight(words) * _weight(form))
        for form in forms
    )
    matched_words = words & frozenset().union(*forms)
    mentioned_words = (words - matched_words) & _explanation_words(term)
    coverage = (_weight(matched_words) + _weight(mentioned_words) / 2) / _weight(words)
    return 0.6 * best_similarity + 0.4 * coverage


@cache
def _explanation_words(term: str) -> Words:
    return _word_set(" ".join(CATALOG[f"term.{term}"]))


def _weight(words: Words) -> float:
    return math.fsum(_rarity().get(word, _UNKNOWN_WORD_WEIGHT) for word in words)


@cache
def _rarity() -> dict[str, float]:
    entries = Counter(w for forms in _index().values() for w in set().union(*forms))
    entries["zookeeper"] = len(TERMS) // 2  # people add it to any question
    return {word: math.log(len(TERMS) / count) for word, count in entries.items()}


@cache
def _index() -> dict[str, list[Words]]:
    index = {}
    for name, term in TERMS.items():
        wordings = [name, *term.aliases.split(",")]
        if f"asked.{name}" in CATALOG:
            wordings += " | ".join(CATALOG[f"asked.{name}"]).split(" | ")
        forms = map(_word_set, wordings)
        index[name] = [form for form in forms if form and form != {"server"}]
    return index


@cache
def _synonyms() -> dict[tuple[str, ...], str]:
    english, chinese = map(str.splitlines, CATALOG["synonyms"])
    lines = [
        " | ".join(pair).split(" | ") for pair in zip(english, chinese, strict=True)
    ]
    whole_words = {  # 快照 is one word, although 快 is another
        tuple(alias): "-".join(_stems(name))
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
    return [_SUFFIX.sub("", word) for word in _WORD_PATTERN.findall(text)]


def _correct_spelling(stem: str) -> str:
    if len(stem) < 5 or stem in _rarity() or (stem,) in _synonyms():
        return stem
    vocabulary = {*_rarity(), *(word for wording in _synonyms() for word in wording)}
    similar = [word for word in vocabulary if word[:2] == stem[:2] and len(word) > 4]
    return next(iter(difflib.get_close_matches(stem, similar, 1, 0.83)), stem)


def _word_set(sentence: str) -> Words:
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
