"""Checks the properties of chapter 17 that bind a leader and a follower alike.

A checker sees only the calls into the student's class and the calls that the class
makes. It asks whether the server *knew* that an action was safe, so a mistake is found
in the first run that makes it, without the bad luck that would turn it into harm.
"""

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Mapping
from pathlib import PurePath
from typing import Any, NamedTuple

from labctl.base.usercode.failures import describe_failure
from labctl.classroom.assignments.staged.lab import ERROR
from labctl.classroom.assignments.staged.tape import Call
from node.events.service_events import ReplicationCodeFailed
from node.usercode.actions import Action
from node.usercode.replication_lab import Term
from node.usercode.runner import CodeFailure


class PropertyBroken(Exception):
    """An action is a mistake. Its text is `replication.broken.KIND`."""

    def __init__(self, kind: str, **params: object) -> None:
        super().__init__(kind)
        self.kind = kind
        self.params = params


class Violation(NamedTuple):
    """A mistake, and where it was made."""

    kind: str
    params: Mapping[str, object]
    term: "TermChecker"
    method: str  # of the student's class
    action: Action | None = None  # None if the mistake is an omission
    line: int = 0  # 0: that of the method


class TermChecker(ABC):
    """Follows one `Leader` or `Follower` object until its first mistake."""

    def __init__(self, first_call: Call, *, meets_java: bool) -> None:
        self.sid = first_call.sid
        self.role = first_call.method
        self.start: Term = first_call.args[0]
        self.meets_java = meets_java
        self.calls: list[Call] = []
        self.is_broken = False
        self.epoch: int | None = None  # as in LEADERINFO
        self.accepted_epoch = self.start.accepted_epoch
        self.current_epoch = self.start.current_epoch
        self.durable_zxid = self.applied_zxid = self.start.last_zxid
        self.unappended: deque[int] = deque()
        self.unapplied: deque[int] = deque()  # but appended
        self._appended_zxid = 0

    def check(self, call: Call) -> Violation | None:
        """Follow a call and its actions; return the term's first mistake."""
        if self.is_broken:
            return None
        self.calls.append(call)
        if call.failure:
            return self.failed(call.failure)
        self._observe(call.method, call.args)
        action = None
        try:
            for action in call.actions:
                self._check_action(action.name, action.args)
            action = None
            # Without timers, only `on_logged` is sure to give the code another chance.
            if call.method != self.role and self._appended_zxid <= self.durable_zxid:
                self._check_omissions()
        except PropertyBroken as broken:
            self.is_broken = True
            line = action.line if action else 0
            return Violation(
                broken.kind, broken.params, self, call.method, action, line
            )
        return None

    def failed(self, failure: CodeFailure | ReplicationCodeFailed) -> Violation:
        """Return the violation for an exception, an endless loop or a flood."""
        call = PurePath(
            failure.call
        ).name  # a method, or the file in a temporary folder
        why = describe_failure(failure.kind, call, failure.detail)
        return Violation(ERROR, {"why": why}, self, call, line=failure.line)

    @abstractmethod
    def is_conflict(self, call: Call) -> bool:
        """Return whether this call brings a log or a promise that stage 4 explains."""

    @abstractmethod
    def _observe(self, method: str, args: tuple[Any, ...]) -> None:
        """Note what the lab has told the student's object."""

    @abstractmethod
    def _check_committed(self, zxid: int) -> None:
        """Raise unless the server knows that a majority has this txn on disk."""

    @abstractmethod
    def _check_may_adopt_epoch(self) -> None:
        """Raise unless the server's disk holds the history of the new epoch."""

    @abstractmethod
    def _check_omissions(self) -> None:
        """Raise if the code has put off an action without anything to wait for."""

    def _check_action(self, name: str, args: tuple[Any, ...]) -> None:
        match name, *args:
            case "save_accepted_epoch", epoch:
                if epoch < self.accepted_epoch:
                    raise PropertyBroken(
                        "promise-lowered", epoch=epoch, accepted=self.accepted_epoch
                    )
                self.accepted_epoch = epoch
            case "save_current_epoch", epoch if epoch != self.current_epoch:
                self._check_may_adopt_epoch()
                self._check_epoch(epoch)
                self.current_epoch = epoch
            case "append", txn:
                _take_next(self.unappended, txn.zxid, "append")
                self.unapplied.append(txn.zxid)
                self._appended_zxid = txn.zxid
            case "apply", txn:
                self._check_committed(txn.zxid)
                if txn.zxid in self.unappended:
                    raise PropertyBroken("apply-unlogged", zxid=txn.zxid)
                _take_next(self.unapplied, txn.zxid, "apply")
                self.applied_zxid = txn.zxid
            case _:
                pass

    def _check_epoch(self, epoch: int) -> None:
        if epoch != self.epoch:
            raise PropertyBroken("wrong-epoch", used=epoch, epoch=self.epoch)

    def _check_promise_saved(self) -> None:
        if self.accepted_epoch != self.epoch:
            raise PropertyBroken(
                "promise-unsaved", epoch=self.epoch, accepted=self.accepted_epoch
            )

    def _check_epoch_saved(self) -> None:
        if self.current_epoch != self.epoch:
            raise PropertyBroken(
                "epoch-unsaved", epoch=self.epoch, current=self.current_epoch
            )


def _take_next(zxids: deque[int], zxid: int, action: str) -> None:
    if zxid not in zxids:
        raise PropertyBroken("txn-repeated", action=action, zxid=zxid)
    if zxid != zxids[0]:
        raise PropertyBroken("txn-skipped", action=action, zxid=zxid, next=zxids[0])
    zxids.popleft()
