"""`programs/NAME.json` in a lab's folder: how a program runs, and who keeps it.

Only commands write this file. The keeper ends the program once the file is gone.
"""

import json
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from labctl.base.system.atomic import write_atomically
from labctl.base.system.processes.local import is_alive
from labctl.base.system.small_files import read_file
from node.system.sharing import retry_while_in_use

FOLDER = "programs"


class ProgramFile(NamedTuple):
    """The latest run of a program."""

    name: str
    command: list[str]  # with its placeholders
    cwd: str
    marker: str = ""  # of its processes; see `processes/family.py`
    keeper_pid: int = 0  # 0: it has yet to be started
    keeper_started: str = ""
    is_killed: bool = False  # by a command, which has recorded that
    resume_at_ms: float = 0.0  # the end of a timed pause

    @property
    def is_kept(self) -> bool:
        """Whether its keeper runs, as it does until the program has ended."""
        return bool(self.keeper_pid) and is_alive(self.keeper_pid, self.keeper_started)


def program_names(lab_folder: Path) -> list[str]:
    """Return the names of a lab's programs, running or not."""
    return sorted(path.stem for path in (lab_folder / FOLDER).glob("[!.]*.json"))


def read_program(lab_folder: Path, name: str) -> ProgramFile | None:
    """Return a program's file; None if it is missing or damaged."""
    with suppress(FileNotFoundError, ValueError, TypeError):
        read = partial(read_file, lab_folder / FOLDER, f"{name}.json")
        return ProgramFile(**json.loads(retry_while_in_use(read)))
    return None


def read_programs(lab_folder: Path) -> list[ProgramFile]:
    """Return the files of all programs."""
    files = (read_program(lab_folder, name) for name in program_names(lab_folder))
    return [file for file in files if file]


def write_program(lab_folder: Path, program: ProgramFile) -> None:
    """Store a program's file."""
    (lab_folder / FOLDER).mkdir(exist_ok=True)
    path = lab_folder / FOLDER / f"{program.name}.json"
    write_atomically(path, json.dumps(program._asdict()).encode())
