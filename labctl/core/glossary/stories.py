"""Ranks the glossary's entries for a question that is told as a story.

The threshold was fitted to the questions in tests/labctl/core/glossary/told.tsv.
"""

import math
import re
from functools import cache

from labctl.base.i18n.text import CATALOG
from labctl.core.glossary.index import (
    phrasings,
    question_words,
    situations,
    word_set,
    words_in,
)
from labctl.core.glossary.ranking import Ranking
from labctl.core.glossary.terms import TERMS

_NO_ENTRY_SCORE = 7.0  # what an entry must beat
# "My 3-node cluster" sets the scene; the question is not about the number three.
_ENSEMBLE_SIZE = re.compile(
    r"\b(?:[357]|three|five|seven)[ -](?:node|server|machine)s? "
    r"(?=(?:zookeeper |zk )?(?:cluster|ensemble))",
    re.IGNORECASE,
)
# In "server 2 is the leader", 2 is a name; it does not say that there are two leaders.
_SERVER_NAME = re.compile(r"\b(?:server|node|machine|number)[ .]?\d\b", re.IGNORECASE)
_LAB_TERMS = ("exercise",)  # about the lab itself, so a story must name them


def likelihoods(story: str) -> dict[str, float]:
    """Return each term's share of the evidence; "none of them" has the remainder."""
    words = question_words(_SERVER_NAME.sub("server", _ENSEMBLE_SIZE.sub("", story)))
    scores = _ranking().scores(words)
    odds = {
        term: math.exp(scores.get(position, 0) - _NO_ENTRY_SCORE)
        for position, term in enumerate(TERMS)
        if term not in _LAB_TERMS or word_set(term) <= words
    }
    total = 1 + math.fsum(odds.values())
    return {term: value / total for term, value in odds.items()}


@cache
def _ranking() -> Ranking:
    return Ranking(map(_words_of, TERMS))


def _words_of(term: str) -> list[str]:
    texts = (*CATALOG[f"heading.{term}"], *CATALOG[f"term.{term}"])
    asked = [word for form in phrasings()[term] + situations()[term] for word in form]
    return words_in(" ".join(texts)) + 2 * asked
