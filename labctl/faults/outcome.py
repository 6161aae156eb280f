"""Narrate what a fault leads to until things settle: who noticed, when, why."""

import math
from collections.abc import Callable, Sequence
from typing import Any

from labctl.cluster.lab import OpenLab
from labctl.cluster.monitor import EventMonitor, state_from_views
from labctl.cluster.status import LabVerdict, verdict
from labctl.errors import TIMED_OUT, LabError
from labctl.events.cluster_state import ClusterState, NodeState
from labctl.events.quorum import rule_text
from labctl.events.settled import (
    NONE_BLOCKED,
    Blocked,
    fingerprint,
    islands,
    leader_of,
    settled,
)
from labctl.events.states import LEADING
from labctl.faults import stepping
from labctl.i18n.text import Text, text_or_literal
from labctl.runtimes.base import DOWN
from labctl.system import clock
from node import events

SETTLE_LIMIT_S = 40.0
RIPPLE_S = 1.5  # lets connections that were abandoned during a fault close


class SettledCheck:
    """Checks whether a lab has settled while some links are blocked."""

    def __init__(
        self, lab: OpenLab, world: ClusterState, blocked_links: Blocked
    ) -> None:
        self.blocked = blocked_links
        self.partial = islands(world, blocked_links) is None
        patience = lab.topology.sync_limit_s
        # Every node has noticed by syncLimit; allow one more tick to settle.
        self.stable_s = patience * 1.2 + 1.0 if self.partial else 0.0
        self.limit_s = SETTLE_LIMIT_S + patience + self.stable_s
        self.seen: object = None
        self.unsettled: ClusterState | None = None  # no need to check it again

    def __call__(self, world: ClusterState) -> bool:
        """Return whether nothing more will happen, or nothing has changed."""
        if world is self.unsettled or not settled(world, self.blocked):
            self.unsettled = world
            return False
        if not self.partial:
            return True
        before = self.seen
        self.seen = fingerprint(world)
        return before == self.seen


def print_detections(lab: OpenLab, watch: EventMonitor) -> None:
    """Say which running nodes noticed a fault, how soon, and by which rule.

    A connection that ends is noticed at once, and the event's own line says so.
    """
    for sid, record in sorted(watch.losses.items(), key=lambda one: one[1].at_ms):
        at_once = record.event.why in ("closed", "reset")
        if at_once or lab.condition(sid) == DOWN:
            continue
        after = max(0.0, record.at_ms - lab.console.origin_ms) / 1000
        rule = _rule(record.event, lab.topology.sync_limit_s)
        params = {"sid": sid, "after": f"{after:.1f}", "rule": rule}
        lab.console.print(Text("noticed", params))


def _rule(event: Any, patience: float) -> Text:
    params: dict[str, object] = {"limit": f"{patience:g}"}
    if isinstance(event, events.LeadershipLost):
        params |= {"have": len(event.synced), "need": event.need}
        return text_or_literal(f"rule.{event.why}", event.why, params)
    params["peer"] = event.leader if isinstance(event, events.LeaderLost) else event.sid
    if isinstance(event, events.LearnerLost) and event.why == "silent":
        return Text("rule.unanswered", params)  # it may answer PINGs but not PROPOSALs
    return text_or_literal(f"rule.{event.why}", event.why, params)


def refresh_resumed_nodes(
    lab: OpenLab, watch: EventMonitor, sids: Sequence[int]
) -> None:
    """Ask resumed nodes for their state; what they learn later comes as events."""
    end = clock.monotonic() + 5.0
    while clock.monotonic() < end:
        views = lab.look()
        if all(v.answer or not v.up for v in views if v.node.sid in sids):
            watch.cluster = state_from_views(lab.topology, views)._replace(
                rule=watch.cluster.rule
            )
            _report_zombies(watch)
            return
        watch.until(lambda _world: True, 0.2)


def _report_zombies(watch: EventMonitor) -> None:
    """Say so if a resumed node believes that it leads while another does."""
    leader = watch.cluster.leader()
    for peer in watch.cluster.alive():
        if leader is not None and peer.state == LEADING and peer.epoch < leader.epoch:
            params = {"epoch": peer.epoch, "new": leader.sid, "new_epoch": leader.epoch}
            watch.note(peer.sid, Text("zombie", params), Text("zombie.why", params))


