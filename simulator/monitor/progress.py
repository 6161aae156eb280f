"""Stricter guarantees about progress, for servers that run a student's rules."""

from collections.abc import Mapping

from node.server import Server
from node.wire.notification import PeerState
from simulator.monitor.service import STALLED_MS, Links
from simulator.monitor.sessions import SessionMonitor
from simulator.monitor.verdict import Report, Verdict, epoch

_WRITE_LIMIT_MS = 3000
# A learner reports its clients, the deadline is rounded up, and the leader checks it.
_EXPIRY_SLACK_TICKS = 3


class ProgressMonitor:
    """Checks that healthy servers join, writes commit and silent sessions expire."""

    def __init__(self, report: Report, sessions: SessionMonitor) -> None:
        self.report = report
        self.sessions = sessions
        self.since_ms: dict[Verdict, float] = {}  # conditions that hold, and since when

    def inspect(
        self, healthy: Mapping[int, Server], impaired: Links, now_ms: float
    ) -> None:
        """Report each progress condition that has been violated for too long."""
        limits_ms: dict[Verdict, int] = {}
        for sid, leader in healthy.items():
            if leader.peer.state is not PeerState.LEADING or not leader.peer.serving:
                continue
            self._check_expiry(sid, leader, now_ms)
            if _write_is_waiting(sid, healthy, impaired):
                zxid = leader.peer.history.committed_zxid
                limits_ms[Verdict("write-stuck", (sid,), zxid=zxid)] = _WRITE_LIMIT_MS
            if not impaired:
                for other in _not_joined(leader, healthy):
                    limits_ms[Verdict("cannot-join", (other,))] = STALLED_MS
        self.since_ms = {key: self.since_ms.get(key, now_ms) for key in limits_ms}
        for verdict, limit_ms in limits_ms.items():
            if now_ms - self.since_ms[verdict] >= limit_ms:
                self.report(verdict)

    def _check_expiry(self, sid: int, leader: Server, now_ms: float) -> None:
        monitor = self.sessions
        healthy_since_ms = max(
            [monitor.serving_since_ms[sid], *monitor.disturbed_ms.values()]
        )
        slack_ms = _EXPIRY_SLACK_TICKS * leader.config.tick_ms
        for session_id in leader.service.tree.sessions:
            session = monitor.sessions.get(session_id)
            if session is None or session.ending:
                continue
            heard_ms = max([healthy_since_ms, *(at_ms for at_ms, _ in session.heard)])
            if now_ms - heard_ms > session.timeout_ms + slack_ms:
                self.report(Verdict("session-outlives", (sid,), session=session_id))


def _write_is_waiting(sid: int, healthy: Mapping[int, Server], impaired: Links) -> bool:
    """Return whether a healthy majority has a write that its leader does not commit."""
    leader = healthy[sid]
    committed = leader.peer.history.committed_zxid
    holders = [
        other
        for other, server in healthy.items()
        if (server.peer.leader, epoch(server)) == (sid, epoch(leader))
        and server.peer.serving
        and server.peer.history.last_zxid > committed
        and impaired.isdisjoint({(sid, other), (other, sid)})
    ]
    return 2 * len(holders) > len(leader.config.voters)


def _not_joined(leader: Server, healthy: Mapping[int, Server]) -> list[int]:
    """Return the servers that do not serve, unless they promised a newer epoch."""
    return [
        sid
        for sid, server in healthy.items()
        if not server.peer.serving
        and server.peer.history.accepted_epoch <= epoch(leader)
    ]
