"""Search the glossary, the course and the manual for the passages nearest a question.

A passage is one glossary entry, answer or paragraph.  Its words are reduced as in
`index.py` and ranked by BM25.
"""

import math
import re
from collections import Counter
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import NamedTuple

from labctl.base.i18n.text import CATALOG, CHINESE, Text, text
from labctl.base.shipped import SHIPPED
from labctl.core.glossary.answers import PAGES, Answer, answers
from labctl.core.glossary.index import question_words, words_in
from labctl.core.glossary.questions import is_off_topic, matches
from labctl.core.glossary.ranking import Ranking
from labctl.core.glossary.terms import TERMS

_MIN_COVERAGE = 0.35  # of a question's weight, or the passage is about something else
_GLOSSARY_BOOST = 1.5  # an entry was written to be read by itself
_PASSAGE_MIN_CHARS = 40
_CODE_BLOCK_PATTERN = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
_LINK_PATTERN = re.compile(r"!?\[([^\]]*)\]\([^)]*\)")
_SENTENCE_END = re.compile(r"(?<=\.) |(?<=。)")
_QUESTION_SECTIONS = ("Predict", "先预测")  # these sections of the course only ask
_MARKUP_STARTS = ("|", "![", "*[", "<")


class Passage(NamedTuple):
    """A self-contained passage of the glossary or the documentation."""

    title: str
    text: str
    source: str  # a page, or the command that shows the entry
    term: str = ""  # if it is a glossary entry


def nearest(question: str, lang: str) -> list[Passage]:
    """Return the two most relevant passages; none if the question is off topic.

    The glossary's best match comes first, unless another entry has all of the
    question's words.
    """
    words = question_words(question)
    if not words:
        return []
    index = _index(lang)
    weights = {word: _word_rarity(word, lang) for word in words}
    total_weight = math.fsum(weights.values())
    relevance = _ranking(lang).scores(words)
    on_topic = not is_off_topic(words)
    topics = [match.term for match in matches(question)[:1] if on_topic]
    coverage: dict[Passage, float] = {}
    scores: dict[Passage, float] = {}
    for position, (passage, counts) in enumerate(index):
        share = math.fsum(weights[word] for word in words & {*counts}) / total_weight
        if passage.term in topics or share >= (_MIN_COVERAGE if on_topic else 1):
            bonus = _GLOSSARY_BOOST if passage.source.startswith("labctl") else 1
            coverage[passage] = share
            scores[passage] = bonus * share * relevance.get(position, 0)
    ranked_passages = sorted(scores, key=lambda p: (p.term not in topics, -scores[p]))
    best = ranked_passages[:2]
    entries = all(entry.source.startswith("labctl") for entry in best)
    return sorted(best, key=lambda entry: coverage[entry] < 1) if entries else best


def definition(term: str, lang: str) -> Passage:
    """Return a glossary entry as a passage."""
    title, body = (text(Text(f"{part}.{term}"), lang) for part in ("heading", "term"))
    return Passage(title, body, f"labctl explain {term}", term)


def answer_passage(answer: Answer, lang: str) -> Passage:
    """Return an answer from the page of questions as a passage."""
    return Passage(answer.question, " ".join(answer.paragraphs), PAGES[lang])


def gist(term: str, lang: str) -> Passage:
    """Return an entry's answer in one line; by default, its first sentence."""
    key = f"gist.{term}" if f"gist.{term}" in CATALOG else f"term.{term}"
    sentence = _SENTENCE_END.split(text(Text(key), lang))[0]
    return definition(term, lang)._replace(text=sentence)


def _word_rarity(word: str, lang: str) -> float:
    index = _index(lang)
    holders = sum(word in counts for _, counts in index)
    return math.log(1 + (len(index) - holders + 0.5) / (holders + 0.5))


@cache
def _ranking(lang: str) -> Ranking:
    return Ranking([*counts.elements()] for _, counts in _index(lang))


@cache
def _index(lang: str) -> list[tuple[Passage, Counter[str]]]:
    passages = [*_glossary_passages(lang)]
    passages += [answer_passage(it, lang) for it in answers(lang) if not it.term]
    for page in sorted(SHIPPED.glob("docs/*/*.md")):
        if page.name.startswith(("glossary.", "questions.")):  # they are already here
            continue
        if (".zh" in page.suffixes) == (lang == CHINESE):
            passages += _page_passages(page)
    return [(entry, _word_counts(entry)) for entry in passages]


def _word_counts(passage: Passage) -> Counter[str]:
    """Count a passage's words, including a glossary entry's sample questions."""
    counts = Counter(words_in(f"{passage.title} {passage.text}"))
    questions = CATALOG.get(f"asked.{passage.term}", ())
    return counts | Counter(set(words_in(" | ".join(questions))))


def _glossary_passages(lang: str) -> Iterator[Passage]:
    for name in TERMS:
        yield definition(name, lang)
    for name in CATALOG.below("ask.error."):
        body = text(Text(f"ask.error.{name}"), lang)
        yield Passage(name, body, f"labctl explain {name}")


def _page_passages(page: Path) -> Iterator[Passage]:
    """Yield a page's paragraphs and list items, each under its heading."""
    source = page.relative_to(SHIPPED).as_posix()
    title = ""
    prose = _CODE_BLOCK_PATTERN.sub("", page.read_text(encoding="utf-8"))
    for block in re.split(r"\n\s*\n|\n(?=- |\d+\. )", prose):
        plain_text = " ".join(_LINK_PATTERN.sub(r"\1", block).replace("*", "").split())
        if plain_text.startswith("#"):
            title = plain_text.lstrip("# ")
        elif title in _QUESTION_SECTIONS or block.lstrip().startswith(_MARKUP_STARTS):
            continue
        elif len(plain_text) >= _PASSAGE_MIN_CHARS:
            yield Passage(title, plain_text.removeprefix("- "), source)
