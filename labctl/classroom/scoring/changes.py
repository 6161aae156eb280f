"""Reduces a recording to the changes that were made to the ensemble.

A change is read from its effect, so `kill leader`, `stop 2` and `docker kill` are the
same change, and a command without an effect is none. The command's other parameters,
such as `--for 3s`, are the change's options.
"""

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from itertools import accumulate, islice
from types import MappingProxyType
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.classroom.journal import CommandGiven
from labctl.classroom.scoring.options import (
    UNKNOWN,
    Options,
    lab_options,
    options_of,
    request_options,
    spelled,
    typed_options,
)
from labctl.classroom.scoring.states import NO_LAB, state_after
from labctl.core.clients.grammar import (
    EPHEMERAL,
    SEQUENTIAL,
    WRITES,
    Command,
    parse_command,
)
from labctl.core.config.selectors import selectable_nodes
from labctl.core.events import lab_events as lab
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.fault_kinds import ClientFault, Hold
from labctl.core.events.requests import request_of
from labctl.core.execution.declaration import all_commands
from labctl.core.execution.recorded import invocation_of
from labctl.core.faults.grammar import Link, parse_links
from node.events.client_events import ClientDid
from node.events.events import EVENTS, Record

# The kinds of change. Any other command makes a change that is named after it.
STOP = "stop"
START = "start"
WRITE = "write"  # an acknowledged one
FAILED_WRITE = "failed-write"
READ = "read"  # or a recipe: neither changes the exercise's znodes
BACKGROUND = "background"  # `do --async`
CLIENT_FAULT = "client-fault"
UPGRADE = "upgrade"  # of labctl, which has restarted the servers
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


class Traits(NamedTuple):
    """How a comparison treats the changes of one kind."""

    is_undoable: bool = False  # reverting it leaves no trace in the comparison
    is_repeatable: bool = False  # a second time changes nothing more
    group: str = ""  # the changes of one group may come in any order


LINK_FAULTS = "link faults"
_TRAITS = {
    STOP: Traits(is_undoable=True, group="outages"),
    "pause": Traits(is_undoable=True, group="outages"),
    "wipe": Traits(is_repeatable=True, group="outages"),
    START: Traits(is_undoable=True, group="repairs"),
    "resume": Traits(is_undoable=True, group="repairs"),
    "heal": Traits(is_undoable=True, group="repairs"),
    "cut": Traits(is_undoable=True, group=LINK_FAULTS),
    "hold": Traits(is_undoable=True, group=LINK_FAULTS),
    "delay": Traits(is_undoable=True, group=LINK_FAULTS),
    "add": Traits(is_undoable=True),
    "remove": Traits(is_undoable=True),
    CLIENT_FAULT: Traits(is_undoable=True),
    "expire": Traits(is_repeatable=True),
    "disconnect": Traits(is_repeatable=True),
}
# What a command does to each of its servers. Its options belong to the last change.
SERVER_CHANGES = {
    "kill": (STOP,),
    "crash": (STOP,),
    "restart": (STOP, START),
    "wipe": (STOP, "wipe"),
    **{name: (name,) for name in (STOP, START, "pause", "resume", "remove")},
}


class Change(NamedTuple):
    """One change to an ensemble, planned or made."""

    kind: str
    targets: frozenset[int | Link] = frozenset()  # servers or links
    detail: str = ""  # of a request, its operation
    path: str = ""
    data: str = ""
    options: Options = MappingProxyType({})

    @property
    def traits(self) -> Traits:
        """The traits of its kind."""
        return _TRAITS.get(self.kind, Traits())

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
    args: tuple[str, ...] = ()  # the command line that has its options

    @property
    def keeps_session(self) -> bool:
        """Whether it is a request whose session outlasts it, as a named client's."""
        is_outside = getattr(self.record.event, "by_server", False)
        return is_outside or "--client" in self.given.words

    @property
    def is_sessionless(self) -> bool:
        """Whether it is one of the requests that `call` sends to every server."""
        return getattr(self.record.event, "client", "") == "call"

    @property
    def command(self) -> str:
        """The change in a command's words, for messages."""
        event = self.record.event
        if isinstance(event, ClientDid):
            return self.args[-1] if self.args else request_of(event)
        if self.change.kind == "up":
            return " ".join(["up", self.change.detail, *spelled(self.change.options)])
        if self.args or self.given.verb:
            return " ".join(self.args or self.given.args)
        if self.change.kind == "cut":
            return f"docker network disconnect … {lab.subject_of(self.record)}"
        if isinstance(event, lab.RecipeDone):
            return f"{self.change.detail} {self.change.path}"
        return f"{self.change.kind} {lab.subject_of(self.record)}"


