"""Finds a question on the course's page of questions and answers.

On that page, a `###` heading is a question, a comment `also asked` lists other wordings
of it, and the paragraphs before "See" are its answer. An answer that the glossary
already gives is generated from there, and is marked with the term's name.
"""

import math
import re
from collections import Counter
from functools import cache
from typing import NamedTuple

from labctl.base.i18n.text import CHINESE, ENGLISH
from labctl.base.shipped import SHIPPED
from labctl.core.glossary.index import (
    UNKNOWN_WORD_WEIGHT,
    Words,
    phrasings,
    question_words,
    rarity,
    word_set,
)
from labctl.core.glossary.questions import matches, similarity

PAGES = {ENGLISH: "docs/course/questions.md", CHINESE: "docs/course/questions.zh.md"}
_MIN_SCORE = 0.7  # a weaker match is left to the glossary and the search of all pages
_ENTRY = re.compile(r"^### (.*?)\n(.*?)^(?:See |参见)", re.MULTILINE | re.DOTALL)
_OTHER_WORDINGS = re.compile(r"<!-- also asked: (.*?) -->")
_GLOSSARY_TERM = re.compile(r"<!-- generated: (.*?) -->")
_MARKUP = re.compile(r"<!--.*?-->|[*`]")


class Answer(NamedTuple):
    """One question of the page, with its answer."""

    question: str
    other_wordings: list[str]
    paragraphs: list[str]
    term: str  # if the answer is this entry of the glossary


@cache
def answers(lang: str) -> list[Answer]:
    """Return the page's questions; they are in the same order in both languages."""
    page = (SHIPPED / PAGES[lang]).read_text(encoding="utf-8")
    return [_parse_entry(question, body) for question, body in _ENTRY.findall(page)]


def best_answer(question: str, lang: str) -> Answer | None:
    """Return the page's answer, if it fits well, and better than the glossary."""
    if (position := _positions().get(_letters(question))) is not None:
        return answers(lang)[position]
    words = question_words(question) - {"zookeeper"}
    if not words:
        return None
    scores = [similarity(words, *entry, _weight) for entry in _index()]
    best_score = max(scores)
    glossary_score = max((match.score for match in matches(question)), default=0)
    if best_score < _MIN_SCORE or best_score <= glossary_score:
        return None
    return answers(lang)[scores.index(best_score)]


def _parse_entry(question: str, body: str) -> Answer:
    wordings = _OTHER_WORDINGS.search(body)
    term = _GLOSSARY_TERM.search(body)
    return Answer(
        question,
        wordings[1].split(" | ") if wordings else [],
        [line for line in _MARKUP.sub("", body).splitlines() if line],
        term[1] if term else "",
    )


def _letters(question: str) -> str:
    return re.sub(r"\W", "", question.casefold())


@cache
def _positions() -> dict[str, int]:
    """Return the position of each question on the page, by its exact letters."""
    return {
        _letters(answer.question): position
        for lang in PAGES
        for position, answer in enumerate(answers(lang))
    }


def _is_distinctive(wording: Words) -> bool:
    """Whether more is left of a wording than one word of the glossary, like "watch"."""
    return len(wording) > 1 or not wording <= rarity().keys()


@cache
def _index() -> list[tuple[list[Words], Words]]:
    """Return each question's wordings and its answer's words, in both languages."""
    index = []
    for translations in zip(*map(answers, PAGES), strict=True):
        wordings: list[Words] = []
        answer_words: set[str] = set()
        for answer in translations:
            texts = (answer.question, *answer.other_wordings)
            wordings += [word_set(text) - {"zookeeper"} for text in texts]
            answer_words |= word_set(" ".join(answer.paragraphs))
        index.append((list(filter(_is_distinctive, wordings)), frozenset(answer_words)))
    return index


@cache
def _topic_counts() -> Counter[str]:
    """Return, for each word, how many answers and terms are asked for with it."""
    topics = [*(wordings for wordings, _ in _index()), *phrasings().values()]
    return Counter(word for wordings in topics for word in set().union(*wordings))


def _weight(words: Words) -> float:
    topics = len(_index()) + len(phrasings())
    counts = _topic_counts()
    return math.fsum(
        math.log(topics / counts[word]) if word in counts else UNKNOWN_WORD_WEIGHT
        for word in words
    )
