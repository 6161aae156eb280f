"""Tracks the clients shown in the picture: their requests, replies and messages.

They share one card. Each session is a client of its own, with the name that
`do --client` gave it or else a number, because ZooKeeper orders reads per session.
"""

from collections.abc import Sequence
from typing import Any

from labctl.core.events.lab_events import NodeEnded
from labctl.core.events.requests import client_of, request_of
from labctl.core.events.session import Session
from labctl.core.events.sessions import Sessions
from labctl.web.pictures.alarms import Alarm
from labctl.web.pictures.writes import Write, label_of
from node.events.client_events import WRITE_OPS, ClientDid, ClientUnrecorded
from node.events.events import Record
from node.zxid import epoch_of

CLIENT = -1  # its id as the end of a message
_RECEIPTS_MAX = 4

Receipt = dict[str, Any]
Message = dict[str, Any]


class Clients:
    """Tracks each client request's status, such as waiting, ok, read or lost."""

    def __init__(self) -> None:
        self.receipts: list[Receipt] = []
        self.sent = 0  # messages; their numbers are negative, unlike the servers'
        self._sessions = Sessions()
        # A real server may publish a proposal after the client has the reply.
        self.unproposed_zxids: list[int] = []

    def update(
        self, number: int, record: Record, proposed: list[Write], sessions: Sessions
    ) -> list[Message]:
        """Apply record `number`, after `sessions`; return the clients' messages."""
        self._sessions = sessions
        self._stop_waiting(record.event)
        messages = []
        for write in proposed:
            if write.via_sid is not None and write.zxid not in self.unproposed_zxids:
                messages += self._request(number, write, write.via_sid, record.node)
        if isinstance(record.event, ClientDid):
            messages += self._reply_messages(number, record.event)
        self.receipts = self.receipts[-_RECEIPTS_MAX:]
        return messages

    def _stop_waiting(self, event: object) -> None:
        """Settle the receipts whose replies no server will record."""
        sessions = self._sessions
        if isinstance(event, NodeEnded):
            affected, status = self._last_on(event.sid), "unknown"
        elif isinstance(event, ClientUnrecorded) and event.what == "requests":
            affected, status = [sessions.get(event.session)], "unrecorded"
        else:
            return
        names = {sessions.name_of(it.id) for it in affected if it.is_outside}
        self.receipts = [
            receipt | {"status": status}
            if receipt["status"] == "waiting" and receipt["client"] in names
            else receipt
            for receipt in self.receipts
        ]

    def mark(self, alarm: Alarm | None, returned: list[Write]) -> None:
        """Mark the receipts that a new alarm contradicts; unmark returned writes."""
        if returned:
            self._set_lost(returned, lost=False)
        if alarm and alarm.kind == "lost":
            self._set_lost(alarm.missing, lost=True)
        if alarm and alarm.kind in ("stale", "diverged"):
            *earlier, read = self.receipts
            self.receipts = [*earlier, read | {"status": alarm.kind}]

    def _set_lost(self, writes: Sequence[Write], *, lost: bool) -> None:
        self.receipts = list(self.receipts)  # the last scene holds the old list
        for index, receipt in enumerate(self.receipts):
            told = receipt.get("told") or receipt["status"]
            if any(_vouches_for(receipt, told, write) for write in writes):
                status = "lost" if lost else told
                self.receipts[index] = receipt | {"status": status, "told": told}

    def _sender_of(self, event: ClientDid) -> str:
        """Return who got a reply; without a session, it is the server's newest."""
        session = event.session
        if not session and event.client in ("do", "sh"):
            session = next((it.id for it in reversed(self._last_on(event.node))), 0)
        return client_of(event) or self._sessions.name_of(session)

    def _last_on(self, sid: int) -> list[Session]:
        return [it for it in self._sessions.open() if it.last_server == sid]

    def _request(
        self, number: int, write: Write, via_sid: int, leader: int
    ) -> list[Message]:
        is_recorded = not self._sessions.get(write.session).is_unrecorded
        status = "waiting" if is_recorded else "unrecorded"
        receipt = new_receipt(write.label, status, write.zxid, write.path)
        receipt |= {"client": self._sessions.name_of(write.session), "node": via_sid}
        self.receipts = [*self.receipts, receipt]
        hops = [(CLIENT, via_sid)]
        if via_sid != leader:
            hops.append((via_sid, leader))
        block = {"blocks": [write.block()]}
        return [self._message("REQUEST", hop, number, "") | block for hop in hops]

    def _reply_messages(self, number: int, event: ClientDid) -> list[Message]:
        label = label_of(request_of(event._replace(path=event.created or event.path)))
        zxid = event.written_zxid
        status = _reply_status(event)
        if event.op == "get" and status == "read":
            label = label_of(f"get {event.path} {event.value}")
        pending = self._pending_receipt(event, zxid)
        if pending:
            client = client_of(event) or pending["client"]
            receipt = pending | {"status": status, "client": client}
            self.receipts = [
                receipt if old is pending else old for old in self.receipts
            ]
        else:
            receipt = new_receipt(label, status, zxid, event.path)
            receipt |= {"client": self._sender_of(event), "node": event.node}
            self.receipts = [*self.receipts, receipt]
            self.unproposed_zxids = [*self.unproposed_zxids, zxid][-_RECEIPTS_MAX:]
        if status == "unknown":
            return []
        messages = []
        if not pending:
            question = (
                label if event.op in WRITE_OPS else f"{label_of(request_of(event))}?"
            )
            hop = (CLIENT, event.node)
            messages.append(self._message("REQUEST", hop, number, question))
        answer = {"ok": "OK", "read": label}.get(status, event.result)
        reply = self._message("REPLY", (event.node, CLIENT), number, answer)
        if status in ("missing", "error"):
            reply["failure"] = status
        return [*messages, reply]

    def _pending_receipt(self, event: ClientDid, zxid: int) -> Receipt | None:
        for receipt in self.receipts:
            if receipt["status"] != "waiting" or event.op not in WRITE_OPS:
                continue
            if zxid and receipt["zxid"] == hex(zxid):
                return receipt
            is_same_server = event.node in (receipt["node"], 0)  # 0: not recorded
            is_other = event.by_server and receipt["client"] != self._sender_of(event)
            is_alike = is_same_server and receipt["path"].startswith(event.path)
            if not zxid and is_alike and not is_other:
                return receipt
        return None

    def _message(
        self, kind: str, hop: tuple[int, int], number: int, contents: str
    ) -> Message:
        self.sent += 1
        return {
            "number": -self.sent,
            "kind": kind,
            "purpose": "client",
            "source": hop[0],
            "target": hop[1],
            "sent": number,
            "arrived": number,
            "contents": contents,
        }


def _vouches_for(receipt: Receipt, told: str, write: Write) -> bool:
    """Return whether the client was told that this write is saved, or has read it."""
    if (receipt["path"], receipt["label"]) != (write.path, write.label):
        return False
    return told == "read" or (told, receipt["zxid"]) == ("ok", hex(write.zxid))


def _reply_status(event: ClientDid) -> str:
    if event.outcome.is_ok:
        return "ok" if event.op in WRITE_OPS else "read"
    if event.outcome.is_unknown:
        return "unknown"
    is_missing = event.op not in WRITE_OPS and event.outcome.error == "NO_NODE"
    return "missing" if is_missing else "error"


def new_receipt(label: str, status: str, zxid: int, path: str) -> Receipt:
    """Return a receipt that does not name its client and its server yet."""
    return {
        "label": label,
        "status": status,
        "zxid": hex(zxid),
        "epoch": epoch_of(zxid),
        "path": path,
    }
