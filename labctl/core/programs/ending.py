"""Kills programs: through their keepers, or else by the list that a keeper has left."""

from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.system.processes.family import Family, Member
from labctl.core.config.topology import load
from labctl.core.events.lab_events import ProgramChanged
from labctl.core.events.recorder import Recorder
from labctl.core.files.program_files import ProgramFile, read_pids, write_pids
from labctl.core.files.program_log import ENDED, KEEPER, LogWriter
from labctl.core.programs.requests import asking
from labctl.core.runtimes.base import wait_until

_EXIT_LIMIT_S = 10.0
_POLL_S = 0.02


def kill_programs(folder: Path, programs: Sequence[ProgramFile]) -> list[int]:
    """Kill programs, so that none sees another die; return the pids that survive.

    A keeper suspends its program when asked, and kills it when we disconnect.
    """
    with ExitStack() as connections:
        for program in programs:
            with suppress(LabError):
                connections.enter_context(asking(program, "kill"))
    wait_until(lambda: not any(it.is_kept for it in programs), _EXIT_LIMIT_S, _POLL_S)
    survivors = []
    for program in programs:
        keeper = Member(program.keeper_pid, program.keeper_started)
        known = [keeper, *listed_processes(folder, program.name)]
        if any(member.runs for member in known):
            survivors += kill_family(folder, program.name, Family(known))
    return survivors


def outlives_keeper(folder: Path, name: str) -> bool:
    """Kill what a dead keeper has left running; return whether any of it survives."""
    known = listed_processes(folder, name)
    if not known or known[0].runs:  # that is the keeper of a new run
        return False
    return bool(kill_family(folder, name, Family(known)))


def listed_processes(folder: Path, name: str) -> list[Member]:
    """Return the processes that a keeper last saw, beginning with its own."""
    return [Member(*process) for process in read_pids(folder, name)]


def kill_family(folder: Path, name: str, family: Family) -> list[int]:
    """Kill and record in a keeper's place; return the pids that survive."""
    was_running = bool(family.look())
    if survivors := family.kill():
        return sorted(member.pid for member in survivors)
    write_pids(folder, name, [])
    with suppress(OSError, LabError):  # the disk is full, or the lab is damaged
        if was_running and (topology := load(folder)):
            Recorder(topology.lab, folder).record(ProgramChanged(name, "killed"))
            with closing(LogWriter(folder, name)) as log:
                log.write(KEEPER, ENDED)
    return []
