"""Log lines for leader election."""

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from node.events import events
from node.wording.failures import exception_for
from node.wording.line import UNKNOWN, V3_5, V3_8, Line, LogContext, address
from node.zxid import show

Lines = Iterator[Line]
_ELECTION_LOGGER = "FastLeaderElection"


def log_node_started(context: LogContext, event: events.NodeStarted) -> Lines:
    """Log which server is starting."""
    context.limit_ms = event.tick_ms * event.init_limit
    context.reconfig_enabled = event.reconfig_enabled
    if context.my_id < 0:
        gap = "  " if context.before(V3_8) else " "
        text = f"or no quorum defined in config, running{gap}in standalone mode"
        yield Line("main", "QuorumPeerMain", f"Either no config {text}", "WARN")
    else:
        id_suffix = "" if context.before(V3_5) else f", myid={context.my_id}"
        yield Line("main", "QuorumPeerMain", f"Starting quorum peer{id_suffix}")


def log_listener_opened(context: LogContext, event: events.ListenerOpened) -> Lines:
    """Log which port is open."""
    where = address(event.address, event.port)
    match event.port_of:
        case "election":
            yield from _election_port_lines(context, where)
        case "client":
            yield Line("main", "NIOServerCnxnFactory", f"binding to port {where}")
        case "secure client":
            yield Line("main", "NettyServerCnxnFactory", f"binding to port {where}")
        case "observer master" if not context.before(V3_8):
            yield Line(context.peer, "Follower", "Starting ObserverMaster")
        case "admin" if not context.before(V3_5):
            text = f"Started AdminServer on address {event.address}, port {event.port}"
            text += " and command URL /commands"
            yield Line(context.peer, "JettyAdminServer", text)


def _election_port_lines(context: LogContext, where: str) -> Lines:
    listener = "QuorumCnxManager$Listener"
    accepting_message = (
        f"{context.my_id} is accepting connections now, my election bind port: {where}"
    )
    if context.before(V3_5):
        yield Line(where, listener, f"My election bind port: {where}")
        return
    yield Line("main", listener, "Election port bind maximum retries is 3")
    if context.before(V3_8):
        yield Line("QuorumPeerListener", listener, accepting_message)
    else:
        thread = f"ListenerHandler-{where}"
        yield Line(thread, f"{listener}$ListenerHandler", accepting_message)


def log_state_changed(context: LogContext, event: events.StateChanged) -> Lines:
    """Log the server's new state."""
    context.state = event.new
    peer = "QuorumPeer"
    if event.old and not context.before(V3_8):
        yield Line(context.peer, peer, f"Peer state changed: {event.new.lower()}")
    if event.old and event.new == "LOOKING":
        yield Line(context.peer, peer, "PeerState set to LOOKING", "WARN")
    yield Line(context.peer, peer, event.new)


def log_election_started(context: LogContext, event: events.ElectionStarted) -> Lines:
    """Log the initial vote; in Java a server also receives its own vote."""
    gap = "  " if context.before(V3_8) else " "
    text = (
        f"New election. My id ={gap}{context.my_id}, proposed zxid={show(event.zxid)}"
    )
    yield Line(context.peer, _ELECTION_LOGGER, text)
    if event.leader >= 0:
        own = events.NotificationReceived(
            context.my_id,
            "LOOKING",
            event.round,
            event.leader,
            event.zxid,
            event.peer_epoch,
            2,
            0,
            "LOOKING",
        )
        yield from log_notification_received(context, own)


def log_notification_received(
    context: LogContext, event: events.NotificationReceived
) -> Lines:
    """Log a received vote."""
    thread = f"WorkerReceiver[myid={context.my_id}]"
    old = context.before(V3_8)
    place = _ELECTION_LOGGER if old else f"{_ELECTION_LOGGER}$Messenger$WorkerReceiver"
    yield Line(
        thread, place, _old_vote_text(context, event) if old else _vote_text(event)
    )


