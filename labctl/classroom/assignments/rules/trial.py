"""Plays a list of commands on a simulated lab that runs a student's rules."""

from collections.abc import Container, Iterator, Sequence
from contextlib import closing, suppress
from functools import cmp_to_key
from typing import Any, NamedTuple, cast

from labctl.base.errors import BUG, DONE, INTERRUPTED, TIMED_OUT, EndlessSimulation
from labctl.base.usercode.rules import BUILT_IN, EndlessElection, RuleCall, StudentRules
from labctl.classroom.assignments.report import SEED
from labctl.classroom.assignments.rules.scenarios import ROLES
from labctl.core.execution.sandbox import Sandbox
from labctl.core.runtimes.sim_script import Script
from node.rules import Vote
from simulator.lab import EPOCH_MS
from simulator.monitor.verdict import Verdict

ENDLESS_ELECTION = "endless-election"
STARTUP_TIMEOUT = "never-starts"
UNSETTLED = "never-settles"
# After these, the last command has left no run to open.
UNFINISHED_KINDS = (ENDLESS_ELECTION, STARTUP_TIMEOUT, UNSETTLED)
_ELECTION_WAIT = "wait 35s"  # a little more than the monitor allows for an election
_RETRY_WAIT = "wait 2m"
# Two leaders count only once their clients see different data.
_TOLERATED_VERDICTS = frozenset({"two-leaders"})


class TrialStep(NamedTuple):
    """One command of a trial, and its outcome."""

    command: str
    succeeded: bool
    leaders: tuple[tuple[int, int], ...]  # sid and epoch of those who serve as leader
    asked: tuple[RuleCall, ...]


class Trial(NamedTuple):
    """One scenario run: its commands up to the first violation, or all of them."""

    played: tuple[TrialStep, ...]
    harm: Verdict | None

    @property
    def commands(self) -> tuple[str, ...]:
        """The commands that were played, with server ids in place of roles."""
        return tuple(step.command for step in self.played)


def play(student: StudentRules, commands: Sequence[str]) -> Trial:
    """Run commands until a violation; CodeError if the student's code fails."""
    with closing(TrialLabs()) as labs:
        return labs.play(student, commands)


class TrialLabs:
    """Plays many trials of one file; those that begin alike share their `up`."""

    def __init__(self) -> None:
        self._runners: dict[tuple[tuple[str, ...], str], _TrialRunner] = {}

    def play(self, student: StudentRules, commands: Sequence[str]) -> Trial:
        """Run commands until a violation; CodeError if the student's code fails."""
        key = student.written, commands[0]
        runner = self._runners.pop(key, None) or _TrialRunner(student)
        try:
            trial = runner.play(commands)
        except BaseException:
            runner.sandbox.close()
            raise
        if runner.start is None:
            runner.sandbox.close()
        else:
            self._runners[key] = runner
        return trial

    def close(self) -> None:
        """Remove the labs."""
        for runner in self._runners.values():
            runner.sandbox.close()


