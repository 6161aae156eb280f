"""The current step of an exercise, with the command behind each of its buttons."""

from pathlib import Path
from typing import Any

from labctl.classroom.attempts import attempt
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.feedback import commands, outcome
from labctl.classroom.attempts.pending import without_early_verdicts
from labctl.classroom.exercises.exercise import DEFAULT_STUDENT, Question, Variables
from labctl.classroom.journal import PredictionLocked, events_of
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import Marks
from labctl.console.console import Console
from labctl.errors import LabError
from labctl.i18n.quoting import join_command
from labctl.i18n.text import text


def card(lang: str, sids: tuple[int, ...]) -> dict[str, Any] | None:
    """Return the UI card of the current exercise step; None without an exercise."""
    try:
        active = attempt.current()
    except LabError:
        return None
    exercise = active.exercise
    step = attempt.step_of(active)
    marks, _ = attempt.marks(active, Console(lang))
    marks = without_early_verdicts(marks, step)
    params = marks.variables
    locked = events_of(PredictionLocked, attempt.journal_of_step(active))
    predictions = {event.question: event.answer for event in locked}
    hint_count = attempt.hints_taken(active)
    folder = active.files
    return {
        "id": exercise.id,
        "attempt": active.began_ms,
        "student": "" if active.student == DEFAULT_STUDENT else active.student,
        "untouched": len(active.journal) == 1,
        "title": exercise.title.render(lang, {}),
        "step": exercise.steps.index(step) + 1,
        "steps": len(exercise.steps),
        "text": step.say.render(lang, params),
        "first": ["labctl ex look"] if step.is_exhibit else [],
        "questions": [
            {
                "ask": question.ask.render(lang, params),
                "words": ["ex", "predict", "--question", question.id],
                "options": [name.render(lang, params) for name in question.names],
                "choices": _answer_choices(question, step.started_sids or sids),
                "answer": _format_answer(
                    question, predictions.get(question.id), lang, params
                ),
            }
            for question in step.questions
        ],
        "commands": commands(exercise, step, params, active.lab),
        "files": [
            (path.relative_to(folder).as_posix(), join_command(("edit", str(path))))
            for path in sorted(filter(Path.is_file, folder.rglob("*")))
        ],
        "hints": [hint.text.render(lang, params) for hint in step.hints[:hint_count]],
        "cost": step.hints[hint_count].cost if hint_count < len(step.hints) else None,
        "marks": [
            _mark_row(mark, params, lang)
            for mark in marks.of(step.id)
            if mark.passed is not None and len(predictions) == len(step.questions)
        ],
        "previous": [
            _mark_row(mark, params, lang) for mark in _previous_verdicts(active, marks)
        ],
        "score": marks.score,
        "most": marks.max_score,
    }


def _previous_verdicts(active: Attempt, marks: Marks) -> list[Mark]:
    """Return the verdicts of the step before, until work on this one begins."""
    steps = active.exercise.steps
    index = steps.index(attempt.step_of(active))
    if index == 0 or len(attempt.journal_of_step(active)) > 1:
        return []
    previous = steps[index - 1]
    return without_early_verdicts(marks, previous).verdicts(previous.id)


def _mark_row(mark: Mark, params: Variables, lang: str) -> tuple[object, ...]:
    """Return a scored item; a prediction's also says what happened, and why."""
    details = " · ".join(
        text(part, lang).strip() for part in outcome(mark, lang, params)
    )
    reply = mark.reply.render(lang, params) if mark.reply else ""
    title = mark.title.render(lang, params)
    is_wrong = mark.passed is False and bool(mark.predicted)
    return mark.passed, title, mark.score, mark.max_score, details, reply, is_wrong


def _format_answer(
    question: Question, answer: str | None, lang: str, params: Variables
) -> str:
    if answer and answer.isdigit() and question.kind == "node":
        return f"n{answer}"  # as on its button
    return question.shown(answer or "", lang, params)


def _answer_choices(question: Question, sids: tuple[int, ...]) -> list[str]:
    """Return the answers to offer as buttons; none if the answer must be typed."""
    if question.kind == "node":
        return [f"n{sid}" for sid in sids]
    count = len(question.options) if question.kind == "choice" else 0
    return [str(number + 1) for number in range(count)]
