"""Keeps simulated labs in memory between commands."""

import weakref
from contextlib import ExitStack
from pathlib import Path
from typing import Self

from labctl.base.console.console import Console
from labctl.core.events.recording import Parser
from labctl.core.lab import runs
from labctl.core.narration.timeline import Timeline
from labctl.core.runtimes.sim_script import Script
from labctl.core.simlab import config_edits
from labctl.core.simlab.server_setup import ServerSetup
from labctl.core.simlab.simulation import Replay, Simulation
from labctl.core.simlab.state import ResidentState, TrialState
from simulator.lab.machine import VirtualMachine


class ResidentLabs:
    """The simulations of one sandbox, and its cached timeline."""

    def __init__(self, script: Script, limit_s: float) -> None:
        self.script = script  # the seed, bug and start time of a new lab
        self.limit_s = limit_s
        self.is_trial = False  # see `TrialState`; set it before the first command
        self.setup = ServerSetup()
        self.parser = Parser()
        self.cleanup = ExitStack()
        weakref.finalize(self, self.cleanup.close)
        self.states: dict[Path, ResidentState] = {}
        self.simulations: dict[Path, Simulation] = {}
        self._timeline: Timeline | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Release the simulated labs."""
        self.cleanup.close()

    def simulation(self, folder: Path, replay: Replay) -> Simulation:
        """Return the simulation of the lab in this folder."""
        if folder not in self.states:
            state = TrialState(folder) if self.is_trial else ResidentState(folder)
            self.states[folder] = state
            self.simulations[folder] = Simulation(
                state, replay, self.setup, self.limit_s
            )
            self.cleanup.callback(state.close)
        return self.simulations[folder]

    def machine(self, folder: Path) -> VirtualMachine | None:
        """Return the simulated world of the lab in this folder, if it is in memory."""
        state = self.states.get(folder)
        return state.machine if state else None

    def timeline(self, lab: str, console: Console) -> Timeline:
        """Return a lab's timeline, reusing the prefix shared with the cached one."""
        recording = runs.find("", lab, console, self.parser.parse)
        self._timeline = Timeline(recording, self._timeline)
        return self._timeline

    def checkpoint(self, folder: Path) -> bool:
        """Cache this lab's state, so that `undo` is quick; False if that fails."""
        state = self.states.get(folder)
        if state is None or state.machine is None or not state.script.commands:
            return False
        if config_edits.find(folder, state.script):
            return False
        with self.setup.patched(state.script):
            return state.cache.save(folder, state.script, state.machine)

    def write_out(self) -> None:
        """Bring the files of trials up to date; other labs' files always are."""
        for state in self.states.values():
            state.write_out()

    def unload(self) -> None:
        """Drop the labs from memory; the next command replays their scripts."""
        for state in self.states.values():
            state.close()
