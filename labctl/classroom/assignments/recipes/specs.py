"""The recipes: how each is called, and what its users must never observe."""

from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import Any, NamedTuple

from labctl.base.i18n.text import Text
from labctl.classroom.assignments.recipes import scenarios
from labctl.classroom.assignments.recipes.actions import (
    ANNOUNCE,
    APPLY,
    FINISH,
    RETURN,
    WORK,
    Action,
    as_bytes,
    as_text,
)
from labctl.classroom.assignments.recipes.scenarios import Scenario
from node.usercode.runner import printable

NAMES = "ABC"  # of the student's clients
ADMIN = "admin"  # our client, which changes the configuration
Effects = tuple[tuple[str, int | str | None], ...]  # the kinds and values of actions


class Harm(Exception):
    """A run has violated the recipe's guarantee."""

    def __init__(self, kind: str, client: str, **params: object) -> None:
        """`client` is the client involved; `params` fill recipes.harm.KIND."""
        super().__init__(kind)
        self.kind = kind
        self.client = client
        self.params = {"client": client, **params}


class BadValue(BaseException):
    """The student's code passed or returned a value of the wrong type."""

    def __init__(self, key: str, value: object, hint: str | None = None) -> None:
        super().__init__(key)
        self.message = Text(key, {"value": _safe_repr(value)})
        self.hint = Text(hint) if hint else None


class Act(NamedTuple):
    """An action, and what is known about the client that performs it."""

    name: str
    action: Action
    is_excused: bool = False  # its session has expired, and it cannot know that yet
    is_deposed: bool = False  # its session has expired, and it owns no znode now


class Spec:
    """A recipe's specification; its observations are stored in each `State`."""

    name: str
    function: str
    signature: str
    scenarios: tuple[Scenario, ...]
    runs_forever = False  # its watches and threads stay active when it returns
    clients_interact = True
    solo_faults = 0  # of an extra round with one client, if its runs are short
    value_types: Mapping[str, Any]  # of its own kinds of action

    def arguments(self, zk: object, name: str, callback: object) -> tuple[object, ...]:
        """Return the arguments of the student's function."""
        return (zk, name, callback)

    def callback(self, *args: Any, **options: Any) -> Effects:
        """Return what a call of work, announce or apply does; may raise BadValue."""
        raise NotImplementedError

    def result(self, value: object) -> int | str | None:
        """Return the function's result as an action's value; may raise BadValue."""
        return None

    def begin(self, scenario: Scenario) -> Any:
        """Return the observations before the first action."""
        raise NotImplementedError

    def observe(self, observed: Any, act: Act) -> Any:
        """Update the observations after an action; raise Harm on a violation."""
        raise NotImplementedError

    def session_ended(self, observed: Any, name: str) -> Any:
        """Update the observations after a client's session has ended."""
        return observed

    def excuses_expiry(self, observed: Any, name: str) -> bool:
        """Return whether a client that expires now may act on what it knew before."""
        return True

    def unfinished(self, observed: Any, running: Sequence[str]) -> Harm | None:
        """Return the violation if the run went no further than this."""
        return Harm("stuck", running[0]) if running else None


class _Increments(NamedTuple):
    floors: frozenset[tuple[str, int]] = frozenset()  # the highest result at each start
    results: frozenset[tuple[int, str]] = frozenset()


class Counter(Spec):
    """The calls return 1, 2, 3 in an order consistent with real time."""

    name = "counter"
    function = "increment"
    signature = "increment(zk, name)"
    scenarios = scenarios.COUNTER
    value_types = MappingProxyType({RETURN: int})

    def arguments(self, zk: object, name: str, callback: object) -> tuple[object, ...]:
        """Return `zk` and the name."""
        return (zk, name)

    def result(self, value: object) -> int:
        """Return the new count."""
        return _checked_int(value, "recipes.type.count")

    def begin(self, scenario: Scenario) -> _Increments:
        """Return that nobody has begun."""
        return _Increments()

    def observe(self, observed: _Increments, act: Act) -> _Increments:
        """Check each result against the calls that have begun and ended."""
        floors, results = observed
        name = act.name
        if name not in dict(floors):
            floors |= {(name, max(results, default=(0, ""))[0])}
        if act.action.kind == RETURN:
            count = act.action.value
            assert isinstance(count, int)
            for earlier_count, other in results:
                if earlier_count == count:
                    raise Harm("same-count", name, other=other, count=count)
            if count > len(floors):
                raise Harm("high-count", name, count=count, calls=len(floors))
            if count <= (lower_bound := dict(floors)[name]):
                raise Harm("low-count", name, count=count, floor=lower_bound)
            results |= {(count, name)}
        return _Increments(floors, results)


class _LockState(NamedTuple):
    holder: str = ""
    workers: frozenset[str] = frozenset()


