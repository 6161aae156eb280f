"""Name the active faults when a command times out."""

from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.core.config.fault_ledger import Ledger
from labctl.core.events.fault_kinds import Effect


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
