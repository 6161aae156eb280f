"""Finds a sequential create that took effect twice, because its reply was lost."""

from collections.abc import Iterator

from labctl.core.events.sessions import Sessions
from labctl.core.events.trees import SEQUENCE_DIGITS, is_sequential
from labctl.core.narration.harms.harm import Harm
from labctl.core.narration.narrator.requests import paths_text
from node.events.client_events import ClientDid
from node.wire.txn_changes import OMITTED_DATA


class RepeatedCreates:
    """Follows which of its sequential znodes one client knows of."""

    def __init__(self, name: str, sessions: Sessions) -> None:
        self._name = name
        self._sessions = sessions
        self._since_zxid = sessions.trees.decided.zxid  # its replies are known since
        self._answered: dict[str, str] = {}  # by znode: its data
        self._unanswered: set[str] = set()  # the data

    def apply_request(self, request: ClientDid) -> None:
        """Apply a request, with or without a reply."""
        if request.sequential and request.created:
            self._answered[request.created] = request.value
        elif request.sequential and request.outcome.is_unknown:
            self._unanswered.add(request.value)

    def harms(self) -> Iterator[Harm]:
        """Yield each znode that it has created, with the copies it is unaware of."""
        trees = self._sessions.trees
        unknown: dict[
            tuple[int, str, str], list[str]
        ] = {}  # by session, prefix and data
        for path, stat in trees.decided.znodes.items():
            if stat.czxid <= self._since_zxid or not is_sequential(path):
                continue
            is_own = self._sessions.name_of(stat.creator) == self._name
            if not (is_own and trees.is_certain(path)):
                continue
            request = stat.creator, path[:-SEQUENCE_DIGITS], stat.data
            if path not in self._answered:
                unknown.setdefault(request, []).append(path)
                continue
            # A server that is killed records no request, and the trees no long data.
            is_same = (
                stat.data != OMITTED_DATA or self._answered[path] in self._unanswered
            )
            if is_same and (copies := unknown.pop(request, None)):
                params = {"copies": paths_text(copies)}
                yield Harm.of("harm.repeated-create", self._name, path, **params)