def settle(
    lab: OpenLab,
    watch: EventMonitor,
    blocked_links: Blocked = NONE_BLOCKED,
    *,
    stable_s: float = 0.0,
    over: Callable[[], bool] = lambda: False,
) -> bool:
    """Narrate until nothing more will happen, or the fault is over.

    Return whether it settled. LabError if neither happens in time, except in a partial
    partition, where that is only reported.
    """
    rest = SettledCheck(lab, watch.cluster, blocked_links)
    still = max(stable_s, rest.stable_s)
    ended = False
    since = math.inf  # when it came to rest

    def done(world: ClusterState) -> bool:
        nonlocal ended, since
        ended = ended or over()
        now = clock.monotonic()
        since = min(since, now) if rest(world) else math.inf
        return ended or now - since >= still

    if watch.until(done, rest.limit_s):
        return not ended
    if rest.partial:
        lab.console.print(Text("settle.never", {"limit": int(rest.limit_s)}))
        return False
    lab.conclude()
    if rule := watch.cluster.changed_rule:
        leaders = tuple(peer.sid for peer in watch.cluster.leaders())
        key = "settle.leaders" if leaders else "settle.no-leader"
        params = {"limit": int(rest.limit_s), "leaders": leaders}
        message = Text(key, {**params, "rule": rule_text(rule)})
        raise LabError(message, Text("settle.why", {"lab": lab.suffix}), TIMED_OUT)
    raise LabError.of("settle.slow", TIMED_OUT, limit=int(rest.limit_s), lab=lab.suffix)


def skips_settling(lab: OpenLab, watch: EventMonitor) -> bool:
    """Return whether not to wait: the caller says so, or step mode is on."""
    if not lab.settles:
        return True
    if not stepping.is_step_mode(lab):
        return False
    stepping.wait_until_quiet(watch)
    lab.console.print(Text("step.stands", {"lab": lab.suffix}))
    return True


def print_fault_end(lab: OpenLab, fault: str, left_s: float | None) -> None:
    """Say when a fault will end, or how to heal one that has no time limit."""
    params = {"fault": fault, "lab": lab.suffix, "left": f"{max(0.0, left_s or 0):.1f}"}
    lab.console.print(Text("fault.active" if left_s is None else "fault.ends", params))


def print_sides(lab: OpenLab, world: ClusterState, blocked_links: Blocked) -> None:
    """Report the outcome on each side of a partition, if there is one."""
    parts = islands(world, blocked_links)
    if parts is None:
        _say_partial(lab, world)
        return
    for part in parts if len(parts) > 1 else ():
        peers = [world.peers[sid] for sid in part]
        leader = leader_of(world, part)
        params = {
            "part": part,
            "have": len([peer for peer in peers if peer.voter]),
            "need": world.effective_quorum_size,
            "voters": len(world.voters),
            "leader": leader.sid if leader else 0,
            "epoch": leader.epoch if leader else 0,
        }
        lab.console.print(Text("side.leads" if leader else "side.mute", params))


def print_outcome(lab: OpenLab, watch: EventMonitor, *, always: bool = True) -> None:
    """Say who leads now: another, none, or the same and why there was no election.

    Without `always`, report only a change from one leader to another.
    """
    before = verdict(watch.before)
    now = watch.cluster.leader()
    changed = now is not None and (before.leader, before.epoch) != (now.sid, now.epoch)
    if not always and not (changed and before.leader):
        return
    params = {
        "old": before.leader,
        "new": now.sid if now else 0,
        "old_epoch": before.epoch,
        "epoch": now.epoch if now else 0,
        "have": len([p for p in watch.cluster.alive() if p.voter]),
        "need": watch.cluster.effective_quorum_size,
        "voters": len(watch.cluster.voters),
    }
    if now is None and (rule := watch.cluster.changed_rule):
        named = {**params, "rule": rule_text(rule)}
        lab.console.print(Text("outcome.none.changed-rule", named))
        return
    lab.console.print(Text(f"outcome.{_outcome(watch, before, now)}", params))


def _outcome(watch: EventMonitor, before: LabVerdict, now: NodeState | None) -> str:
    if now is None:
        voters = [peer.sid for peer in watch.cluster.alive() if peer.voter]
        return "none-agreed" if watch.cluster.agree(voters) else "none"
    if (before.leader, before.epoch) == (now.sid, now.epoch):
        return "same" if watch.elections == 0 else "same-joined"
    if not before.leader:
        return "first"
    return "again" if before.leader == now.sid else "new"


def _say_partial(lab: OpenLab, world: ClusterState) -> None:
    leader = world.leader()
    alive = [peer.sid for peer in world.alive()]
    if leader is None:
        lab.console.print(Text("partial.none", {"nodes": tuple(alive)}))
        return
    followers = [p.sid for p in world.alive() if p.serving and p.leader == leader.sid]
    params = {
        "leader": leader.sid,
        "epoch": leader.epoch,
        "followers": tuple(sid for sid in followers if sid != leader.sid),
        "out": tuple(sid for sid in alive if sid not in followers),
    }
    lab.console.print(Text("partial.leads", params))
    if params["out"]:
        lab.console.print(Text("partial.out", params))
