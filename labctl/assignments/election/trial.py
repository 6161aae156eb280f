"""Plays a scenario on a simulated lab that runs a student's election."""

import shlex
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from contextlib import closing
from typing import Any, NamedTuple

from labctl.assignments.election.properties import Election, decision_in, violation_in
from labctl.assignments.election.scenarios import AGREE, Scenario
from labctl.assignments.election.tape import Recorder
from labctl.assignments.report import election_option
from labctl.assignments.rules.trial import SEED, Trial, TrialStep, leaders_of, nodes_of
from labctl.errors import BUG, DONE, INTERRUPTED, EndlessSimulation
from labctl.execution.sandbox import Captured, Sandbox
from labctl.system.atomic import write_atomically
from labctl.usercode.source import Source
from node.events import ElectionStarted, NodeStarted, Record
from node.usercode.parts import ELECTION
from simulator.lab.server import CodeLoader
from simulator.monitor.verdict import Verdict

NO_LEADER = "no-leader"
LEFT_OUT = "left-out"
GRACE = "wait 60s"  # follows any command that leaves servers waiting


class ElectionRun(NamedTuple):
    """A trial, with the evidence for its failure."""

    trial: Trial
    # By server: the election that broke a property, or else the last one.
    elections: Mapping[int, Election] = {}
    futile: tuple[Record, ...] = ()  # the decisions made during a final, failed wait


def play(source: Source, load: CodeLoader, scenario: Scenario) -> ElectionRun:
    """Run a scenario's commands until a property is broken."""
    with closing(_Lab(source)) as lab:
        lab.code_loaders[ELECTION] = load
        return _Runner(lab, scenario).play()


class RecordingLabs:
    """Plays and records many scenarios; those that begin alike share their `up`."""

    def __init__(self, source: Source, scenarios: Iterable[Scenario]) -> None:
        self._source = source
        self._uses = Counter(map(_beginning, scenarios))
        self._labs: dict[tuple[str, str], _Lab] = {}

    def play(self, scenario: Scenario) -> tuple[ElectionRun, dict[str, Any]]:
        """Run a scenario until a property is broken; also return its tape."""
        key = _beginning(scenario)
        if key not in self._labs:
            self._labs[key] = _Lab(self._source, is_shared=self._uses[key] > 1)
        lab = self._labs[key]
        lab.code_loaders[ELECTION] = Recorder()
        run = _Runner(lab, scenario).play()
        recorder = lab.code_loaders[ELECTION]  # `up` may have replaced it
        assert isinstance(recorder, Recorder)
        recorder.detector.raise_if_borrowed()
        return run, recorder.tape

    def close(self) -> None:
        """Remove the labs."""
        for lab in self._labs.values():
            lab.close()


def _beginning(scenario: Scenario) -> tuple[str, str]:
    return scenario.commands[0], scenario.nodes


class _Lab(Sandbox):
    """A sandbox with the student's file. A shared one runs its `up` only once."""

    def __init__(self, source: Source, *, is_shared: bool = False) -> None:
        super().__init__(SEED)
        self.is_trial = True
        self.path = self.home / "code" / source.filename
        self.path.parent.mkdir()
        write_atomically(self.path, source.text.encode(errors="replace"))
        self._is_shared = is_shared
        self._up: Captured | None = None

    def up(self, args: list[str]) -> Captured:
        """Run `up`, or return to the state after it."""
        if self._up is None:
            result = self.run(args, mute=True)
            if self._is_shared and self.machine(self.folder):
                self.checkpoint(self.folder)
                self._up = result
            return result
        self.keep_commands(1)
        machine = self.machine(self.folder)
        assert machine is not None
        self.code_loaders = dict(machine.code_loaders)  # with what they have recorded
        return self._up


