"""Turns an exercise's commands into the changes that they ask for."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.classroom.scoring import changes
from labctl.classroom.scoring.changes import (
    BACKGROUND,
    FAULT_COMMANDS,
    READ,
    SERVER_CHANGES,
    WRITE,
    Change,
    RecordedChange,
)
from labctl.classroom.scoring.options import options_of, request_options
from labctl.core.clients import grammar as requests
from labctl.core.config.selectors import SelectableNode, select, selectable_nodes
from labctl.core.events.cluster_state import ClusterState
from labctl.core.execution.declaration import Access
from labctl.core.execution.parser import Invocation
from labctl.core.execution.recorded import shell_invocation
from labctl.core.faults import grammar
from labctl.core.faults.client_targets import is_client_target

Command = Sequence[str]  # the arguments, starting with `labctl`


class _Model(NamedTuple):
    """What a comparison needs to know about a command, besides its changes."""

    is_passive: bool = False  # it leaves the ensemble as it is
    waits: bool = False  # no event marks its end
    is_sessionless: bool = False  # it asks every server, without a session


# The commands whose changes say all that they do.
MODELS = {
    **dict.fromkeys(SERVER_CHANGES.keys() - {"crash"}, _Model()),
    **dict.fromkeys(FAULT_COMMANDS, _Model()),
    **dict.fromkeys(("up", "down", "add", "heal", "expire", "disconnect"), _Model()),
    **dict.fromkeys(("do", "send"), _Model()),
    "call": _Model(is_sessionless=True),
    "wait": _Model(is_passive=True, waits=True),
    "recipe": _Model(is_passive=True),
}


class Status(Enum):
    """How far a task is."""

    PENDING = auto()
    POSTPONED = auto()  # still pending, although a later task has begun
    DONE = auto()  # or no longer needed
    SKIPPED = auto()  # a write that was left out


@dataclass(frozen=True, eq=False)
class Task:
    """A command of an exercise, or one of its requests, and how much of it is done."""

    command: Command
    invocation: Invocation
    is_own: bool  # it belongs to the step, not to an earlier one
    line: str = ""  # of its request
    request: requests.Command | None = None
    status: Status = Status.PENDING
    made: tuple[RecordedChange, ...] = ()
    has_failed: bool = False  # its write has, as the exercise intends
    # Its changes in each state, by identity. Holding a state keeps its identity unique.
    _resolved: dict[int, tuple[ClusterState, list[Change]]] = field(
        default_factory=dict, repr=False
    )

    @property
    def name(self) -> str:
        """The command's name."""
        return self.invocation.name

    @property
    def server_changes(self) -> tuple[str, ...]:
        """The kinds of change that it makes to each of its servers, in order."""
        return SERVER_CHANGES.get(self.name, ())

    @property
    def waits(self) -> bool:
        """Whether it waits for something, so that a later read may be too early."""
        is_sync = self.request is not None and self.request.kind == "sync"
        return is_sync or MODELS.get(self.name, _Model()).waits

    @property
    def is_sessionless(self) -> bool:
        """Whether its request goes to every server, without a session."""
        return MODELS.get(self.name, _Model()).is_sessionless

    @property
    def is_write(self) -> bool:
        """Whether it is a write for which the command waits."""
        return bool(self.request and self.request.writes) and not self.has("is_async")

    @property
    def is_passive(self) -> bool:
        """Whether it only looks or waits, which leaves the ensemble as it is."""
        if self.request:
            return not self.request.writes and not self.has("is_async")
        declared = self.invocation.command
        if declared is None or (declared.params and not self.invocation.values):
            return True  # another program, or a mistake that `ex lint` reports
        model = MODELS.get(self.name, _Model())
        return model.is_passive or declared.access is not Access.CHANGE

    @property
    def is_modelled(self) -> bool:
        """Whether its changes say all that the command does."""
        declared = self.invocation.command
        if declared is None or any(map(self.has, ("config", "file", "real"))):
            return False
        return self.name in MODELS or not declared.changes_lab

    def has(self, option: str) -> bool:
        """Return whether the command has this option."""
        return bool(self.invocation.values.get(option))

    def changes(self, cluster: ClusterState) -> list[Change]:
        """Return all its changes. A role such as `leader` is fixed by the first one."""
        state = self.made[0].before if self.made else cluster
        if id(state) not in self._resolved:
            try:
                resolved = _resolve(self, state)
            except LabError:  # its role has no server
                resolved = [Change("unresolved")]
            self._resolved[id(state)] = state, resolved
        return self._resolved[id(state)][1]

    def open_changes(self, cluster: ClusterState) -> list[Change]:
        """Return the changes, or their parts, that are still to be made."""
        left = []
        for change in self.changes(cluster):
            done = [
                made.change for made in self.made if made.change.kind == change.kind
            ]
            targets = change.targets.difference(*(item.targets for item in done))
            heals_all = change.kind == "heal" and self.has("everything")
            if targets or not done or (heals_all and changes.has_faults(cluster)):
                left.append(change._replace(targets=targets))
        return left


