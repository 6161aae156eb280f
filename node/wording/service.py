"""Log lines for storage, sessions and the process itself."""

from collections.abc import Callable, Mapping
from typing import Any

from node.events import events, login_events, service_events
from node.wording.election import Lines
from node.wording.failures import exception_for, tls_reason
from node.wording.line import UNKNOWN, V3_5, V3_8, V3_9, Line, LogContext
from node.zxid import show

_UNSAFE_CHARS = dict.fromkeys(map(ord, "\t\n\r"))  # they would forge a line
_UPGRADE_NOTE = "This should only happen when you are upgrading your installation"


def log_recovered(context: LogContext, event: events.Recovered) -> Lines:
    """Log the snapshot read by recovery, or warn about an empty data tree."""
    context.has_log_file = False
    if event.snapshot_zxid >= 0:
        file = f"{context.folder}/snapshot.{event.snapshot_zxid:x}"
        yield Line("main", "FileSnap", f"Reading snapshot {file}")
        return
    if event.last_zxid == -1:
        text = "Unexpected empty data tree, setting zxid to -1"
        yield Line("main", "FileTxnSnapLog", text, "WARN")
        text = (
            "db.autocreate=false: this server does not vote until a leader has sent it"
            " the data. If the whole ensemble is new, create the file initialize beside"
            " each myid and restart"
        )
        yield Line("main", "FileTxnSnapLog", text, "WARN")
        return
    yield Line(
        "main", "FileTxnSnapLog", f"Snapshotting: 0x0 to {context.folder}/snapshot.0"
    )
    for name in ("currentEpoch", "acceptedEpoch"):
        text = (
            f"{name} not found! Creating with a reasonable default of 0."
            f" {_UPGRADE_NOTE}"
        )
        yield Line("main", "QuorumPeer", text)


def log_txns_logged(context: LogContext, event: events.TxnsLogged) -> Lines:
    """Log the first transaction after joining a leader, and a log file's creation."""
    if context.is_first_proposal:
        context.is_first_proposal = False
        text = f"Got zxid {show(event.first)} expected 0x1"
        yield Line(context.peer, context.role, text, "WARN")
    if not context.has_log_file:
        context.has_log_file = True
        text = f"Creating new log file: log.{event.first:x}"
        yield Line(f"SyncThread:{context.my_id}", "FileTxnLog", text)


def log_snapshot_taken(context: LogContext, event: events.SnapshotTaken) -> Lines:
    """Log the path of a newly written snapshot."""
    context.has_log_file = False  # the next transaction begins a file
    file = f"{context.folder}/snapshot.{event.zxid:x}"
    text = f"Snapshotting: {show(event.zxid)} to {file}"
    yield Line(context.peer, "FileTxnSnapLog", text)
    if not context.before(V3_5):
        text = f"Snapshot taken in {event.took_ms} ms"
        yield Line(context.peer, "ZooKeeperServer", text)


def log_old_files_removed(context: LogContext, _event: events.OldFilesRemoved) -> Lines:
    """Log that autopurge has run."""
    del context
    for text in ("Purge task started.", "Purge task completed."):
        yield Line("PurgeTask", "DatadirCleanupManager$PurgeTask", text)


def log_tree_differs(context: LogContext, event: events.TreeDiffers) -> Lines:
    """Log that a tree's digest is not the one that the leader predicted.

    Releases before 3.6 have no digests, and so no wording of their own for this.
    """
    thread, java_class = f"CommitProcessor:{context.my_id}", "DataTree"
    text = f"Message:Digests are not matching. Value is Zxid. Value:{event.zxid}"
    yield Line(thread, java_class, text, "WARN")
    text = (
        f"First digest mismatch on txn: {UNKNOWN},{event.zxid},{UNKNOWN}, {UNKNOWN},"
        f" expected digest is 2,{event.expected}, actual digest is {event.actual}, "
    )
    yield Line(thread, java_class, text, "ERROR")


