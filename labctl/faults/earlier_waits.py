"""The waits of releases up to 0.6.0. Frozen: today's wait is in `waiting.py`.

A simulated lab is rebuilt from its commands, so a stored command must return at the
same virtual moment as it did. So must those of a code check, whose stored answers
replay only if its runs keep their length.
"""

from collections.abc import Callable
from functools import partial
from math import inf

from labctl.config.fault_ledger import Ledger
from labctl.errors import TIMED_OUT, NotSettled
from labctl.events.cluster_state import ClusterState
from labctl.events.fault_kinds import Effect
from labctl.events.findings import Hindered, Stall
from labctl.events.settled import (
    Ending,
    Goal,
    LinkSet,
    blocked_links,
    connected_groups,
    fingerprint,
    has_started_voting,
    settled,
)
from labctl.events.states import LOOKING
from labctl.faults.active import fault_rows, faults
from labctl.faults.resuming import refresh_resumed_nodes
from labctl.i18n.text import Text
from labctl.lab.earlier_monitor import EarlierMonitor
from labctl.lab.monitor import EventMonitor
from labctl.lab.open_lab import OpenLab
from labctl.lab.status import verdict
from labctl.runtimes.base import PAUSED
from labctl.system import clock
from labctl.system.revision import Departure

_TIMEOUT_S = 40.0
_CLOSE_GRACE_S = 1.5
_PATIENCE_S = 60.0
_WAIT_MAX_S = 300.0
_BACKOFF_MAX_S = 60.0
_IMPASSE_S = 5.0
_STANDSTILL_S = 3.0
_LOOKING_MAX_S = 10.0
_ELECTIONS_MAX = 4  # for each server


def run(
    lab: OpenLab, monitor: EventMonitor, goal: Goal, wait: Callable[[], Ending]
) -> Ending:
    """Run the earlier wait, or else `wait`; mark the command if the two may differ."""
    if isinstance(monitor, EarlierMonitor):
        earlier_wait = _await_start if goal.is_start else _await_change
        return earlier_wait(lab, monitor, goal)
    if not clock.current_virtual():
        return wait()
    began_s, links = clock.monotonic(), _blocked_links(lab, goal)
    has_detectors = (
        lab.sync_limit_s > _PATIENCE_S
        or monitor.cluster.odd
        or lab.topology.election_file
    )
    running, expired = len(monitor.cluster.alive()), _expired(lab)
    is_same = False
    try:
        ending = wait()
        earliest_limit_s = _STANDSTILL_S if has_detectors else _TIMEOUT_S
        is_same = (
            ending is Ending.DONE
            and clock.monotonic() - began_s < earliest_limit_s
            and monitor.elections <= _ELECTIONS_MAX * len(lab.topology.sids)
            and links == blocked_links(monitor.cluster)
            and not monitor.cluster.server_ids
            and expired == _expired(lab)
            and len(monitor.cluster.alive()) >= running
        )
    finally:
        if not is_same:
            Departure.WAITS_BY_VERDICT.applies()
    return ending


def _expired(lab: OpenLab) -> list[str]:
    return [entry.id for entry in Ledger(lab.folder) if entry.has_expired]


def _blocked_links(lab: OpenLab, goal: Goal) -> LinkSet:
    if goal.once_ignored_cuts or not Ledger(lab.folder).number:
        return frozenset()
    cut_rows = (row for row in fault_rows(lab) if row.action == "cut" and row.in_force)
    return frozenset(row.link for row in cut_rows if row.link)


def _odd(cluster: ClusterState) -> set[int]:
    """Return the odd nodes; any node with another id than its number was one."""
    members = (p.sid for p in cluster.peers.values() if p.up and not p.is_standalone)
    return {*cluster.odd, *(sid for sid in members if sid in cluster.server_ids)}


