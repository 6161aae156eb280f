"""The wait of every command that changes a lab: narrate until nothing more will happen.

The monitor's state has the servers and the faults, and the verdict on that state says
how long the servers can stay as they are and still move on by themselves.
"""

from collections.abc import Sequence
from math import inf
from typing import NamedTuple

from labctl.base.console.line import Action
from labctl.base.errors import TIMED_OUT, LabError, NotSettled, SlowStart
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.quorum import rule_text
from labctl.core.events.settled import (
    Ending,
    Goal,
    blocked_links,
    connected_groups,
    fingerprint,
    has_started_voting,
    roles,
    settled,
)
from labctl.core.events.verdict.decision import Verdict
from labctl.core.events.verdict.findings import Abstentions
from labctl.core.events.verdict.patience import PATIENCE_S
from labctl.core.faults.resuming import refresh_resumed_nodes
from labctl.core.faults.stuck_code import stuck_code_error
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes.exits import exception_hint

SETTLE_TIMEOUT_S = 40.0  # initLimit is 20 s; a busy machine may need two tries
CLOSE_GRACE_S = 1.5  # lets connections that were abandoned during a fault close
_WAIT_MAX_S = 300.0
_QUIET_S = 3.0  # longer than a tick, and than the steps of an election


def settle(lab: OpenLab, monitor: EventMonitor, goal: Goal | None = None) -> Ending:
    """Narrate until the lab has settled, or only a long timeout or an edit can help.

    LabError if none of these happens in time, except in a partial partition.
    """
    goal = goal or Goal()
    began_s = clock.monotonic()
    try:
        ending = _Wait(lab, monitor, goal).run()
    finally:
        lab.console.end_progress()
    waited_s = int(clock.monotonic() - began_s)
    if ending is Ending.AWAITS_TIMEOUT and not goal.is_start:
        lab.console.note(Text("settle.patient", {"limit": f"{lab.sync_limit_s:g}"}))
    if ending is Ending.RESTLESS:
        lab.console.warning(Text("settle.never", {"limit": waited_s}))
    if ending is Ending.FAILED:
        if not (goal.is_start or lab.topology.runs_student_code):
            conclude(lab)
        raise _unsettled_error(lab, monitor.cluster, goal.starting or (), waited_s)
    return ending


class _Outlook(NamedTuple):
    """What to expect of servers that have not settled, and whose roles stand still."""

    wait_s: float  # how long they may stay so, and still move on by themselves
    ending: Ending | None  # after that time; None: wait until the time limit


