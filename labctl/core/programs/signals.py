"""Kill, stop, restart, pause and resume programs, and type to them."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress

from labctl.base.errors import ENVIRONMENT, NO_MATCH, USAGE, LabError, ProgramFailed
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.faults.client_faults import apply_to_sessions
from labctl.core.files.program_files import ProgramFile
from labctl.core.lab.open_lab import OpenLab
from labctl.core.programs.ending import kill_programs
from labctl.core.programs.listing import program_states
from labctl.core.programs.requests import ask
from labctl.core.programs.starting import Environment, start_in_turn
from labctl.core.programs.story import Story, narrating

STOP_LIMIT_S = 10.0  # then SIGTERM becomes SIGKILL
TYPED_CHARS_MAX = 65_536

Programs = Sequence[ProgramFile]


def kill(lab: OpenLab, programs: Programs) -> None:
    """Kill programs with all their processes; their sessions stay until they expire."""
    with _ending(lab, programs) as (_, running):
        _kill(lab, running)


def stop(lab: OpenLab, programs: Programs) -> None:
    """Ask programs to exit, and kill those that do not."""
    with _ending(lab, programs) as (story, running):
        _stop(story, running)


def restart(lab: OpenLab, programs: Programs, environment: Environment) -> None:
    """Stop programs, end their sessions, and start them again."""
    with narrating(lab, [program.name for program in programs]) as story:
        _stop(story, programs)
        if lab.settles:
            _expire_old_sessions(story)
            story.await_expiries()
        start_in_turn(story, programs, environment)


def pause(lab: OpenLab, programs: Programs, for_ms: int) -> None:
    """Suspend programs; after `for_ms`, if given, their keepers resume them."""
    with narrating(lab, _require(lab, programs, "running")) as story:
        for program in programs:
            ask(program, "pause", for_ms=for_ms)
            story.fault_ends_ms = clock.now_ms() + for_ms if for_ms else 0.0


def resume(lab: OpenLab, programs: Programs) -> None:
    """Resume paused programs."""
    with narrating(lab, _require(lab, programs, "paused")):
        for program in programs:
            ask(program, "resume")


def send(lab: OpenLab, programs: Programs, text: str) -> None:
    """Type a line to the standard input of programs."""
    if len(text) > TYPED_CHARS_MAX:
        raise LabError.of("program.input.long", USAGE, most=TYPED_CHARS_MAX)
    names = _require(lab, programs, "running", "paused")
    with narrating(lab, names) if lab.settles else nullcontext() as story:
        for program in programs:
            ask(program, "send", text=text)
        lab.unlock()
        if story:
            story.until_quiet()  # it may exit, which has consequences too


@contextmanager
def _ending(lab: OpenLab, programs: Programs) -> Iterator[tuple[Story, Programs]]:
    """Narrate the end of those programs that still run; LabError if none does."""
    states = {status.name: status.state for status in program_states(lab.folder)}
    running = [it for it in programs if states[it.name] in ("running", "paused")]
    names = _require(lab, running or programs, "running", "paused")
    with narrating(lab, names) as story:
        ended = (it.name for it in programs if it.name not in names)
        story.remarks += [Text("program.had-ended", {"name": it}) for it in ended]
        yield story, running


def _require(lab: OpenLab, programs: Programs, *states: str) -> list[str]:
    """Return the programs' names; LabError if one is in none of these states."""
    names = [program.name for program in programs]
    for status in program_states(lab.folder):
        if status.name in names and status.state not in states:
            state = status.state if status.state in ("running", "paused") else "ended"
            error_type = ProgramFailed if state == "ended" else LabError
            raise error_type.of(f"program.state.{state}", NO_MATCH, name=status.name)
    return names


def _kill(lab: OpenLab, programs: Programs) -> None:
    with lab.recorder.pending():  # the keepers record it when it is over
        survivors = kill_programs(lab.folder, programs)
    if survivors:
        pids = " ".join(map(str, survivors))
        raise LabError.of("program.survives", ENVIRONMENT, pids=pids)


def _expire_old_sessions(story: Story) -> None:
    """Spare the user their timeout, if the leader can end them."""
    story.monitor.narrate_available()
    sessions = [session.id for session in story.state.expiring(story.names)]
    leader = story.monitor.cluster.verdict().leader
    if leader is not None and leader not in story.lab.topology.java:
        with suppress(LabError):  # it has just failed; its successor will time them out
            apply_to_sessions(story.lab, leader, "expire", sessions)


def _stop(story: Story, programs: Programs) -> None:
    for program in programs:
        with suppress(LabError):  # it has ended, or will have to be killed
            ask(program, "stop")

    def remaining() -> Programs:
        return [program for program in programs if program.is_kept]

    what = Text("long-wait.program.exit", {"names": tuple(story.names)})
    story.until(lambda: not remaining(), STOP_LIMIT_S, what)
    if slow := remaining():
        params = {"names": tuple(it.name for it in slow), "limit": int(STOP_LIMIT_S)}
        story.remarks.append(Text("program.stop.slow", params))
        _kill(story.lab, slow)
