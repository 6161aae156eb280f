"""A server process in a simulated lab: the node's I/O layer on a virtual machine."""

import asyncio
import errno
import traceback
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from pathlib import Path
from random import Random
from typing import Any, NoReturn, cast

from node.config.config import Config, ConfigError, load_config
from node.faults.node_faults import NodeFaults
from node.identity import peer_logins
from node.shell.addresses import describe_port_failure
from node.shell.admin_port import AdminPort
from node.shell.computer import SystemServices
from node.shell.eventlog import EventLog
from node.shell.server import Node
from node.shell.storage import StoreOwner
from node.shell.zklog import ZkLog, log_configuration, log_context
from node.storage.disk import StorageError
from node.storage.store import Store, StoreEnvironment
from node.tls.settings import admin_tls, client_tls, quorum_tls
from node.usercode.actions import StudentCode
from node.usercode.parts import VARIABLES
from simulator.lab import EPOCH_MS
from simulator.lab.files import Disk, SimFolder, Worker
from simulator.lab.loop import ProcessExited
from simulator.lab.output import ServerOutput
from simulator.lab.sockets import Process
from simulator.network import Network
from simulator.scheduler import US_PER_S

_PREALLOCATED_KB = "16"
# Gets a stored file's reference, the server's id and the voters.
CodeLoader = Callable[[str, int, tuple[int, ...]], StudentCode]