def _await_start(lab: OpenLab, monitor: EventMonitor, goal: Goal) -> Ending:
    sids = goal.starting or ()
    is_settled = _SettledCheck(_blocked_links(lab, goal))
    standstill, impasse = _Standstill(lab), _Impasse(lab)
    stuck = _StuckElection(lab, monitor)

    def done(cluster: ClusterState) -> bool:
        monitor.check_exceptions()
        died = not monitor.expected.issuperset(sids)
        all_voting = all(has_started_voting(cluster, sid) for sid in sids)
        if died or not all_voting:
            return died
        if not goal.must_settle or is_settled(cluster):
            return True
        stuck.check(cluster)
        return standstill.is_reached(cluster) or impasse.is_reached(cluster)

    if not monitor.until(done, _TIMEOUT_S):
        return Ending.FAILED
    cluster = monitor.cluster
    if not (goal.must_settle and _odd(cluster)) or Ledger(lab.folder).active():
        return Ending.DONE
    return Ending.DONE if settled(cluster) else Ending.AWAITS_EDIT


def _await_change(lab: OpenLab, monitor: EventMonitor, goal: Goal) -> Ending:
    """Settle; if the command's own cut or pause ends meanwhile, settle again."""
    links = _blocked_links(lab, goal)
    if goal.only_if_partial and connected_groups(monitor.cluster, links) is not None:
        return Ending.DONE
    own = Ledger(lab.folder).get(goal.fault)
    end_s = clock.monotonic() + (goal.for_ms / 1000 or inf)

    def has_ended() -> bool:
        if own and own.paused:
            return own.has_expired and not lab.nodes(PAUSED, among=own.paused)
        return clock.monotonic() > end_s

    ending = _settle(lab, monitor, goal, has_ended)
    if ending is not Ending.RESTLESS or not has_ended():
        return ending
    monitor.note(None, Text("fault.over", {"fault": goal.fault}))
    if own and own.paused:
        for sid in own.paused:
            monitor.set_paused(sid, paused=False)
        refresh_resumed_nodes(lab, monitor, own.paused)
    return _settle(lab, monitor, Goal(stable_s=_CLOSE_GRACE_S), lambda: False)


def _settle(
    lab: OpenLab, monitor: EventMonitor, goal: Goal, fault_ended: Callable[[], bool]
) -> Ending:
    links = _blocked_links(lab, goal)
    is_partial = connected_groups(monitor.cluster, links) is None
    standstill, impasse = _Standstill(lab), _Impasse(lab)
    stuck = _StuckElection(lab, monitor)
    unchanged_s = lab.sync_limit_s * 1.2 + 1.0 if is_partial else 0.0
    limit_s = _TIMEOUT_S + lab.sync_limit_s + unchanged_s + goal.extra_s
    has_ended = False
    settled_since_s = inf
    last_fingerprint: object = None
    is_at_rest = _SettledCheck(links)

    def done(cluster: ClusterState) -> bool:
        nonlocal has_ended, settled_since_s, last_fingerprint
        monitor.check_exceptions()
        has_ended = has_ended or fault_ended()
        now = clock.monotonic()
        settled_since_s = min(settled_since_s, now)
        if not is_at_rest(cluster):
            settled_since_s = inf
        elif is_partial and fingerprint(cluster) != last_fingerprint:
            last_fingerprint = fingerprint(cluster)
            settled_since_s = inf
        is_settled = now - settled_since_s >= max(goal.stable_s, unchanged_s)
        if has_ended or is_settled:
            return True
        if not (is_partial or is_at_rest(cluster)):
            stuck.check(cluster)
        return standstill.is_reached(cluster) or impasse.is_reached(cluster)

    wait = partial(monitor.until, done)
    is_done = wait(min(limit_s, _WAIT_MAX_S))
    if not is_done and limit_s > _WAIT_MAX_S and not Departure.LIMITS_WAITS.applies():
        is_done = wait(limit_s - _WAIT_MAX_S)
    if not (is_done or is_partial) and _awaits_backoff(lab, monitor.cluster):
        is_done = wait(_BACKOFF_MAX_S)
    if is_done and not has_ended:
        return Ending.AWAITS_TIMEOUT if standstill.was_reached else Ending.DONE
    return Ending.RESTLESS if is_done or is_partial else Ending.FAILED


