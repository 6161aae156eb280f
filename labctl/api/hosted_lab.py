"""A lab inside the host process: it runs commands, and answers a few queries."""

import math
import socket
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, nullcontext, suppress
from importlib.util import find_spec
from pathlib import Path
from random import sample
from threading import Lock
from typing import Any, cast

from labctl.api.account import Account, Server
from labctl.api.connection import SwitchedOff
from labctl.api.outputs import NarratedLine, account_of, change_of, explanation_of
from labctl.base.console.console import Console
from labctl.base.console.results import Json, Status
from labctl.base.console.roles import Role
from labctl.base.console.values import Output
from labctl.base.errors import ENVIRONMENT, USAGE, LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text, translations
from labctl.base.system.atomic import write_output
from labctl.base.system.ports import LOOPBACK, is_port_in_use
from labctl.cli.reports.why import WhyReport
from labctl.core.clients.background import stop_all
from labctl.core.config.capabilities import OwnBridge, VirtualTime, has
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.topology import LabSpec, plan
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.execution.parser import Invocation, parse, tokenize
from labctl.core.execution.recorded import invocation_of
from labctl.core.execution.sandbox import CaptureStream, Sandbox
from labctl.core.faults.firings import has_fired
from labctl.core.files.home import lab_folder
from labctl.core.files.program_files import read_program, read_programs
from labctl.core.lab.open_lab import OpenLab, open_lab
from labctl.core.lab.runs import current_recording
from labctl.core.narration.timeline import Timeline
from labctl.core.operations.rollback import kill_nodes
from labctl.core.programs.ending import kill_programs
from node.config.config_keys import find_key, nearest_key
from node.events.client_events import WRITE_OPS, ClientDid
from node.system.packages import install_command

_PORT_BLOCKS = range(10_000, 20_000, 400)  # each has room for four families of ports
_BUSY_TIMEOUT_S = 10  # how long a removal waits for a running command


