"""Narrate the effects of a fault until the lab settles, and report the outcome."""

import math
from collections.abc import Callable
from typing import Any

from labctl.config.fault_ledger import Ledger
from labctl.errors import TIMED_OUT, LabError, NotSettled
from labctl.events.cluster_state import ClusterState, with_pause
from labctl.events.fault_kinds import Effect
from labctl.events.quorum import rule_text
from labctl.events.settled import (
    NO_BLOCKED_LINKS,
    LinkSet,
    SettledCheck,
    connected_groups,
    fingerprint,
    leader_of,
    settled,
)
from labctl.events.verdict import Backoff
from labctl.faults import stepping
from labctl.faults.active import faults
from labctl.faults.stuck_election import StuckElection
from labctl.faults.timeouts import describe_active_faults
from labctl.i18n.text import Text, text_or_literal
from labctl.lab.monitor import EventMonitor
from labctl.lab.open_lab import OpenLab
from labctl.lab.status import verdict
from labctl.runtimes.base import DOWN, UP
from labctl.runtimes.exits import exception_hint
from labctl.system import clock
from labctl.system.revision import Departure
from node import events

SETTLE_TIMEOUT_S = 40.0
CLOSE_GRACE_S = 1.5  # lets connections that were abandoned during a fault close
PATIENCE_S = 60.0  # no command waits for a longer syncLimit
_WAIT_MAX_S = 300.0
_BACKOFF_MAX_S = 60.0  # between two votes of a server that gets no answer
_IMPASSE_S = 5.0  # a follower tries its leader's port for about this long
_UNESTABLISHED = ("no-epoch-quorum", "no-epoch-acks", "no-newleader-quorum")
_STANDSTILL_S = 3.0  # longer than a tick, and than the steps of an election


def print_detections(lab: OpenLab, monitor: EventMonitor) -> None:
    """Print which running nodes noticed a fault, how soon, and by which rule.

    Closed connections are skipped: they are noticed at once, and already narrated.
    The summary names only the first node; its rows have the times of the others.
    """
    for sid, record in sorted(monitor.losses.items(), key=lambda item: item[1].at_ms):
        is_immediate = record.event.why in ("closed", "reset")
        if is_immediate or lab.condition(sid) == DOWN:
            continue
        limit_s = monitor.cluster.peers[sid].sync_limit_s or lab.sync_limit_s
        after = max(0.0, record.at_ms - lab.console.origin_ms) / 1000
        rule = _describe_detection(record.event, limit_s)
        params = {"sid": sid, "after": f"{after:.1f}", "rule": rule}
        lab.console.print(Text("noticed", params))
        if lab.console.summarizes:
            if record.event.why == "silent" and round(after, 1) < limit_s:
                lab.console.print(Text("noticed.early"))
            return


def _describe_detection(event: Any, sync_limit_s: float) -> Text:
    params: dict[str, object] = {"limit": f"{sync_limit_s:g}"}
    if isinstance(event, events.LeadershipLost):
        if event.why in _UNESTABLISHED:
            return Text("rule.unestablished", {"need": event.need})
        params |= {"have": len(event.synced), "need": event.need}
        return text_or_literal(f"rule.{event.why}", event.why, params)
    params["peer"] = event.leader if isinstance(event, events.LeaderLost) else event.sid
    if isinstance(event, events.LearnerLost) and event.why == "silent":
        return Text("rule.unanswered", params)  # it may answer PINGs but not PROPOSALs
    return text_or_literal(f"rule.{event.why}", event.why, params)


