"""Checks the properties of chapter 17 that bind a follower."""

from typing import Any

from labctl.classroom.assignments.replication.handshake import FROM_FOLLOWER, Handshake
from labctl.classroom.assignments.replication.term_checker import (
    PropertyBroken,
    TermChecker,
)
from labctl.classroom.assignments.staged.tape import Call
from node.zxid import show

REPEATED_PROMISE = -1  # in place of ACKEPOCH's currentEpoch


class FollowerChecker(TermChecker):
    """Follows one `Follower` object."""

    def __init__(self, first_call: Call, *, meets_java: bool) -> None:
        super().__init__(first_call, meets_java=meets_java)
        self.committed_zxid = 0  # of the latest COMMIT
        self.received_zxid = self.start.last_zxid
        self._handshake = Handshake(self.start.leader)
        self._repair = ""  # TRUNC or SNAP, until it is carried out
        self._repair_zxid = self.start.last_zxid
        self._history: list[int] = []  # the proposals before NEWLEADER
        self._unacked: set[int] = set()

    def is_conflict(self, call: Call) -> bool:
        """Return whether the call offers an older epoch."""
        is_offer = call.method == "on_leaderinfo"
        return is_offer and call.args[0] < self.start.accepted_epoch

    def _observe(self, method: str, args: tuple[Any, ...]) -> None:
        self._handshake.observe(method)
        match method, *args:
            case "on_leaderinfo", epoch:
                self.epoch = epoch
            case "on_trunc" | "on_snap", zxid:
                self._repair = "TRUNC" if method == "on_trunc" else "SNAP"
                self._repair_zxid = self.received_zxid = zxid
            case "on_proposal", txn:
                self.received_zxid = txn.zxid
                self.unappended.append(txn.zxid)
                self._unacked.add(txn.zxid)
                if not self._handshake.has_passed("NEWLEADER"):
                    self._history.append(txn.zxid)
            case "on_commit", zxid:
                self.committed_zxid = max(self.committed_zxid, zxid)
            case "on_logged", zxid:
                self.durable_zxid = zxid
            case _:
                pass

    def _check_action(self, name: str, args: tuple[Any, ...]) -> None:
        match name, *args:
            case "send", kind, *values:
                self._handshake.check_send(kind)
                self._check_message(kind, values)
            case "truncate", zxid:
                self._check_repair("TRUNC", zxid)
            case ("install_snapshot",):
                self._check_repair("SNAP", self._repair_zxid)
            case "append", _:
                self._check_repaired()
            case "serve", epoch:
                self._check_serve(epoch)
            case _:
                pass
        super()._check_action(name, args)

    def _check_message(self, kind: str, values: list[int]) -> None:
        match kind, *values:
            case "FOLLOWERINFO", int(epoch):
                _check_report("accepted_epoch", epoch, self.start.accepted_epoch)
            case "ACKEPOCH", int(epoch), int(zxid):
                self._check_promise(epoch)
                _check_report("last_zxid", show(zxid), show(self.start.last_zxid))
            case ("ACKLEADER",):
                self._check_may_adopt_epoch()
                self._check_epoch_saved()
            case "ACK", int(zxid):
                if zxid > self.durable_zxid:
                    raise PropertyBroken("ack-early", zxid=zxid, end=self.durable_zxid)
                self._unacked.discard(zxid)
            case _:
                pass

    def _check_promise(self, reported_epoch: int) -> None:
        assert self.epoch is not None
        accepted = self.start.accepted_epoch
        if self.epoch < accepted:
            raise PropertyBroken("older-leader", epoch=self.epoch, accepted=accepted)
        self._check_promise_saved()
        if self.epoch > accepted:
            _check_report("current_epoch", reported_epoch, self.current_epoch)
        elif reported_epoch != REPEATED_PROMISE:
            raise PropertyBroken("promise-repeated", epoch=self.epoch)

    def _check_repair(self, message: str, zxid: int) -> None:
        if (message, zxid) != (self._repair, self._repair_zxid):
            raise PropertyBroken("repair-unasked", message=message)
        self._repair = ""
        self.durable_zxid = self.applied_zxid = zxid

    def _check_repaired(self) -> None:
        """Raise if a TRUNC or SNAP that would change the log is still to be done."""
        if self._repair and self._repair_zxid != self.start.last_zxid:
            raise PropertyBroken(
                "repair-skipped", message=self._repair, zxid=self._repair_zxid
            )
        self._repair = ""

    def _check_may_adopt_epoch(self) -> None:
        if not self._handshake.has_passed("NEWLEADER"):
            raise PropertyBroken("epoch-early")
        self._check_repaired()
        if self._history and self.durable_zxid < self._history[-1]:
            raise PropertyBroken(
                "history-not-durable", zxid=self._history[-1], end=self.durable_zxid
            )

    def _check_serve(self, epoch: int) -> None:
        if not self._handshake.has_passed("UPTODATE"):
            raise PropertyBroken("follower-serves-early")
        self._check_epoch(epoch)
        for zxid in self._history:
            if self.applied_zxid < zxid <= self.committed_zxid:
                raise PropertyBroken("history-unapplied", zxid=zxid)

    def _check_committed(self, zxid: int) -> None:
        if zxid > self.committed_zxid:
            raise PropertyBroken("apply-uncommitted", zxid=zxid)

    def _check_omissions(self) -> None:
        message = self._handshake.next_message
        must_leave = self.epoch is not None and self.epoch < self.start.accepted_epoch
        if message in FROM_FOLLOWER and not must_leave:
            kind = "ackleader-unsent" if message == "ACKLEADER" else "leader-unanswered"
            raise PropertyBroken(kind, message=message)
        if not self._handshake.has_passed("UPTODATE"):
            return
        if self.unappended:
            raise PropertyBroken("never-appended", zxid=self.unappended[0])
        if self.unapplied and self.unapplied[0] <= self.committed_zxid:
            raise PropertyBroken("never-applied", zxid=self.unapplied[0])
        if self.meets_java:
            for zxid in sorted(self._unacked):
                if self.committed_zxid < zxid <= self.durable_zxid:
                    raise PropertyBroken("java-ack", zxid=zxid)


def _check_report(name: str, reported: object, actual: object) -> None:
    if reported != actual:
        raise PropertyBroken("wrong-report", name=name, used=reported, actual=actual)
