"""Keeps simulated labs in memory between commands."""

import weakref
from contextlib import ExitStack
from pathlib import Path
from typing import Self

from labctl.console.console import Console
from labctl.events.recording import Parser
from labctl.lab import runs
from labctl.narration.timeline import Timeline
from labctl.runtimes.sim_script import Script
from labctl.simlab.simulation import Replay, Simulation
from labctl.simlab.student_code import STORED_LOADERS
from labctl.usercode.rules import StudentRules
from simulator.lab.machine import VirtualMachine


class ResidentLabs:
    """The simulations of one sandbox, and its cached timeline."""

    def __init__(self, script: Script, limit_s: float) -> None:
        self.script = script  # the seed, bug and start time of a new lab
        self.limit_s = limit_s
        self.is_trial = False  # see `Simulation.is_trial`
        self.runs_checkers = False  # whether the simulator's checkers run
        self.rules: StudentRules | None = None  # stand in for a script's stored rules
        self.code_loaders = dict(STORED_LOADERS)
        self.parser = Parser()
        self.cleanup = ExitStack()
        weakref.finalize(self, self.cleanup.close)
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
        if folder not in self.simulations:
            self.simulations[folder] = Simulation(folder, replay)
            self.cleanup.callback(self.simulations[folder].close)
        simulation = self.simulations[folder]
        simulation.stays_in_memory = True
        simulation.is_trial = self.is_trial
        simulation.runs_checkers = self.runs_checkers
        simulation.rules_override = self.rules
        simulation.code_loaders = dict(self.code_loaders)
        simulation.limit_s = self.limit_s
        return simulation

    def machine(self, folder: Path) -> VirtualMachine | None:
        """Return the simulated world of the lab in this folder, if it is in memory."""
        simulation = self.simulations.get(folder)
        return simulation.machine if simulation else None

    def timeline(self, lab: str, console: Console) -> Timeline:
        """Return a lab's timeline, reusing the prefix shared with the cached one."""
        recording = runs.find("", lab, console, self.parser.parse)
        self._timeline = Timeline(recording, self._timeline)
        return self._timeline

    def checkpoint(self, folder: Path) -> bool:
        """Cache this lab's state, so that `undo` is quick; False if that fails."""
        simulation = self.simulations.get(folder)
        return simulation is not None and simulation.cache_checkpoint()

    def write_out(self) -> None:
        """Bring the files of trials up to date; other labs' files always are."""
        for simulation in self.simulations.values():
            simulation.write_out()

    def unload(self) -> None:
        """Drop the labs from memory; the next command replays their scripts."""
        for simulation in self.simulations.values():
            simulation.close()
