"""Computes the picture of a failing run: its start, each step shown, and its end."""

from collections.abc import Iterator, Sequence

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import (
    ANNOUNCE,
    APPLY,
    CONNECTED,
    DEADLOCK,
    FINISH,
    RETURN,
    STATE_NAMES,
    TIMEOUT,
    WAIT,
    WORK,
    Action,
    as_bytes,
    client_of,
    did_write,
    session_id,
)
from labctl.classroom.assignments.recipes.calls import short_call_text, source_line
from labctl.classroom.assignments.recipes.search import Counterexample, Run
from labctl.classroom.assignments.recipes.server import TreeState
from labctl.classroom.assignments.recipes.specs import ADMIN, Harm
from labctl.classroom.assignments.recipes.state import ClientState, State
from labctl.classroom.assignments.recipes.story import FAIL_REQUEST, LOSE_REQUEST
from labctl.classroom.assignments.recipes.world import (
    CRASH,
    DISCONNECT,
    EXPIRE,
    LOCAL,
    LOSE_REPLY,
    RunStep,
)
from labctl.core.clients.grammar import SEQUENTIAL
from labctl.web.pictures.client_view.frame import (
    STORAGE,
    Claim,
    Client,
    Copy,
    Frame,
    Message,
    Outcome,
    Status,
    Storage,
    Watch,
    Znode,
)
from node.usercode.runner import printable
from node.wire.client import EventType
from simulator.single_server import is_child_watch

_DISCONNECTING_MOVES = (DISCONNECT, EXPIRE, LOSE_REQUEST, LOSE_REPLY)


def frames_of(
    found: Counterexample, story: Sequence[RunStep], source: Source, recipe: str
) -> tuple[Frame, ...]:
    """Return a frame for the start, one for each step, and one for the violation."""
    harm, run = found
    history = _History(run, source, has_storage=recipe == "fencing")
    frames = [history.frame()]
    frames += [history.frame_after(step) for step in story]
    if harm.kind != "endless":  # of which the story is only the beginning
        history.advance_to(len(run.steps))
    return (*frames, _with_harm(history.frame(), harm))


class _History:
    """Follows a run, and keeps what a search state forgets about each client."""

    def __init__(self, run: Run, source: Source, *, has_storage: bool) -> None:
        self._run = run
        self._source = source
        self._position = 0  # the number of steps that have happened
        self._storage = Storage("", ()) if has_storage else None
        self._lines: dict[str, int] = {}
        self._last_calls: dict[str, str] = {}
        self._claims: dict[str, Claim] = {}
        self._endings: dict[str, Status] = {}
        self._started: set[str] = set()
        self._disconnected: set[str] = set()

    def advance_to(self, position: int) -> None:
        for step in self._run.steps[self._position : position]:
            self._record(step)
        self._position = position

    def frame_after(self, step: RunStep) -> Frame:
        # A lost reply takes two steps: the request, and its failure in the client.
        self.advance_to(step.number + (2 if step.move == LOSE_REPLY else 1))
        line = source_line(self._source, step.action)
        if line:
            self._lines[step.name] = line
        if step.action.command:
            self._last_calls[step.name] = short_call_text(step.action, step.input.reply)
        if step.move in _DISCONNECTING_MOVES:
            self._disconnected.add(step.name)
        message = _message(step, self._run.state_at(self._position).tree)
        frame = self.frame(step.tree, message)
        return frame._replace(actor=step.name, line=line)

    def frame(
        self, before: TreeState | None = None, message: Message | None = None
    ) -> Frame:
        state = self._run.state_at(self._position)
        clients = sorted(state.clients, key=lambda client: client.point.name)
        watches = tuple(watch for client in clients for watch in _watches(client))
        mentioned = {watch.path for watch in watches}
        if message and message.path != STORAGE:
            mentioned.add(message.path)
        return Frame(
            tuple(map(self._client, clients)),
            _znodes(state, before or state.tree, mentioned),
            watches,
            self._storage,
            message=message,
            copies=tuple(_old_copies(state)),
        )

    def _record(self, step: RunStep) -> None:
        name, action = step.name, step.action
        self._started.add(name)
        if step.move == CRASH:
            self._endings[name] = "crashed"
            self._claims.pop(name, None)
        elif step.move == EXPIRE and name in self._claims:
            if self._claims[name].kind in ("holds", "leads"):
                self._claims[name] = self._claims[name]._replace(is_outdated=True)
        elif action.kind in (WORK, FINISH, ANNOUNCE, APPLY, RETURN):
            self._claims.pop(name, None)
            if claim := _claim(step):
                self._claims[name] = claim
        if action.kind == RETURN:
            self._endings[name] = "returned"
        if self._storage is not None and action.kind in (WORK, FINISH):
            self._storage = _after_access(self._storage, step)

    def _client(self, state: ClientState) -> Client:
        name = state.point.name
        if CONNECTED not in state.inbox:
            self._disconnected.discard(name)
        client = Client(
            name,
            "running",
            state.session - session_id(name, 0) + 1,
            "lagging" if state.lag else "connected",
            self._lines.get(name, 0),
            self._last_calls.get(name, ""),
            self._claims.get(name),
        )
        if name in self._disconnected:
            client = client._replace(link="disconnected")
        if self._endings.get(name) == "crashed":
            return client._replace(status="crashed", link="closed", line=0)
        if name in self._endings:
            return client._replace(status="returned", line=0)
        if name not in self._started:
            return client._replace(status="new")
        waits = _waits(state)
        if waits is None:
            return client
        sleeps = any(action.kind == TIMEOUT for action in waits)
        line = next((action.stack[0] for action in waits if action.stack), 0)
        return client._replace(status="sleeping" if sleeps else "waiting", line=line)