class Lock(Spec):
    """Each client calls `work` once, never while a live session does."""

    name = "lock"
    function = "run_locked"
    signature = "run_locked(zk, name, work)"
    scenarios = scenarios.LOCK
    value_types = MappingProxyType({WORK: type(None), FINISH: type(None)})

    def callback(self) -> Effects:
        """Begin and end the work."""
        return ((WORK, None), (FINISH, None))

    def begin(self, scenario: Scenario) -> _LockState:
        """Return that nobody has worked."""
        return _LockState()

    def observe(self, observed: _LockState, act: Act) -> _LockState:
        """Track the client that is inside `work`."""
        holder = observed.holder
        workers = _record_work(observed.workers, act)
        if act.action.kind == FINISH and holder == act.name:
            holder = ""
        if act.action.kind == WORK and not act.is_excused:
            if holder:
                raise Harm("two-holders", act.name, other=holder)
            holder = act.name
        return _LockState(holder, workers)

    def excuses_expiry(self, observed: _LockState, name: str) -> bool:
        """Excuse no waiter: while another client works, it cannot hold the lock."""
        return observed.holder in ("", name)

    def session_ended(self, observed: _LockState, name: str) -> _LockState:
        """Stop counting a holder whose session ended: no lock can exclude it."""
        return observed._replace(holder="") if observed.holder == name else observed


class _FenceState(NamedTuple):
    highest: tuple[int, str] | None = None  # token, and the client that showed it
    writer: str = ""  # of the stored value
    up_to_date: frozenset[str] = frozenset()  # have read since the last write
    workers: frozenset[str] = frozenset()


class Fencing(Spec):
    """No update is lost, and a valid lock holder is never rejected."""

    name = "fencing"
    function = "run_fenced"
    signature = "run_fenced(zk, name, work)"
    scenarios = scenarios.LOCK
    value_types = MappingProxyType({WORK: int, FINISH: int})

    def callback(self, token: object) -> Effects:
        """Read the storage, then write it."""
        checked = _checked_int(token, "recipes.type.token")
        return ((WORK, checked), (FINISH, checked))

    def begin(self, scenario: Scenario) -> _FenceState:
        """Return an unused storage."""
        return _FenceState()

    def observe(self, observed: _FenceState, act: Act) -> _FenceState:
        """Simulate the external storage, which rejects stale fencing tokens."""
        name, action = act.name, act.action
        stored = observed._replace(workers=_record_work(observed.workers, act))
        if action.kind not in (WORK, FINISH):
            return stored
        token = action.value
        assert isinstance(token, int)
        if stored.highest is not None and token < stored.highest[0]:
            if act.is_deposed:  # fencing at work
                return stored
            highest, other = stored.highest
            raise Harm("refused", name, token=token, other=other, highest=highest)
        stored = stored._replace(highest=(token, name))
        if action.kind == WORK:
            return stored._replace(up_to_date=stored.up_to_date | {name})
        if name not in stored.up_to_date:
            raise Harm("lost-update", name, other=stored.writer, token=token)
        return stored._replace(writer=name, up_to_date=frozenset())


class _Leadership(NamedTuple):
    leader: str = ""  # has announced itself, in a session that is alive
    announced: tuple[str | None, ...] = (None,) * len(NAMES)


class Election(Spec):
    """At most one leader, and finally all agree on a live one."""

    name = "election"
    function = "elect"
    signature = "elect(zk, name, announce)"
    scenarios = scenarios.ELECTION
    runs_forever = True
    value_types = MappingProxyType({ANNOUNCE: str | None})

    def callback(self, leader: object) -> Effects:
        """Announce a leader."""
        if leader is not None and leader not in tuple(NAMES):
            raise BadValue("recipes.type.leader", leader)
        return ((ANNOUNCE, None if leader is None else str(leader)),)

    def begin(self, scenario: Scenario) -> _Leadership:
        """Return that nothing is announced."""
        return _Leadership()

    def observe(self, observed: _Leadership, act: Act) -> _Leadership:
        """Count a client as leader while its latest announcement names itself."""
        name, action = act.name, act.action
        if action.kind != ANNOUNCE:
            return observed
        leader = self.session_ended(observed, name).leader
        if action.value == name and not act.is_excused:
            if leader:
                raise Harm("two-leaders", name, other=leader)
            leader = name
        return _Leadership(leader, _replace_at(observed.announced, name, action.value))

    def session_ended(self, observed: _Leadership, name: str) -> _Leadership:
        """Stop counting a leader whose session ended; it cannot know that yet."""
        return observed._replace(leader="") if observed.leader == name else observed

    def unfinished(self, observed: _Leadership, running: Sequence[str]) -> Harm | None:
        """Require all live clients to agree on a live leader."""
        announced = dict(zip(NAMES, observed.announced, strict=True))
        for name in running:
            leader, first = announced[name], running[0]
            if leader is None:
                return Harm("no-leader", name)
            if leader not in running:
                return Harm("dead-leader", name, leader=leader)
            if leader != announced[first]:
                params = {"leader": leader, "other": first, "theirs": announced[first]}
                return Harm("disagreement", name, **params)
        return None


