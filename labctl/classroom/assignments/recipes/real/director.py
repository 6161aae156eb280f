"""Makes real clients take the steps of a plan, one at a time."""

from collections import Counter
from collections.abc import Callable
from typing import Any, Protocol
from uuid import uuid4

from kazoo.client import KazooClient

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.system import clock
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import (
    DEADLOCK,
    ERROR,
    LOGGED,
    RAISE,
    REPLIED,
    REQUEST,
    RESUME,
    STATE_NAMES,
    TIMEOUT,
    Action,
)
from labctl.classroom.assignments.recipes.real import clients
from labctl.classroom.assignments.recipes.real.clients import GatedClient
from labctl.classroom.assignments.recipes.real.gates import Arrival, Gates
from labctl.classroom.assignments.recipes.real.judge import Judge
from labctl.classroom.assignments.recipes.real.plan import Cue, Outcome, Plan
from labctl.classroom.assignments.recipes.specs import ADMIN, Harm
from labctl.classroom.assignments.recipes.world import (
    CATCH_UP,
    CRASH,
    DISCONNECT,
    LAG,
    LOCAL,
    LOSE_REPLY,
)

# A follower whose link is held must stay in the ensemble.
LAB_SETTINGS = {"tickTime": 2000, "syncLimit": 100}
STUCK_AFTER_S = 5.0  # a client that has not finished by then counts as waiting forever
_STEP_LIMIT_S = 35.0  # for a client to reach its next step
_SETTLE_S = 0.2  # for a thread to run into its next wait, which cannot be observed
_POLL_S = 0.02


class Ensemble(Protocol):
    """Three running servers; `labctl.Lab` is one."""

    @property
    def leader(self) -> int:
        """The leader's id."""

    def connection_to(self, *nodes: Any) -> str:
        """Return the connection string of some servers."""

    def heal(self) -> object:
        """End all faults."""

    def run(self, command: str, *args: object, **options: Any) -> object:
        """Run a labctl command."""


class _Diverged(Exception):
    """A client did not do what the plan says."""


def perform(
    plan: Plan, source: Source, lab: Ensemble, stuck_after_s: float = STUCK_AFTER_S
) -> Outcome:
    """Repeat a run. The clients' threads go on until the process exits."""
    director = _Director(plan, source, lab)
    followed = True
    try:
        for cue in plan.cues:
            if director.judge.harm is None:
                director.follow(cue)
    except _Diverged:
        followed = director.judge.harm is not None  # the harm came a few steps early
    harm = director.finish(stuck_after_s)
    if harm is None:
        return Outcome(None, {}, followed)
    return Outcome(harm.kind, harm.params, followed)