def _awaits_backoff(lab: OpenLab, cluster: ClusterState) -> bool:
    if lab.topology.election_file or clock.current().monitor():
        return False
    if Ledger(lab.folder).active() or _odd(cluster) & {p.sid for p in cluster.alive()}:
        return False
    status = cluster.verdict()
    if isinstance(status.wait, Stall | Hindered):
        return False
    is_looking = any(cluster.peers[sid].state == LOOKING for sid in status.running)
    return is_looking and status.enough_running and Departure.AWAITS_BACKOFF.applies()


class _SettledCheck:
    """`settled` for a wait, which sees the same state at most of its polls."""

    def __init__(self, blocked: LinkSet) -> None:
        self._blocked = blocked
        self._cluster: ClusterState | None = None
        self._is_settled = False

    def __call__(self, cluster: ClusterState) -> bool:
        """Return whether the ensemble has reached a stable state."""
        if cluster is not self._cluster:
            self._is_settled = settled(cluster, self._blocked)
            self._cluster = cluster
        return self._is_settled


class _Standstill:
    """Detects that a patient lab will not change until its long timeouts pass."""

    def __init__(self, lab: OpenLab) -> None:
        self.lab = lab
        self.is_patient = lab.sync_limit_s > _PATIENCE_S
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

    def _has_lasting_silence(self) -> bool:
        silencing = [f for f in faults(self.lab) if _silences(f.what.effect)]
        if any((fault.left_ms or inf) <= _PATIENCE_S * 1000 for fault in silencing):
            return False  # its end is worth waiting for
        return bool(silencing) or verdict(self.lab.look()).is_stalled


class _Impasse:
    """Detects that servers whose files disagree have got as far as they will."""

    def __init__(self, lab: OpenLab) -> None:
        self.lab = lab
        self.service: object = None
        self.reached_at_s = inf

    def is_reached(self, cluster: ClusterState) -> bool:
        """Return whether the same servers have served for a while; others may loop."""
        if not (cluster.odd or cluster.server_ids):
            return False
        if _odd(cluster).isdisjoint(peer.sid for peer in cluster.alive()):
            return False
        now_s = clock.monotonic()
        if fingerprint(cluster) != self.service:
            self.service = fingerprint(cluster)
            self.reached_at_s = now_s + _IMPASSE_S
            if Ledger(self.lab.folder).active():  # a timeout may be yet to notice it
                self.reached_at_s += self.lab.sync_limit_s
        return now_s >= self.reached_at_s and Departure.RETURNS_AT_IMPASSE.applies()


def _silences(effect: Effect) -> bool:
    is_slow = max(effect.latency_ms, effect.fsync_ms) > _PATIENCE_S * 1000
    return is_slow or effect.freezes or bool(effect.holds_from or effect.loses)


class _StuckElection:
    """Detects servers that stay LOOKING, or begin one election after another."""

    def __init__(self, lab: OpenLab, monitor: EventMonitor) -> None:
        self.lab = lab
        self.monitor = monitor
        self.file = lab.topology.election_file
        self.elections_max = monitor.elections + _ELECTIONS_MAX * len(lab.topology.sids)
        # On a busy machine, Java may say LOOKING long before it sends a vote.
        self.limit_s = inf if lab.topology.java else _LOOKING_MAX_S
        if self.file and Ledger(lab.folder).active():  # a timeout must notice it first
            self.limit_s += lab.sync_limit_s
        self.looking_since_s = clock.monotonic()

    def check(self, cluster: ClusterState) -> None:
        """Raise NotSettled if waiting for these unsettled servers is pointless."""
        if not self.file:
            return
        now_s = clock.monotonic()
        states = {peer.state for peer in cluster.alive() if not peer.serving}
        if states != {LOOKING}:  # one of Zab's timeouts may yet change things
            self.looking_since_s = now_s
        is_looping = self.monitor.elections > self.elections_max
        if states and (is_looping or now_s - self.looking_since_s > self.limit_s):
            raise self.error(cluster)

    def error(self, cluster: ClusterState) -> NotSettled:
        """Return the error for a wait that has ended without a result."""
        waiting = tuple(peer.sid for peer in cluster.alive() if not peer.serving)
        return NotSettled.of("election.stuck", TIMED_OUT, nodes=waiting, file=self.file)
