"""State transitions of the recipe search: a client acts, or a fault hits it."""

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from labctl.classroom.assignments.recipes.actions import (
    CONNECTED,
    CONNECTION_LOSS,
    DEADLOCK,
    ERROR,
    LOST,
    NO_REPLY,
    RAISE,
    RETURN,
    SUSPENDED,
    TIMEOUT,
    WAIT,
    WORK,
    Action,
    Input,
    Reply,
    did_write,
    session_id,
)
from labctl.classroom.assignments.recipes.behavior import (
    Behavior,
    Option,
    Point,
    Script,
)
from labctl.classroom.assignments.recipes.scenarios import Scenario
from labctl.classroom.assignments.recipes.server import Outcome, TreeState
from labctl.classroom.assignments.recipes.specs import ADMIN, NAMES, Act, Harm, Spec
from labctl.classroom.assignments.recipes.state import ClientState, Lag, State
from labctl.core.clients.grammar import EPHEMERAL, Command
from simulator.single_server import fire

ACT = "act"  # no fault
LOCAL = "local"  # only in a RunStep: a step inside a client
CATCH_UP = "catch-up"  # ends a LAG
LOSE_REPLY = "lose-reply"
DISCONNECT = "disconnect"  # a request that is waiting to be sent may be lost with it
LAG = "lag"
EXPIRE = "expire"
CRASH = "crash"
CONNECTION_FAULTS = frozenset((LOSE_REPLY, DISCONNECT))
SESSION_FAULTS = frozenset((EXPIRE, CRASH))
FAULTS = CONNECTION_FAULTS | SESSION_FAULTS | {LAG}

# These happen as early as they can, which is the worst case for every recipe.
_IMMEDIATE_ACTIONS = frozenset((WORK, RETURN, RAISE, ERROR))
_cached_fire = lru_cache(maxsize=4096)(fire)


class Move(NamedTuple):
    """One transition of the search."""

    client: int
    kind: str
    option: Option | None = None


class RunStep(NamedTuple):
    """One step of a run, for its explanation."""

    number: int  # its index in the run
    client: ClientState  # before the step
    state: State  # before the step
    move: str
    input: Input = Input()  # empty for a fault that hits no request

    @property
    def tree(self) -> TreeState:
        """The tree before the step."""
        return self.state.tree

    @property
    def name(self) -> str:
        """The client's name."""
        return self.client.point.name

    @property
    def action(self) -> Action:
        """The action that was performed; its kind is "" if there was none."""
        return self.input.action or Action("")

    @property
    def repeats(self) -> int:
        """How many further rounds of a polling loop follow the step."""
        return self.client.point.repeats.get(self.input, 0)


