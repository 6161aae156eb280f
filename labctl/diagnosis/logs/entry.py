"""A log line, and everything that `labctl read` finds out about it."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.causes import LogVerdict
from labctl.diagnosis.logs.failure import Failure
from labctl.diagnosis.logs.keys import CLIENT_PREFIX
from labctl.diagnosis.logs.layout import LogLine

CLIENT = "cl"  # the writer of a client's line
STATES = ("looking", "following", "leading", "observing")
SYNC_MODES = ("diff", "snap", "trunc")

WriterId = tuple[int | None, str]  # a server's id, and its host if the id is not unique


@dataclass(slots=True)
class LogEntry:
    """A log line; `merge.py` says who wrote it, and `explain.py` what it means."""

    node: int | None  # None if the writer is unknown
    line: LogLine
    file: str = ""
    host: str = ""  # set where several hosts use one id
    key: str = ""  # of its template; "" if the line is not recognized
    params: Mapping[str, str] = field(default_factory=dict)  # the template's captures
    why: Text | None = None  # the cause, if the line is a transition
    verdict: LogVerdict | None = None  # for WARN and ERROR
    failure: Failure | None = None  # on the first line of a client's failure
    follows_start: bool = False  # a LOOKING line that a server's start has caused

    @property
    def writer(self) -> WriterId:
        """The server that wrote the line."""
        return self.node, self.host

    @property
    def who(self) -> str:
        """The line's writer: n1, a host, "cl" for a client, or ""."""
        if self.key.startswith(CLIENT_PREFIX):
            return CLIENT
        return self.host or (f"n{self.node}" if self.node is not None else "")

    @property
    def cause(self) -> str:
        """The known cause that the line's verdict names, or ""."""
        return self.verdict.cause if self.verdict else ""

    @property
    def is_transition(self) -> bool:
        """Whether the line shows a state change, or the choice of a sync method."""
        return self.key in (*STATES, *SYNC_MODES)
