"""Finds the glossary entry that answers a natural-language question.

A short question is compared with each sample question; `stories.py` ranks long ones.
A weak or ambiguous match is a suggestion, not an answer.
"""

import math
from collections.abc import Callable
from typing import NamedTuple

from labctl.base.i18n.text import CATALOG
from labctl.core.glossary.index import (
    QUESTION_CHARS_MAX,
    Words,
    everyday_words,
    explanation_words,
    phrasings,
    question_words,
    rarity,
    weight,
    word_set,
)
from labctl.core.glossary.stories import likelihoods
from labctl.core.glossary.terms import TERMS

CERTAIN_SCORE = 0.9  # the score above which no alternatives are offered
_LIKELY_SCORE = 0.55  # below this, a match is only suggested
_POSSIBLE_SCORE = 0.3  # below this, it is not even suggested
_MIN_MARGIN = 0.05  # how far a likely match must be ahead of the next
_OFF_TOPIC_SHARE = 1 / 3  # this share of unknown words suggests another subject
_STORY_WORDS_MIN = 7  # distinct words; more than nearly all sample questions have
_STORY_SCORE_MAX = 0.89  # a story is never certain, so alternatives are offered
_STORY_LIKELY_SCORE = 0.69  # 60% of the evidence
_CANDIDATES = 3
_ACTORS = frozenset(
    "server leader client ensemble write read data majority log".split()
)
_ACTORS_ON_TOPIC = 3
_COMMON_WORDS = ("zookeeper", "server")  # in any question


class Match(NamedTuple):
    """A glossary term, with a score from 0 to 1 for how well it fits."""

    score: float
    term: str


def matches(question: str) -> list[Match]:
    """Return the terms that may answer the question, the best first."""
    words = question_words(question)
    if not words:
        return []
    if len(words) < _STORY_WORDS_MIN:
        term_matches = [Match(_score(words, term), term) for term in TERMS]
    else:
        # With the root, a share of 12% is a possible match.
        shares = likelihoods(question[:QUESTION_CHARS_MAX])
        term_matches = [
            Match(_STORY_SCORE_MAX * math.sqrt(share), term)
            for term, share in shares.items()
        ]
    term_matches.sort(key=lambda match: -match.score)
    return [match for match in term_matches if match.score >= _POSSIBLE_SCORE]


def best_term(question: str) -> str | None:
    """Return the term that answers the question; None if that would be a guess."""
    best, runner_up, *_ = *matches(question), Match(0, ""), Match(0, "")
    if best.score >= CERTAIN_SCORE:
        return best.term
    words = question_words(question)
    likely = _LIKELY_SCORE if len(words) < _STORY_WORDS_MIN else _STORY_LIKELY_SCORE
    if best.score < max(likely, runner_up.score + _MIN_MARGIN) or is_off_topic(words):
        return None
    return best.term


def story_candidates(question: str) -> list[str]:
    """Return the three likeliest terms; none unless it is a story that may be ours."""
    words = question_words(question)
    if len(words) < _STORY_WORDS_MIN or not matches(question):
        return []
    if is_off_topic(words) and words.isdisjoint(_ACTORS):
        return []
    shares = likelihoods(question[:QUESTION_CHARS_MAX])
    return sorted(shares, key=lambda term: -shares[term])[:_CANDIDATES]


def is_off_topic(words: Words) -> bool:
    """Return whether many of the words are unknown, and none is ZooKeeper jargon."""
    unknown = words.difference(rarity(), *map(explanation_words, TERMS))
    jargon = words & word_set(" ".join(CATALOG["jargon"]))
    if jargon:
        return False
    if len(words) >= _STORY_WORDS_MIN:  # any story has unknown words, and known ones
        unknown -= everyday_words()
        actors = len(words & _ACTORS)
        if actors == 0 or actors >= _ACTORS_ON_TOPIC:
            return actors == 0
    return len(unknown) / len(words) >= _OFF_TOPIC_SHARE


def covers_question(term: str, question: str) -> bool:
    """Return whether a term's entry covers every word of the question."""
    return question_words(question) <= explanation_words(term).union(
        *phrasings()[term], _COMMON_WORDS
    )


def _score(words: Words, term: str) -> float:
    return similarity(words, phrasings()[term], explanation_words(term), weight)


def similarity(
    words: Words,
    forms: list[Words],
    explanation: Words,
    weigh: Callable[[Words], float],
) -> float:
    """Score an entry against a query, mostly by its best-matching phrasing."""
    best_similarity = max(
        weigh(words & form) / math.sqrt(weigh(words) * weigh(form)) for form in forms
    )
    matched_words = words & frozenset().union(*forms)
    mentioned_words = (words - matched_words) & explanation
    coverage = (weigh(matched_words) + weigh(mentioned_words) / 2) / weigh(words)
    return 0.6 * best_similarity + 0.4 * coverage
