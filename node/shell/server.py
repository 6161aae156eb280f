"""A running node: a `Server` with real sockets, disks and clocks."""

import asyncio
import socket
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property, partial
from typing import TYPE_CHECKING, TypeVar

from node.admin.commands import Commands
from node.admin.metrics import Metrics
from node.admin.view import View
from node.admin.words import FourLetterWords
from node.config.config import ADMIN_PORT, Config, ConfigError
from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.events import (
    AdminUnavailable,
    ConfigUnwritten,
    NodeStopped,
    TlsRefused,
)
from node.events.fault_events import PowerLost
from node.faults.commands import CommandHandler, restore
from node.faults.faulty_files import FaultyFiles
from node.faults.link_faults import LinkFaults
from node.faults.node_faults import NodeFaults
from node.faults.power import PowerCut
from node.faults.stepping import StepController
from node.identity import peer_logins
from node.members.quorum import Ensemble
from node.peer import Peer
from node.server import Server
from node.settings import apply_reconfig, started_event
from node.shell.client_port import Client, ClientPort, Endpoint
from node.shell.computer import SystemServices
from node.shell.config_files import ConfigFiles
from node.shell.descriptors import AdmissionControl
from node.shell.election_port import ElectionPort
from node.shell.eventlog import EventLog
from node.shell.glance import TreeQuery
from node.shell.lab_variable import READ_ONLY_COMMANDS, lab_of, socket_address
from node.shell.oracle import OracleFile
from node.shell.quorum_port import QuorumPort
from node.shell.secure import Sockets, credentials_of
from node.shell.timers import Timers
from node.shell.zklog import ZkLog
from node.storage.disk import Disk
from node.storage.store import run_now
from node.tls.settings import client_tls, quorum_tls, secure_endpoint
from node.txn_ranges import WRITE_EVENTS_DELAY_MS
from node.wire.notification import Notification
from node.wire.quorum import Batch

if TYPE_CHECKING:
    from node.faults.client_trace import ClientTraces
    from node.faults.program_gate import ProgramGate
    from node.shell.admin_port import AdminPort
    from node.shell.metrics_port import MetricsPort
    from node.shell.student_code import CodeInstaller

EVENTS_FLUSH_S = 0.2  # how long an event about writes may be gathered
LOG_CLOSE_TIMEOUT_S = 1.0  # how long an immediate exit waits for the last log lines
EXIT_DISK = 10
EXIT_KILLED = 137

T = TypeVar("T")


