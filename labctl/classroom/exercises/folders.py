"""Where exercise files live: the user's own, and the bundled ones."""

import os
import re
from pathlib import Path

from labctl.base.shipped import SHIPPED

_BUNDLED_DIR = SHIPPED / "conf" / "exercises"
_ARCHIVE = "archive"
_VERSION_FOLDER = re.compile(r"v([1-9][0-9]{0,3})")


def folders() -> list[Path]:
    """Return the exercise folders: LABCTL_EXERCISES, then the bundled one."""
    user_folder = os.environ.get("LABCTL_EXERCISES")
    return [*([Path(user_folder).expanduser()] if user_folder else []), _BUNDLED_DIR]


def is_file_name(name: str) -> bool:
    """Return whether this names a YAML file, ignoring case."""
    return name.lower().endswith((".yaml", ".yml"))


def is_finder_file(path: Path) -> bool:
    """Return whether this is metadata that a Mac leaves beside the user's files."""
    return path.name.startswith("._") or path.name == ".DS_Store"


def _is_exercise_file(path: Path) -> bool:
    # No id begins with a dot, but a Mac's metadata and editors' lock files do.
    return is_file_name(path.name) and not path.name.startswith(".") and path.is_file()


def by_id() -> dict[str, Path]:
    """Map exercise ids to paths; the user's own override the bundled ones."""
    paths = (
        path for folder in reversed(folders()) for path in sorted(folder.glob("*"))
    )
    return {path.stem: path for path in paths if _is_exercise_file(path)}


def versions(path: Path) -> dict[int, Path]:
    """Return all of an exercise's files by version, the archived ones too."""
    return _numbered(path.parent / _ARCHIVE, path.name) | current_versions(path)


def current_versions(path: Path) -> dict[int, Path]:
    """Return the files that a new attempt may use: NAME.yaml, and any vN/NAME.yaml."""
    files = _numbered(path.parent, path.name) | {version_of(path): path}
    return dict(sorted(files.items()))


def version_of(path: Path) -> int:
    """Return a file's version: that of its folder, or the one after the archive's."""
    folder = path.absolute().parent
    match = _VERSION_FOLDER.fullmatch(folder.name)
    is_archived = folder.parent.name == _ARCHIVE
    if match and (is_archived or (folder.parent / path.name).is_file()):
        return int(match[1])
    return max(_numbered(folder / _ARCHIVE, path.name), default=0) + 1


def next_archive_path(path: Path) -> Path:
    """Return the place in the archive for one more earlier version of this file."""
    return path.parent / _ARCHIVE / f"v{version_of(path)}" / path.name


def _numbered(parent: Path, name: str) -> dict[int, Path]:
    """Return the files `parent`/vN/`name`, by N."""
    files = {}
    for folder in parent.glob("v[0-9]*"):
        match = _VERSION_FOLDER.fullmatch(folder.name)
        if match and (folder / name).is_file():
            files[int(match[1])] = folder / name
    return dict(sorted(files.items()))


def is_lesson(name: str) -> bool:
    """Return whether `ex present NAME` means the built-in lesson."""
    return name == "lesson" and name not in by_id()


def ids() -> list[str]:
    """Return the ids of all exercises."""
    return sorted(by_id())