class HostedLab:
    """One lab of the API, from `prepare` until `remove`."""

    def __init__(self, name: str) -> None:
        self.caller = Caller(name, muted_roles=frozenset({Role.NEXT_STEP}))
        self.folder = lab_folder(name)
        self.language = ""
        self.encoding = ""  # of the stream on which the owner may print the output
        self.lock = Lock()
        self._removal_lock = Lock()
        self.resources = ExitStack()

    @property
    def lab(self) -> OpenLab:
        """The lab, opened without its lock."""
        return open_lab(self.caller.lab, Console(self.language))

    def prepare(
        self, up: list[str], settings: Mapping[str, str], language: str, encoding: str
    ) -> list[str]:
        """Validate the settings; return the `up` arguments with free ports added."""
        for key in settings:
            if find_key(key) is None:
                match = nearest_key(key)
                message = "testing.setting" if match else "testing.setting.none"
                raise LabError.of(message, USAGE, key=key, near=match)
        self.language = language
        self.encoding = encoding
        self.caller = self.caller._replace(settings=settings)
        up = _with_opposite_flags(up)
        values = parse(up).values
        if has(values["runtime"], VirtualTime):
            sandbox = self.resources.enter_context(Sandbox())
            self.caller = self.caller._replace(sandbox=sandbox)
        elif not (values["base_port"] or values["config"]):
            spec = LabSpec(values["nodes"], values["observers"], values["runtime"])
            port = self._reserve_ports(spec)
            return [up[0], f"--base-port={port}", *up[1:]]
        return up

    def run(
        self,
        args: Sequence[str],
        environment: Mapping[str, str] | None = None,
        *,
        wait: bool = True,
        exclusive: bool = True,
    ) -> tuple[Output, str, LabError | None]:
        """Run a command; return its output, the injected fault's id, and any error."""
        out = CaptureStream()
        out.encoding = self.encoding
        lines: list[NarratedLine] = []
        caller = self.caller._replace(
            out=out,
            settles=wait,
            environment=environment,
            on_event=lambda line, record: lines.append((line, record)),
        )
        if caller.sandbox and not caller.settles:
            raise LabError.of("api.must-wait", USAGE)
        with self.lock if exclusive or caller.sandbox else nullcontext():
            before = Ledger(self.folder).number
            args = [f"--lang={self.language}", *_with_opposite_flags(args)]
            code, error, result = run_command_line(args, caller)
            latest = Ledger(self.folder).number
            output = Output(out.getvalue(), code, result and result.value)
            if isinstance(result, WhyReport):
                output = explanation_of(output, result, self.language)
            elif error is None and _changes_ensemble(args):
                status = self._status() if wait else None
                output = change_of(output, lines, status, self.language)
        return output, f"f{latest}" if latest > before else "", error

    def _status(self) -> Status | None:
        """Return the lab's status; None if the lab is gone."""
        if not (self.folder / "lab.json").exists():
            return None
        caller = self.caller._replace(out=CaptureStream())
        result = run_command_line(["status"], caller).result
        return cast(Status, result.value) if result else None

    def remove(self) -> None:
        """Kill every node and delete its data.

        The lab stays registered until it is gone, so an exiting host waits for a
        removal that is under way, and repeats one that failed.
        """
        with self._removal_lock, self.resources:
            if self.caller.sandbox or self._remove_real_lab():
                _labs.pop(self.caller.lab, None)

    def _remove_real_lab(self) -> bool:
        """Return False if a command is still running, and may start servers later."""
        if (self.folder / "lab.json").exists():
            with suppress(OSError):  # the disk may be full
                self.lab.down_marker.touch()  # a running command gives up
        is_idle = self.lock.acquire(timeout=_BUSY_TIMEOUT_S)
        try:
            if (self.folder / "lab.json").exists():
                lab = self.lab
                kill_programs(self.folder, read_programs(self.folder))
                stop_all(self.folder)
                kill_nodes(lab, lab.topology.sids)
                lab.remove()
        finally:
            if is_idle:
                self.lock.release()
        return is_idle

    def has_fired(self, fault: str, timeout_s: float) -> bool:
        """Wait for a client fault to fire; a simulated lab waits in virtual time."""
        if not self.caller.sandbox:
            return has_fired(self.lab, fault, timeout_s)
        while not (did_fire := has_fired(self.lab, fault)) and timeout_s > 0:
            step = f"{math.ceil(min(timeout_s, 1) * 1000)}ms"
            self.run(["wait", step])
            timeout_s -= 1
        return did_fire

    def use_reaper(self) -> None:
        """Let testcontainers remove the containers of a test run that is killed."""
        if find_spec("testcontainers") is None:
            command = join_command(install_command("testcontainers>=4.8"))
            raise LabError.of("testing.no-library", ENVIRONMENT, command=command)
        from testcontainers.core.config import testcontainers_config
        from testcontainers.core.container import Reaper
        from testcontainers.core.labels import create_labels

        from labctl.core.runtimes.owner import extra_labels

        if not testcontainers_config.ryuk_disabled:
            Reaper.get_instance()
        extra_labels.update(create_labels("", {}))

    def location(self) -> Path:
        """Return the lab's folder."""
        return self.folder

    def network(self) -> str:
        """Return the name of the containers' network."""
        return self.lab.runtime.prefix

    def write_count(self) -> int:
        """Return how many writes clients have made."""
        records = current_recording(self.lab).records
        requests = (it.event for it in records if isinstance(it.event, ClientDid))
        return sum(request.times for request in requests if request.op in WRITE_OPS)

    def account(self) -> Account:
        """Return what has happened since the servers started."""
        return account_of(Timeline(current_recording(self.lab)), self.language)

    def save_failure_page(self, file: str, test: str, failure: str) -> None:
        """Write the run as a page that names a test, and says why it has failed."""
        from labctl.web.pictures.html import Heading, html
        from labctl.web.pictures.saving import reporting_write_errors
        from labctl.web.pictures.spacetime import full_scope

        run = current_recording(self.lab)
        english, chinese = translations(Text("page.title.failed", {"name": test}))
        heading = Heading((english, chinese), failure)
        page = html(run, full_scope(run), self.language, heading=heading)
        with reporting_write_errors(Path(file)):
            write_output(Path(file), page.encode(errors="replace"))

    def servers(self) -> list[Server]:
        """Return the servers, for a search."""
        lab = self.lab
        state_of, token = lab.runtime.process_state, lab.admin.token
        return [
            Server(node.host, node.admin, token, state_of(node.sid).pid)
            for node in lab.topology.nodes
        ]

    def keeper_of(self, name: str) -> int:
        """Return the id of the process from which a program's processes descend."""
        program = read_program(self.folder, name)
        return program.keeper_pid if program else 0

    def _reserve_ports(self, spec: LabSpec) -> int:
        """Return a base port in a block that no other program's lab has.

        Binding the first port of a block reserves all of it; no node uses that port.
        """
        published: set[int] = set()
        if has(spec.runtime, OwnBridge):  # the engine's host may not be this one
            from labctl.core.runtimes.docker.engine import published_ports

            published = published_ports()
        for first in sample(_PORT_BLOCKS, len(_PORT_BLOCKS)):
            topology = plan(spec._replace(base_port=first + 1), "", "process", Path())
            if published.intersection(topology.ports):
                continue
            with socket.socket() as reservation:
                try:
                    reservation.bind((LOOPBACK, first))
                except OSError:
                    continue
                if not any(map(is_port_in_use, topology.ports)):
                    self.resources.enter_context(reservation.dup())
                    return first + 1
        first, last = _PORT_BLOCKS.start, _PORT_BLOCKS.stop - 1
        raise LabError.of("port.none", ENVIRONMENT, first=first, last=last)


def _changes_ensemble(args: Sequence[str]) -> bool:
    """Return whether a command acts on servers or links, unlike a client's request."""
    invocation = invocation_of(args)
    command = invocation.command
    if command is None or invocation.wants_help:
        return False
    return command.changes_lab and command.topic != "clients"


def _with_opposite_flags(args: Sequence[str]) -> list[str]:
    """Turn `good=False` into `--bad`; leave out a switch that is simply off."""
    invocation = Invocation([arg for arg in args if not isinstance(arg, SwitchedOff)])
    if len(invocation.args) == len(args):
        return invocation.args
    tokenize(invocation)
    resolved = []
    for arg in args:
        if not isinstance(arg, SwitchedOff):
            resolved.append(arg)
        elif (param := invocation.flags.get(arg)) and arg in param.flags:
            resolved += param.negated_flags[:1]
    return resolved


_labs: dict[str, HostedLab] = {}


def dispatch(name: str, method: str, args: Sequence[object], options: Json) -> Any:
    """Call a method of the lab with this name."""
    if name not in _labs:
        _labs[name] = HostedLab(name)
    return getattr(_labs[name], method)(*args, **options)


def remove_all() -> None:
    """Remove the labs that the calling program did not close."""
    with ExitStack() as removals:  # one that fails does not stop the others
        for lab in list(_labs.values()):
            removals.callback(lab.remove)
