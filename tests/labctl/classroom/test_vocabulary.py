"""A question uses only those of ZooKeeper's words that the course has taught."""

import re

import pytest

from labctl.classroom.exercises import library, reading
from labctl.classroom.exercises.course import CHAPTER_OF

# TRUNC, NO_NODE, syncLimit, AdminServer; an option may explain its own: "SNAP: …".
JARGON = re.compile(r"\b(?:[A-Z_]{3,}|[A-Za-z][a-z]+[A-Z][a-z]+)\b(?![:：])", re.ASCII)


@pytest.mark.parametrize("lang", ["en", "zh"])
def test_questions_use_no_term_of_a_later_chapter(lang):
    chapters = {n: page.read_text("utf-8") for n, page in reading.pages(lang).items()}
    untaught = []
    for name, number in CHAPTER_OF.items():
        taught = "".join(chapters[n] for n in range(1, number + 1))
        for step in library.find(name).steps:
            for question in step.questions:
                texts = [getattr(it, lang) for it in (question.ask, *question.names)]
                words = JARGON.findall(" ".join(texts))
                untaught += [(name, word) for word in words if word not in taught]
    assert untaught == []
