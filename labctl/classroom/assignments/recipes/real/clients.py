"""Real kazoo clients that wait for their turn. All the logic stays kazoo's own."""

from typing import Any

from kazoo.client import KazooClient
from kazoo.handlers.threading import AsyncResult, SequentialThreadingHandler

from labctl.classroom.assignments.recipes.actions import REQUEST, as_bytes
from labctl.classroom.assignments.recipes.real.gates import Arrival, Gates
from labctl.core.clients.grammar import Command

STATE = "state"  # the kinds of Arrival on the connection thread
EVENT = "event"
SESSION_TIMEOUT_S = 40.0

_REQUEST_KINDS = {
    "Create": "create",
    "Create2": "create",
    "Delete": "delete",
    "SetData": "set",
    "Exists": "exists",
    "GetData": "get",
    "Sync": "sync",
    "Transaction": "multi",
    "GetChildren": "children",
    "GetChildren2": "children",
}


class _HeldResult(AsyncResult):  # type: ignore[misc]
    def get(self, *args: Any, **options: Any) -> Any:
        try:
            return super().get(*args, **options)
        finally:
            self._handler.gates.wait_while_held()


class _Handler(SequentialThreadingHandler):  # type: ignore[misc]
    def __init__(self, gates: Gates) -> None:
        super().__init__()
        self.gates = gates

    def async_result(self) -> _HeldResult:
        return _HeldResult(self)


class GatedClient(KazooClient):  # type: ignore[misc]
    """A client that stops before each request, watch event and change of state."""

    def __init__(
        self, hosts: str, name: str, gates: Gates, *, lists_ascending: bool
    ) -> None:
        self._name = name
        self._gates = gates
        self._lists_ascending = lists_ascending
        self._is_gated = False
        self.listener_request: Any = None  # the result of a request from a listener
        super().__init__(
            hosts, SESSION_TIMEOUT_S, handler=_Handler(gates), randomize_hosts=False
        )
        read_event = self._connection._read_watch_event  # noqa: SLF001

        def read_event_in_turn(*args: object) -> None:
            arrival = Arrival(name, EVENT)
            with gates.turn(arrival):
                if not arrival.is_lost:
                    read_event(*args)

        self._connection._read_watch_event = read_event_in_turn  # noqa: SLF001

    @property
    def session(self) -> int:
        """The session's id, even while the client is not connected."""
        return int(self._session_id)

    @property
    def server_port(self) -> int:
        """The port that the client is connected to."""
        return int(self._connection._socket.getpeername()[1])  # noqa: SLF001

    def start_gated(self) -> None:
        """Connect; from then on, wait at the gates."""
        self.start(SESSION_TIMEOUT_S)
        self._is_gated = True

    def get_children(self, *args: Any, **options: Any) -> Any:
        """Return children in the run's order; ZooKeeper may return any."""
        result = super().get_children(*args, **options)
        names = result[0] if isinstance(result, tuple) else result
        names.sort(reverse=not self._lists_ascending)
        return result

    def _call(self, request: object, async_object: Any) -> Any:
        if not self._is_gated or self._state == "EXPIRED_SESSION":
            return super()._call(request, async_object)
        kind = _REQUEST_KINDS.get(type(request).__name__)
        arrival = Arrival(self._name, REQUEST, kind, async_object)
        if arrival.thread == self._connection._connection_routine.ident:  # noqa: SLF001
            self.listener_request = async_object
        with self._gates.turn(arrival):
            return super()._call(request, async_object)

    def _session_callback(self, state: str) -> None:
        name = {"CONNECTED": "CONNECTED", "EXPIRED_SESSION": "LOST"}.get(state)
        if (self._state, state) == ("CONNECTED", "CONNECTING"):
            name = "SUSPENDED"
        if name is None or not self._is_gated:
            super()._session_callback(state)
            return
        with self._gates.turn(Arrival(self._name, STATE, name)):
            super()._session_callback(state)


def send(client: KazooClient, command: Command) -> None:
    """Send one of a scenario's writes."""
    transaction = client.transaction()
    for part in command.parts or (command,):
        if part.kind == "create":
            transaction.create(part.path, as_bytes(part.data))
        elif part.kind == "set":
            transaction.set_data(part.path, as_bytes(part.data))
        else:
            transaction.delete(part.path)
    for result in transaction.commit():
        if isinstance(result, Exception):
            raise result
