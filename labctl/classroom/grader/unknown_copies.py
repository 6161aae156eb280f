"""Shows a teacher the students' copies that match no file, and accepts them."""

from collections import Counter
from collections.abc import Sequence

from labctl.base.console.console import Console
from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.text import Text
from labctl.classroom.exercises import library
from labctl.classroom.exercises.copies import known_ids
from labctl.classroom.grader.grading import Graded

_SHOWN_MAX = 5  # the most common copies; a whole class has only a few


def accept(ids: Sequence[str], graded: Sequence[Graded], console: Console) -> None:
    """Archive the copies with these ids; one that is there already is left alone."""
    copies = {x.unknown_copy.id: x.unknown_copy for x in graded if x.unknown_copy}
    exercises = {result.exercise for result in graded if result.marks}
    known = {x for name in exercises for x in known_ids(library.path_of(name))}
    for name in ids:
        if name not in copies and name not in known:
            raise LabError.of("grade.accept.none", NO_MATCH, id=name)
    for name in dict.fromkeys(ids):
        if name in copies:
            console.note(Text("grade.accepted", {"path": copies[name].archive()}))


def show_differences(
    graded: Sequence[Graded], console: Console, *, regrade: bool
) -> None:
    """Print how each unknown copy differs from the teacher's file, and what to do."""
    counts = Counter(result.unknown_copy for result in graded if result.unknown_copy)
    for copy, count in counts.most_common(_SHOWN_MAX):
        closest = copy.closest
        params = {"id": copy.id, "path": closest, "count": count}
        console.heading(Text("grade.copy", params))
        for line in copy.difference(closest):
            console.print(line)
        console.warning(Text("grade.copy.accept", params))
    if len(counts) > _SHOWN_MAX:
        console.note(Text("grade.copy.more", {"count": len(counts) - _SHOWN_MAX}))
    if counts and not regrade:
        console.warning(Text("grade.copy.regrade"))
