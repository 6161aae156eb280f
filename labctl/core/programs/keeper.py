"""The background process that keeps one program, from its start to its end.

Only the keeper signals the program, and it records each change when that is a fact. The
program has ended when all its processes have.
"""

import asyncio
import hmac
import json
import os
import signal
import socket
import sys
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from labctl.base.system import clock
from labctl.base.system.processes.family import Family, Member
from labctl.base.system.processes.sockets import Socket, sockets_of
from labctl.base.system.processes.table import cpu_seconds
from labctl.core.config.topology import load
from labctl.core.events.lab_events import ProgramChanged, ProgramConnected
from labctl.core.events.recorder import Recorder
from labctl.core.files.program_files import ProgramFile, read_program, write_pids
from labctl.core.files.program_log import (
    ENDED,
    KEEPER,
    STARTED,
    STDERR,
    STDOUT,
    LogWriter,
)
from labctl.core.programs.direct import DirectConnections
from labctl.core.programs.launch import Process, has_children, launch
from labctl.core.programs.naming import NamingRelay
from labctl.core.programs.output import OutputReader
from labctl.core.programs.requests import REQUEST_BYTES_MAX, Reply

PROCESSES_MAX = 200  # of one program
_POLL_S = 0.1
_CHECK_S = 0.1 if sys.platform == "darwin" else 0.4  # only macOS can lose a process
_DRAIN_S = 5.0
_DISCONNECT_LIMIT_S = 5.0  # a `kill` that is itself suspended must not freeze us
_WRITE_LIMIT_S = 1.0
_SIGNAL_CODES = range(129, 160)  # shells and Java add a signal's number to 128


