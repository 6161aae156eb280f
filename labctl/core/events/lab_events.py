"""The lab's own events, stored in the same stable record format as node events.

They are recorded among those of the nodes, so that a picture or `why` can say "because
you cut this link". Their records have node 0, which may also be a server's id:
`reporter_of` tells the two apart.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

from labctl.core.events.fault_kinds import FaultKind, Unplug, read_fault
from node.events.client_events import ClientDid

if TYPE_CHECKING:
    from node.events.events import Record

_NETWORK_FAULT = "net-n"  # with a node's id: its container has left the lab's network


class LabOpened(NamedTuple):
    """A lab was created with these members."""

    voters: tuple[int, ...]
    observers: tuple[int, ...]
    runtime: str  # process | docker
    custom_settings: tuple[str, ...] = ()  # the keys of zoo.cfg with unusual values


class LabUpgraded(NamedTuple):
    """Another release took over a simulated lab, and restarts its running servers."""

    release: str  # the earlier one
    nodes: tuple[int, ...]


class VerbGiven(NamedTuple):
    """The user ran a command that changes the lab."""

    verb: str
    words: tuple[str, ...]  # as typed
    nodes: tuple[int, ...]  # the nodes that they selected at that time

    @property
    def args(self) -> tuple[str, ...]:
        """The command line without `labctl`, one argument to an item."""
        if self.verb == "do":  # its last word is a client's line
            return (self.verb, *self.words)
        # The stored form has an option and its value in one word: "--for 8s".
        return tuple(" ".join((self.verb, *self.words)).split())


class NodeAdded(NamedTuple):
    """A node was added to the lab; a later reconfig sets its role."""

    sid: int


class ConfigEdited(NamedTuple):
    """A node starts with a file that has changed since its last start."""

    sid: int
    file: str  # zoo.cfg | myid
    changes: tuple[str, ...]  # "- tickTime=2000", "+ tickTime=500"; without passwords
    server_id: int  # the number in its myid


class ConfigsCompared(NamedTuple):
    """The files of the running nodes have begun or ceased to disagree."""

    odd: tuple[int, ...]  # their id, members or timing do not fit those of the others
    retimed: tuple[int, ...] = ()  # those of them that differ only in timing


class MembersFound(NamedTuple):
    """A Java server has saved new members; its log does not list them."""

    version: int
    voters: tuple[int, ...]


class JavaStarted(NamedTuple):
    """A node started as a Java ZooKeeper server; its events are parsed from its log."""

    sid: int


class NodeEnded(NamedTuple):
    """A node's process ended."""

    sid: int
    how: str  # terminated | killed | unsynced-lost | died
    # If labctl did not end it: killed | stopped | removed | out-of-memory | failed |
    # gone | unknown
    outside: str = ""


class NodeStartedOutside(NamedTuple):
    """A node was started, but not by labctl."""

    sid: int


class NodePaused(NamedTuple):
    """A node was paused."""

    sid: int
    outside: str = ""  # if labctl did not do it: timed | estimated


class NodeResumed(NamedTuple):
    """A node was resumed."""

    sid: int
    outside: str = ""  # if labctl did not do it: timed | estimated


class NodeWiped(NamedTuple):
    """The lab emptied a node's disk."""

    sid: int
    what: str  # all | log | snapshots | epochs


class FaultSet(NamedTuple):
    """A fault was injected; it lasts until it is healed or expires."""

    fault: str  # f1, f2, …
    kind: str  # partition | cut | hold | delay | disk | clock | …
    nodes: tuple[int, ...]  # the affected nodes
    links: tuple[str, ...]  # "3>1": what 3 sends to 1
    detail: str  # "from COMMIT", "300 ms", "fsync-delay 800 ms"
    for_ms: int  # 0: until healed

    @property
    def what(self) -> FaultKind:
        """The fault's kind and parameters."""
        return read_fault(self.kind, self.detail)


class FaultHealed(NamedTuple):
    """A fault was healed, or expired."""

    fault: str
    why: str  # asked | time-up | node-gone | outside


class ProgramChanged(NamedTuple):
    """A program has started, got a signal, or ended."""

    client: str
    # started | paused | resumed | stopping | killed | exited | failed (to start) |
    # overgrown (killed for its number of processes)
    state: str
    code: int = 0  # of an exit; -N: signal N
    last_error: str = ""  # from standard error, if it has failed

    @property
    def is_end(self) -> bool:
        """Whether its processes are gone."""
        return self.state in ("killed", "exited", "failed", "overgrown")


