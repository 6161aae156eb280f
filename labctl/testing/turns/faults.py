"""The faults of a search, and the moments at which they can strike."""

import re
from typing import NamedTuple

# Those that find most mistakes come first.
KINDS = ("lose-reply", "hold", "disconnect", "expire", "lose-request", "crash")
AT_REST = ("disconnect", "expire", "crash")
# By the group of a request. To a program, a read's lost reply is a lost request.
AT_REQUEST = {
    "write": ("lose-reply", "lose-request", "hold", "expire", "crash"),
    "read": ("lose-request", "hold", "expire", "crash"),
    "": ("hold", "expire", "crash"),  # such as the close of a session
}
_PATTERN = re.compile(rf"(\w+):(wait)?([1-9]\d{{0,8}}):({'|'.join(KINDS)})")


class Fault(NamedTuple):
    """A fault at a program's Nth request, or at rest in the test's Nth wait."""

    program: str
    number: int
    kind: str
    is_at_rest: bool = False

    def __str__(self) -> str:
        wait = "wait" if self.is_at_rest else ""
        return f"{self.program}:{wait}{self.number}:{self.kind}"


Plan = tuple[Fault, ...]  # the faults of one run


def parse_plan(words: str) -> Plan:
    """Read faults such as `B:3:hold,A:wait1:crash`; ValueError if they are not."""
    plan = []
    for word in words.split(","):
        if not (found := _PATTERN.fullmatch(word)):
            raise ValueError(word)
        program, wait, number, kind = found.groups()
        plan.append(Fault(program, int(number), kind, bool(wait)))
    return tuple(plan)


def show_plan(plan: Plan) -> str:
    """Return what `parse_plan` reads."""
    return ",".join(map(str, plan))
