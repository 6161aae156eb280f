"""Plays a scenario on a simulated lab that runs a student's replication."""

from typing import NamedTuple

from labctl.base.usercode.rules import RULES
from labctl.classroom.assignments.replication.follower_checker import FollowerChecker
from labctl.classroom.assignments.replication.histories import Histories
from labctl.classroom.assignments.replication.java_leader import join_java_leader
from labctl.classroom.assignments.replication.leader_checker import LeaderChecker
from labctl.classroom.assignments.replication.progress import (
    stalled_handshake,
    stalled_writes,
)
from labctl.classroom.assignments.replication.scenarios import (
    CHANGE_LEADERS,
    JAVA_LEADER,
    STAGES,
)
from labctl.classroom.assignments.replication.term_checker import TermChecker, Violation
from labctl.classroom.assignments.rules.trial import (
    Trial,
    first_harm,
    leaders_of,
    nodes_of,
)
from labctl.classroom.assignments.staged.lab import GRACE, CodeLab
from labctl.classroom.assignments.staged.runs import Runs
from labctl.classroom.assignments.staged.scenario import MEET_ZOOKEEPER, Scenario
from labctl.classroom.assignments.staged.tape import Call
from labctl.core.simlab.student_code import StoredReplication
from node.events.events import ElectionStarted, LeaderEstablished
from node.events.service_events import ReplicationCodeFailed
from node.usercode.parts import REPLICATION
from node.usercode.replication_lab import FOLLOWER, LEADER
from simulator.monitor.verdict import Verdict

WRITE_GRACE = "wait 5s"  # longer than any slow fsync of a scenario
# Our follower returns at once to a leader that breaks the protocol, again and again.
# A right follower leaves an older leader once a second, for up to 300 s of one command.
_CALLS_PER_COMMAND = 4000
_CALLS_PER_LOAD = 24_000  # also for the followers that catch up afterwards
_WRITING_COMMANDS = ("do", "send", "load")
# Progress has a rule of its own, and two leaders count once their data differs.
_HARMLESS_VERDICTS = ("stalled", "two-leaders")
_SOLUTIONS = (
    "node.broadcast.agreement.Agreement",
    "node.broadcast.leader.Leader",
    "node.broadcast.learner.Learner",
    "node.broadcast.sync.plan_sync",
    "node.broadcast.sync.sync_learner",
    *(f"node.rules.{name}" for name in RULES),
)


class ReplicationRun(NamedTuple):
    """A trial, with the student's mistake in it."""

    trial: Trial
    violation: Violation | None = None
    step: int = 0  # in which the mistake was made, from 1