class World:
    """A recipe's clients and server in one scenario."""

    def __init__(
        self,
        spec: Spec,
        scenario: Scenario,
        behavior: Behavior,
        fields: frozenset[str],
    ) -> None:
        self.spec = spec
        self.scenario = scenario
        self.behavior = behavior
        self.log: list[RunStep] | None = None  # steps are added to it, if it is set
        self._tree = TreeState(fields, lists_ascending=scenario.is_reversed)
        for command in scenario.setup:
            self._tree = self._tree.execute(0, command).tree
        self._first = {name: _new_client(behavior, name) for name in NAMES}
        self._first[ADMIN] = _new_client(Behavior(Script(scenario.admin)), ADMIN)

    def start(self, clients: int, faults: int) -> State:
        """Return the initial state for this many student clients and allowed faults."""
        names = [*(NAMES[::-1] if self.scenario.is_reversed else NAMES)][:clients]
        if self.scenario.admin:
            names.append(ADMIN)
        states = tuple(self._first[name] for name in names)
        return State(self._tree, states, self.spec.begin(self.scenario), faults)

    def unfinished(self, state: State) -> Harm | None:
        """Return the violation if the run went no further than this state."""
        names = [client.point.name for client in state.clients if client.running]
        return self.spec.unfinished(state.observed, [n for n in names if n != ADMIN])

    def moves(self, state: State, faults: frozenset[str]) -> Iterator[Move]:
        """Yield the possible next moves."""
        # Three clients start in order, since they run the same code.
        in_order = len(state.clients) == len(NAMES) and not self.scenario.admin
        for index, client in enumerate(state.clients):
            if not client.running:
                continue
            acts = list(_acts(index, client))
            yield from acts
            if state.faults_left and client.point.name != ADMIN:
                for move in _faults(state, index, acts):
                    if move.kind in faults:
                        yield move
            if in_order and not client.started and acts:
                return

    def after(self, state: State, move: Move) -> State:
        """Return the state after a move; raise Harm if it violates the spec."""
        index, kind, option = move
        if kind in FAULTS:
            state = state._replace(faults_left=state.faults_left - 1)
        if option is None:
            self._note(state, state.clients[index], kind)
            return self._apply_fault(state, index, kind)
        client = self._after_path(state, state.clients[index], option)
        if option.action is None:
            return _with_client(state, index, client)
        state = self._perform(state, index, client, option.action, kind)
        client = state.clients[index]
        while client.running and _continues_at_once(client.point):
            state = self._perform(state, index, client, client.point.actions[0], ACT)
            client = state.clients[index]
        return state

    def settle(self, state: State) -> State:
        """Take the local steps of blocked clients, so that a log shows their end."""
        for index, client in enumerate(state.clients):
            options = client.point.options(client.inbox) if client.running else ()
            if options and all(option.action is None for option in options):
                state = self.after(state, Move(index, ACT, options[0]))
        return state

    def _note(
        self, state: State, client: ClientState, move: str, step: Input | None = None
    ) -> None:
        if self.log is not None:
            names = [other.point.name for other in state.clients]
            state = _with_client(state, names.index(client.point.name), client)
            self.log.append(
                RunStep(len(self.log), client, state, move, step or Input())
            )

    def _after_path(
        self, state: State, client: ClientState, option: Option
    ) -> ClientState:
        if self.log is not None:
            for point, step in option.path:
                self._note(state, client._replace(point=point), LOCAL, step)
                if step.event is not None:
                    client = client._replace(inbox=client.inbox[1:])
        return client._replace(point=option.point, inbox=option.inbox, started=True)

    def _perform(
        self, state: State, index: int, client: ClientState, action: Action, kind: str
    ) -> State:
        point, command = client.point, action.command
        outcome = None
        reply = NO_REPLY
        if command is not None and action.kind != DEADLOCK:
            outcome = _source(state, client).execute(client.session, command)
            reply = outcome.reply if kind == ACT else Reply(CONNECTION_LOSS)
        step = Input(action, reply)
        self._note(state, client, kind, step)
        if action.kind in (RAISE, ERROR, DEADLOCK):
            raise Harm(action.kind, point.name, error=action.value)
        observed = self.spec.observe(state.observed, act_of(state.tree, client, action))
        if outcome is not None:
            client = _after_request(client, action, outcome)
        if action.kind == RETURN:
            client = self._stopped(client)
        elif kind == LOSE_REPLY:
            step = Input(event=SUSPENDED, failed=(action,))
            self._note(state, client, LOCAL, step)
            client = _disconnected(client)._replace(inbox=(CONNECTED,))
        if client.running:
            client = ClientState(point.after(step), *client[1:])
        clients = (*state.clients[:index], client, *state.clients[index + 1 :])
        state = State(state.tree, clients, observed, state.faults_left)
        return _with_outcome(state, outcome) if outcome else state

    def _apply_fault(self, state: State, index: int, kind: str) -> State:
        client = state.clients[index]
        if kind == LAG:
            return _with_client(state, index, client._replace(lag=Lag(state.tree)))
        if kind == CATCH_UP:
            assert client.lag is not None
            client = _notified(client._replace(lag=None), client.lag.triggers)
            return _with_client(state, index, client)
        if kind == DISCONNECT:
            inbox = (*client.inbox, SUSPENDED, CONNECTED)
            return _with_client(
                state, index, _disconnected(client)._replace(inbox=inbox)
            )
        outcome = state.tree.execute(client.session, None)
        if kind == CRASH:
            client = self._stopped(client)
        else:
            lost = state.tree.ephemerals(client.session) or client.unnoticed_loss
            is_excused = client.unnoticed_loss is not None or self.spec.excuses_expiry(
                state.observed, client.point.name
            )
            client = _disconnected(client)._replace(
                session=client.session + 1,
                inbox=(*client.inbox, SUSPENDED, LOST, CONNECTED),
                unnoticed_loss=frozenset(lost or ()) if is_excused else None,
            )
        observed = self.spec.session_ended(state.observed, client.point.name)
        state = _with_client(state._replace(observed=observed), index, client)
        return _with_outcome(state, outcome)

    def _stopped(self, client: ClientState) -> ClientState:
        """Return the state of a stopped client, with its past discarded."""
        point = self._first[client.point.name].point
        return ClientState(point, client.session, started=True, running=False)


