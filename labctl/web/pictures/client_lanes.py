"""The clients' lanes of a space-time diagram: their messages and their sessions.

The first few clients that are named, or are not labctl's, have a lane each, and all
others share one. No record says when a request left its client, so it is drawn where
the client began to wait, and never later than the proposal that it caused. A client
whose requests are not recorded shows only the writes that the leader proposed for it.
"""

from collections.abc import Iterable
from typing import NamedTuple

from labctl.base.console.glyphs import escape_controls
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.recording import Recording
from labctl.core.events.requests import (
    client_of,
    command_of,
    format_reply,
    shortened,
)
from labctl.core.events.session import SessionChange
from labctl.core.narration.timeline import fold, start_sessions
from labctl.web.pictures.messages import Arrow
from node.events import client_events, events, fault_events
from node.events.client_events import WRITE_OPS, ClientDid
from node.events.events import Record

CLIENT = "client"  # the purpose of these arrows
SHARED_LANE = -1  # lanes of clients are negative, unlike the ids of servers
NAMED_LANES_MAX = 4  # further named clients use the shared lane
_LABEL_MAX = 32  # characters
_SEARCH_MAX = 500  # records between a request and its reply
_LAG_MAX_MS = 20  # a server may record a commit this long after it has acted on it

# The steps of one record, in the order in which they are drawn.
_CLIENT_SENDS, _SERVER_RECEIVES, _RECORDED, _CLIENT_RECEIVES = -2, -1, 0, 1


class ClientMark(NamedTuple):
    """The end of a session, a request that got no reply, or a gap in the recording."""

    number: int
    lane: int
    state: str  # expired | closed | unanswered | failed | unrecorded


class ClientLanes(NamedTuple):
    """Everything that a diagram shows of clients."""

    names: dict[int, str]  # by lane, from left to right; the shared lane's is ""
    arrows: list[Arrow]
    marks: list[ClientMark]
    sessions: list[tuple[int, int, int]]  # lane, first record, last record


class _Proposal(NamedTuple):
    """A transaction that a leader proposed for a connected client."""

    number: int
    zxid: int
    leader: int
    server: int  # the client's
    lane: int
    request: str  # "" if it was refused, or only closes the session


def client_lanes(run: Recording) -> ClientLanes:
    """Return the clients' part of the diagram of a whole run."""
    builder = _Builder(run)
    for number, (record, cluster) in enumerate(fold(run), start=1):
        builder.apply(number, record, cluster)
    return builder.finish()


