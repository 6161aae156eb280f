"""A line of ZooKeeper's log, and the per-server context needed to write it."""

from collections.abc import Mapping
from typing import NamedTuple

Release = tuple[int, int]
V3_4, V3_5, V3_8, V3_9 = RELEASES = ((3, 4), (3, 5), (3, 8), (3, 9))
UNKNOWN = "…"  # a fact that no event carries

_QUORUM_PACKAGE, _SERVER_PACKAGE = "o.a.z.s.q.", "o.a.z.s."
_PACKAGE_BY_CLASS = {
    "DatadirCleanupManager": _SERVER_PACKAGE,
    "FileSnap": "o.a.z.s.p.",
    "FileTxnLog": "o.a.z.s.p.",
    "FileTxnSnapLog": "o.a.z.s.p.",
    "JettyAdminServer": "o.a.z.s.a.",
    "NIOServerCnxn": _SERVER_PACKAGE,
    "NIOServerCnxnFactory": _SERVER_PACKAGE,
    "PrepRequestProcessor": _SERVER_PACKAGE,
    "ZooKeeperCriticalThread": _SERVER_PACKAGE,
    "ZooKeeperServer": _SERVER_PACKAGE,
}


class Line(NamedTuple):
    """One log line, before formatting."""

    thread: str
    place: str  # Java's class: QuorumPeer, QuorumCnxManager$Listener
    message: str
    level: str = "INFO"
    trace: str = ""  # the first line of the stack trace below it


class LogContext:
    """One server's identity, and the facts remembered from its earlier events."""

    def __init__(
        self,
        release: Release,
        my_id: int,
        client: str,
        servers: Mapping[int, str] | None = None,
    ) -> None:
        """Store the server's id and its client address, as `host:port`.

        `servers` are the ensemble's lines as Java prints them, if they are known.
        """
        self.release = release
        self.my_id = my_id
        self.peer = _peer_thread_name(release, my_id, client)
        self.servers = dict(servers or {})
        self.folder = UNKNOWN  # of the snapshots
        self.startup_message = ""  # what a new server logs about its settings
        self.max_cnxns = UNKNOWN  # the limit on all clients' connections
        self.reconfig_enabled = False
        self.state = ""
        self.took_ms = 0  # the last election
        self.limit_ms = 0  # initLimit; 0: unknown
        self.leader = UNKNOWN  # its address
        self.synced = False  # whether it got UPTODATE from that leader
        self.has_log_file = False  # whether it already writes to a log file
        self.has_code_failed = False  # then the failure stays the last line
        self.is_first_proposal = (
            False  # whether the next proposal is this leader's first
        )

    def before(self, release: Release) -> bool:
        """Whether the imitated ZooKeeper release is older than `release`."""
        return self.release < release

    @property
    def role(self) -> str:
        """The server's role name as a learner: Follower or Observer."""
        return "Observer" if self.state == "OBSERVING" else "Follower"


def logger_name(release: Release, java_class: str) -> str:
    """Return the logger name as this release's log layout prints it."""
    if release < V3_8:
        return java_class
    return (
        _PACKAGE_BY_CLASS.get(java_class.partition("$")[0], _QUORUM_PACKAGE)
        + java_class
    )


def address(host: str, port: int) -> str:
    """Format an address as Java does, with a slash before a numeric host."""
    if host.startswith("/"):
        return f"{host}:{port}"
    if host == "0.0.0.0":
        return f"{host}/{host}:{port}"
    return f"/{host}:{port}" if host[:1].isdigit() else f"{host}:{port}"


def _peer_thread_name(release: Release, my_id: int, client: str) -> str:
    if my_id < 0:
        return "main"
    if release < V3_5:
        return f"QuorumPeer[myid={my_id}]/{client}"
    return f"QuorumPeer[myid={my_id}](plain={client})(secure=disabled)"
