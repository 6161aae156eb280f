"""The sessions of a lab's recording, for checks and obstacles."""

from collections.abc import Iterable

from labctl.classroom.scoring.states import NO_LAB, state_after
from labctl.core.events.sessions import Sessions
from node.events.events import Record


def sessions_after(lab_records: Iterable[Record]) -> Sessions:
    """Return the sessions after these records, which begin with their lab."""
    sessions, cluster = Sessions(), NO_LAB
    for record in lab_records:
        cluster = state_after(cluster, record)
        sessions.update(record, cluster)
    return sessions
