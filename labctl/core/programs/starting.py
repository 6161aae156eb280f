"""Starts programs one after another, and says why one has not connected."""

import json
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from itertools import islice
from pathlib import Path

from labctl.base.console.glyphs import one_line
from labctl.base.errors import (
    ASKED_FALSE,
    CONFLICT,
    TIMED_OUT,
    USAGE,
    LabError,
    ProgramFailed,
)
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.processes.local import start_time
from labctl.base.system.virtual_env import activation_command
from labctl.core.config.capabilities import Containers, has
from labctl.core.events.lab_events import ProgramChanged
from labctl.core.files.program_files import ProgramFile, read_program, write_program
from labctl.core.files.program_log import latest_output
from labctl.core.lab.open_lab import OpenLab
from labctl.core.programs.command_line import checked_command, passes_address
from labctl.core.programs.crash_summary import may_lack_address
from labctl.core.programs.dialing import Dialing, refusal_error
from labctl.core.programs.ending import kill_programs
from labctl.core.programs.keeper_start import expect_many_keepers, start_keeper
from labctl.core.programs.listing import program_states
from labctl.core.programs.story import Story, narrating
from labctl.core.runtimes.base import UP

CONNECT_LIMIT_S = 20.0
_BUILD_S = 100.0  # on top of that, while it computes
_KEEPER_LIMIT_S = 60.0
_LINES_QUOTED = 8
_CHARS_QUOTED = 200
_MEMBERS_PATH = "/zookeeper/config"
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
        # A test goes on to wait for the lines that it needs.
        story.awaits_answers = not lab.is_run_by_code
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
    """Start each program once the one before it has connected and taken its place."""
    if len(programs) > 1:
        expect_many_keepers()
    remaining = list(programs)
    recent: list[ProgramFile] = []  # one may fail just as the next starts
    try:
        while remaining:
            started = _start_keeper(story, remaining[0], environment)
            del remaining[0]
            if story.lab.settles:
                _await_connection(story, started)
                # A copy takes as long to connect as this one, so it cannot overtake.
                is_other_next = remaining and remaining[0].command != started.command
                if is_other_next or (story.awaits_answers and not remaining):
                    story.until_quiet()
                else:
                    story.await_head_start(started.name)
                for program in (*recent, started):
                    _raise_if_failed(story, program, remaining)
                recent = [] if story.state.has_ended(started.name) else [started]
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
        kill_programs(folder, [earlier])  # its keeper may be finishing
    before = story.state.starts[name]
    keeper = start_keeper(folder, name)
    with keeper.stdin, keeper.stdout:
        port = keeper.stdout.readline().strip()
        if not port.isdigit():
            raise LabError.of("program.unkept", ASKED_FALSE, name=name, folder=folder)
        program = program._replace(
            keeper_pid=keeper.pid,
            keeper_started=start_time(keeper.pid),
            keeper_port=int(port),
            token=clock.token(16),
        )
        write_program(folder, program)
        keeper.stdin.write(json.dumps(dict(environment)).encode())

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

    def has_arrived() -> bool:
        return name in story.state.connected or story.state.has_ended(name)

    what = Text("long-wait.program.connect", {"name": name})
    began_s = clock.monotonic()
    with closing(Dialing(lab, program)) as dialing:

        def is_decided() -> bool:
            return has_arrived() or dialing.is_explained()

        if not story.until(is_decided, CONNECT_LIMIT_S, what):
            story.until(lambda: is_decided() or not dialing.is_working, _BUILD_S, what)
    if has_arrived():
        return
    if dialing.awaits_input and not dialing.wrong_port:
        story.remarks.append(Text("program.awaits-input", {"name": name}))
        return
    _quote_output(lab, name)
    if error := refusal_error(lab, program, dialing.wrong_port):
        raise error
    params = {"name": name, "limit": int(clock.monotonic() - began_s)}
    if story.monitor.cluster.verdict().quorum:
        hint = "program.unconnected.hint"
        if lab.is_run_by_code:
            hint = "program.unconnected.test"
        raise ProgramFailed.of("program.unconnected", TIMED_OUT, hint, **params)
    hint = "program.unconnected.quorum"
    raise LabError.of("program.unconnected", TIMED_OUT, hint, **params)


def _raise_if_failed(
    story: Story, program: ProgramFile, remaining: Sequence[ProgramFile]
) -> None:
    """A program may exit with 0; one that does so without a session gets a warning."""
    name = program.name
    end: ProgramChanged = story.state.latest[name]
    has_connected = name in story.state.connected
    is_success = end.state == "exited" and not end.code
    if (
        end.is_end
        and not has_connected
        and (error := refusal_error(story.lab, program))
    ):
        _quote_output(story.lab, name)
        raise error
    if is_success and not has_connected:
        story.remarks.append(Text("program.sessionless", {"name": name}))
    if is_success or not end.is_end:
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
    if not story.lab.is_run_by_code:  # a test's lab will be gone by then
        hint = "program.ended.hint.run"
    if end.state == "exited" and not has_connected:
        key = "program.ended.unconnected"
        if not passes_address(program.command) and may_lack_address(end.last_error):
            hint = "program.ended.unconnected.hint"
    error_type = LabError
    if end.state == "failed":
        hint = "program.ended.failed.hint"
    elif _NO_KAZOO in end.last_error:
        params["activate"] = activation_command()
        hint = "program.no-kazoo.activate" if params["activate"] else "program.no-kazoo"
    elif not story.monitor.cluster.verdict().quorum:
        hint = "program.ended.quorum"
    else:
        error_type = ProgramFailed
    message = Text(key, params)
    if end.last_error:
        message = Text("program.ended.because", {"what": message, **params})
    raise error_type(message, Text(hint, params), ASKED_FALSE)


def _quote_output(lab: OpenLab, name: str) -> None:
    console = lab.console
    lines = list(islice(latest_output(lab.folder, name), _LINES_QUOTED))
    console.gap()
    key = "program.output" if lines else "program.output.none"
    console.explain_error(Text(key, {"name": name}))
    for line in reversed(lines):
        console.explain_error(f"│ {line.text[:_CHARS_QUOTED].expandtabs(4)}")


def _warn_of_ensemble_tracker(story: Story) -> None:
    """Curator adopts the servers' own addresses, which containers keep private."""
    lab = story.lab
    readers = story.state.config_readers.intersection(story.names)
    if readers and has(lab.topology.runtime, Containers) and _lists_client_ports(lab):
        story.remarks += [
            Text("program.curator", {"name": it}) for it in sorted(readers)
        ]


def _lists_client_ports(lab: OpenLab) -> bool:
    for sid in lab.nodes(UP):
        with suppress(LabError, KeyError):
            znodes = lab.admin.send(sid, "glance", {"path": _MEMBERS_PATH})["znodes"]
            return ";" in znodes[_MEMBERS_PATH]["data"]
    return False
