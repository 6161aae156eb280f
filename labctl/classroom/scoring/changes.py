"""Reduces a recording to the changes that were made to the ensemble.

A change is read from its effect, so `kill leader`, `stop 2` and `docker kill` are the
same change, and a command without an effect is none.
"""

from collections.abc import Sequence
from typing import NamedTuple

from labctl.classroom.scoring.states import NO_LAB, state_after
from labctl.clients.grammar import WRITES, parse_command
from labctl.errors import LabError
from labctl.events import lab_events as lab
from labctl.events.cluster_state import ClusterState
from labctl.faults.grammar import Link
from labctl.pictures.requests import request_of
from node.events import Record

# The kinds of change that are not named after a command.
WRITE = "write"  # an acknowledged one
FAILED_WRITE = "failed-write"
READ = "read"  # or a recipe: neither changes the exercise's znodes
BACKGROUND = "background"  # `do --async`
CLIENT_FAULT = "client-fault"
REQUESTS = (WRITE, FAILED_WRITE, READ, BACKGROUND)

FAULT_COMMANDS = ("partition", "cut", "hold", "delay")
# The commands that can make each kind of change to a server.
_SERVER_COMMANDS = {
    "stop": ("kill", "stop", "crash", "restart", "wipe"),
    "start": ("start", "restart", "up"),
    "pause": ("pause",),
    "resume": ("resume", "heal"),
    "wipe": ("wipe",),
}
_NO_COMMAND = lab.VerbGiven("", (), ())


class Change(NamedTuple):
    """One change to an ensemble, planned or made."""

    kind: str
    targets: frozenset[int | Link] = frozenset()  # servers or links
    detail: str = ""  # of a request, its operation
    path: str = ""
    data: str = ""

    @property
    def sids(self) -> list[int]:
        """The servers among its targets, ascending."""
        return sorted(target for target in self.targets if isinstance(target, int))


class RecordedChange(NamedTuple):
    """A change, and its place in the recording."""

    change: Change
    record: Record
    given: lab.VerbGiven  # the command that made it; its verb is "" if none did
    start: int  # the index of its first record
    end: int  # the index of the next change's
    before: ClusterState
    after: ClusterState  # once it has played out

    @property
    def command(self) -> str:
        """The change in a command's words, for messages."""
        event = self.record.event
        if isinstance(event, lab.ClientDid):
            return request_of(event)
        if self.change.kind == "up":
            return f"up {self.change.detail}"
        if self.given.verb:
            return " ".join(self.given.args)
        if self.change.kind == "cut":
            return f"docker network disconnect … {lab.subject_of(self.record)}"
        if isinstance(event, lab.RecipeDone):
            return f"{self.change.detail} {self.change.path}"
        return f"{self.change.kind} {lab.subject_of(self.record)}"


def recorded_changes(records: Sequence[Record]) -> list[RecordedChange]:
    """Return the changes in these records, in order."""
    changes: list[RecordedChange] = []
    cluster = NO_LAB
    given, given_index, given_state = _NO_COMMAND, 0, NO_LAB
    started: set[int] = set()
    for index, record in enumerate(records):
        event = record.event
        before, cluster = cluster, state_after(cluster, record)
        if isinstance(event, lab.LabOpened):
            started = set()
        elif isinstance(event, lab.VerbGiven):
            given, given_index, given_state = event, index, before
        elif lab.is_outside(event):
            given = _NO_COMMAND
        change = _server_change(record, given, before, cluster)
        if change and change.kind == "start" and record.node not in started:
            started.add(record.node)  # a part of `up` or `add`
            continue
        change = change or _other_change(event, given, before, is_new=not started)
        if change is None:
            continue
        start = index
        cause = given if _has_caused(given, change) else _NO_COMMAND
        if cause.verb and (not changes or changes[-1].start < given_index):
            start, before = given_index, given_state
        if changes:
            changes[-1] = changes[-1]._replace(end=start, after=before)
        changes.append(
            RecordedChange(change, record, cause, start, len(records), before, before)
        )
    if changes:
        changes[-1] = changes[-1]._replace(after=cluster)
    return changes


def _has_caused(given: lab.VerbGiven, change: Change) -> bool:
    if change.kind in _SERVER_COMMANDS:
        return given.verb in _SERVER_COMMANDS[change.kind]
    return change.kind not in REQUESTS or given.verb == "do"


