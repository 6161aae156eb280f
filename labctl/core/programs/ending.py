"""Ends programs without a word, for `down` and before a new run."""

from pathlib import Path

from labctl.base.system.program_files import ProgramFile, read_programs


def end_run(program: ProgramFile) -> None:
    """Kill a program's keeper, which could still start it, and then its processes."""
    from labctl.base.system.processes import family, table  # a browser has no psutil

    if program.is_kept:
        table.kill_and_wait(program.keeper_pid)
    family.kill(program.marker)


def end_programs(folder: Path) -> None:
    """Kill all programs of the lab in this folder."""
    for program in read_programs(folder):
        end_run(program)