class Keeper:
    """Runs one program, acts on it for commands, and records what happens to it."""

    _process: Process  # the first one

    def __init__(self, folder: Path, program: ProgramFile) -> None:
        topology = load(folder)
        assert topology is not None
        self.folder = folder
        self.program = program
        self.servers = [(n.host, n.client) for n in topology.nodes if n.client]
        self.recorder = Recorder(topology.lab, folder)
        self.log = LogWriter(folder, program.name)
        self.output = OutputReader(program.name, self.log, self._record)
        self.family = Family.below_us()
        self.direct = DirectConnections(
            folder, program.name, self._sockets, self._note_connected
        )
        self._guard = Member(program.keeper_pid, program.keeper_started)
        self._listed: set[Member] | None = None
        self._has_connected = False
        self._is_paused = False
        self._resumption: asyncio.TimerHandle | None = None
        self._typing: asyncio.Future[Any] | None = None
        self._killed_as = ""  # the state to record, once it is being killed
        self._killed_ms: float | None = None
        self._must_end = False
        self._has_news = asyncio.Event()  # it must end, or a child has

    async def run(self, listener: socket.socket, environment: dict[str, str]) -> None:
        """Start the program, and return when it has ended."""
        name = self.program.name
        relays = [
            NamingRelay(it, name, self.direct.note_session) for it in self.servers
        ]
        await self.direct.open()
        if sys.platform != "win32":
            loop = asyncio.get_running_loop()
            loop.add_signal_handler(signal.SIGTERM, self._kill)
            loop.add_signal_handler(signal.SIGCHLD, self._has_news.set)
        self._list_processes(set())
        self.log.write(KEEPER, STARTED)
        self._record(ProgramChanged(name, "started"))
        try:
            ports = [relay.port for relay in relays]
            self._process = launch(self.program, ports, environment)
        except OSError as error:
            end = ProgramChanged(name, "failed", last_error=error.strerror or "")
        else:
            server = await asyncio.start_server(
                self._serve, sock=listener, limit=REQUEST_BYTES_MAX
            )
            with closing(server):
                end = await self._keep()
        if self._is_wanted():
            self._record(end, at_ms=self._killed_ms)
            write_pids(self.folder, name, [])
        self.log.write(KEEPER, ENDED)
        self.log.close()

    async def _keep(self) -> ProgramChanged:
        """Wait for the program's end, or bring it about; return its event."""
        process, family = self._process, self.family
        assert process.stdout is not None
        assert process.stderr is not None
        self.output.follow(STDOUT, process.stdout)
        self.output.follow(STDERR, process.stderr)
        next_check_s = 0.0
        while has_children(process) or family.look() or family.search():
            if clock.monotonic() >= next_check_s:
                next_check_s = clock.monotonic() + _CHECK_S
                self._check_processes()
                self._check_connections()
            self.output.tick()
            if not self._must_end:
                with suppress(TimeoutError):
                    await asyncio.wait_for(self._has_news.wait(), _POLL_S)
                self._has_news.clear()
            elif family.kill():  # some belong to another user
                await asyncio.sleep(_POLL_S)
        self.output.finish(_DRAIN_S)
        if self._killed_as:
            return ProgramChanged(self.program.name, self._killed_as)
        code = process.wait()
        has_failed = code > 0 and code not in _SIGNAL_CODES
        error = self.output.error if has_failed else ""
        return ProgramChanged(self.program.name, "exited", code, error)

    def _check_processes(self) -> None:
        members = self.family.look()
        if not (self._is_wanted() and self._guard.runs):
            self._kill()
        elif len(members) > PROCESSES_MAX:
            self._kill("overgrown")
        elif members != self._listed:
            self._list_processes(members)
            if self._is_paused:  # one was born just as the others were suspended
                self.family.pause()

    def _check_connections(self) -> None:
        """A server that cannot name the program does not report its session either."""
        self.direct.follow_members()
        if not self._has_connected and self.direct.unnamed():
            self._note_connected()
        if sid := self.direct.newly_unnamed():
            self._record(ProgramConnected(self.program.name, unnamed_on=sid))

    def _sockets(self) -> set[Socket]:
        return sockets_of({member.pid for member in self.family.look()})

    def _list_processes(self, members: set[Member]) -> None:
        self._listed = members
        processes = [self._guard, Member.of(os.getpid()), *members]
        write_pids(self.folder, self.program.name, [*processes])

    def _is_wanted(self) -> bool:
        """Return whether this is still the run that the lab's folder describes."""
        latest = read_program(self.folder, self.program.name)
        return latest is not None and latest.token == self.program.token

    # --- the requests of commands -----------------------------------------------------

    async def _serve(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        with closing(writer), suppress(OSError, ValueError):
            match json.loads(await reader.readline()):
                case {"token": str(token), **request} if self._knows(token):
                    reply = await self._answer(request)
                case _:
                    return
            writer.write(f"{json.dumps(reply)}\n".encode())
            if request["action"] == "kill":  # the command suspends the others first
                with suppress(OSError):
                    await asyncio.wait_for(reader.read(), _DISCONNECT_LIMIT_S)
                self._end_soon()

    def _knows(self, token: str) -> bool:
        return hmac.compare_digest(token.encode(), self.program.token.encode())

    async def _answer(self, request: dict[Any, Any]) -> Reply:
        match request:
            case {"action": "kill"}:
                self._begin_kill("killed")
            case _ if self._killed_as:
                return {"refusal": "program.state.ended"}
            case {"action": "stop"}:
                self._forget_pause()
                self._record(ProgramChanged(self.program.name, "stopping"))
                self.family.terminate()
            case {"action": "pause", "for_ms": for_ms}:
                return self._pause(for_ms)
            case {"action": "resume"}:
                self._resume()
            case {"action": "send", "text": text}:
                return await self._type(text)
            case {"action": "cpu"}:
                return {
                    "seconds": sum(cpu_seconds(it.pid) for it in self.family.look())
                }
            case {"action": "dialed"}:
                local = (it for it in self._sockets() if it.stays_on_machine)
                return {"ports": [it.remote[1] for it in local]}
            case {"action": "unnamed"}:
                return {"nodes": [*self.direct.unnamed().items()]}
            case _:
                return {"refusal": "program.unheard"}
        return {}

    def _begin_kill(self, state: str) -> None:
        at_ms = clock.now_ms()
        self._forget_pause()
        self.family.pause()
        if self.family.look() and not self._killed_as:  # or it has just exited
            self._killed_as, self._killed_ms = state, at_ms

    def _kill(self, state: str = "killed") -> None:
        self._begin_kill(state)
        self._end_soon()

    def _end_soon(self) -> None:
        self._must_end = True
        self._has_news.set()

    def _pause(self, for_ms: int) -> Reply:
        at_ms = clock.now_ms()
        if self.family.pause():
            self.family.resume()
            return {"refusal": "program.other-user"}
        if not self._record(ProgramChanged(self.program.name, "paused"), at_ms=at_ms):
            self.family.resume()  # or it would be frozen, and listed as running
            return {"refusal": "program.unrecorded"}
        self._is_paused = True
        if for_ms:
            loop = asyncio.get_running_loop()
            self._resumption = loop.call_later(for_ms / 1000, self._resume)
        return {}

    def _resume(self) -> None:
        self._forget_pause()
        self._record(ProgramChanged(self.program.name, "resumed"))
        self.family.resume()

    def _forget_pause(self) -> None:
        self._is_paused = False
        if self._resumption:
            self._resumption.cancel()

    async def _type(self, text: str) -> Reply:
        """Write a line in a thread, which has to wait if the pipe is full."""
        if self._typing and not self._typing.done():
            return {"refusal": "program.input.full"}
        assert self._process.stdin is not None
        self.output.echo(text)
        line = f"{text}\n".encode()
        writing = asyncio.to_thread(self._process.stdin.write, line)
        self._typing = typing = asyncio.ensure_future(writing)
        await asyncio.wait([typing], timeout=_WRITE_LIMIT_S)
        if typing.done() and typing.exception():
            return {"refusal": "program.input.closed"}
        return {}

    # --- the recording ----------------------------------------------------------------

    def _note_connected(self) -> None:
        if not self._has_connected:
            self._has_connected = True
            self._record(ProgramConnected(self.program.name))

    def _record(self, event: object, at_ms: float | None = None) -> bool:
        """Return whether it is stored; on a full disk, the program goes on."""
        try:
            self.recorder.record(event, at_ms=at_ms)
        except OSError:
            return False
        return True
