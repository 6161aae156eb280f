"""The background process that keeps one program, from its start to its end.

It gets the program's environment on standard input, so that no file holds it. The
program has ended when all its processes have.
"""

import asyncio
import json
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import psutil

from labctl.base.system import clock
from labctl.base.system.processes import family
from labctl.base.system.program_files import ProgramFile, read_program
from labctl.base.system.program_log import (
    ENDED,
    KEEPER,
    STARTED,
    STDERR,
    STDOUT,
    LogWriter,
)
from labctl.base.system.relay import LOOPBACK
from labctl.core.config.topology import load
from labctl.core.events.lab_events import ProgramChanged, ProgramConnected
from labctl.core.events.recorder import Recorder
from labctl.core.programs.command_line import executable_of, filled
from labctl.core.programs.naming import NamingRelay
from labctl.core.programs.output import OutputReader

PROCESSES_MAX = 200  # of one program
_POLL_S = 0.1
_ORPHANS_POLL_S = 0.5  # once the first process has exited; each look is a search
_DRAIN_S = 5.0
_SIGNAL_CODES = 128  # shells and Java add a signal's number to this
_PROCESSES_STEP = 20  # so many more on the machine, and the program's are counted


class Keeper:
    """Runs one program, and records what happens to it."""

    def __init__(self, folder: Path, program: ProgramFile) -> None:
        topology = load(folder)
        assert topology is not None
        self.folder = folder
        self.program = program
        self.servers = [(n.host, n.client) for n in topology.nodes if n.client]
        self.recorder = Recorder(topology.lab, folder)
        self.log = LogWriter(folder, program.name)
        self.output = OutputReader(program.name, self.log, self._record)
        self._has_connected = False
        self._resumed_at_ms = 0.0
        self._machine_count = len(psutil.pids())  # when the program's were last counted

    async def run(self, environment: dict[str, str]) -> None:
        """Start the program, and return when it has ended."""
        name = self.program.name
        relays = [NamingRelay(it, name, self._note_session) for it in self.servers]
        self.log.write(KEEPER, STARTED)
        self._record(ProgramChanged(name, "started"))
        try:
            process = self._start([relay.port for relay in relays], environment)
        except OSError as error:
            end = ProgramChanged(name, "failed", last_error=error.strerror or "")
        else:
            end = await self._keep(process)
        self.log.write(KEEPER, ENDED)
        self.log.close()
        latest = read_program(self.folder, name)
        if latest and not latest.is_killed:
            self._record(end)

    def _start(
        self, ports: list[int], environment: dict[str, str]
    ) -> subprocess.Popen[bytes]:
        program = self.program
        connect = ",".join(f"{LOOPBACK}:{port}" for port in ports)
        values = {
            "connect": connect,
            "name": program.name,
            "host": LOOPBACK,
            "port": str(ports[0]),
        }
        variables = {
            "PYTHONUNBUFFERED": "1",
            "PYTHONIOENCODING": "utf-8",
            **environment,
            "ZK_CONNECT": connect,
            "ZK_CLIENT_NAME": program.name,
            family.MARKER: program.marker,
        }
        first, *arguments = filled(program.command, values)
        return subprocess.Popen(  # noqa: S603 (the user's own command)
            [executable_of(first, program.cwd, environment) or first, *arguments],
            cwd=program.cwd,
            env=variables,
            stdin=subprocess.PIPE,  # many programs end when their input does
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            start_new_session=True,  # or its `kill 0` would reach the keeper
            creationflags=getattr(subprocess, "CREATE_NO_WINDOW", 0),
        )

    async def _keep(self, process: subprocess.Popen[bytes]) -> ProgramChanged:
        """Wait for the program's end, or bring it about; return its event."""
        name, marker = self.program.name, self.program.marker
        assert process.stdout is not None
        assert process.stderr is not None
        self.output.follow(STDOUT, process.stdout)
        self.output.follow(STDERR, process.stderr)
        state = "exited"
        try:
            while process.poll() is None or family.members(marker):
                latest = read_program(self.folder, name)
                if latest is None or latest.marker != marker:
                    break
                if self._has_too_many_processes():
                    state = "overgrown"
                    break
                self._end_timed_pause(latest)
                self.output.tick()
                is_orphaned = process.returncode is not None
                await asyncio.sleep(_ORPHANS_POLL_S if is_orphaned else _POLL_S)
        finally:
            process.kill()
            family.kill(marker)
        code = process.wait()
        self.output.finish(_DRAIN_S)
        has_failed = 0 < code < _SIGNAL_CODES
        last_error = self.output.last_error if has_failed else ""
        return ProgramChanged(name, state, code, last_error)

    def _has_too_many_processes(self) -> bool:
        machine_count = len(psutil.pids())
        if machine_count < self._machine_count + _PROCESSES_STEP:
            self._machine_count = min(self._machine_count, machine_count)
            return False
        self._machine_count = machine_count
        return len(family.members(self.program.marker)) > PROCESSES_MAX

    def _end_timed_pause(self, latest: ProgramFile) -> None:
        if self._resumed_at_ms < latest.resume_at_ms <= clock.now_ms():
            self._resumed_at_ms = latest.resume_at_ms
            self._record(ProgramChanged(latest.name, "resumed"))
            family.resume(latest.marker)

    def _note_session(self) -> None:
        if not self._has_connected:
            self._has_connected = True
            self._record(ProgramConnected(self.program.name))

    def _record(self, event: object) -> None:
        with suppress(OSError):  # on a full disk, the program goes on
            self.recorder.record(event)


def main(folder: Path, name: str) -> None:
    """Keep the program of this name, unless its command was interrupted."""
    environment = sys.stdin.read()
    program = read_program(folder, name)
    if environment and program:
        # Windows' default loop cannot wait for a listener to be readable.
        with asyncio.Runner(loop_factory=asyncio.SelectorEventLoop) as runner:
            runner.run(Keeper(folder, program).run(json.loads(environment)))


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
