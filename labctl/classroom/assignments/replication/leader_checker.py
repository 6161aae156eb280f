"""Checks the properties of chapter 17 that bind a leader."""

from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from labctl.classroom.assignments.replication.follower_checker import REPEATED_PROMISE
from labctl.classroom.assignments.replication.handshake import (
    FROM_FOLLOWER,
    HANDSHAKE_METHODS,
    Handshake,
)
from labctl.classroom.assignments.replication.histories import Histories
from labctl.classroom.assignments.replication.term_checker import (
    PropertyBroken,
    TermChecker,
)
from labctl.classroom.assignments.staged.tape import Call


@dataclass
class Link:
    """What has passed on the connection to one follower."""

    peer: int
    handshake: Handshake
    last_zxid: int = 0  # of the follower's log, once all that was sent has arrived
    committed_zxid: int = 0
    history_zxid: int = 0  # `last_zxid` at NEWLEADER
    owed_commit_zxid: int = 0  # the end of the leader's tree at NEWLEADER


class LeaderChecker(TermChecker):
    """Follows one `Leader` object."""

    def __init__(
        self, first_call: Call, need: int, histories: Histories, *, meets_java: bool
    ) -> None:
        super().__init__(first_call, meets_java=meets_java)
        self.history = histories.up_to(self.start.last_zxid)  # and each request
        self.links: dict[int, Link] = {}
        self.acked: dict[int, int] = {}  # by each follower that has sent ACKLEADER
        self._highest_acks: dict[int, int] = {}  # also those that a repair has undone
        self._need = need
        self._is_serving = False
        self._histories = histories
        self._committed_zxid = self.start.last_zxid
        self._reported = {self.sid: self.accepted_epoch}
        self._promised = {self.sid}
        self._repeated_promises: set[int] = set()
        self._newer_followers: set[int] = set()

    def is_conflict(self, call: Call) -> bool:
        """Return whether a follower needs a repair, or its promise must not count."""
        if call.method != "on_ackepoch":
            return False
        sid, epoch, zxid = call.args
        if zxid not in self.history or zxid > self._committed_zxid:
            return True
        is_awaited = len(self._promised) < self._need and sid not in self._promised
        return is_awaited and (epoch == REPEATED_PROMISE or self._is_newer(epoch, zxid))

    def _is_newer(self, epoch: int, zxid: int) -> bool:
        return (epoch, zxid) > (self.start.current_epoch, self.start.last_zxid)

    def _observe(self, method: str, args: tuple[Any, ...]) -> None:
        match method, *args:
            case "on_followerinfo", sid, epoch:
                self.links[sid] = Link(sid, Handshake(sid))
                self._reported.setdefault(sid, epoch)
            case "on_ackepoch", sid, epoch, zxid:
                self._observe_promise(sid, epoch, zxid)
            case "on_ackleader", sid:
                self._observe_ack(sid, self.links[sid].history_zxid)
            case "on_ack", sid, zxid if sid in self.acked:
                self._observe_ack(sid, zxid)
            case "on_request", txn:
                self.history.append(txn.zxid)
                self.unappended.append(txn.zxid)
            case "on_logged", zxid:
                self.durable_zxid = zxid
            case "on_disconnect", sid:
                self.links.pop(sid, None)
            case _:
                pass
        if method in HANDSHAKE_METHODS:
            self.links[args[0]].handshake.observe(method)

    def _observe_promise(self, sid: int, epoch: int, zxid: int) -> None:
        self.links[sid].last_zxid = zxid
        if epoch == REPEATED_PROMISE:
            self._repeated_promises.add(sid)
        elif self._is_newer(epoch, zxid):
            self._newer_followers.add(sid)
        else:
            self._promised.add(sid)

    def _observe_ack(self, sid: int, zxid: int) -> None:
        for acks in (self.acked, self._highest_acks):
            acks[sid] = max(acks.get(sid, 0), zxid)

    def _check_action(self, name: str, args: tuple[Any, ...]) -> None:
        match name, *args:
            case "send", sid, kind, *values if sid in self.links:
                self.links[sid].handshake.check_send(kind)
                self._check_message(self.links[sid], kind, values)
            case "disconnect", sid:
                self.links.pop(sid, None)
            case "serve", epoch:
                self._histories.begin_epoch(epoch, self.start.last_zxid)
                self._is_serving = True
                self._check_established()
                self._check_epoch(epoch)
            case _:
                super()._check_action(name, args)

    def _check_message(self, link: Link, kind: str, values: list[Any]) -> None:
        match kind:
            case "LEADERINFO":
                self._check_leaderinfo(*values)
            case "PROPOSAL":
                self._check_proposal(link, values[0].zxid)
            case "COMMIT":
                self._check_commit(link, *values)
            case "NEWLEADER":
                self._check_newleader(link, *values)
            case "UPTODATE":
                self._check_uptodate(link)
            case _:
                self._check_sync(link, kind, *values)

    def _check_leaderinfo(self, epoch: int) -> None:
        if self.epoch is None:
            self._check_majority("few-reports", self._reported)
            below = [sid for sid, old in self._reported.items() if old < epoch]
            if self.sid not in below or len(below) < self._need:
                accepted, peer = max((old, sid) for sid, old in self._reported.items())
                raise PropertyBroken(
                    "epoch-not-new", epoch=epoch, peer=peer, accepted=accepted
                )
            self.epoch = epoch
        self._check_epoch(epoch)

    def _check_may_adopt_epoch(self) -> None:
        for kind, sids in (
            ("promise-counted-twice", self._repeated_promises - self._promised),
            ("newer-follower", self._newer_followers),
        ):
            if len(self._promised) < self._need <= len(self._promised | sids):
                raise PropertyBroken(kind, peer=min(sids))
        self._check_majority("few-promises", self._promised)
        self._check_promise_saved()

    def _check_sync(self, link: Link, kind: str, cut_zxid: int = 0) -> None:
        """Check a DIFF, TRUNC or SNAP, which must keep exactly what is committed."""
        self._check_may_adopt_epoch()
        # Every log holds all committed txns up to its own end.
        limit = min(link.last_zxid, self._committed_zxid)
        shared_zxid = max(zxid for zxid in self.history if zxid <= limit)
        params = {"peer": link.peer, "end": link.last_zxid, "shared": shared_zxid}
        if kind == "DIFF" and shared_zxid != link.last_zxid:
            raise PropertyBroken("wrong-diff", **params)
        if kind == "TRUNC" and shared_zxid != cut_zxid:
            raise PropertyBroken("wrong-trunc", zxid=cut_zxid, **params)
        if kind == "SNAP" and shared_zxid > self.applied_zxid:
            raise PropertyBroken("stale-snap", **params)
        link.last_zxid = self.applied_zxid if kind == "SNAP" else shared_zxid
        link.committed_zxid = link.last_zxid
        if link.peer in self.acked:
            self.acked[link.peer] = min(self.acked[link.peer], link.last_zxid)

    def _check_proposal(self, link: Link, zxid: int) -> None:
        params = {"peer": link.peer, "zxid": zxid}
        if zxid <= link.last_zxid:
            raise PropertyBroken("proposal-repeated", **params)
        if zxid != (next_zxid := self.zxid_after(link.last_zxid)):
            raise PropertyBroken("proposal-skipped", next=next_zxid, **params)
        link.last_zxid = zxid

    def _check_commit(self, link: Link, zxid: int) -> None:
        self._check_committed(zxid)
        params = {"peer": link.peer, "zxid": zxid}
        if zxid > link.last_zxid:
            raise PropertyBroken("commit-unproposed", **params)
        if self.meets_java and zxid != self.zxid_after(link.committed_zxid):
            raise PropertyBroken("java-commit", end=link.committed_zxid, **params)
        link.committed_zxid = max(link.committed_zxid, zxid)

    def _check_newleader(self, link: Link, epoch: int) -> None:
        self._check_epoch(epoch)
        params = {"peer": link.peer, "end": link.last_zxid}
        if link.last_zxid < self.applied_zxid:
            raise PropertyBroken("history-incomplete", zxid=self.applied_zxid, **params)
        if self.meets_java and link.committed_zxid < link.last_zxid:
            raise PropertyBroken("java-newleader", **params)
        link.history_zxid = link.last_zxid
        link.owed_commit_zxid = self.applied_zxid

    def _check_uptodate(self, link: Link) -> None:
        self._check_established()
        if link.committed_zxid < link.owed_commit_zxid:
            raise PropertyBroken(
                "history-uncommitted", peer=link.peer, zxid=link.owed_commit_zxid
            )

    def _check_omissions(self) -> None:
        if self._is_serving and not self.zxid_after(self.applied_zxid):
            for peer, link in self.links.items():
                message = link.handshake.next_message
                if message and message not in FROM_FOLLOWER:
                    raise PropertyBroken(
                        "follower-unanswered", peer=peer, message=message
                    )

    def _check_established(self) -> None:
        self._check_majority("leader-serves-early", {self.sid, *self.acked})
        self._check_epoch_saved()

    def _check_committed(self, zxid: int) -> None:
        if zxid <= self._committed_zxid:
            return
        on_disk = {self.sid: self.durable_zxid, **self.acked}
        holders = {sid for sid, end in on_disk.items() if end >= zxid}
        former = {sid for sid, end in self._highest_acks.items() if end >= zxid}
        if len(holders) < self._need <= len(holders | former):
            raise PropertyBroken("ack-undone", zxid=zxid, peer=min(former - holders))
        if not holders:
            raise PropertyBroken("commit-unlogged", zxid=zxid)
        self._check_majority("commit-early", holders, zxid=zxid)
        self._committed_zxid = zxid

    def _check_majority(self, kind: str, sids: Collection[int], **params: int) -> None:
        if len(sids) < self._need:
            nodes = tuple(sorted(sids))
            raise PropertyBroken(kind, nodes=nodes, need=self._need, **params)

    def zxid_after(self, zxid: int) -> int:
        """Return the next zxid of the leader's history; 0 at its end."""
        return next((later for later in self.history if later > zxid), 0)
