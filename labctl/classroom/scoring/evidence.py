"""Selects the records that may be cited as evidence for a check."""

from collections.abc import Sequence, Set

from labctl.classroom.journal import is_journal_record
from labctl.core.events.cluster_state import NodeState
from labctl.core.events.lab_events import LabOpened, NodeEnded, NodePaused, VerbGiven
from node.events.events import ElectionStarted, LeaderEstablished, Record, UpToDate

_STATE_CHANGES = ElectionStarted | LeaderEstablished | UpToDate | NodeEnded


def teardown_ids(records: Sequence[Record]) -> set[str]:
    """Return the ids of the events that `labctl down` caused."""
    ids = set()
    is_teardown = False
    for record in records:
        event = record.event
        if isinstance(event, LabOpened):
            is_teardown = False
        elif isinstance(event, VerbGiven):
            is_teardown = event.verb == "down"
        elif is_teardown and not is_journal_record(record):
            ids.add(record.id)
    return ids


def repeated_after_up(records: Sequence[Record], cited: Set[str]) -> list[Record]:
    """Return the later events of the kinds cited, if `up` caused all that is cited.

    Servers elect and sync at the start too, so a loose pattern may match only that.
    """
    kinds: set[type] = set()
    later = []
    is_starting = False
    for record in records:
        if isinstance(record.event, VerbGiven):
            is_starting = record.event.verb == "up"
        if record.id in cited:
            if not is_starting:
                return []
            kinds.add(type(record.event))
        elif not is_starting and type(record.event) in kinds:
            later.append(record)
    return later


def split_by_lab(records: Sequence[Record]) -> list[list[Record]]:
    """Split the records wherever a new lab begins."""
    labs: list[list[Record]] = [[]]
    for record in records:
        if isinstance(record.event, LabOpened) and labs[-1]:
            labs.append([])
        labs[-1].append(record)
    return labs


def last_change(records: Sequence[Record], node: NodeState | None) -> tuple[str, ...]:
    """Return the event that put a server in its state; without one, any server."""
    for record in reversed(records):
        event = record.event
        sid = event.sid if isinstance(event, NodeEnded | NodePaused) else record.node
        if node is not None and sid != node.sid:
            continue
        is_its_pause = node and node.paused and isinstance(event, NodePaused)
        if is_its_pause or isinstance(event, _STATE_CHANGES):
            return (record.id,)
    return ()