class Standstill:
    """Detects that a patient lab will not change until its long timeouts pass."""

    def __init__(self, lab: OpenLab) -> None:
        self.lab = lab
        self.is_patient = lab.sync_limit_s > PATIENCE_S
        self.roles: object = None
        self.next_check_s = 0.0
        self.was_reached = False

    def is_reached(self, cluster: ClusterState) -> bool:
        """Return whether no role has changed for a while, under a silent fault."""
        if not self.is_patient:
            return False
        now_s = clock.monotonic()
        roles = [(p.status, p.phase, p.serving, p.learners) for p in cluster.alive()]
        if roles != self.roles:
            self.roles = roles
            self.next_check_s = now_s + _STANDSTILL_S
            self.was_reached = False
        if now_s >= self.next_check_s:
            self.next_check_s = now_s + _STANDSTILL_S
            is_silent = self._has_lasting_silence()
            self.was_reached = is_silent and Departure.RETURNS_AT_STANDSTILL.applies()
        return self.was_reached

    def report(self) -> None:
        """Say that the command does not wait for a timeout, if that ended its wait."""
        if self.was_reached:
            limit = f"{self.lab.sync_limit_s:g}"
            self.lab.console.print(Text("settle.patient", {"limit": limit}))

    def _has_lasting_silence(self) -> bool:
        silencing = [f for f in faults(self.lab) if _silences(f.what.effect)]
        if any((fault.left_ms or math.inf) <= PATIENCE_S * 1000 for fault in silencing):
            return False  # its end is worth waiting for
        return bool(silencing) or verdict(self.lab.look()).is_stalled


class Impasse:
    """Detects that servers whose files disagree have got as far as they will."""

    def __init__(self, lab: OpenLab) -> None:
        self.lab = lab
        self.service: object = None
        self.reached_at_s = math.inf

    def is_reached(self, cluster: ClusterState) -> bool:
        """Return whether the same servers have served for a while; others may loop."""
        if not (cluster.odd and any(p.sid in cluster.odd for p in cluster.alive())):
            return False
        now_s = clock.monotonic()
        if fingerprint(cluster) != self.service:
            self.service = fingerprint(cluster)
            self.reached_at_s = now_s + _IMPASSE_S
            if Ledger(self.lab.folder).active():  # a timeout may be yet to notice it
                self.reached_at_s += self.lab.sync_limit_s
        return now_s >= self.reached_at_s and Departure.RETURNS_AT_IMPASSE.applies()


def _silences(effect: Effect) -> bool:
    is_slow = max(effect.latency_ms, effect.fsync_ms) > PATIENCE_S * 1000
    return is_slow or effect.freezes or bool(effect.holds_from or effect.loses)


def settle(  # noqa: PLR0913  (the last three are optional keywords)
    lab: OpenLab,
    monitor: EventMonitor,
    blocked_links: LinkSet = NO_BLOCKED_LINKS,
    *,
    stable_s: float = 0.0,
    extra_s: float = 0.0,
    fault_ended: Callable[[], bool] = lambda: False,
) -> bool:
    """Narrate until the lab has settled, or the fault has ended.

    A patient lab counts as settled once only its timeouts can change it, and a lab
    whose files disagree once only an edit can.
    Return whether it settled. LabError if neither happens in time, except in a partial
    partition, where that is only reported.
    """
    is_partial = connected_groups(monitor.cluster, blocked_links) is None
    sync_limit_s = lab.sync_limit_s
    standstill, impasse = Standstill(lab), Impasse(lab)
    stuck = StuckElection(lab, monitor)
    # Every node has noticed by syncLimit; allow one more tick to settle.
    unchanged_s = sync_limit_s * 1.2 + 1.0 if is_partial else 0.0
    limit_s = SETTLE_TIMEOUT_S + sync_limit_s + unchanged_s + extra_s
    has_ended = False
    settled_since_s = math.inf  # when the lab came to rest
    last_fingerprint: object = None
    is_at_rest = SettledCheck(blocked_links)

    def done(cluster: ClusterState) -> bool:
        nonlocal has_ended, settled_since_s, last_fingerprint
        monitor.check_exceptions()
        has_ended = has_ended or fault_ended()
        now = clock.monotonic()
        settled_since_s = min(settled_since_s, now)
        if not is_at_rest(cluster):
            settled_since_s = math.inf
        elif is_partial and fingerprint(cluster) != last_fingerprint:
            last_fingerprint = fingerprint(cluster)
            settled_since_s = math.inf
        is_settled = now - settled_since_s >= max(stable_s, unchanged_s)
        if has_ended or is_settled:
            return True
        if not (is_partial or is_at_rest(cluster)):
            stuck.check(cluster)
        return standstill.is_reached(cluster) or impasse.is_reached(cluster)

    is_done = _wait(monitor, done, limit_s)
    limit_s = min(limit_s, _WAIT_MAX_S)
    if not (is_done or is_partial) and _awaits_backoff(lab, monitor.cluster):
        is_done = _wait(monitor, done, _BACKOFF_MAX_S)
        limit_s += _BACKOFF_MAX_S
    if is_done:
        standstill.report()
        return not has_ended
    if is_partial:
        lab.console.print(Text("settle.never", {"limit": int(limit_s)}))
        return False
    lab.conclude()
    raise _unsettled_error(lab, monitor.cluster, stuck, int(limit_s))


