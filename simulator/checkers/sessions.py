"""Checks that sessions never expire early or revive, and have one owning server.

The node's own session tracker is not used. A session is active when a client's bytes or
a learner's packet about it reach the leader. A learner must report its active sessions.
Once a session has moved, its old server may not act for it. Time in which the leader
was stalled does not count toward a timeout.
"""

from collections.abc import Mapping
from typing import NamedTuple

from node.wire.client import Op
from node.wire.jute import read
from node.wire.txn import HEADER_BYTES, CreateSessionTxn, TxnHeader, header_of
from node.zxid import epoch_of
from simulator.checkers.model import Model
from simulator.checkers.violation import Violation


class ResumeRequest(NamedTuple):
    """A session's state at the time its client asked to resume it."""

    session: int
    ended: int  # zxid that closed it; 0 if it was alive


class SessionMove(NamedTuple):
    """A session's move to a new connection."""

    epoch: int
    proposed: int  # the newest zxid that its leader had proposed by then
    connection: int  # the new one; see `simulator.checkers.writes.Write`


class SessionChecker:
    """Checks the lifetime and ownership of all sessions."""

    def __init__(self, model: Model) -> None:
        """`model` holds the sessions that the ensemble has committed."""
        self.model = model
        self.timeouts_ms: dict[int, int] = {}  # of all that were ever proposed
        self.closing: set[int] = set()  # sessions with a proposed close
        self.heard: dict[int, dict[int, int]] = {}  # leader -> session -> running ms
        self.last_step_ms: dict[int, int] = {}  # server -> when it last took a step
        self.stalled_ms: dict[int, int] = {}  # server -> total time it was stalled
        self.unreported: dict[int, set[int]] = {}  # learner -> sessions since its PING
        self.newest: dict[int, int] = {}  # epoch -> the last zxid proposed
        self.moves: dict[int, list[SessionMove]] = {}

    # --- no early expiry ------------------------------------------------------------

    def record_step(self, sid: int, now_ms: int, gap_max_ms: float) -> None:
        """Record a server's step; a gap above `gap_max_ms` counts as a stall."""
        gap_ms = now_ms - self.last_step_ms.get(sid, now_ms)
        self.last_step_ms[sid] = now_ms
        if gap_ms > gap_max_ms:
            stall_ms = int(gap_ms - gap_max_ms)
            self.stalled_ms[sid] = self.stalled_ms.get(sid, 0) + stall_ms

    def _running_ms(self, sid: int, now_ms: int) -> int:
        return now_ms - self.stalled_ms.get(sid, 0)

    def on_start_serving(self, sid: int, *, leading: bool, now_ms: int) -> None:
        """Record that a server starts serving; a leader resets all timeouts."""
        self.unreported[sid] = set()
        if leading:
            self.heard[sid] = dict.fromkeys(
                self.timeouts_ms, self._running_ms(sid, now_ms)
            )

    def proposed(self, sid: int, entry: bytes, now_ms: int) -> None:
        """Record a proposal, and any session that it creates or closes."""
        header = header_of(entry)
        epoch = epoch_of(header.zxid)
        session = header.session
        self.newest[epoch] = max(header.zxid, self.newest.get(epoch, 0))
        if header.type == Op.CREATE_SESSION:
            txn = read(CreateSessionTxn, entry, HEADER_BYTES)[0]
            self.timeouts_ms[session] = txn.timeout_ms
            self.leader_heard(sid, session, now_ms)
        elif header.type == Op.CLOSE_SESSION:
            self.closing.add(session)

    def leader_heard(self, sid: int, session: int, now_ms: int) -> None:
        """Record that the leader has heard from a session."""
        self.heard.setdefault(sid, {})[session] = self._running_ms(sid, now_ms)

    def on_touch_at_learner(self, sid: int, session: int) -> None:
        """Record that a learner has heard from a session."""
        if session in self.timeouts_ms:  # else it is a local session
            self.unreported.setdefault(sid, set()).add(session)

    def check_ping(self, sid: int, touches: Mapping[int, int]) -> None:
        """Check that a learner's PING reply lists every session it heard from."""
        missing = self.unreported.get(sid, set()) - touches.keys()
        if missing:
            names = ", ".join(f"{session:#x}" for session in sorted(missing))
            raise Violation(f"Session life: n{sid} heard of {names}, in vain")
        self.unreported[sid] = set()

    def expired(self, sid: int, session: int, now_ms: int) -> None:
        """Check that an expired session was silent for its whole timeout."""
        last_touch_ms = self.heard.get(sid, {}).get(session)
        timeout_ms = self.timeouts_ms.get(session, 0)
        if last_touch_ms is None:
            return
        silent_ms = self._running_ms(sid, now_ms) - last_touch_ms
        if silent_ms < timeout_ms:
            raise Violation(
                f"Session life: n{sid} expired {session:#x} after"
                f" {silent_ms} of {timeout_ms} ms in which n{sid} was running"
            )

    # --- no revival -----------------------------------------------------------------

    def resume_requested(self, session: int) -> ResumeRequest:
        """Record that a client asks to open or resume a session."""
        return ResumeRequest(session, self.model.ended.get(session, 0))

    def refused(self, request: ResumeRequest, epoch: int) -> None:
        """Check that a session that a server calls expired has really ended."""
        session = request.session
        alive = session in self.model.sessions and session not in self.closing
        if alive and epoch_of(self.model.created[session]) <= epoch:
            raise Violation(f"Session life: {session:#x} was refused, nothing ended it")

    def resumed(self, request: ResumeRequest, session: int, epoch: int) -> None:
        """Check that a resumed session is the requested one, and is still alive."""
        if not request.session:
            return
        if session != request.session:
            raise Violation(f"Session {request.session:#x} came back as {session:#x}")
        if request.ended and epoch_of(request.ended) <= epoch:
            raise Violation(
                f"Session death: {session:#x} was revalidated in epoch {epoch},"
                f" {request.ended:#x} had ended it"
            )

    # --- one server at a time -------------------------------------------------------

    def on_session_moved(self, session: int, epoch: int, connection: int) -> None:
        """Record that a session moved to a new connection in that epoch."""
        move = SessionMove(epoch, self.newest.get(epoch, epoch << 32), connection)
        self.moves.setdefault(session, []).append(move)

    def agreed(self, header: TxnHeader, connection: int) -> None:
        """Check that a committed write did not come from an abandoned connection."""
        for move in self.moves.get(header.session, ()):
            same_leader = move.epoch == epoch_of(header.zxid)
            if (
                same_leader
                and header.zxid > move.proposed
                and connection < move.connection
            ):
                raise Violation(
                    f"Ownership: {header.zxid:#x} was asked on a connection that"
                    f" {header.session:#x} had left before {move.proposed:#x}"
                )
