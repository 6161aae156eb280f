"""A simulated lab's script and machine, and where they are kept between commands.

                 script and status   machine            checkpoints
LabState         in the folder       dropped            in the folder
ResidentState    in the folder       stays in memory    in memory
TrialState       in memory           stays in memory    in memory
"""

import json
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from pathlib import Path

from labctl.base.system import clock
from labctl.base.system.atomic import replacing_file, write_atomically
from labctl.core.files.lock import locked
from labctl.core.files.ownership import remove_if_empty
from labctl.core.runtimes.sim import cached_status_of
from labctl.core.runtimes.sim_script import (
    BUSY_MARKER,
    CACHED_STATUS_FILE,
    Script,
    mark_stale_if_edited,
    read_script,
    write_script,
)
from labctl.core.simlab import checkpoint
from node.events.events import encode
from simulator.lab.machine import VirtualMachine


class LabState:
    """A user's lab, whose every command runs in a new process."""

    writes_logs = True  # the servers' node.log and events.jsonl

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.script = Script(0)  # the commands that `machine` has run
        self.machine: VirtualMachine | None = None

    @property
    def checks_source(self) -> bool:
        """Whether the servers should be correct, so that a failure means an edit."""
        return not self.script.changes_servers

    @property
    def was_interrupted(self) -> bool:
        """Whether a command was killed before it had saved the lab."""
        return (self.folder / BUSY_MARKER).exists()

    def lock(self, command: str) -> AbstractContextManager[None]:
        """Keep other processes' commands out."""
        return _locked(self.folder, command)

    def stored_script(self) -> Script:
        """Return the script of a lab that exists; LabError if it cannot be read."""
        return read_script(self.folder)

    def load_checkpoint(self, script: Script) -> checkpoint.Checkpoint | None:
        """Return the newest checkpoint taken at a prefix of this script."""
        return checkpoint.load(self.folder, script)

    def save(self, script: Script) -> None:
        """Keep the machine's state as the result of this script."""
        assert self.machine is not None
        self._write_script_and_status(script)
        checkpoint.save(self.folder, script, self.machine)
        mark_stale_if_edited(self.folder)

    def _write_script_and_status(self, script: Script) -> None:
        assert self.machine is not None
        status = cached_status_of(self.machine, self.folder)._asdict()
        with replacing_file(
            self.folder / CACHED_STATUS_FILE, json.dumps(status).encode()
        ):
            write_script(self.folder, script)
            self.script = script

    def mark_busy(self) -> None:
        """Note that the folder is about to get ahead of the stored script."""
        (self.folder / BUSY_MARKER).touch()

    def mark_saved(self) -> None:
        """Note that the folder matches the stored script."""
        (self.folder / BUSY_MARKER).unlink(missing_ok=True)

    def end_command(self) -> None:
        """Release what the next command cannot use."""
        self.close()

    def close(self) -> None:
        """Discard the machine, and whatever its clients write as they end."""
        if self.machine is None:
            return
        has_clients = bool(self.machine.live_clients())
        files = checkpoint.read_files(self.folder) if has_clients else None
        with clock.use_clock(clock.VirtualClock(self.machine)):
            self.machine.close()
        if files:
            checkpoint.restore_files(self.folder, files)
        self.machine = None


class ResidentState(LabState):
    """A lab whose commands all run in this process, as in a browser."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.cache = checkpoint.CheckpointCache()

    @property
    def checks_source(self) -> bool:
        """False: only a user's own lab is guarded against edits."""
        return False

    def load_checkpoint(self, script: Script) -> checkpoint.Checkpoint | None:
        """Return the newest cached checkpoint taken at a prefix of this script."""
        return self.cache.load(script)

    def save(self, script: Script) -> None:
        """Write the script and the status; checkpoints are taken on request."""
        self._write_script_and_status(script)

    def end_command(self) -> None:
        """Keep the machine."""

    def write_out(self) -> None:
        """Do nothing: every save has updated the folder."""


class TrialState(ResidentState):
    """A check's lab: it belongs to this process, and nobody reads its node.log."""

    writes_logs = False

    @property
    def was_interrupted(self) -> bool:
        """False: the lab ends with its process."""
        return False

    def lock(self, command: str) -> AbstractContextManager[None]:
        """Take no lock."""
        return nullcontext()

    def stored_script(self) -> Script:
        """Return the script in memory."""
        return self.script

    def save(self, script: Script) -> None:
        """Keep the script in memory."""
        self.script = script

    def mark_saved(self) -> None:
        """Leave the marker, since the folder stays ahead of its script."""

    def write_out(self) -> None:
        """Write the script, status and events, for a command that reads the files."""
        if self.machine is None:
            return
        self._write_script_and_status(self.script)
        for sid in self.machine.servers:
            records = self.machine.events[sid]
            lines = "".join(f"{encode(record)}\n" for record in records)
            write_atomically(self.folder / f"n{sid}/events.jsonl", lines.encode())


@contextmanager
def _locked(folder: Path, command: str) -> Iterator[None]:
    lock_dir = folder.parents[1] / "simulations"
    with locked(folder, command, lock_dir):
        yield
    remove_if_empty(lock_dir)
