"""One thing that a log shows: where, what to keep first, and how to repair it."""

from collections.abc import Mapping
from typing import NamedTuple

from labctl.diagnosis.logs.explain import Read
from labctl.words.phrase import CATALOG, Phrase


class LogFinding(NamedTuple):
    """One finding; its words are cause.KEY, .keep and .repair."""

    key: str
    facts: Mapping[str, object]
    who: str  # n1, a host, or ""
    line: int  # where it was seen first
    act: bool = True
    at_ms: float | None = None
    after: "LogFinding | None" = None  # the cause that this one follows from

    @property
    def what(self) -> Phrase:
        """What was seen."""
        return Phrase(f"cause.{self.key}", self.facts)

    @property
    def keep(self) -> Phrase | None:
        """What to back up first; None if nothing is at risk."""
        key = f"cause.{self.key}.keep"
        return Phrase(key, self.facts) if key in CATALOG else None

    @property
    def repair(self) -> Phrase:
        """What to do."""
        return Phrase(f"cause.{self.key}.repair", self.facts)


def finding_of(
    key: str, read: Read, facts: Mapping[str, object], *, act: bool = True
) -> LogFinding:
    """Return what this line shows."""
    return LogFinding(key, facts, read.who, read.line.number, act, read.line.at_ms)