class _Config(NamedTuple):
    values: tuple[str, ...]  # that /config has held
    exists: bool = True
    # For each client, the index of the oldest value that it may still use.
    oldest: tuple[int | None, ...] = (None,) * len(NAMES)

    def after_admin(self, action: Action) -> "_Config":
        command = action.command
        if command is None:
            return self
        if command.kind == "delete":
            return self._replace(exists=False)
        return self._replace(values=(*self.values, command.data), exists=True)


class Watcher(Spec):
    """A client never applies an older config, and ends on the newest."""

    name = "watcher"
    function = "watch_config"
    signature = "watch_config(zk, apply)"
    scenarios = scenarios.WATCHER
    runs_forever = True
    clients_interact = False
    value_types = MappingProxyType({APPLY: str})

    def arguments(self, zk: object, name: str, callback: object) -> tuple[object, ...]:
        """Return `zk` and `apply`."""
        return (zk, callback)

    def callback(self, data: object) -> Effects:
        """Apply a configuration."""
        if not isinstance(data, bytes):
            raise BadValue("recipes.type.config", data)
        return ((APPLY, as_text(data)),)

    def begin(self, scenario: Scenario) -> _Config:
        """Return the first configuration."""
        return _Config((scenario.setup[0].data,))

    def observe(self, observed: _Config, act: Act) -> _Config:
        """Check each configuration against those that have been published."""
        name, value = act.name, act.action.value
        if name == ADMIN:
            return observed.after_admin(act.action)
        if act.action.kind != APPLY:
            return observed
        if value not in observed.values:
            raise Harm("invented-config", name, value=_format_data(value))
        oldest = observed.oldest[NAMES.index(name)] or 0
        if value not in observed.values[oldest:]:
            previous = _format_data(observed.values[oldest])
            raise Harm(
                "older-config", name, value=_format_data(value), previous=previous
            )
        index = observed.values.index(value, oldest)
        return observed._replace(oldest=_replace_at(observed.oldest, name, index))

    def unfinished(self, observed: _Config, running: Sequence[str]) -> Harm | None:
        """Require every live client to have the current configuration."""
        current = observed.values[-1]
        for name in running:
            index = observed.oldest[NAMES.index(name)]
            if observed.exists and (index is None or observed.values[index] != current):
                return Harm("stale-config", name, current=_format_data(current))
        return None


class Reader(Spec):
    """A call returns a value that was current at some moment during the call."""

    name = "reader"
    function = "read_latest"
    signature = "read_latest(zk)"
    scenarios = scenarios.READER
    solo_faults = 6  # five failed tries, and then a server that lags
    clients_interact = False
    value_types = MappingProxyType({RETURN: str})

    def arguments(self, zk: object, name: str, callback: object) -> tuple[object, ...]:
        """Return `zk` alone."""
        return (zk,)

    def result(self, value: object) -> str:
        """Return the data that was read."""
        if not isinstance(value, bytes):
            raise BadValue("recipes.type.latest", value)
        return as_text(value)

    def begin(self, scenario: Scenario) -> _Config:
        """Return the first configuration."""
        return _Config((scenario.setup[0].data,))

    def observe(self, observed: _Config, act: Act) -> _Config:
        """Check a result against the writes that were complete when its call began."""
        name, value = act.name, act.action.value
        if name == ADMIN:
            return observed.after_admin(act.action)
        oldest = observed.oldest[NAMES.index(name)]
        if oldest is None:
            oldest = len(observed.values) - 1
        if act.action.kind == RETURN and value not in observed.values[oldest:]:
            kind = "stale-read" if value in observed.values else "invented-read"
            current = _format_data(observed.values[oldest])
            raise Harm(kind, name, value=_format_data(value), current=current)
        return observed._replace(oldest=_replace_at(observed.oldest, name, oldest))


SPECS: dict[str, Spec] = {
    spec.name: spec
    for spec in (Counter(), Lock(), Election(), Watcher(), Fencing(), Reader())
}


def _record_work(workers: frozenset[str], act: Act) -> frozenset[str]:
    """Return the clients that have called `work`; each must call it exactly once."""
    if act.action.kind == RETURN and act.name not in workers:
        raise Harm("no-work", act.name)
    if act.action.kind != WORK:
        return workers
    if act.name in workers:
        raise Harm("worked-twice", act.name)
    return workers | {act.name}


def _replace_at(values: tuple[Any, ...], name: str, value: object) -> tuple[Any, ...]:
    index = NAMES.index(name)
    return (*values[:index], value, *values[index + 1 :])


def _checked_int(value: object, key: str) -> int:
    if isinstance(value, int) and not isinstance(value, bool) and abs(value) < 2**128:
        return int(value)
    if isinstance(value, str | bytes):
        raise BadValue(key, value, "recipes.type.int")
    raise BadValue(key, value, "recipes.type.none" if value is None else None)


def _safe_repr(value: object) -> str:
    return printable(repr(value))


def _format_data(text: object) -> str:
    return _safe_repr(as_bytes(str(text)))
