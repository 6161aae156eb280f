"""In a lab, finds out which of the user's programs a new connection belongs to.

A program of `labctl run` may connect straight to the client port. Its keeper, which can
see its sockets, has a link to this server. While there are such links, a handshake that
names no client waits a moment here. Each keeper says whether it is its program's; if
so, the handshake gets that name, just as in the keeper's relay.

A link is `GET /quorumlab/keeper?NAME` on the AdminServer, and then lines of JSON. The
server asks, and the keeper answers each question:

    {"callers": [[number, host, port, session]], "named": [session], "saw_all": true,
     "holds": false}
    {"own": [number], "others": [number], "unsure": [number]}

A caller that the answer leaves out is asked about again at the next tick. `named` has
an entry for each open connection of the program, 0 until it has a session. `saw_all` is
false in the first question if the program may have connected before there was a link.

Behind Docker's proxy, a keeper is `unsure` of callers that come together. Those that
ask for a new session and that nobody claims are all closed, one at a time, so that
their clients try again apart. `holds` is true until the last of them is closed.
"""

import asyncio
import json
from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import count
from typing import Any, Protocol

from node.budgets import Budget, Rate
from node.clients.connection import OPEN, Connection
from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.events import SessionRefused
from node.wire import client as wire
from node.wire.jute import INT, MalformedRecord

WAIT_S = 1.0  # of a handshake; clients give up after a third of their timeout
SILENCE_S = 5.0  # of a connection that has yet to send its handshake
EXPECTED_S = 3.0  # for the keepers to find a server that has just started
REFUSALS_APART_S = 0.25  # much more than a keeper needs to claim one caller
_REFUSALS = Rate(burst=30, per_s=1)  # past that, a session without a name is better
_TICK_S = 0.02
_LINE_BYTES_MAX = 1 << 20


class ClientProtocol(Protocol):
    """The client port's side of one connection."""

    conn: Connection | None

    def connection_made(self, transport: Any) -> None:
        """Register the connection."""


class ProgramGate:
    """The keepers' links, and the connections that they have yet to decide on."""

    def __init__(self, publish: Callable[[Note], None]) -> None:
        self.loop = asyncio.get_running_loop()
        self.links: dict[str, KeeperLink] = {}
        self.callers: list[Caller] = []
        self.expected = set[str]()
        self.to_refuse: list[Caller] = []
        self._publish = publish
        self._refusals = Budget(_REFUSALS)
        self._next_refusal_s = 0.0
        self._expected_until_s = 0.0
        self._numbers = count(1)
        self._timer: asyncio.TimerHandle | None = None

    def expect(self, names: Iterable[str]) -> None:
        """Let handshakes wait for the keepers of these programs, which are to link."""
        self.expected = set(names)
        self._expected_until_s = self.loop.time() + EXPECTED_S

    def link(self, name: str) -> "KeeperLink":
        """Return the protocol for the connection of a program's keeper."""
        return KeeperLink(self, name, saw_all=name in self._keepers() - {*self.links})

    def wrap(self, client: ClientProtocol) -> object:
        """Return the protocol for a new connection, in place of the client port's."""
        if self._keepers():
            return Caller(self, client, next(self._numbers))
        return client

    def update(self, *, is_tick: bool = False) -> None:
        """Admit the callers that need not wait, and ask the keepers about the rest."""
        keepers = self._keepers()
        for caller in self.callers:
            caller.admit_if_due(is_decided=caller.is_decided(keepers))
        self.callers = [caller for caller in self.callers if caller.matters(keepers)]
        for link in self.links.values():
            link.ask(self.callers, may_repeat=is_tick)
        if is_tick:
            self._timer = None
        if not self._timer and not all(caller.session for caller in self.callers):
            self._timer = self.loop.call_later(_TICK_S, self._tick)

    def refuse_in_turn(self, caller: "Caller") -> bool:
        """Close a connection well after the one before; False after too many."""
        now_s = self.loop.time()
        if not self._refusals.take(int(now_s * 1000)):
            return False
        due_s = max(now_s, self._next_refusal_s)
        self._next_refusal_s = due_s + REFUSALS_APART_S
        self.to_refuse.append(caller)
        self.loop.call_at(due_s, self._refuse_next)
        return True

    def _refuse_next(self) -> None:
        self._publish(note(self.to_refuse.pop(0).refuse(), EXTERNAL_CAUSE))
        self.update()

    def _tick(self) -> None:
        self.update(is_tick=True)

    def _keepers(self) -> set[str]:
        if self.loop.time() > self._expected_until_s:
            self.expected.clear()
        return self.expected | self.links.keys()


