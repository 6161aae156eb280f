"""One member of the ensemble: the `server.N` lines of zoo.cfg.

    server.1=host:2888:3888:participant;127.0.0.1:2181
    server.2=net1:2888:3888|net2:2888:3888:participant

After QuorumPeer.QuorumServer.
"""

from collections.abc import Iterable
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import NamedTuple

PARTICIPANT, OBSERVER = "participant", "observer"

SERVER_LINE_FORMAT = (
    "does not have the form server_config or server_config;client_config where"
    " server_config is the pipe separated list of host:port:port or"
    " host:port:port:type and client_config is host:clientPort;host:secureClientPort"
    " or clientPort or host:clientPort or ';secureClientPort' or"
    " ';host:secureClientPort'"
)


class Address(NamedTuple):
    """A member's host with its quorum and election ports."""

    host: str
    quorum_port: int
    election_port: int

    def describe(self) -> str:
        """Format the address as in a `server.N` line."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{host}:{self.quorum_port}:{self.election_port}"


class ServerSpec(NamedTuple):
    """One `server.N` line: where a member of the ensemble listens."""

    sid: int
    host: str
    quorum_port: int
    election_port: int
    role: str = PARTICIPANT
    client_host: str = ""  # "" unless the line itself names a client address
    client_port: int = 0
    secure_host: str = ""  # the same for clients that speak TLS
    secure_port: int = 0
    more: tuple[Address, ...] = ()  # where else it listens (multiAddress.enabled)

    @property
    def addresses(self) -> tuple[Address, ...]:
        """Return all of the server's addresses."""
        return Address(self.host, self.quorum_port, self.election_port), *self.more

    @property
    def quorum_addresses(self) -> tuple[tuple[str, int], ...]:
        """Return the host and port pairs at which the server listens for learners."""
        return tuple((address.host, address.quorum_port) for address in self.addresses)

    @property
    def election_addresses(self) -> tuple[tuple[str, int], ...]:
        """Return the host and port pairs at which the server listens for votes."""
        return tuple(
            (address.host, address.election_port) for address in self.addresses
        )

    def client_address_problem(self, host: str, port: int) -> str:
        """Describe any conflict between clientPort and this line; "" if none.

        Call it on this server's own `server.N` line, which may also give a client
        address.
        """
        key = f"server.{self.sid}"
        line = self.client_port
        for name in ("quorum", "election"):
            if (port or line) == getattr(self, f"{name}_port"):
                return f"clientPort {port or line} is also the {name} port of {key}"
        if self.client_address_differs(host, port):
            own = f"{host or '0.0.0.0'}:{port}"
            other = f"{self.client_host or '0.0.0.0'}:{line}"
            return f"the client address is {own} in clientPort, but {other} in {key}"
        return ""

    def client_address_differs(self, host: str, port: int) -> bool:
        """Return whether our line and clientPort give different client addresses.

        Two names may resolve to one address, so only numeric hosts are compared.
        """
        client_port_ip, server_line_ip = (
            _numeric_host(host),
            _numeric_host(self.client_host or host),
        )
        hosts_differ = (
            client_port_ip != server_line_ip
            and None not in (client_port_ip, server_line_ip)
            and host not in _WILDCARD_HOSTS
        )
        return bool(port and self.client_port) and (
            port != self.client_port or hosts_differ
        )

    def describe(self) -> str:
        """Return the line as ZooKeeper prints it in the config node."""
        addresses = sorted(self.addresses, key=lambda address: address.host)
        line = f"{'|'.join(address.describe() for address in addresses)}:{self.role}"
        if self.client_port:
            line += f";{self.client_host or '0.0.0.0'}:{self.client_port}"
        if self.secure_port:
            line += "" if self.client_port else ";"
            line += f";{self.secure_host or '0.0.0.0'}:{self.secure_port}"
        return line


_WILDCARD_HOSTS = ("", "0.0.0.0", "::")  # wildcard addresses


def _numeric_host(host: str) -> IPv4Address | IPv6Address | None:
    """Parse a numeric host; None if it would need a DNS lookup."""
    with suppress(ValueError):
        return ip_address("127.0.0.1" if host == "localhost" else host)
    return None


