"""Grades for a notebook or a script: `points` returns a submission's score."""

from pathlib import Path

from labctl import commands
from labctl.classroom.exercises.names import id_of
from labctl.classroom.grader.grading import grade
from labctl.classroom.reports.terminal import print_result
from labctl.console.console import Console
from labctl.i18n.quoting import join_command
from labctl.i18n.text import Text


def points(
    file: str | Path, exercise: str, *, out_of: float | None = None, lang: str = "en"
) -> float:
    """Print a submission's results; return its score, scaled to `out_of` if given.

    nbgrader takes a cell's result as its score, so end the cell with this call.  A
    file that is missing, damaged, of another exercise or with code that is not
    confirmed raises ValueError, which nbgrader scores as zero.
    """
    commands.load()  # grading a code exercise runs commands
    console = Console(lang)
    result = grade(Path(file), console)
    if result.why is not None:
        raise ValueError(f"{file}: {console.text(result.why)}")
    if result.exercise not in (exercise, id_of(exercise)):
        raise ValueError(f"{file} is a submission of {result.exercise}, not {exercise}")
    if result.unconfirmed_stages:
        command = join_command(("labctl", "grade", str(file), "--run-code"))
        params = {"files": (str(file),), "command": command}
        raise ValueError(console.text(Text("grade.code.unconfirmed.warning", params)))
    print_result(result, Path(file), console)
    if out_of is None or not result.max_score:
        return float(result.score)
    return out_of * (result.score / result.max_score)
