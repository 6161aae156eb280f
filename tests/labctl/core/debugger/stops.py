"""Finds the debugger's stops in a command's output."""

from tests.labctl.core.forecasts.sentences import find


def stops(output):
    """Return the server and the function of each stop."""
    return [stop for stop, _ in stops_with_output(output)]


def stops_with_output(output):
    """Return each stop with what is printed from there to the next one."""
    found = []
    for line in output.splitlines(keepends=True):
        if said := find("break.stopped", line) or find("break.stopped.starting", line):
            found.append([said.group("sid", "function"), ""])
        elif found:
            found[-1][1] += line
    return found
