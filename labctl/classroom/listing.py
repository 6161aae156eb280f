"""`ex ls`: the course's exercises with the student's progress, and what comes next."""

import math
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.theme import GOOD, NOTE, Mark
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.classroom.attempts import attempt, storage
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.earned import settle
from labctl.classroom.attempts.feedback import duration_of
from labctl.classroom.attempts.step_status import StepStatus
from labctl.classroom.exercises import library
from labctl.classroom.exercises.course import (
    CHAPTER_OF,
    LEVEL_OF,
    OPTIONAL,
    next_exercise,
)
from labctl.classroom.exercises.exercise import Exercise
from labctl.classroom.levels.level_map import chapters, level_ids

_BAR_CELLS = 20
_NEARBY_ROWS = 2  # before and after the next exercise


class Progress(NamedTuple):
    """The exercises in the course's order, and how far the student has come."""

    exercises: Sequence[Exercise]  # without their steps
    attempts: Mapping[str, Attempt]
    finished: set[str]  # levels too

    def next_exercise(self, after: str = "") -> Exercise | None:
        """Return the exercise to do next; `after` has just been finished."""
        return next_exercise(self.exercises, self.attempts, self.finished, after)

    def next_level(self) -> str:
        """Return the first level that is not solved; "" if there is none."""
        return next((name for name in level_ids() if name not in self.finished), "")

    def level_after(self, finished: str) -> str:
        """Return the chapter's level, if its last exercise has just been finished."""
        chapter, following = CHAPTER_OF.get(finished, 0), self.next_exercise(finished)
        level = LEVEL_OF.get(chapter, "")
        has_more = following is not None and CHAPTER_OF.get(following.id) == chapter
        return "" if has_more or level in self.attempts else level

    def is_detour(self, level: str) -> bool:
        """Return whether a level was played for its chapter, on the course's way."""
        chapters_done = {CHAPTER_OF.get(name) for name in self.finished}
        return level in (LEVEL_OF.get(number or 0) for number in chapters_done)


def read_progress(console: Console) -> Progress:
    """Return the progress; a last step that is done counts without `ex check`."""
    attempts = storage.stored_attempts()
    finished = set()
    for name, active in attempts.items():
        with suppress(LabError):  # an unreadable lab must not hide the other exercises
            status = StepStatus(active, console)
            if status.is_last and (status.is_finished or status.is_done):
                finished.add(name)
    return Progress(library.summaries(), attempts, finished)


def ls(console: Console) -> None:
    """List the exercises by chapter, and the groups of levels."""
    progress = read_progress(console)
    following = progress.next_exercise()
    show_count(progress, console)
    _show_table(progress.exercises, progress, following, console)
    console.note(Text("ex.ls.optional"))
    if console.is_verbose:
        _show_variants(progress.exercises, console)
    _show_levels(progress, console)
    console.suggest(recommendation(progress, console), *level_offers(progress))


def show_count(progress: Progress, console: Console, *, levels: bool = False) -> None:
    """Print how many exercises, or levels, are finished, with a bar."""
    names = level_ids() if levels else [item.id for item in progress.exercises]
    count = len(progress.finished.intersection(names))
    filled = math.ceil(_BAR_CELLS * count / len(names))
    bar: Content = [Styled("━" * filled, GOOD), "─" * (_BAR_CELLS - filled), "  "]
    title = Text("level.head" if levels else "ex.ls.head")
    counts = Text("ex.ls.count", {"finished": count, "all": len(names)})
    console.heading([title, "  ", "" if console.plain else Styled(bar, NOTE), counts])


def show_nearby(progress: Progress, following: Exercise, console: Console) -> None:
    """Print the few rows around the next exercise."""
    exercises = [
        exercise
        for exercise in progress.exercises
        if exercise.id not in OPTIONAL
        or exercise.id in (following.id, *progress.attempts)
    ]
    index = exercises.index(following)
    nearby = exercises[max(index - _NEARBY_ROWS, 0) : index + _NEARBY_ROWS + 1]
    _show_table(nearby, progress, following, console)
    console.note(Text("ex.none.hint"))