def log_slow_sync(context: LogContext, event: events.SlowSync) -> Lines:
    """Log a warning about a slow fsync."""
    thread = f"SyncThread:{context.my_id}"
    size = "" if context.before(V3_5) else f"File size is {UNKNOWN} bytes. "
    separator = " " if context.before(V3_8) else ""
    text = (
        f"fsync-ing the write ahead log in {thread} took {event.took_ms}ms which will"
        f" adversely effect operation latency.{separator}{size}"
        "See the ZooKeeper troubleshooting guide"
    )
    yield Line(thread, "FileTxnLog", text, "WARN")


def log_quota_exceeded(
    context: LogContext, event: service_events.QuotaExceeded
) -> Lines:
    """Log that a write exceeds a quota."""
    limit_kind = "hard" if event.hard else "soft"
    limit = "CountLimit" if event.what == "count" else "ByteLimit"
    text = (
        f"Quota exceeded: {event.path} [current {event.what}={event.usage},"
        f" {limit_kind}{limit}={event.limit}]"
    )
    thread = f"ProcessThread(sid:{context.my_id} cport:-1):"
    yield Line(thread, "ZooKeeperServer", text, "WARN")


def log_read_only_started(
    context: LogContext, _: service_events.ReadOnlyStarted
) -> Lines:
    """Log that reads are answered without a leader."""
    yield Line(context.peer, "ReadOnlyZooKeeperServer", "Read-only server started")


def log_session_opened(context: LogContext, event: events.SessionOpened) -> Lines:
    """Log that a client has connected."""
    session = show(event.session)
    if context.before(V3_5):
        thread = "NIOServerCxn.Factory"
        action = (
            f"renew session {session}" if event.reattached else "establish new session"
        )
        text = f"Client attempting to {action} at /{event.client}"
        yield Line(thread, "ZooKeeperServer", text)
        text = f"Established session {session} with negotiated timeout"
        text += f" {event.timeout_ms} for client /{event.client}"
        yield Line(f"CommitProcessor:{context.my_id}", "ZooKeeperServer", text)
    elif not event.reattached and context.state != "LOOKING":
        verb = "Adding" if context.before(V3_8) else "Committing"
        java_class = "LeaderSessionTracker"
        if context.state != "LEADING":
            java_class = "LearnerSessionTracker"
        text = f"{verb} global session {session}"
        yield Line(f"CommitProcessor:{context.my_id}", java_class, text)


def log_session_refused(context: LogContext, event: events.SessionRefused) -> Lines:
    """Log why a client's session request was rejected."""
    where = f"/{event.client}"
    thread = f"NIOWorkerThread-{UNKNOWN}"
    match event.why:
        case "too-many-connections":
            if event.limit:
                host = event.client.rpartition(":")[0]
                text = f"Too many connections from /{host} - max is {event.limit}"
            else:
                text = f"Too many connections max allowed is {context.max_cnxns}"
            text = f"Error accepting new connection: {text}"
            yield Line(thread, "NIOServerCnxnFactory", text, "WARN")
        case "not-read-only":
            text = f"Refusing session request for not-read-only client {where}"
            yield Line(thread, "ZooKeeperServer", text)
        case "saw-newer-zxid":
            seen = last = UNKNOWN  # in an older recording
            if event.seen_zxid:
                seen, last = show(event.seen_zxid), show(event.last_zxid)
            text = f"Refusing session request for client {where} as it has seen zxid"
            text += f" {seen} our last zxid is {last} client must try another server"
            yield Line(thread, "ZooKeeperServer", text)
        case "expired":
            session = show(event.session)
            text = f"Invalid session {session} for client {where}, probably expired"
            yield Line(thread, "ZooKeeperServer", text)
        case _:
            pass


def log_client_logged_in(
    context: LogContext, event: login_events.ClientLoggedIn
) -> Lines:
    """Log a client's successful SASL login."""
    text = f"adding SASL authorization for authorizationID: {event.user}"
    if not context.before(V3_8):
        text = f"Session {show(event.session)}: {text}"
    yield Line(f"NIOWorkerThread-{UNKNOWN}", "ZooKeeperServer", text)


