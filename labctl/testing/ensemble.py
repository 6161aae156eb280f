"""The labs of a test run, in the process that `labctl.testing.keeper` starts.

`ZooKeeperLab` sends its calls here; `ask` dispatches them.
"""

import socket
from collections.abc import Callable
from functools import partial
from pathlib import Path
from random import sample
from secrets import token_hex
from tempfile import mkdtemp
from threading import Lock
from typing import Any

from labctl.cluster.lab import OpenLab
from labctl.cluster.spent_faults import forget_spent
from labctl.cluster.status import candidates, verdict
from labctl.config.fault_ledger import Ledger
from labctl.config.selectors import select
from labctl.config.topology import LabSpec, Topology, plan, save
from labctl.console.console import Console
from labctl.errors import ENVIRONMENT, USAGE, LabError
from labctl.faults import client_faults, grammar, link_faults
from labctl.faults.active import faults
from labctl.faults.client_faults import ClientFaultSpec, RequestFilter
from labctl.faults.firings import has_fired
from labctl.i18n.text import Text
from labctl.lifecycle import change
from labctl.lifecycle.start import start_nodes
from labctl.lifecycle.up import end_all
from labctl.lifecycle.wait import wait
from labctl.runtimes.base import Runtime
from labctl.runtimes.process import ProcessRuntime
from labctl.system.ports import LOOPBACK, is_port_in_use
from labctl.testing import reports
from labctl.testing.launcher import launcher
from node.config_keys import find_key, nearest_key

_BLOCKS = range(10_000, 20_000, 400)  # `plan` puts four families of ports into each
_HINTS = frozenset(  # not printed: they suggest labctl commands
    "next.start next.start-all next.resume next.break next.no-leader"
    " fault.active fault.ends fault.spends next.heal".split()
)


class Ensemble:
    """One lab, from its first start until it is closed."""

    def __init__(self, spec: LabSpec, language: str) -> None:
        """Start the nodes; all of them serve when this returns."""
        _check_settings(spec)
        folder = Path(mkdtemp(prefix="quorumlab-"))
        self._ports, topology = _planned(spec, folder)
        save(topology, folder)
        self.changing = Lock()  # one change at a time, as for `labctl` itself
        console = Console(language, plain=True)
        console.unsaid = _HINTS
        self.lab = OpenLab(topology, _runtime(topology, folder), folder, console)
        try:
            for step in self.lab.runtime.create():
                console.print(step)
            with self.lab.monitor() as watch:
                start_nodes(self.lab, watch, topology.sids, together=True)
            client_faults.trace_clients(self.lab)
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        """Kill every node and delete its data."""
        with self.changing:
            end_all(self.lab, self.lab.topology.sids)
            self.lab.remove()
        self._ports.close()


def _check_settings(spec: LabSpec) -> None:
    for key in spec.settings or {}:
        if find_key(key) is None:
            near = nearest_key(key)
            message = "testing.setting" if near else "testing.setting.none"
            raise LabError(Text(message, {"key": key, "near": near}), None, USAGE)


def _client_fault(lab: OpenLab, fields: dict[str, Any]) -> None:
    latency = fields.pop("latency")
    delay = grammar.parse_delay(latency) if latency else grammar.Delay(0, 0)
    selection = RequestFilter(*fields.pop("filter"))
    client_faults.set_client_fault(
        lab, ClientFaultSpec(filter=selection, delay=delay, **fields)
    )


def _heal_one(lab: OpenLab, fault_id: str) -> None:
    if any(fault.id == fault_id for fault in faults(lab)):
        link_faults.heal_faults(lab, fault_id)


def _child(lab: OpenLab, sid: int) -> tuple[int, int | None]:
    """Return the pid and exit code of a node that is a process."""
    assert isinstance(lab.runtime, ProcessRuntime)
    child = lab.runtime.children[sid]
    return child.pid, child.poll()


def _connection_to(lab: OpenLab, nodes: list[str]) -> str:
    chosen = select(nodes, candidates(lab.look()))
    return ",".join(f"{LOOPBACK}:{lab.topology.node(sid).client}" for sid in chosen)


