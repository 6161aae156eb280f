"""The current step of an exercise, with the command behind each of its buttons."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from labctl.classroom.attempts import attempt
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.checklist import outcome
from labctl.classroom.attempts.feedback import (
    commands,
    goal_of,
    mismatch_params,
    repair_commands,
)
from labctl.classroom.attempts.obstacles import find_obstacle
from labctl.classroom.attempts.pending import without_early_verdicts
from labctl.classroom.attempts.submission import file_name
from labctl.classroom.exercises.exercise import (
    DEFAULT_STUDENT,
    Question,
    Step,
    Variables,
)
from labctl.classroom.journal import PredictionLocked, events_of
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import Marks, split
from labctl.classroom.scoring.moments import numbers
from labctl.classroom.scoring.verdicts import is_action
from labctl.console.console import Console
from labctl.console.content import plain, resolve
from labctl.errors import LabError
from labctl.i18n.quoting import join_command
from labctl.i18n.text import Text, text
from node.events import Record

# An exercise about one of these opens on the picture of clients.
_CLIENT_CONCEPTS = {"session", "ephemeral", "watch", "version"}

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
    exercise = active.exercise
    step = attempt.step_of(active)
    marks, records = attempt.marks(active, Console(lang))
    is_finished = attempt.is_finished(active.journal)
    is_solved = is_finished or attempt.is_solved(active, marks)
    obstacle = None if marks.is_done(step) else _obstacle(active, marks, records, lang)
    marks = without_early_verdicts(marks, step)
    params = marks.variables
    locked = events_of(PredictionLocked, attempt.journal_of_step(active))
    predictions = {event.question: event.answer for event in locked}
    _, hint = attempt.next_hint(active, marks) or (0, None)
    positions = numbers(shown)
    explanation = step.explanation(params).render(lang, params)
    return {
        "id": exercise.id,
        "attempt": active.began_ms,
        "student": "" if active.student == DEFAULT_STUDENT else active.student,
        "untouched": len(active.journal) == 1,
        "title": exercise.title.render(lang, {}),
        "subject": "clients" if _CLIENT_CONCEPTS & {*exercise.concepts} else "servers",
        "step": exercise.steps.index(step) + 1,
        "steps": len(exercise.steps),
        "text": step.say.render(lang, params),
        "first": ["labctl ex look"] if step.is_exhibit else [],
        "questions": _questions(step, predictions, sids, params, lang),
        "commands": commands(exercise, step, params, active.lab),
        "goal": _goal(active, step, params, lang),
        "files": _editable_files(active.files),
        "hints": [x.text.render(lang, params) for x in attempt.hints_taken(active)],
        "cost": hint and (0 if is_solved else hint.cost),
        "marks": [
            _mark_to_json(mark, params, lang, positions)
            for mark in marks.of(step.id)
            if mark.passed is not None and len(predictions) == len(step.questions)
        ],
        "previous": [
            _mark_to_json(mark, params, lang, {})
            for mark in _previous_verdicts(active, marks)
        ],
        "score": marks.score,
        "most": marks.max_score,
        "isSolved": is_solved,
        "isChecked": is_finished,
        "explanation": explanation if is_solved else "",
        "obstacle": obstacle,
        "submission": file_name(exercise.public_name, active.student),
    }


def _questions(
    step: Step,
    predictions: Mapping[str, str],
    sids: tuple[int, ...],
    params: Variables,
    lang: str,
) -> list[Json]:
    return [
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
    ]


def _goal(active: Attempt, step: Step, params: Variables, lang: str) -> list[str]:
    """Return the lines of a step's goal, each with a label; none if it has commands."""
    if not step.is_goal:
        return []
    return [
        plain(resolve([Text(f"label.{label}"), " ", content], lang, ""))
        for label, content in goal_of(active, step, params, lang)
    ]


def _editable_files(folder: Path) -> list[tuple[str, str]]:
    """Return each file's name, and the command that edits it."""
    return [
        (path.relative_to(folder).as_posix(), join_command(("edit", str(path))))
        for path in sorted(filter(Path.is_file, folder.rglob("*")))
    ]


def _obstacle(active: Attempt, marks: Marks, records: list[Record], lang: str) -> Json:
    """Return why the step is not done, and the commands that would finish it."""
    step = attempt.step_of(active)
    window = split(active.exercise, records)[step.id]
    has_lab = attempt.has_lab(active, Console(lang))
    obstacle = find_obstacle(step, window, marks, has_lab=has_lab)
    cause = obstacle.cause
    if obstacle.left_with:
        cause = Text("ex.left-scenario", mismatch_params(obstacle))
    has_changed = any(map(is_action, window.records)) or window.was_upgraded(step)
    return {
        "why": text(cause, lang),
        "repair": repair_commands(active, obstacle) if obstacle.repair else [],
        "isOffTrack": has_changed and not obstacle.is_on_track,
    }


def _previous_verdicts(active: Attempt, marks: Marks) -> list[Mark]:
    """Return the verdicts of the step before, until work on this one begins."""
    steps = active.exercise.steps
    index = steps.index(attempt.step_of(active))
    if index == 0 or len(attempt.journal_of_step(active)) > 1:
        return []
    previous = steps[index - 1]
    return without_early_verdicts(marks, previous).verdicts(previous.id)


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
