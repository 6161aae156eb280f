"""A server for the state search: the real `Peer`, with zxid lists as log and tree.

A learner's link has the learner's sid as its number. Events are plain tuples, so they
can be hashed; what a step sends to the outside is collected in an `Output`.
"""

from collections import deque
from enum import Enum
from typing import NamedTuple

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.limits import Limits
from node.effects import SetTimer, StopTimer, TimerFired
from node.election.machine import SendVote, VoteReceived
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority
from node.peer import Boot, Member, Peer
from node.wire.quorum import Batch
from node.wire.txn import Proposal

SIDS = (1, 2, 3)
# Fields that never change here, or that only say when a timer fires.
IGNORED_FIELDS = frozenset(
    """member membership limits timeouts observers config resend_ms
    last_zxid_per_tick early_losses""".split()
)


class Disk(NamedTuple):
    """A server's durable state, which survives a power cut."""

    log: tuple[int, ...] = ()
    accepted_epoch: int = 0
    current_epoch: int = 0


class Output:
    """The messages that one step sends, and its possible crash points."""

    def __init__(self) -> None:
        self.sent: list[tuple] = []  # kind, receiver, content
        self.crash_points: list[tuple[Disk, int]] = []  # and how much was sent by then


def txn(zxid: int) -> Proposal:
    return Proposal(zxid, b"%32d" % zxid)


def fingerprint(value):
    """Return a hashable copy of an object's state."""
    if value is None or isinstance(value, int | str | bytes | Enum | type):
        return value
    if isinstance(value, dict):
        return tuple(sorted((key, fingerprint(item)) for key, item in value.items()))
    if isinstance(value, set | frozenset):
        return frozenset(value)
    if isinstance(value, tuple | list | deque):
        return type(value).__name__, *map(fingerprint, value)
    fields = getattr(value, "__slots__", None) or sorted(vars(value))
    state = [getattr(value, field) for field in fields if field not in IGNORED_FIELDS]
    return type(value).__name__, *map(fingerprint, state)


