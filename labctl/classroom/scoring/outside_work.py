"""Finds what a student did in a step with other clients than labctl's, such as zkCli.

A program may run in the background through several steps, so not all that it sends is
work on the present one.
"""

from collections.abc import Iterator, Sequence

from labctl.classroom.exercises.exercise import Step, Variables
from labctl.classroom.exercises.matching import (
    Pattern,
    could_match,
    field_matches,
    patterns_of,
)
from labctl.classroom.scoring.session_states import sessions_after
from node.events.client_events import BY_SERVER, WRITE_OPS, ClientDid
from node.events.events import Record, SessionClosed, SessionOpened


def outside_records(
    records: Sequence[Record], lab_records: Sequence[Record]
) -> list[Record]:
    """Return those of a lab's records that are about an outside client."""
    sessions = {
        record.event.session
        for record in lab_records
        if isinstance(record.event, SessionOpened)
        and record.event.recorded_by == BY_SERVER
    }
    if not sessions:
        return []
    return [it for it in records if getattr(it.event, "session", 0) in sessions]


def work_on(
    step: Step,
    variables: Variables,
    records: Sequence[Record],
    lab_records: Sequence[Record],
) -> Iterator[Record]:
    """Yield the outside records of a step that its checks or captures are about."""
    if outside := outside_records(records, lab_records):
        patterns = patterns_of([step], variables)
        yield from (it for it in outside if any(_concerns(p, it) for p in patterns))


def first_request(
    step: Step,
    variables: Variables,
    records: Sequence[Record],
    lab_records: Sequence[Record],
) -> Record | None:
    """Return the outside request with which the student has begun a step, if any.

    A request that its session made before the step too belongs to a running program.
    Closing a session is a request as well, but letting it expire is not.
    """
    work = list(work_on(step, variables, records, lab_records))
    if not work:
        return None
    earlier = {
        _habit(record.event)
        for record in lab_records
        if isinstance(record.event, ClientDid) and record.at_ms < records[0].at_ms
    }
    for record in work:
        match record.event:
            case ClientDid() as request if _habit(request) not in earlier:
                return record
            case SessionClosed(session=session_id):
                session = sessions_after(lab_records).get(session_id)
                if session.is_over and not session.has_expired:
                    return record
            case _:
                pass
    return None


def _habit(request: ClientDid) -> tuple[int, str, str]:
    return request.session, request.op, request.path


def _concerns(pattern: Pattern, record: Record) -> bool:
    """Return whether a record can match a pattern, or writes to the pattern's path."""
    event = record.event
    is_same_kind = pattern["event"] == type(event).__name__
    if is_same_kind and could_match(pattern, **event._asdict()):
        return True
    is_write = isinstance(event, ClientDid) and event.op in WRITE_OPS
    path = pattern.get("path")
    return is_write and path is not None and field_matches("path", path, event.path)