class _Wait:
    """One wait; it begins anew when a cut or a pause ends."""

    def __init__(self, lab: OpenLab, monitor: EventMonitor, goal: Goal) -> None:
        self.lab = lab
        self.monitor = monitor
        self.goal = goal
        self.sync_limit_s = lab.sync_limit_s
        self.has_planted_bug = clock.current().monitor() is not None
        self.cluster: ClusterState | None = None  # the next four are derived from it
        self.verdict: Verdict | None = None
        self.is_partial = self.is_settled = False
        self.roles: object = None
        self.service: object = None
        self.quiet_since_s = self.settled_since_s = inf
        self.overtime_s = 0.0  # what the verdict adds to the usual limit
        self.ending: Ending | None = None
        self.began_s, self.shown_s = clock.monotonic(), 0

    def run(self) -> Ending:
        monitor, goal = self.monitor, self.goal
        monitor.follow_faults()
        self._narrate_resumes()
        monitor.faults.ended_cuts.clear()
        self._observe(monitor.cluster)
        if goal.only_if_partial and not self.is_partial:
            return Ending.DONE
        limit_s = SETTLE_TIMEOUT_S
        what = Text("long-wait.start", {"nodes": goal.starting})
        if not goal.is_start:
            limit_s += self.sync_limit_s + self._unchanged_s + goal.extra_s
            what = Text("long-wait.settle")
        is_over = monitor.until(self._is_over, min(limit_s, _WAIT_MAX_S), what=what)
        if not is_over and self.overtime_s:
            monitor.until(self._is_over, self.overtime_s, what=what)
        if monitor.faults.has_endings:
            for cut in monitor.faults.ended_cuts:
                key = "fault.over" if cut.has_expired else "fault.healed-elsewhere"
                over = Text(key, {"fault": cut.id})
                monitor.note(None, over, action=Action.HEAL_FAULT)
            goal = goal._replace(stable_s=CLOSE_GRACE_S, only_if_partial=False)
            return _Wait(self.lab, monitor, goal).run()
        return self.ending or (Ending.RESTLESS if self.is_partial else Ending.FAILED)

    def _narrate_resumes(self) -> None:
        faults = self.monitor.faults
        pauses, faults.ended_pauses = faults.ended_pauses, {}
        for sid, pause in pauses.items():
            why = "NodeResumed.alone" if pause.has_expired else "NodeResumed.elsewhere"
            with self.monitor.noting(
                sid, Text("NodeResumed"), Text(why), Action.RESUME
            ):
                if pause.has_expired:  # the node has been working since then
                    self.monitor.noted_ms = pause.until_ms
        if pauses:
            refresh_resumed_nodes(self.lab, self.monitor, [*pauses])

    @property
    def _unchanged_s(self) -> float:
        """In a partial partition, every node has noticed a tick after syncLimit."""
        return self.sync_limit_s * 1.2 + 1.0 if self.is_partial else 0.0

    def _observe(self, cluster: ClusterState) -> None:
        self.cluster, self.verdict = cluster, None
        blocked = blocked_links(cluster)
        has_sides = connected_groups(cluster, blocked) is not None
        self.is_partial = not (has_sides or self.goal.is_start)
        self.is_settled = settled(cluster, blocked)
        if cluster.odd and isinstance(cluster.verdict().wait, Abstentions):
            self.is_settled = False  # only Java's leader keeps its role
        if roles(cluster) != self.roles:
            self.roles, self.quiet_since_s = roles(cluster), clock.monotonic()

    def _is_over(self, cluster: ClusterState) -> bool:
        self.monitor.liveness.check_exceptions()
        if cluster is not self.cluster:  # most polls see the same state
            self._observe(cluster)
        starting, now_s = self.goal.starting or (), clock.monotonic()
        self._show_seconds(cluster, now_s)
        self.ending = None
        if not self.monitor.liveness.expected.issuperset(starting):
            self.ending = Ending.DONE  # the caller reports the exit
        elif all(has_started_voting(cluster, sid) for sid in starting):
            if self._is_stable(cluster, now_s) or not self.goal.must_settle:
                self.ending = Ending.DONE
            elif now_s >= self.quiet_since_s + _QUIET_S:
                self._judge_standstill(cluster, now_s)
        return bool(self.ending) or self.monitor.faults.has_endings

    def _show_seconds(self, cluster: ClusterState, now_s: float) -> None:
        """Count the seconds for as long as only a timeout can reveal a fault."""
        console, seconds = self.lab.console, int(now_s - self.began_s)
        if seconds == self.shown_s or clock.current_virtual():
            return
        self.shown_s = seconds
        if console.shows_progress and (limit_s := cluster.verdict().timeout_s):
            params = {"seconds": seconds, "limit": f"{limit_s:g}"}
            console.flush_rows()
            console.progress(Text("settle.seconds", params))
        else:
            console.end_progress()

    def _is_stable(self, cluster: ClusterState, now_s: float) -> bool:
        self.settled_since_s = min(self.settled_since_s, now_s)
        if not self.is_settled:
            self.settled_since_s = inf
        elif self.is_partial and fingerprint(cluster) != self.service:
            self.service, self.settled_since_s = fingerprint(cluster), inf
        stable_s = max(self.goal.stable_s, self._unchanged_s)
        return now_s - self.settled_since_s >= stable_s

    def _judge_standstill(self, cluster: ClusterState, now_s: float) -> None:
        """Allow the time that the servers may still need, and end the wait after it."""
        self.verdict = self.verdict or cluster.verdict()
        outlook = self._outlook(cluster, self.verdict)
        self.overtime_s = max(self.overtime_s, min(outlook.wait_s, PATIENCE_S))
        if now_s >= self.quiet_since_s + outlook.wait_s:
            self.ending = outlook.ending

    def _outlook(self, cluster: ClusterState, verdict: Verdict) -> _Outlook:
        if self.monitor.faults.ends_within(cluster, verdict.faults, PATIENCE_S):
            return _Outlook(PATIENCE_S, None)
        if verdict.timeout_s > PATIENCE_S:
            return _Outlook(0.0, Ending.AWAITS_TIMEOUT)
        suspects_bug = self.has_planted_bug and not verdict.suspects_files
        if verdict.wait_s is None or suspects_bug:
            return _Outlook(0.0, None)
        if verdict.suspects_files:
            return _Outlook(verdict.wait_s, Ending.AWAITS_EDIT)
        return _Outlook(verdict.wait_s, None if self.is_partial else Ending.FAILED)


def _unsettled_error(
    lab: OpenLab, cluster: ClusterState, starting: Sequence[int], waited_s: int
) -> LabError:
    if lab.topology.runs_student_code:
        return stuck_code_error(lab.topology, cluster)
    params = {"nodes": starting, "limit": waited_s, "lab": lab.suffix}
    message = Text("start.slow" if starting else "settle.slow", params)
    if hint := exception_hint(lab.runtime):
        return NotSettled(message, hint, TIMED_OUT)
    if starting:
        return SlowStart(message, Text("start.slow.hint", params), TIMED_OUT)
    if rule := cluster.changed_rule:
        leaders = tuple(peer.sid for peer in cluster.leaders())
        key = "settle.leaders" if leaders else "settle.no-leader"
        params |= {"leaders": leaders, "rule": rule_text(rule)}
        kind = NotSettled if leaders else LabError
        return kind(Text(key, params), Text("settle.why", params), TIMED_OUT)
    return NotSettled(message, Text("settle.slow.hint", params), TIMED_OUT)