class ProgramConnected(NamedTuple):
    """A server has answered a program for the first time since its start."""

    client: str
    unnamed_on: int = 0  # also later: the server of a session that lacks its name


class ProgramPrinted(NamedTuple):
    """A program has printed a line to its standard output."""

    client: str
    line: str


class ProgramTyped(NamedTuple):
    """A line was typed to a program's standard input."""

    client: str
    line: str


class OutputUnrecorded(NamedTuple):
    """A program prints too much to be recorded; its log has the lines."""

    client: str
    lines: int  # since the last such event


PROGRAM_EVENTS = (
    ProgramChanged,
    ProgramConnected,
    ProgramPrinted,
    ProgramTyped,
    OutputUnrecorded,
)


class RecipeDone(NamedTuple):
    """All clients of a recipe have finished; the fields count the cost."""

    recipe: str  # lock
    how: str  # good | bad
    clients: int
    first_woken: int  # notifications after the first release
    notifications: int  # in all
    requests: int  # of all clients
    most_inside: int  # simultaneous holders; more than one is a violation


class GuaranteeBroken(NamedTuple):
    """A planted bug in a simulated lab broke a guarantee that clients rely on."""

    kind: str  # lost | conflict | two-leaders | stalled | …: see i18n/guarantees.txt
    nodes: tuple[int, ...]
    path: str = ""
    session: int = 0
    zxid: int = 0


class QuorumRuleChanged(NamedTuple):
    """Because of a planted bug, the servers' quorum is not a majority."""

    need: int
    voters: int


class BugHidden(NamedTuple):
    """The servers have a planted bug that an exercise asks the student to find."""


LAB_EVENTS: dict[str, Any] = {
    name: kind
    for name, kind in list(globals().items())
    if isinstance(kind, type) and issubclass(kind, tuple)
}


def is_lab_event(event: object) -> bool:
    """Return whether the lab recorded this event, rather than a node."""
    if type(event) is ClientDid:
        return not event.by_server
    return type(event).__name__ in LAB_EVENTS


def network_fault(sid: int, peers: tuple[int, ...], host: str = "") -> FaultSet:
    """Return the fault that stands for `docker network disconnect` or a silent host."""
    links = [f"{sid}>{peer}" for peer in peers] + [f"{peer}>{sid}" for peer in peers]
    return FaultSet(
        f"{_NETWORK_FAULT}{sid}", Unplug.kind, (sid,), tuple(links), host, 0
    )


def syncs_allowed(faults: Iterable[FaultSet], sid: int) -> int:
    """Return after how many syncs a node's writes fail; its newest fault decides."""
    allowed = 0
    for fault in faults:
        syncs = fault.what.effect.syncs_until_full
        if syncs is not None and sid in fault.nodes:
            allowed = syncs
    return allowed


def disconnected_node(event: object) -> int | None:
    """Return the node whose `network_fault` this event sets or heals, if any."""
    if isinstance(event, FaultSet | FaultHealed):
        number = event.fault.removeprefix(_NETWORK_FAULT)
        return int(number) if number.isdecimal() else None
    return None


def silent_host_of(event: object) -> str:
    """Return the host whose silence this event reports, or ""."""
    if isinstance(event, FaultSet) and disconnected_node(event) is not None:
        return event.detail
    return ""


def is_outside(event: object) -> bool:
    """Return whether labctl has only observed this event, and did not cause it."""
    if not is_lab_event(event):  # as for most events, and this is often called
        return False
    match event:
        case NodeEnded() | NodePaused() | NodeResumed():
            return bool(event.outside)
        case FaultHealed(why="asked"):
            return False
        case NodeStartedOutside() | FaultHealed(why="outside"):
            return True
        case _:
            return disconnected_node(event) is not None


def reporter_of(record: "Record") -> int | None:
    """Return the server in whose event stream a record is; None for the lab's own."""
    if is_lab_event(record.event) and not isinstance(record.event, JavaStarted):
        return None
    return record.node


def subject_of(record: "Record") -> int | None:
    """Return the node that published a record, or whose process or network it names."""
    if not is_lab_event(record.event):
        return record.node
    return getattr(record.event, "sid", disconnected_node(record.event))
