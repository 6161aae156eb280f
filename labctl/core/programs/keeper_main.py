"""The start of a keeper: `python -m labctl.core.programs.keeper_main FOLDER NAME`.

Without arguments, it forks a keeper for each request of `keeper_start.py`.

It prints its port, and then reads the program's environment from standard input, so
that no file holds it. If its command was interrupted, it reads nothing, and exits.

Except on Windows, where a job object does this, the process then divides: the child
keeps the program, and the parent guards it. If either is killed, the other ends it.
"""

import asyncio
import json
import os
import socket
import sys
from contextlib import suppress
from pathlib import Path

from labctl.base.system.processes.family import Family
from labctl.base.system.relay import LOOPBACK
from labctl.core.files.program_files import read_program
from labctl.core.programs.ending import kill_family, listed_processes
from labctl.core.programs.keeper import Keeper
from labctl.core.programs.keeper_start import serve_forks


def main(folder: Path, name: str) -> None:
    """Keep the program of this name."""
    with socket.create_server((LOOPBACK, 0)) as listener:
        with suppress(OSError):
            os.write(sys.stdout.fileno(), f"{listener.getsockname()[1]}\n".encode())
        environment = sys.stdin.read()
        program = read_program(folder, name)
        if not (environment and program):
            return
        if sys.platform != "win32":
            assert os.getsid(0) == os.getpid(), (
                "its whole session counts as the program"
            )
            Family.below_us()  # to inherit the keeper's children
            if keeper_pid := os.fork():
                listener.close()
                _guard(folder, name, keeper_pid)
        # Windows' default loop cannot wait for a listener to be readable.
        with asyncio.Runner(loop_factory=asyncio.SelectorEventLoop) as runner:
            runner.run(Keeper(folder, program).run(listener, json.loads(environment)))


def _guard(folder: Path, name: str, keeper_pid: int) -> None:
    _, has_failed = os.waitpid(keeper_pid, 0)
    if has_failed:
        kill_family(folder, name, Family.below_us(listed_processes(folder, name)))
    os._exit(0)


if __name__ == "__main__":
    if arguments := sys.argv[1:] or serve_forks():
        main(Path(arguments[0]), arguments[1])
