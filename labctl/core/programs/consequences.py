"""Follows programs through a recording, and says what is still to come of a fault.

A program that falls silent loses its sessions when they time out. One that has lost a
session or a connection finds out when it next reaches a server.
"""

from collections import Counter
from collections.abc import Collection

from labctl.core.events.fault_kinds import ClientFault
from labctl.core.events.lab_events import (
    FaultHealed,
    FaultSet,
    ProgramChanged,
    ProgramConnected,
    ProgramPrinted,
)
from labctl.core.events.sessions import is_of_program
from node import events, fault_events
from node.client_events import WatchFired, WatchRequested

_MEMBERS_PATH = "/zookeeper/config"
_LOSSES = (
    events.SessionExpired,
    fault_events.SessionRevoked,
    fault_events.ClientDisconnected,
)


class Consequences:
    """The programs and their sessions, after the last event that was applied."""

    def __init__(self) -> None:
        self.latest: dict[str, ProgramChanged] = {}  # by program
        self.starts: Counter[str] = Counter()
        self.config_readers: set[str] = set()  # they watch the list of members
        self.connected: set[str] = set()  # since they last started
        self.owners: dict[int, str] = {}  # by session, also of those that have ended
        self.timeouts_ms: dict[int, int] = {}  # by open session
        self.may_print: set[str] = set()  # they have printed nothing since their news
        self._addresses: dict[int, str] = {}  # by session: of its latest connection
        self._orphans: set[int] = set()  # sessions of runs that have ended
        self._silencers: dict[str, str] = {}  # by fault: the program that it silences
        self._unaware: set[str] = set()  # of a lost session or connection

    def sessions_of(self, names: Collection[str]) -> list[int]:
        """Return the open sessions of these programs."""
        return [each for each in self.timeouts_ms if self.owners[each] in names]

    def expiring(self, names: Collection[str]) -> list[int]:
        """Return those of their sessions that nobody keeps alive."""
        return [
            session
            for session in self.sessions_of(names)
            if session in self._orphans or self._is_silent(self.owners[session])
        ]

    def reconnecting(self, names: Collection[str]) -> list[str]:
        """Return those of these programs that can learn of a loss, and have yet to."""
        return [n for n in names if n in self._unaware and not self._is_silent(n)]

    def silenced(self, names: Collection[str]) -> list[str]:
        """Return those of these programs that run, but are paused or cut off."""
        return [n for n in names if self._is_silent(n) and not self.has_ended(n)]

    def has_ended(self, name: str) -> bool:
        """Return whether a program's last run is over."""
        return name in self.latest and self.latest[name].is_end

    def update(self, event: object) -> None:
        """Apply one event."""
        match event:
            case ProgramChanged():
                self._change(event)
            case ProgramConnected(client=name):
                self.connected.add(name)
            case ProgramPrinted(client=name):
                self.may_print.discard(name)
            case FaultSet(what=ClientFault() as fault) if fault.stops_pings:
                self._silencers[event.fault] = fault.program
            case FaultHealed() | fault_events.ClientFaultCleared():
                self._silencers.pop(event.fault, None)
            case _:
                self._update_session(event)

    def _is_silent(self, name: str) -> bool:
        is_paused = name in self.latest and self.latest[name].state == "paused"
        return is_paused or self.has_ended(name) or name in self._silencers.values()

    def _change(self, event: ProgramChanged) -> None:
        name = event.client
        if event.state == "started":
            self.starts[name] += 1
            self._orphans.update(self.sessions_of([name]))
            self.connected.discard(name)
            self._unaware.discard(name)
            self.may_print.add(name)
        elif event.is_end or event.state == "paused":
            self.may_print.discard(name)
        self.latest[name] = event

    def _update_session(self, event: object) -> None:
        if isinstance(event, events.SessionOpened) and is_of_program(event):
            self.owners[event.session] = event.name
            self.timeouts_ms[event.session] = event.timeout_ms
        session = getattr(event, "session", 0)
        if isinstance(event, events.SessionClosed):
            self.timeouts_ms.pop(session, None)
        name = self.owners.get(session)
        if name is None or session in self._orphans:
            return
        if isinstance(event, events.SessionOpened):
            self._addresses[session] = event.client
        if self._is_loss(event):
            self._unaware.add(name)
        elif isinstance(event, WatchFired) and not self._is_silent(name):
            self.may_print.add(name)
        elif _is_answer_to_handshake(event):
            self._unaware.discard(name)
            self.may_print.add(name)
        elif isinstance(event, WatchRequested) and event.path == _MEMBERS_PATH:
            self.config_readers.add(name)

    def _is_loss(self, event: object) -> bool:
        if isinstance(event, events.ClientLost):  # it may have reconnected already
            return event.client == self._addresses.get(event.session)
        return isinstance(event, _LOSSES)


def _is_answer_to_handshake(event: object) -> bool:
    is_expiry = isinstance(event, events.SessionRefused) and event.why == "expired"
    return is_expiry or isinstance(event, events.SessionOpened)
