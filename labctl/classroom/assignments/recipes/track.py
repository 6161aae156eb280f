"""Registers the recipe assignments; the search is imported lazily."""

from functools import partial
from pathlib import Path

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.constants import STAGES
from labctl.classroom.assignments.report import Answers, Report
from labctl.classroom.assignments.track import Progress, Track

_FUNCTIONS = {
    "counter": "increment",
    "watcher": "watch_config",
    "lock": "run_locked",
    "election": "elect",
    "fencing": "run_fenced",
    "reader": "read_latest",
}


def _starter_source(name: str, lang: str) -> str:
    """Return a recipe's starter file, followed by the shared notes on `zk`."""
    folder = Path(__file__).with_name("starters")
    parts = (folder / f"{part}.{lang}.txt" for part in (name, "kazoo"))
    return "\n\n".join(path.read_text("utf-8") for path in parts)


def _check(name: str, source: Source, progress: Progress) -> Report:
    from labctl.classroom.assignments.recipes.check import check

    return check(name, source, progress)


def _replay(name: str, answers: Answers, progress: Progress) -> Report:
    from labctl.classroom.assignments.recipes.check import replay

    return replay(name, answers, progress)


TRACKS = tuple(
    Track(
        name,
        (function,),
        partial(_starter_source, name),
        partial(_check, name),
        partial(_replay, name),
        STAGES,
    )
    for name, function in _FUNCTIONS.items()
)
