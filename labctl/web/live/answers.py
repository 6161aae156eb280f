"""Decides which output a page shows as text; its picture replaces the narration."""

from collections.abc import Sequence

from labctl.core.execution.recorded import invocation_of


def is_narration(args: Sequence[str]) -> bool:
    """Return whether a command's output only tells what the picture shows."""
    invocation = invocation_of(args)
    command, options = invocation.command, invocation.shared
    if command is None or invocation.wants_help or command.topic == "clients":
        return False
    if command.name in ("step", "deliver"):  # they list the messages that wait
        return False
    asks_for_detail = options.verbose or options.detail or options.wording
    return command.changes_lab and not asks_for_detail
