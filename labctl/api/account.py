"""What a lab's host tells a test, as plain values."""

from typing import NamedTuple


class Row(NamedTuple):
    """One event of a timeline."""

    at_ms: float  # wall clock
    who: str
    what: str
    is_fault: bool  # something that was done to the servers or their clients


class Account(NamedTuple):
    """What happened after the servers had started."""

    rows: list[Row]
    harms: list[str]  # what has gone wrong for a client
    omissions: list[str]  # what the recording lacks


class Server(NamedTuple):
    """How to reach a server that runs as a process."""

    host: str
    admin: int  # the port
    token: str
    pid: int
