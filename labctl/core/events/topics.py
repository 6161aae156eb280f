"""The event topics that `labctl watch` and the live page filter by."""

from collections.abc import Mapping

from labctl.core.events import lab_events
from node.events import (
    client_events,
    events,
    fault_events,
    login_events,
    service_events,
)

TOPICS: Mapping[str, set[type]] = {
    "vote": {
        events.ElectionStarted,
        events.NotificationSent,
        events.NotificationReceived,
        events.VoteChanged,
        events.RoundJoined,
        events.QuorumAgreed,
        events.ElectionDecided,
        events.NotificationTimedOut,
        events.PeerConnected,
        events.PeerLost,
        events.PeerUnreachable,
        events.PeerRefused,
        events.ConnectionYielded,
    },
    "sync": {
        events.SyncPlanned,
        events.SyncReceived,
        events.LearnerSynced,
        events.PacketSent,
        events.PacketReceived,
    },
    "txn": {
        events.TxnsProposed,
        events.TxnsLogged,
        events.TxnsCommitted,
        service_events.ReplicationCodeStep,
        events.SnapshotTaken,
        events.OldFilesRemoved,
        events.SlowSync,
        events.TreeDiffers,
    },
    "session": {
        events.SessionOpened,
        events.SessionRefused,
        events.SessionExpired,
        events.SessionClosed,
        events.ClientLost,
        service_events.QuotaExceeded,
        service_events.RequestsThrottled,
        service_events.DescriptorsExhausted,
        login_events.Audited,
        login_events.ClientLoggedIn,
        login_events.ClientLoginRefused,
        service_events.SessionKept,
        service_events.SessionUpgraded,
        client_events.ClientDid,
        client_events.ClientUnrecorded,
        client_events.ClientWrote,
        client_events.WatchRequested,
        client_events.WatchRestored,
        client_events.WatchRemoved,
        client_events.WatchFired,
        *lab_events.PROGRAM_EVENTS,
    },
    "fault": {
        fault_events.LinkFaultSet,
        fault_events.LinkFaultCleared,
        fault_events.MessageLost,
        fault_events.NodeFaultSet,
        fault_events.NodeFaultCleared,
        fault_events.PowerLost,
        fault_events.SteppingChanged,
        fault_events.MessageDelivered,
        fault_events.ClientFaultSet,
        fault_events.ClientFaultCleared,
        fault_events.SessionRevoked,
        fault_events.ClientDisconnected,
        fault_events.ClientIsolated,
        fault_events.MessageDelayed,
        fault_events.RequestLost,
        fault_events.ReplyLost,
        *(set(lab_events.LAB_EVENTS.values()) - {client_events.ClientDid}),
    },
    "life": {events.NodeStarted, events.NodeStopped, events.Recovered},
}
PHASE_TOPIC = "phase"  # everything else: phases, epochs, leaders gained and lost


def topic_of(event: object) -> str:
    """Return the topic that this event belongs to."""
    kind = type(event)
    return next((name for name, kinds in TOPICS.items() if kind in kinds), PHASE_TOPIC)