def _awaits_backoff(lab: OpenLab, cluster: ClusterState) -> bool:
    """Return whether the servers will settle once they send their votes again."""
    # With a planted bug or a student's code they may never settle. Also, the rule
    # checker's stored answers replay only if its runs keep their length.
    if lab.topology.election_file or clock.current().monitor():
        return False
    if Ledger(lab.folder).active():  # `cluster` lacks the faults of earlier commands
        return False
    is_backing_off = isinstance(cluster.verdict().wait, Backoff)
    return is_backing_off and Departure.AWAITS_BACKOFF.applies()


def _unsettled_error(
    lab: OpenLab, cluster: ClusterState, stuck: StuckElection, limit_s: int
) -> LabError:
    if stuck.file:
        return stuck.error(cluster)
    if hint := exception_hint(lab.runtime):
        return NotSettled(Text("settle.slow", {"limit": limit_s}), hint, TIMED_OUT)
    if rule := cluster.changed_rule:
        leaders = tuple(peer.sid for peer in cluster.leaders())
        key = "settle.leaders" if leaders else "settle.no-leader"
        params = {"limit": limit_s, "leaders": leaders, "rule": rule_text(rule)}
        kind = NotSettled if leaders else LabError
        return kind(
            Text(key, params), Text("settle.why", {"lab": lab.suffix}), TIMED_OUT
        )
    return NotSettled.of("settle.slow", TIMED_OUT, limit=limit_s, lab=lab.suffix)


def _wait(
    monitor: EventMonitor, done: Callable[[ClusterState], bool], limit_s: float
) -> bool:
    """Narrate until `done`; only a stored command waits longer than `_WAIT_MAX_S`."""
    if monitor.until(done, min(limit_s, _WAIT_MAX_S), what=Text("long-wait.settle")):
        return True
    if limit_s <= _WAIT_MAX_S or Departure.LIMITS_WAITS.applies():
        return False
    return monitor.until(done, limit_s - _WAIT_MAX_S)


def skips_settling(lab: OpenLab, monitor: EventMonitor) -> bool:
    """Return whether to skip waiting: the caller opted out, or step mode is on."""
    if not lab.settles:
        return True
    if not stepping.is_step_mode(lab):
        return False
    stepping.wait_until_quiet(monitor)
    lab.console.print(Text("step.stands", {"lab": lab.suffix}))
    return True


def print_fault_end(lab: OpenLab, fault: str, left_s: float | None) -> None:
    """Print when a fault will end, or how to heal one that has no time limit."""
    params = {"fault": fault, "lab": lab.suffix, "left": f"{max(0.0, left_s or 0):.1f}"}
    lab.console.print(Text("fault.active" if left_s is None else "fault.ends", params))


def print_sides(lab: OpenLab, cluster: ClusterState, blocked_links: LinkSet) -> None:
    """Report the outcome on each side of a partition, if there is one."""
    if lab.console.is_mute:
        return
    cluster = _with_ended_pauses(lab, cluster)
    if lab.sync_limit_s > PATIENCE_S and not settled(cluster, blocked_links):
        return  # the sides have not noticed yet; the verdict says so
    parts = connected_groups(cluster, blocked_links)
    if parts is None:
        _print_partial_partition(lab, cluster)
        return
    if len(parts) < 2:
        return
    for part in parts:
        peers = [cluster.peers[sid] for sid in part]
        leader = leader_of(cluster, part)
        params = {
            "part": part,
            "have": len([peer for peer in peers if peer.voter]),
            "need": cluster.effective_quorum_size,
            "voters": cluster.voter_count,
            "leader": leader.sid if leader else None,
            "epoch": leader.epoch if leader else 0,
        }
        state = Text("side.leads" if leader else "side.mute", params)
        key = "side.first" if part == parts[0] else "side.other"
        lab.console.print(Text(key, {"state": state}))


