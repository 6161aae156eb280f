"""Imports ahead of time what the usual commands of a simulated lab import on demand."""

from importlib import import_module

_MODULES = (
    "labctl.core.clients.do",
    "labctl.core.events.quorum_rule",
    "labctl.core.execution.simulated",
    "labctl.core.faults.link_faults",
    "labctl.core.operations.kill_start",
    "labctl.core.operations.replay_up",
    "node.faults.client_faults",
    "simulator.lab.pickling",
)


def preload_commands() -> None:
    """Call this before copying the process, or every copy imports the modules again."""
    for module in _MODULES:
        import_module(module)