class Caller(asyncio.Protocol):
    """A client's connection, until the client port takes it over."""

    def __init__(self, gate: ProgramGate, client: ClientProtocol, number: int) -> None:
        self.number = number
        self.name = ""  # of the program whose keeper has claimed it
        self.disowned_by: set[str] = set()
        self.request: wire.ConnectRequest | None = None  # a handshake without a name
        self.is_doubted = False  # a keeper is unsure of it
        self.is_admitted = False  # or it is to be refused
        self._gate = gate
        self._client = client
        self._transport: Any = None
        self._address: tuple[str, int] = ("", 0)
        self._data = b""
        self._deadline_s = gate.loop.time() + SILENCE_S
        self._is_relayed = False

    @property
    def session(self) -> int:
        """The session of a named connection, once it is open; otherwise 0."""
        conn = self._client.conn
        return conn.session if self.name and conn and conn.state == OPEN else 0

    def describe(self) -> tuple[int, str, int, int]:
        """Return what a keeper is told about it."""
        return self.number, *self._address, self.request.session if self.request else 0

    def is_decided(self, keepers: set[str]) -> bool:
        """Return whether one of these keepers has claimed it, or all have declined."""
        return bool(self.name) or keepers <= self.disowned_by

    def matters(self, keepers: set[str]) -> bool:
        """Return whether a keeper has to hear of it.

        So it does of one that was admitted without its answer. Otherwise it might take
        the next caller for the other end of that socket.
        """
        if self._transport.is_closing() or self._is_relayed:
            return False
        return bool(self.name) or not (self.is_admitted and self.is_decided(keepers))

    def connection_made(self, transport: Any) -> None:
        """Wait for the handshake."""
        self._transport = transport
        self._address = (transport.get_extra_info("peername") or self._address)[:2]
        self._gate.callers.append(self)
        self._gate.update()

    def data_received(self, data: bytes) -> None:
        """Hold a handshake without a name; admit anything else at once."""
        self._data += data
        length = int.from_bytes(self._data[: INT.size])
        may_be_handshake = length <= wire.HANDSHAKE_BYTES_MAX
        if may_be_handshake and len(self._data) < INT.size + length:
            return
        with suppress(MalformedRecord):
            body = self._data[INT.size : INT.size + length]
            request = wire.unpack_connect_request(body)
            self._is_relayed = wire.is_program_tag(request.protocol_version)
            if may_be_handshake and not request.protocol_version:
                self.request = request
        if self.request:
            self._transport.pause_reading()
            self._deadline_s = self._gate.loop.time() + WAIT_S
        else:
            self._admit()
        self._gate.update()

    def admit_if_due(self, *, is_decided: bool) -> None:
        """Hand the connection to the client port, unless it still has to wait."""
        is_late = self._gate.loop.time() >= self._deadline_s
        if self.is_admitted or not (is_late or (is_decided and self.request)):
            return
        is_new = self.request is not None and not self.request.session
        is_ambiguous = is_new and is_decided and self.is_doubted and not self.name
        if is_ambiguous and self._gate.refuse_in_turn(self):
            self.is_admitted = True
        else:
            self._admit()

    def refuse(self) -> SessionRefused:
        """Close the connection, and return the event that says why."""
        self._transport.close()
        return SessionRefused(0, "{}:{}".format(*self._address), "ambiguous")

    def _admit(self) -> None:
        self.is_admitted = True
        transport, data = self._transport, self._data
        if transport.is_closing():
            return
        if not self.request:
            self.name = ""
        elif self.name:
            rest = data[INT.size + int.from_bytes(data[: INT.size]) :]
            request = wire.of_program(self.request, self.name)
            data = wire.frame(wire.pack_connect_request(request)) + rest
        transport.set_protocol(self._client)
        transport.resume_reading()
        self._client.connection_made(transport)
        if data and not transport.is_closing():
            transport.get_protocol().data_received(data)  # it may be a fault's proxy


class KeeperLink(asyncio.Protocol):
    """The connection to the keeper of one program."""

    def __init__(self, gate: ProgramGate, name: str, *, saw_all: bool) -> None:
        self._gate = gate
        self._name = name
        self._transport: Any = None
        self._saw_all = saw_all
        self._question: dict[str, Any] = {}  # the latest
        self._awaits_answer = False
        self._data = b""

    def connection_made(self, transport: Any) -> None:
        """Take the place of any earlier keeper of this program."""
        self._transport = transport
        self._gate.links[self._name] = self
        self._gate.expected.discard(self._name)
        self._gate.update()

    def connection_lost(self, exc: Exception | None) -> None:
        """Let no caller wait for this keeper any more."""
        if self._gate.links.get(self._name) is self:
            del self._gate.links[self._name]
            self._gate.update()

    def ask(self, callers: list[Caller], *, may_repeat: bool) -> None:
        """Send a question, if there is one and the last has been answered."""
        if self._awaits_answer:
            return
        undecided = [
            caller for caller in callers if not caller.is_decided({self._name})
        ]
        if not any(caller.request or caller.is_admitted for caller in undecided):
            undecided = []  # they are silent so far, and most turn out to be relays
        question = {
            "callers": [caller.describe() for caller in undecided],
            "named": [it.session for it in callers if it.name == self._name],
            "saw_all": self._saw_all or bool(self._question),
            "holds": bool(self._gate.to_refuse),
        }
        asked = self._question.get("callers", ())
        is_repeat = any(caller.describe() in asked for caller in undecided)
        is_due = may_repeat if is_repeat else question != self._question
        if is_due:
            self._question, self._awaits_answer = question, True
            self._transport.write(f"{json.dumps(question)}\n".encode())

    def data_received(self, data: bytes) -> None:
        """Apply the answer, once it is whole."""
        self._data += data
        if not self._data.endswith(b"\n") and len(self._data) < _LINE_BYTES_MAX:
            return
        try:
            answer = json.loads(self._data)
            own, others = set(answer["own"]), set(answer["others"])
            unsure = set(answer.get("unsure", ()))
        except (ValueError, TypeError, KeyError):
            self._transport.abort()
            return
        self._data, self._awaits_answer = b"", False
        for caller in self._gate.callers:
            if caller.number in own and not (caller.name or caller.is_admitted):
                caller.name = self._name
            elif caller.number in own | others:
                caller.disowned_by.add(self._name)
                caller.is_doubted |= caller.number in unsure
        self._gate.update()
