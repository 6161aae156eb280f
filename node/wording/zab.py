"""Log lines for Zab: discovery, synchronization and lost connections."""

from collections.abc import Callable, Mapping
from typing import Any

from node.events import events
from node.wording.election import Lines
from node.wording.failures import exception_for
from node.wording.line import UNKNOWN, V3_5, V3_8, V3_9, Line, LogContext, address
from node.zxid import make_zxid, show


def log_phase_changed(context: LogContext, event: events.PhaseChanged) -> Lines:
    """Log that the server takes up its role, or which phase it has reached."""
    if event.phase == "discovery":
        yield from _role_start_lines(context, event.state)
    if not context.before(V3_8):
        text = f"Peer state changed: {event.state.lower()} - {event.phase}"
        yield Line(context.peer, "QuorumPeer", text)


def _role_start_lines(context: LogContext, state: str) -> Lines:
    context.state = state
    context.synced = False
    context.is_first_proposal = state != "LEADING"
    role = {"LEADING": "Leader", "FOLLOWING": "Follower"}.get(state, "")
    if context.before(V3_8):
        java_class = "Leader" if state == "LEADING" else "Learner"
        yield Line(context.peer, java_class, "TCP NoDelay set to: true")
    if context.startup_message:
        yield Line(context.peer, "ZooKeeperServer", context.startup_message)
    if role:  # an observer took part in no election
        unit = "" if context.before(V3_5) else " MS"
        text = f"{state} - LEADER ELECTION TOOK - {context.took_ms}{unit}"
        yield Line(context.peer, role, text)


def log_leader_dialed(context: LogContext, event: events.LeaderDialed) -> Lines:
    """Log a successful connection to the leader's quorum port."""
    context.leader = address(event.host, event.port)
    if context.state == "OBSERVING":
        target = f"new leader sid={event.leader} addr={context.leader}"
        text = f"Observing {context.leader if context.before(V3_8) else target}"
        yield Line(context.peer, "Observer", text)
    if not context.before(V3_8):
        text = f"Successfully connected to leader, using address: {context.leader}"
        thread = f"LeaderConnector-{context.leader}"
        yield Line(thread, "Learner$LeaderConnector", text)


def log_leader_unreachable(
    context: LogContext, event: events.LeaderUnreachable
) -> Lines:
    """Log a failed attempt to connect to the leader."""
    address_text = address(event.host, event.port)
    first = event.tries <= 1 and context.limit_ms
    limit_text = f" remaining init limit={context.limit_ms if first else UNKNOWN},"
    text = f"Unexpected exception, tries={event.tries - 1},"
    text += f"{'' if context.before(V3_5) else limit_text} connecting to {address_text}"
    thread, java_class = f"LeaderConnector-{address_text}", "Learner$LeaderConnector"
    if context.before(V3_8):
        thread, java_class = context.peer, "Learner"
    yield Line(thread, java_class, text, "WARN", exception_for(event.why or "refused"))


def log_learner_joined(context: LogContext, event: events.LearnerJoined) -> Lines:
    """Log which learner has connected."""
    role = "observer" if event.observer else "participant"
    known = context.servers.get(event.sid, f"{UNKNOWN}:{role}")
    if context.before(V3_5):
        known = f"org.apache.zookeeper.server.quorum.QuorumPeer$QuorumServer@{UNKNOWN}"
    text = f"Follower sid: {event.sid} : info : {known}"
    yield Line(_handler_thread_name(event.sid), "LearnerHandler", text)


def log_sync_planned(context: LogContext, event: events.SyncPlanned) -> Lines:
    """Log where the learner's log ends, and how it will be synchronized."""
    thread = _handler_thread_name(event.sid)
    java_class = "LearnerHandler"
    sid = event.sid
    last = show(event.max_committed)
    own = "" if context.before(V3_5) else f" lastProcessedZxid={last}"
    text = (
        f"Synchronizing with {'Follower' if context.before(V3_8) else 'Learner'}"
        f" sid: {sid}"
        f" maxCommittedLog={last} minCommittedLog={show(event.min_committed)}{own}"
        f" peerLastZxid={show(event.learner_last)}"
    )
    yield Line(thread, java_class, text)
    yield Line(thread, java_class, _sync_message(context, event))


