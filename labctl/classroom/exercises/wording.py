"""Compares the questions that a student read with those of another version."""

from collections.abc import Iterator
from difflib import SequenceMatcher

from labctl.classroom.exercises.exercise import Bilingual, Exercise, Question

_TYPO_CHARS_MAX = 2  # in one text


def questions_of(exercise: Exercise) -> dict[str, Question]:
    """Return every question, by the id of its mark."""
    return {
        f"{step.id}/{question.id}": question
        for step in exercise.steps
        for question in step.questions
    }


def changed_texts(
    given: Exercise, other: Exercise
) -> Iterator[tuple[str, Bilingual, Bilingual]]:
    """Yield each changed question or option: its mark's id, the old text, the new.

    Both versions must have the same questions and options, by id.
    """
    questions = questions_of(other)
    for mark_id, old in questions_of(given).items():
        new = questions[mark_id]
        labels = dict(zip(new.options, new.names, strict=True))
        new_texts = (new.ask, *(labels[option] for option in old.options))
        for before, after in zip((old.ask, *old.names), new_texts, strict=True):
            is_translation = before.en == before.zh and before.en in after
            if before != after and not is_translation:
                yield mark_id, before, after


def reworded_questions(given: Exercise, other: Exercise) -> set[str]:
    """Return the mark ids of the questions that differ by more than a typo."""
    return {
        mark_id
        for mark_id, before, after in changed_texts(given, other)
        if not all(map(_is_typo, before, after))
    }


def _is_typo(before: str, after: str) -> bool:
    """Return whether the texts differ in few characters, and in no digit."""
    old, new = ("".join(words.casefold().split()) for words in (before, after))
    if abs(len(old) - len(new)) > _TYPO_CHARS_MAX:
        return False
    if [*filter(str.isdigit, old)] != [*filter(str.isdigit, new)]:
        return False
    blocks = SequenceMatcher(None, old, new, autojunk=False).get_matching_blocks()
    common = sum(block.size for block in blocks)
    return max(len(old), len(new)) - common <= _TYPO_CHARS_MAX
