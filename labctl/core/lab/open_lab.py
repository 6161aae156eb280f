"""An open lab: its topology, its runtime and its console."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import (
    AbstractContextManager,
    closing,
    contextmanager,
    nullcontext,
    suppress,
)
from functools import cached_property
from pathlib import Path
from shutil import disk_usage
from typing import TYPE_CHECKING, Any

from labctl.base.console.console import Console
from labctl.base.console.line import STORY, WIRE, Action, Line
from labctl.base.console.roles import Role
from labctl.base.console.theme import Mark
from labctl.base.errors import NO_MATCH, LabError, NoLab
from labctl.base.i18n.quoting import lab_option
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.config.capabilities import (
    Adopted,
    HostProcesses,
    Provisioning,
    VirtualTime,
    has,
)
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.selectors import select
from labctl.core.config.starts import started_configs
from labctl.core.config.topology import Topology, load, save
from labctl.core.events.fault_kinds import EVERY_MESSAGE, Effect
from labctl.core.events.lab_events import LabOpened, QuorumRuleChanged
from labctl.core.events.verdict.decision import Verdict
from labctl.core.files.home import DOWN_MARKER, default_runtime, lab_folder
from labctl.core.files.lock import is_being_started, locked
from labctl.core.files.ownership import remove_lab_folder
from labctl.core.lab.admin import AdminClient, admin_client
from labctl.core.lab.change_detector import ChangeDetector
from labctl.core.lab.fault_sync import end_orphaned_fault, reconcile_faults
from labctl.core.lab.saved_members import record_java_members
from labctl.core.lab.spent_faults import remove_used_up
from labctl.core.lab.status import (
    NodeView,
    candidates,
    look,
    with_listing,
)
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN, UP, Runtime
from labctl.core.runtimes.exits import failed_after_edit
from labctl.core.runtimes.files import FileTail
from labctl.core.runtimes.registry import make_runtime

if TYPE_CHECKING:  # read-only commands need no narrator, which saves 60 modules
    from labctl.core.events.cluster_state import NodeState
    from labctl.core.events.recorder import Recorder
    from labctl.core.lab.commentary import ShowLine
    from labctl.core.lab.event_streams import StartPoint, Tails
    from labctl.core.lab.monitor import EventMonitor, Hooks
    from labctl.core.runtimes.record_tails import RecordTail

LOG_FILE_BYTES = 64 << 20  # preAllocSize: what a new log file takes


class OpenLab:
    """A lab that commands operate on."""

    def __init__(
        self, topology: Topology, runtime: Runtime, folder: Path, console: Console
    ) -> None:
        self.topology = topology  # with the running servers' ports; see `_follow_ports`
        self.runtime = runtime
        self.folder = folder
        self.console = console
        self.detector = ChangeDetector(runtime)
        self.down_marker = folder / DOWN_MARKER
        self.unlock: Callable[[], None] = lambda: None  # releases the lab's lock
        self.command_id = ""  # of the latest command
        self.settles = True  # False: a change returns without waiting for its outcome
        self.final_views: list[NodeView] = []  # if the command has ended with a look
        # Adds the lab's programs to the end of a command's screen.
        # It yields whether the servers have changed meanwhile.
        self.around_verdict: Callable[[], AbstractContextManager[bool | None]] = (
            nullcontext
        )
        self.told_elsewhere: Collection[str] = ()  # clients whose rows come from there
        self.suffix = lab_option(folder.name)
        self._has_read_student_code = False

    @classmethod
    def at(cls, topology: Topology, folder: Path, console: Console) -> "OpenLab":
        """Open the lab in this folder, using the runtime named in its topology."""
        return cls(topology, make_runtime(topology, folder), folder, console)

    @property
    def is_run_by_code(self) -> bool:
        """Return whether nobody types the next command, as in a test."""
        return not self.console.shows(Role.NEXT_STEP)

    def condition(self, sid: int) -> str:
        """Return whether a node is UP, DOWN or PAUSED."""
        return self.runtime.process_state(sid).condition

    def nodes(self, *conditions: str, among: Iterable[int] | None = None) -> list[int]:
        """Return the ids of the nodes that are in one of these conditions."""
        sids = self.topology.sids if among is None else among
        return [sid for sid in sids if self.condition(sid) in conditions]

    def startable(self, sids: Iterable[int]) -> list[int]:
        """Return those of these nodes that are down, on a host that answers."""
        down_sids = self.nodes(DOWN, among=sids)
        return [sid for sid in down_sids if not servers.silent_host(self.runtime, sid)]

    def catch_up(self) -> None:
        """Record what has happened without labctl, and name any silent host."""
        self.detector.check()
        record_java_members(self.runtime)
        self._follow_ports()
        with suppress(LabError):  # the command reports a missing engine
            self.name_silent_hosts()

    def name_silent_hosts(self) -> None:
        """Say which hosts do not answer, once for each command."""
        for host, sids in servers.silent_hosts(
            self.runtime, self.topology.sids
        ).items():
            self.console.remark_once(Text("host.silent", {"host": host, "nodes": sids}))

    def note_skipped(self, monitor: "EventMonitor", sid: int) -> None:
        """Say why a command leaves one of its nodes as it is."""
        if host := servers.silent_host(self.runtime, sid):
            monitor.note(sid, Text("host.skipped", {"host": host}))
        else:
            monitor.note(sid, Text("already", {"sid": sid}), action=Action.SKIP)

    def update_code(self) -> None:
        """Make the nodes that start next run the current source."""
        from labctl.base.console.progress import print_progress

        self.update_student_code()
        print_progress(servers.update_code(self.runtime), self.console)

    def update_student_code(self) -> None:
        """Read a student's files for the next starts, once for each command."""
        if self.topology.code_paths and not self._has_read_student_code:
            from labctl.core.config.code_files import update_copies

            for part in self.topology.code_paths:
                for message in update_copies(self.topology, part, self.folder):
                    self.console.print(message)
            self._has_read_student_code = True

    def start_node(self, sid: int) -> None:
        """Start a node that is down, with the faults that it should have."""
        self.update_code()
        servers.start(self.runtime, sid)
        self.detector.expect(sid, UP)
        self._follow_ports()
        if isinstance(self.runtime, Adopted):  # ours get them in their environment
            reconcile_faults(Ledger(self.folder), self.admin, sid)

    def set_topology(self, topology: Topology) -> None:
        """Save a new plan, and switch to it; the ports of an edit stay out of it."""
        planned = {node.sid: node for node in self.runtime.topology.nodes}
        nodes = (
            node.with_ports_of(planned.get(node.sid, node)) for node in topology.nodes
        )
        plan = topology._replace(nodes=tuple(nodes))
        save(plan, self.folder)
        self.runtime.topology = plan
        self._follow_ports()

    def _follow_ports(self) -> None:
        """Use the ports that the servers have opened; the runtime keeps the plan."""
        self.topology = servers.running_topology(self.runtime)
        vars(self).pop("admin", None)  # `admin` caches the old addresses

    @property
    def sync_limit_s(self) -> float:
        """The longest time for which one of the servers waits for a silent peer."""
        configs = started_configs(self.folder, self.topology.sids).values()
        limits = (config.sync_limit_s for config in configs)
        return max(limits, default=self.topology.sync_limit_s)

    def remove(self) -> list[str]:
        """Delete the stopped lab; return the runtime resources that were removed."""
        runtime = self.runtime
        removed = runtime.remove() if isinstance(runtime, Provisioning) else []
        remove_lab_folder(self.folder)
        return removed

    def look(self) -> list[NodeView]:
        """Query the status of every node."""
        return [
            self._with_progress(v) for v in look(self.runtime.topology, self.runtime)
        ]

    def _with_progress(self, view: NodeView) -> NodeView:
        """Ask a node whether a `hold --from` has begun, and what is used up."""
        effects = [fault.what.effect for fault in view.faults]
        if (
            view.answer is None
            or not view.answer.is_from_admin_server
            or view.is_silent
        ):
            return view
        if not any(e.loses or e.hinders_clients or _holds_later(e) for e in effects):
            return view
        if (listing := self.admin.active_faults(view.node.sid)) is None:
            return view
        return with_listing(view, listing)

    def select(
        self, targets: Sequence[str], views: Sequence[NodeView]
    ) -> tuple[int, ...]:
        """Return the nodes that a command is to change; print a hint if one is due."""
        return select(targets, candidates(views), self.console.print)

    @cached_property
    def recorder(self) -> "Recorder":
        """Return the recorder of the lab's own events."""
        from labctl.core.events.recorder import Recorder

        return Recorder(self.topology.lab, self.folder)

    def record_command(
        self, command: str, args: Sequence[str], nodes: Sequence[int]
    ) -> None:
        """Record a command, which becomes the cause of the lab's next events."""
        from labctl.core.events.lab_events import VerbGiven

        servers.check_command(
            self.runtime, command, nodes
        )  # a refused command causes nothing
        event = VerbGiven(command, tuple(args), tuple(nodes))
        self.command_id = self.recorder.record(event)

    def record_event(self, event: Any, *, at_ms: float | None = None) -> None:
        """Record an event that the latest command caused."""
        cause = [self.command_id] if self.command_id else []
        self.recorder.record(event, *cause, at_ms=at_ms)
        if isinstance(event, LabOpened):
            from labctl.core.events.quorum_rule import record_rule

            record_rule(self.folder, event.voters)

    def record_action(self, event: Any, action: Callable[[], None]) -> None:
        """Run an action of the latest command; record its event unless it fails."""
        cause = [self.command_id] if self.command_id else []
        self.recorder.record_action(event, action, *cause)

    @cached_property
    def admin(self) -> AdminClient:
        """Return the client of this lab's AdminServers."""
        return admin_client(self.runtime)

    def tails(self) -> "Tails":
        """Start collecting the nodes' events, for a monitor to narrate later."""
        from labctl.core.runtimes.record_tails import node_tail

        return {sid: node_tail(self.runtime, sid) for sid in self.topology.sids}

    def own_tail(self) -> "RecordTail":
        """Start collecting the lab's own events."""
        from labctl.core.events.recorder import FILE
        from labctl.core.runtimes.record_tails import DecodingTail

        return DecodingTail(FileTail(self.folder / FILE))

    def event_monitor(
        self, start: "StartPoint", hooks: "Hooks", *, brief: bool
    ) -> "EventMonitor":
        """Create an event monitor; `brief` omits Java's routine log lines."""
        from labctl.core.lab.monitor import EventMonitor
        from labctl.core.lab.wire_tap import Wiretap
        from labctl.core.narration.narrator.java import java_log

        taps_wire = self.console.level == WIRE
        if taps_wire and self.topology.java:
            self.console.print(Text("java.unlogged", {"nodes": self.topology.java}))
        hooks = hooks._replace(
            is_gone=self._is_gone,
            detector=self.detector if self.detector.is_active else None,
            java=java_log(self.console.release, brief=brief),
            tap=Wiretap(self.admin, self.runtime) if taps_wire else None,
        )
        return EventMonitor(self.topology.lab, self.runtime, start, hooks)

    def _is_gone(self) -> bool:
        """Return whether another command has taken the lab down."""
        if clock.current_virtual():
            return False  # no other command runs while virtual time passes
        return self.down_marker.exists() or not self.folder.exists()

    def monitor(self, show: "ShowLine | None" = None) -> "closing[EventMonitor]":
        """Query the nodes' state once, and monitor their events from then on."""
        from labctl.core.events.lab_events import NodeEnded
        from labctl.core.lab.event_streams import StartPoint
        from labctl.core.lab.monitor import Hooks
        from labctl.core.lab.reported_state import eventless_peers, state_from_views

        tails = self.tails()  # before the look: nothing may fall between the two
        lab_tail = self.own_tail() if self.detector.is_active else None
        views = self.look()
        self.console.origin_ms = clock.now_ms()
        polled_sids = {
            v.node.sid for v in views if v.answer and not v.answer.is_from_admin_server
        }
        polled_sids -= {*self.topology.java}  # their logs speak for them

        def poll_eventless() -> "dict[int, NodeState]":
            peers = eventless_peers(self.topology, self.look()) if polled_sids else {}
            return {sid: peer for sid, peer in peers.items() if sid in polled_sids}

        hooks = Hooks(
            show=show or (lambda line, _record: self.console.narrate(line)),
            narrates=bool(show or self.console.on_event or not self.console.is_mute),
            on_exit=lambda sid: self.record_event(NodeEnded(sid, "died")),
            poll_eventless=poll_eventless,
        )
        if not clock.current_virtual() and self.console.shows_text:
            hooks = hooks._replace(on_long_wait=self.console.remark_on_wait)
        rule = self.changed_rule()
        cluster = state_from_views(self.topology, views)._replace(rule=rule)
        start = StartPoint(tails, cluster, views, lab_tail=lab_tail)
        brief = self.console.level == STORY
        monitor = self.event_monitor(start, hooks, brief=brief)
        monitor.restate(cluster, views)
        if show is None and self.console.summarizes:
            self._summarize(monitor)
        if self.console.on_event:
            monitor.commentary.add_listener(self.console.on_event)
        self.console.narrate_pending = monitor.narrate_pending
        return closing(monitor)

    def _summarize(self, monitor: "EventMonitor") -> None:
        """Send a monitor's lines to the console through a summary."""
        from labctl.core.narration.summary import Summary

        console, size = self.console, len(self.topology.sids)
        summary = Summary(lambda row: console.narrate_row(row.line, row.nodes, size))
        console.flush_rows = summary.flush

        def add(line: Line, _record: object) -> None:
            if line.client not in self.told_elsewhere:
                summary.add(line, monitor.cluster)

        monitor.commentary.show = add
        monitor.hooks = monitor.hooks._replace(on_time=summary.advance)

    def changed_rule(self) -> QuorumRuleChanged | None:
        """Return the servers' quorum rule, if a planted bug has changed it."""
        if not has(self.topology.runtime, VirtualTime):
            return None
        from labctl.core.events.quorum_rule import recorded_rule  # loads all events

        return recorded_rule(self.folder)

    def start_remedy(self, status: Verdict) -> Text | None:
        """Say how to start the voters of a repair, if `labctl start` is not enough."""
        if not status.repair.start:
            return None
        if refusal := servers.refusal(self.runtime, "start", status.stopped):
            return refusal.hint
        sids = status.repair.start
        if failed := tuple(sid for sid in sids if failed_after_edit(self.runtime, sid)):
            params = {"failed": failed, "nodes": ",".join(map(str, sids))}
            return Text("repair.start.edited", params)
        return None

    def print_alarms(self, lines: Sequence[Text]) -> None:
        """Print lines about lost or differing data; a student's Zab is the suspect."""
        for line in lines:
            self.console.result(Mark.BAD, line)
        if lines and (file := self.topology.replication_file):
            self.console.print(Text("replication.check", {"file": file}))

    def full_disk(self, views: Sequence[NodeView]) -> Text | None:
        """Return a warning if a node is not serving and its disk is full."""
        if not has(self.topology.runtime, HostProcesses):
            return None
        not_serving = [view for view in views if not view.serving]
        for view in sorted(not_serving, key=lambda view: view.up):  # down nodes first
            folder = Path(view.node.data_dir)
            if folder.exists() and (free := disk_usage(folder).free) < LOG_FILE_BYTES:
                params = {"folder": folder, "free": f"{free >> 10} KiB"}
                return Text("disk.full", {**params, "lab": self.suffix})
        return None


