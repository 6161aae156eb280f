"""Ends a simulated command whose servers loop, or raise an exception."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import NoReturn

from labctl.base.errors import LabError
from labctl.base.system.server_source import SourceError, source_error
from labctl.core.config import topology
from labctl.core.simlab.state import LabState
from simulator.bugs.bug import patched
from simulator.lab.budget import WorkBudget
from simulator.lab.server import ServerProcess

# A command's initial work budget, in callbacks for each server. A student's rules get
# less, because a check plays a failing run several times.
_WORK_PER_SERVER = 70_000
_WORK_PER_SERVER_WITH_RULES = 7000
_WORK_PER_SERVER_FIRST_UP = 7000  # its replay is silent; nine servers need about 800


def may_be_endless_up(state: LabState) -> bool:
    """Return whether the next command is an `up` that an edit can make endless."""
    assert state.machine is not None
    return state.checks_source and state.machine.now_s == 0


@contextmanager
def work_budget(state: LabState) -> Iterator[None]:
    """Limit the work of a new command, or of the replay of the first `up`."""
    machine = state.machine
    assert machine is not None
    work = _WORK_PER_SERVER_WITH_RULES if state.script.rules else _WORK_PER_SERVER
    if may_be_endless_up(state):
        lab = topology.load(state.folder)
        if lab and len(lab.sids) <= topology.MAX_NODES_UNCONFIRMED:
            work = _WORK_PER_SERVER_FIRST_UP
    machine.budget = WorkBudget(machine.network, machine.servers, work)
    try:
        yield
    finally:
        machine.budget = None


def on_source_error(
    state: LabState, handle: Callable[[LabError], None]
) -> AbstractContextManager[None]:
    """Pass on the servers' exceptions, which they would otherwise only log."""
    if not state.checks_source:
        return nullcontext()

    def on_exception(_server: ServerProcess, error: BaseException) -> None:
        if lab_error := source_error(error):
            handle(lab_error)

    return patched([(ServerProcess, "on_exception", on_exception)])


def abort(error: LabError) -> NoReturn:
    """End the command with an error that no server or handler catches."""
    raise SourceError(error)
