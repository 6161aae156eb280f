"""The copy of its exercise's file that every attempt and submission keeps.

A submission's copy is untrusted. It only selects among the teacher's own files, until
the teacher has seen how it differs and has accepted it into the archive.
"""

import difflib
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from labctl.base.console.glyphs import one_line
from labctl.base.errors import CONFLICT, LabError
from labctl.base.system.atomic import write_new
from labctl.base.system.inputs import read_text
from labctl.classroom.exercises.folders import (
    current_versions,
    next_archive_path,
    versions,
)

_ID_LENGTH = 16  # hex digits: too many to make a second copy with the same id


class UnknownCopy(NamedTuple):
    """A copy that none of the teacher's files matches."""

    text: str
    path: Path  # the teacher's file

    @property
    def id(self) -> str:
        """The name by which the teacher accepts exactly this text."""
        return id_of(self.text)

    @property
    def closest(self) -> Path:
        """The teacher's version from which the copy differs least."""
        newest_first = [path for _, path in sorted(versions(self.path).items())[::-1]]
        return min(newest_first, key=lambda path: len(self.difference(path)))

    def difference(self, version: Path) -> list[str]:
        """Return the changes that lead from a file of the teacher's to the copy."""
        ours = read_text(version).split("\n")
        lines = difflib.unified_diff(ours, self.text.split("\n"), n=1, lineterm="")
        # Control characters are spelled out, or a copy could hide a change with them.
        return [one_line(line) for line in list(lines)[2:]]  # without file names

    def archive(self) -> Path:
        """Store the copy as an earlier version of the teacher's file; return where."""
        if len(current_versions(self.path)) > 1:  # it would renumber those
            raise LabError.of("grade.accept.layout", CONFLICT, folder=self.path.parent)
        path = next_archive_path(self.path)
        path.parent.mkdir(parents=True, exist_ok=True)
        write_new(path, self.text.encode(), durable=True)
        return path


def id_of(text: str) -> str:
    """Return the id of a copy."""
    return sha256(text.encode()).hexdigest()[:_ID_LENGTH]


def known_ids(path: Path) -> set[str]:
    """Return the ids that copies of an exercise's files would have."""
    return {id_of(read_text(version)) for version in versions(path).values()}