class Server:
    """One server of the state search; it is down until its "boot" event."""

    def __init__(self, sid: int, disk: Disk) -> None:
        self.sid = sid
        self.peer: Peer | None = None
        self.log = list(disk.log)
        self.synced_count = len(self.log)
        self.accepted_epoch = disk.accepted_epoch
        self.current_epoch = disk.current_epoch
        self.tree: list[int] = []
        self.incoming_tree: tuple[int, ...] = ()
        self.effects_after_sync: list[list] = []  # effects that wait for the disk
        self.finalizing = False  # the election's last wait is running
        self.listening = False
        self.dialed_sid = 0  # a sid

    def disk(self) -> Disk:
        log = tuple(self.log[: self.synced_count])
        return Disk(log, self.accepted_epoch, self.current_epoch)

    def step(self, event: tuple, output: Output) -> None:
        match event:
            case ("boot",):
                self._boot(output)
            case ("fsync",):
                self.synced_count = len(self.log)
                waiting, self.effects_after_sync = self.effects_after_sync, []
                for effects in waiting:
                    self._perform(effects, output)
            case ("write",):
                self._handle(on.Propose([txn(self.peer.role.next_zxid)]), output)
            case ("timer", name):
                self.finalizing &= name != "finalize"
                self._handle(TimerFired(name), output)
            case ("vote", sender, notification):
                self._handle(VoteReceived(sender, notification, "", 0), output)
            case ("give up",):  # initLimit or syncLimit has passed
                self._perform(
                    self.peer._apply_transitions([do.Abandon("no-quorum")], 0), output
                )
            case _:
                self._handle_link_event(event, output)

    def _handle_link_event(self, event: tuple, output: Output) -> None:
        match event:
            case ("packet", link, kind, pairs):
                self._handle(on.Received(link, Batch(kind, list(pairs))), output)
            case ("tree", _, tree):
                self.incoming_tree = tree
                self._handle(on.TreeReceived(tree[-1] if tree else 0), output)
            case ("link up", link):
                self.dialed_sid = 0
                self._handle(on.LinkUp(link), output)
            case ("link down", link):
                self._handle(on.LinkDown(link, "closed"), output)
                if getattr(self.peer.role, "rejection_reason", ""):
                    self._handle(TimerFired("tick"), output)
            case ("refused",):  # for the last time
                self.peer.role.connection_number = 99
                self._handle(on.DialFailed("", 0, "refused"), output)
            case _:
                raise AssertionError(event)

    def _boot(self, output: Output) -> None:
        self.tree = list(self.log)
        last_zxid = self.log[-1] if self.log else 0
        epochs = self.accepted_epoch, self.current_epoch
        history = History(last_zxid, *epochs, map(txn, self.log))
        membership = Membership(self.sid, Ensemble(Majority(SIDS), ""))
        self.peer = Peer(Member(membership, Limits(2000, 10, 5)), history)
        self._handle(Boot(), output)

    def _handle(self, event, output: Output) -> None:
        self._perform(self.peer.handle(event, 0), output)

    def _perform(self, effects: list, output: Output) -> None:
        for index, effect in enumerate(effects):
            if isinstance(effect, do.Fsync):
                self.effects_after_sync.append(effects[index + 1 :])
                return
            before = self.disk()
            self._perform_disk_effect(effect, output)
            if self.disk() != before:
                output.crash_points.append((self.disk(), len(output.sent)))
            self._serve(effect, output)
            self._perform_network_effect(effect, output)

    def _perform_disk_effect(self, effect, output: Output) -> None:
        match effect:
            case do.Append(proposals):
                self.log += [zxid for zxid, _ in proposals]
            case do.BlockingFsync():
                self.synced_count = len(self.log)
                self.effects_after_sync = []
            case do.SaveEpoch("acceptedEpoch", epoch):
                self.accepted_epoch = epoch
            case do.SaveEpoch("currentEpoch", epoch):
                self.current_epoch = epoch
            case do.Truncate(zxid):
                self._replace_log(
                    [logged_zxid for logged_zxid in self.log if logged_zxid <= zxid]
                )
            case do.AdoptTree():
                self._replace_log(self.incoming_tree)
                self.incoming_tree = ()
            case do.ReadLog(link):
                self._handle(on.LogRead(link, []), output)

    def _replace_log(self, zxids) -> None:
        self.log = list(zxids)
        self.tree = list(zxids)
        self.synced_count = len(zxids)

    def _serve(self, effect, output: Output) -> None:
        match effect:
            case do.Deliver(proposals) | do.ApplyTail(proposals):
                self.tree += [zxid for zxid, _ in proposals]
                if isinstance(effect, do.Deliver) and self.peer.serving:
                    output.sent.append(("shows", 0, tuple(self.tree)))
            case do.Serve(state, epoch):
                if state == "LEADING":
                    output.sent.append(("leads", 0, tuple(self.tree), epoch))
                output.sent.append(("shows", 0, tuple(self.tree)))
            case do.OwnAck():
                self._handle(effect, output)
            case SetTimer("call"):
                self._handle(TimerFired("call"), output)
            case SetTimer("finalize") | StopTimer("finalize"):
                self.finalizing = isinstance(effect, SetTimer)

    def _perform_network_effect(self, effect, output: Output) -> None:
        sent = output.sent
        others = [sid for sid in SIDS if sid != self.sid]
        match effect:
            case SendVote(to, notification):
                sent.append(("vote", to, notification))
            case do.Send(links, runs):
                for to in filter(
                    None, (link or self.peer.upstream_sid for link in links)
                ):
                    sent += [("packet", to, run.type, tuple(run.pairs)) for run in runs]
            case do.SendTree(link):
                sent.append(("tree", link, tuple(self.tree)))
                self._handle(on.TreeSent(link), output)
            case do.Dial(sid):
                self.dialed_sid = sid
            case do.Listen():
                self.listening = True
                self._handle(on.Listening(), output)
            case do.CloseLinks():
                self.listening = False
                self.dialed_sid = 0
                self.incoming_tree = ()
                sent += [("close", sid) for sid in others]
            case do.CloseLink(link):
                sent += [("close", sid) for sid in others if link in (do.UPSTREAM, sid)]
