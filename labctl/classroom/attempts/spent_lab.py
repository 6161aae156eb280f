"""Recognizes a finished exercise's lab, which may be replaced without a question."""

from collections.abc import Sequence
from contextlib import suppress

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.classroom.attempts import attempt, evidence, storage
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.step_status import StepStatus
from labctl.classroom.exercises.exercise import split_commands
from labctl.classroom.journal import CommandGiven, StepBegan, events_of
from labctl.classroom.scoring.outside_work import outside_records
from labctl.core.events.lab_events import RecipeDone, VerbGiven
from labctl.core.execution.recorded import essence, invocation_of, shell_invocation
from labctl.core.lab.open_lab import open_lab
from labctl.core.lab.runs import current_recording, load
from labctl.core.operations.config_problems import unread_edits
from node.events.client_events import ClientDid
from node.events.events import Record, SessionOpened


def is_spent(name: str, console: Console) -> bool:
    """Return whether a lab holds the work of a finished exercise, and nothing else."""
    with suppress(LabError):
        lab = open_lab(name, console)
        records = current_recording(lab).records
        if _has_other_clients(records) or any(unread_edits(lab, lab.topology.sids)):
            return False
        actions = _actions(records)
        for earlier in storage.stored_attempts().values():
            if earlier.lab == name and attempt.is_complete(earlier):
                path = earlier.folder / evidence.EVIDENCE_FILE
                if path.exists() and actions <= _actions(load(path).records):
                    return _kept_to_the_commands(earlier, console)
    return False


def _actions(records: Sequence[Record]) -> set[str]:
    return {it.id for it in records if isinstance(it.event, VerbGiven | ClientDid)}


def _has_other_clients(records: Sequence[Record]) -> bool:
    """Return whether sessions were opened that labctl's requests do not account for."""
    if events_of(RecipeDone, records):  # its clients are not recorded
        return False
    if outside_records(records, records):
        return True
    own = [request.session for request in events_of(ClientDid, records)]
    opened = {event.session for event in events_of(SessionOpened, records)}
    return len(opened - set(own)) > own.count(0)  # 0: a request without a reply


def _kept_to_the_commands(earlier: Attempt, console: Console) -> bool:
    """Return whether each command was listed, or was the student's way to a goal."""
    variables = StepStatus(earlier, console).marks.variables
    steps = {step.id: step for step in earlier.exercise.steps}
    step = earlier.exercise.steps[0]
    for record in earlier.journal:
        match record.event:
            case StepBegan(step=step_id):
                step = steps[step_id]
            case CommandGiven(words=words) if not (step.is_goal or step.solve):
                lines = split_commands(step.do, variables)
                listed = [essence(shell_invocation(line)) for line in lines]
                given = invocation_of(words)
                is_request = given.command and given.command.topic == "clients"
                if is_request and essence(given) not in listed:
                    return False
    return True
