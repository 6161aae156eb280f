"""Finds a student's name in the path of a Python file or a test result."""

import re
from collections import Counter
from collections.abc import Iterator
from os.path import commonprefix
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from labctl.classroom.grader.downloads import SubmissionFile, uploader_of
from labctl.classroom.lms.identify import RosterIndex
from labctl.classroom.lms.roster import Roster, plain
from node.usercode.runner import printable

_SUFFIX = re.compile(
    r"(\.zip|( ?\(\d+\))?\.(py(\.txt)?|java))?(\.xml)?$", re.IGNORECASE
)  # "a (1).py", or its test result
_NOBODY = (
    r"solution|submission|homework|final|src|code|^main$|hw ?\d?|v\d|作业\d?"
    r"|results?|junit|report"
)
_ORDINAL = re.compile(r"(?<!\d)\d{1,4}(?!\d)")  # a class's "week 2" is nobody's id


class Name(NamedTuple):
    """A part of a path that may name a student."""

    text: str
    parent: tuple[str, ...]  # the parts before it
    is_folder: bool = True


class PathNames:
    """The names in the paths of a class's files."""

    def __init__(self, files: dict[SubmissionFile, str], roster: Roster | None) -> None:
        """`files` has the track of each file."""
        self._tracks = {x: files[x] for x in files if not uploader_of(x.name)}
        self._index = RosterIndex(roster) if roster else None
        self._file_counts = Counter(self._tracks.values())
        folders = [PurePosixPath(file.name).parent.parts for file in self._tracks]
        self._shared_depth = len(commonprefix(folders))  # noqa: RUF071  (by parts)
        distinct = {
            (len(name.parent), plain(name.text), track)
            for file, track in self._tracks.items()
            for name in _names_in(file.name, track)
        }
        self._variety = Counter(depth for depth, _, _ in distinct)

    def student_of(self, file: SubmissionFile) -> list[Name]:
        """Return the student's name; several names if the path leaves a doubt."""
        if uploader := uploader_of(file.name):
            return [Name(uploader.name, ())]
        track = self._tracks[file]
        names = list(_names_in(file.name, track))
        own = [name for name in names if len(name.parent) >= self._shared_depth]
        folder = Name(Path(file.path).parent.name, PurePosixPath(file.name).parts[:-1])
        shared = [name for name in names if name not in own]
        unnumbered = [name for name in shared if not _ORDINAL.search(name.text)]
        listed = self._on_roster(own + unnumbered)
        if not listed and (not own or self._file_counts[track] == 1):
            # The download may be one student's, with a named folder around all files.
            listed = self._on_roster([*shared, folder])
        return listed or self._most_varied(own) or shared[-1:] or [folder]

    def _on_roster(self, names: list[Name]) -> list[Name]:
        """Return the most precise name of a listed student, or those that disagree."""
        if (index := self._index) is None:
            return []
        found = {name: index.signers(name.text) for name in names}
        listed = sorted(filter(found.get, names), key=lambda name: len(found[name]))
        mentions = (x for name in listed for x in index.mentions(name.text))
        do_agree = all(x in mention for mention in mentions for x in found[listed[0]])
        return listed[:1] if do_agree else listed

    def _most_varied(self, names: list[Name]) -> list[Name]:
        """Return the names at the depth that tells the most files apart."""
        most = max((self._variety[len(name.parent)] for name in names), default=0)
        best = [name for name in names if self._variety[len(name.parent)] == most]
        do_agree = all(plain(name.text) in plain(best[0].text) for name in best)
        return best[:1] if do_agree else best


def _names_in(path: str, track: str) -> Iterator[Name]:
    """Yield the parts that say more than what the file is: "ada" for ada_lock_v2.py."""
    parts = PurePosixPath(path).parts
    track_words = (track.replace("-", ""), *track.split("-"))
    filler = "|".join([_NOBODY, *(re.escape(word) for word in track_words if word)])
    for depth, part in enumerate(parts):
        stem = printable(_SUFFIX.sub("", part))
        spaced = re.sub(r"[_-]", " ", stem)
        words = re.sub(rf"\b({filler})\b", " ", spaced, flags=re.IGNORECASE).split()
        is_folder = depth < len(parts) - 1
        if any(map(plain, words)):
            name = stem if is_folder else " ".join(words)
            yield Name(name, parts[:depth], is_folder)
