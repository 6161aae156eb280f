"""Reconstructs commands from the lab's events, where no commands were recorded.

The result is approximate: the lines of one `labctl do` become separate commands.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from labctl.clients.grammar import Command, parse_command
from labctl.events.cluster_state import ClusterState
from labctl.events.lab_events import (
    ClientDid,
    FaultHealed,
    FaultSet,
    NodeWiped,
    VerbGiven,
)
from labctl.faults.client_targets import is_client_target
from node.events import Record

NODES_MAX = 9
MOVES = ("kill", "stop", "start", "restart", "pause", "resume", "crash", "remove")
_FLAGS = ("--together", "--dynamic", "--observer", "--patient", "--torn-tail")
_LINKS = ("partition", "cut", "hold", "delay")
_IMPLIED = ("chaos", "wipe", "disk", "clock")  # by the verbs and events that follow
_SPOILT_VERSION = 2**31 - 2  # no node is as old: what was refused is refused again


class Act(NamedTuple):
    """One command as the recording has it, or what the student did in the exercise."""

    at_ms: float
    words: tuple[str, ...]  # () if the student did not act on the lab
    nodes: tuple[int, ...]  # its targets
    world: ClusterState  # as it was recorded then
    event: Any = None  # of the exercise
    stdin: str | None = None  # of a command recorded as given; None if it was decoded


class Decoder:
    """Turns events into commands, one event at a time."""

    def __init__(self) -> None:
        # Lines of `do` that were recorded before it ran.
        self.announced: list[tuple[Command, tuple[str, ...]]] = []
        self.call: tuple[str, ...] = ()  # the `call` that is under way
        self.asked: set[int] = set()  # the nodes that it has asked

    def end_command(self) -> None:
        """Note that whatever follows belongs to another command."""
        self.call = ()

    def decode(self, record: Record, world: ClusterState) -> Iterator[Act]:
        """Yield the commands that this event shows."""
        event = record.event
        blank = Act(record.at_ms, (), (), world)
        if isinstance(event, ClientDid):
            yield from self._client(event, blank)
            return
        if isinstance(event, VerbGiven):
            self.end_command()
        if words := _words(event, world):
            nodes = getattr(event, "nodes", ()) or (getattr(event, "sid", 0),)
            act = blank._replace(words=words, nodes=tuple(n for n in nodes if n))
            if words[0] == "do" and "--async" not in words:
                self.announced.append((parse_command(words[-1]), words))
            else:
                yield act

    def _client(self, did: ClientDid, blank: Act) -> Iterator[Act]:
        if did.client == "call":
            call = ("call", _line(did))
            if call != self.call or did.node in self.asked:
                self.asked = set()
                yield blank._replace(words=call)
            self.asked.add(did.node)
            self.call = call
        elif did.client in ("do", "sh"):
            nodes = (did.node,) if did.node else ()
            yield blank._replace(words=self._words_of(did), nodes=nodes)

    def _words_of(self, did: ClientDid) -> tuple[str, ...]:
        """Prefer the line that was announced: it has the flags and the version."""
        for index, (command, words) in enumerate(self.announced):
            same_data = not command.data or command.data == did.value
            if (command.kind, command.path) == (did.op, did.path) and same_data:
                del self.announced[index]
                return words
        return ("do", _line(did))


def _words(event: Any, world: ClusterState) -> tuple[str, ...]:
    """The command behind an event of the lab; () if there is none."""
    match event:
        case VerbGiven(verb="up", words=words):
            voters = sum(peer.voter for peer in world.peers.values())
            observers = len(world.peers) - voters
            if not 0 < len(world.peers) <= NODES_MAX:
                raise ValueError(len(world.peers))
            shape = ("--nodes", str(voters), "--observers", str(observers))
            return ("up", *shape, *_flags(words))
        case VerbGiven(verb=verb, words=words) if verb in (*MOVES, "add"):
            return (verb, *_flags(words))
        case VerbGiven(
            verb="do" | "reconfig" | "step" | "deliver" as verb, words=words
        ):
            return (verb, *words)
        case VerbGiven(verb=verb, words=words) if words and is_client_target(words[0]):
            return (verb, *words)
        case VerbGiven(verb=verb, words=words) if on_links(verb, words):
            line = re.sub(r"(\d)-(\d)", r"\1<->\2", " ".join(words))
            return (verb, *line.replace("--lose", "--out-of-model --lose").split())
        case VerbGiven(verb="heal", words=words):
            return ("heal", words[0] if len(words) == 1 else "--all")
        case FaultHealed(fault, "time-up"):  # of a pause; the others have their --for
            return ("heal", fault)
        case FaultSet(kind="disk" | "clock" as kind, detail=detail, for_ms=for_ms):
            how = detail.replace(" ms", "ms").replace(" s", "s").replace(" ", "=")
            limit = ("--for", f"{for_ms}ms") if for_ms else ()
            return (kind, f"--{how}" if kind == "disk" else how, *limit)
        case NodeWiped(_, what):
            return ("wipe", "--what", what, "--out-of-model")
        case VerbGiven(verb=verb) if verb not in _IMPLIED:
            return (verb,)
        case _:
            return ()


def on_links(verb: str, words: Sequence[str]) -> bool:
    """Return whether the command's arguments name links."""
    return verb in _LINKS or (verb == "heal" and "-" in "".join(words))


def _flags(words: Sequence[str]) -> tuple[str, ...]:
    return tuple(flag for flag in _FLAGS if flag in words)


def _line(did: ClientDid) -> str:
    """Reconstruct a client's command from what it did."""
    verb = "ls" if did.op == "children" else did.op
    if did.op not in ("create", "set"):
        return f"{verb} {_quoted(did.path)}"
    version = f" {_SPOILT_VERSION}" if did.result == "BAD_VERSION" else ""
    return f"{verb} {_quoted(did.path)} {_quoted(did.value)}{version}"


def _quoted(word: str) -> str:
    return "'" + word.replace("'", "") + "'"