def recorded_changes(
    records: Sequence[Record],
    typed: Sequence[str] = (),
    planned: Collection[tuple[str, str]] = (),
) -> list[RecordedChange]:
    """Return the changes in these records, in order; `typed` is the command before.

    An outside client may be a program that never rests. So its request is a change only
    if its operation and path are `planned`, or if it writes to a path that is.
    """
    changes: list[RecordedChange] = []
    given, given_index, given_state = _NO_COMMAND, 0, NO_LAB
    started: set[int] = set()
    announced: list[lab.VerbGiven] = []  # lines of `do` that await their replies
    states = list(accumulate(records, state_after, initial=NO_LAB))
    for index in _notable(records, states, planned):
        record, before, cluster = records[index], states[index], states[index + 1]
        event = record.event
        if isinstance(event, lab.LabOpened):
            started = set()
        elif isinstance(event, CommandGiven):
            typed, announced = event.words, []
        elif isinstance(event, lab.VerbGiven):
            given, given_index, given_state = event, index, before
            announced = [*announced, event] if _announces_request(event) else []
        elif lab.is_outside(event) or isinstance(event, lab.LabUpgraded):
            given = _NO_COMMAND
        change = _server_change(record, given, before, cluster)
        if change and change.kind == "start" and record.node not in started:
            started.add(record.node)  # a part of `up` or `add`
            continue
        change = change or _other_change(event, given, before, is_new=not started)
        if change is None:
            continue
        start = index
        cause = given if _has_caused(given, change, event) else _NO_COMMAND
        if cause.verb and (not changes or changes[-1].start < given_index):
            start, before = given_index, given_state
        if changes:
            changes[-1] = changes[-1]._replace(end=start, after=before)
        if isinstance(event, ClientDid):
            args = _take_announced(event, announced)
        else:
            args = _command_line(change, cause, records, index)
        options = {
            **_options(change, event, args, before),
            **_settings(change, records, index),
        }
        change = change._replace(options=_with_typed(change, options, typed))
        end = len(records)
        changes.append(
            RecordedChange(change, record, cause, start, end, before, before, args)
        )
    if changes:
        changes[-1] = changes[-1]._replace(after=states[-1])
    return changes


def _notable(
    records: Sequence[Record],
    states: Sequence[ClusterState],
    planned: Collection[tuple[str, str]],
) -> Iterator[int]:
    """Yield the index of each record that may be a change; `states` precede them.

    Most records are a server's, and those matter only if it has started or exited.
    """
    paths = {path for _, path in planned}
    for index, record in enumerate(records):
        event = record.event
        if isinstance(event, ClientDid) and event.by_server:
            has_written = event.op in WRITES and event.outcome.is_ok
            is_planned = (event.op, event.path) in planned and event.times == 1
            if is_planned or (has_written and event.path in paths):
                yield index
        elif lab.is_lab_event(event) or type(event).__name__ not in EVENTS:
            yield index
        elif (old := states[index].peers.get(record.node)) is not None:
            new = states[index + 1].peers[record.node]
            if old.up != new.up or old.paused != new.paused:
                yield index


def _announces_request(given: lab.VerbGiven) -> bool:
    return given.verb == "do" and bool(given.words) and "--async" not in given.words


def _take_announced(
    reply: ClientDid, announced: list[lab.VerbGiven]
) -> tuple[str, ...]:
    """Remove and return the `do` that was recorded for this request, if one was."""
    for given in () if reply.by_server else announced:
        with suppress(LabError):  # a submission is untrusted
            request = parse_command(given.words[-1])
            is_alike = (request.kind, request.path) == (reply.op, reply.path)
            if is_alike and request.data in ("", reply.value):
                announced.remove(given)
                return given.args
    return ()


def _command_line(
    change: Change, cause: lab.VerbGiven, records: Sequence[Record], index: int
) -> tuple[str, ...]:
    """Return the command whose options a change has, with those that events record."""
    event = records[index].event
    if isinstance(event, lab.NodeWiped) and event.what != "all":
        return ("wipe", str(event.sid), "--what", event.what)
    if isinstance(event, lab.RecipeDone):  # the last `do` is not its cause
        return ()
    if not cause.verb:
        return ()
    if change.kind in _SERVER_COMMANDS and not _is_last_change_of(cause.verb, change):
        return ()
    if change.kind == "pause" and (for_ms := _pause_ms(records, index)):
        return (*cause.args, "--for", f"{for_ms / 1000:g}s")
    return cause.args


