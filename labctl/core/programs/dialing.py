"""Finds out why a program does not reach the lab, or does so without its name.

A connection that is refused is gone too soon to be seen. So if a program seems to be
stuck, we listen on ZooKeeper's usual ports for a moment, and see whether it comes.
"""

import re
import socket
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from itertools import islice

from labctl.base.errors import ASKED_FALSE, CONFLICT, USAGE, LabError, ProgramFailed
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.ports import LOOPBACK, describe_listener, is_port_in_use
from labctl.core.files.program_files import ProgramFile, read_programs
from labctl.core.files.program_log import STDOUT, LogLine, latest_output
from labctl.core.lab.open_lab import OpenLab
from labctl.core.programs.command_line import passes_address
from labctl.core.programs.requests import ask
from labctl.core.runtimes.base import DOWN
from labctl.core.runtimes.port_owner import other_lab_on

USUAL_PORTS = (2181, 2182, 2183)
_CHECK_S = 0.5
_STUCK_S = 5.0  # unless it shows a prompt or a refusal before that
_LISTENING_S = 3.0  # Java's client tries again within two seconds
_WORK_CPU_S = 0.2
_IDLE_S = 3.0  # without so much work
_LINES_SEARCHED = 200
_REFUSAL = re.compile(r"(?i)connection refused|ConnectException|actively refused")
_LOCAL_ADDRESS = re.compile(r"(?:localhost|127\.0\.0\.1\)?|:1[\])]):(\d{1,5})\b")
_QUESTION_ENDS = tuple(":?：？")
_PROMPT_ENDS = (*_QUESTION_ENDS, *">$#")


class Dialing:
    """Watches a program that has yet to connect."""

    def __init__(self, lab: OpenLab, program: ProgramFile) -> None:
        self.wrong_port = 0
        self.awaits_input = False
        self._lab = lab
        self._program = program
        self._began_s = self._checked_s = self._worked_s = clock.monotonic()
        self._cpu_s = 0.0
        self._listening_s: float | None = None  # since when
        self._listeners = ExitStack()

    @property
    def is_working(self) -> bool:
        """Whether it still computes, as a build tool does before it runs a program."""
        return clock.monotonic() - self._worked_s < _IDLE_S

    def close(self) -> None:
        """Stop listening."""
        self._listeners.close()

    def is_explained(self) -> bool:
        """Look again, if that is due; return whether waiting on is of no use."""
        now_s = clock.monotonic()
        if now_s - self._checked_s < _CHECK_S:
            return False
        self._checked_s = now_s
        with suppress(LabError):  # it has just ended
            self._ask_keeper(now_s)
        lines = _last_lines(self._lab, self._program)
        if self._listening_s is None:
            is_stuck = now_s - self._began_s >= _STUCK_S and not self.is_working
            if is_stuck or _is_refused(lines) or _shows_prompt(lines):
                self._listen()
        elif now_s - self._listening_s >= _LISTENING_S:
            self.close()
            self.awaits_input = _shows_prompt(lines) and not _is_refused(lines)
        return bool(self.wrong_port) or self.awaits_input

    def _ask_keeper(self, now_s: float) -> None:
        cpu_s = ask(self._program, "cpu")["seconds"]
        if (
            abs(cpu_s - self._cpu_s) >= _WORK_CPU_S
        ):  # it is less if a process has exited
            self._cpu_s, self._worked_s = cpu_s, now_s
        if self._listening_s is not None:
            dialed = ask(self._program, "dialed")["ports"]
            self.wrong_port = min(self._wrong_ports() & {*dialed}, default=0)

    def _wrong_ports(self) -> set[int]:
        return {*USUAL_PORTS} - {*self._lab.topology.ports}

    def _listen(self) -> None:
        self._listening_s = clock.monotonic()
        for port in self._wrong_ports():
            with suppress(OSError):
                if not is_port_in_use(port):
                    listener = socket.create_server((LOOPBACK, port))
                    self._listeners.enter_context(listener)


