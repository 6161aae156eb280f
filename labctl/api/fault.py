"""`Fault`, the handle that the fault methods of `Lab` return."""

import warnings
from collections.abc import Callable, Iterable
from typing import Any, Self, TypedDict

from labctl.base.console.values import Change
from labctl.base.errors import USAGE, LabError

# A container's events reach the lab a moment after the client has felt the fault.
REPORT_TIMEOUT_S = 2.0


class Selection(TypedDict, total=False):
    """Selects some of a client's requests."""

    op: str  # write, read, any, or one operation: create, set, delete, get, …
    path: str  # a shell pattern
    count: int  # how many, in the whole ensemble
    skip: int  # this many matches pass first


class FaultNotFiredError(AssertionError):
    """A client fault matched no message, so the test did not test what it meant to."""


class Fault:
    """A fault that has been set. As a context manager, it is healed at the end."""

    def __init__(
        self,
        fault_id: str,
        description: str,
        output: Change,
        heal: Callable[[str], object],
        has_fired: Callable[[str, float], bool] | None = None,
    ) -> None:
        """`heal` and `has_fired` take the fault's id; `has_fired` also a timeout.

        A fault without `has_fired` took effect as soon as it was set.
        """
        self.id = fault_id
        self.description = description
        self.output = output  # of the command that set it
        self.reported = False  # its owner already knows whether it fired
        self._heal = heal
        self._has_fired = has_fired
        self._fired = has_fired is None

    @property
    def fired(self) -> bool:
        """Whether it has taken effect."""
        return self.fires_within(0.0)

    def fires_within(self, timeout_s: float) -> bool:
        """Wait up to `timeout_s` for it to take effect; return whether it has."""
        if not self._fired and self._has_fired is not None:
            self._fired = self._has_fired(self.id, timeout_s)
        return self._fired

    def wait(self, timeout_s: float = 30.0) -> None:
        """Wait until it has taken effect; raises FaultNotFiredError."""
        if not self.fires_within(timeout_s):
            self.reported = True
            raise FaultNotFiredError(_never_fired_message(self))

    def heal(self) -> None:
        """End it; nothing happens if it has ended already."""
        self._heal(self.id)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        try:
            if error_type is None:
                self.wait(REPORT_TIMEOUT_S)
        finally:
            self.reported = True
            self.heal()

    def __str__(self) -> str:
        return f"fault {self.id} ({self.description})"

    def _repr_pretty_(self, printer: Any, _is_cycle: object) -> None:
        """Show the fault and its narration in IPython and in a notebook."""
        printer.text(f"{self}\n{self.output}".rstrip("\n"))


def warn_of_unfired(faults: Iterable[Fault]) -> None:
    """Warn about each fault that never fired, unless that was reported already."""
    for fault in faults:
        if not fault.reported and not fault.fires_within(REPORT_TIMEOUT_S):
            warnings.warn(_never_fired_message(fault), stacklevel=3)


def client_name(client: object) -> str:
    """Return the name that commands use for a client, a kazoo client or its id."""
    target = getattr(client, "client_id", client)
    if isinstance(target, tuple) and target:  # kazoo's session id and password
        target = target[0]
    if isinstance(target, int):  # a session id may be a signed integer
        return f"{target % (1 << 64):#x}"
    if not isinstance(target, str):
        raise LabError.of("client.unknown", USAGE, target=type(client).__name__)
    return target


def is_client(target: int | str) -> bool:
    """Return whether a target names clients, rather than a link between servers."""
    return client_name(target).lower().startswith(("client", "0x", "owner", "/"))


def _never_fired_message(fault: Fault) -> str:
    return f"{fault} never fired: no message matched it"