class Node:
    """The environment of one server: ports, storage, timers and logs."""

    def __init__(
        self,
        config: Config,
        events: EventLog,
        log: ZkLog,
        system: SystemServices | None = None,
    ) -> None:
        """Build the node and recover its data; no traffic flows before `start`.

        Raises StorageError if the disk cannot be trusted, OSError if it cannot
        be reached.
        """
        self.config = config
        self.events = events
        self.streams_events = events.out is not None
        self.log = log
        self.system = system = system or SystemServices()
        self.pid = system.pid
        self.metrics = Metrics()
        self.timers = Timers(self._on_timer, system.monotonic_ms)
        lab = config.extra.get("quorumlab.lab", "")
        self.now_ms = self.timers.now_ms if lab else system.monotonic_ms
        self.started_ms = self.now_ms()
        # A store that cannot be read is refused before anything is written.
        self.client_credentials = credentials_of(client_tls(config))
        self.peer_credentials = credentials_of(quorum_tls(config))
        self.loop = asyncio.get_running_loop()
        self.stopped: asyncio.Future[int] = self.loop.create_future()
        self.settle_scheduled = self.publish_scheduled = False
        self.publish(note(started_event(config, self.pid)))
        self.node_faults = NodeFaults(self.publish)
        faults = self.node_faults if lab else None
        self.store = system.open_store(config, self, faults)
        self.server = Server(config, self)
        self.service = self.server.service
        self.link_faults = LinkFaults(lab, config.my_id, self.publish, system.rng)
        self.stepping = StepController(
            self.link_faults, self.timers, self.publish, system.wall_s
        )
        self.stepping.tap.now_s = self.loop.time
        self.stepping.on_clock_moved = self.server.on_clock_moved
        fault_injector = self.stepping if lab else self.link_faults
        self.token = system.variables.get("QUORUMLAB_TOKEN", "")  # allows commands
        self.election_port = ElectionPort(
            config, self, fault_injector, self._peer_sockets("election")
        )
        self.quorum_port = QuorumPort(
            config, self, fault_injector, self._peer_sockets("quorum")
        )
        self.config_files = ConfigFiles(config)
        self.client_port = ClientPort(
            self._endpoints(), self, keepalive=config.flag("clientTcpKeepAlive")
        )
        self.traces = self._trace_clients() if lab and self.streams_events else None
        self.fault_commands = self._fault_commands() if lab else {}
        restore(self.fault_commands, system.variables.get("QUORUMLAB_FAULTS", ""))
        self._init_admin()
        if lab:
            self._expect_programs()
            self._use_student_code()

    def _expect_programs(self) -> None:
        if names := self.system.variables.get("QUORUMLAB_PROGRAMS"):
            self.program_gate.expect(names.split())

    def _use_student_code(self) -> None:
        if "QUORUMLAB_ELECTION" in self.system.variables:
            self.election_port.call_back_wait_s = self.election_port.connect_timeout_s
            self._code_installer().replace_election()
        if "QUORUMLAB_REPLICATION" in self.system.variables:
            self.publish(self._code_installer().replace_replication())

    def _code_installer(self) -> "CodeInstaller":
        from node.shell.student_code import CodeInstaller  # few servers need it

        return CodeInstaller(self.config, self.peer, self.system, self.stop)

    def _init_admin(self) -> None:
        """Set up the four-letter words, the AdminServer and the metrics port."""
        view = View(self)
        self.words = FourLetterWords(view)
        self.commands = Commands(view)
        self.render_metrics = view.render_metrics
        self.admin_port: AdminPort | None = None
        self.lab_port: AdminPort | None = None
        self.metrics_port: MetricsPort | None = None

    def _trace_clients(self) -> "ClientTraces":
        from node.faults.client_trace import ClientTraces  # only a lab needs it

        system = self.system
        traces = ClientTraces(self, system.wall_s, system.monotonic_ms)
        self.client_port.on_connect.append(traces.connected)
        return traces

    @cached_property
    def program_gate(self) -> "ProgramGate":
        """What names the connections of a lab's programs, from its first use on."""
        from node.faults.program_gate import ProgramGate  # few labs have any

        gate = ProgramGate(self.publish_aside)
        self.client_port.wrap = gate.wrap
        return gate

    def publish_aside(self, event_note: Note) -> None:
        """Publish an event after the writes before it, and outside any causal chain."""
        self.server.publish_txn_ranges()
        cause = self.events.because
        self.events.write(event_note)
        self.events.because = cause

    def _fault_commands(self) -> dict[str, CommandHandler]:
        """Return the handler of each kind of lab command."""
        # Imported here, so that a server outside a lab starts without them.
        from node.faults.client_faults import ClientFaults
        from node.faults.client_turns import ClientTurns
        from node.faults.shared_count import SharedCount

        shared_count = SharedCount(
            self.config.my_id, self.events.boot, self._post_to_peer
        )
        client_faults = ClientFaults(self, shared_count, self.system.rng)
        self.client_port.on_connect.append(client_faults.connected)
        handlers: dict[str, CommandHandler] = {
            "client-faults": client_faults,
            "link-faults": self.link_faults,
            "glance": TreeQuery(lambda: self.service.tree),
            "node-faults": self.node_faults,
            "power": PowerCut(self._lose_power),
            "step": self.stepping,
            "tap": self.stepping.tap,
            "turns": ClientTurns(client_faults),
        }
        if lab_of(self.system.variables) and not self.token:
            return {kind: handlers[kind] for kind in READ_ONLY_COMMANDS}
        return handlers

    async def _post_to_peer(self, sid: int, admin_port: int, body: object) -> object:
        from node.shell.peer_admin import post_client_faults  # needs h11

        return await post_client_faults(self.config, sid, admin_port, self.token, body)

    def clients(self) -> list[Client]:
        """Return the open client connections."""
        return list(self.client_port.clients.values())

    def _endpoints(self) -> list[Endpoint]:
        """Return the client endpoints: plain, TLS, or both on one port."""
        config = self.config
        endpoints = []
        port_unification = config.flag("client.portUnification")
        if config.client_port:
            sockets = Sockets(
                self.client_credentials if port_unification else None,
                self._tls_refusal_reporter("client"),
                accepts_plaintext=True,
                admission=AdmissionControl("client", self.publish),
            )
            plain = Endpoint("client", config.client_host, config.client_port, sockets)
            endpoints.append(plain)
        host, port = secure_endpoint(config)
        if port:
            sockets = Sockets(
                self.client_credentials,
                self._tls_refusal_reporter("secure client"),
                admission=AdmissionControl("secure client", self.publish),
            )
            endpoints.append(Endpoint("secure client", host, port, sockets))
        return endpoints

    def _peer_sockets(self, port_of: str) -> Sockets:
        config = self.config
        sockets = Sockets(
            self.peer_credentials,
            self._tls_refusal_reporter(port_of),
            accepts_plaintext=config.flag("portUnification"),
            connects_with_tls=config.flag("sslQuorum"),
            admission=AdmissionControl(port_of, self.publish),
        )
        logins = peer_logins(config)
        if logins is None:
            return sockets
        from node.shell.peer_login import SaslSockets  # most servers never need it

        return SaslSockets(sockets, logins, port_of, self.publish)

    def _tls_refusal_reporter(self, port_of: str) -> Callable[[str, str], None]:
        def refused(address: str, why: str) -> None:
            self.publish(note(TlsRefused(port_of, address, why), EXTERNAL_CAUSE))

        return refused

    # --- start and stop -------------------------------------------------------

    async def start(self, client_sockets: Sequence[socket.socket] = ()) -> None:
        """Open the ports and start an election; OSError if a port cannot be bound.

        `client_sockets` already listen on the client port, if the system chose it.
        """
        config = self.config
        await self.client_port.open(client_sockets)
        await self._open_admin()
        if config.metrics_port or config.metrics_https_port:
            await self._open_metrics()
        if config.servers:
            await self.election_port.open()
        self.server.boot()  # before any incoming connection is handled
        self._repeat_every(config.tick_ms / 2000, self.server.half_tick)
        oracle = OracleFile(
            config.extra.get("oraclePath", ""), self.server.oracle_answered
        )
        self._repeat_every(config.tick_ms / 2000, oracle.poll)
        self._repeat_every(EVENTS_FLUSH_S, self._flush_events)

    async def _open_admin(self) -> None:
        """Open the AdminServer, or warn that h11 is missing and do without."""
        try:
            from node.shell.admin_port import AdminPort
        except ImportError as error:
            port = self.config.number("admin.serverPort", ADMIN_PORT)
            self.publish(note(AdminUnavailable(port, str(error))))
            return
        self.admin_port = AdminPort(self.config, self.commands, self)
        await self.admin_port.open()
        if lab := lab_of(self.system.variables):
            defaults = self.config._replace(extra={})
            self.lab_port = AdminPort(defaults, self.commands, self)
            await self.lab_port.open_local(socket_address(lab, self.config.my_id))

    async def _open_metrics(self) -> None:
        """Open the Prometheus port; it is configured, so a failure is fatal."""
        try:
            from node.shell.metrics_port import MetricsPort
        except ImportError as error:
            where = self.config.where("metricsProvider.className")
            raise ConfigError(
                f"{where}: the Prometheus port needs h11: {error}"
            ) from error
        self.metrics_port = MetricsPort(self.config, self.render_metrics, self.publish)
        await self.metrics_port.open()

    def stop(self, why: str, exit_code: int = 0) -> None:
        """Shut down cleanly; `stopped` resolves to the exit code."""
        if self.stopped.done():
            return
        self._record_unanswered()
        self.publish(note(NodeStopped(why, exit_code)))
        self.server.audit("serverStop", "invoked")
        self.timers.stop_all()
        self.client_port.close()
        self.election_port.close()
        self.quorum_port.close()
        for port in (self.admin_port, self.lab_port, self.metrics_port):
            if port is not None:
                port.close()
        if exit_code == 0:
            self.store.close()
        self.stopped.set_result(exit_code)

    def disk_failed(self, error: OSError) -> None:
        """Exit immediately: after a failed write the disk's state is unknown."""
        try:
            if hasattr(self, "client_port"):  # the recovery comes before it
                self._record_unanswered()
            self.publish(note(NodeStopped(f"disk: {error}", EXIT_DISK)))
            self.events.flush()
            self.log.close(LOG_CLOSE_TIMEOUT_S)
            self.system.print_error(f"cannot write to the disk: {error}")
        finally:  # whatever cannot be written on a full disk, the process ends
            self.system.exit(EXIT_DISK)

    def _record_unanswered(self) -> None:
        for conn in self.client_port.clients:
            if conn.trace:
                conn.trace.closed()

    def _lose_power(self, torn: bool) -> None:  # noqa: FBT001
        """Drop all unsynced writes and exit with the code of a SIGKILL, 137."""
        torn = torn or self.node_faults.torn_tail
        disks = (self.store.log_disk, self.store.snap_disk)
        faulty_disks = [disk for disk in disks if isinstance(disk, FaultyFiles)]
        lost = [
            disk.lose_power(torn=torn and disk is faulty_disks[0])
            for disk in faulty_disks
        ]
        self.publish(note(PowerLost(*lost[0])))
        self.events.flush()
        self.log.close(LOG_CLOSE_TIMEOUT_S)
        self.system.exit(EXIT_KILLED)

    # --- what the ports and the views look at -----------------------------------

    @property
    def peer(self) -> Peer:
        """The state machine that runs elections and Zab."""
        return self.server.peer

    @property
    def fault_progress(self) -> dict[str, object]:
        """What a lab's faults have done so far, as JSON values."""
        return {
            "lost": self.link_faults.losses(),
            "syncs_until_full": self.node_faults.syncs_until_full,
        }

    @property
    def in_step_mode(self) -> bool:
        """Whether step mode is on, in which peer messages are delivered manually."""
        return self.stepping.on

    @property
    def disks(self) -> tuple[Disk, Disk]:
        """The folders of the snapshots and of the log."""
        return self.store.snap_disk, self.store.log_disk

    def answer(self, command: str, argument: int | None) -> bytes:
        """Return the answer to a four-letter word."""
        return self.words.answer(command, argument)

    def logged(self, first: int, last: int, txns: int) -> None:
        """Record that a batch of transactions is durable."""
        self.metrics.batch_sizes.add(txns)
        self.server.txn_ranges.logged.add(first, last, txns)

    def settle(self) -> None:
        """Let the server process all queued work and send the output."""
        self.server.settle()

    # --- the server's environment (`node.environment`) ----------------------------

    def wall_ms(self) -> int:
        """Return milliseconds since 1970, plus the offset that a lab has injected."""
        return int(self.system.wall_s() * 1000) + self.node_faults.clock_offset_ms

    def nonce(self) -> str:
        """Return a fresh, unguessable string."""
        import secrets

        return secrets.token_urlsafe(30)

    def publish(self, event_note: Note, message_id: str = "") -> str:
        """Publish an event, update the metrics and write ZooKeeper's log lines."""
        self.metrics.record(event_note.event, self.now_ms())
        self.log.note(event_note)
        return self.events.write(event_note, message_id)

    def because(self, cause: tuple[str, ...]) -> None:
        """Set the cause to record for subsequently published events."""
        self.events.because = cause

    def set_timer(self, name: str, after_ms: int) -> None:
        """Set a timer that calls the server's `fire`."""
        self.timers.set(name, after_ms)

    def stop_timer(self, name: str) -> None:
        """Cancel a timer."""
        self.timers.stop(name)

    def _on_timer(self, name: str) -> None:
        self.server.fire(name)

    def settle_soon(self) -> None:
        """Call `settle` once all currently ready input has been handled."""
        if not self.settle_scheduled:
            self.settle_scheduled = True
            self.loop.call_soon(self._run_scheduled_settle)

    def publish_soon(self) -> None:
        """Publish the batched write events after a short real-time delay."""
        if not self.publish_scheduled:
            self.publish_scheduled = True
            self.loop.call_later(WRITE_EVENTS_DELAY_MS / 1000, self._flush_events)

    def run_in_background(
        self, job: Callable[[], T], done: Callable[[T], None]
    ) -> None:
        """Run a job that may block; the event loop passes its result to `done`."""
        self.system.run_in_thread(job, done)

    def _run_scheduled_settle(self) -> None:
        self.settle_scheduled = False
        self.server.settle()

    def configure(self, committed: Ensemble, last_seen: Ensemble) -> None:
        """Persist the membership and update the ports with the members' addresses.

        While we serve, the log's thread writes the files.  They are therefore durable
        before we acknowledge the reconfig or anything after it.
        """
        save = partial(self.config_files.save, committed, last_seen)
        newest = max(committed, last_seen, key=lambda ensemble: ensemble.version)
        on_saved = partial(self._on_config_saved, newest)
        if self.service.serving:
            self.store.run_before_next_write(save, on_saved)
        else:
            run_now(save, on_saved)
        self.election_port.configure(committed, last_seen)
        self.quorum_port.configure(committed, last_seen)
        self.config = apply_reconfig(self.config, committed)
        self.client_port.move_listener(self.config.client_host, self.config.client_port)

    def _on_config_saved(self, newest: Ensemble, error: OSError | None) -> None:
        """Report a configuration that could not be written."""
        if error is None:
            return
        why = error.strerror or str(error)
        path = str(self.config_files.path)
        event = ConfigUnwritten(path, why, newest.version, newest.reconfigured)
        self.publish(note(event))
        if newest.reconfigured:
            sys.stderr.write(
                f"{path}: {why}: the members of reconfig {newest.version:x} are not"
                " in it; write them into it before this server starts again, or it"
                " may know the old ones only\n"
            )

    def send_vote(self, to: int, notification: Notification) -> None:
        """Send a vote."""
        self.election_port.send(to, notification, self.events.because)

    def send(self, links: tuple[int, ...], batches: Sequence[Batch]) -> None:
        """Queue packets on some links."""
        self.quorum_port.send(links, batches)

    def send_tree(self, link: int, chunks: Iterator[bytes]) -> None:
        """Stream a tree to a learner."""
        learner = self.quorum_port.links.get(link)
        if learner is not None:
            learner.send_tree(chunks)

    def listen(self, *, observers: bool) -> None:
        """Start accepting learners or, as a follower, observers."""
        self.quorum_port.listen(observers=observers)

    def dial(self, sid: int, *, follower: bool) -> None:
        """Connect to a leader or an observer master."""
        self.quorum_port.dial(sid, follower=follower)

    def disconnect(self, link: int) -> None:
        """Close one quorum connection."""
        peer = self.quorum_port.links.get(link)
        if peer is not None:
            peer.disconnect()

    def close_links(self) -> None:
        """Close all links and the quorum port."""
        self.quorum_port.close()

    def flush(self) -> None:
        """Write the queued output for peers and clients."""
        if self.quorum_port.has_unflushed:
            self.quorum_port.flush()
        if self.service.dirty or self.client_port.throttled_clients:
            self.client_port.flush()

    def _flush_events(self) -> None:
        """Publish the batched write events and flush the event log."""
        self.publish_scheduled = False
        if self.traces:
            self.traces.tick()
        self.server.publish_txn_ranges()
        self.events.flush()

    def _repeat_every(self, seconds: float, callback: Callable[[], None]) -> None:
        def repeat() -> None:
            callback()
            if not self.stopped.done():
                self.loop.call_later(seconds, repeat)

        self.loop.call_later(seconds, repeat)
