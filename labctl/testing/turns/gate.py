"""Asks the servers what waits for its turn; `node/faults/client_turns.py` answers.

A run asks some hundred times, so this goes straight to their AdminServers.
"""

import json
import re
from collections.abc import Collection, Sequence
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from typing import Any, NamedTuple

from labctl.api.account import Server
from labctl.base.errors import ENVIRONMENT, LabError

_ANSWER_LIMIT_S = 60.0


class Connection(NamedTuple):
    """A connection of a program."""

    program: str
    session: int
    request: str  # the first that waits, such as "create /a"; "" if none does
    group: str  # of that request: write | read | ""
    awaits_reply: bool  # to one that has had its turn
    server: int  # its place among the gate's servers

    @property
    def command(self) -> str:
        """The request in the words of the timeline."""
        return re.sub("^children ", "ls ", self.request)


class Gate:
    """The servers of one lab, at which the requests of programs wait."""

    def __init__(self, servers: Sequence[Server]) -> None:
        """From now on, they wait."""
        self.servers = servers
        self._post("turns", {"programs": []})

    def look(
        self, programs: Collection[str], passing: int = 0
    ) -> tuple[list[Connection], set[int]]:
        """Pass one session's request, if any; return the connections and sessions."""
        answers = self._post("turns", {"programs": [*programs], "pass": passing})
        if not all(answer["had_turns"] for answer in answers):
            raise LabError.of("search.server", ENVIRONMENT)
        connections = [
            Connection(**fields, server=place)
            for place, answer in enumerate(answers)
            for fields in answer["connections"]
        ]
        return connections, {it for answer in answers for it in answer["sessions"]}

    def lose(self, connection: Connection, messages: str, fault_id: str) -> None:
        """Drop a connection in place of its next request, or of the reply to that."""
        selection = {"session": connection.session, "op": "any", "count": 1}
        fault = {"id": fault_id, "action": "lose", "messages": messages, **selection}
        self._post("client-faults", fault, [self.servers[connection.server]])

    def expire(self, sessions: Collection[int]) -> None:
        """End these sessions now."""
        self._post("client-faults", {"expire": [*sessions]})

    def _post(self, kind: str, body: object, only: Sequence[Server] = ()) -> list[Any]:
        try:
            return [_post(server, kind, body) for server in only or self.servers]
        except (OSError, HTTPException) as error:
            raise LabError.of("search.server", ENVIRONMENT) from error


def _post(server: Server, kind: str, body: object) -> Any:
    link = HTTPConnection(server.host, server.admin, timeout=_ANSWER_LIMIT_S)
    with closing(link):
        headers = {"X-Quorumlab-Token": server.token}
        link.request("POST", f"/commands/quorumlab/{kind}", json.dumps(body), headers)
        response = link.getresponse()
        if response.status != HTTPStatus.OK:
            raise HTTPException(response.read())
        return json.load(response)