def plan(commands: Sequence[Command], *, is_own: bool) -> list[Task]:
    """Return the commands' tasks, without a `down` that makes room for the lab."""
    tasks = []
    for command in commands:
        invocation = shell_invocation(command)
        if invocation.name not in ("do", "call") or not invocation.arguments:
            tasks.append(Task(command, invocation, is_own))
            continue
        for line in requests.as_lines(invocation.arguments):
            try:
                request = requests.parse_command(line)
            except LabError:  # `ex lint` reports it
                continue
            tasks.append(Task(command, invocation, is_own, line, request))
    return tasks[1:] if tasks and tasks[0].name == "down" else tasks


def commands_for(tasks: Sequence[Task], cluster: ClusterState) -> list[Command]:
    """Return the commands that do what is left of these tasks."""
    commands: list[Command] = []
    for index, task in enumerate(tasks):
        if index and task.command is tasks[index - 1].command:
            continue
        if task.request:
            lines = {other.line for other in tasks if other.command is task.command}
            done = set(requests.as_lines(task.invocation.arguments)) - lines
            commands.append([word for word in task.command if word not in done])
        elif task.made and task.name in ("kill", "stop", "restart"):
            sids = task.open_changes(cluster)[-1].sids
            if down := [sid for sid in sids if not cluster.peers[sid].up]:
                commands.append(server_command("start", down))
            if running := [sid for sid in sids if sid not in down]:
                options = ["--rolling"] if task.has("rolling") else []
                commands.append([*server_command(task.name, running), *options])
        else:
            commands.append(task.command)
    return commands


def server_command(name: str, sids: Sequence[int]) -> Command:
    """Return the command of this name for these servers."""
    return ["labctl", name, ",".join(map(str, sids))]


def _resolve(task: Task, cluster: ClusterState) -> list[Change]:
    name, values = task.name, task.invocation.values
    nodes = selectable_nodes(cluster)
    options = options_of(task.invocation)
    if task.request:
        options |= request_options(task.request)
        return [_request_change(task, task.request, nodes)._replace(options=options)]
    if name == "recipe" and values:
        how = "good" if values["good"] else "bad"
        return [changes.recipe_change(how, values["clients"])]
    if task.is_passive:
        return []
    if kinds := task.server_changes:
        return [
            change._replace(options=options) if change.kind == kinds[-1] else change
            for change in _on_servers(kinds, select(values["targets"], nodes), cluster)
        ]
    if name == "heal":
        healed = changes.heal_options([values["what"]], cluster)
        heal = [Change(name, options=healed)] if changes.has_faults(cluster) else []
        resumed = list(cluster.peers) if task.has("everything") or not heal else []
        return heal + _on_servers(["resume"], resumed, cluster)
    if name in FAULT_COMMANDS:
        change = _fault_change(task.invocation, nodes)
    elif name == "up":
        size = values["nodes"] or 3, values["observers"] or 0
        change = changes.up_change(*size, together=task.has("together"))
    elif name == "add":
        change = Change(name, frozenset(_added_sids(values["ids"] or (), cluster)))
    else:
        change = Change(name)
    return [change._replace(options=options)]


def _request_change(
    task: Task, request: requests.Command, nodes: Sequence[SelectableNode]
) -> Change:
    """Return a request; without targets, it may go to any server."""
    kind = WRITE if request.writes else READ
    if task.has("is_async"):
        kind = BACKGROUND
    sids: Sequence[int] = ()
    if kind != WRITE and task.has("node"):
        sids = select([task.invocation.values["node"]], nodes)
    return Change(kind, frozenset(sids), request.kind, request.path, request.data)


def _on_servers(
    kinds: Sequence[str], sids: Sequence[int], cluster: ClusterState
) -> list[Change]:
    running = {sid for sid in sids if cluster.peers[sid].up}
    paused = {sid for sid in running if cluster.peers[sid].paused}
    affected = {"stop": running, "pause": running - paused, "resume": paused}
    if "stop" not in kinds:
        affected["start"] = set(sids) - running
    planned = [Change(kind, frozenset(affected.get(kind, sids))) for kind in kinds]
    return [change for change in planned if change.targets]


def _added_sids(words: Sequence[str], cluster: ClusterState) -> set[int]:
    sids: set[int] = set()
    for first, last in re.findall(r"(\d{1,3})(?:-n?(\d{1,3}))?", " ".join(words)):
        sids.update(range(int(first), int(last or first) + 1))
    return sids or {max(cluster.peers, default=0) + 1}


def _fault_change(invocation: Invocation, nodes: Sequence[SelectableNode]) -> Change:
    values = invocation.values
    if invocation.name == "partition":
        links = grammar.links_between(grammar.parse_groups(values["groups"], nodes))
    elif is_client_target(values["link"]):
        return Change(changes.CLIENT_FAULT, detail=values.get("lose", ""))
    else:
        links = grammar.parse_links(values["link"], nodes)
    kind = "lose" if values.get("lose") else invocation.name
    first_type = str(options_of(invocation).get("first_type", ""))
    is_timed = bool(values["duration"])
    return changes.link_change(kind, links, first_type, is_timed=is_timed)
