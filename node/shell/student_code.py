"""Puts a student's code into a server, and stops the server if that code fails."""

import asyncio
from collections.abc import Callable
from functools import partial

from node.broadcast.student_follower import StudentFollower
from node.broadcast.student_leader import StudentLeader
from node.broadcast.student_term import StudentFile
from node.config.config import Config, ConfigError
from node.effects import Note, note
from node.election.machine import Effect, Event, VoteReceived
from node.election.student import StudentElection
from node.events.service_events import (
    CodeFailed,
    CodePrinted,
    ElectionCodeFailed,
    ElectionCodePrinted,
    ReplicationCodeFailed,
    ReplicationCodeLoaded,
    ReplicationCodePrinted,
)
from node.peer import Member, Peer
from node.shell.computer import SystemServices
from node.usercode.parts import ELECTION, REPLICATION, VARIABLES
from node.usercode.runner import CodeFailure

_EXIT_UNEXPECTED = 1
_EVENTS: dict[str, tuple[type[CodeFailed], type[CodePrinted]]] = {
    ELECTION: (ElectionCodeFailed, ElectionCodePrinted),
    REPLICATION: (ReplicationCodeFailed, ReplicationCodePrinted),
}


class CodeInstaller:
    """Replaces parts of one server with the files that its variables name."""

    def __init__(
        self,
        config: Config,
        peer: Peer,
        system: SystemServices,
        stop: Callable[[str, int], None],
    ) -> None:
        self.config = config
        self.peer = peer
        self.system = system
        self.stop = stop

    def replace_election(self) -> None:
        """Use the student's `Election`."""
        self.peer.election = _GuardedElection(self.peer.member, self._load(ELECTION))

    def replace_replication(self) -> Note:
        """Use the student's `Leader` and `Follower`; return the event that says so."""
        if len(self.config.voters) < 2:
            raise ConfigError(
                f"{self.config.path}: --replication needs two or more server.N lines"
            )
        file = self._load(REPLICATION)
        self.peer.new_leader = partial(StudentLeader, file)
        self.peer.new_learner = partial(StudentFollower, file)
        return note(ReplicationCodeLoaded(file.name))

    def _load(self, part: str) -> StudentFile:
        """ConfigError unless all members are plain voters, and stay so."""
        config = self.config
        is_dynamic = self.peer.member.membership.dynamic
        has_oracle = "oraclePath" in config.extra
        if config.observers or config.groups or is_dynamic or has_oracle:
            raise ConfigError(
                f"{config.path}: --{part} needs plain voters; remove observers,"
                " groups, weights, oraclePath and reconfigEnabled"
            )
        filename = self.system.variables[VARIABLES[part]].partition("/")[2]
        code = self.system.load_code(part, config, filename)
        return StudentFile(code, filename, partial(self._fail, part, filename))

    def _fail(self, part: str, filename: str, failure: CodeFailure) -> list[Note]:
        failed_event, printed_event = _EVENTS[part]
        failed = failed_event(
            filename, failure.line, failure.kind, failure.call, failure.detail
        )
        asyncio.get_running_loop().call_soon(self.stop, failed.place, _EXIT_UNEXPECTED)
        printed = [note(printed_event(line)) for line in failure.printed]
        return [*printed, note(failed)]


class _GuardedElection(StudentElection):
    """A student's election that ends its server at the first failure."""

    def __init__(self, member: Member, file: StudentFile) -> None:
        timeouts = member.election_timeouts
        super().__init__(member.membership, timeouts, file.code, file.name)
        self.fail = file.fail
        self.has_failed = False

    def handle(self, event: Event) -> list[Effect]:
        """Advance by one event and return the effects, in order."""
        if self.has_failed:
            return []
        try:
            return super().handle(event)
        except CodeFailure as failure:
            self.has_failed = True
            effects: list[Effect] = [*self.fail(failure)]
            if isinstance(event, VoteReceived):
                effects.insert(0, note(self._received_event(event), event.id))
            return effects
