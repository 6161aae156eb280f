"""Reduces planned commands and recorded events to the changes that they make to a lab.

Two ways of typing a change, such as `kill leader` and `stop 2`, give the same value.
"""

import re
from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from labctl.classroom.scoring.states import NO_LAB, state_after
from labctl.classroom.scoring.verdicts import is_action
from labctl.clients.grammar import WRITES, as_lines, parse_command
from labctl.config.selectors import SelectableNode, select
from labctl.errors import LabError
from labctl.events.cluster_state import ClusterState
from labctl.events.lab_events import (
    ClientDid,
    FaultSet,
    LabOpened,
    NodeEnded,
    VerbGiven,
)
from labctl.execution.parser import Invocation, parse
from labctl.faults import grammar
from labctl.faults.client_targets import is_client_target
from node.events import Record

# The kinds of change that are not named after a command.
WRITE = "write"  # an acknowledged one
READ = "read"  # or a write that failed: only its session changed the logs
BACKGROUND = "background"  # `do --async`
CLIENT_FAULT = "client-fault"

_NODE_COMMANDS = (
    "kill",
    "stop",
    "start",
    "restart",
    "pause",
    "resume",
    "wipe",
    "remove",
)
_FAULT_COMMANDS = ("partition", "cut", "hold", "delay")
_OTHER_COMMANDS = ("up", "down", "add", "heal", "expire", "disconnect", "send", "do")
_PASSIVE_COMMANDS = ("call", "wait", "recipe")  # the checks alone judge these
_SAME_KIND = {"kill": "stop", "partition": "cut"}

Targets = frozenset[int | grammar.Link]


class Change(NamedTuple):
    """One change to a lab."""

    kind: str
    targets: Targets = frozenset()  # the servers or links that it really affects
    detail: str = ""
    path: str = ""  # of a request


class RecordedChange(NamedTuple):
    """A change that a student made."""

    change: Change
    command: str  # roughly as it was typed
    start: int  # the index of its record
    end: int  # the index of the next action's
    before: ClusterState
    after: ClusterState  # once it has played out


class PlannedChange(NamedTuple):
    """A change that a step asks for; roles such as `leader` are not resolved yet."""

    invocation: Invocation
    request: str = ""  # one of the requests of a `do`

    @property
    def is_rolling(self) -> bool:
        """Whether the command itself takes its targets one at a time."""
        return bool(self.invocation.values.get("rolling"))

    def resolve(self, cluster: ClusterState) -> Change | None:
        """Return what it would change in this state; None if nothing."""
        try:
            return _planned_change(self, cluster)
        except LabError:  # its role has no server
            return Change(self.invocation.name, detail="unresolved")


def plan(commands: Sequence[Sequence[str]]) -> list[PlannedChange] | None:
    """Return the commands' changes; None if one has effects that are not modelled."""
    planned: list[PlannedChange] = []
    try:
        for _, *args in commands:
            invocation = _parsed(tuple(args))
            if not _is_modelled(invocation):
                return None
            planned += _planned_changes(invocation)
    except LabError:  # `ex lint` reports it
        return None
    return planned


@lru_cache(maxsize=1024)  # every marking plans all steps again
def _parsed(args: tuple[str, ...]) -> Invocation:
    return parse(args)


def _is_modelled(invocation: Invocation) -> bool:
    values = invocation.values
    if invocation.command is None or not invocation.command.changes_lab:
        return True
    if any(values.get(option) for option in ("config", "file", "real")):
        return False
    known = (*_NODE_COMMANDS, *_FAULT_COMMANDS, *_OTHER_COMMANDS, *_PASSIVE_COMMANDS)
    return invocation.name in known


def _planned_changes(invocation: Invocation) -> Iterator[PlannedChange]:
    if invocation.name == "do":
        for line in as_lines(invocation.values["lines"]):
            if invocation.values["is_async"] or parse_command(line).writes:
                yield PlannedChange(invocation, line)
    elif invocation.name in (*_NODE_COMMANDS, *_FAULT_COMMANDS, *_OTHER_COMMANDS):
        yield PlannedChange(invocation)


def _planned_change(planned: PlannedChange, cluster: ClusterState) -> Change | None:
    name = planned.invocation.name
    values = planned.invocation.values
    nodes = [
        SelectableNode(peer.sid, peer.voter, peer.up, peer.state)
        for peer in cluster.peers.values()
    ]
    if name == "up":
        size = values["nodes"] or 3, values["observers"] or 0
        return _up(*size, together=bool(values["together"]))
    if name == "do" and values["is_async"]:
        return _background(planned.request, select([values["node"] or "leader"], nodes))
    if name == "do":
        request = parse_command(planned.request)
        return _write(request.kind, request.path, request.data)
    if name in _NODE_COMMANDS:
        sids = select(values["targets"], nodes)
        change = _on_nodes(name, sids, cluster, together=bool(values.get("together")))
        return change if change.targets else None
    if name in _FAULT_COMMANDS:
        return _planned_fault(planned.invocation, nodes)
    if name == "heal" and not cluster.faults:
        return None
    if name == "add":
        return Change(name, _added_sids(values["ids"] or (), cluster))
    return Change(name)


def _added_sids(words: Sequence[str], cluster: ClusterState) -> Targets:
    sids: set[int] = set()
    for first, last in re.findall(r"(\d{1,3})(?:-n?(\d{1,3}))?", " ".join(words)):
        sids.update(range(int(first), int(last or first) + 1))
    return frozenset(sids or [max(cluster.peers, default=0) + 1])


