"""The current step of an exercise, and the one thing that the student does next."""

from pathlib import Path
from typing import Any

from labctl.base.console.console import Console
from labctl.base.console.content import plain, resolve
from labctl.base.console.spans import SpanStream
from labctl.base.errors import LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text, text
from labctl.base.system.inputs import read_text
from labctl.classroom.attempts import attempt, storage
from labctl.classroom.attempts.checklist import outcome
from labctl.classroom.attempts.exhibit import print_exhibit
from labctl.classroom.attempts.feedback import goal_of, mismatch_params
from labctl.classroom.attempts.step_status import Action, StepStatus
from labctl.classroom.attempts.submission import file_name
from labctl.classroom.exercises.exercise import Question, Variables
from labctl.classroom.journal import CommandGiven, events_of
from labctl.classroom.scoring.mark import Mark
from labctl.core.lab.open_lab import open_lab
from labctl.core.lab.runs import current_recording
from labctl.site import terminal
from labctl.site.names import signature_of

Json = dict[str, Any]
_UNTRACED = ("labctl wait", "labctl doctor")  # they remain until a later one has run


def card(lang: str, last_line: str = "") -> Json | None:
    """Return the card of the current step; None without an exercise.

    `last_line` was run last. `frontend/site/exercise-step.js` describes the fields.
    """
    try:
        active = storage.current()
    except LabError:
        return None
    status = StepStatus(active, Console(lang))
    exercise, step = status.exercise, status.step
    marks = status.shown_marks
    params = marks.variables
    hint = status.next_hint
    questions = [] if status.is_finished else status.questions_to_ask
    command = "" if questions else _next_command(status, last_line)
    is_solved = (status.is_finished or status.is_done) and not (questions or command)
    planned = () if active.lab_is_up or is_solved else step.started_sids
    is_new = status.is_untouched and (step.starts_lab or status.number == 1)
    is_unexplained = status.obstacle and status.obstacle.cause.key == "blocked.outcome"
    files = _files_of(status)
    return {
        "id": exercise.id,
        "attempt": active.began_ms,
        **signature_of(active),
        "title": exercise.title.render(lang, {}),
        "subject": "clients"
        if exercise.is_about_clients and not planned
        else "servers",
        "planned": planned,
        "needsClearing": active.lab_is_up and is_new and not step.puzzle,
        "hasLab": not attempt.is_complete(active) or _owns_lab(status, lang),
        "exhibit": _exhibit(status, files, lang),
        "step": status.number,
        "steps": len(exercise.steps),
        "text": step.say.render(lang, params),
        "predictions": [
            (
                x.ask.render(lang, params),
                x.shown(status.predictions[x.id], lang, params),
            )
            for x in step.questions
            if x.id in status.predictions
        ],
        "question": _question(questions[0], status, lang) if questions else None,
        "command": command,
        "commands": status.listed_commands,
        "goal": _goal(status, lang),
        "files": [(name, join_command(("edit", str(files[name])))) for name in files],
        "hints": [x.text.render(lang, params) for x in status.hints_taken],
        "cost": hint.cost if hint and not is_solved else None,
        "marks": [
            _mark_to_json(mark, params, lang)
            for mark in marks.of(step.id)
            if mark.passed is not None and (is_solved or is_unexplained)
        ],
        "score": marks.score,
        "most": marks.max_score,
        "isSolved": is_solved,
        "isChecked": status.is_finished,
        "explanation": step.explanation(params).render(lang, params)
        if is_solved
        else "",
        "obstacle": _obstacle(status, lang),
        "submission": file_name(exercise.public_name, active.student),
        "wasSubmitted": active.was_submitted,
    }


def _next_command(status: StepStatus, last_line: str) -> str:
    """Return the command to run now; "" if there is none, as on the way to a goal."""
    lines = []
    if status.next_action is Action.CHECK:
        # The checks may pass before the last command, which has more to show.
        given = events_of(CommandGiven, status.window.records)
        done = [join_command(("labctl", *event.words)) for event in given]
        if done and done == status.listed_commands[: len(done)]:
            lines = status.listed_commands[len(done) :]
    elif status.next_action is Action.RUN:
        lines = status.remaining_commands
    elif status.next_action is Action.REPAIR:
        lines = status.repair_commands
    if len(lines) > 1 and lines[0] == last_line and last_line.startswith(_UNTRACED):
        return lines[1]
    return lines[0] if lines else ""


def _owns_lab(status: StepStatus, lang: str) -> bool:
    """Return whether the lab is still the one in which the attempt was finished."""
    if not status.attempt.lab_is_up:
        return status.step.is_exhibit
    lab = open_lab(status.attempt.lab, Console(lang))
    return current_recording(lab).records[0] in status.records


def _question(question: Question, status: StepStatus, lang: str) -> Json:
    """Return a question; without choices, its answer is typed."""
    params = status.marks.variables
    count = len(question.options) if question.kind == "choice" else 0
    choices = [str(number + 1) for number in range(count)]
    if question.kind == "node":
        choices = [f"n{sid}" for sid in status.server_ids]
    return {
        "id": question.id,
        "kind": question.kind,
        "ask": question.ask.render(lang, params),
        "options": [name.render(lang, params) for name in question.names],
        "choices": choices,
    }


def _goal(status: StepStatus, lang: str) -> list[str]:
    """Return the lines of a step's goal, each with a label; none if it has commands."""
    if not status.step.is_goal:
        return []
    return [
        plain(resolve([Text(f"label.{label}"), " ", content], lang, ""))
        for label, content in goal_of(status, lang)
    ]


def _files_of(status: StepStatus) -> dict[str, Path]:
    """Return the files in the folders that the step's commands name, or else all."""
    root = status.attempt.files
    paths = sorted(filter(Path.is_file, root.rglob("*")))
    files = {path.relative_to(root).as_posix(): path for path in paths}
    commands = " ".join(status.step.do)
    named = [name for name in files if f"{{files}}/{name.split('/')[0]}/" in commands]
    return {name: files[name] for name in named or files}


def _exhibit(status: StepStatus, files: dict[str, Path], lang: str) -> object:
    """Return what is shown in place of the picture: a log, a narrated run, or files."""
    display = SpanStream()
    console = Console(lang, out=display)
    if status.step.is_exhibit:
        print_exhibit(status, console)
    elif files and not status.attempt.lab_is_up:
        for name, path in files.items():
            console.heading(name)
            console.file(read_text(path))
    else:
        return None
    return terminal.visible_spans(display, None)


def _obstacle(status: StepStatus, lang: str) -> str:
    """Return what has gone wrong in the step, if anything."""
    obstacle, action = status.obstacle, status.next_action
    needs_repair = action is Action.REPAIR and status.is_try_begun
    if not obstacle or not (needs_repair or action is Action.RETRY):
        return ""
    if obstacle.left_with:
        return text(Text("ex.left-scenario", mismatch_params(obstacle)), lang)
    return text(obstacle.cause, lang)


def _mark_to_json(mark: Mark, params: Variables, lang: str) -> Json:
    """Return a scored item; a prediction's also says what happened, and why."""
    details = (text(part, lang) for part in outcome(mark, lang, params))
    return {
        "passed": mark.passed,
        "title": mark.title.render(lang, params),
        "score": mark.score,
        "most": mark.max_score,
        "details": " ".join(details),
        "reply": mark.reply.render(lang, params) if mark.reply else "",
    }
