"""Tracks the client shown in the picture: its requests, replies and messages.

All of a lab's clients are drawn as one; a named client's requests show its name.
"""

from typing import Any

from labctl.events.lab_events import ClientDid
from labctl.pictures.alarms import Alarm
from labctl.pictures.requests import client_of, request_of
from labctl.pictures.writes import WRITE_OPS, Write, acknowledged_zxid, label_of
from node.events import Record
from node.zxid import epoch_of

CLIENT = -1  # its id as the end of a message
_RECEIPTS_MAX = 4

Receipt = dict[str, Any]
Message = dict[str, Any]


class Client:
    """Tracks each client request's status, such as waiting, ok, read or lost."""

    def __init__(self) -> None:
        self.receipts: list[Receipt] = []
        self.sent = 0  # messages; their numbers are negative, unlike the servers'

    def update(
        self, number: int, record: Record, proposed: list[Write]
    ) -> list[Message]:
        """Apply record `number`; return the messages that the client sent or got."""
        messages = []
        # A real server may publish a proposal after the client has the reply.
        ok_zxids = [
            receipt["zxid"] for receipt in self.receipts if receipt["status"] == "ok"
        ]
        for write in proposed:
            if write.via_sid is not None and hex(write.zxid) not in ok_zxids:
                messages += self._request(number, write, write.via_sid, record.node)
        if isinstance(record.event, ClientDid):
            messages += self._reply_messages(number, record.event)
        self.receipts = self.receipts[-_RECEIPTS_MAX:]
        return messages

    def mark(self, alarm: Alarm) -> None:
        """Mark the receipts that a new alarm contradicts."""
        if alarm.kind in ("stale", "diverged"):
            *earlier, read = self.receipts
            self.receipts = [*earlier, read | {"status": alarm.kind}]
        elif alarm.kind == "lost":
            self.receipts = [
                receipt | {"status": "lost"}
                if any(_vouches_for(receipt, write) for write in alarm.missing)
                else receipt
                for receipt in self.receipts
            ]

    def _request(
        self, number: int, write: Write, via_sid: int, leader: int
    ) -> list[Message]:
        receipt = _new_receipt(write.label, "waiting", write.zxid, write.path)
        self.receipts = [*self.receipts, receipt]
        hops = [(CLIENT, via_sid)]
        if via_sid != leader:
            hops.append((via_sid, leader))
        block = {"blocks": [write.block()]}
        return [self._message("REQUEST", hop, number, "") | block for hop in hops]

    def _reply_messages(self, number: int, event: ClientDid) -> list[Message]:
        label = label_of(request_of(event))
        zxid = acknowledged_zxid(event)
        status = _reply_status(event)
        if event.op == "get" and status == "read":
            label = label_of(f"get {event.path} {event.value}")
        receipt = _new_receipt(label, status, zxid, event.path)
        pending = self._pending_receipt(event, zxid)
        if pending:
            receipt = pending | {"status": status}
            self.receipts = [
                receipt if old is pending else old for old in self.receipts
            ]
        else:
            self.receipts = [*self.receipts, receipt]
        if client := client_of(event):
            receipt["label"] = f"{client}: {receipt['label']}"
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
            if not zxid and receipt["path"].startswith(event.path):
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


def _vouches_for(receipt: Receipt, write: Write) -> bool:
    """Return whether the client was told that this write is saved, or has read it."""
    if receipt["status"] == "read":
        return (receipt["path"], receipt["label"]) == (write.path, write.label)
    return (receipt["status"], receipt["zxid"]) == ("ok", hex(write.zxid))


def _reply_status(event: ClientDid) -> str:
    if event.result.startswith("ok"):
        return "ok" if event.op in WRITE_OPS else "read"
    if event.result == "unknown":
        return "unknown"
    is_missing = event.op not in WRITE_OPS and event.result == "NO_NODE"
    return "missing" if is_missing else "error"


def _new_receipt(label: str, status: str, zxid: int, path: str) -> Receipt:
    return {
        "label": label,
        "status": status,
        "zxid": hex(zxid),
        "epoch": epoch_of(zxid),
        "path": path,
    }
