"""Ports and `server.N` lines for repairs, chosen to fit all of the given files."""

import re
import unicodedata
from collections.abc import Iterable, Sequence
from itertools import chain, count

from labctl.base.system.ports import is_loopback
from labctl.diagnosis.doctor.finding import Finding
from labctl.diagnosis.doctor.model import ANY_ADDRESS, Member, Server, Setting
from node.members.members import OBSERVER, parse_server

_CLIENT_PORT, _ADMIN_PORT = 2181, 8080
_PEER_PORTS = (2888, 3888)
_USER_PORTS = range(1024, 65536)
# A server.N line is the same in every file, and so must be its repair.
_MEMBER_PORT_KEYS = ("port-twice", "quorum-port-twice", "ports-same")
_OWN_PORT_KEYS = ("client-port-twice", "client-port-taken", "admin-port-twice")
TAILORED_KEYS = (*_MEMBER_PORT_KEYS, *_OWN_PORT_KEYS, "no-client-port", "server-line")
_HOST = re.compile(r"\W*?(?:\w+://)?(\[[^\]]*\]|\w[\w.-]*)")


class Suggestions:
    """Completes findings with values that no file and no other repair uses."""

    def __init__(self, ensemble: Sequence[Server], reserved: Iterable[int]) -> None:
        self._configs = [server.config for server in ensemble]
        values = (item.value for config in self._configs for item in config.settings)
        self._taken = {_ADMIN_PORT, *reserved, *numbers_in(" ".join(values))}
        self._chosen: dict[object, int] = {}

    def complete(self, finding: Finding, server: Server) -> Finding:
        """Return the finding with the `right` value for its repair, if it needs one."""
        params = finding.params
        right: int | str
        if finding.key == "server-line":
            right = self._server_line(server, str(params["key"]), str(params["value"]))
        elif finding.key == "no-client-port":
            right = self._client_port(server)
        elif finding.key in TAILORED_KEYS:
            port = int(str(params["port"]))
            member = params.get("key", params.get("sid", "clientPort"))
            owner = server if member == "clientPort" else member
            right = self._free_port((owner, port), port)
        else:
            return finding
        return finding._replace(params={**params, "right": right})

    def _free_port(self, user: object, near: int) -> int:
        if user not in self._chosen:
            ports = chain(
                range(max(near, _USER_PORTS.start), _USER_PORTS.stop), _USER_PORTS
            )
            self._chosen[user] = next((p for p in ports if p not in self._taken), near)
            self._taken.add(self._chosen[user])
        return self._chosen[user]

    def _client_ports(self) -> set[int]:
        return {config.number("clientPort", 0) for config in self._configs} - {0}

    def _client_port(self, server: Server) -> int:
        usual = min(self._client_ports(), default=_CLIENT_PORT)
        config = server.config
        has_own_host = len(config.hosts) == len(config.members) > 1
        if server.isolated or (has_own_host and not config.is_all_local):
            return usual
        return self._free_port(server, usual)

    def _server_line(self, server: Server, key: str, value: str) -> str:
        """Return an unreadable line retyped, as another file has it, or completed."""
        if not re.fullmatch(r"server\.\d{1,18}", key):
            digits = re.search(r"\d{1,18}", key)
            unused = (sid for sid in count(1) if sid not in server.config.members)
            key = f"server.{digits[0] if digits else next(unused)}"
        value = unicodedata.normalize("NFKC", value)
        for candidate in (value, *(config.value(key) for config in self._configs)):
            member = Member.of(Setting(key, candidate, ""))
            # In another file, 0.0.0.0 means that file's own server.
            if member and (candidate is value or member.line.host not in ANY_ADDRESS):
                return f"{key}={''.join(candidate.split())}"
        return f"{key}={self._completed(server, key, value)}"

    def _completed(self, server: Server, key: str, value: str) -> str:
        address, _, client_part = value.partition(";")
        match = _HOST.match(address)
        if match and not match[1].isdecimal():
            host, rest = match[1], address[match.end() :]
        else:
            host, rest = "HOST", address
        client_ports = {_CLIENT_PORT, *self._client_ports()}
        given = [
            n for n in numbers_in(rest) if n in _USER_PORTS and n not in client_ports
        ]
        lines = [member.line for member in server.config.members.values()]
        usual = (lines[0].quorum_port, lines[0].election_port) if lines else _PEER_PORTS
        is_shared = is_loopback(host) or host in server.config.hosts
        ports = [*dict.fromkeys(given)][:2]
        for port in usual[len(ports) :]:
            may_clash = is_shared or port in ports
            ports.append(self._free_port((key, port), port) if may_clash else port)
        line = f"{host}:{ports[0]}:{ports[1]}"
        if OBSERVER in rest:
            line += f":{OBSERVER}"
        with_client = f"{line};{client_part.strip()}"
        return with_client if client_part and parse_server(with_client) else line


def numbers_in(text: str) -> list[int]:
    """Return the numbers in a text that could be ports."""
    return [int(number) for number in re.findall(r"\b[0-9]{1,5}\b", text)]
