"""What a class predicted: for each question, the right answers and each misconception.

Students have different cases, in which the same answer may be right or wrong. So the
answers are grouped by what they mean, and all cases of a question count together.
"""

import re
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from typing import NamedTuple

from labctl.base.i18n.text import Text, text
from labctl.classroom.grader.grading import Graded
from labctl.classroom.reports.class_answers import Answer, class_answers

_TOKEN = re.compile(r"[\w/-]+|.", re.ASCII | re.DOTALL)  # a word, number or path


class Bar(NamedTuple):
    """The students whose answers to one question mean the same."""

    students: int
    answers: tuple[str, ...]  # as given; if right, those of all cases
    passed: bool | None  # None: the event has not happened
    reply: str  # to a known misconception, or a note on the right answers


class Histogram(NamedTuple):
    """One question of one version of an exercise."""

    exercise: str
    version: int
    question: str  # without what differs between students
    bars: Sequence[Bar]  # the longest first


def histograms(graded: Sequence[Graded], lang: str) -> Iterator[Histogram]:
    """Yield a histogram of the predictions made in time, for each question."""
    for (name, version, _), answers in sorted(class_answers(graded).items()):
        question = _shared_wording(
            x.mark.title.render(lang, x.variables) for x in answers
        )
        yield Histogram(name, version, question, _bars(answers, lang))


def _bars(answers: Sequence[Answer], lang: str) -> list[Bar]:
    """Return the bars. That of the right answers is there even if nobody gave one."""
    shown = {x.mark.shown(x.mark.correct_answer, lang, x.variables) for x in answers}
    truths = tuple(sorted(shown - {""}))
    groups: dict[Hashable, list[Answer]] = defaultdict(list)
    for answer in answers:
        groups[_meaning(answer, has_one_truth=len(truths) <= 1)].append(answer)
    bars = [_bar(group, lang) for group in groups.values()]
    if truths:
        note = text(Text("grade.page.cases"), lang) if len(truths) > 1 else ""
        students = sum(bar.students for bar in bars if bar.passed)
        right = Bar(students, truths, passed=True, reply=note)
        bars = [right, *(bar for bar in bars if not bar.passed)]
    return sorted(bars, key=lambda bar: (-bar.students, not bar.passed, bar.answers))


def _meaning(answer: Answer, *, has_one_truth: bool) -> Hashable:
    """Return a value that is equal for the answers of one bar."""
    mark = answer.mark
    if mark.reply is not None:  # its text differs between cases, but not its position
        replies = [entry.text for entry in answer.exercise.misconceptions]
        return replies.index(mark.reply)
    is_open_question = mark.question is not None and mark.question.answer is None
    if is_open_question or (mark.passed is False and has_one_truth):
        return mark.passed, mark.predicted
    return mark.passed, None


def _bar(group: Sequence[Answer], lang: str) -> Bar:
    given = sorted({x.mark.shown(x.mark.predicted, lang, x.variables) for x in group})
    reply = _shared_wording(
        x.mark.reply.render(lang, x.variables) if x.mark.reply else "" for x in group
    )
    return Bar(len(group), tuple(given), group[0].mark.passed, reply)


def _shared_wording(texts: Iterable[str]) -> str:
    """Return the words that all texts share, with "…" where they differ."""
    shared, *others = (_TOKEN.findall(text) for text in sorted(set(texts)))
    for other in others:
        matcher = SequenceMatcher(None, shared, other, autojunk=False)
        merged: list[str] = []
        for tag, start, end, _, _ in matcher.get_opcodes():
            merged += shared[start:end] if tag == "equal" else ["…"]
        shared = merged
    return re.sub("…( ?…)+", "…", "".join(shared))
