"""Finds what keeps a client waiting in a line, as for a lock or in an election."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from labctl.base.i18n.quoting import join_command
from labctl.core.events.session import CHILDREN, DATA, Session, Watch
from labctl.core.events.sessions import Sessions
from labctl.core.events.trees import is_sequential, parent_of
from labctl.core.narration.harms.harm import Harm
from node.events.client_events import ClientDid, WatchFired

# The readers of a lock and the leases of a semaphore need not be first.
_SHARED_PLACE = re.compile("read|rlock|lease", re.IGNORECASE)
_POLLS_MIN = 2  # listings of a line without a notification between them


class Vacancy(NamedTuple):
    """The first znode of a line, which has been deleted."""

    path: str
    zxid: int  # up to here it existed


class Lines:
    """Follows what one client knows of the lines that it stands in."""

    def __init__(self, name: str, sessions: Sessions) -> None:
        self._name = name
        self._sessions = sessions
        self._known_zxids: dict[str, int] = {}  # by the parent of a line
        self._listings: Counter[str] = Counter()  # since its last notification
        self._taken: set[str] = set()  # it has failed to create them, since they exist

    def apply_notification(self, event: WatchFired) -> None:
        """Apply a notification that its server has sent."""
        zxid = event.zxid if event.zxid > 0 else self._sessions.trees.decided.zxid + 1
        for line in (event.path, parent_of(event.path)):
            self._known_zxids[line] = zxid
            if line in self._listings:
                self._listings[line] = 0

    def apply_request(self, request: ClientDid) -> None:
        """Apply a request that has got its reply."""
        if request.op == "children":
            self._listings[request.path] += request.times
            self._known_zxids[request.path] = request.zxid
        elif request.op == "multiRead":  # its paths are not recorded
            self._known_zxids = dict.fromkeys(self._known_zxids, request.zxid)
        elif is_sequential(request.created or request.path):
            self._known_zxids[parent_of(request.path)] = request.zxid
        if request.op == "create" and request.outcome.error == "NODE_EXISTS":
            self._taken.add(request.path)
        elif request.written_zxid:  # it goes on, so it does not wait
            self._taken.clear()

    def harms(
        self, session: Session, vacancies: Mapping[str, Vacancy]
    ) -> Iterator[Harm]:
        """Yield each wait that nothing will end."""
        trees = self._sessions.trees
        own = list(filter(trees.is_certain, self._sessions.ephemerals_of(session.id)))
        for index, path in enumerate(own):
            is_queued_behind = is_sequential(path) and any(
                parent_of(later) == parent_of(path) for later in own[index + 1 :]
            )
            # A cache watches every child, and waits for none.
            is_cached = Watch(parent_of(path), CHILDREN) in session.watches
            is_locked_out = path in self._taken and not is_cached
            is_watched = Watch(path, DATA) in session.watches
            if is_watched and (is_queued_behind or is_locked_out):
                yield Harm.of("harm.own-znode", self._name, path)
        for line in sorted(self._known_zxids.keys() & trees.decided.znodes.keys()):
            yield from self._behind_leftovers(session, line)
        for path in filter(is_sequential, own):
            if vacancy := vacancies.get(parent_of(path)):
                yield from self._untold_turn(session, path, vacancy)

    def _behind_leftovers(self, session: Session, line: str) -> Iterator[Harm]:
        """Yield the persistent znodes ahead of it whose creators are gone."""
        trees = self._sessions.trees
        leftovers: list[str] = []
        for path in trees.decided.line(line):
            stat = trees.decided.znodes[path]
            creator = self._sessions.get(stat.creator)
            if creator.id == session.id and leftovers:
                # The producers of a queue also create persistent znodes behind others.
                is_candidate = bool(stat.owner) and line in self._listings
                is_watching = any(
                    Watch(it, DATA) in session.watches for it in leftovers
                )
                if is_candidate or is_watching:
                    deletes = [f"delete {leftover}" for leftover in leftovers]
                    command = join_command(["labctl", "do", *deletes])
                    params = {"paths": tuple(leftovers), "command": command}
                    yield Harm.of("harm.leftovers", self._name, line, **params)
                return
            is_gone = creator.is_over or creator.is_orphan
            if is_gone and not stat.owner and trees.is_certain(path):
                leftovers.append(path)

    def _untold_turn(
        self, session: Session, path: str, vacancy: Vacancy
    ) -> Iterator[Harm]:
        line = parent_of(path)
        is_first = self._sessions.trees.decided.line(line)[0] == path
        is_shared = _SHARED_PLACE.search(path.rpartition("/")[2])
        if line not in self._listings:  # a member of a group needs no place
            return
        if not is_first or is_shared or self._listings[line] >= _POLLS_MIN:
            return
        # The server of a client that still has such a watch is only behind.
        is_watched = any(
            watch.covers(line) if watch.kind == CHILDREN else watch.covers(vacancy.path)
            for watch in session.watches
        )
        is_known = self._known_zxids.get(line, vacancy.zxid + 1) > vacancy.zxid
        if not (is_watched or is_known):
            yield Harm.of("harm.untold-turn", self._name, vacancy.path, line=line)
