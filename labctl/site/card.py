"""The current step of an exercise, with the command behind each of its buttons."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from labctl.classroom.attempts import attempt
from labctl.classroom.attempts.checklist import outcome
from labctl.classroom.attempts.feedback import (
    goal_of,
    mismatch_params,
)
from labctl.classroom.attempts.obstacles import GOAL_NOT_REACHED
from labctl.classroom.attempts.step_status import StepStatus, without_early_verdicts
from labctl.classroom.attempts.submission import file_name
from labctl.classroom.exercises.exercise import (
    DEFAULT_STUDENT,
    Question,
    Variables,
)
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.moments import numbers
from labctl.console.console import Console
from labctl.console.content import plain, resolve
from labctl.errors import LabError
from labctl.i18n.quoting import join_command
from labctl.i18n.text import Text, text
from node.events import Record

Json = dict[str, Any]


def card(lang: str, sids: tuple[int, ...], shown: Sequence[Record]) -> Json | None:
    """Return the card of the current step; None without an exercise.

    `shown` is the recording on the stage. `frontend/site/exercise-step.js` describes
    the fields.
    """
    try:
        active = attempt.current()
    except LabError:
        return None
    status = StepStatus(active, Console(lang))
    exercise, step = status.exercise, status.step
    is_solved = status.is_finished or status.is_solved
    marks = status.shown_marks
    params = marks.variables
    hint = status.next_hint
    positions = numbers(shown)
    explanation = step.explanation(params).render(lang, params)
    return {
        "id": exercise.id,
        "attempt": active.began_ms,
        "student": "" if active.student == DEFAULT_STUDENT else active.student,
        "untouched": len(active.journal) == 1,
        "title": exercise.title.render(lang, {}),
        "subject": "clients" if exercise.is_about_clients else "servers",
        "step": status.number,
        "steps": len(exercise.steps),
        "text": step.say.render(lang, params),
        "first": ["labctl ex look"] if step.is_exhibit else [],
        "questions": _questions(status, sids, lang),
        "commands": status.listed_commands,
        "goal": _goal(status, lang),
        "files": _editable_files(active.files),
        "hints": [x.text.render(lang, params) for x in status.hints_taken],
        "cost": hint and (0 if is_solved else hint.cost),
        "marks": [
            _mark_to_json(mark, params, lang, positions)
            for mark in marks.of(step.id)
            if mark.passed is not None and not status.unanswered
        ],
        "previous": [
            _mark_to_json(mark, params, lang, {}) for mark in _previous_verdicts(status)
        ],
        "score": marks.score,
        "most": marks.max_score,
        "isSolved": is_solved,
        "isChecked": status.is_finished,
        "explanation": explanation if is_solved else "",
        "obstacle": _obstacle(status, lang),
        "submission": file_name(exercise.public_name, active.student),
    }


def _questions(status: StepStatus, sids: tuple[int, ...], lang: str) -> list[Json]:
    step, params, predictions = status.step, status.marks.variables, status.predictions
    return [
        {
            "ask": question.ask.render(lang, params),
            "words": ["ex", "predict", "--question", question.id],
            "options": [name.render(lang, params) for name in question.names],
            "choices": _answer_choices(question, step.started_sids or sids),
            "answer": question.shown(predictions.get(question.id, ""), lang, params),
        }
        for question in step.questions
    ]


def _goal(status: StepStatus, lang: str) -> list[str]:
    """Return the lines of a step's goal, each with a label; none if it has commands."""
    if not status.step.is_goal:
        return []
    return [
        plain(resolve([Text(f"label.{label}"), " ", content], lang, ""))
        for label, content in goal_of(status, lang)
    ]


def _editable_files(folder: Path) -> list[tuple[str, str]]:
    """Return each file's name, and the command that edits it."""
    return [
        (path.relative_to(folder).as_posix(), join_command(("edit", str(path))))
        for path in sorted(filter(Path.is_file, folder.rglob("*")))
    ]


def _obstacle(status: StepStatus, lang: str) -> Json | None:
    """Return why the step is not done, and the commands that would finish it."""
    if status.is_done:
        return None
    obstacle = status.obstacle or GOAL_NOT_REACHED  # a level has no other
    cause = obstacle.cause
    if obstacle.left_with:
        cause = Text("ex.left-scenario", mismatch_params(obstacle))
    has_changed = status.is_try_begun or status.window.was_upgraded(status.step)
    return {
        "why": text(cause, lang),
        "repair": status.repair_commands,
        "isOffTrack": has_changed and not obstacle.is_on_track,
    }


def _previous_verdicts(status: StepStatus) -> list[Mark]:
    """Return the verdicts of the step before, until work on this one begins."""
    if status.number == 1 or len(status.journal) > 1:
        return []
    previous = status.exercise.steps[status.number - 2]
    return without_early_verdicts(status.marks, previous).verdicts(previous.id)


def _mark_to_json(
    mark: Mark, params: Variables, lang: str, positions: Mapping[str, int]
) -> Json:
    """Return a scored item; a prediction's also says what happened, and why."""
    details = (text(part, lang) for part in outcome(mark, lang, params))
    evidence = [positions[name] for name in mark.evidence if name in positions]
    return {
        "passed": mark.passed,
        "title": mark.title.render(lang, params),
        "score": mark.score,
        "most": mark.max_score,
        "details": " ".join(details),
        "reply": mark.reply.render(lang, params) if mark.reply else "",
        "isWrong": mark.passed is False and bool(mark.predicted),
        "position": max(evidence, default=None),
    }


def _answer_choices(question: Question, sids: tuple[int, ...]) -> list[str]:
    """Return the answers to offer as buttons; none if the answer must be typed."""
    if question.kind == "node":
        return [f"n{sid}" for sid in sids]
    count = len(question.options) if question.kind == "choice" else 0
    return [str(number + 1) for number in range(count)]
