"""Imports ahead of time what the usual commands of a simulated lab import on demand."""

from importlib import import_module

_MODULES = (
    "labctl.clients.do",
    "labctl.events.quorum_rule",
    "labctl.execution.simulated",
    "labctl.faults.link_faults",
    "labctl.operations.kill_start",
    "labctl.operations.replay_up",
    "node.faults.client_faults",
    "simulator.lab.pickling",
)


def preload_commands() -> None:
    """Call this before copying the process, or every copy imports the modules again."""
    for module in _MODULES:
        import_module(module)
