"""`ex retry`: reset the lab to the start of the step. Predictions stay locked."""

from collections.abc import Iterable, Iterator, Sequence

from labctl.base.console.console import Console
from labctl.base.console.roles import Role
from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text
from labctl.classroom.attempts import evidence, journaling
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.earned import reporting_loss
from labctl.classroom.attempts.ownership import Perform
from labctl.classroom.attempts.step_status import current_status
from labctl.classroom.exercises.exercise import split_commands
from labctl.classroom.journal import StepRetried
from labctl.classroom.scoring.outside_work import outside_records
from labctl.core.events.lab_events import LabOpened
from labctl.core.execution.recorded import shell_invocation
from labctl.core.lab.open_lab import open_lab
from node.events.events import NodeStarted, Record

_DEFAULT_BASE_PORT = 2181  # of a lab without --base-port


def rebuild_step(perform: Perform, console: Console, *, sure: bool) -> None:
    """Remove the lab, and repeat the earlier steps in a new one."""
    status = current_status(console)
    active, step, records = status.attempt, status.step, status.records
    if status.is_finished:
        raise LabError.of("ex.retry.done", CONFLICT, id=active.name)
    setup = status.exercise.setup_commands(step)
    commands = split_commands(setup, status.marks.variables)
    if commands and {"--config", "--runtime"}.isdisjoint(commands[0]):
        commands[0] += _runtime_and_port_options(active, records, console)
    if active.lab_is_up and step.needs_lab:
        warning = Text("ex.retry.sure", {"name": active.lab})
        if not sure and not console.confirm(warning):
            raise LabError(warning, Text("ex.retry.hint"), CONFLICT)
        commands.insert(0, ["labctl", "down", "--yes"])
    evidence.keep(active, records)
    with reporting_loss(active, console):
        journaling.note(active, StepRetried(step.id, ready=False, seal=""))
        for command in commands:
            if console.shows(Role.BACKGROUND):
                console.note(Text("ex.retry.runs", {"command": join_command(command)}))
            perform(command[1:], lab=active.lab)
        journaling.note(active, StepRetried(step.id, ready=True, seal=""))
    names = tuple(dict.fromkeys(_client_names(commands)))
    if names and outside_records(records, records):
        console.warning(Text("ex.retry.stand-ins", {"names": names, "name": names[-1]}))


def _client_names(commands: Iterable[Sequence[str]]) -> Iterator[str]:
    for invocation in map(shell_invocation, commands):
        if invocation.name == "do" and invocation.values.get("client"):
            yield invocation.values["client"]


def _runtime_and_port_options(
    active: Attempt, records: list[Record], console: Console
) -> list[str]:
    """Return the options that reuse the last lab's runtime and ports."""
    runtime = "auto"
    port = _DEFAULT_BASE_PORT
    for record in records:
        if isinstance(record.event, LabOpened):
            runtime = record.event.runtime
        elif isinstance(record.event, NodeStarted) and record.node == 1:
            port = record.event.client_port
    if active.lab_is_up:  # in a container a server does not know its port outside
        port = open_lab(active.lab, console).topology.nodes[0].client
    ports = [] if port == _DEFAULT_BASE_PORT else ["--base-port", str(port)]
    return ["--runtime", runtime, *ports]
