"""Finds the assignment that a student's file belongs to, and checks the file."""

import ast
from collections.abc import Mapping, Sequence
from difflib import get_close_matches

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.usercode.election import is_election
from labctl.base.usercode.replication import METHODS, is_replication
from labctl.base.usercode.source import CodeError, Source, is_stub
from labctl.classroom.assignments.election.track import TRACK as ELECTION_TRACK
from labctl.classroom.assignments.recipes.track import TRACKS as RECIPE_TRACKS
from labctl.classroom.assignments.replication.track import TRACK as REPLICATION_TRACK
from labctl.classroom.assignments.report import Report, error_report
from labctl.classroom.assignments.rules.track import TRACK as RULES_TRACK
from labctl.classroom.assignments.track import Progress, Track, no_progress
from labctl.core.execution.breakpoint_hook import ignoring_breakpoints
from node.usercode.election import CLASS_NAME

_TRACKS: tuple[Track, ...] = (
    RULES_TRACK,
    *RECIPE_TRACKS,
    ELECTION_TRACK,
    REPLICATION_TRACK,
)
TRACKS = {track.name: track for track in _TRACKS}


def track_of(source: Source) -> Track:
    """Return the assignment whose functions the file defines, or raise CodeError."""
    functions = source.functions()
    matches = [track for track in _TRACKS if functions.keys() & set(track.functions)]
    # A server's class may have a helper named like a rule, and a recipe such a class.
    if is_election(source) or (CLASS_NAME in source.classes() and not matches):
        return ELECTION_TRACK
    if is_replication(source) or (METHODS.keys() & source.classes() and not matches):
        return REPLICATION_TRACK
    if matches:
        return max(
            matches, key=lambda track: len(functions.keys() & set(track.functions))
        )
    expected = [name for track in _TRACKS for name in track.functions]
    _refuse_misspelled(functions, expected, cutoff=0.6)
    hint = Text("code.no-track.hint", {"names": tuple(TRACKS)})
    raise CodeError(Text("code.no-track"), hint=hint)


def check_spelling(source: Source, track: Track) -> None:
    """Raise CodeError if an unused function looks like a misspelled required one."""
    functions = source.functions()
    used = {node.id for node in ast.walk(source.parse()) if isinstance(node, ast.Name)}
    unused_functions = {
        name: function
        for name, function in functions.items()
        if name not in used and name not in track.functions
    }
    missing_names = [
        name
        for name in track.functions
        if name not in functions or is_stub(functions[name])
    ]
    _refuse_misspelled(unused_functions, missing_names, cutoff=0.8)


def _refuse_misspelled(
    functions: Mapping[str, ast.FunctionDef], expected: Sequence[str], cutoff: float
) -> None:
    for name, function in functions.items():
        if close := get_close_matches(name.lower(), expected, n=1, cutoff=cutoff):
            message = Text("code.misspelled", {"name": name, "close": close[0]})
            raise CodeError(message, function.lineno)


@ignoring_breakpoints()
def check(
    source: Source, progress: Progress = no_progress, first_seed: int | None = None
) -> Report:
    """Check a student's file, at length if there is a seed.  This runs the file."""
    try:
        track = track_of(source)
        check_spelling(source, track)
        if first_seed is None:
            return track.check(source, progress)
        if track.search is None:
            raise LabError.of("code.no-search", USAGE, name=track.name)
        return track.search(source, progress, first_seed)
    except CodeError as error:
        return error_report(error)