class _Builder:
    """Collects proposals and replies, and pairs them once it has seen them all."""

    def __init__(self, run: Recording) -> None:
        self.records = run.records
        self.sids = {*run.voters, *run.observers}
        self.sessions = start_sessions(run)
        self.lanes: dict[str, int] = {}  # by name
        self.session_lanes: dict[int, int] = {}  # also of sessions that have ended
        self.opened: dict[int, int] = {}  # by open named session: its first record
        self.proposals: dict[int, list[_Proposal]] = {}  # by zxid, which may be reused
        self.proposals_at: dict[int, list[_Proposal]] = {}  # by record
        self.answered: set[_Proposal] = set()
        self.replies: list[tuple[int, int, ClientDid]] = []  # record, lane, event
        self.result = ClientLanes({}, [], [], [])

    def apply(self, number: int, record: Record, cluster: ClusterState) -> None:
        event = record.event
        for change in self.sessions.update(record, cluster):
            self._apply_change(number, change, cluster)
        match event:
            case events.TxnsProposed():
                self._add_proposals(number, record)
            case ClientDid():
                lane = self._lane(client_of(event))
                if event.by_server:  # an excerpt may lack the start of its session
                    lane = self._lane(self.sessions.name_of(event.session))
                    self.session_lanes[event.session] = lane
                self.replies.append((number, lane, event))
            case _ if hasattr(event, "session"):
                self._add_server_view(number, record)
            case _:
                pass

    def finish(self) -> ClientLanes:
        for number, lane, event in self.replies:
            self._add_exchange(number, lane, event)
        for proposals in self.proposals_at.values():
            for proposal in proposals:
                if proposal.request and proposal not in self.answered:
                    ends = (proposal.lane, proposal.server)
                    self._request(proposal.number, ends, proposal.request)
                    self._forward(proposal.number, proposal)
        for session, first in self.opened.items():
            self._add_session(session, first, len(self.records))
        self.result.names.update({lane: name for name, lane in self.lanes.items()})
        self.result.names[SHARED_LANE] = ""
        return self.result

    def _lane(self, name: str) -> int:
        if name and name not in self.lanes and len(self.lanes) < NAMED_LANES_MAX:
            self.lanes[name] = SHARED_LANE - 1 - len(self.lanes)
        return self.lanes.get(name, SHARED_LANE)

    def _add_proposals(self, number: int, record: Record) -> None:
        event = record.event
        requests = zip(event.requests, event.sessions, strict=False)
        for zxid, (request, session) in enumerate(requests, start=event.first):
            server = self.sessions.get(session).last_server
            if server is not None and not self.sessions.get(session).is_over:
                lane = self.session_lanes.get(session, SHARED_LANE)
                proposal = _Proposal(number, zxid, record.node, server, lane, request)
                self.proposals.setdefault(zxid, []).append(proposal)
                self.proposals_at.setdefault(number, []).append(proposal)

    def _apply_change(
        self, number: int, change: SessionChange, cluster: ClusterState
    ) -> None:
        record, session = change.record, change.after
        lane = self.session_lanes.get(session.id, SHARED_LANE)
        match event := record.event:
            case events.SessionOpened(reattached=True):
                self._request(number, (lane, record.node), "reconnect")
            case events.SessionOpened() if self.sessions.is_lasting(session):
                name = self.sessions.name_of(session.id)
                self.session_lanes[session.id] = self._lane(name)
                self.opened[session.id] = number
            case events.SessionClosed() if session.timeout_ms:
                # Nobody would notice the end of a single command's session.
                if session.has_expired or event.ephemerals or session.id in self.opened:
                    state = "expired" if session.has_expired else "closed"
                    self.result.marks.append(ClientMark(number, lane, state))
                if session.id in self.opened:
                    self._add_session(session.id, self.opened.pop(session.id), number)
            case client_events.WatchFired():
                sent = self._commit_after(number, record.node) or number
                faults = session.faults(cluster).values()
                is_cut_off = any(fault.action == "isolate" for fault in faults)
                news = event.change.removeprefix("NODE_").lower().replace("_", " ")
                label, numbers = (
                    f"{event.path} {news}",
                    (sent, 0 if is_cut_off else sent),
                )
                self._send("EVENT", (record.node, lane), label, numbers)
            case _:
                pass

    def _add_session(self, session: int, first: int, last: int) -> None:
        if self.session_lanes[session] != SHARED_LANE:
            self.result.sessions.append((self.session_lanes[session], first, last))

    def _add_server_view(self, number: int, record: Record) -> None:
        """Add the messages that only the client's server records."""
        event = record.event
        lane = self.session_lanes.get(event.session, SHARED_LANE)
        inward, outward = (lane, record.node), (record.node, lane)
        match event:
            case events.SessionRefused(is_abandoned=False):
                self._request(number, inward, "connect")
                answer = "SESSION_EXPIRED" if event.why == "expired" else "refused"
                self._send("REPLY", outward, answer, (number, number))
            case fault_events.RequestLost():
                self._send("REQUEST", inward, f"{event.op} {event.path}", (number, 0))
            case fault_events.ReplyLost():
                if event.op not in WRITE_OPS or event.outcome.error:
                    self._request(number, inward, f"{event.op} {event.path}")
                sent = self._commit_after(number, record.node) or number
                self._send("REPLY", outward, event.outcome.name, (sent, 0))
            case client_events.ClientUnrecorded(is_over=False):
                self.result.marks.append(ClientMark(number, lane, "unrecorded"))
            case _:
                pass

    def _add_exchange(self, number: int, lane: int, event: ClientDid) -> None:
        """Add a request and its reply."""
        if event.outcome.is_unknown or event.outcome.error == "SESSION_EXPIRED":
            state = "unanswered" if event.outcome.is_unknown else "failed"
            self.result.marks.append(ClientMark(number, lane, state))
            return
        began = self._first_record_of(number, event)
        sent = number
        if proposal := self._proposal_of(event, began, number):
            self.answered.add(proposal)
            began = min(began, proposal.number)
            self._forward(began, proposal)
            sent = self._commit_of(proposal, number) or max(number, proposal.number)
        self._request(began, (lane, event.node), command_of(event))
        reply = format_reply(event) + (f" ×{event.times}" if event.times > 1 else "")
        self._send("REPLY", (event.node, lane), reply, (sent, max(sent, number)))

    def _first_record_of(self, number: int, event: ClientDid) -> int:
        """Return the first record since the request was sent on an open session."""
        earliest = max(1, number - _SEARCH_MAX)
        while number > earliest:
            earlier = self.records[number - 2]
            is_opening = isinstance(earlier.event, events.SessionOpened)
            if is_opening and earlier.node == event.node:
                break
            if isinstance(earlier.event, ClientDid):
                is_other = event.by_server and earlier.event.session != event.session
                if earlier.event.client == event.client and not is_other:
                    break
            elif earlier.at_ms < event.began_ms:
                break
            number -= 1
        return number

    def _proposal_of(self, event: ClientDid, began: int, end: int) -> _Proposal | None:
        """Return the proposal of a write; the reply to a refused one has no zxid."""
        candidates: Iterable[_Proposal] = ()
        if zxid := event.written_zxid:
            candidates = self.proposals.get(zxid, ())
        elif event.op in WRITE_OPS:
            candidates = (
                proposal
                for number in range(began, end)
                for proposal in self.proposals_at.get(number, ())
                if not proposal.request and proposal.server == event.node
            )
        return min(candidates, key=lambda p: abs(p.number - end), default=None)

    def _commit_of(self, proposal: _Proposal, reply_number: int) -> int:
        """Return the record with which the client's server committed a write, or 0."""
        latest_ms = self.records[reply_number - 1].at_ms + _LAG_MAX_MS
        return self._commit(proposal.number, proposal.server, proposal.zxid, latest_ms)

    def _commit_after(self, number: int, server: int) -> int:
        """Return the commit that made a server send something, or 0."""
        # The server records what it sends first, and the commit in the same instant.
        return self._commit(number, server, 0, self.records[number - 1].at_ms + 1)

    def _commit(self, after: int, server: int, zxid: int, latest_ms: float) -> int:
        last = min(after + _SEARCH_MAX, len(self.records))
        for number in range(after + 1, last + 1):
            record = self.records[number - 1]
            if record.at_ms > latest_ms:
                break
            is_commit = isinstance(record.event, events.TxnsCommitted)
            if is_commit and record.node == server and record.event.last >= zxid:
                return number
        return 0

    def _request(self, number: int, ends: tuple[int, int], label: str) -> None:
        steps = (_CLIENT_SENDS, _SERVER_RECEIVES)
        self._send("REQUEST", ends, label, (number, number), steps)

    def _forward(self, number: int, proposal: _Proposal) -> None:
        if proposal.server != proposal.leader:
            ends = (proposal.server, proposal.leader)
            steps = (_SERVER_RECEIVES, _RECORDED)
            self._send("FORWARD", ends, "REQUEST", (number, proposal.number), steps)

    def _send(
        self,
        kind: str,
        ends: tuple[int, int],
        label: str,
        numbers: tuple[int, int],
        steps: tuple[int, int] = (_RECORDED, _CLIENT_RECEIVES),
    ) -> None:
        if max(ends) not in self.sids:  # its server was not recorded
            return
        label = shortened(" ".join(escape_controls(label).split()), _LABEL_MAX)
        ids = tuple(filter(None, numbers))
        arrow = Arrow(kind, CLIENT, *ends, *numbers, label, ids, steps=steps)
        self.result.arrows.append(arrow)
