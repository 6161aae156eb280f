"""One finding about a log, as `labctl read` reports it."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from labctl.base.i18n.text import CATALOG, Text
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.failure import Failure

Log = Sequence[LogEntry]


class LogFinding(NamedTuple):
    """One finding about a log; `key` selects its description and repair advice."""

    key: str
    params: Mapping[str, object]
    who: str  # n1, a host, or ""
    line: int  # where it was seen first
    act: bool = True  # False: worth knowing, but nothing needs repair
    at_ms: float | None = None
    after: "LogFinding | None" = None  # the cause that this one follows from
    failure: Failure | None = None  # of a connection; it supplies the texts
    advice: Text | None = None  # of a line that needs action but names no cause

    @property
    def what(self) -> Text:
        """The description of the finding."""
        if self.failure:
            return self.failure.what
        if self.advice:
            return Text(self.key, self.params)
        if self.after and f"cause.{self.key}.explained" in CATALOG:
            return Text(f"cause.{self.key}.explained", self.params)
        return Text(f"cause.{self.key}", self.params)

    @property
    def unsure(self) -> bool:
        """Whether a connection failed, and no known cause fits."""
        return self.failure is not None and not self.failure.candidates()

    @property
    def keep(self) -> Text | None:
        """Advice on what to back up before repairing; None if nothing is at risk."""
        key = f"cause.{self.key}.keep"
        return Text(key, self.params) if key in CATALOG else None

    @property
    def repair(self) -> Text:
        """The advice on how to repair it."""
        if self.failure:
            return self.failure.advice()
        return self.advice or Text(f"cause.{self.key}.repair", self.params)


def finding_of(
    key: str, entry: LogEntry, params: Mapping[str, object], *, act: bool = True
) -> LogFinding:
    """Return a finding located at this line."""
    return LogFinding(key, params, entry.who, entry.line.number, act, entry.line.at_ms)
