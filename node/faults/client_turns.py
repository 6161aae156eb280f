"""In a search for a program's bug, each of its requests waits for its turn.

A test passes the requests one at a time, so that "B's third request" means the same
in every run. Pings, logins and watches that are set again do not wait, so a session
lives on meanwhile.

The first command `{"programs": names}` begins this. Each returns the open sessions and
the connections of those programs; with `"pass": session`, one request passes first.
"""

from typing import Any

from node.faults.client_faults import ClientFaults
from node.faults.client_messages import summarize_request
from node.faults.client_proxy import ClientProxy
from node.faults.commands import CommandRefused, checked, document
from node.wire.client import REQUEST_HEADER, program_tag
from node.wire.operations import show_operation


class ClientTurns:
    """Handles the command `turns`."""

    def __init__(self, faults: ClientFaults) -> None:
        self._faults = faults

    def handle(self, body: bytes) -> Any:
        """Let a request pass, if one is named; return what waits."""
        command = checked(document(body), "a turn", ("programs", "pass"))
        if not isinstance(command.get("programs"), list):
            raise CommandRefused("programs is a list of names")
        names = {program_tag(str(name)): name for name in command["programs"]}
        faults = self._faults
        had_turns, faults.has_turns = faults.has_turns, True
        if not had_turns:
            faults.update_proxies()
        proxies = [
            proxy
            for proxy in faults.proxies
            if proxy.tag in names and proxy.conn.session and not proxy.is_closing()
        ]
        for proxy in proxies:
            if proxy.waiting and proxy.session == command.get("pass"):
                proxy.pass_request()
        return {
            "had_turns": had_turns,
            "sessions": [*faults.owner.server.service.tree.sessions],
            "connections": [_describe(proxy, names[proxy.tag]) for proxy in proxies],
        }

    def clear(self) -> None:
        """Do nothing: turns are no fault, and last as long as the server."""

    def list_active(self) -> list[object]:
        """Return no faults."""
        return []


def _describe(proxy: ClientProxy, program: str) -> dict[str, object]:
    request, group = "", ""
    if proxy.waiting:
        frame = proxy.waiting[0]
        op = REQUEST_HEADER.unpack_from(frame)[2]
        request = show_operation(op, frame[REQUEST_HEADER.size :])
        if summary := summarize_request(frame):
            request = f"{summary.name} {summary.path}"
            group = "write" if summary.is_write else "read"
    return {
        "program": program,
        "session": proxy.session,
        "request": request,
        "group": group,
        "awaits_reply": proxy.passed_xid is not None,
    }