def act_of(tree: TreeState, client: ClientState, action: Action) -> Act:
    """Return an action with what a `Spec` needs to know about its client."""
    name = client.point.name
    has_expired = client.session != session_id(name, 0)
    is_deposed = has_expired and client.session not in tree.owners
    return Act(name, action, client.unnoticed_loss is not None, is_deposed)


def _new_client(behavior: Behavior, name: str) -> ClientState:
    return ClientState(behavior.first_point(name), session_id(name, 0))


def _acts(index: int, client: ClientState) -> Iterator[Move]:
    """Yield a client's moves without a fault."""
    is_behind = client.lag is not None and bool(client.lag.triggers)
    options = client.point.options(client.inbox)
    if any(option.action for option in options):
        for option in options:
            command = option.action.command if option.action else None
            if not (is_behind and command and _goes_to_leader(command)):
                yield Move(index, ACT, option)
    if is_behind:
        yield Move(index, CATCH_UP)


def _faults(state: State, index: int, acts: list[Move]) -> Iterator[Move]:
    """Yield the faults that can hit a client now."""
    client = state.clients[index]
    for _, _, option in acts:
        action = option.action if option else None
        command = action.command if action and action.kind != DEADLOCK else None
        if command and _source(state, client).execute(client.session, command).triggers:
            yield Move(index, LOSE_REPLY, option)
    yield Move(index, DISCONNECT)
    if client.lag is None:
        yield Move(index, LAG)
    if client.started:
        yield Move(index, CRASH)
    yield Move(index, EXPIRE)


def _source(state: State, client: ClientState) -> TreeState:
    return client.lag.tree if client.lag else state.tree


def _goes_to_leader(command: Command) -> bool:
    """Return whether the reply can come only after all earlier writes."""
    return command.writes or command.kind == "sync"


def _continues_at_once(point: Point) -> bool:
    return len(point.actions) == 1 and point.actions[0].kind in _IMMEDIATE_ACTIONS


def _after_request(
    client: ClientState, action: Action, outcome: Outcome
) -> ClientState:
    assert action.command is not None
    if outcome.watches:
        client = client._replace(watches=client.watches | outcome.watches)
    if client.lag and _goes_to_leader(action.command):
        client = client._replace(lag=None)
    lost = client.unnoticed_loss
    if lost is not None and _reveals_loss(action.command, outcome.reply, lost):
        # Another thread may still be acting on an earlier reply.
        others = [other for other in client.point.actions if other != action]
        if all(other.kind in (WAIT, TIMEOUT) for other in others):
            client = client._replace(unnoticed_loss=None)
    return client


def _reveals_loss(command: Command, reply: Reply, lost: frozenset[str]) -> bool:
    """Return whether a request looks at a lost znode, or takes a new one."""
    if not lost:
        return True
    if command.kind == "children":
        return any(path.rpartition("/")[0] == command.path for path in lost)
    parts = command.parts or (command,)
    if did_write(command, reply) and any(part.flags & EPHEMERAL for part in parts):
        return True
    return any(part.path in lost for part in parts)


def _disconnected(client: ClientState) -> ClientState:
    """Drop the watches. The next server has caught up when it confirms the session."""
    return client._replace(watches=frozenset(), lag=None)


def _with_client(state: State, index: int, client: ClientState) -> State:
    clients = (*state.clients[:index], client, *state.clients[index + 1 :])
    return State(state.tree, clients, state.observed, state.faults_left)


def _notified(
    client: ClientState, triggers: tuple[tuple[int, str, int], ...]
) -> ClientState:
    if client.lag is not None:
        return client._replace(lag=Lag(client.lag.tree, client.lag.triggers + triggers))
    if not client.watches:
        return client
    events, watches = _cached_fire(client.watches, triggers)
    return client._replace(watches=watches, inbox=client.inbox + events)


def _with_outcome(state: State, outcome: Outcome) -> State:
    """Return the state after a write: the tree updated, watch events queued."""
    if not outcome.triggers:
        return state
    clients = tuple(_notified(client, outcome.triggers) for client in state.clients)
    return State(outcome.tree, clients, state.observed, state.faults_left)