class _TrialRunner:
    """One lab, which returns to the state after its `up` for each new trial."""

    def __init__(self, student: StudentRules) -> None:
        self.student = student
        self.sandbox = Sandbox()
        self.sandbox.is_trial = True
        self.sandbox.script = Script(SEED, origin_ms=EPOCH_MS, rules="trial")
        self.sandbox.setup.rules = student
        self.start: TrialStep | None = None  # the `up`, once it has done no harm

    def play(self, commands: Sequence[str]) -> Trial:
        played: list[TrialStep] = []
        if self.start is not None:
            self.sandbox.keep_commands(1)
            played.append(self.start)
        elif harm := self._step(commands[0], played):
            return Trial(tuple(played), harm)
        elif len(played) == 1:
            self.start = played[0]
            self.sandbox.checkpoint(self.sandbox.folder)
        for command in self._resolve_roles(commands[1:]):
            if harm := self._step(command, played):
                return Trial(tuple(played), harm)
        return Trial(tuple(played), None)

    def _step(self, command: str, played: list[TrialStep]) -> Verdict | None:
        """Run a command, add its steps to `played`, and return any violation."""
        try:
            succeeded = self._run(command)
        except EndlessElection:
            played.append(self._unfinished_step(command))
            return Verdict(ENDLESS_ELECTION, ())
        except EndlessSimulation as error:
            played.append(self._unfinished_step(command))
            sids = cast(tuple[int, ...], error.message.params["nodes"])
            return Verdict(UNSETTLED, sids)
        asked = tuple(self.student.asked)
        played.append(TrialStep(command, succeeded, leaders_of(self.sandbox), asked))
        if self.sandbox.machine(self.sandbox.folder) is None:  # `up` timed out
            return Verdict(STARTUP_TIMEOUT, ())
        harm = first_harm(self.sandbox, _TOLERATED_VERDICTS)
        if harm is not None and harm.kind == "stalled" and self._await_recovery():
            leaders = leaders_of(self.sandbox)
            played.append(TrialStep(_RETRY_WAIT, True, leaders, ()))  # noqa: FBT003
            harm = first_harm(self.sandbox, _TOLERATED_VERDICTS)
        return harm

    def _unfinished_step(self, command: str) -> TrialStep:
        asked = tuple(self.student.asked)
        return TrialStep(command, succeeded=False, leaders=(), asked=asked)

    def _run(self, command: str) -> bool:
        """Run a command; return whether it succeeded, or raise if it cannot run."""
        result = self.sandbox.run(command, mute=True)
        if result.code == INTERRUPTED:
            raise KeyboardInterrupt
        if isinstance(result.error, EndlessSimulation):
            raise result.error
        lab_is_missing = self.sandbox.machine(self.sandbox.folder) is None
        unexpected = result.code == BUG or (lab_is_missing and result.code != TIMED_OUT)
        if result.error is not None and unexpected:
            raise result.error
        return result.code == DONE

    def _await_recovery(self) -> bool:
        """Wait for service to resume: a correct rule may need several elections.

        If a fault has come in the way meanwhile, the rest of the run has to decide.
        """
        with suppress(EndlessSimulation):  # the lab is gone then, and the stall stands
            self._run(_RETRY_WAIT)
        machine = self.sandbox.machine(self.sandbox.folder)
        if machine is None or machine.monitor is None:
            return False
        is_owed = any(v.kind == "stalled" for v in machine.monitor.service.since_ms)
        if is_owed and not leaders_of(self.sandbox):
            return False
        del machine.monitor.verdicts["stalled"]
        return True

    def _resolve_roles(self, commands: Sequence[str]) -> Iterator[str]:
        """Yield the commands with server ids, then a wait unless all nodes serve."""
        roles = self._roles() if any("{" in command for command in commands) else {}
        for command in commands:
            yield command.format_map(roles)
        if not all(node.peer.serving for node in nodes_of(self.sandbox).values()):
            yield _ELECTION_WAIT

    def _roles(self) -> dict[str, int]:
        def compare(a: int, b: int) -> int:
            votes = (Vote(a, 0, 0), Vote(b, 0, 0))
            if "vote_beats" in self.student.written:
                return 1 if self.student.ask("vote_beats", *votes) else -1
            return 1 if BUILT_IN["vote_beats"](*votes) else -1

        leaders = [sid for sid, _ in leaders_of(self.sandbox)[:1]]
        others = sorted(nodes_of(self.sandbox).keys() - leaders)
        sids = [*leaders, *sorted(others, key=cmp_to_key(compare))]
        absent = [sid for sid in range(1, len(ROLES) + 1) if sid not in sids]
        return dict(zip(ROLES, [*sids, *absent], strict=True))


def first_harm(sandbox: Sandbox, tolerated: Container[str]) -> Verdict | None:
    """Return the first guarantee to clients that a sandbox's lab has seen broken."""
    machine = sandbox.machine(sandbox.folder)
    verdicts = machine.monitor.verdicts if machine and machine.monitor else {}
    return next((v for _, v in verdicts.values() if v.kind not in tolerated), None)


def nodes_of(sandbox: Sandbox) -> dict[int, Any]:
    """Return the nodes that are up in a sandbox's lab, by id."""
    machine = sandbox.machine(sandbox.folder)
    servers = sorted(machine.servers.items()) if machine else []
    return {sid: server.node for sid, server in servers if server.node}


def leaders_of(sandbox: Sandbox) -> tuple[tuple[int, int], ...]:
    """Return the id and the epoch of each node that serves as leader."""
    return tuple(
        (sid, node.peer.history.current_epoch)
        for sid, node in nodes_of(sandbox).items()
        if node.peer.serving and node.peer.leader == sid
    )
