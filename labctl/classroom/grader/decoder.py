"""Reconstructs commands from the lab's events, where no commands were recorded.

The result is approximate: the lines of one `labctl do` become separate commands.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from labctl.core.clients.grammar import Command, parse_command
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.fault_kinds import NodeFault
from labctl.core.events.lab_events import FaultHealed, FaultSet, NodeWiped, VerbGiven
from labctl.core.execution.declaration import names_of
from labctl.core.faults.client_targets import is_client_target
from node.events.client_events import ClientDid
from node.events.events import Record

NODES_MAX = 9
_FLAGS = ("--together", "--dynamic", "--observer", "--patient", "--torn-tail")
_WRONG_VERSION = 2**31 - 2  # no znode has it, so a refused write is refused again

Args = tuple[str, ...]  # a command line, without `labctl`


class Decoder:
    """Turns events into commands, one event at a time."""

    def __init__(self) -> None:
        # Lines of `do` that were recorded before it ran.
        self.pending_commands: list[tuple[Command, Args]] = []
        self.call: Args = ()  # the `call` that is under way
        self.queried_sids: set[int] = set()  # the nodes that it has asked

    def end_command(self) -> None:
        """Mark a command boundary: later events belong to the next command."""
        self.call = ()

    def decode(self, record: Record, cluster: ClusterState) -> Iterator[Args]:
        """Yield the commands that can be inferred from this event."""
        event = record.event
        if isinstance(event, ClientDid):
            yield from self._decode_request(event)
            return
        if isinstance(event, VerbGiven):
            self.end_command()
        if args := _command_args(event, cluster):
            if args[0] == "do" and "--async" not in args:
                self.pending_commands.append((parse_command(args[-1]), args))
            else:
                sids = getattr(event, "nodes", ()) or (getattr(event, "sid", None),)
                yield _with_targets(args, sids)

    def _decode_request(self, operation: ClientDid) -> Iterator[Args]:
        if operation.client == "call":
            call = ("call", _client_command(operation))
            if call != self.call or operation.node in self.queried_sids:
                self.queried_sids = set()
                yield call
            self.queried_sids.add(operation.node)
            self.call = call
        elif operation.client in ("do", "sh") or self._is_named(operation.client):
            yield _with_targets(self._request_args(operation), [operation.node])

    def _is_named(self, client: str) -> bool:
        options = (args[1:3] for _, args in self.pending_commands)
        return ("--client", client) in options

    def _request_args(self, operation: ClientDid) -> Args:
        """Return a request's arguments, preferring the recorded command line."""
        for index, (command, words) in enumerate(self.pending_commands):
            same_op = command.kind == operation.op and command.path == operation.path
            if same_op and (not command.data or command.data == operation.value):
                del self.pending_commands[index]
                return words
        return ("do", _client_command(operation))


def _command_args(event: Any, cluster: ClusterState) -> Args:
    """Return the command that caused a lab event; () if there is none."""
    match event:
        case VerbGiven(verb="up", words=words):
            voters = sum(peer.voter for peer in cluster.peers.values())
            observers = len(cluster.peers) - voters
            if not 0 < len(cluster.peers) <= NODES_MAX:
                raise ValueError(len(cluster.peers))
            size_options = ("--nodes", str(voters), "--observers", str(observers))
            return ("up", *size_options, *_known_flags(words))
        case VerbGiven(verb="chaos" | "wipe" | "disk" | "clock"):
            return ()  # the events that follow say more
        case VerbGiven(verb=verb, words=words) if _takes_nodes(verb):
            return (verb, *_known_flags(words))
        case VerbGiven(verb="do" | "reconfig" | "step" | "deliver"):
            return (event.verb, *event.words)
        case VerbGiven(verb=verb, words=words) if words and is_client_target(words[0]):
            return (verb, *words)
        case VerbGiven(verb=verb, words=words) if _takes_links(verb, words):
            line = re.sub(r"(\d)-(\d)", r"\1<->\2", " ".join(words))
            return (verb, *line.replace("--lose", "--out-of-model --lose").split())
        case VerbGiven(verb="heal", words=words):
            return ("heal", words[0] if len(words) == 1 else "--all")
        case VerbGiven(verb=verb):
            return (verb,)
        case _:
            return _fault_args(event)


def _fault_args(event: Any) -> Args:
    """Return the command that caused a fault event; () if there is none."""
    match event:
        case FaultHealed(fault, "time-up"):  # of a pause; the others have their --for
            return ("heal", fault)
        case FaultSet(what=NodeFault() as what, for_ms=for_ms):
            options = (option.replace(" ", "=") for option in what.options)
            limit = ("--for", f"{for_ms}ms") if for_ms else ()
            return (what.command, *options, *limit)
        case NodeWiped(_, what):
            return ("wipe", "--what", what, "--out-of-model")
        case _:
            return ()


def _with_targets(args: Args, sids: Sequence[int | None]) -> Args:
    """Return the arguments with `sids` as the target nodes, ignoring None."""
    name, *rest = args
    nodes = [str(sid) for sid in sids if sid is not None]
    if name == "do":
        *options, line = rest
        while "--node" in options:
            index = options.index("--node")
            del options[index : index + 2]
        target = ("--node", nodes[0]) if nodes else ()
        return (name, *target, *options, line)
    return (name, *nodes, *rest) if _takes_nodes(name) else args


def _takes_nodes(verb: str) -> bool:
    return verb == "add" or verb in names_of(lambda command: command.takes_nodes)


def _takes_links(verb: str, words: Sequence[str]) -> bool:
    if verb == "heal":  # or a fault's id
        return "-" in "".join(words)
    return verb in names_of(lambda command: command.takes_links)


def _known_flags(words: Sequence[str]) -> Args:
    return tuple(flag for flag in _FLAGS if flag in words)


def _client_command(operation: ClientDid) -> str:
    name = "ls" if operation.op == "children" else operation.op
    if operation.op not in ("create", "set"):
        return f"{name} {_quoted(operation.path)}"
    version = f" {_WRONG_VERSION}" if operation.outcome.error == "BAD_VERSION" else ""
    return f"{name} {_quoted(operation.path)} {_quoted(operation.value)}{version}"


def _quoted(word: str) -> str:
    return "'" + word.replace("'", "") + "'"
