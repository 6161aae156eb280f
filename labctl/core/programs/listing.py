"""The state of a lab's programs, as `status` and the commands on them show it."""

from collections.abc import Callable, Sequence
from itertools import islice
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.content import Content
from labctl.base.console.glyphs import one_line
from labctl.base.console.results import ProgramStatus
from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import ProgramChanged, ProgramConnected
from labctl.core.files.program_files import read_programs
from labctl.core.files.program_log import STDOUT, latest_output

_STATE_AFTER = {
    "started": "running",
    "resumed": "running",
    "stopping": "running",
    "overgrown": "killed",
}
_LINE_CHARS_MAX = 200
_LINES_SEARCHED = 10_000  # for the last line, among those of standard error


def program_states(folder: Path) -> list[ProgramStatus]:
    """Return the state of each program of the lab in this folder."""
    programs = read_programs(folder)
    if not programs:
        return []
    from labctl.core.events.recorder import read_events  # it loads all events
    from labctl.core.programs.ending import outlives_keeper

    # Before the events are read: a keeper records the end before it exits.
    running = {
        program.name
        for program in programs
        if program.is_kept or outlives_keeper(folder, program.name)
    }
    changes: dict[str, ProgramChanged] = {}
    connected: dict[str, bool] = {}
    markers = ('"ProgramChanged"', '"ProgramConnected"')
    for record in read_events(folder, *markers):
        event = record.event
        if isinstance(event, ProgramConnected):
            connected[event.client] = True
        elif isinstance(event, ProgramChanged):
            changes[event.client] = event
            if event.state == "started":
                connected[event.client] = False
    states = []
    for program in programs:
        name = program.name
        change = changes.get(name, ProgramChanged(name, "started"))
        state = _STATE_AFTER.get(change.state, change.state)
        if not (change.is_end or name in running):
            state = "killed" if name in changes else "failed"  # as by a reboot
        status = ProgramStatus(
            name=name,
            state=state,
            has_connected=connected.get(name, False),
            exit_code=change.code if state == "exited" else None,
            last_line=_last_line(folder, name),
            command=program.command,
        )
        states.append(status)
    return states


def print_programs(
    console: Console,
    programs: Sequence[ProgramStatus],
    session_of: Callable[[str], Text | None] | None = None,
) -> None:
    """Print a row for each program; with `session_of`, also of its session."""
    rows: list[dict[str, Content]] = [
        {
            "program": program.name,
            "state": _state_text(program),
            **({"session": session_of(program.name) or "-"} if session_of else {}),
            "last-line": _last_line_cell(program),
        }
        for program in programs
    ]
    console.table(rows, shortened="last-line")


def _last_line_cell(program: ProgramStatus) -> str:
    """Leave out a killed program's line, such as LEADER: it no longer holds."""
    is_killed = program.state == "killed" or (program.exit_code or 0) < 0
    if program.last_line is None or is_killed:
        return "-"
    return one_line(program.last_line)


def _state_text(program: ProgramStatus) -> Text:
    if program.state == "running" and not program.has_connected:
        return Text("program.is.unconnected")
    if program.exit_code and program.exit_code < 0:
        return Text("program.is.signal", {"signal": -program.exit_code})
    return Text(f"program.is.{program.state}", {"code": program.exit_code})


def _last_line(folder: Path, name: str) -> str | None:
    for line in islice(latest_output(folder, name), _LINES_SEARCHED):
        if line.stream == STDOUT and line.text.strip():
            return line.text[:_LINE_CHARS_MAX]
    return None
