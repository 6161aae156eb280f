"""Matches a submission to roster entries; ambiguous names are never guessed."""

import re
import unicodedata
from collections import defaultdict

from labctl.classroom.lms.downloads import Uploader
from labctl.classroom.lms.roster import IDS, Roster, Student, plain


class RosterIndex:
    """A roster, indexed by ids and by names."""

    def __init__(self, roster: Roster) -> None:
        self.roster = roster
        self.by_id: dict[str, list[Student]] = defaultdict(list)
        self.by_name: dict[str, list[Student]] = defaultdict(list)
        for student in roster.students:
            for identifier in {_normalize(student.get(kind)) for kind in IDS} - {""}:
                self.by_id[identifier].append(student)
            for spelling in _spellings(student) - {""}:
                self.by_name[spelling].append(student)

    def candidates(self, uploader: Uploader | None, signed_name: str) -> list[Student]:
        """Return the students that a file may belong to.

        The uploader recorded by the LMS takes precedence. The student name in the file
        only breaks ties between equal names, or stands in for a missing uploader.
        """
        signers = self.signers(signed_name)
        if uploader is None:
            return signers
        matches = self._by_lms_id(uploader)
        if matches is not None:
            return matches
        named = self.by_name.get(plain(uploader.name), [])
        return [student for student in named if student in signers] or named or signers

    def signers(self, signed_name: str) -> list[Student]:
        """Return the students matching an id, a name, or both, as in "张伟 007"."""
        words = _normalize(signed_name).split()
        for word in (" ".join(words), *re.split(r"[\s_(),]+", " ".join(words))):
            is_id = len(words) == 1 or not word.isalpha()
            if is_id and word in self.by_id:
                return self.by_id[word]
        return self.by_name.get(plain(signed_name), [])

    def _by_lms_id(self, uploader: Uploader) -> list[Student] | None:
        """Look up the LMS's own id; None if the roster has no such column."""
        students = self.roster.students
        if uploader.lms == "canvas" and self.roster.from_canvas:
            return [student for student in students if student.get("id") == uploader.id]
        if uploader.lms == "moodle" and "participant" in self.roster.headings:
            return [
                student
                for student in students
                if re.sub(r"\D", "", student.get("participant")) == uploader.id
            ]
        return None


def _normalize(text: str) -> str:
    return unicodedata.normalize("NFKC", text).casefold().strip()


def _spellings(student: Student) -> set[str]:
    """Return the name with the family name first and last, without spaces."""
    first = student.get("first")
    last = student.get("last")
    name = student.get("name")
    spellings = {plain(name), plain(first + last), plain(last + first)}
    if "," in name:
        last, _, first = name.partition(",")
        spellings.add(plain(first + last))
    else:
        first, _, last = name.rpartition(" ")
        spellings.add(plain(last + first))
    return spellings
