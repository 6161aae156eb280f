"""A program's files in a lab's folder.

`programs/NAME.json` says how it runs, and who keeps it. Only commands write this file,
and the keeper ends the program once it is gone. `programs/NAME.pids` is the keeper's
list of its processes, for whoever finds the keeper dead; it goes when they have ended.
"""

import json
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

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
    keeper_pid: int = 0  # 0: it has yet to be started
    keeper_started: str = ""
    keeper_port: int = 0  # for the requests of commands
    token: str = ""  # the secret of this run, which they must know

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
        stored = dict(_read_json(lab_folder, f"{name}.json"))
        fields = stored.keys() & ProgramFile._fields  # other releases have others
        return ProgramFile(**{field: stored[field] for field in fields})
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


def read_pids(lab_folder: Path, name: str) -> list[tuple[int, str]]:
    """Return the id and start time of each process that a program last had."""
    with suppress(FileNotFoundError, ValueError, TypeError):
        stored = _read_json(lab_folder, f"{name}.pids")
        return [(int(pid), str(started)) for pid, started in stored]
    return []


def write_pids(lab_folder: Path, name: str, processes: list[tuple[int, str]]) -> None:
    """Store the list of a program's processes, or delete it if it is empty."""
    path = lab_folder / FOLDER / f"{name}.pids"
    with suppress(OSError):  # on a full disk, the program goes on
        if processes:
            write_atomically(path, json.dumps(processes).encode())
        else:
            retry_while_in_use(path.unlink)


def _read_json(lab_folder: Path, file: str) -> Any:
    return json.loads(retry_while_in_use(partial(read_file, lab_folder / FOLDER, file)))
