"""The browser's list of exercises, which is that of `labctl ex ls`."""

from contextlib import suppress
from typing import Any

from labctl.base.console.console import Console
from labctl.base.console.content import plain, resolve
from labctl.base.console.theme import Mark
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text, text
from labctl.classroom import listing
from labctl.classroom.attempts.feedback import duration_of
from labctl.classroom.attempts.storage import exercise_name
from labctl.classroom.exercises import library
from labctl.classroom.exercises.course import CHAPTER_OF, OPTIONAL
from labctl.classroom.exercises.exercise import DEFAULT_STUDENT, seed_of

Json = dict[str, Any]


def rows(lang: str) -> list[Json]:
    """Return what the page shows of each exercise before Python runs."""
    return [_row(summary.id, lang) for summary in library.summaries()]


def _row(name: str, lang: str) -> Json:
    exercise = library.find(name)
    variables = exercise.variables_for(seed_of(DEFAULT_STUDENT, name))
    introduction = exercise.steps[0].say.render(lang, {**variables, "files": "…"})
    if library.has_cases(name) or exercise.choices:
        introduction = text(Text("site.example", {"step": introduction}), lang)
    return {
        "id": name,
        "name": exercise.public_name,
        "title": exercise.title.render(lang, {}),
        "chapter": CHAPTER_OF.get(name, 0),
        "duration": text(duration_of(exercise), lang),
        "isOptional": name in OPTIONAL,
        "track": min(exercise.tracks, default=""),
        "introduction": introduction,
    }


def progress(lang: str, after: str) -> Json:
    """Return the standing of each attempt, and the next exercise."""
    console = Console(lang)
    found = listing.read_progress(console)
    standings = {}
    for exercise in found.exercises:
        if exercise.id in found.attempts:
            mark, words = listing.standing_of(exercise, found, console)
            standings[exercise.id] = (
                mark is Mark.GOOD,
                plain(resolve(words, lang, "")),
            )
    following = found.next_exercise(after)
    return {"standings": standings, "next": following and following.id}


def id_of(name: str) -> str:
    """Return the id of the exercise that `ex start` takes this name for, or ""."""
    with suppress(LabError):  # the command says what is wrong
        return library.find(exercise_name(name)).id
    return ""
