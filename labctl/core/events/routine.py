"""The kinds of event that a healthy lab under load consists of."""

from labctl.core.events.lab_events import ProgramPrinted
from node.events.client_events import (
    ClientDid,
    ClientUnrecorded,
    WatchFired,
    WatchRemoved,
    WatchRequested,
    WatchRestored,
)
from node.events.events import TxnsCommitted, TxnsLogged, TxnsProposed
from node.events.service_events import ReplicationCodeStep

WRITE_STEPS = (TxnsProposed, TxnsLogged, TxnsCommitted)
# These change the state of no server.
CLIENT_TRAFFIC = (
    ClientDid,
    WatchRequested,
    WatchRestored,
    WatchRemoved,
    WatchFired,
    ClientUnrecorded,
)
ROUTINE = frozenset(
    (*WRITE_STEPS, *CLIENT_TRAFFIC, ReplicationCodeStep, ProgramPrinted)
)
