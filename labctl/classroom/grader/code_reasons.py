"""Says why a stage of code earned no points, from the student's own last check.

The report in a submission is untrusted text. It is shown, and decides no mark.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.classroom.assignments.check import TRACKS
from labctl.classroom.assignments.rules.track import TRACK as RULES_TRACK
from labctl.classroom.assignments.track import filename_of
from labctl.classroom.attempts.code_files import attached_file, last_checks
from labctl.classroom.journal import CodeChecked, events_of
from labctl.classroom.scoring.marking import Marks
from node.events.events import Record


class CodeReason(NamedTuple):
    """A sentence, and the report of `code check` that it introduces, if any."""

    summary: Text
    report: Mapping[str, str] = {}  # by language


def code_reasons(marks: Marks, records: Sequence[Record]) -> dict[str, CodeReason]:
    """Return a reason for each lost stage of the steps that were begun, by mark id."""
    passed = {mark.id for mark in marks.marks if mark.passed}
    reasons: dict[str, CodeReason] = {}
    for step in map(marks.exercise.step, marks.scenarios):
        for check in step.checks:
            mark_id = f"{step.id}/{check.id}"
            if mark_id in passed:
                continue
            spec = check.form["code"]
            reason = _reason(spec["track"], spec["stage"], records)
            if reason.report and reason in reasons.values():
                reason = _repeated(spec["track"], spec["stage"], records)
            reasons[mark_id] = reason
    return reasons


def _repeated(track: str, stage: str, records: Sequence[Record]) -> CodeReason:
    """Refer to a report that is already shown, and say whether the stage was run."""
    passed = last_checks(records)[track].stages
    later_stages = TRACKS[track].stages[len(passed) + 1 :]
    if stage in later_stages and track != RULES_TRACK.name:  # rules run together
        return CodeReason(Text("feedback.code.not-run"))
    return CodeReason(Text("feedback.code.same"))


def _reason(track: str, stage: str, records: Sequence[Record]) -> CodeReason:
    params = {"file": filename_of(track)}
    last = last_checks(records).get(track)
    if last is None:
        return CodeReason(Text("feedback.code.unchecked", params))
    checks = events_of(CodeChecked, records)
    if any(check.track == track and stage in check.stages for check in checks):
        return CodeReason(Text("feedback.code.uncounted", params))
    try:
        report = attached_file(records, last.digest).report
    except ValueError:  # an earlier release attached only files that earned points
        report = {}
    key = "feedback.code.report" if report else "feedback.code.no-report"
    return CodeReason(Text(key, params), report)
