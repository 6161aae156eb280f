"""A read-only view of a node, for the four-letter words and the AdminServer.

Nothing here changes the node, which in production is `node.shell.server.Node`.
"""

import os
import socket
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Protocol

from node import VERSION
from node.admin.metrics import Metrics, mntr_values, prometheus_text
from node.admin.process import descriptor_counts, process_metrics
from node.broadcast.leader import Leader
from node.broadcast.learner import Learner
from node.clients.service import Service
from node.config.config import Config
from node.measures import Measures
from node.members.members import JoinProgress
from node.peer import Peer
from node.server import Server
from node.storage.disk import Disk
from node.system.resources import free_and_total_memory
from node.tree.quotas import namespace_metrics
from node.wire.notification import PeerState

NOT_SERVING = "This ZooKeeper instance is not currently serving requests"
MODES = {
    PeerState.LEADING: "leader",
    PeerState.FOLLOWING: "follower",
    PeerState.OBSERVING: "observer",
}
TRACE_MASK = 306  # ZooTrace's default; `stmk` sets it, and nothing here reads it
NOT_AVAILABLE = "<NA>"


class EventStreamInfo(Protocol):
    """Identifies one run of one node in one lab."""

    lab: str
    boot: str
    seq: int  # of the last event
    progress: JoinProgress


class NodeInterface(Protocol):
    """The node interface that the admin `View` reads."""

    config: Config
    pid: int
    started_ms: int

    @property
    def server(self) -> Server:
        """The node's server state machine."""

    def settle_soon(self) -> None:
        """Schedule sending the queued output."""

    @property
    def events(self) -> EventStreamInfo:
        """The node's event stream, with its lab name and boot id."""

    @property
    def service(self) -> Service:
        """The state machine that serves clients."""

    @property
    def peer(self) -> Peer:
        """The state machine that runs elections and Zab."""

    @property
    def in_step_mode(self) -> bool:
        """Whether step mode is on, in which peer messages are delivered manually."""

    @property
    def fault_progress(self) -> dict[str, object]:
        """What a lab's faults have done so far, as JSON values."""

    @property
    def metrics(self) -> Metrics:
        """The node's metrics."""

    @property
    def disks(self) -> tuple[Disk, Disk]:
        """The folders of the snapshots and of the log."""

    def now_ms(self) -> int:
        """Return the monotonic time in milliseconds."""

    def wall_ms(self) -> int:
        """Return milliseconds since 1970."""


