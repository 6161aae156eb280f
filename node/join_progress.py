"""How a server's attempts to join its ensemble are going.

The server reports this to a lab, and a lab computes the same from a recording: see
`join_tracking.py`.
"""

from typing import NamedTuple


class JoinProgress(NamedTuple):
    """The evidence on whether a server that does not serve is about to."""

    is_established: bool = False  # it has served since its last election
    failures: int = 0  # roles in a row that ended before it served
    failed_ms: float = 0.0
    failed_under: int | None = None  # the leader's id at that time; None: its own
    why: str = ""  # of the last failure
    voted_ms: float = 0.0  # when it last sent its vote to all; 0: unknown
    resend_ms: int = 0  # its wait for an answer; 0: none has timed out yet
    # When it last gave others a new chance: it started, served, or lost a fault.
    changed_ms: float = 0.0
    is_stepping: bool = False
