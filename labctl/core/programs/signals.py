"""Kill, stop, restart, pause and resume programs."""

from collections.abc import Sequence
from functools import partial

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.processes import family
from labctl.base.system.program_files import ProgramFile, write_program
from labctl.core.events.lab_events import ProgramChanged
from labctl.core.lab.open_lab import OpenLab
from labctl.core.programs.listing import program_states
from labctl.core.programs.starting import Environment, start_in_turn
from labctl.core.programs.story import Story, narrating

STOP_LIMIT_S = 10.0  # then SIGTERM becomes SIGKILL

Programs = Sequence[ProgramFile]


def kill(lab: OpenLab, programs: Programs) -> None:
    """Kill programs with all their processes; their sessions stay until they expire."""
    with narrating(lab, _require(lab, programs, "running", "paused")) as story:
        _kill(story, programs)
        lab.unlock()
        _await_exit(story, programs)


def stop(lab: OpenLab, programs: Programs) -> None:
    """Ask programs to exit, and kill those that do not."""
    with narrating(lab, _require(lab, programs, "running", "paused")) as story:
        _stop(story, programs)


def restart(lab: OpenLab, programs: Programs, environment: Environment) -> None:
    """Stop programs, and start them again once their old sessions have ended."""
    with narrating(lab, [program.name for program in programs]) as story:
        _stop(story, [program for program in programs if program.is_kept])
        if lab.settles:
            story.await_expiries()
        start_in_turn(story, programs, environment)


def pause(lab: OpenLab, programs: Programs, for_ms: int) -> None:
    """Suspend programs; after `for_ms`, if given, their keepers resume them."""
    with narrating(lab, _require(lab, programs, "running")) as story:
        for program in programs:
            event = ProgramChanged(program.name, "paused")
            lab.record_action(event, partial(_suspend, program))
            story.fault_ends_ms = clock.now_ms() + for_ms if for_ms else 0.0
            timed = program._replace(resume_at_ms=story.fault_ends_ms)
            write_program(lab.folder, timed)


def resume(lab: OpenLab, programs: Programs) -> None:
    """Resume paused programs."""
    with narrating(lab, _require(lab, programs, "paused")):
        for program in programs:
            write_program(lab.folder, program._replace(resume_at_ms=0.0))
            lab.record_event(ProgramChanged(program.name, "resumed"))
            family.resume(program.marker)


def _suspend(program: ProgramFile) -> None:
    family.pause(program.marker)


def _require(lab: OpenLab, programs: Programs, *states: str) -> list[str]:
    """Return the programs' names; LabError if one is in none of these states."""
    names = [program.name for program in programs]
    for status in program_states(lab.folder):
        if status.name in names and status.state not in states:
            state = status.state if status.state in ("running", "paused") else "ended"
            key = f"program.state.{state}"
            raise LabError.of(key, NO_MATCH, name=status.name)
    return names


def _kill(story: Story, programs: Programs) -> None:
    for program in programs:  # first, so that none of them outlives another
        _suspend(program)
    try:
        for program in programs:
            write_program(story.lab.folder, program._replace(is_killed=True))
            story.lab.record_event(ProgramChanged(program.name, "killed"))
    finally:  # also on a full disk
        for program in programs:
            family.kill(program.marker)


def _stop(story: Story, programs: Programs) -> None:
    for program in programs:
        write_program(story.lab.folder, program._replace(resume_at_ms=0.0))
        story.lab.record_event(ProgramChanged(program.name, "stopping"))
        family.terminate(program.marker)
    if not _await_exit(story, programs):
        slow = [program for program in programs if program.is_kept]
        params = {"names": tuple(it.name for it in slow), "limit": int(STOP_LIMIT_S)}
        story.remarks.append(Text("program.stop.slow", params))
        _kill(story, slow)
        _await_exit(story, slow)


def _await_exit(story: Story, programs: Programs) -> bool:
    """Narrate until the keepers have taken in the last output, and have exited."""
    what = Text("long-wait.program.exit", {"names": tuple(story.names)})
    return story.until(
        lambda: not any(it.is_kept for it in programs), STOP_LIMIT_S, what
    )