def _is_last_change_of(verb: str, change: Change) -> bool:
    """Return whether a command ends with this change, as `restart` with a start."""
    return verb in SERVER_CHANGES and SERVER_CHANGES[verb][-1] == change.kind


def _pause_ms(records: Sequence[Record], index: int) -> int:
    """Return the duration of the pause that begins here; its fault is recorded last."""
    for record in islice(records, index, None):
        if isinstance(record.event, lab.VerbGiven):
            break
        if isinstance(record.event, lab.FaultSet):
            return record.event.for_ms
    return 0


def _options(
    change: Change, event: object, args: Sequence[str], cluster: ClusterState
) -> Options:
    if isinstance(event, ClientDid) and event.by_server:
        flags = EPHEMERAL * event.ephemeral | SEQUENTIAL * event.sequential
        request = Command(event.op, event.path, version=event.version, flags=flags)
        return {**request_options(request), "client": UNKNOWN}
    if getattr(event, "client", "") == "sh":  # only its replies are recorded
        return dict.fromkeys(("flags", "version"), UNKNOWN)
    if not args or args[0] not in all_commands():  # a submission is untrusted
        return {}
    if change.kind == "heal":
        return heal_options(args[1:], cluster)
    options = options_of(invocation_of(args))
    if change.kind in REQUESTS:
        with suppress(LabError):
            options |= request_options(parse_command(args[-1]))
    return options


def _settings(change: Change, records: Sequence[Record], index: int) -> Options:
    """Return the settings of the lab that an `up` at this index has created."""
    if change.kind == "up":
        for record in reversed(records[:index]):
            if isinstance(record.event, lab.LabOpened):
                return lab_options(record.event)
    return {}


def _with_typed(change: Change, options: Options, typed: Sequence[str]) -> Options:
    """Add the options that the lab's own events do not show."""
    invocation = invocation_of(typed)
    if change.kind == "up":
        code = typed_options(
            ["bug", "rules", "election", "replication"], "up", invocation
        )
        return {**options, **code}
    if change.kind in REQUESTS and "client" in options:
        timeout = typed_options(["session_timeout"], "do", invocation)
        return {**options, **timeout, "hold": UNKNOWN}  # a named client never exits
    return options


def heal_options(names: Sequence[str], cluster: ClusterState) -> Options:
    """Return the links and client faults that these ids or links heal."""
    active = {link for fault in cluster.faults.values() for link in fault.links}
    healed: set[str] = set()
    for name in names:
        if fault := cluster.faults.get(name):
            healed.update(fault.links or [fault.kind])
            continue
        parts = name.split(",")  # a recording may mix directions: 1-2,3->4
        for part in parts if all("-" in part for part in parts) else [name]:
            with suppress(LabError):  # `all`, a client, or a fault that is gone
                links = parse_links(part, selectable_nodes(cluster))
                healed |= active & {f"{sender}>{to}" for sender, to in links}
    return {"healed": healed} if healed else {}


def _has_caused(given: lab.VerbGiven, change: Change, event: object) -> bool:
    if isinstance(event, ClientDid) and event.by_server:
        return False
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
        case lab.LabUpgraded():
            return Change(UPGRADE)
        case lab.VerbGiven():
            return _commanded_change(event, cluster)
        case lab.FaultSet() if given.verb in FAULT_COMMANDS or lab.is_outside(event):
            return _fault_change(event)
        case lab.FaultHealed(why="outside") if lab.disconnected_node(event) is not None:
            return Change("heal")
        case ClientDid() if event.client != "async":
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


def _request_change(request: ClientDid) -> Change:
    server = frozenset([request.node])
    if request.op not in WRITES:
        return Change(READ, server, request.op, request.path)
    kind = WRITE if request.outcome.is_ok else FAILED_WRITE
    # Without data, a create is recorded with its reply, which is the new path.
    is_reply = request.op == "create" and request.value.startswith(request.path)
    data = "" if is_reply else request.value
    return Change(kind, server, request.op, request.path, data)


def _fault_change(fault: lab.FaultSet) -> Change:
    what = fault.what
    if not fault.links:
        lost = what.lost_message if isinstance(what, ClientFault) else ""
        return Change(CLIENT_FAULT, detail=lost)
    links = [
        (int(sender), int(receiver))
        for sender, _, receiver in (link.partition(">") for link in fault.links)
    ]
    first_type = what.from_type if isinstance(what, Hold) else ""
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