def _claim(step: RunStep) -> Claim | None:
    kind, value = step.action.kind, step.action.value
    is_outdated = step.client.unnoticed_loss is not None
    if kind == WORK:
        return Claim("holds", "" if value is None else str(value), is_outdated)
    if kind == FINISH:
        return Claim("worked")
    if value is None:
        return None
    if kind == ANNOUNCE and value == step.name:
        return Claim("leads", "", is_outdated)
    if kind == ANNOUNCE:
        return Claim("follows", str(value))
    shown = printable(repr(as_bytes(value) if isinstance(value, str) else value))
    return Claim("applied" if kind == APPLY else "returned", shown)


def _is_refused(step: RunStep) -> bool:
    """Return whether the fencing storage refuses the token of a step."""
    highest = step.state.observed.highest
    return highest is not None and step.action.value < highest[0]


def _after_access(storage: Storage, step: RunStep) -> Storage:
    if _is_refused(step):
        return storage
    writers = storage.writers
    if step.action.kind == FINISH:
        writers += (step.name,)
    return Storage(str(step.action.value), writers)


def _waits(client: ClientState) -> Sequence[Action] | None:
    """Return where a client's threads wait; None if one of them can go on.

    The search takes a client's local steps only together with its next visible one.
    So this looks ahead, but only at what the search has explored: to run the student's
    code any further would change the record of the check.
    """
    actions = client.point.actions
    if all(action.kind in (WAIT, TIMEOUT) for action in actions):
        return actions
    options = client.point.explored_options(())
    if not options or any(option.action and not option.sleeps for option in options):
        return None
    for point, step in options[0].path:
        if step.action and step.action.kind == TIMEOUT:
            return [action for action in point.actions if action.kind == TIMEOUT]
    return options[0].point.actions


def _watches(client: ClientState) -> list[Watch]:
    name = client.point.name
    watches = {
        Watch(name, printable(watch[1]), is_child_watch(watch), has_fired=False)
        for watch in client.watches
    }
    for event in client.inbox:
        if event not in STATE_NAMES:
            on_children = event[0] == EventType.NODE_CHILDREN_CHANGED
            watches.add(Watch(name, printable(event[1]), on_children, has_fired=True))
    return sorted(watches)


def _message(step: RunStep, after: TreeState) -> Message | None:
    action, command, reply = step.action, step.action.command, step.input.reply
    if step.move == LOCAL and step.input.event is not None:
        return Message(step.name, printable(step.input.event[1]), "event")
    if action.kind in (WORK, FINISH) and action.value is not None:
        return Message(step.name, STORAGE, "error" if _is_refused(step) else "ok")
    if command is None or action.kind == DEADLOCK:
        return None
    outcome: Outcome = "ok"
    if step.move in (LOSE_REQUEST, FAIL_REQUEST):
        outcome = "lost-request"
    elif step.move == LOSE_REPLY:
        outcome = "lost-reply"
    elif reply.err or (command.writes and not did_write(command, reply)):
        outcome = "error"
    target = command.parts[0] if command.parts else command
    path = target.path
    if target.flags & SEQUENTIAL:  # its path is only the beginning of a name
        parent = path.rpartition("/")[0] or "/"
        path = min(after.znodes.keys() - step.tree.znodes.keys(), default=parent)
    return Message(step.name, printable(path), outcome)


def _znodes(state: State, before: TreeState, mentioned: set[str]) -> tuple[Znode, ...]:
    """Return the znodes as a tree lists them, with siblings in order of creation."""
    now = state.tree.znodes
    known = before.znodes | now
    znodes = {path: Znode(path, "missing") for path in mentioned}
    ages: dict[str, float] = {}
    for path, (data, stat) in known.items():
        shown_path = printable(path)
        if path == "/" and path not in mentioned:
            continue
        owner = client_of(stat.ephemeral_owner) if stat.ephemeral_owner else ""
        shown_data = printable(repr(data)) if data or stat.version else ""
        znode = Znode(shown_path, "", shown_data, stat.version, owner)
        if path not in now:
            znode = znode._replace(change="deleted")
        elif path not in before.znodes:
            znode = znode._replace(change="created")
        elif stat.version != before.znodes[path][1].version:
            znode = znode._replace(change="changed")
        znodes[shown_path] = znode
        ages[shown_path] = stat.czxid

    def place(znode: Znode) -> list[tuple[float, str]]:
        names = znode.path.rstrip("/").split("/")
        ancestors = ["/".join(names[:end]) for end in range(2, len(names) + 1)]
        return [(ages.get(path, float("inf")), path) for path in ancestors]

    return tuple(sorted(znodes.values(), key=place))


def _old_copies(state: State) -> Iterator[Copy]:
    """Yield the outdated data on the server of each lagging client."""
    now = state.tree.znodes
    for client in state.clients:
        old = client.lag.tree.znodes if client.lag else {}
        znodes = tuple(
            Znode(printable(path), "", printable(repr(data)), stat.version)
            for path, (data, stat) in old.items()
            if path in now and now[path][0] != data
        )
        if znodes:
            yield Copy(None, (client.point.name,), znodes)


def _with_harm(frame: Frame, harm: Harm) -> Frame:
    names = {harm.client, harm.params.get("other")} - {ADMIN}
    if harm.kind == "refused":  # the other client only showed a higher token
        names = {harm.client}
    clients = tuple(
        client._replace(is_harmed=client.name in names) for client in frame.clients
    )
    storage = frame.storage
    if storage is not None and harm.kind == "lost-update":
        storage = storage._replace(overwritten=str(harm.params["other"]))
    return frame._replace(clients=clients, storage=storage, actor=harm.client)
