"""Notices what the picture must not show as healthy.

That is a lost write, two leaders, a stale read, a hole in a log, and two writes with
one zxid. All are read from the servers' logs and the clients' replies, so they need no
planted bug.
"""

from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import GuaranteeBroken, NodeWiped, VerbGiven
from labctl.core.events.requests import request_of
from labctl.core.events.states import LEADING
from labctl.core.narration.guarantees import guarantee_text
from labctl.web.pictures.write_captions import Caption, caption, named
from labctl.web.pictures.writes import Write, Writes, label_of
from node.events import events
from node.events.client_events import ClientDid

_REMEMBERED_MAX = 64  # writes, and paths


class Alarm(NamedTuple):
    """What went wrong, and on which servers."""

    kind: str  # lost | same-epoch | two-leaders | deposed | stale | diverged | hole
    caption: Caption
    nodes: tuple[int, ...]
    missing: tuple[Write, ...] = ()  # from these servers
    is_late: bool = False  # the missing writes are not lost, and may still arrive


class Alarms:
    """Follows a run, and keeps the alarm that the picture shows."""

    def __init__(self) -> None:
        self.shown: Alarm | None = None
        self.raised: Alarm | None = None  # by the last record
        self.broken: Alarm | None = None  # stays while true, until a write is saved
        self.stale: Alarm | None = None  # stays until the next command
        self.harm: Alarm | None = None  # the first that a student's Zab did; it stays
        self.committed: dict[tuple[int, str], Write] = {}  # by zxid and label
        self.saved: list[Write] = []  # their clients were told so
        self.lost: list[Write] = []  # committed, and the newest leader lacks them
        self.returned: list[Write] = []  # lost until the last record
        self.acknowledged: dict[str, tuple[Write, float]] = {}  # by path: what, when
        self.leaders: dict[int, int] = {}  # by epoch
        self.wiped: set[int] = set()  # and not caught up since
        self.disks_at_election: dict[int, list[Write]] = {}

    def update(
        self, record: events.Record, state: ClusterState, writes: Writes
    ) -> None:
        """Apply one record; `state` and `writes` already include it."""
        self.raised = None
        self.returned = []
        sid = record.node
        match record.event:
            case VerbGiven():
                self.stale = None
            case NodeWiped(sid=wiped):
                self.wiped.add(wiped)
            case events.UpToDate():
                self.wiped.discard(sid)
                diverged = _any_divergence(sid, state, writes)
                self.broken = diverged or _hole(sid, state, writes) or self.broken
            case events.TxnsCommitted(first=first, last=last):
                self._remember(writes.between(sid, first, last))
            case events.ElectionDecided(state=role, votes=voters) if role == LEADING:
                self.disks_at_election = {
                    voter: writes.held_by(voter, state)
                    for voter in voters
                    if voter in state.peers
                }
            case events.LeaderEstablished(epoch=epoch) if sid in state.peers:
                repeated = self._repeated_epoch(sid, epoch)
                loss = self._loss(sid, state, writes)
                self.raised = loss or repeated
                if loss or not (self.broken and self.broken.kind == "lost"):
                    self.broken = self.raised or self.broken
            case ClientDid(times=1) as reply:  # a count of repeats comes late
                self._on_reply(reply, state, writes)
            case GuaranteeBroken(kind="two-leaders"):
                rivals = _rival_leaders(state)
                if rivals and rivals.kind == "two-leaders":
                    self.raised = rivals
            case _:
                pass
        if self.broken and not _still_holds(self.broken, state, writes):
            self.broken = None
        self.harm = self.harm or _code_harm(record, state)
        self.shown = self.broken or self.harm or self.stale or _rival_leaders(state)

    def caption_beside_banner(
        self, record: events.Record, usual: Caption | None
    ) -> Caption | None:
        """Return the last record's caption, which must not repeat the banner."""
        if self.returned:
            return caption("returned", write=self.returned[-1].label, node=record.node)
        if self.raised and self.raised != self.shown:
            return self.raised.caption
        if self.raised and isinstance(record.event, GuaranteeBroken):
            return None
        return None if self._has_reported(record.event) else usual

    def _has_reported(self, event: object) -> bool:
        """Whether the event is a verdict on a loss that the picture shows already."""
        if not isinstance(event, GuaranteeBroken) or not event.kind.startswith("lost"):
            return False
        lost = self.broken.missing if self.broken and self.broken.kind == "lost" else ()
        return any(write.path == event.path for write in lost)

    def _remember(self, committed: list[Write]) -> None:
        self.committed.update({(w.zxid, w.label): w for w in committed})
        for key in list(self.committed)[:-_REMEMBERED_MAX]:
            del self.committed[key]

    def _repeated_epoch(self, leader: int, epoch: int) -> Alarm | None:
        earlier = self.leaders.get(epoch, leader)
        self.leaders[epoch] = leader
        if not epoch or earlier == leader:
            return None
        why = "wiped" if self.wiped else ""
        text = caption("same-epoch", why, node=leader, earlier=earlier, epoch=epoch)
        return Alarm("same-epoch", text, (earlier, leader))

    def _loss(self, leader: int, state: ClusterState, writes: Writes) -> Alarm | None:
        """Return an alarm if a new leader lacks a committed write."""
        peer = state.peers[leader]
        decision = peer.ballots.decided
        if decision is None or max(decision.zxid, 0) != peer.log.last:
            return None  # its log is not known, as on a Java server
        held = writes.held_by(leader, state)
        tracked = [*writes.by_zxid.values(), *filter(None, writes.replaced.values())]
        lost = [
            write
            for write in self.committed.values()
            if write.is_among(tracked) and not write.is_among([*held, *self.lost])
        ]
        self.returned = [write for write in self.lost if write.is_among(held)]
        still_lost = [write for write in self.lost if not write.is_among(held)]
        self.lost = [*still_lost, *lost][-_REMEMBERED_MAX:]
        self._remember(held)
        if self.broken and any(w.is_among(self.returned) for w in self.broken.missing):
            lost = [w for w in self.broken.missing if w.is_among(still_lost)] + lost
            self.broken = None
        if not lost:
            return None
        voters = tuple(sorted(decision.votes)) or (leader,)
        why, nodes = self._cause_of_loss(lost[-1], voters, state)
        text = caption("lost", why, write=lost[-1].label, leader=leader, nodes=nodes)
        if lost[-1].is_among(self.saved):
            text = text._replace(what=Text("caption.lost.saved", text.what.params))
        return Alarm("lost", text, voters, tuple(lost))

    def _cause_of_loss(
        self, write: Write, voters: tuple[int, ...], state: ClusterState
    ) -> tuple[str, tuple[int, ...]]:
        """Return why no voter stopped this leader, and the voters concerned."""
        if state.voter_count == 1:
            return "alone", voters
        disks = self.disks_at_election
        if holders := tuple(s for s in voters if write.is_among(disks.get(s, []))):
            return "outvoted", holders
        if wiped := tuple(sid for sid in voters if sid in self.wiped):
            return "wiped", wiped
        return "", voters

    def _on_reply(self, reply: ClientDid, state: ClusterState, writes: Writes) -> None:
        if write := writes.by_zxid.get(reply.written_zxid):
            self._remember([write])
            self.saved = [*self.saved, write][-_REMEMBERED_MAX:]
            self.acknowledged[reply.path] = (write, reply.began_ms + reply.took_ms)
            for path in list(self.acknowledged)[:-_REMEMBERED_MAX]:
                del self.acknowledged[path]
            self.broken = self.stale = None
        elif reply.op == "get" and reply.outcome.is_ok:
            label = label_of(f"{request_of(reply)} {reply.value}")
            if diverged := _divergence(reply.node, label, state, writes):
                self.raised = self.broken = diverged
            elif stale := self._stale_read(reply, label, state, writes):
                self.raised = self.stale = stale

    def _stale_read(
        self, reply: ClientDid, label: str, state: ClusterState, writes: Writes
    ) -> Alarm | None:
        """Return an alarm if a read missed a write acknowledged before it began."""
        if reply.path not in self.acknowledged or reply.node not in state.peers:
            return None
        newest, acknowledged_ms = self.acknowledged[reply.path]
        if label == newest.label or reply.began_ms < acknowledged_ms:
            return None
        held = writes.held_by(reply.node, state)
        is_lost = newest.is_among(self.lost)
        if is_lost:
            is_stale = all(w.zxid < newest.zxid for w in held if w.path == reply.path)
        else:
            is_stale = reply.outcome.zxid < newest.zxid
        if not is_stale:
            return None
        why = "lost" if is_lost else ""
        text = caption("stale", why, node=reply.node, old=label, write=newest.label)
        missing = () if newest.is_among(held) else (newest,)
        return Alarm("stale", text, (reply.node,), missing, is_late=not is_lost)


