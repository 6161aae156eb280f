"""The interface of a coding assignment, used by commands and graders."""

from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.report import Answers, Report

# Called with the number of runs so far and their expected total.
Progress = Callable[[int, int], None]


def no_progress(_done: int, _total: int) -> None:
    """Do nothing; this is the default progress callback."""


class Track(NamedTuple):
    """One assignment: `rules`, a part of the server, or one recipe."""

    name: str  # as in `labctl code new NAME`
    functions: tuple[str, ...]  # a file that defines one of these is for this track
    starter: Callable[[str], str]  # the starter file, by language
    # Must be deterministic.  May raise CodeError instead of returning its report.
    check: Callable[[Source, Progress], Report]
    # Repeats a check from `Report.answers` and runs no student code.  The answers are
    # untrusted: ValueError if they are malformed or incomplete.
    replay: Callable[[Answers, Progress], Report]
    stages: tuple[str, ...]  # the parts that an exercise can give points for
    # Like `check`, with many more random runs from this seed on.
    search: Callable[[Source, Progress, int], Report] | None = None


def starter_beside(module_file: str) -> Callable[[str], str]:
    """Return a `Track.starter` that reads the files `starter.LANG.txt` by a module."""
    folder = Path(module_file).parent
    return lambda lang: (folder / f"starter.{lang}.txt").read_text("utf-8")


def filename_of(track: str) -> str:
    """Return the name of the student's file for an assignment."""
    return f"{track.replace('-', '_')}.py"