def shared_ports(server: ServerSpec, other: ServerSpec) -> set[tuple[str, int]]:
    """Return the host and port pairs that both servers list."""
    return _ports_of(server) & _ports_of(other)


def _ports_of(server: ServerSpec) -> set[tuple[str, int]]:
    return {(host, port) for host, *ports in server.addresses for port in ports}


def server_problem(
    server: ServerSpec,
    others: Iterable[ServerSpec],
    *,
    may_share_quorum_port: bool = False,
) -> str:
    """Describe a `server.N` line's error or conflict with others; "" if none.

    Only the leader binds its quorum port. So ZooKeeper starts with a shared one,
    although it refuses a reconfig that has one.
    """
    if server.role not in (PARTICIPANT, OBSERVER):
        return f"Unrecognised peertype: {server.role}"
    for host, port in sorted(_ports_of(server)):
        if not 0 < port <= 65535:
            return f"Address unresolved: {host}:{port}"
    if any(
        address.quorum_port == address.election_port for address in server.addresses
    ):
        return (
            "Client and election port must be different!"
            f" Please update the configuration file on server.{server.sid}"
        )
    for other in others:
        shared = shared_ports(server, other)
        if shared and may_share_quorum_port:
            shared -= {*server.quorum_addresses} & {*other.quorum_addresses}
        if other.sid != server.sid and shared:
            host, port = min(shared)
            return f"{host}:{port} is in server.{other.sid}, too"
    return ""


def parse_server(line: str) -> ServerSpec | None:
    """Parse the value of `server.N` (sid 0 in the result); None if malformed."""
    quorum_part, _, client_part = line.partition(";")
    addresses = [_parse_quorum_address(text.strip()) for text in quorum_part.split("|")]
    valid_addresses = [address for address in addresses if address is not None]
    if len(valid_addresses) < len(addresses):
        return None
    role = next((role for _, role in valid_addresses if role), PARTICIPANT)
    plaintext_part, _, secure_part = client_part.partition(";")
    clients = [_client_address(side.strip()) for side in (plaintext_part, secure_part)]
    if None in clients:
        return None
    try:
        (host, port), (secure_host, secure_port) = (
            (host, int(port)) for host, port in filter(None, clients)
        )
    except ValueError:
        return None
    first, *more = [address for address, _ in valid_addresses]
    return ServerSpec(
        0, *first, role, host, port, secure_host, secure_port, more=tuple(more)
    )


def _parse_quorum_address(text: str) -> tuple[Address, str] | None:
    """Parse `host:port:port[:role]`; None if it is malformed."""
    fields = _split_host(text)
    if fields is None or len(fields) not in (3, 4) or not fields[0]:
        return None
    try:
        address = Address(fields[0], int(fields[1]), int(fields[2]))
    except ValueError:
        return None
    return address, fields[3].strip().lower() if len(fields) == 4 else ""


def _client_address(text: str) -> tuple[str, str] | None:
    """Parse `host:port` or `port`; None if it is malformed."""
    fields = _split_host(text) if text else ["", "0"]
    if fields is None or len(fields) > 2:
        return None
    return ("", fields[0]) if len(fields) == 1 else (fields[0], fields[1])


def _split_host(text: str) -> list[str] | None:
    """Split host:port:port at colons, keeping an IPv6 literal in brackets whole."""
    if not text.startswith("["):
        return text.split(":")
    host, bracket, rest = text[1:].partition("]")
    if not bracket or "[" in host or not rest.startswith(":"):
        return None
    return [host, *rest[1:].split(":")]


class JoinProgress(NamedTuple):
    """The evidence on whether a server that does not serve is about to."""

    is_established: bool = False  # it has served since its last election
    failures: int = 0  # roles in a row that ended before it served
    failed_ms: float = 0.0
    failed_under: int | None = None  # the leader's id at that time; None: its own
    why: str = ""  # of the last failure
    voted_ms: float = 0.0  # when it last sent its vote to all; 0: unknown
    resend_ms: int = 0  # its wait for an answer; 0: none has timed out yet
    # When it last gave others a new chance: it started, served, or lost a fault.
    changed_ms: float = 0.0
    is_stepping: bool = False