def _sync_message(context: LogContext, event: events.SyncPlanned) -> str:
    last = show(event.max_committed)
    target = f"for peer sid: {event.sid}"
    sync_wording = "snapshot sync, snapshot sync was"
    if context.before(V3_8):
        sync_wording = "snapshots, snapshot was"
    if event.mode == "SNAP":
        peer = f"last zxid of peer is {show(event.learner_last)}"
        if context.before(V3_5):
            return f"Sending snapshot {peer} zxid of leader is {last}"
        return (
            f"Sending snapshot {peer}, zxid of leader is {last},"
            f" send zxid of db as {last}, {UNKNOWN} concurrent {sync_wording} {UNKNOWN}"
            " from throttle"
        )
    if context.before(V3_5):
        return f"Sending {event.mode}"
    zxid = show(event.truncate_to) if event.mode == "TRUNC" else last
    return f"Sending {event.mode} zxid={zxid} {target}"


def log_sync_received(context: LogContext, event: events.SyncReceived) -> Lines:
    """Log the sync mode (DIFF, TRUNC or SNAP) that the learner received."""
    if not context.before(V3_8):
        text = f"{context.state.lower()} - synchronization - {event.mode.lower()}"
        yield Line(context.peer, "QuorumPeer", f"Peer state changed: {text}")
    zxid = show(event.zxid)
    match event.mode:
        case "DIFF":
            text = f"Getting a diff from the leader {zxid}"
            level = "INFO"
        case "SNAP":
            zxid_suffix = "" if context.before(V3_5) else f" {zxid}"
            text = f"Getting a snapshot from leader{zxid_suffix}"
            level = "INFO"
        case _:
            text = f"Truncating log to get in sync with the leader {zxid}"
            level = "WARN"
    yield Line(context.peer, "Learner", text, level)


def log_new_leader(context: LogContext, _event: events.NewLeaderReceived) -> Lines:
    """Log that the learner has received NEWLEADER."""
    if context.before(V3_5):
        return
    yield Line(context.peer, "Learner", "Learner received NEWLEADER message")
    if not context.reconfig_enabled:
        text = "Dynamic reconfig is disabled, we don't store the last seen config."
        yield Line(context.peer, "QuorumPeer", text)


def log_epoch_saved(context: LogContext, event: events.EpochSaved) -> Lines:
    """Log that the new epoch has been saved to disk."""
    if context.state != "LEADING" and not context.before(V3_9):
        yield Line(context.peer, "Learner", f"Set the current epoch to {event.epoch}")


def log_up_to_date(context: LogContext, _event: events.UpToDate) -> Lines:
    """Log that the learner has received UPTODATE and may serve clients."""
    context.synced = True
    if not context.before(V3_5):
        yield Line(context.peer, "Learner", "Learner received UPTODATE message")


def log_leader_established(
    context: LogContext, event: events.LeaderEstablished
) -> Lines:
    """Log the leader's quorum of followers, and the epoch's first zxid."""
    members = ", ".join(map(str, event.sids))
    sids = f"[[{members}]]"
    if context.before(V3_8):
        sids = f"[ [{members}] ]"
    if context.before(V3_5):
        sids = f"[ {','.join(map(str, event.sids))} ]"
    text = f"Have quorum of supporters, sids: {sids}; starting up and setting last"
    text += f" processed zxid: {show(make_zxid(event.epoch, 0))}"
    yield Line(context.peer, "Leader", text)


def log_leader_lost(context: LogContext, event: events.LeaderLost) -> Lines:
    """Log that the learner lost its connection to the leader."""
    verb = "observing" if context.state == "OBSERVING" else "following"
    text = f"Exception when {verb} the leader"
    trace = exception_for(event.why)
    yield Line(context.peer, context.role, text, "WARN", trace)
    if context.before(V3_8):
        trace = f"java.lang.Exception: shutdown {context.role}"
        yield Line(context.peer, context.role, "shutdown called", trace=trace)
        return
    text = f"Disconnected from leader (with address: {context.leader})."
    synced = str(context.synced).lower()
    text += f" Was connected for {event.after_ms}ms. Sync state: {synced}"
    yield Line(context.peer, context.role, text)
    yield Line(context.peer, context.role, f"shutdown {context.role}")


def log_learner_lost(context: LogContext, event: events.LearnerLost) -> Lines:
    """Log that the leader lost its connection to a learner."""
    thread, java_class = _handler_thread_name(event.sid), "LearnerHandler"
    text = "Unexpected exception in LearnerHandler: "
    if context.before(V3_8):
        text = "Unexpected exception causing shutdown while sock still open"
    yield Line(thread, java_class, text, "ERROR", exception_for(event.why))
    sid_text = "" if context.before(V3_9) else f"sid:{event.sid} "
    yield Line(
        thread, java_class, f"******* GOODBYE {sid_text}/{UNKNOWN} ********", "WARN"
    )


