"""The ways in which a student strays from a reference solution, one at a time."""

import re
import shlex
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.core.clients.grammar import Command, as_lines, parse_command
from labctl.core.events.cluster_state import ClusterState
from labctl.core.execution.parser import Invocation, parse

_LOOKS = ("labctl status", "labctl kil 1", 'labctl call "get /"', 'labctl do "get /"')
_MISTYPED_WRITE = 'labctl do "create /mistyped 1"'
_LOSE_REQUEST = "labctl cut clients --lose request"
_WRONG_VERSION = 99
_SID = re.compile(r"(?<![\w:.])(?:\d+|leader)(?![\w.])")


class Line(NamedTuple):
    """One command of a run."""

    step: str
    text: str
    origin: int | None = None  # its index in the reference solution, if unchanged


class Mutant(NamedTuple):
    """A run that is the reference solution up to some command, and then differs."""

    position: int  # the index of that command
    lines: tuple[Line, ...]  # from there to the end of its step
    only_adds: bool = False  # what it adds may be harmless
    is_reasonable: bool = False  # it does what the step describes


def mutants_at(
    solution: Sequence[Line], position: int, cluster: ClusterState, winners: set[int]
) -> Iterator[Mutant]:
    """Yield the mutants that first differ at this command.

    `cluster` is the state before it, and `winners` are the servers that the step's
    questions have as their answers.
    """
    line = solution[position]
    later = tuple(item for item in solution[position + 1 :] if item.step == line.step)
    invocation = parse(shlex.split(line.text)[1:])
    if invocation.name == "down":
        return

    def mutant(*lines: Line | str, only_adds: bool = False) -> Mutant:
        own = (
            Line(line.step, item) if isinstance(item, str) else item for item in lines
        )
        return Mutant(position, tuple(own), only_adds)

    for text in _other_targets(invocation, cluster):
        yield mutant(text, *later)
    if invocation.name == "up":
        return
    yield mutant(*later)
    if followers := [peer.sid for peer in cluster.alive() if peer.leader != peer.sid]:
        yield mutant(f"labctl kill {followers[-1]}")  # and then asks for advice
    for index, moved in enumerate(later):
        if moved.text != line.text and (index == 0 or _writes(moved.text)):
            yield mutant(moved, line, *later[:index], *later[index + 1 :])
    writes = _writes(line.text)
    yield mutant(line, line.text, *later, only_adds=not writes)
    yield mutant(*_LOOKS, line, *later, only_adds=True)
    if writes:
        yield mutant(_MISTYPED_WRITE, line, *later, only_adds=True)
        yield mutant(_LOSE_REQUEST, line.text, *later)
    if [(write.kind, write.version) for write in writes] == [("set", -1)]:
        request = f"set {writes[0].path} {writes[0].data} {_WRONG_VERSION}"
        yield mutant(f'labctl do "{request}"', *later)
    for sid in _victims(cluster, winners):
        yield mutant(f"labctl kill {sid}", line, *later)
    if not later:
        yield mutant(line, "labctl kill leader")


def _writes(text: str) -> list[Command]:
    """Return the writes for which a command waits."""
    try:
        invocation = parse(shlex.split(text)[1:])
        if invocation.name != "do" or invocation.values["is_async"]:
            return []
        requests = map(parse_command, as_lines(invocation.values["lines"]))
        return [request for request in requests if request.writes]
    except LabError:
        return []


def _victims(cluster: ClusterState, winners: set[int]) -> list[int]:
    """Return the servers whose death is likeliest to change an answer."""
    running = {peer.sid for peer in cluster.alive()}
    leaders = {peer.sid for peer in cluster.leaders()}
    return sorted((winners | leaders) & running or sorted(running)[-1:])


def _other_targets(invocation: Invocation, cluster: ClusterState) -> Iterator[str]:
    """Yield the command aimed at other servers, or an `up` of another lab."""
    args = invocation.args
    if invocation.name == "up":
        size = invocation.values["nodes"] or 3
        unsized = invocation.rewrite_args(without=["nodes"])
        yield shlex.join(["labctl", *unsized, "--nodes", str(size + 1)])
        unpaced = [word for word in args if word != "--together"]
        yield shlex.join(
            ["labctl", *unpaced, *(["--together"] if unpaced == args else [])]
        )
        return
    leader = cluster.leader()
    for position, word in enumerate(invocation.words):
        param = invocation.owners.get(position)
        if param and param.traits.names_nodes and (target := _SID.search(word)):
            named = {*_SID.findall(" ".join(invocation.words))}
            if "leader" in named and leader:
                named.add(str(leader.sid))
            others = [sid for sid in sorted(cluster.peers) if str(sid) not in named]
            for sid in sorted({*others[:1], *others[-1:]}):
                words = list(invocation.words)
                words[position] = f"{word[: target.start()]}{sid}{word[target.end() :]}"
                yield shlex.join(["labctl", invocation.name, *words])
            return
