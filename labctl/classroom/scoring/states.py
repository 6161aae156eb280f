"""Computes the cluster states of a recording, and remembers them for the next marking.

One recording is marked many times: for each step, and by lint for each wrong answer.
"""

from labctl.core.events.cluster_state import ClusterState, advance, initial_state
from labctl.core.events.lab_events import LabOpened
from node.events.events import Record

NO_LAB = initial_state((), ())
_TRANSITIONS_MAX = 20_000
_ONE_RECORDING_MAX = 500_000

# By the identities of a state and a record, since a state is not hashable. An entry
# holds both objects, so no other object can take their identities.
_transitions: dict[tuple[int, int], tuple[ClusterState, Record, ClusterState]] = {}


def state_after(cluster: ClusterState, record: Record) -> ClusterState:
    """Return the state after a record; each lab starts afresh."""
    event = record.event
    if isinstance(event, LabOpened):
        cluster = NO_LAB
    key = id(cluster), id(record)
    if known := _transitions.get(key):
        return known[-1]
    if isinstance(event, LabOpened):
        after = initial_state(event.voters, event.observers)
    else:
        after = advance(cluster, record)
    # A long recording must not push out its own beginning: it is replayed again.
    is_new_recording = cluster is NO_LAB
    limit = _TRANSITIONS_MAX if is_new_recording else _ONE_RECORDING_MAX
    if len(_transitions) >= limit:
        _transitions.clear()
    _transitions[key] = cluster, record, after
    return after
