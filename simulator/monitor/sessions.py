"""Checks that sessions last for their negotiated timeout, and no longer."""

from dataclasses import dataclass, field

from node.server import Server
from node.tree.apply import TxnResult
from node.wire.client import ConnectRequest, ConnectResponse, Op
from node.zxid import epoch_of
from simulator.monitor.verdict import ReportCallback, Verdict, epoch

_COALESCE_MS = 10  # of requests this close together, only the first is remembered
# A learner reports its clients, the deadline is rounded up, and the leader checks it.
_EXPIRY_SLACK_TICKS = 3


@dataclass
class Session:
    """The monitor's record of one session."""

    password: bytes | None
    timeout_ms: int
    heard: list[tuple[float, int]] = field(default_factory=list)  # (time, sid)
    closing: bool = False  # its client or a leader has begun to close it
    closed_zxid: int = 0
    closed_ms: float = 0.0


class SessionMonitor:
    """Checks the lifetime of every session that a client was granted."""

    def __init__(self, report: ReportCallback) -> None:
        self.report = report
        self.sessions: dict[int, Session] = {}
        self.serving_since_ms: dict[int, float] = {}  # by sid
        self.last_fault_ms: dict[int, float] = {}  # by sid: when it last had a fault

    def connected(
        self,
        server: Server,
        request: ConnectRequest,
        response: ConnectResponse,
        requested_ms: float,
    ) -> None:
        """Check the reply to a connect request that arrived at `requested_ms`."""
        sid = server.membership.me
        tracked_session = self.sessions.get(request.session)
        if response.session:
            new_session = Session(response.password, response.timeout_ms)
            session = self.sessions.setdefault(response.session, new_session)
            session.timeout_ms = response.timeout_ms
            self.heard(response.session, sid, requested_ms)
            closed = session.closed_zxid and session.closed_ms < requested_ms
            if closed and epoch_of(session.closed_zxid) <= epoch(server):
                self.report(Verdict("session-revived", (sid,), "", response.session))
        elif tracked_session and tracked_session.password == request.password:
            alive = request.session in server.service.tree.sessions
            if alive and not tracked_session.closing:
                self.report(Verdict("session-refused", (sid,), "", request.session))

    def heard(self, session_id: int, sid: int, now_ms: float) -> None:
        """Note that a client's request has reached a server."""
        if session := self.sessions.get(session_id):
            oldest_ms = now_ms - session.timeout_ms
            recent = [contact for contact in session.heard if contact[0] > oldest_ms]
            last_ms, last_sid = recent[-1] if recent else (0.0, None)
            if last_sid != sid or now_ms - last_ms > _COALESCE_MS:
                recent.append((now_ms, sid))
            session.heard = recent

    def closing(self, session_id: int) -> None:
        """Note that a client has asked to close its session."""
        if session := self.sessions.get(session_id):
            session.closing = True

    def expired(
        self, leader: int, session_id: int, tick_ms: int, now_ms: float
    ) -> None:
        """Check that an expired session was silent for its whole timeout."""
        session = self.sessions.get(session_id)
        if session is None:
            return
        session.closing = True
        # A new leader restarts every timeout.
        contacts_ms = [self.serving_since_ms[leader]]
        for at_ms, sid in session.heard:
            # A learner reports its clients in its answer to the next PING.
            healthy_ms = max(self.last_fault_ms.get(sid, 0), self.serving_since_ms[sid])
            is_known_to_leader = at_ms > healthy_ms and now_ms - at_ms > tick_ms
            if sid == leader or is_known_to_leader:
                contacts_ms.append(at_ms)
        if now_ms - max(contacts_ms) < session.timeout_ms - 1:  # clocks count whole ms
            self.report(Verdict("session-cut-short", (leader,), "", session_id))

    def check_expiry(self, leader: Server, now_ms: float) -> None:
        """Check that a leader keeps no session that has been silent for too long."""
        sid = leader.membership.me
        healthy_since_ms = max(
            [self.serving_since_ms[sid], *self.last_fault_ms.values()]
        )
        slack_ms = _EXPIRY_SLACK_TICKS * leader.config.tick_ms
        for session_id in leader.service.tree.sessions:
            session = self.sessions.get(session_id)
            if session is None or session.closing:
                continue
            heard_ms = max([healthy_since_ms, *(at_ms for at_ms, _ in session.heard)])
            if now_ms - heard_ms > session.timeout_ms + slack_ms:
                self.report(Verdict("session-outlives", (sid,), session=session_id))

    def committed(self, sid: int, txn: TxnResult, now_ms: float) -> None:
        """Check a transaction when the first server applies it."""
        session = self.sessions.get(txn.session)
        if session is None:
            return
        if txn.type == Op.CLOSE_SESSION:
            session.closing = True
            if not session.closed_zxid:
                session.closed_zxid = txn.zxid
                session.closed_ms = now_ms
        elif txn.triggers and session.closed_zxid:
            path = txn.triggers[0][1]
            self.report(Verdict("dead-session-writes", (sid,), path, txn.session))