def _divergence(
    sid: int, label: str, state: ClusterState, writes: Writes
) -> Alarm | None:
    """Return an alarm if a server answered with another write than its leader has."""
    leader = state.leader()
    if not writes.replaced or leader is None or sid not in state.peers:
        return None
    zxids = [w.zxid for w in writes.held_by(sid, state) if w.label == label]
    for other in writes.held_by(leader.sid, state):
        if other.zxid in zxids and other.label != label:
            text = caption("diverged", node=sid, old=label, write=other.label)
            return Alarm("diverged", text, (sid,), (other,))
    return None


def _any_divergence(sid: int, state: ClusterState, writes: Writes) -> Alarm | None:
    """Return an alarm if a server has synchronized, and still differs."""
    if writes.replaced and sid in state.peers:
        for write in writes.held_by(sid, state):
            if alarm := _divergence(sid, write.label, state, writes):
                return alarm
    return None


def _hole(sid: int, state: ClusterState, writes: Writes) -> Alarm | None:
    """Return an alarm if a server's synchronization has skipped a write."""
    leader = state.peers[sid].leader if sid in state.peers else None
    if leader is None or leader not in state.peers:
        return None
    skipped = writes.skipped_in_sync(sid, leader, state)
    if not skipped:
        return None
    text = caption("hole", node=sid, leader=leader, write=named(skipped))
    return Alarm("hole", text, (sid,), tuple(skipped))