def print_outcome(
    lab: OpenLab, monitor: EventMonitor, *, even_if_unchanged: bool = True
) -> None:
    """Print which node leads now, and whether that has changed.

    Without `even_if_unchanged`, report only a change from one leader to another.
    """
    if lab.console.is_mute:
        return
    if lab.sync_limit_s > PATIENCE_S and verdict(lab.look()).is_stalled:
        return  # there is no outcome yet
    before = verdict(monitor.before)
    cluster = _with_ended_pauses(lab, monitor.cluster)
    leader = cluster.leader()
    if cluster.odd:  # two leaders may have the same epoch
        leader = cluster.quorum_leader() or leader
    previous = (before.leader, before.epoch)
    has_changed = leader is not None and previous != (leader.sid, leader.epoch)
    if not even_if_unchanged and not (has_changed and before.quorum):
        return
    live_voters = [peer.sid for peer in cluster.alive() if peer.voter]
    params: dict[str, object] = {
        "old": before.leader,
        "new": leader.sid if leader else None,
        "old_epoch": before.epoch,
        "epoch": leader.epoch if leader else 0,
        "have": len(live_voters),
        "need": cluster.effective_quorum_size,
        "voters": cluster.voter_count,
    }
    if leader is None and (rule := cluster.changed_rule):
        outcome = "none.changed-rule"
        params["rule"] = rule_text(rule)
    elif leader is None:
        outcome = "none-agreed" if cluster.agree(live_voters) else "none"
    elif not has_changed:
        params["out"] = out = _left_out(cluster, leader.sid)
        outcome = "same-without" if out else "same-joined"
        if monitor.elections == 0:
            outcome = "same"
    elif not before.quorum:
        outcome = "first"
    else:
        outcome = "again" if before.leader == leader.sid else "new"
    lab.console.print(Text(f"outcome.{outcome}", params))


def print_obstacles(lab: OpenLab, cluster: ClusterState) -> None:
    """If a running node does not serve, name the faults that are active."""
    is_waiting = any(not peer.serving for peer in cluster.alive())
    if is_waiting and (faults := describe_active_faults(lab.folder)):
        lab.console.print(faults)


def _with_ended_pauses(lab: OpenLab, cluster: ClusterState) -> ClusterState:
    """Account for an earlier command's timed pause, which ends without an event."""
    paused = [peer.sid for peer in cluster.peers.values() if peer.paused]
    for sid in lab.nodes(UP, among=paused):
        cluster = with_pause(cluster, sid, paused=False)
    return cluster


def _left_out(cluster: ClusterState, leader: int) -> tuple[int, ...]:
    """Return the running nodes that do not serve under this leader."""
    known = [p for p in cluster.alive() if p.state and not p.is_standalone]
    return tuple(p.sid for p in known if not (p.serving and p.leader == leader))


def _print_partial_partition(lab: OpenLab, cluster: ClusterState) -> None:
    leader = cluster.leader()
    alive = [peer.sid for peer in cluster.alive()]
    if leader is None:
        lab.console.print(Text("partial.none", {"nodes": tuple(alive)}))
        return
    followers = [p.sid for p in cluster.alive() if p.serving and p.leader == leader.sid]
    params = {
        "leader": leader.sid,
        "epoch": leader.epoch,
        "followers": tuple(sid for sid in followers if sid != leader.sid),
        "out": tuple(sid for sid in alive if sid not in followers),
    }
    lab.console.print(Text("partial.leads", params))
    if params["out"]:
        lab.console.print(Text("partial.out", params))
