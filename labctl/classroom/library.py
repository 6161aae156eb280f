"""Where exercises are found: shipped ones by their id, a teacher's own by path."""

import difflib
from functools import lru_cache
from pathlib import Path

from labctl.classroom.exercise import Exercise
from labctl.classroom.folders import by_id, ids, is_file_name
from labctl.classroom.load import load
from labctl.errors import NO_MATCH, LabError
from labctl.shipped import SHIPPED
from labctl.words.phrase import Phrase


def files() -> list[Path]:
    """Return all exercise files, easiest first; the user's take precedence."""
    return sorted(by_id().values(), key=lambda path: (find(str(path)).level, path.stem))


def find(name: str, variant: str = "") -> Exercise:
    """Return the exercise of this id, or the one in this file."""
    path = path_of(name)
    return _loaded(path, path.stat().st_mtime_ns, variant)


@lru_cache(maxsize=64)
def _loaded(path: Path, _mtime_ns: int, variant: str) -> Exercise:
    return load(path, variant)


def path_of(name: str) -> Path:
    """Return the file that is meant by an id or a path."""
    if is_file_name(name) and Path(name).is_file():
        return Path(name)
    # These need Apache ZooKeeper, so they are not listed with the course's.
    with_java = {one.stem: one for one in SHIPPED.glob("conf/java/*.yaml")}
    if path := (with_java | by_id()).get(name):
        return path
    if Path(name).is_file():
        raise LabError.of("ex.suffix", NO_MATCH, name=name)
    near = difflib.get_close_matches(name, ids(), 1, 0.6)
    hint = Phrase("ex.none.hint")
    if near:
        hint = Phrase("ex.none.near", {"name": near[0]})
    raise LabError(Phrase("ex.none", {"name": name}), hint, NO_MATCH)
