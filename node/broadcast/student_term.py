"""One term of a student's `Leader` or `Follower`: `labctl up --replication`.

The student's class makes Zab's decisions, and the server carries them out even if they
lose data. The server refuses only what its log and tree cannot do, and floods.
"""

from collections import deque
from collections.abc import Callable
from typing import NamedTuple

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.student_steps import StepReporter
from node.effects import Note, TimerFired, note
from node.events.service_events import ReplicationCodePrinted
from node.usercode.actions import Action, StudentCode
from node.usercode.runner import CodeFailure
from node.wire.txn import Proposal
from node.zxid import show

# Consecutive actions that move no transaction forward. The limit is not a rate, because
# correct code sends any number of messages under load.
FLOOD_LIMIT = 2000


class StudentFile(NamedTuple):
    """The student's code in one server."""

    code: StudentCode
    name: str
    fail: Callable[[CodeFailure], list[Note]]  # stops the server; returns its report


class StudentTerm:
    """Calls the student's class, and performs the actions that both roles have."""

    def __init__(
        self,
        file: StudentFile,
        history: History,
        effects_of: Callable[[Action], list[do.Effect]],
    ) -> None:
        """`effects_of` is the role's translation of one action."""
        self.file = file
        self.history = history
        self.effects_of = effects_of
        self.actions: deque[Action] = deque()  # not performed yet
        self.unapplied: deque[Proposal] = deque()  # appended in this term
        self.is_paused = False  # the actions wait for the outcome of a truncation
        self.is_over = False  # the code gets no more calls
        self.needs_fsync = False
        self.idle_actions = 0  # see FLOOD_LIMIT
        self.newest_zxid = history.last_zxid  # that the code has been given
        self.steps = StepReporter(file.name, history.last_zxid)

    def call(self, method: str, *args: object) -> list[do.Effect]:
        """Call a method of the student's class, and return its effects."""
        if self.is_over:
            return []
        try:
            self.actions += self.file.code.call(method, *args)
        except CodeFailure as failure:
            return self._fail(failure)
        return self.perform()

    def perform(self) -> list[do.Effect]:
        """Return the effects of the waiting actions."""
        effects: list[do.Effect] = []
        try:
            while self.actions and not (self.is_paused or self.is_over):
                effects += self._perform(self.actions.popleft())
        except CodeFailure as failure:
            effects += self._fail(failure)
        return effects

    def _perform(self, action: Action) -> list[do.Effect]:
        if action.name == "print":
            return [note(ReplicationCodePrinted(*action.args))]
        self.idle_actions += 1
        if self.idle_actions > FLOOD_LIMIT:
            raise CodeFailure("message-flood", action.line, detail=f"{FLOOD_LIMIT:,}")
        return self.effects_of(action)

    def _fail(self, failure: CodeFailure) -> list[do.Effect]:
        self.is_over = True
        return [*self.file.fail(failure)]

    def record_sent(self, highest_zxids: dict[str, int], kind: str, zxid: int) -> None:
        """Update a link's highest zxid for a kind of message; a new one is progress."""
        if highest_zxids.get(kind, 0) < zxid <= self.newest_zxid:
            highest_zxids[kind] = zxid
            self.idle_actions = 0

    def append(self, action: Action) -> list[do.Effect]:
        """Perform `lab.append`."""
        txn = self._next_txn(action, self.history.last_zxid)
        self.history.last_zxid = txn.zxid
        if txn.zxid > self.history.committed_zxid:
            self.unapplied.append(txn)
        self.needs_fsync = True
        return [do.Append([txn])]

    def apply(self, action: Action) -> list[do.Effect]:
        """Perform `lab.apply`; the tree never gets the transactions that it skips."""
        txn = self._next_txn(action, self.history.committed_zxid)
        while self.unapplied and self.unapplied[0].zxid <= txn.zxid:
            self.unapplied.popleft()
        self.history.committed([txn])
        return [do.Deliver([txn])]

    def _next_txn(self, action: Action, last_zxid: int) -> Proposal:
        txn: Proposal = action.args[0]
        if txn.zxid <= last_zxid:
            detail = f"{show(txn.zxid)} <= {show(last_zxid)}"
            raise CodeFailure(f"{action.name}-order", action.line, detail=detail)
        self.idle_actions = 0
        return txn

    def on_logged(self, zxid: int) -> list[do.Effect]:
        """Tell the code that the log is on disk up to this zxid."""
        self.steps.logged_zxid = zxid
        return self.call("on_logged", zxid)

    def finish(self, event: on.Event) -> list[do.Effect]:
        """Return an event's last effects: its steps, and the fsync for `on_logged`."""
        if isinstance(event, TimerFired) and event.name == "tick":
            self.steps.on_half_tick()
        effects = self.steps.take()
        if self.needs_fsync:
            self.needs_fsync = False
            effects += [do.FSYNC, do.OwnAck(self.history.last_zxid)]
        return effects

    def note(self, event: object, action: Action) -> Note:
        """Return the effect that publishes an event with the student's line."""
        return Note(event, (), f"{self.file.name}:{action.line}")


def take_due_syncs(syncs: deque[int], committed_zxid: int) -> int:
    """Remove the `sync` requests that await nothing beyond this zxid; count them."""
    count = 0
    while syncs and syncs[0] <= committed_zxid:
        syncs.popleft()
        count += 1
    return count
