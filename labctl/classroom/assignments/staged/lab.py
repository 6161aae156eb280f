"""A simulated lab whose servers run a student's file, for the runs of a check."""

import shlex
from collections import Counter
from collections.abc import Iterator

from labctl.base.errors import BUG, DONE, INTERRUPTED, EndlessSimulation
from labctl.base.system.atomic import write_atomically
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.report import SEED, ServerCode
from labctl.classroom.assignments.rules.trial import TrialStep, leaders_of, nodes_of
from labctl.classroom.assignments.staged.tape import Recorder
from labctl.core.execution.sandbox import Captured, Sandbox
from node.events.events import Record
from simulator.lab.machine import VirtualMachine

NO_LEADER = "no-leader"
LEFT_OUT = "left-out"
ERROR = "error"
GRACE = "wait 60s"  # follows any command that leaves servers waiting


class CodeLab(Sandbox):
    """A sandbox with the student's file. A shared one runs its `up` only once."""

    def __init__(
        self, source: Source, code: ServerCode, *, is_shared: bool = False
    ) -> None:
        super().__init__(SEED)
        self.is_trial = True
        self.source = source
        self.played: list[TrialStep] = []
        self._code = code
        self._path = self.home / "code" / source.filename
        self._path.parent.mkdir()
        write_atomically(self._path, source.text.encode(errors="replace"))
        self._is_shared = is_shared
        self._up: Captured | None = None
        self._read_counts: Counter[int] = Counter()  # of each server's events

    @property
    def ensemble(self) -> VirtualMachine:
        """The simulated servers, once `up` has run."""
        machine = self.machine(self.folder)
        assert machine is not None
        return machine

    @property
    def recorder(self) -> Recorder:
        """The recorder of this run."""
        recorder = self.setup.code_loaders[self._code.part]
        assert isinstance(recorder, Recorder)
        return recorder

    @property
    def voter_count(self) -> int:
        """The size of the ensemble."""
        return len(self.ensemble.events[1][0].event.voters)

    @property
    def majority(self) -> int:
        """How many servers make a quorum."""
        return self.voter_count // 2 + 1

    def begin_run(self, recorder: Recorder) -> None:
        """Forget the previous run; the next command must be `up`."""
        self.setup.code_loaders[self._code.part] = recorder
        self.played = []
        self._read_counts.clear()

    def play(self, command: str) -> None:
        """Run a command, and add it to `played`; raise if the run cannot go on."""
        result = self.run(command, mute=True) if self.played else self._run_up(command)
        if result.code == INTERRUPTED:
            raise KeyboardInterrupt
        has_no_lab = self.machine(self.folder) is None
        is_endless = isinstance(result.error, EndlessSimulation)
        if result.error and (result.code == BUG or has_no_lab or is_endless):
            raise result.error
        step = TrialStep(command, result.code == DONE, leaders_of(self), ())
        self.played.append(step)

    def _run_up(self, command: str) -> Captured:
        """Run `up`, or return to the state after it."""
        if self._up is None:
            args = shlex.split(command) + self._code.up_options(str(self._path))
            result = self.run(args, mute=True)
            if self._is_shared and self.machine(self.folder):
                self.checkpoint(self.folder)
                self._up = result
            return result
        self.keep_commands(1)
        # These have recorded the calls of `up`.
        self.setup.code_loaders = dict(self.ensemble.code_loaders)
        return self._up

    def new_records(self) -> Iterator[Record]:
        """Yield the events that this run has not read yet, server by server."""
        for sid, records in sorted(self.ensemble.events.items()):
            yield from records[self._read_counts[sid] :]
            self._read_counts[sid] = len(records)

    def reachable(self) -> dict[int, list[int]]:
        """Return, for each running server, those that it can talk to, itself too."""
        nodes = nodes_of(self)
        running = [sid for sid in nodes if self.ensemble.servers[sid].backlog is None]
        blocked = {
            frozenset((sid, fault.to))
            for sid in running
            for fault in nodes[sid].link_faults.active.by_id.values()
            if fault.action in ("cut", "hold")
        }
        return {a: [b for b in running if {a, b} not in blocked] for a in running}

    def waiting(self) -> tuple[int, ...]:
        """Return the servers that are connected to a majority, and do not serve."""
        nodes = nodes_of(self)
        sides = self.reachable()
        if any(sides[a] != sides[b] for a in sides for b in sides[a]):
            return ()  # a partial partition, in which ZooKeeper promises nothing either
        epochs = [epoch for _, epoch in leaders_of(self)]
        waiting = []
        for sid, side in sides.items():
            peer = nodes[sid].peer
            # Zab keeps a server from a leader with an older epoch, whoever elected it.
            may_join = not epochs or peer.history.accepted_epoch <= max(epochs)
            if len(side) >= self.majority and may_join and not peer.serving:
                waiting.append(sid)
        return tuple(waiting)

    def outage_of(self, sid: int) -> str:
        """Return why a waiting server does not serve: LEFT_OUT or NO_LEADER."""
        side = self.reachable()[sid]
        has_leader = any(leader in side for leader, _ in leaders_of(self))
        return LEFT_OUT if has_leader else NO_LEADER