def _server_change(
    record: Record, given: lab.VerbGiven, before: ClusterState, after: ClusterState
) -> Change | None:
    sid = lab.subject_of(record)
    if sid is None or sid not in before.peers or sid not in after.peers:
        return None
    old, new = before.peers[sid], after.peers[sid]
    if isinstance(record.event, lab.NodeWiped):
        kind = "wipe"
    elif new.up and not old.up:
        kind = "start"
    elif old.up and not new.up:
        is_leaving = given.verb in ("down", "remove") and sid in given.nodes
        kind = "" if is_leaving else "stop"
    elif new.paused and not old.paused:
        kind = "pause"
    elif old.paused and not new.paused:
        was_asked = given.verb in ("", *_SERVER_COMMANDS["resume"])
        kind = "resume" if was_asked else ""  # a timed pause ends by itself
    else:
        return None
    return Change(kind, frozenset([sid])) if kind else None


def _other_change(
    event: object, given: lab.VerbGiven, cluster: ClusterState, *, is_new: bool
) -> Change | None:
    match event:
        case lab.VerbGiven("up", words) if is_new:
            voters = len(cluster.voters)
            observers = len(cluster.peers) - voters
            return up_change(voters, observers, together="--together" in words)
        case lab.VerbGiven():
            return _commanded_change(event, cluster)
        case lab.FaultSet() if given.verb in FAULT_COMMANDS or lab.is_outside(event):
            return _fault_change(event)
        case lab.FaultHealed(why="outside") if lab.disconnected_node(event) is not None:
            return Change("heal")
        case lab.ClientDid() if event.client != "async":
            return _request_change(event)
        case lab.RecipeDone(how=how, clients=clients):
            return recipe_change(how, clients)
        case _:
            return None


def _commanded_change(given: lab.VerbGiven, cluster: ClusterState) -> Change | None:
    verb, words, sids = given
    if verb == "do" and "--async" in words:
        try:
            op, path, data, *_ = parse_command(words[-1])
        except LabError:  # a submission is untrusted
            return Change(BACKGROUND)
        return Change(BACKGROUND, frozenset(sids), op, path, data)
    if verb == "heal":
        return Change(verb) if has_faults(cluster) else None
    acts_on_servers = any(verb in verbs for verbs in _SERVER_COMMANDS.values())
    if acts_on_servers or verb in ("do", *FAULT_COMMANDS):
        return None  # the events that follow say what it did
    return Change(verb, frozenset(sids if verb in ("add", "remove") else ()))


def _request_change(request: lab.ClientDid) -> Change:
    server = frozenset([request.node])
    if request.op not in WRITES:
        return Change(READ, server, request.op, request.path)
    kind = WRITE if request.result.startswith("ok") else FAILED_WRITE
    # Without data, a create is recorded with its reply, which is the new path.
    is_reply = request.op == "create" and request.value.startswith(request.path)
    data = "" if is_reply else request.value
    return Change(kind, server, request.op, request.path, data)


def _fault_change(fault: lab.FaultSet) -> Change:
    if not fault.links:
        return Change(CLIENT_FAULT, detail=fault.kind.partition("lose-")[2])
    links = [
        (int(sender), int(receiver))
        for sender, _, receiver in (link.partition(">") for link in fault.links)
    ]
    first_type = fault.detail.removeprefix("from ") if fault.kind == "hold" else ""
    return link_change(fault.kind, links, first_type, is_timed=bool(fault.for_ms))


def has_faults(cluster: ClusterState) -> bool:
    """Return whether a fault other than a pause is active."""
    return any(fault.kind != "pause" for fault in cluster.faults.values())


def up_change(voters: int, observers: int, *, together: bool) -> Change:
    """Return the start of a new lab."""
    options = f"--nodes {voters}"
    if observers:
        options += f" --observers {observers}"
    return Change("up", detail=f"{options} --together" if together else options)


def recipe_change(how: str, clients: int) -> Change:
    """Return a run of the lock recipe."""
    return Change(READ, detail="recipe", path=f"lock --{how} --clients {clients}")


def link_change(
    kind: str, links: Sequence[Link], first_type: str, *, is_timed: bool
) -> Change:
    """Return a fault on these links."""
    kind = "cut" if kind in ("partition", "unplug") else kind
    return Change(kind, frozenset(links), f"{first_type.upper()} timed={is_timed}")
