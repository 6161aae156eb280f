"""A client's behavior as a graph, which grows as the search needs it.

Other clients cannot see how a client's threads take turns. So the search does not visit
those steps: `Point.options` tries them all, and returns the visible actions they reach.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple, Protocol

from labctl.classroom.assignments.recipes.actions import (
    CALLBACK,
    CONNECTION_THREAD,
    LOCAL_KINDS,
    LOST,
    READY_KINDS,
    REQUEST,
    RETURN,
    STATE_NAMES,
    SUSPENDED,
    TIMEOUT,
    WAKE,
    Action,
    Event,
    Input,
    Transition,
)
from labctl.core.clients.grammar import Command

Inbox = tuple[Event, ...]  # the events on their way to a client
_LOCAL_STATES_MAX = 400  # between two visible actions


class Code(Protocol):
    """The code of the clients, or a record of what it did."""

    def start(self, name: str) -> Transition:
        """Return a client's first state."""

    def advance(self, state: int, step: Input) -> Transition:
        """Return the state that an input leads to."""


class LocalStep(NamedTuple):
    """A step inside a client."""

    point: "Point"  # before it
    input: Input


class Option(NamedTuple):
    """A way for a client to go on: some local steps, then a visible action."""

    path: tuple[LocalStep, ...]
    point: "Point"  # after the path
    inbox: Inbox
    action: Action | None  # None: it can do nothing more until an event arrives
    sleeps: bool  # time passes on the path


class Behavior:
    """The points of all clients that run one piece of code."""

    def __init__(self, code: Code) -> None:
        self.code = code
        self.work = 0  # an estimate of the time spent in the code, in search states
        self.is_incomplete = False  # some thread orders were left out
        self._points: dict[int, Point] = {}

    def first_point(self, name: str) -> "Point":
        """Return the point at which a client starts."""
        return self.point(name, self.code.start(name))

    def point(self, name: str, transition: Transition, depth: int = 0) -> "Point":
        """Return the point for a state that was reached after `depth` inputs."""
        self.work += 4 + depth // 6
        if transition.state not in self._points:
            self._points[transition.state] = Point(self, name, transition, depth)
        return self._points[transition.state]


class Point:
    """One state of a client's program."""

    def __init__(
        self, behavior: Behavior, name: str, transition: Transition, depth: int
    ) -> None:
        self.name = name
        self.state = transition.state
        self.actions = transition.actions
        self.repeats: dict[Input, int] = {}  # see Transition
        self._behavior = behavior
        self._depth = depth
        self._next: dict[Input, Point] = {}
        self._options: dict[Inbox, tuple[Option, ...]] = {}

    def after(self, step: Input) -> "Point":
        """Return the point that an input leads to."""
        point = self._next.get(step)
        if point is None:
            transition = self._behavior.code.advance(self.state, step)
            depth = self._depth + 1 + 2 * transition.repeats
            point = self._next[step] = self._behavior.point(
                self.name, transition, depth
            )
            if transition.repeats:
                self.repeats[step] = transition.repeats
        return point

    def options(self, inbox: Inbox) -> tuple[Option, ...]:
        """Return the ways to go on; none has an action if the client is blocked."""
        options = self._options.get(inbox)
        if options is None:
            options = self._options[inbox] = tuple(self._find_options(inbox))
        return options

    def explored_options(self, inbox: Inbox) -> tuple[Option, ...]:
        """Return the options if they are known already; this runs no code."""
        return self._options.get(inbox, ())

    def _find_options(self, inbox: Inbox) -> Iterator[Option]:
        reached = [Option((), self, inbox, None, sleeps=False)]
        numbers = {(self, inbox): 0}
        sources: dict[int, list[int]] = {}
        active: list[int] = []  # the states in which a visible action is possible
        for number, option in enumerate(reached):
            if number == _LOCAL_STATES_MAX:
                self._behavior.is_incomplete = True
                active += range(number, len(reached))
                break
            point = option.point
            for action in _visible_actions(point.actions, option.inbox):
                active.append(number)
                yield option._replace(action=action)
            for step in _local_inputs(point.actions, option.inbox):
                following = _follow(option, step)
                key = (following.point, following.inbox)
                if key not in numbers:
                    numbers[key] = len(reached)
                    reached.append(following)
                sources.setdefault(numbers[key], []).append(number)
        live = reaching(active, sources)
        idle = [option for number, option in enumerate(reached) if number not in live]
        at_rest = [o for o in idle if not any(_local_inputs(o.point.actions, o.inbox))]
        yield from at_rest or idle[-1:]


def reaching(targets: Sequence[int], sources: dict[int, list[int]]) -> set[int]:
    """Return the nodes from which a target can be reached, given their sources."""
    found = set(targets)
    pending = list(found)
    while pending:
        for source in sources.get(pending.pop(), ()):
            if source not in found:
                found.add(source)
                pending.append(source)
    return found


def _follow(option: Option, step: Input) -> Option:
    path = (*option.path, LocalStep(option.point, step))
    inbox = option.inbox if step.event is None else option.inbox[1:]
    sleeps = option.sleeps or (step.action is not None and step.action.kind == TIMEOUT)
    return Option(path, option.point.after(step), inbox, None, sleeps)


def _visible_actions(actions: tuple[Action, ...], inbox: Inbox) -> list[Action]:
    # The connection thread handles earlier events before it sends a request.
    # A callback or a woken thread is taken to run before a request gets its reply.
    can_send = not inbox and not any(
        action.thread == CONNECTION_THREAD or action.kind in (CALLBACK, WAKE)
        for action in actions
    )
    return [
        action
        for action in actions
        if action.kind not in LOCAL_KINDS and (can_send or action.kind != REQUEST)
    ]


def _local_inputs(actions: tuple[Action, ...], inbox: Inbox) -> Iterator[Input]:
    """Yield the steps that a client can take by itself."""
    listeners = [action for action in actions if action.thread == CONNECTION_THREAD]
    event = inbox[0] if inbox and not listeners else None
    ready = [action for action in actions if action.kind in READY_KINDS]
    if event is not None and event not in STATE_NAMES:
        yield Input(event=event)  # with a thread ready, this only queues the callbacks
        return
    yield from (Input(action) for action in ready)
    # Threads that are ready are taken to run before the connection drops.
    if event is not None and not (ready and event == SUSPENDED):
        yield Input(event=event)
        requests = tuple(action for action in actions if action.kind == REQUEST)
        if requests and event in (SUSPENDED, LOST):
            yield Input(event=event, failed=requests)
    # Running a thread and reconnecting are taken to be faster than any timeout.
    is_listening = any(action.kind not in LOCAL_KINDS for action in listeners)
    if not ready and not is_listening and event in (None, SUSPENDED):
        yield from (Input(action) for action in actions if action.kind == TIMEOUT)


class Script:
    """The code of a client that sends some requests and returns."""

    def __init__(self, commands: Sequence[Command]) -> None:
        requests = [Action(REQUEST, command) for command in commands]
        self._actions = [*requests, Action(RETURN)]

    def start(self, name: str) -> Transition:
        """Return the state before the first request."""
        return Transition(0, (self._actions[0],))

    def advance(self, state: int, step: Input) -> Transition:
        """Return the state before the next request."""
        return Transition(state + 1, (self._actions[state + 1],))