def _holds_later(effect: Effect) -> bool:
    return effect.holds_from not in ("", EVERY_MESSAGE)


def find_topology(name: str, folder: Path, console: Console) -> Topology | None:
    """Load a lab's topology from its folder, or else from its containers."""
    topology = load(folder)
    if topology and has(topology.runtime, Adopted):
        from labctl.core.lab.recovery import compose_lab

        current = compose_lab(name, folder, topology, console)
        if current and current.source != topology.source:
            params = {"name": name, "project": current.source}
            console.remark(
                Text("compose.switched", params | {"earlier": topology.source})
            )
            for entry in Ledger(folder):
                end_orphaned_fault(name, folder, entry.id, clock.now_ms())
        return current
    if topology or has(default_runtime(), VirtualTime):
        return topology
    from labctl.core.lab.recovery import recovered  # the docker SDK: 270 ms

    return recovered(name, folder, console)


def missing_lab_hint(name: str, usual: Text) -> Text:
    """Extend the hint for a missing lab, if Compose runs servers that could be it."""
    if has(default_runtime(), VirtualTime):
        return usual
    from labctl.core.lab.recovery import not_joined_hint

    return not_joined_hint(name, usual)


def open_lab(name: str, console: Console) -> OpenLab:
    """Open the lab that exists under this name."""
    folder = lab_folder(name)
    topology = find_topology(name, folder, console)
    if topology is None:
        if is_being_started(folder):
            raise LabError.of("lab.starting", NO_MATCH, name=name)
        hint = missing_lab_hint(name, Text("lab.none.hint"))
        raise NoLab(Text("lab.none", {"lab": name}), hint, NO_MATCH)
    lab = OpenLab.at(topology, folder, console)
    lab.catch_up()
    return lab


@contextmanager
def open_for_change(name: str, command: str, console: Console) -> Iterator[OpenLab]:
    """Open and lock a lab for a command that changes it.

    Once its change is made, a command may call `lab.unlock()` before it narrates.
    """
    folder = lab_folder(name)
    with locked(folder, command) as lock:
        lab = open_lab(name, console)
        lab.down_marker.unlink(missing_ok=True)  # of a `down` that was killed
        lab.unlock = lock.release
        remove_used_up(Ledger(folder), lab.admin)
        yield lab
