"""Finds the students of a joint submission on the roster."""

from collections.abc import Mapping, Sequence
from pathlib import PurePosixPath
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.classroom.attempts.submission import PARTNERS_MAX
from labctl.classroom.grader.grading import Graded
from labctl.classroom.lms.identify import RosterIndex
from labctl.classroom.lms.name_lists import split_names
from labctl.classroom.lms.roster import Roster, Student


class Team(NamedTuple):
    """The students whom a file names: its signer and the partners."""

    members: list[Student]
    problems: list[Text]  # one for each name that is not exactly one student
    near_names: Mapping[int, str] = {}  # by roster line: the name that is not as listed


def with_names_split(graded: Sequence[Graded], roster: Roster | None) -> list[Graded]:
    """Return the results with one person as the student, and one as each partner."""
    index = RosterIndex(roster or Roster({}, []))
    results = []
    for result in graded:
        fields = _named_in_upload(result, index) or (result.student, *result.partners)
        student, *partners = (name for x in fields for name in split_names(x, index))
        split = result._replace(student=student, partners=tuple(partners))
        results.append(result if result.rival_names else split)
    return results


def _named_in_upload(result: Graded, index: RosterIndex) -> list[str]:
    """Return the uploader and the others, if a source file's name has any others."""
    uploader = index.uploader_of(result.file)
    is_source = result.python_files or result.is_test_result
    if not (is_source and uploader):
        return []
    owners = index.candidates(uploader, result.student)
    named = index.name_mentions(PurePosixPath(result.file).stem)
    others = [x[0].name for x in named if not any(owner in x for owner in owners)]
    uploaders_name = owners[0].name if len(owners) == 1 else result.student
    return [uploaders_name, *others] if others else []


def team_of(result: Graded, owner: Student | None, index: RosterIndex) -> Team:
    """Match a file's names to the roster; `owner` is its uploader, if known."""
    if len(result.partners) > PARTNERS_MAX:
        counts = {"file": result.file, "limit": PARTNERS_MAX}
        return Team([owner] if owner else [], [Text("book.partner.many", counts)])
    if not (result.partners or (owner and index.is_contradictory(result.student))):
        return Team([], [])
    names = [result.student, *result.partners]
    matches = {name: index.signers(name) for name in names}
    members: list[Student] = []
    problems = []
    near_names = {}
    # The certain names go first, so that the owner can stand for one of the others.
    for name in sorted(matches, key=lambda name: len(matches[name]) != 1):
        students = matches[name]
        is_nickname = name == result.student and not students
        if owner and owner not in members and (is_nickname or owner in students):
            if index.is_contradictory(name):
                others = tuple(x.label for x in students if x != owner)
                found = {"file": result.file, "name": name, "students": others}
                problems.append(Text("book.partner.contradiction", found))
            students = [owner]
        if len(students) != 1:
            params: dict[str, object] = {"file": result.file, "name": name}
            params["students"] = tuple(student.label for student in students)
            key = "book.partner.ambiguous" if students else "book.partner.nobody"
            problems.append(Text(key, params))
        elif students[0] not in members:
            members.append(students[0])
            if not index.exact_candidates(None, name):
                near_names[students[0].line] = name
    return Team(members, problems, near_names)
