"""Finds the mistakes that leave a program waiting for news that never comes.

A session's end tells nobody unless it deletes a znode that somebody watches. A watch
fires once: a program that reads again without a new one misses the next change. And a
znode that an earlier run has left in a line never goes away.
"""

from collections.abc import Iterator, Sequence
from math import inf
from posixpath import dirname
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import JavaStarted, ProgramChanged
from labctl.core.events.sessions import is_of_program
from labctl.core.narration.leftover_znodes import SequentialZnodes, leftovers_text
from node.client_events import ClientDid, ClientUnrecorded, WatchFired, WatchRequested
from node.events import Record, SessionClosed, SessionExpired, SessionOpened
from node.fault_events import SessionRevoked

# Servers record the effects of one change up to about so far apart.
_SAME_CHANGE_MS = 500
_SEQUENCE_DIGITS = 10
_CHILDREN, _DATA = "NODE_CHILDREN_CHANGED", "NODE_DATA_CHANGED"


class ProgramFinding(NamedTuple):
    """A sentence about a program, and the number of the record that has led to it."""

    program: str
    number: int
    text: Text


class _SpentWatch(NamedTuple):
    change: str
    fired_ms: float
    is_read: bool = False  # since then, without a watch


class _Expiry(NamedTuple):
    number: int  # of the record that closes the session
    at_ms: float
    ephemerals: int


class _Search:
    """Follows the programs' sessions, record by record."""

    def __init__(self) -> None:
        self.owners: dict[int, str] = {}  # by open session
        self.missed: dict[int, ProgramFinding] = {}  # by session
        self.unnoticed: dict[str, _Expiry] = {}  # by program
        self.blocked: dict[str, ProgramFinding] = {}  # by the parent of a line
        self._sequential = SequentialZnodes()
        self._expired: set[int] = set()
        self._outdated: set[int] = set()  # sessions of a program's earlier runs
        self._ephemerals: dict[int, list[str]] = {}
        self._spent: dict[int, dict[str, _SpentWatch]] = {}  # by session and path
        self._notified_ms = -inf  # when any session last was

    def update(self, number: int, record: Record) -> None:
        match event := record.event:
            case SessionOpened() if is_of_program(event):
                self.owners[event.session] = event.name
            case ProgramChanged(state="started"):  # its code may have been fixed
                self.unnoticed.pop(event.client, None)
                self._outdated.update(self._sessions_of(event.client))
            case ProgramChanged() if event.is_end:
                for session in self._sessions_of(event.client):
                    self._forget_watches(session)
            case SessionExpired() | SessionRevoked():
                self._expired.add(event.session)
            case SessionClosed() if event.session in self.owners:
                self._close(number, record)
            case WatchRequested():
                self._forget_watches(event.session)
            case WatchFired() if event.session not in self._expired:
                self._notify(event, record.at_ms)
            case ClientDid() if event.result.startswith("ok"):
                self._apply_request(number, event)
                self._track_leftovers(number, event)
            case _:
                pass

    def _sessions_of(self, name: str) -> list[int]:
        return [session for session, owner in self.owners.items() if owner == name]

    def _forget_watches(self, session: int) -> None:
        self._spent.pop(session, None)
        self.missed.pop(session, None)

    def _notify(self, event: WatchFired, at_ms: float) -> None:
        self._notified_ms = at_ms
        self.unnoticed = {
            name: expiry
            for name, expiry in self.unnoticed.items()
            if at_ms - expiry.at_ms > _SAME_CHANGE_MS
        }
        self.missed.pop(event.session, None)  # a persistent watch is never spent
        if event.session in self.owners and event.change in (_CHILDREN, _DATA):
            watches = self._spent.setdefault(event.session, {})
            watches[event.path] = _SpentWatch(event.change, at_ms)

    def _close(self, number: int, record: Record) -> None:
        session, at_ms = record.event.session, record.at_ms
        name = self.owners.pop(session)
        self._forget_watches(session)
        self.unnoticed.pop(name, None)
        paths = self._ephemerals.pop(session, [])
        for path in paths:
            self._change(number, dirname(path), _CHILDREN, at_ms - _SAME_CHANGE_MS)
        is_noticed = at_ms - self._notified_ms < _SAME_CHANGE_MS
        if is_noticed or session not in self._expired or session in self._outdated:
            return
        has_others = any(other != name for other in self.owners.values())
        concerns_others = has_others and not all(map(self._is_last_in_line, paths))
        if concerns_others or not record.event.ephemerals:
            self.unnoticed[name] = _Expiry(number, at_ms, record.event.ephemerals)

    def _is_last_in_line(self, path: str) -> bool:
        """Return whether a znode ends a queue, in which each watches the one before."""
        number = path[-_SEQUENCE_DIGITS:]
        siblings = (
            other
            for paths in self._ephemerals.values()
            for other in paths
            if dirname(other) == dirname(path)
        )
        later = [other for other in siblings if other[-_SEQUENCE_DIGITS:] > number]
        return number.isdecimal() and not later

    def _apply_request(self, number: int, request: ClientDid) -> None:
        own_watches = self._spent.get(request.session, {})
        ephemerals = self._ephemerals.setdefault(request.session, [])
        if request.op in ("get", "children", "exists") and request.path in own_watches:
            if request.watch:
                self._forget_watches(request.session)
            else:
                spent = own_watches[request.path]
                own_watches[request.path] = spent._replace(is_read=True)
            self.missed.pop(request.session, None)
        elif request.op == "set":
            self._change(number, request.path, _DATA, request.began_ms, request.session)
        elif request.op in ("create", "delete"):
            if request.ephemeral:
                ephemerals.append(request.created)
            elif request.path in ephemerals:
                ephemerals.remove(request.path)
            parent = dirname(request.path)
            self._change(number, parent, _CHILDREN, request.began_ms, request.session)

    def _track_leftovers(self, number: int, request: ClientDid) -> None:
        name = self.owners.get(request.session)
        if request.op == "delete":
            self.blocked.pop(dirname(request.path), None)
        elif request.op == "create" and name:
            self._sequential.add(request)
        elif request.op == "children" and name:
            self.blocked.pop(request.path, None)
            live = self.owners.keys() - self._outdated
            if paths := self._sequential.leftovers(request, live):
                text = leftovers_text(paths)
                self.blocked[request.path] = ProgramFinding(name, number, text)

    def _change(
        self, number: int, path: str, change: str, began_ms: float, author: int = 0
    ) -> None:
        """Note a change for each session whose watch on it was spent before."""
        for session, watches in self._spent.items():
            spent = watches.get(path)
            if spent is None or session == author or spent.change != change:
                continue
            if spent.is_read and spent.fired_ms < began_ms:
                name = self.owners[session]
                text = Text("story.spent-watch", {"name": name, "path": path})
                self.missed[session] = ProgramFinding(name, number, text)


def program_findings(records: Sequence[Record]) -> Iterator[ProgramFinding]:
    """Yield what holds after these records; nothing if the recording has gaps."""
    search = _Search()
    for number, record in enumerate(records, 1):
        if isinstance(record.event, ClientUnrecorded | JavaStarted):
            return
        search.update(number, record)
    for name, expiry in search.unnoticed.items():
        key = "story.unwatched" if expiry.ephemerals else "story.no-ephemerals"
        yield ProgramFinding(name, expiry.number, Text(key, {"name": name}))
    yield from search.missed.values()
    yield from search.blocked.values()