class _Director:
    def __init__(self, plan: Plan, source: Source, lab: Ensemble) -> None:
        self._lab = lab
        self._gates = Gates()
        self.judge = Judge(plan, source, self._gates)
        self._threads: dict[tuple[str, int], int] = {}  # the real ones, by the plan's
        self._polling: set[str] = set()  # may poll more or less often than planned
        self._early_events: Counter[str] = Counter()  # delivered before their cues
        self._lagging = ""
        self._has_lost_reply = False
        self._leader = lab.leader
        self._addresses = {node: lab.connection_to(node) for node in (1, 2, 3)}
        root = f"/replay-{uuid4().hex}"
        self._probes = {}
        for node, address in self._addresses.items():
            self._probes[node] = KazooClient(address, clients.SESSION_TIMEOUT_S)
            self._probes[node].start(_STEP_LIMIT_S)
        self._admin = self._probes[self._leader]
        self._admin.create(root)
        self._admin.chroot = root
        for command in plan.scenario.setup:
            clients.send(self._admin, command)
        self._clients = {name: self._connect(plan, name, root) for name in plan.names}
        for name, client in self._clients.items():
            self.judge.start(name, client)

    def follow(self, cue: Cue) -> None:
        """Make one step happen."""
        action = cue.input.action
        if cue.name == ADMIN:
            if action and action.command:
                clients.send(self._admin, action.command)
                self.judge.observe(ADMIN, action)
                self._await_followers()
        elif cue.move == LOCAL:
            self._follow_local(cue)
        elif action is None:
            self._inject(cue.name, cue.move)
        elif action.kind not in (LOGGED, RAISE, ERROR):
            self._follow_action(cue, action)
        # A real clock decides how often a loop with a deadline goes round.
        if cue.repeats or (action and action.kind == TIMEOUT):
            self._polling.add(cue.name)

    def finish(self, stuck_after_s: float) -> Harm | None:
        """Let the clients run freely, and return the violation, if there is one."""
        self._end_lag(self._lagging)
        self._gates.open()
        _poll(lambda: self.judge.harm or not self._waiting_harm(), stuck_after_s)
        # Agreement counts only if it lasts, now that held events have arrived.
        clock.sleep(_SETTLE_S)
        _poll(lambda: self.judge.harm or not self._waiting_harm(), _SETTLE_S * 5)
        return self.judge.harm or self._waiting_harm()

    def _waiting_harm(self) -> Harm | None:
        for name, client in self._clients.items():
            if client.listener_request and not client.listener_request.ready():
                return Harm(DEADLOCK, name)
        return self.judge.unfinished()

    def _connect(self, plan: Plan, name: str, root: str) -> GatedClient:
        followers = [node for node in self._addresses if node != self._leader]
        lagging = {cue.name for cue in plan.cues if cue.move == LAG}
        nodes = [self._leader, *followers]
        if lagging:
            nodes = followers if name in lagging else [self._leader]
        hosts = ",".join(self._addresses[node] for node in nodes) + root
        ascending = plan.scenario.is_reversed
        client = GatedClient(hosts, name, self._gates, lists_ascending=ascending)
        client.start_gated()
        return client

    def _follow_action(self, cue: Cue, action: Action) -> None:
        arrival = self._await_action(cue.name, action)
        self._threads[cue.name, action.thread] = arrival.thread
        self.judge.allowances[cue.name] = (cue.act.is_excused, cue.act.is_deposed)
        command = action.command
        if command is not None:
            self.judge.observe(cue.name, action)
            if command.writes or command.kind == "sync":
                self._end_lag(cue.name)
        if cue.move == LOSE_REPLY:
            self._lab.run("cut", hex(self._clients[cue.name].session), lose="reply")
            self._has_lost_reply = True
        self._admit(arrival, hold=cue.is_held)
        if action.kind == REQUEST:
            self._await_reply(arrival)
            self._await_followers()

    def _await_reply(self, request: Arrival) -> None:
        """Wait for a reply or its loss; a watch that the request fires comes before."""

        def has_ended() -> bool:
            for arrival in self._gates.waiting[:]:
                if arrival.name != request.name or arrival.is_admitted:
                    continue
                if arrival.kind == clients.STATE:
                    return True
                if arrival.kind == clients.EVENT:
                    arrival.is_lost = self._has_lost_reply
                    self._admit(arrival)
                    self._early_events[request.name] += not self._has_lost_reply
            return bool(request.result.ready())

        _poll(has_ended, _STEP_LIMIT_S)

    def _follow_local(self, cue: Cue) -> None:
        action, _, event, failed = cue.input
        count = self._gates.arrival_count
        if event in STATE_NAMES:
            change = self._await(cue.name, clients.STATE, STATE_NAMES[event])
            if not self._has_lost_reply:  # that request has been sent already
                for request in failed:
                    self._admit(self._await_action(cue.name, request))
            self._has_lost_reply = False
            count = self._gates.arrival_count
            self._gates.admit(change)
        elif event is not None and self._early_events[cue.name]:
            self._early_events[cue.name] -= 1
        elif event is not None:
            self._admit(self._await(cue.name, clients.EVENT))
        elif action and action.kind in (REPLIED, RESUME):
            self._gates.release(self._threads.get((cue.name, action.thread), 0))
        else:
            return
        self._gates.wait_for(lambda: self._gates.arrival_count > count, _SETTLE_S)

    def _inject(self, name: str, move: str) -> None:
        client = self._clients[name]
        if move == LAG:
            port = f":{client.server_port}"
            (node,) = (n for n, at in self._addresses.items() if at.endswith(port))
            self._lab.run("hold", f"{self._leader}->{node}")
            self._lagging = name
            return
        self._end_lag(name)
        if move == CATCH_UP:
            return
        if move == CRASH:
            self._gates.stop(name)
            self.judge.running.remove(name)
        if not client.session:  # it is between two sessions, so it has none to lose
            raise _Diverged
        command = "disconnect" if move == DISCONNECT else "expire"
        try:
            self._lab.run(command, hex(client.session))
        except LabError as error:
            if error.code == NO_MATCH:  # it has not reconnected since the last fault
                raise _Diverged from error
            raise
        if move != DISCONNECT:
            self.judge.end_session(name)
        self._await_followers()

    def _end_lag(self, name: str) -> None:
        if name and name == self._lagging:
            self._lab.heal()
            self._lagging = ""
            self._await_followers()

    def _await_followers(self) -> None:
        """Wait until every server has the latest write, as the plan assumes."""
        if not self._lagging:
            for probe in self._probes.values():
                probe.sync("/")

    def _await_action(self, name: str, action: Action) -> Arrival:
        if action.command is None:
            return self._await(name, action.kind, thread=action.thread)
        return self._await(name, REQUEST, action.command.kind, action.thread)

    def _await(
        self, name: str, kind: str, detail: object = None, thread: int = -1
    ) -> Arrival:
        """Return a client's arrival at a step, if possible by the expected thread."""

        def arrivals() -> list[Arrival]:
            own = [
                a for a in self._gates.waiting if a.name == name and not a.is_admitted
            ]
            matches = [a for a in own if (a.kind, a.detail) == (kind, detail)]
            if kind == clients.STATE:  # the plan has no more events before it
                return matches or [a for a in own if a.kind == clients.EVENT]
            return matches or (own if name in self._polling else [])

        give_up_at = clock.monotonic() + _STEP_LIMIT_S
        while self.judge.harm is None and clock.monotonic() < give_up_at:
            found: list[Arrival] = self._gates.wait_for(arrivals, _SETTLE_S)
            if found and (found[0].kind, found[0].detail) == (kind, detail):
                expected = self._threads.get((name, thread))
                others = {v for k, v in self._threads.items() if k != (name, thread)}
                return min(
                    found, key=lambda a: (a.thread != expected, a.thread in others)
                )
            if found:
                found[0].is_lost = kind == clients.STATE
                self._admit(found[0])
        raise _Diverged

    def _admit(self, arrival: Arrival, *, hold: bool = False) -> None:
        self._gates.admit(arrival, hold=hold)
        self._gates.wait_for(lambda: arrival.is_done, _STEP_LIMIT_S)


def _poll(condition: Callable[[], object], timeout_s: float) -> None:
    give_up_at = clock.monotonic() + timeout_s
    while not condition() and clock.monotonic() < give_up_at:
        clock.sleep(_POLL_S)
