"""The node's text log, in ZooKeeper's format and wording.

    … 07:44:42,818 [myid:1] - INFO  [QuorumPeer[myid=1]…:QuorumPeer@120] - LOOKING

The wording is that of ZooKeeper 3.5 (`node.wording`).  `QuorumPeer` is ZooKeeper's name
for the logging class, and the number is a line of *our* source: `SOURCE_FILES` says
which file that is.  Lines are made from events, so whatever the log says, the
event stream says too.
"""

import contextlib
import sys
import threading
from collections.abc import Callable
from datetime import datetime
from pathlib import Path
from queue import SimpleQueue
from typing import TextIO

from node.config.config import Config
from node.effects import Note
from node.events import events as ev
from node.settings import config_warnings
from node.wording.line import V3_5, Line, LogContext
from node.wording.say import lines_for

BACKLOG_MAX = 4 << 20  # characters; further lines are dropped until there is room
_LEADER_PY, _LEARNER_PY = "node/broadcast/leader.py", "node/broadcast/learner.py"

# The source files behind each Java class name; an event's `src` says which one.
SOURCE_FILES: dict[str, tuple[str, ...]] = {
    "QuorumPeerConfig": ("node/shell/zklog.py",),
    "QuorumPeerMain": ("node/shell/server.py",),
    "QuorumPeer": (
        "node/peer.py",
        _LEARNER_PY,
        "node/server.py",
        "node/shell/server.py",
        "node/shell/zklog.py",
    ),
    "FastLeaderElection": ("node/election/machine.py",),
    "QuorumCnxManager": ("node/shell/election_port.py", "node/shell/peer_login.py"),
    "QuorumCnxManager$RecvWorker": ("node/shell/election_port.py",),
    "QuorumCnxManager$Listener": ("node/shell/election_port.py", "node/shell/zklog.py"),
    "Leader": (_LEADER_PY, "node/peer.py"),
    "LearnerHandler": (
        _LEADER_PY,
        "node/broadcast/learner_handler.py",
        "node/broadcast/observer_master.py",
    ),
    "Learner": (_LEARNER_PY,),
    "Follower": (_LEARNER_PY,),
    "Observer": (_LEARNER_PY,),
    "ZooKeeperServer": (
        _LEADER_PY,
        _LEARNER_PY,
        "node/requests.py",
        "node/storage/store.py",
    ),
    "ReadOnlyZooKeeperServer": ("node/peer.py",),
    "DatadirCleanupManager$PurgeTask": ("node/storage/purge.py",),
    "FileSnap": ("node/server.py",),
    "FileTxnSnapLog": ("node/server.py", "node/storage/store.py"),
    "FileTxnLog": ("node/storage/store.py",),
    "AuthenticationHelper": ("node/clients/logins.py",),
    "Slf4jAuditLogger": ("node/server.py", "node/shell/server.py"),
    "SaslQuorumAuthServer": ("node/shell/peer_login.py",),
    "NIOServerCnxnFactory": ("node/shell/client_port.py", "node/shell/descriptors.py"),
    "ServerCnxnFactory": ("node/server.py",),
    "JettyAdminServer": ("node/shell/admin_port.py",),
}


_FREQUENT_EVENTS = (
    ev.TxnsProposed,
    ev.TxnsLogged,
    ev.TxnsCommitted,
    ev.NotificationSent,
)


class ZkLog:
    """Formats log lines and writes them to standard output."""

    def __init__(self, me: LogContext, out: TextIO | None = None) -> None:
        self.me = me
        self.out = out or sys.stdout
        self.now: Callable[[], datetime] = datetime.now  # ZooKeeper logs local time
        self._writer: LogWriter | None = None
        self._dropped_count = 0  # lines, since the last one that was queued

    def note(self, note: Note) -> None:
        """Write the lines that ZooKeeper would log for this event, if any."""
        if isinstance(note.event, _FREQUENT_EVENTS):
            return
        for line in lines_for(self.me, note.event):
            self._write(line, note.src.rpartition(":")[2])

    def write_line(self, line: Line) -> None:
        """Write a log line that is not derived from an event."""
        self._write(line, str(sys._getframe(1).f_lineno))

    def write_in_background(self) -> None:
        """Hand all further lines to a thread; `close` waits for it."""
        self._writer = LogWriter(self.out)

    def close(self, timeout_s: float | None = None) -> None:
        """Wait until all lines are written, or for at most this long."""
        if self._writer is not None:
            self._writer.close(timeout_s)

    def _write(self, line: Line, number: str) -> None:
        text = self._format(line, number)
        if self._writer is None:
            write_now(self.out, text)
            return
        if self._dropped_count:
            message = (
                f"{self._dropped_count} log lines were dropped: the output was blocked"
            )
            warning = Line("main", "QuorumPeer", message, "WARN")
            text = self._format(warning, str(sys._getframe().f_lineno)) + text
        self._dropped_count = (
            0 if self._writer.try_enqueue(text) else self._dropped_count + 1
        )

    def _format(self, line: Line, number: str) -> str:
        timestamp = self.now().isoformat(" ", "milliseconds")[:23].replace(".", ",")
        my_id = self.me.my_id if self.me.my_id >= 0 else ""
        trace = f"{line.trace}\n" if line.trace else ""
        return (
            f"{timestamp} [myid:{my_id}] - {line.level:<5} "
            f"[{line.thread}:{line.place}@{number}] - {line.message}\n{trace}"
        )


