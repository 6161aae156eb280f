"""Puts a student's election into a server, and stops the server if that code fails."""

import asyncio
from collections.abc import Callable

from node.config import Config, ConfigError
from node.effects import note
from node.election.machine import Effect, Event, VoteReceived
from node.election.student import StudentElection
from node.peer import Member
from node.service_events import ElectionCodeFailed, ElectionCodePrinted
from node.shell.computer import SystemServices
from node.usercode.runner import CodeFailure

_EXIT_UNEXPECTED = 1


class GuardedElection(StudentElection):
    """A student's election that ends its server at the first failure."""

    def __init__(
        self,
        config: Config,
        member: Member,
        system: SystemServices,
        stop: Callable[[str, int], None],
    ) -> None:
        """ConfigError unless all members are plain voters, and stay so."""
        membership = member.membership
        has_oracle = "oraclePath" in config.extra
        if config.observers or config.groups or membership.dynamic or has_oracle:
            raise ConfigError(
                f"{config.path}: --election needs plain voters; remove observers,"
                " groups, weights, oraclePath and reconfigEnabled"
            )
        filename = system.variables["QUORUMLAB_ELECTION"].partition("/")[2]
        code = system.load_election(config, filename)
        super().__init__(membership, member.election_timeouts, code, filename)
        self.stop = stop
        self.has_failed = False

    def handle(self, event: Event) -> list[Effect]:
        """Advance by one event and return the effects, in order."""
        if self.has_failed:
            return []
        try:
            return super().handle(event)
        except CodeFailure as failure:
            effects = self._fail(failure)
            if isinstance(event, VoteReceived):
                effects.insert(0, note(self._received_event(event), event.id))
            return effects

    def _fail(self, failure: CodeFailure) -> list[Effect]:
        self.has_failed = True
        failed = ElectionCodeFailed(
            self.filename, failure.line, failure.kind, failure.call, failure.detail
        )
        asyncio.get_running_loop().call_soon(self.stop, failed.place, _EXIT_UNEXPECTED)
        printed = [note(ElectionCodePrinted(line)) for line in failure.printed]
        return [*printed, note(failed)]