class Runner:
    """One run on a lab, with a checker for each term of the student's servers."""

    def __init__(self, lab: CodeLab, scenario: Scenario, tolerated: str = "") -> None:
        """The run can go on after a mistake of the `tolerated` kind."""
        lab.recorder.calls_max = 0
        self.lab = lab
        self.scenario = scenario
        self.violations: list[Violation] = []
        self.calls: list[tuple[TermChecker, Call]] = []  # those that were checked
        self.has_ended = False
        self._tolerated = tolerated
        self._first_step = 0
        self._histories = Histories()
        self._terms: dict[int, TermChecker] = {}  # each server's latest
        self._last_zxids: dict[int, int] = {}  # at each server's latest election

    def play(self) -> ReplicationRun:
        """Run the commands until a property is broken, or a client is harmed."""
        for command in self.scenario.commands_on(self.lab):
            # A write that hangs may end the terms that should have committed it.
            is_write = command.split()[0] in _WRITING_COMMANDS
            writers = self._healthy_majority() if is_write else []
            self.step(command)
            if not self.has_ended:
                self._await_service()
            if not self.has_ended:
                self._await_writes(writers or self._healthy_majority())
            if self.violations:
                first = self.violations[0]
                return self.result(Verdict(first.kind, (first.term.sid,)))
            if self.has_ended:
                return self.result(None)
            if self.harm():
                break
        return self.result(self.harm())

    def step(self, command: str) -> None:
        """Run a command, and check the calls that it has caused."""
        recorder = self.lab.recorder
        allowed = _CALLS_PER_LOAD if command.startswith("load ") else _CALLS_PER_COMMAND
        recorder.calls_max = max(recorder.calls_max, len(recorder.calls) + allowed)
        self.lab.play(command)
        failures = []
        for record in self.lab.new_records():
            match event := record.event:
                case ElectionStarted():
                    self._last_zxids[record.node] = event.zxid
                case LeaderEstablished():
                    last_zxid = self._last_zxids[record.node]
                    self._histories.begin_epoch(event.epoch, last_zxid)
                case ReplicationCodeFailed():
                    failures.append(record)
                case _:
                    pass
        for call in self.lab.recorder.calls[len(self.calls) :]:
            term = self._term_of(call)
            if self._is_beyond_stage(term, call):
                self.has_ended = True
                return
            self.calls.append((term, call))
            self._note(term.check(call))
            if self.has_ended:  # the checkers cannot trust the state in later calls
                return
        for record in sorted(failures, key=lambda record: record.at_ms):
            self._note(self._terms[record.node].failed(record.event))

    def harm(self) -> Verdict | None:
        """Return the first guarantee to clients that the lab has seen broken."""
        return first_harm(self.lab, _HARMLESS_VERDICTS)

    def result(self, verdict: Verdict | None) -> ReplicationRun:
        """Return the run so far."""
        trial = Trial(tuple(self.lab.played), verdict)
        violation = self.violations[0] if self.violations else None
        return ReplicationRun(trial, violation, self._first_step)

    def _is_beyond_stage(self, term: TermChecker, call: Call) -> bool:
        """Return whether a random run has come to a situation of a later stage."""
        is_early = STAGES.index(self.scenario.stage) < STAGES.index(CHANGE_LEADERS)
        return self.scenario.seed is not None and is_early and term.is_conflict(call)

    def _note(self, violation: Violation | None) -> None:
        if violation and not self.has_ended:
            self.violations.append(violation)
            self.has_ended |= violation.kind != self._tolerated
            self._first_step = self._first_step or len(self.lab.played)

    def _term_of(self, call: Call) -> TermChecker:
        meets_java = self.scenario.stage == MEET_ZOOKEEPER
        if call.method == LEADER:
            self._terms[call.sid] = LeaderChecker(
                call, self.lab.majority, self._histories, meets_java=meets_java
            )
        elif call.method == FOLLOWER:
            self._terms[call.sid] = FollowerChecker(call, meets_java=meets_java)
        return self._terms[call.sid]

    def _await_service(self) -> None:
        if not self._waiting():
            return
        self.step(GRACE)
        if waiting := self._waiting():
            kind = self.lab.outage_of(waiting[0])
            self._note(stalled_handshake(kind, waiting, self.calls))

    def _waiting(self) -> tuple[int, ...]:
        """Return the servers that should serve; none while a handshake is held up."""
        for node in nodes_of(self.lab).values():
            link_faults = node.link_faults.active.by_id.values()
            is_held = any(fault.action == "hold" for fault in link_faults)
            if is_held or node.node_faults.fsync_delay_ms:
                return ()
        return self.lab.waiting()

    def _await_writes(self, terms: list[TermChecker]) -> None:
        if any(stalled_writes(terms)):
            self.step(WRITE_GRACE)
            self._note(next(stalled_writes(terms), None))

    def _healthy_majority(self) -> list[TermChecker]:
        """Return the student's terms in a majority that serves, and has no faults."""
        nodes = nodes_of(self.lab)
        reachable = self.lab.reachable()
        for leader, epoch in leaders_of(self.lab):
            sids = [
                sid
                for sid in reachable.get(leader, ())
                if nodes[sid].peer.serving
                and nodes[sid].peer.history.current_epoch == epoch
                and not nodes[sid].node_faults.fsync_delay_ms
            ]
            if leader in sids and len(sids) >= self.lab.majority:
                return [self._terms[sid] for sid in sids if sid in self._terms]
        return []


def _run(lab: CodeLab, scenario: Scenario) -> ReplicationRun:
    if scenario != JAVA_LEADER:
        return Runner(lab, scenario).play()
    violation = join_java_leader(lab)
    verdict = Verdict(violation.kind, ()) if violation else None
    return ReplicationRun(Trial((), verdict), violation)


RUNS = Runs(REPLICATION, StoredReplication, _SOLUTIONS, _run)
