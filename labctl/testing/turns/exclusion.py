"""The rule "never two at once", as `code check` judges a lock.

No client can know at once that its session has ended. So a claim belongs to the session
of its program's latest reply, and ends with that session. A claim that is made later
still is excused, unless another's stood when the session ended: then the program cannot
have been told that it was its turn.
"""

import re
from collections.abc import Collection
from typing import NamedTuple


class Claim(NamedTuple):
    """A line by which a program says that it is the one."""

    program: str
    session: int  # 0: it has had no reply yet
    line: str


class Exclusion:
    """Follows the claims of one run."""

    def __init__(self, since: str, until: str) -> None:
        self.claim: Claim | None = None  # the one that stands
        self._since, self._until = re.compile(since), re.compile(until)
        self._excused: dict[int, bool] = {}  # by session, once it has ended

    def end_sessions(self, ended: Collection[int]) -> None:
        """Note that these sessions have ended."""
        if self.claim and self.claim.session in ended:
            self.claim = None
        for session in ended:
            self._excused.setdefault(session, self.claim is None)

    def end_program(self, program: str) -> None:
        """A program that is gone claims nothing."""
        if self.claim and self.claim.program == program:
            self.claim = None

    def rival_of(self, new: Claim) -> Claim | None:
        """Take a printed line; return the claim that it conflicts with, if any."""
        is_holder = self.claim is not None and self.claim.program == new.program
        if is_holder and self._until.search(new.line):
            self.claim = None
        elif self._since.search(new.line) and not self._excused.get(new.session):
            if self.claim and not is_holder:
                return self.claim
            if new.session not in self._excused:
                self.claim = new
        return None