class View:
    """Computes a node's status and metrics."""

    def __init__(self, node: NodeInterface) -> None:
        """Store `node`; its state is read anew on every call."""
        self.node = node
        self.trace_mask = TRACE_MASK

    # --- facts ------------------------------------------------------------------

    @property
    def mode(self) -> str:
        """Return leader, follower, observer, standalone or read-only."""
        if self.node.service.read_only:
            return "read-only"
        if not self.node.config.servers:
            return "standalone"
        return MODES.get(self.node.peer.state, "looking")

    def version(self) -> str:
        """Return the version string, which starts with a ZooKeeper version."""
        return f"3.8.0-quorumlab-{VERSION}, built on source"

    def monitor(self) -> dict[str, Any]:
        """Return the metrics, as `mntr` and /commands/monitor list them."""
        keyed_values = {
            f"{key}_{name}": value
            for name, values in self.keyed_metrics().items()
            for key, value in values.items()
        }
        metrics = self.gauges() | keyed_values
        for measures in self.all_measures():
            metrics |= mntr_values(measures)
        return metrics

    def all_measures(self) -> tuple[Measures, ...]:
        """Return all counters and summaries since the start."""
        node = self.node
        node.server.publish_txn_ranges()  # they count the proposals and commits
        write_times = node.server.write_times.summarize()
        return node.metrics, node.service.state.measures, write_times

    def render_metrics(self) -> str:
        """Return all metrics in the Prometheus text format."""
        numbers = self.gauges() | process_metrics()
        return prometheus_text(numbers, self.keyed_metrics(), self.all_measures())

    def keyed_metrics(self) -> dict[str, Mapping[str, int]]:
        """Return the labelled metrics, which have one value per key."""
        metrics: dict[str, Mapping[str, int]] = dict(
            namespace_metrics(self.node.service.tree)
        )
        return metrics | self.node.metrics.keyed_counters

    def gauges(self) -> dict[str, Any]:
        """Return the metrics that describe the current state, by name."""
        node, service = self.node, self.node.service
        tree, latency = service.tree, service.latency
        metrics = {
            "version": self.version(),
            "server_state": self.mode,
            "avg_latency": round(latency.average_ms(), 4),
            "max_latency": latency.max_ms,
            "min_latency": latency.min_ms,
            "packets_received": service.recved,
            "packets_sent": service.sent,
            "num_alive_connections": len(service.connections),
            "outstanding_requests": service.outstanding,
            "znode_count": len(tree.nodes),
            "watch_count": service.watches.count(),
            "ephemerals_count": sum(map(len, tree.ephemerals.values())),
            "approximate_data_size": tree.data_bytes(),
            "global_sessions": len(tree.sessions),
            "local_sessions": len(service.state.local),
            "uptime": node.now_ms() - node.started_ms,
            **descriptor_counts(),
        }
        if not node.config.servers or service.read_only:
            return metrics  # it is no part of an ensemble
        metrics["peer_state"] = self._peer_state()
        metrics["quorum_size"] = len(node.config.voters)
        if isinstance(node.peer.role, Leader):
            agreement = node.peer.role.agreement
            metrics["learners"] = len(node.peer.role.learners)
            metrics["synced_followers"] = len(agreement.followers)
            metrics["synced_observers"] = len(agreement.observers)
            metrics["synced_non_voting_followers"] = 0
            metrics["pending_syncs"] = len(agreement.pending_syncs)
            metrics["leader_uptime"] = node.now_ms() - node.metrics.leading_since_ms
            for statistic, size in self.proposal_sizes().items():
                metrics[f"{statistic}_proposal_size"] = size
        elif isinstance(node.peer.role, Learner) and node.peer.role.observers.port:
            metrics["synced_observers"] = len(node.peer.role.observers.recipients)
        return metrics

    def proposal_sizes(self) -> dict[str, int]:
        """Return the sizes of a leader's last, smallest and largest proposal."""
        seen = self.node.server.requests.proposal_bytes
        if not seen.count:
            return dict.fromkeys(("last", "min", "max"), -1)
        return {
            "last": int(seen.latest[-1]),
            "min": int(seen.minimum),
            "max": int(seen.maximum),
        }

    def identity(self) -> dict[str, Any]:
        """Return the node's identity and state, which labctl polls."""
        node = self.node
        peer = node.peer
        vote, groups = peer.election.vote, node.config.groups
        newest = peer.election.membership.last_seen
        return {
            "lab": node.events.lab,
            "node": node.config.my_id,
            "boot": node.events.boot,
            "seq": node.events.seq,
            "pid": node.pid,
            "state": peer.state.name,
            "phase": peer.phase,
            "leader": peer.leader,
            "epoch": peer.history.current_epoch,
            "accepted_epoch": peer.history.accepted_epoch,
            "logged_zxid": peer.history.last_zxid,
            "processed_zxid": node.service.tree.processed_zxid,
            "diverged_at": node.service.tree.digest.diverged_at,
            "serving": node.service.serving,
            "stepping": node.in_step_mode,
            **node.fault_progress,
            "vote": {
                "leader": vote.leader,
                "zxid": vote.zxid,
                "peer_epoch": vote.peer_epoch,
                "round": peer.election.round,
            },
            "sessions": len(node.service.tree.sessions),
            "connections": len(node.service.connections),
            "client_port": node.config.client_port,
            "groups": groups.text if groups else "",
            "config_version": node.config.version,
            "voters": sorted(node.config.voters),
            "proposed_version": newest.version,
            "proposed_voters": sorted(newest.quorum.voters),
            "progress": node.events.progress._asdict(),
        }

    def _peer_state(self) -> str:
        peer = self.node.peer
        if peer.role is None:
            return "looking - election"
        return f"{peer.state.name.lower()} - {peer.phase}"

    def disk_bytes(self) -> tuple[int, int]:
        """Return the sizes of the data folder and of the log's folder."""
        sizes = [sum(map(disk.size, disk.names())) for disk in self.node.disks]
        return sizes[0], sizes[1]

    def session_expiries(self) -> dict[int, list[int]] | None:
        """Return the sessions by expiry time (ms since 1970); None on a learner.

        A learner only finds out about a session once it has expired.
        """
        node = self.node
        if node.config.servers and not isinstance(node.peer.role, Leader):
            return None
        wall_offset_ms = node.wall_ms() - node.now_ms()
        tracker = node.server.requests.tracker
        return {
            expiry_ms + wall_offset_ms: sessions
            for expiry_ms, sessions in tracker.by_expiry_time().items()
        }

    def environment(self) -> dict[str, object]:
        """Return the `envi` output; JVM-only properties are "<NA>"."""
        import platform  # seldom asked
        import tempfile

        free, total = free_and_total_memory()
        return {
            "zookeeper.version": self.version(),
            "host.name": socket.gethostname(),
            "java.version": NOT_AVAILABLE,
            "java.vendor": NOT_AVAILABLE,
            "java.home": NOT_AVAILABLE,
            "java.class.path": NOT_AVAILABLE,
            "java.library.path": NOT_AVAILABLE,
            "java.io.tmpdir": tempfile.gettempdir(),
            "java.compiler": NOT_AVAILABLE,
            "os.name": platform.system(),
            "os.arch": platform.machine(),
            "os.version": platform.release(),
            "user.name": _user_name(),
            "user.home": str(Path("~").expanduser()),
            "user.dir": str(Path.cwd()),
            "os.memory.free": _format_megabytes(free),
            "os.memory.max": _format_megabytes(total),
            "os.memory.total": _format_megabytes(total),
        }


def _user_name() -> str:
    """Return the current user's name; a container's user may have none."""
    import getpass

    try:
        return getpass.getuser()
    except (ImportError, KeyError, OSError):  # Windows has no list of users
        return str(os.getuid()) if hasattr(os, "getuid") else NOT_AVAILABLE


def _format_megabytes(size: int | None) -> str:
    return NOT_AVAILABLE if size is None else f"{size >> 20}MB"