class LogWriter:
    """Writes lines in a thread, so that a slow disk or reader stops no ping."""

    def __init__(self, out: TextIO) -> None:
        """Start the thread."""
        self._out = out
        self._lines: SimpleQueue[str | None] = SimpleQueue()
        # Each counter is changed by one thread only, so they need no lock.
        self._queued_chars = self._written_chars = 0
        self._thread = threading.Thread(target=self._run, name="LogThread", daemon=True)
        self._thread.start()

    def try_enqueue(self, text: str) -> bool:
        """Queue text; return False if the backlog is full."""
        if self._queued_chars - self._written_chars > BACKLOG_MAX:
            return False
        self._queued_chars += len(text)
        self._lines.put(text)
        return True

    def close(self, timeout_s: float | None = None) -> None:
        """Wait until the backlog is written, or for at most this long."""
        self._lines.put(None)
        self._thread.join(timeout_s)

    def _run(self) -> None:
        for text in iter(self._lines.get, None):
            write_now(self._out, text)
            self._written_chars += len(text)


def write_now(out: TextIO, text: str) -> None:
    """Write and flush text, ignoring errors such as a full disk."""
    with contextlib.suppress(OSError):
        out.write(text)
        out.flush()


def log_context(config: Config) -> LogContext:
    """Return the server details that its log lines mention."""
    address = config.client_host or "0.0.0.0"
    shown = "[0:0:0:0:0:0:0:0]" if address == "0.0.0.0" else address
    me = LogContext(
        V3_5, config.my_id, f"{shown}:{config.client_port}", _server_lines(config)
    )
    me.folder = f"{config.data_dir}/version-2"
    me.max_cnxns = config.extra.get("maxCnxns", "0")
    me.startup_message = (
        f"Created server with tickTime {config.tick_ms}"
        f" minSessionTimeout {config.min_session_ms}"
        f" maxSessionTimeout {config.max_session_ms}"
        f" datadir {config.data_log_dir}/version-2"
        f" snapdir {me.folder}"
    )
    return me


def log_configuration(config: Config, log: ZkLog) -> None:
    """Log the configuration that was read, and any warnings about it."""
    for text in (
        f"Reading configuration from: {config.path}",
        f"clientPortAddress is {config.client_host or '0.0.0.0'}:{config.client_port}",
    ):
        log.write_line(Line("main", "QuorumPeerConfig", text))
    if not any(Path(log.me.folder).glob("*.*")):
        notice = f"{log.me.folder} has no data: this server starts empty"
        log.write_line(Line("main", "QuorumPeerConfig", notice))
    for java_class, text in _quorum_tls_lines(config):
        log.write_line(Line("main", java_class, text))
    for warning in config_warnings(config):
        log.write_line(Line("main", "QuorumPeerConfig", warning, "WARN"))


def _quorum_tls_lines(config: Config) -> list[tuple[str, str]]:
    """Return the quorum TLS log lines that ZooKeeper's admin guide describes."""
    tls = config.flag("sslQuorum")
    port_unification = config.flag("portUnification")
    if not (tls or port_unification):
        return []
    transport_name = "TLS encrypted" if tls else "insecure (non-TLS)"
    kind = "TLS-enabled" if port_unification else "TLS-only"
    return [
        ("QuorumPeer", f"Using {transport_name} quorum communication"),
        (
            "QuorumPeer",
            f"Port unification {'enabled' if port_unification else 'disabled'}",
        ),
        ("QuorumCnxManager$Listener", f"Creating {kind} quorum server socket"),
    ]


def _server_lines(config: Config) -> dict[int, str]:
    """Return the ensemble's `server.N` lines, formatted as Java prints them."""
    return {
        sid: server.describe().partition(";")[0]
        for sid, server in config.servers.items()
    }
