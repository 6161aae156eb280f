"""Starts programs one after another, and says why one has not connected."""

import json
import subprocess
from collections.abc import Mapping, Sequence
from itertools import islice
from pathlib import Path

from labctl.base.console.glyphs import one_line
from labctl.base.console.roles import Role
from labctl.base.errors import ASKED_FALSE, CONFLICT, TIMED_OUT, USAGE, LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text
from labctl.base.shipped import python
from labctl.base.system import clock
from labctl.base.system.processes import family
from labctl.base.system.processes.local import start_time
from labctl.base.system.processes.spawn import spawn
from labctl.base.system.program_files import ProgramFile, read_program, write_program
from labctl.base.system.program_log import latest_output
from labctl.base.system.virtual_env import activation_command
from labctl.core.config.starts import may_reconfigure
from labctl.core.events.lab_events import ProgramChanged
from labctl.core.lab.open_lab import OpenLab
from labctl.core.programs.command_line import checked_command, passes_address
from labctl.core.programs.ending import end_run
from labctl.core.programs.listing import program_states
from labctl.core.programs.story import Story, narrating

CONNECT_LIMIT_S = 20.0
_KEEPER_LIMIT_S = 60.0
_BYPASS_CHECK_S = 1.0
_LINES_QUOTED = 8
_CHARS_QUOTED = 200
_NO_KAZOO = "No module named 'kazoo'"

Environment = Mapping[str, str]


def run(
    lab: OpenLab, names: Sequence[str], words: Sequence[str], environment: Environment
) -> None:
    """Start a copy of this command under each name."""
    cwd = str(Path.cwd())
    command = checked_command(words, cwd, environment)
    if not lab.topology.connection:
        raise LabError.of("program.no-port", USAGE)
    _refuse_running(lab, names)
    with narrating(lab, names) as story:
        programs = [ProgramFile(name, command, cwd) for name in names]
        start_in_turn(story, programs, environment)


def start(
    lab: OpenLab, programs: Sequence[ProgramFile], environment: Environment
) -> None:
    """Start those of these programs that have ended, as they last ran."""
    states = {status.name: status.state for status in program_states(lab.folder)}
    ended = [it for it in programs if states[it.name] not in ("running", "paused")]
    programs = ended or programs
    names = [program.name for program in programs]
    _refuse_running(lab, names)
    with narrating(lab, names) as story:
        start_in_turn(story, programs, environment)


def start_in_turn(
    story: Story, programs: Sequence[ProgramFile], environment: Environment
) -> None:
    """Start each program once the one before it has connected and come to rest."""
    remaining = list(programs)
    try:
        while remaining:
            started = _start_keeper(story, remaining[0], environment)
            del remaining[0]
            if story.lab.settles:
                _await_connection(story, started)
                story.until_quiet()
                _raise_if_failed(story, started, remaining)
    finally:  # after an error, or Ctrl-C
        if names := tuple(program.name for program in remaining):
            story.lab.console.remark(Text("program.not-started", {"names": names}))
    _warn_of_ensemble_tracker(story)


def _refuse_running(lab: OpenLab, names: Sequence[str]) -> None:
    for status in program_states(lab.folder):
        if status.name in names and status.state in ("running", "paused"):
            hint = f"program.running.{status.state}"
            params = {"name": status.name, "command": join_command(status.command)}
            raise LabError.of("program.running", CONFLICT, hint, **params)


def _start_keeper(
    story: Story, program: ProgramFile, environment: Environment
) -> ProgramFile:
    """Start a program, and wait until its keeper has recorded that."""
    folder, name = story.lab.folder, program.name
    if earlier := read_program(folder, name):
        end_run(earlier)  # its keeper may be finishing, or may have left processes
    before = story.state.starts[name]
    command = python("-m", "labctl.core.programs.keeper", str(folder), name)
    keeper = spawn(command, stdin=subprocess.PIPE, cwd=folder.anchor)
    assert keeper.stdin is not None
    with keeper.stdin:
        program = ProgramFile(
            name,
            program.command,
            program.cwd,
            marker=clock.token(8),
            keeper_pid=keeper.pid,
            keeper_started=start_time(keeper.pid),
        )
        write_program(folder, program)
        keeper.stdin.write(json.dumps(dict(environment)).encode())
    keeper.returncode = 0  # it outlives this command, so nobody waits for it

    def has_started() -> bool:
        return story.state.starts[name] > before

    what = Text("long-wait.program.connect", {"name": name})
    story.until(lambda: has_started() or not program.is_kept, _KEEPER_LIMIT_S, what)
    if not has_started():
        story.monitor.narrate_available()  # it may have come and gone
    if not has_started():
        raise LabError.of("program.unkept", ASKED_FALSE, name=name, folder=folder)
    return program


