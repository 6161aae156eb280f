"""Finds the assignment that a student's file belongs to, and checks the file."""

from difflib import get_close_matches

from labctl.code.recipes.track import TRACKS as RECIPE_TRACKS
from labctl.code.report import Report, error_report
from labctl.code.rules.track import TRACK as RULES_TRACK
from labctl.code.track import Progress, Track, no_progress
from labctl.i18n.text import Text
from labctl.usercode.source import CodeError, Source

_TRACKS: tuple[Track, ...] = (RULES_TRACK, *RECIPE_TRACKS)
TRACKS = {track.name: track for track in _TRACKS}


def track_of(source: Source) -> Track:
    """Return the assignment whose functions the file defines, or raise CodeError."""
    functions = source.functions()
    matches = [track for track in _TRACKS if functions.keys() & set(track.functions)]
    if matches:
        return max(
            matches, key=lambda track: len(functions.keys() & set(track.functions))
        )
    expected = [name for track in _TRACKS for name in track.functions]
    for name, function in functions.items():
        if close := get_close_matches(name, expected, n=1):
            message = Text("code.misspelled", {"name": name, "close": close[0]})
            raise CodeError(message, function.lineno)
    hint = Text("code.no-track.hint", {"names": tuple(TRACKS)})
    raise CodeError(Text("code.no-track"), hint=hint)


def check(source: Source, progress: Progress = no_progress) -> Report:
    """Check a student's file.  This runs it."""
    try:
        return track_of(source).check(source, progress)
    except CodeError as error:
        return error_report(error)