def log_peer_refused(context: LogContext, event: events.PeerRefused) -> Lines:
    """Log why a connection was closed before it had joined as a server."""
    trace = exception_for(event.why)
    if event.port_of == "election":
        text = f"Exception handling connection, addr: /{event.address},"
        text += " closing server connection"
        yield Line(context.peer, "QuorumCnxManager", text, "ERROR", trace)
        return
    thread = _handler_thread_name(event.sid) if event.sid >= 0 else "LearnerHandler"
    text = "Unexpected exception in LearnerHandler: "
    yield Line(thread, "LearnerHandler", text, "ERROR", trace)


_STEP_DOWN_MESSAGES: Mapping[str, str] = {
    "no-quorum": "Not sufficient followers synced, only synced with sids: {}",
    "no-epoch-quorum": "Timeout while waiting for epoch from quorum",
    "no-epoch-acks": "Timeout while waiting for epoch to be acked by quorum",
    "never-served": "lab.serve was not called within initLimit",
    "restored": "Another tree was restored",
    "outvoted": "Quit leading due to voter changed mind.",
    "no-epoch-left": "There is no newer epoch to propose",
    "no-newleader-quorum": (
        "Waiting for a quorum of followers, only synced with sids: {}"
    ),
    "rollover": (
        "zxid lower 32 bits have rolled over, forcing re-election,"
        " and therefore new epoch start"
    ),
}


def log_leadership_lost(context: LogContext, event: events.LeadershipLost) -> Lines:
    """Log why the leader steps down."""
    members = ", ".join(map(str, event.synced))
    reason = _STEP_DOWN_MESSAGES.get(event.why, event.why).format(f"[ [{members}] ]")
    yield Line(context.peer, "Leader", "Shutting down")
    if context.before(V3_8):
        trace = f"java.lang.Exception: shutdown Leader! reason: {reason}"
        yield Line(context.peer, "Leader", "Shutdown called", trace=trace)
        return
    yield Line(context.peer, "Leader", f"Shutdown called. For the reason {reason}")


def _handler_thread_name(sid: int) -> str:
    """Return a learner handler's thread name, using the sid where Java has a port."""
    return f"LearnerHandler-{sid}"


def log_port_unavailable(context: LogContext, event: events.PortUnavailable) -> Lines:
    """Log a failure to bind the quorum, election or client port."""
    trace = f"java.net.BindException: {event.why}"
    if event.port_of == "client":
        text = (
            f"Error reconfiguring client port to {address(event.address, event.port)}"
        )
        yield Line("main", "NIOServerCnxnFactory", text, "ERROR", trace)
        return
    if event.port_of == "election":
        address_text = address(event.address, event.port)
        text = f"Exception while listening to address {address_text}"
        yield Line(context.peer, "QuorumCnxManager$Listener", text, "ERROR", trace)
        return
    address_text = (
        str(event.port) if context.before(V3_8) else address(event.address, event.port)
    )
    text = f"Couldn't bind to {'port ' if context.before(V3_8) else ''}{address_text}"
    yield Line(context.peer, "Leader", text, "ERROR", trace)
    yield Line(context.peer, "QuorumPeer", "Unexpected exception", "WARN", trace)


def log_config_unwritten(context: LogContext, event: events.ConfigUnwritten) -> Lines:
    """Log that the membership could not be written to a file."""
    trace = f"java.io.IOException: {event.path}: {event.why}"
    text = "Error writing next dynamic config file to disk"
    yield Line(context.peer, "QuorumPeer", text, "ERROR", trace)


FORMATTERS: Mapping[type[Any], Callable[[LogContext, Any], Lines]] = {
    events.PhaseChanged: log_phase_changed,
    events.LeaderDialed: log_leader_dialed,
    events.LeaderUnreachable: log_leader_unreachable,
    events.LearnerJoined: log_learner_joined,
    events.SyncPlanned: log_sync_planned,
    events.SyncReceived: log_sync_received,
    events.NewLeaderReceived: log_new_leader,
    events.EpochSaved: log_epoch_saved,
    events.UpToDate: log_up_to_date,
    events.LeaderEstablished: log_leader_established,
    events.LeaderLost: log_leader_lost,
    events.LearnerLost: log_learner_lost,
    events.PeerRefused: log_peer_refused,
    events.LeadershipLost: log_leadership_lost,
    events.PortUnavailable: log_port_unavailable,
    events.ConfigUnwritten: log_config_unwritten,
}