def refusal_error(
    lab: OpenLab, program: ProgramFile, dialed: int = 0
) -> LabError | None:
    """Return the error for a program that dials a port where no server listens."""
    port = dialed or _refused_port(lab, program)
    if port and port not in lab.topology.ports:
        return _wrong_port_error(lab, program.name, port)
    if passes_address(program.command) or not _is_refused(_last_lines(lab, program)):
        return None
    sids = [node.sid for node in lab.topology.nodes if port in (0, node.client)]
    if not (down := lab.nodes(DOWN, among=sids)):
        return None
    key = "program.refused.port" if port else "program.refused"
    params = {"name": program.name, "port": port, "nodes": tuple(down)}
    hint = Text("program.refused.hint", {"ids": ",".join(map(str, down)), **params})
    return LabError(Text(key, params), hint, ASKED_FALSE)


def _refused_port(lab: OpenLab, program: ProgramFile) -> int:
    """Return the port of a refusal that a program has printed; 0 if there is none."""
    lines = _last_lines(lab, program)
    if not _is_refused(lines):
        return 0
    refusals = [line.text for line in lines if _REFUSAL.search(line.text)]
    for text in (*refusals, *(line.text for line in lines), *program.command):
        for port in map(int, _LOCAL_ADDRESS.findall(text)):
            is_free = 0 < port < 1 << 16 and not is_port_in_use(port)
            if is_free or port in lab.topology.ports:
                return port
    return 0


def _wrong_port_error(lab: OpenLab, name: str, port: int) -> LabError:
    """Return the error that says where the lab listens, and how to move it."""
    ports = tuple(str(node.client) for node in lab.topology.nodes if node.client)
    params = {
        "name": name,
        "port": port,
        "ports": ports,
        "number": USUAL_PORTS[0] if port in USUAL_PORTS else port,
        "listener": describe_listener(port),
    }
    key = "program.port.test" if lab.is_run_by_code else "program.port.up"
    hint = Text(key, params)
    if other := other_lab_on(port, lab.folder):
        hint = Text("program.port.lab", {"then": hint, "name": other})
    elif params["listener"]:
        hint = Text("program.port.taken", {"then": hint, **params})
    return ProgramFailed(Text("program.port", params), hint, USAGE)


def unnamed_warnings(lab: OpenLab) -> dict[str, Text]:
    """Return a warning for each program with a session that goes by a number."""
    return {
        it.name: Text("program.unnamed.warning", {"what": message, "name": it.name})
        for it in read_programs(lab.folder)
        if (message := _unnamed_connections(lab, it))
    }


def refuse_unnamed(lab: OpenLab, names: Sequence[str]) -> None:
    """Raise LabError if a fault on these programs would miss a connection."""
    for program in read_programs(lab.folder):
        if program.name in names and (message := _unnamed_connections(lab, program)):
            hint = Text("program.unnamed.hint", {"name": program.name})
            raise LabError(message, hint, CONFLICT)


def _unnamed_connections(lab: OpenLab, program: ProgramFile) -> Text | None:
    """Leave out Java servers: they name nobody, and the commands say so."""
    with suppress(LabError):  # it has ended
        nodes = dict(ask(program, "unnamed")["nodes"])
        if sids := tuple(sid for sid in nodes if sid not in lab.topology.java):
            why = Text(f"program.unnamed.{nodes[sids[0]]}")
            params = {"name": program.name, "nodes": sids, "why": why}
            return Text("program.unnamed", params)
    return None


def _last_lines(lab: OpenLab, program: ProgramFile) -> list[LogLine]:
    return list(islice(latest_output(lab.folder, program.name), _LINES_SEARCHED))


def _is_refused(lines: list[LogLine]) -> bool:
    return any(_REFUSAL.search(line.text) for line in lines)


def _shows_prompt(lines: list[LogLine]) -> bool:
    last = next((line for line in lines if line.stream == STDOUT), None)
    if last is None:
        return False
    return last.text.rstrip().endswith(_PROMPT_ENDS if last.is_open else _QUESTION_ENDS)
