"""Says what really happened in a mutant's run, by comparing it with the reference run.

This reads only the commands, the clients' replies and the servers' events. It uses
neither the patterns of a check nor the scenario, since those are what is on trial.
"""

from collections.abc import Sequence

from labctl.classroom.journal import StepBegan, events_of
from labctl.classroom.lint.careless.runs import Reference, Run
from labctl.core.events.lab_events import LAB_EVENTS, NodeEnded
from node.events.client_events import ClientDid
from node.events.events import LeaderEstablished, Record, SyncPlanned


def step_records(run: Run, steps: set[str]) -> list[Record]:
    """Return what was recorded during these steps."""
    records = []
    step = ""
    for record in run.records:
        if isinstance(record.event, StepBegan):
            step = record.event.step
        elif step in steps:
            records.append(record)
    return records


def failed_request(cited: Sequence[Record], run: Run, step: str) -> ClientDid | None:
    """Return a request that succeeded in the reference run, but not in this one."""
    requests = events_of(ClientDid, step_records(run, {step}))
    replies = {_reply(request) for request in requests}
    for request in events_of(ClientDid, cited):
        if request.outcome.is_ok and _reply(request) not in replies:
            return request
    return None


def came_too_early(
    event: Record, cause: Record, reference: Reference, run: Run
) -> bool:
    """Return whether the command of `event` ran only before that of `cause`.

    Both are events of the reference run, in which the order was the opposite.
    """
    if type(event.event).__name__ not in LAB_EVENTS:
        return False  # a server's event may have had another cause this time
    own, other = reference.command_of(event), reference.command_of(cause)
    origins = [line.origin for line in run.lines]
    if other >= own or own not in origins or other not in origins:
        return False
    lines = reference.run.lines
    afterwards = run.lines[origins.index(other) :]
    return not any(
        line.step == lines[own].step and line.text == lines[own].text
        for line in afterwards
    )


def has_same_outcome(run: Run, reference: Reference) -> bool:
    """Return whether the servers did what they did in the reference run."""
    steps = {line.step for line in run.lines}
    expected = step_records(reference.run, steps)
    actual = step_records(run, steps)
    replies = {_reply(request) for request in events_of(ClientDid, actual)}
    return _story(actual) == _story(expected) and all(
        _reply(request) in replies for request in events_of(ClientDid, expected)
    )


def _story(records: Sequence[Record]) -> object:
    leaders = [r.node for r in records if isinstance(r.event, LeaderEstablished)]
    syncs = sorted((sync.sid, sync.mode) for sync in events_of(SyncPlanned, records))
    deaths = sorted(death.sid for death in events_of(NodeEnded, records))
    return leaders, syncs, deaths


def _reply(request: ClientDid) -> tuple[str, str, str, str]:
    value = "" if request.watch else request.value  # the watch is what matters
    return request.op, request.path, value, request.outcome.name