class ServerProcess(Process, SystemServices):
    """One simulated server process, from its start to its exit."""

    is_server = True
    start_us = (100_000, 160_000)  # until it has read its configuration

    def __init__(
        self,
        network: Network,
        output: ServerOutput,
        variables: Mapping[str, str],
        stamp_s: Callable[[], float],
    ) -> None:
        """Start on the zoo.cfg beside `output`; `stamp_s` supplies event timestamps."""
        Process.__init__(self, network)
        self.output = output
        self.folder = output.folder
        self.variables = variables
        self.boot = variables["QUORUMLAB_BOOT"]
        self.stamp_s = stamp_s
        self.rng = Random(network.rng.getrandbits(64))
        self.wall_s = lambda: EPOCH_MS / 1000 + self.time()
        self.monotonic_ms = lambda: self.scheduler.now_us // 1000
        self.real_folders: list[SimFolder] = []
        self.node: Node | None = None
        self.start_error: Exception | None = None  # until `perform` reports it
        self.on_node: Callable[[Node], None] | None = None  # before the node starts
        self.code_loaders: Mapping[str, CodeLoader] = {}  # by part
        self.call_later(self.rng.randint(*self.start_us) / US_PER_S, self._begin)

    def _begin(self) -> None:
        self.create_task(self._serve())

    async def _serve(self) -> None:
        try:
            await self._open()
        except ConfigError as error:
            self._fail(2, str(error))
        except StorageError as error:
            self._fail(1, f"{self.folder}/data/version-2: {error}")
        except OSError as error:
            self._fail(3, f"{self.folder}/zoo.cfg: dataDir: {error}")
        except Exception as error:  # noqa: BLE001  (as the interpreter would end)
            self.start_error = error
            self._fail(1, traceback.format_exc().rstrip())

    async def _open(self) -> None:
        config = _simulated_config(
            load_config(str(self.folder / "zoo.cfg")), self.folder
        )
        log = self.output.open_log(log_context(config))
        log.now = lambda: datetime.fromtimestamp(self.wall_s(), UTC)
        log_configuration(config, log)
        lab = config.extra.get("quorumlab.lab", "")
        events = self.output.open_event_log(lab, config.my_id, self.boot)
        events.wall_s = self.stamp_s
        self.node = self.make_node(config, events, log)
        if self.on_node is not None:
            self.on_node(self.node)
        try:
            await self.node.start()
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            self._fail(*describe_port_failure(config, error))

    def make_node(self, config: Config, events: EventLog, log: ZkLog) -> Node:
        """Create the node that this process runs."""
        return Node(config, events, log, self)

    def _fail(self, code: int, line: str) -> None:
        self.print_error(line)
        self.kill(code)

    def perform(self, callback: Callable[..., Any], args: tuple[Any, ...]) -> None:
        """Run one callback; like asyncio, log any exception and continue."""
        try:
            callback(*args)
        except ProcessExited:
            return
        except Exception as error:  # noqa: BLE001  (a planted bug may raise anything)
            self.print_error(traceback.format_exc().rstrip())
            self._report(error)
        if self.node is None:
            start_error, self.start_error = self.start_error, None
            self._report(start_error)
        elif self.node.stopped.done():
            self.kill(self.node.stopped.result())

    def _on_task_done(self, task: "asyncio.Task[Any]") -> None:
        super()._on_task_done(task)
        if not task.cancelled():
            self._report(task.exception())

    def _report(self, error: BaseException | None) -> None:
        is_fault = isinstance(error, OSError | StorageError)  # a lab injects those
        if isinstance(error, Exception) and not is_fault:
            self.on_exception(error)

    def on_exception(self, error: Exception) -> None:
        """Do nothing; a lab patches this to learn of errors in the server's code."""

    def terminate(self) -> None:
        """Ask the server to shut down cleanly, as SIGTERM does."""
        if self.node is None:
            self.kill(-15)
        else:
            self.resume()
            self.call_soon(self.node.stop, "SIGTERM")

    def kill(self, code: int = -9) -> None:
        """Kill the server at once."""
        super().kill(code)
        self.node = None

    def answer(self, method: str, target: str, body: bytes) -> tuple[int, bytes]:
        """Handle an AdminServer request in no virtual time; return status and body."""
        if self.backlog is not None:
            raise TimeoutError("timed out")
        if self.node is None or not isinstance(port := self.node.admin_port, AdminPort):
            raise ConnectionRefusedError("Connection refused")
        outer_loop = asyncio._get_running_loop()
        asyncio._set_running_loop(cast(asyncio.AbstractEventLoop, self))
        try:
            handler = port.handler(target)
            answer: Any = (
                port.command(method, handler, body)
                if handler
                else port.respond(method, target)
            )
        except ProcessExited:
            raise ConnectionResetError("closed without an answer") from None
        finally:
            asyncio._set_running_loop(outer_loop)
            self.save()
        return answer[0], answer[2]

    def save(self) -> None:
        """Write the buffered events and logs; raise any failure of the real disk.

        The node or an admin client may have taken that failure for a simulated fault,
        which no replay would repeat. So it is raised again until the run is given up.
        """
        for folder in self.real_folders:
            if folder.failure:
                raise folder.failure
        self.output.save()

    # --- the computer -------------------------------------------------------------

    def open_store(
        self, config: Config, owner: StoreOwner, faults: NodeFaults | None
    ) -> Store:
        """Return a store whose syncs take virtual time."""
        faults = faults or NodeFaults(owner.publish)
        snapshots = Disk(Path(config.data_dir, "version-2"), faults)
        log = Disk(Path(config.data_log_dir, "version-2"), faults)
        self.real_folders = [snapshots.real_folder, log.real_folder]
        environment = StoreEnvironment(
            snap_disk=snapshots,
            log_disk=log,
            sync_worker=Worker(self, log, self.rng),
            snapshot_worker=Worker(self, snapshots, self.rng),
            publish=owner.publish,
            fail=owner.disk_failed,
            logged=owner.logged,
            settle=owner.settle,
            now_ms=self.monotonic_ms,
            draw=lambda maximum: self.rng.randint(0, maximum),
        )
        return Store(config, environment)

    def load_code(self, part: str, config: Config, _filename: str) -> StudentCode:
        """Ask the lab for a student's code; the server's folder holds none."""
        reference = self.variables[VARIABLES[part]]
        return self.code_loaders[part](reference, config.my_id, tuple(config.servers))

    def run_in_thread(
        self, job: Callable[[], Any], done: Callable[[Any], None]
    ) -> None:
        """Run a job at once, in no virtual time."""
        done(job())

    def print_error(self, line: str) -> None:
        """Write a line to stderr.log."""
        self.output.errors.write(f"{line}\n")

    def exit(self, code: int) -> NoReturn:
        """Exit the process in the middle of a callback."""
        self.kill(code)
        raise ProcessExited


def unsupported_settings(config: Config) -> str:
    """List the settings in this config that cannot be simulated."""
    features = {
        "TLS": client_tls(config) or quorum_tls(config) or admin_tls(config),
        "quorum.auth": peer_logins(config),
        "multiAddress": any(
            len(server.addresses) > 1 for server in config.servers.values()
        ),
        "admin.enableServer=false": config.extra.get("admin.enableServer") == "false",
        "oraclePath": "oraclePath" in config.extra,
        "jute.maxbuffer": "jute.maxbuffer" in config.extra,
    }
    return ", ".join(name for name, is_needed in features.items() if is_needed)


def _simulated_config(config: Config, folder: Path) -> Config:
    """Return the configuration with small log files, all in the node's folder."""
    if unsupported := unsupported_settings(config):
        raise ConfigError(f"{config.path}: a simulated server cannot do {unsupported}")
    data = str(folder / "data")
    extra = {"preAllocSize": _PREALLOCATED_KB, **config.extra}
    return config._replace(data_dir=data, data_log_dir=data, extra=extra)
