"""The name that `ex start --student` was given last; it selects later exercises' cases.

An attempt cannot stand in for it: one that was begun without a name stays common.
"""

from pathlib import Path

from labctl.base.system.atomic import write_atomically
from labctl.core.files.ownership import may_replace

_FILE = "student"
_CONTENT = r".{0,200}"  # one line, without a line break


def remember_name(classroom: Path, name: str) -> None:
    """Store the name in the folder of all attempts, unless the file is the user's."""
    if may_replace(classroom / _FILE, _CONTENT):
        classroom.mkdir(parents=True, exist_ok=True)
        write_atomically(classroom / _FILE, name.encode())


def was_name_asked(classroom: Path) -> bool:
    """Return whether the student has given a name, or has chosen to give none."""
    return (classroom / _FILE).exists()


def remembered_name(classroom: Path) -> str:
    """Return the stored name; "" if there is none."""
    try:
        if not may_replace(classroom / _FILE, _CONTENT):
            return ""
        return (classroom / _FILE).read_text(encoding="utf-8")
    except (OSError, ValueError):
        return ""
