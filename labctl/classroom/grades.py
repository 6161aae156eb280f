"""Grades for a notebook or a script: `points` returns a submission's score.

Grading needs the commands, which this group may not import, so it runs `labctl grade`:
once for the score, and once for the text.
"""

import json
import subprocess
import sys
from pathlib import Path

from labctl.base.i18n.text import Text, text
from labctl.base.shipped import our_environment, python
from labctl.classroom.exercises.names import id_of


def points(  # noqa: PLR0913  (the options of `grade`)
    file: str | Path,
    exercise: str,
    *,
    out_of: float | None = None,
    lang: str = "en",
    run_code: bool = False,
    yes: bool = False,
) -> float:
    """Print a submission's results; return its score, scaled to `out_of` if given.

    nbgrader takes a cell's result as its score, so end the cell with this call.  A
    file that is missing, damaged, of another exercise or with code that is not
    confirmed raises ValueError, which nbgrader scores as zero.

    `run_code` confirms code by running it in a container; with `yes`, also without one.
    """
    options = ["--lang", lang]
    if run_code:
        options.append("--run-code")
    if yes:
        options.append("--yes")
    results = json.loads(_report(file, "json", options))["submissions"]
    if len(results) != 1:
        raise ValueError(f"{file} holds {len(results)} submissions, not one")
    (result,) = results
    if result["refused"]:
        raise ValueError(f"{file}: {result['refused']}")
    name, score, max_score = result["exercise"], result["score"], result["max_score"]
    if name not in (exercise, id_of(exercise)):
        raise ValueError(f"{file} is a submission of {name}, not {exercise}")
    if result.get("unconfirmed_stages"):
        raise ValueError(
            text(Text("grade.code.unconfirmed.points", {"file": file}), lang)
        )
    sys.stdout.write(_report(file, "text", options))
    if out_of is None or not max_score:
        return float(score)
    return out_of * float(score / max_score)


def _report(file: str | Path, form: str, options: list[str]) -> str:
    """Return what `labctl grade` prints; ValueError with its error, if nothing."""
    args = ("grade", "--format", form, *options, "--", str(file))
    done = subprocess.run(  # noqa: S603  (our own program)
        python("-m", "labctl", *args),
        env=our_environment(),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    if not done.stdout:
        raise ValueError(f"{file}: {done.stderr.strip()}")
    return done.stdout