def _planned_fault(invocation: Invocation, nodes: Sequence[SelectableNode]) -> Change:
    values = invocation.values
    is_timed = bool(values["duration"])
    if invocation.name == "partition":
        links = grammar.links_between(grammar.parse_groups(values["groups"], nodes))
    elif is_client_target(values["link"]):
        return Change(CLIENT_FAULT, detail=values.get("lose", ""))
    else:
        links = grammar.parse_links(values["link"], nodes)
    kind = "lose" if values.get("lose") else invocation.name
    return _on_links(kind, links, values.get("first_type", ""), is_timed=is_timed)


def recorded_changes(records: Sequence[Record]) -> list[RecordedChange]:
    """Return the changes in the records of one lab, in order."""
    changes: list[RecordedChange] = []
    cluster = NO_LAB
    command = VerbGiven("", (), ())
    is_open = False  # the last change is still playing out
    for index, record in enumerate(records):
        event = record.event
        if isinstance(event, LabOpened):
            cluster = state_after(cluster, record)
            continue
        if isinstance(event, VerbGiven):
            command = event
        change = _recorded_change(event, command, cluster, is_first=not changes)
        is_background_reply = isinstance(event, ClientDid) and event.client == "async"
        if is_open and (change or is_action(record)) and not is_background_reply:
            changes[-1] = changes[-1]._replace(end=index, after=cluster)
            is_open = False
        if change:
            text = _describe(event, command)
            changes.append(
                RecordedChange(change, text, index, len(records), cluster, cluster)
            )
            is_open = True
        cluster = state_after(cluster, record)
    if is_open:
        changes[-1] = changes[-1]._replace(after=cluster)
    return changes


def _recorded_change(
    event: object, command: VerbGiven, cluster: ClusterState, *, is_first: bool
) -> Change | None:
    match event:
        case VerbGiven("up", words) if is_first:
            voters = len(cluster.voters)
            observers = len(cluster.peers) - voters
            return _up(voters, observers, together="--together" in words)
        case VerbGiven():
            return _commanded_change(event, cluster)
        case FaultSet() if command.verb in _FAULT_COMMANDS:
            return _recorded_fault(event)
        case ClientDid(client, _, op, path, value, result) if client != "async":
            if op in WRITES and result.startswith("ok"):
                return _write(op, path, value)
            return None if client == "call" else Change(READ)
        case NodeEnded(sid, how, outside) if outside or how == "died":
            return Change("stop", frozenset([sid]))
        case _:
            return None


def _commanded_change(command: VerbGiven, cluster: ClusterState) -> Change | None:
    verb, words, sids = command
    if verb == "do" and "--async" in words:
        return _background(words[-1], sids)
    if verb == "do" or verb in _FAULT_COMMANDS:  # the events that follow say more
        return None
    if verb == "up":  # of a lab that exists
        verb = "start"
    if verb in (*_NODE_COMMANDS, "add"):
        return _on_nodes(verb, sids, cluster, together="--together" in words)
    return Change(verb)


def _recorded_fault(fault: FaultSet) -> Change:
    if not fault.links:
        lost = (
            fault.kind.removeprefix("lose-") if fault.kind.startswith("lose-") else ""
        )
        return Change(CLIENT_FAULT, detail=lost)
    links = [
        (int(sender), int(receiver))
        for sender, _, receiver in (link.partition(">") for link in fault.links)
    ]
    first_type = fault.detail.removeprefix("from ") if fault.kind == "hold" else ""
    return _on_links(fault.kind, links, first_type, is_timed=bool(fault.for_ms))


def _describe(event: object, command: VerbGiven) -> str:
    if isinstance(event, ClientDid):
        return f"{event.op} {event.path} {event.value}".strip()
    if isinstance(event, NodeEnded):
        return f"kill {event.sid}"
    if command.verb == "up":
        return " ".join(("up", "--nodes", str(len(command.nodes)), *command.words))
    return " ".join((command.verb, *command.words))


def _up(voters: int, observers: int, *, together: bool) -> Change:
    return Change("up", detail=f"{voters}+{observers} together={together}")


def _write(op: str, path: str, value: str) -> Change:
    return Change(WRITE, detail=f"{op} {value}", path=path)


def _background(line: str, sids: Sequence[int]) -> Change:
    try:
        request = parse_command(line)
    except LabError:  # a submission is untrusted
        return Change(BACKGROUND)
    detail = f"{request.kind} {request.data} at {sids[:1]}"
    return Change(BACKGROUND, detail=detail, path=request.path)


def _on_nodes(
    verb: str, sids: Sequence[int], cluster: ClusterState, *, together: bool
) -> Change:
    kind = _SAME_KIND.get(verb, verb)
    running = {peer.sid for peer in cluster.peers.values() if peer.up}
    targets = set(sids)
    detail = ""
    if kind == "stop":
        targets &= running
    elif kind == "start":
        targets -= running
        # The pace matters only if a majority can form before the last one is up.
        can_elect_early = len(running | targets) > cluster.need and len(targets) > 1
        if together and can_elect_early and cluster.quorum_leader() is None:
            detail = "together"
    return Change(kind, frozenset(targets), detail)


def _on_links(
    kind: str, links: Sequence[grammar.Link], first_type: str, *, is_timed: bool
) -> Change:
    detail = f"{first_type.upper()} timed={is_timed}"
    return Change(_SAME_KIND.get(kind, kind), frozenset(links), detail)