def log_client_login_refused(
    _context: LogContext, event: login_events.ClientLoginRefused
) -> Lines:
    """Log a client's failed or missing login."""
    thread = f"NIOWorkerThread-{UNKNOWN}"
    if event.why == "not-logged-in":
        text = (
            "Client authentication scheme(s) [ip] does not match with any of the"
            f" expected authentication scheme [{event.scheme}], closing session."
        )
        yield Line(thread, "AuthenticationHelper", text, "ERROR")
    elif event.scheme == "sasl":
        text = f"Client /{event.client} failed to SASL authenticate: {event.why}"
        yield Line(thread, "ZooKeeperServer", text, "WARN")
    else:
        text = f"Authentication failed for scheme: {event.scheme}"
        yield Line(thread, "ZooKeeperServer", text, "WARN")


def log_audit(context: LogContext, event: login_events.Audited) -> Lines:
    """Write a line of the audit log."""
    pairs = event._asdict()
    pairs["session"] = show(event.session) if event.session else ""
    pairs["user"] = pairs.pop("users")
    order = "session user ip operation znode znode_type acl result".split()
    text = "\t".join(
        f"{key}={pairs[key].translate(_UNSAFE_CHARS)}" for key in order if pairs[key]
    )
    level = "ERROR" if event.result == "failure" else "INFO"
    yield Line(f"CommitProcessor:{context.my_id}", "Slf4jAuditLogger", text, level)


def log_session_expired(context: LogContext, event: events.SessionExpired) -> Lines:
    """Log that a session has expired."""
    session = show(event.session)
    text = f"Expiring session {session}, timeout of {event.timeout_ms}ms exceeded"
    yield Line("SessionTracker", "ZooKeeperServer", text)
    if not context.before(V3_5):
        text = f"Submitting global closeSession request for session {session}"
        yield Line("SessionTracker", "QuorumZooKeeperServer", text)


def log_session_closed(context: LogContext, event: events.SessionClosed) -> Lines:
    """Log that a session ended; only 3.4 logs this."""
    if context.before(V3_5):
        text = f"Processed session termination for sessionid: {show(event.session)}"
        thread = f"ProcessThread(sid:{context.my_id} cport:-1):"
        yield Line(thread, "PrepRequestProcessor", text)


def log_client_lost(context: LogContext, event: events.ClientLost) -> Lines:
    """Log that a client's connection broke, or why the server closed it."""
    session = show(event.session)
    thread = f"NIOWorkerThread-{UNKNOWN}"
    if event.why == "too-large":
        trace = (
            f"java.io.IOException: Len error. A message from /{event.client} with"
            f" advertised length of {event.length} is either a malformed message or too"
            f" large to process (length is greater than jute.maxbuffer={event.limit})"
        )
        close = "Exception causing close" if context.before(V3_8) else "Close"
        text = f"{close} of session {session}"
        yield Line(thread, "NIOServerCnxn", text, "WARN", trace)
        return
    if event.why:
        text = f"Closed socket connection for client /{event.client}"
        text += f" which had sessionid {session}, reason: {event.why}"
        yield Line(thread, "NIOServerCnxn", text)
        return
    text = "Unable to read additional data from client"
    if context.before(V3_8):
        text += f" sessionid {session}, likely client has closed socket"
    else:
        text += f", it probably closed the socket: address = /{event.client},"
        text += f" session = {session}"
    yield Line(
        thread, "NIOServerCnxn", text, "WARN" if context.before(V3_9) else "INFO"
    )


def log_tls_refused(context: LogContext, event: events.TlsRefused) -> Lines:
    """Log a failed TLS handshake; for clients, with Netty's wording."""
    if event.port_of.endswith("client"):
        text = "Unsuccessful handshake with session 0x0"
        trace = exception_for(f"TLS: {event.why}")
        thread = "nioEventLoopGroup-4-1"
        yield Line(thread, "NettyServerCnxnFactory", text, "ERROR", trace)
        return
    thread = (
        f"QuorumPeer[myid={context.my_id}]"
        if event.port_of == "quorum"
        else context.peer
    )
    reason = tls_reason(event.why)
    text = f"Accepted TLS connection from {event.address} failed: {reason}"
    yield Line(thread, "UnifiedServerSocket", text, "WARN")


def log_peer_logged_in(context: LogContext, event: login_events.PeerLoggedIn) -> Lines:
    """Log a peer server's successful SASL login."""
    text = "Successfully completed the authentication using SASL."
    text += f" learner addr: /{event.address}"
    yield Line(context.peer, "SaslQuorumAuthServer", text)