def _code_harm(record: events.Record, state: ClusterState) -> Alarm | None:
    """Return an alarm for lost or differing data that no new leader's log shows."""
    event = record.event
    is_report = isinstance(event, GuaranteeBroken | events.TreeDiffers)
    if not (is_report and state.replication_file):
        return None
    if isinstance(event, events.TreeDiffers):
        text = caption("zab.differs", node=record.node)
        return Alarm("diverged", text, (record.node,))
    kind = event.kind.partition("-")[0]
    if kind not in ("lost", "diverged"):
        return None
    return Alarm(kind, caption("zab.harm", harm=guarantee_text(event)), event.nodes)


def with_code_advice(alarm: Alarm, state: ClusterState) -> Alarm:
    """Point to `code check`, and make none of Zab's promises for a student's code."""
    if not state.replication_file or alarm.kind == "stale":
        return alarm
    params = {"why": alarm.caption.why, "file": state.replication_file}
    key = "caption.zab.deposed" if alarm.kind == "deposed" else "caption.zab.check"
    return alarm._replace(caption=alarm.caption._replace(why=Text(key, params)))


def _still_holds(alarm: Alarm, state: ClusterState, writes: Writes) -> bool:
    """Return False once a diverged server no longer differs from a leader."""
    if alarm.kind == "hole":
        return _hole(alarm.nodes[0], state, writes) is not None
    if alarm.kind != "diverged":
        return True
    label = str(alarm.caption.what.params["old"])
    return _divergence(alarm.nodes[0], label, state, writes) is not None


def _rival_leaders(state: ClusterState) -> Alarm | None:
    """Return an alarm while two servers believe that they lead."""
    leaders = [p for p in state.peers.values() if p.state == LEADING and p.serving]
    if len(leaders) < 2:
        return None
    old, new = sorted(leaders, key=lambda peer: peer.epoch)[-2:]
    backers = [peer for peer in state.alive() if peer.voter and peer.leader == old.sid]
    if state.changed_rule and len(backers) >= state.effective_quorum_size:
        text = caption("two-leaders", old=old.sid, new=new.sid)
        return Alarm("two-leaders", text, (old.sid, new.sid))
    why = "" if state.verdict().can_commit else "stalled"
    return Alarm(
        "deposed", caption("deposed", why, old=old.sid, new=new.sid), (old.sid,)
    )