def _await_connection(story: Story, program: ProgramFile) -> None:
    """Narrate until a program has a session or has ended; LabError if it does not."""
    name, lab = program.name, story.lab
    server_ports = {node.client for node in lab.topology.nodes}
    next_check_s = clock.monotonic() + _BYPASS_CHECK_S
    bypassed: set[int] = set()

    def has_arrived() -> bool:
        return name in story.state.connected or story.state.has_ended(name)

    def is_decided() -> bool:
        nonlocal next_check_s
        if clock.monotonic() >= next_check_s:
            next_check_s = clock.monotonic() + _BYPASS_CHECK_S
            bypassed.update(server_ports & family.remote_ports(program.marker))
        return has_arrived() or bool(bypassed)

    what = Text("long-wait.program.connect", {"name": name})
    story.until(is_decided, CONNECT_LIMIT_S, what)
    if has_arrived():
        return
    _quote_output(lab, name)
    params = {"name": name, "limit": int(CONNECT_LIMIT_S)}
    if bypassed:
        hint = "program.unconnected.hint"
        raise LabError.of("program.bypass", USAGE, hint, **params, port=min(bypassed))
    has_quorum = story.monitor.cluster.verdict().quorum
    hint = "program.unconnected.hint" if has_quorum else "program.unconnected.quorum"
    raise LabError.of("program.unconnected", TIMED_OUT, hint, **params)


def _raise_if_failed(
    story: Story, program: ProgramFile, remaining: Sequence[ProgramFile]
) -> None:
    """A program may do its work and exit, but not fail, or leave without a session."""
    name = program.name
    end: ProgramChanged = story.state.latest[name]
    has_connected = name in story.state.connected
    if not end.is_end or (end.state == "exited" and not end.code and has_connected):
        return
    _quote_output(story.lab, name)
    copies = [it.name for it in remaining if it.command == program.command]
    pending = ",".join([name, *copies])
    command = join_command(program.command)
    params = {
        "name": name,
        "code": end.code,
        "why": one_line(end.last_error),
        "folder": program.cwd,
        "command": f"labctl run {pending}{story.lab.suffix} -- {command}",
    }
    key, hint = f"program.ended.{end.state}", "program.ended.hint"
    if story.lab.console.shows(Role.NEXT_STEP):  # a test's lab will be gone by then
        hint = "program.ended.hint.run"
    if end.state == "exited" and not has_connected:
        key = "program.ended.unconnected"
        if not passes_address(program.command):
            hint = "program.ended.unconnected.hint"
    if end.state == "failed":
        hint = "program.ended.failed.hint"
    elif _NO_KAZOO in end.last_error:
        params["activate"] = activation_command()
        hint = "program.no-kazoo.activate" if params["activate"] else "program.no-kazoo"
    elif not story.monitor.cluster.verdict().quorum:
        hint = "program.ended.quorum"
    message = Text(key, params)
    if end.last_error:
        message = Text("program.ended.because", {"what": message, **params})
    raise LabError(message, Text(hint, params), ASKED_FALSE)


def _quote_output(lab: OpenLab, name: str) -> None:
    console = lab.console
    lines = list(islice(latest_output(lab.folder, name), _LINES_QUOTED))
    console.gap()
    key = "program.output" if lines else "program.output.none"
    console.explain_error(Text(key, {"name": name}))
    for line in reversed(lines):
        console.explain_error(f"│ {line.text[:_CHARS_QUOTED].expandtabs(4)}")


def _warn_of_ensemble_tracker(story: Story) -> None:
    """Curator reads the servers' own addresses, and then no longer uses its relays."""
    lab = story.lab
    if may_reconfigure(lab.topology, lab.folder):
        for name in story.state.config_readers.intersection(story.names):
            story.remarks.append(Text("program.curator", {"name": name}))
