"""Finds and draws the event that explains why points were lost.

An event of a submission is called eN, as `labctl why --run FILE --event N` and
`labctl export FILE --at eN` call it: the N-th of its lab's events.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text, text
from labctl.classroom.journal import is_journal_record, lab_events
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import ON_TIME, Marks
from labctl.classroom.scoring.verdicts import can_come_true
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.recording import Recording
from labctl.web.pictures.plain import columns
from labctl.web.pictures.spacetime import Scope, for_phone, layout, scope_around
from labctl.web.pictures.svg import svg
from labctl.web.pictures.thinning import EVENTS_MAX, thin_for
from node.events.events import Record


class Moment(NamedTuple):
    """An event in a submission, with the recording of the lab that it is from."""

    name: str  # eN
    file: str
    no_match: bool  # nothing of the kind happened: this is the last event of the step
    run: Recording
    number: int  # in that run
    is_decisive: bool  # this event decided the mark; no other event is drawn

    @property
    def record(self) -> Record:
        """The event's record."""
        return self.run.records[self.number - 1]

    @property
    def command(self) -> str:
        """The `labctl` command that draws this event."""
        return join_command(("labctl", "export", self.file, "--at", self.name))

    def title(self, lang: str) -> str:
        """Return the picture's title."""
        key = "moment.until" if self.no_match else "moment.at"
        return text(Text(key, {"event": self.name}), lang)

    def columns(self, lang: str) -> str:
        """Return the picture as text; "" if nothing can be drawn."""
        return self._draw(lambda scope: columns(self.run, scope, lang))

    def svg(self, lang: str, *, is_narrow: bool = False) -> str:
        """Return the picture as SVG; "" if it cannot be drawn."""

        def draw(scope: Scope) -> str:
            diagram = layout(self.run, scope, focus=self.number)
            if diagram.focus is None:
                return ""
            if is_narrow:
                diagram = for_phone(diagram) or diagram
            return svg(diagram, self.title(lang), lang)

        return self._draw(draw)

    def _draw(self, draw: Callable[[Scope], str]) -> str:
        """Call `draw`, tolerating inconsistent or excessive untrusted events."""
        if not self.is_decisive:
            return ""
        try:
            scope = scope_around(self.run, self.number)
            is_excessive = len(thin_for(self.run.records, *scope).records) > EVENTS_MAX
            return "" if is_excessive else draw(scope)
        except (ArithmeticError, LookupError, TypeError, ValueError):
            return ""


def numbers(records: Sequence[Record]) -> dict[str, int]:
    """Return the number (the N of eN) of every lab event, by record id."""
    return {record.id: number for number, record in enumerate(lab_events(records), 1)}


def moments(marks: Marks, records: Sequence[Record], file: str) -> dict[str, Moment]:
    """Return the key event for each item that lost points, keyed by item id."""
    failure_moments: dict[str, Moment] = {}
    number_of = numbers(records)
    runs = list(_split_by_lab(lab_events(records)))
    step_ends = _last_event_numbers(records)
    evidence_of = {mark.id: mark.evidence for mark in marks.marks if not mark.question}
    for mark in marks.marks:
        if mark.passed is False:
            step = mark.id.partition("/")[0]
            evidence = mark.evidence
            if mark.question:  # a fixed answer is shown by the check that is its basis
                basis = evidence_of.get(f"{step}/{mark.question.basis}", ())
                evidence = (*basis, *evidence)
            shown = [number_of[name] for name in evidence if name in number_of]
            number = shown[-1] if shown else step_ends.get(step, 0)
            is_decisive = bool(shown) and _is_decided_by_event(mark, marks)
            for before, run in runs:
                if 0 < (number_in_run := number - before) <= len(run.records):
                    failure_moments[mark.id] = Moment(
                        f"e{number}", file, not shown, run, number_in_run, is_decisive
                    )
    return failure_moments


def _is_decided_by_event(mark: Mark, marks: Marks) -> bool:
    """Return False for a mark that was lost to timing, or for lack of an event."""
    step_id, _, name = mark.id.partition("/")
    if mark.question:
        basis_id = f"{step_id}/{mark.question.basis}"
        is_proven = all(item.passed for item in marks.marks if item.id == basis_id)
        return mark.timing == ON_TIME and is_proven
    checks = marks.exercise.step(step_id).checks
    return any(check.id == name and not can_come_true(check.form) for check in checks)


def _split_by_lab(records: Sequence[Record]) -> Iterator[tuple[int, Recording]]:
    """Yield each lab's recording, with the number of events before it."""
    starts = [
        index
        for index, record in enumerate(records)
        if isinstance(record.event, LabOpened)
    ]
    for start, end in pairwise([*starts, len(records)]):
        opened = records[start].event
        run = Recording("", tuple(records[start:end]), opened.voters, opened.observers)
        yield start, run


def _last_event_numbers(records: Sequence[Record]) -> dict[str, int]:
    """Return, for each step, the number of the last event in it."""
    step = ""
    number = 0
    step_ends = {}
    for record in records:
        if is_journal_record(record):
            step = getattr(record.event, "step", step)  # not all of them name it
        else:
            number += 1
            step_ends[step] = number
    return step_ends
