"""Name the active faults when a command times out."""

from pathlib import Path

from labctl.config.fault_ledger import Ledger
from labctl.errors import LabError
from labctl.events.fault_kinds import Effect
from labctl.i18n.text import Text


def describe_faults(folder: Path) -> Text | None:
    """Name the faults that can hold something up, and how to heal them."""
    active = [  # only the nodes know whether a fault with a count is used up
        entry
        for entry in Ledger(folder).active()
        if not any(command.get("count") for command in entry.client_commands)
        and (entry.client_commands or entry.what.effect != Effect())
    ]
    if not active:
        return None
    names = tuple(f"{entry.id} ({entry.what})" for entry in active)
    target = active[0].id if len(active) == 1 else "--all"
    return Text("fault.in-force", {"faults": names, "fault": target})


def name_active_faults(error: LabError, folder: Path) -> None:
    """Begin an error's hint with the lab's active faults, if there are any."""
    faults = describe_faults(folder)
    if faults is None:
        return
    if error.hint is None:
        error.hint = faults
    else:
        error.hint = Text("fault.in-force.hint", {"faults": faults, "hint": error.hint})