# What `ZooKeeperLab` asks for; its methods document them.
_QUERIES: dict[str, Callable[..., object]] = {
    "child": _child,
    "connection": lambda lab: lab.topology.connection,
    "connection_to": _connection_to,
    "network": lambda lab: lab.runtime.prefix,
    "leader": lambda lab: verdict(lab.look()).leader,
    "wait": wait,
    "has_fired": has_fired,
    "timeline": reports.timeline,
    "write_count": reports.write_count,
    "save_page": reports.save_page,
}
_CHANGES: dict[str, Callable[..., object]] = {
    "kill": change.kill,
    "stop": change.stop,
    "crash": partial(change.crash, torn=False),
    "restart": change.restart,
    "hold": partial(link_faults.hold, for_ms=0),
    "delay": partial(link_faults.delay, for_ms=0),
    "expire": client_faults.expire_sessions,
    "disconnect": client_faults.disconnect_clients,
    "client_fault": _client_fault,
    "heal_one": _heal_one,
    "start": partial(change.start, together=True),
    "pause": change.pause,
    "resume": change.resume,
    "partition": partial(link_faults.partition, for_ms=0),
    "cut": partial(link_faults.cut, for_ms=0),
    "heal": partial(link_faults.heal_faults, target="all"),
}
_ensembles: dict[str, Ensemble] = {}  # by the lab's folder


def ask(folder: str, verb: str, words: tuple[Any, ...]) -> Any:
    """Run a request: open a lab (returning its folder), close, query or change one."""
    if verb == "open":
        nodes, observers, runtime, settings, base_port, language = words
        spec = LabSpec(nodes, observers, runtime, base_port, settings=settings)
        opened = Ensemble(spec, language)
        _ensembles[str(opened.lab.folder)] = opened
        return str(opened.lab.folder)
    if verb == "close":
        return _ensembles.pop(folder).close()
    ensemble = _ensembles[folder]
    if verb in _QUERIES:
        return _QUERIES[verb](ensemble.lab, *words)
    with ensemble.changing:
        return _change(ensemble.lab, verb, words)


def _change(lab: OpenLab, command: str, args: tuple[Any, ...]) -> str:
    """Run a command that changes the lab; return the id of its fault, if it set one."""
    lab.settles = command != "no_wait"
    if not lab.settles:
        command, args = args[0], args[1:]
    ledger = Ledger(lab.folder)
    forget_spent(ledger, lab.admin)
    _CHANGES[command](lab, *args)
    number = Ledger(lab.folder).number
    return f"f{number}" if number > ledger.number else ""


def _planned(spec: LabSpec, folder: Path) -> tuple[socket.socket, Topology]:
    """Plan on a block of ports that no other test run has.

    Binding the first port of a block reserves all of it; no node uses that port.
    """
    name = f"test-{token_hex(3)}"
    if spec.base_port:
        topology = plan(spec, name, str(spec.runtime), folder)
        return socket.socket(), topology
    for first in sample(_BLOCKS, len(_BLOCKS)):
        held = socket.socket()
        try:
            held.bind((LOOPBACK, first))
        except OSError:
            held.close()
            continue
        asked = spec._replace(base_port=first + 1)
        topology = plan(asked, name, str(spec.runtime), folder)
        if not any(map(is_port_in_use, topology.ports)):
            return held, topology
        held.close()
    raise LabError.of(
        "port.none", ENVIRONMENT, first=_BLOCKS.start, last=_BLOCKS.stop - 1
    )


def _runtime(topology: Topology, folder: Path) -> Runtime:
    """Return a runtime whose nodes end with the test run, even if that is killed."""
    if topology.runtime == "process":
        return ProcessRuntime(topology, folder, launcher())
    from testcontainers.core.config import testcontainers_config
    from testcontainers.core.container import Reaper
    from testcontainers.core.labels import create_labels

    from labctl.runtimes.docker import DockerRuntime

    if not testcontainers_config.ryuk_disabled:
        Reaper.get_instance()
    runtime = DockerRuntime(topology, folder)
    runtime.labels = create_labels("", runtime.labels)
    return runtime
