"""The text of a failed test: the broken rule, what the lab saw, and a short timeline.

This module only lays out text; `failure.py` collects it from pytest and the labs.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from labctl.api.account import Account, Row
from labctl.base.i18n.text import Text, text

_ROWS_MAX = 18  # with the rule and the traceback, about one screen
_FAULT_ROWS_MAX = 8  # of those
_REACTION_ROWS_MAX = 8  # of those
_HARMS_MAX = 5


class LabRun(NamedTuple):
    """What one lab has to say about a failed test."""

    account: Account
    page: Path  # the whole run, as HTML


class Failure(NamedTuple):
    """The parts of a failed test's report."""

    rule: str  # the message of its assertion, or its exception
    trigger: str  # the fault that was added to a passing test, if any
    runs: Sequence[LabRun]
    traceback: str

    def render(self, language: str) -> str:
        """Return the report, with the diagnosis first."""
        diagnosis = [self.rule, self.trigger]
        timelines = []
        for account, page in self.runs:
            harms = account.harms[:_HARMS_MAX]
            diagnosis += (
                text(Text("testing.saw", {"harm": it}), language) for it in harms
            )
            lines = [*_timeline(account.rows, language), *account.omissions]
            lines.append(text(Text("testing.page", {"path": page}), language))
            timelines.append("\n".join(lines))
        parts = ["\n".join(filter(None, diagnosis)), *timelines, self.traceback]
        return "\n\n".join(filter(None, parts))


def _timeline(rows: Sequence[Row], language: str) -> Iterator[str]:
    """Yield a heading and the rows that matter most, with a mark for each gap."""
    if not rows:
        return
    yield text(Text("testing.timeline"), language)
    shown = _most_telling(rows)
    who_width = max(len(rows[index].who) for index in shown)
    for is_shown, indexes in groupby(range(len(rows)), shown.__contains__):
        group = [rows[index] for index in indexes]
        if not is_shown:
            gap = Text("testing.omitted", {"count": len(group)})
            yield f"  {text(gap, language)}"
            continue
        for row in group:
            seconds = (row.at_ms - rows[0].at_ms) / 1000
            yield f"  t+{seconds:<7.3f} {row.who:<{who_width}}  {row.what}"


def _most_telling(rows: Sequence[Row]) -> set[int]:
    """Choose the last faults, what their clients did next, and then the last rows."""
    faults = [index for index, row in enumerate(rows) if row.is_fault]
    faults = faults[-_FAULT_ROWS_MAX:]
    reactions = [index for fault in faults for index in _reaction(rows, fault)]
    ranked = [*faults, *reactions[:_REACTION_ROWS_MAX], *reversed(range(len(rows)))]
    return set(list(dict.fromkeys(ranked))[:_ROWS_MAX])


def _reaction(rows: Sequence[Row], fault: int) -> Iterator[int]:
    client = rows[fault].who.partition("@")[0]
    for index in range(fault + 1, len(rows)):
        if client and rows[index].who.partition("@")[0] == client:
            yield index
