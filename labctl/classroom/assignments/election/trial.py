"""Plays a scenario on a simulated lab that runs a student's election."""

from collections import defaultdict
from collections.abc import Mapping
from typing import NamedTuple

from labctl.base.errors import EndlessSimulation
from labctl.classroom.assignments.election.properties import (
    Election,
    decision_in,
    violation_in,
)
from labctl.classroom.assignments.election.scenarios import AGREE
from labctl.classroom.assignments.rules.trial import Trial, nodes_of
from labctl.classroom.assignments.staged.lab import GRACE, LEFT_OUT, CodeLab
from labctl.classroom.assignments.staged.random_run import listed
from labctl.classroom.assignments.staged.runs import Runs
from labctl.classroom.assignments.staged.scenario import Scenario
from labctl.core.simlab.student_code import StoredElection
from node.events.events import (
    ElectionStarted,
    NodeStarted,
    NotificationReceived,
    Record,
)
from node.usercode.parts import ELECTION
from simulator.monitor.verdict import Verdict

_SOLUTIONS = (
    "node.election.machine.Election",
    "node.rules.is_quorum",
    "node.rules.vote_beats",
)


class ElectionRun(NamedTuple):
    """A trial, with the evidence for its failure."""

    trial: Trial
    # By server: the election that broke a property, or else the last one.
    elections: Mapping[int, Election] = {}
    futile: tuple[Record, ...] = ()  # the decisions made during a final, failed wait


class _Runner:
    """One run on a lab, and the events of its servers so far."""

    def __init__(self, lab: CodeLab, scenario: Scenario) -> None:
        self.lab = lab
        self.scenario = scenario
        self.elections: defaultdict[int, list[list[Record]]] = defaultdict(list)

    def play(self) -> ElectionRun:
        for command in self.scenario.commands_on(self.lab):
            try:
                failed = self._step(command)
                if not failed and self._waiting():
                    failed = self._await_service()
            except EndlessSimulation:
                break  # the student's servers are throttled, so one of ours is looping
            if failed:
                return failed
        return ElectionRun(Trial(tuple(self.lab.played), None))

    def _step(self, command: str) -> ElectionRun | None:
        """Run a command; return the run if the student's code has made a mistake."""
        self.lab.play(command)
        # A server's earlier elections have ended, and were judged then.
        ended = {sid: len(elections) - 1 for sid, elections in self.elections.items()}
        self._read_events()
        return self._first_mistake(ended)

    def _read_events(self) -> None:
        for record in self.lab.new_records():
            elections = self.elections[record.node]
            if isinstance(record.event, ElectionStarted | NodeStarted):
                elections.append([])
            elections[-1].append(record)

    def _first_mistake(self, skipped: Mapping[int, int]) -> ElectionRun | None:
        mistakes = []
        for sid in filter(self.scenario.runs_code, self.elections):
            for election in self.elections[sid][skipped.get(sid, 0) :]:
                if self._is_judged(sid) and (violation := violation_in(election)):
                    kind, record = violation
                    mistakes.append((record.at_ms, sid, kind, election))
        if not mistakes:
            return None
        _, sid, kind, election = min(mistakes)
        trial = Trial(tuple(self.lab.played), Verdict(kind, (sid,)))
        return ElectionRun(trial, {sid: election})

    def _await_service(self) -> ElectionRun | None:
        """Give the servers their time; return the run if some still do not serve."""
        began_ms = self.lab.now_ms
        failed = self._step(GRACE)
        if not failed and (
            starved := listed(filter(self._is_starved, self._waiting()))
        ):
            failed = self._step(f"restart {starved}") or self._step(GRACE)
        if failed:
            return failed
        if not (waiting := self._waiting()):
            return None
        kind = self.lab.outage_of(waiting[0])
        elections = {sid: self.elections[sid][-1] for sid in nodes_of(self.lab)}
        futile = []
        for sid in waiting:
            for election in self.elections[sid]:
                decision = decision_in(election)
                if decision and decision.at_ms > began_ms:
                    futile.append(decision)
                    elections[sid] = election  # it shows more than an unfinished one
        trial = Trial(tuple(self.lab.played), Verdict(kind, waiting))
        return ElectionRun(trial, elections, tuple(futile))

    def _is_starved(self, sid: int) -> bool:
        """Return whether heartbeats keep one of our servers from asking again.

        ZooKeeper repeats its vote only after a silence, even if its answers are stale.
        """
        if self.scenario.runs_code(sid) or self.lab.outage_of(sid) != LEFT_OUT:
            return False
        latest = self.elections[sid][-1][-2 * self.lab.voter_count :]
        return all(isinstance(r.event, NotificationReceived) for r in latest)

    def _waiting(self) -> tuple[int, ...]:
        return tuple(filter(self._is_judged, self.lab.waiting()))

    def _is_judged(self, sid: int) -> bool:
        """Return False for a server that arrives late in the first stage."""
        return self.scenario.stage != AGREE or sid <= self.lab.majority


def _run(lab: CodeLab, scenario: Scenario) -> ElectionRun:
    return _Runner(lab, scenario).play()


RUNS = Runs(ELECTION, StoredElection, _SOLUTIONS, _run)