def _show_table(
    exercises: Sequence[Exercise],
    progress: Progress,
    following: Exercise | None,
    console: Console,
) -> None:
    rows: list[dict[str, Content]] = []
    previous: int | None = 0
    for exercise in exercises:
        chapter = CHAPTER_OF.get(exercise.id)
        heading = Text("ex.ls.chapter" if chapter else "ex.ls.own", {"number": chapter})
        mark, standing = standing_of(exercise, progress, console)
        if exercise == following:
            mark = Mark.CURRENT
        name = Styled(exercise.public_name, mark.text_role)
        rows.append(
            {
                "chapter": Styled("" if chapter == previous else heading, NOTE),
                "name": [Styled(mark.glyph, mark.role), " ", name],
                "title": Styled(exercise.title.render(console.lang, {}), name.role),
                "standing": standing,
            }
        )
        previous = chapter
    console.gap()
    console.table(rows, shortened="title", headings=False)


def standing_of(
    exercise: Exercise, progress: Progress, console: Console
) -> tuple[Mark, Content]:
    """Return an exercise's mark with its points, or else with its duration."""
    active = progress.attempts.get(exercise.id)
    if active and exercise.id in progress.finished:
        score, most = active.final_points or _settled_points(active, console)
        points = Text("ex.points", {"score": f"{score:g}", "most": f"{most:g}"})
        return Mark.GOOD, points
    if active:
        return Mark.PENDING, Text("ex.ls.begun")
    footnote = " *" if exercise.id in OPTIONAL else ""
    return Mark.NONE, Styled([duration_of(exercise), footnote], NOTE)


def _settled_points(active: Attempt, console: Console) -> tuple[float, float]:
    """Return a solved exercise's points, and finish its last step if that is open."""
    if attempt.is_complete(active):
        marks = StepStatus(active, console).marks
    else:
        with storage.locked("ex ls"):
            marks = settle(storage.reread(active), console)
    return marks.score, marks.max_score


def _show_variants(exercises: Sequence[Exercise], console: Console) -> None:
    for exercise in exercises:
        for variant in library.find(exercise.id).variants:
            params = {"name": exercise.public_name, "id": variant.id}
            params["title"] = variant.title.render(console.lang, {})
            console.note(Text("ex.ls.variant", params))


def _show_levels(progress: Progress, console: Console) -> None:
    """Print each group of levels with its next one, or with all of them under `-v`."""
    console.heading(Text("level.map"))
    rows: list[dict[str, Content]] = []
    for group in chapters():
        unsolved = [name for name in group.levels if name not in progress.finished]
        names: list[Content] = [
            [Styled("" if name in unsolved else Mark.GOOD.glyph, GOOD), name, " "]
            for name in (group.levels if console.is_verbose else unsolved[:1])
        ]
        total = len(group.levels)
        count = f"{total - len(unsolved)}/{total}"
        title = group.title.render(console.lang, {})
        rows.append({"group": title, "count": Styled(count, NOTE), "levels": names})
    console.table(rows, headings=False)
    if not console.is_verbose:
        console.note(Text("level.map.more"))


def recommendation(progress: Progress, console: Console, after: str = "") -> Text:
    """Offer the next exercise, and name the chapter that prepares for it."""
    exercise = progress.next_exercise(after)
    if exercise is None:
        return Text("ex.ls.all-finished")
    params: dict[str, object] = {"id": exercise.public_name}
    if exercise.id in progress.attempts:
        return Text("ex.ls.next.unfinished", params)
    if console.is_interactive and not progress.attempts:
        return Text("ex.ls.next.guide")
    if chapter := CHAPTER_OF.get(exercise.id):
        is_same = chapter == CHAPTER_OF.get(after)
        key = "ex.ls.next.same-chapter" if is_same else "ex.ls.next.chapter"
        return Text(key, params | {"chapter": chapter})
    return Text("ex.ls.next", params)


def level_offers(progress: Progress) -> list[Text]:
    """Return the suggestion to start the first unsolved level, if there is one."""
    name = progress.next_level()
    return [Text("level.next", {"id": name})] if name else []