def log_peer_login_refused(
    context: LogContext, event: login_events.PeerLoginRefused
) -> Lines:
    """Log that a server failed to log in."""
    text = "Failed to authenticate using SASL"
    trace = exception_for(f"SASL: {event.why}")
    yield Line(context.peer, "SaslQuorumAuthServer", text, "ERROR", trace)


def log_connections_shed(
    context: LogContext, event: service_events.ConnectionsShed
) -> Lines:
    """Log how many clients were disconnected."""
    text = f"Shed {event.shed} out of {event.connections} connections"
    text += f" ({event.percentage}%)"
    yield Line(context.peer, "ServerCnxnFactory", text)


def log_admin_unavailable(context: LogContext, event: events.AdminUnavailable) -> Lines:
    """Log that there is no AdminServer, and why."""
    if not context.before(V3_5):
        trace = (
            "org.apache.zookeeper.server.admin.AdminServer$AdminServerException:"
            f" Problem starting AdminServer on port {event.port}"
            f"\nCaused by: {event.why}"
        )
        text = "Problem starting AdminServer"
        yield Line("main", "QuorumPeer", text, "WARN", trace)


def log_descriptors_exhausted(
    _context: LogContext, event: service_events.DescriptorsExhausted
) -> Lines:
    """Log that connections are refused for lack of file descriptors."""
    text = (
        f"Error accepting new connection: Too many open files: the {event.port_of} port"
        f" refuses connections near the limit of {event.limit}; raise it (ulimit -n)"
    )
    yield Line("NIOServerCxnFactory.AcceptThread", "NIOServerCnxnFactory", text, "WARN")


def log_node_stopped(context: LogContext, event: events.NodeStopped) -> Lines:
    """Log a stop caused by a disk failure; ZooKeeper logs nothing on SIGTERM."""
    if event.why.startswith("disk"):
        thread = f"SyncThread:{context.my_id}"
        text = f"Severe unrecoverable error, from thread : {thread}"
        trace = f"java.io.IOException: {event.why.partition(': ')[2]}"
        yield Line(thread, "ZooKeeperCriticalThread", text, "ERROR", trace)


def log_code_failed(context: LogContext, event: service_events.CodeFailed) -> Lines:
    """Log the line at which a student's code has stopped the server."""
    context.has_code_failed = True
    what = f"{event.kind} in {event.call}" if event.call else event.kind
    detail = f" ({event.detail})" if event.detail else ""
    trace = f"quorumlab.StudentCodeException: {event.place}: {what}{detail}"
    yield Line(context.peer, "QuorumPeer", "Unexpected exception", "WARN", trace)


FORMATTERS: Mapping[type[Any], Callable[[LogContext, Any], Lines]] = {
    events.Recovered: log_recovered,
    events.TxnsLogged: log_txns_logged,
    events.SnapshotTaken: log_snapshot_taken,
    events.OldFilesRemoved: log_old_files_removed,
    events.SlowSync: log_slow_sync,
    events.TreeDiffers: log_tree_differs,
    service_events.ReadOnlyStarted: log_read_only_started,
    service_events.QuotaExceeded: log_quota_exceeded,
    events.SessionOpened: log_session_opened,
    events.SessionRefused: log_session_refused,
    events.SessionExpired: log_session_expired,
    login_events.Audited: log_audit,
    login_events.ClientLoggedIn: log_client_logged_in,
    login_events.ClientLoginRefused: log_client_login_refused,
    service_events.ConnectionsShed: log_connections_shed,
    service_events.DescriptorsExhausted: log_descriptors_exhausted,
    events.SessionClosed: log_session_closed,
    events.ClientLost: log_client_lost,
    events.AdminUnavailable: log_admin_unavailable,
    events.TlsRefused: log_tls_refused,
    login_events.PeerLoggedIn: log_peer_logged_in,
    login_events.PeerLoginRefused: log_peer_login_refused,
    service_events.ElectionCodeFailed: log_code_failed,
    service_events.ReplicationCodeFailed: log_code_failed,
    events.NodeStopped: log_node_stopped,
}