def _vote_text(event: events.NotificationReceived) -> str:
    return (
        f"Notification: my state:{event.my_state}; n.sid:{event.sender},"
        f" n.state:{event.state}, n.leader:{event.leader},"
        f" n.round:{show(event.round)}, n.peerEpoch:{show(event.peer_epoch)},"
        f" n.zxid:{show(event.zxid)}, message format version:0x{event.version:x},"
        f" n.config version:0x{event.config_version:x}"
    )


def _old_vote_text(context: LogContext, event: events.NotificationReceived) -> str:
    """Format a vote as old releases do, including 3.5's `n.peerEPoch` spelling."""
    version = min(event.version, 1) if context.before(V3_5) else event.version
    text = (
        f"Notification: {version} (message format version),"
        f" {event.leader} (n.leader), {show(event.zxid)} (n.zxid),"
        f" {show(event.round)} (n.round), {event.state} (n.state),"
        f" {event.sender} (n.sid), {show(event.peer_epoch)} "
    )
    if context.before(V3_5):
        return f"{text}(n.peerEpoch) {event.my_state} (my state)"
    config = f"{event.config_version:x} (n.config version)"
    return f"{text}(n.peerEPoch), {event.my_state} (my state){config}"


def log_notification_timed_out(
    context: LogContext, event: events.NotificationTimedOut
) -> Lines:
    """Log the new notification timeout."""
    unit = "" if context.before(V3_8) else " ms"
    yield Line(
        context.peer, _ELECTION_LOGGER, f"Notification time out: {event.next_ms}{unit}"
    )


def log_peer_unreachable(context: LogContext, event: events.PeerUnreachable) -> Lines:
    """Log that a peer's election port did not answer."""
    address_text = address(event.host, event.port)
    text = f"Cannot open channel to {event.sid} at election address {address_text}"
    thread = (
        f"WorkerSender[myid={context.my_id}]"
        if context.before(V3_5)
        else f"QuorumConnectionThread-[myid={context.my_id}]-{event.sid}"
    )
    yield Line(thread, "QuorumCnxManager", text, "WARN", exception_for(event.why))


def log_connection_yielded(
    context: LogContext, event: events.ConnectionYielded
) -> Lines:
    """Log that we drop a connection because the peer has the higher id."""
    pair = f"(myId:{context.my_id} --> sid:{event.sid})"
    if context.before(V3_5):
        pair = f"({event.sid}, {context.my_id})"
    text = f"Have smaller server identifier, so dropping the connection: {pair}"
    thread = f"QuorumConnectionThread-[myid={context.my_id}]-{event.sid}"
    yield Line(
        context.peer if context.before(V3_8) else thread, "QuorumCnxManager", text
    )


def log_peer_lost(context: LogContext, event: events.PeerLost) -> Lines:
    """Log that an election connection broke."""
    end = ", error = " if context.before(V3_8) else ""
    text = f"Connection broken for id {event.sid}, my id = {context.my_id}{end}"
    place = "QuorumCnxManager$RecvWorker"
    thread = f"RecvWorker:{event.sid}"
    yield Line(thread, place, text, "WARN", exception_for(event.why))


def log_election_decided(context: LogContext, event: events.ElectionDecided) -> Lines:
    """Remember the election's duration, which the new role logs later."""
    context.took_ms = event.took_ms
    context.leader = context.servers.get(event.leader, UNKNOWN)
    yield from ()


FORMATTERS: Mapping[type[Any], Callable[[LogContext, Any], Lines]] = {
    events.NodeStarted: log_node_started,
    events.ListenerOpened: log_listener_opened,
    events.StateChanged: log_state_changed,
    events.ElectionStarted: log_election_started,
    events.NotificationReceived: log_notification_received,
    events.NotificationTimedOut: log_notification_timed_out,
    events.PeerUnreachable: log_peer_unreachable,
    events.ConnectionYielded: log_connection_yielded,
    events.PeerLost: log_peer_lost,
    events.ElectionDecided: log_election_decided,
}
