"""Runs a simulated lab's servers with replacements for `node.rules` functions."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any

from node import rules
from node.shell.server import Node
from simulator.bugs.bug import Patch, patched

_buffered_send = Node.send


def replaced_rules(
    functions: Mapping[str, Callable[..., Any]],
) -> AbstractContextManager[None]:
    """Replace these functions of `node.rules` temporarily."""
    patches: list[Patch] = [(rules, name, rule) for name, rule in functions.items()]
    if "newleader_steps" in functions:
        patches.append((Node, "send", _send_at_once))
    return patched(patches)


def _send_at_once(node: Node, links: tuple[int, ...], batches: Sequence[Any]) -> None:
    """Send packets unbuffered during sync, so that a premature ACK is visible."""
    _buffered_send(node, links, batches)
    if not node.peer.serving:
        node.quorum_port.flush()