class _Runner:
    """One run on a lab, and the events of its servers so far."""

    def __init__(self, sandbox: _Lab, scenario: Scenario) -> None:
        self.sandbox = sandbox
        self.scenario = scenario
        self.up_options = election_option(scenario.nodes, str(sandbox.path))
        self.played: list[TrialStep] = []
        self.elections: defaultdict[int, list[list[Record]]] = defaultdict(list)
        self.read_counts: Counter[int] = Counter()  # of each server's events

    def play(self) -> ElectionRun:
        for command in self.scenario.commands:
            try:
                failed = self._step(command)
                if not failed and self._waiting():
                    failed = self._await_service()
            except EndlessSimulation:
                break  # the student's servers are throttled, so one of ours is looping
            if failed:
                return failed
        return ElectionRun(Trial(tuple(self.played), None))

    def _step(self, command: str) -> ElectionRun | None:
        """Run a command; return the run if the student's code has made a mistake."""
        if self.played:
            result = self.sandbox.run(command, mute=True)
        else:
            result = self.sandbox.up(shlex.split(command) + self.up_options)
        if result.code == INTERRUPTED:
            raise KeyboardInterrupt
        has_no_lab = self.sandbox.machine(self.sandbox.folder) is None
        is_endless = isinstance(result.error, EndlessSimulation)
        if result.error and (result.code == BUG or has_no_lab or is_endless):
            raise result.error
        leaders = leaders_of(self.sandbox)
        self.played.append(TrialStep(command, result.code == DONE, leaders, ()))
        # A server's earlier elections have ended, and were judged then.
        ended = {sid: len(elections) - 1 for sid, elections in self.elections.items()}
        self._read_events()
        return self._first_mistake(ended)

    def _read_events(self) -> None:
        machine = self.sandbox.machine(self.sandbox.folder)
        assert machine is not None
        for sid, records in sorted(machine.events.items()):
            new_records = records[self.read_counts[sid] :]
            self.read_counts[sid] = len(records)
            for record in new_records:
                elections = self.elections[record.node]
                if isinstance(record.event, ElectionStarted | NodeStarted):
                    elections.append([])
                elections[-1].append(record)

    def _first_mistake(self, skipped: Mapping[int, int]) -> ElectionRun | None:
        mistakes = []
        for sid in filter(self._is_judged, self.elections):
            for election in self.elections[sid][skipped.get(sid, 0) :]:
                if self._runs_code(sid) and (violation := violation_in(election)):
                    kind, record = violation
                    mistakes.append((record.at_ms, sid, kind, election))
        if not mistakes:
            return None
        _, sid, kind, election = min(mistakes)
        trial = Trial(tuple(self.played), Verdict(kind, (sid,)))
        return ElectionRun(trial, {sid: election})

    def _await_service(self) -> ElectionRun | None:
        """Give the servers their time; return the run if some still do not serve."""
        began_ms = self.sandbox.now_ms
        if failed := self._step(GRACE):
            return failed
        if not (waiting := self._waiting()):
            return None
        kind = LEFT_OUT if leaders_of(self.sandbox) else NO_LEADER
        elections = {sid: self.elections[sid][-1] for sid in nodes_of(self.sandbox)}
        futile = []
        for sid in waiting:
            for election in self.elections[sid]:
                decision = decision_in(election)
                if decision and decision.at_ms > began_ms:
                    futile.append(decision)
                    elections[sid] = election  # it shows more than an unfinished one
        trial = Trial(tuple(self.played), Verdict(kind, waiting))
        return ElectionRun(trial, elections, tuple(futile))

    def _waiting(self) -> tuple[int, ...]:
        """Return the servers that are connected to a majority, and do not serve."""
        nodes = nodes_of(self.sandbox)
        machine = self.sandbox.machine(self.sandbox.folder)
        assert machine is not None
        running = [sid for sid in nodes if machine.servers[sid].backlog is None]
        blocked = {
            frozenset((sid, fault.to))
            for sid in running
            for fault in nodes[sid].link_faults.active.by_id.values()
            if fault.action in ("cut", "hold")
        }
        sides = {a: [b for b in running if {a, b} not in blocked] for a in running}
        if any(sides[a] != sides[b] for a in running for b in sides[a]):
            return ()  # a partial partition, in which ZooKeeper promises nothing either
        epochs = [epoch for _, epoch in leaders_of(self.sandbox)]
        waiting = []
        for sid in filter(self._is_judged, running):
            peer = nodes[sid].peer
            # Zab keeps a server from a leader with an older epoch, whoever elected it.
            may_join = not epochs or peer.history.accepted_epoch <= max(epochs)
            if len(sides[sid]) >= self._majority and may_join and not peer.serving:
                waiting.append(sid)
        return tuple(waiting)

    @property
    def _majority(self) -> int:
        started: NodeStarted = self.elections[1][0][0].event
        return len(started.voters) // 2 + 1

    def _is_judged(self, sid: int) -> bool:
        """Return False for a server that arrives late in the first stage."""
        return self.scenario.stage != AGREE or sid <= self._majority

    def _runs_code(self, sid: int) -> bool:
        return not self.scenario.nodes or str(sid) in self.scenario.nodes.split(",")
