"""Checks of a server's member list, and of its own id and entry."""

from collections.abc import Iterator

from labctl.base.i18n.text import Text
from labctl.base.system.ports import is_loopback
from labctl.diagnosis.doctor.finding import Finding, consider, fix, quoted
from labctl.diagnosis.doctor.model import (
    ANY_ADDRESS,
    PLACEHOLDER,
    Config,
    IdSource,
    Member,
    Server,
    overlap,
)
from node.image.dialects import CONFLUENT
from node.members.members import OBSERVER, PARTICIPANT, ServerSpec


def _check_id(server: Server) -> Iterator[Finding]:
    config = server.config
    id_text = server.id_text
    # A variable has a line; a myid file is read whole.
    holder = server.dialect.my_id if server.dialect and id_text.line else "myid"
    if server.copies > 1 and server.id_source in (IdSource.LITERAL, IdSource.MISSING):
        yield fix("c-copies", server.where, name=server.name, n=server.copies)
    if not config.members or _ignores_its_id(server):
        return
    if server.id_source is IdSource.MISSING:
        if server.dialect is None:
            path = f"{config.value('dataDir').rstrip('/')}/myid"
            yield fix("my-id-missing", config.at("dataDir"), path=path)
        elif server.copies == 1 and not _default_id_fits(server):
            variable = server.dialect.my_id
            yield fix("c-no-my-id", server.where, name=server.name, variable=variable)
    elif not id_text:
        return
    elif not server.ids or id_text.text.splitlines()[0] != str(server.ids[0]):
        text = quoted(id_text.text)
        if server.copies:
            yield fix("my-id-text", id_text.where, text=text, holder=holder)
    elif unlisted := [sid for sid in server.ids if not config.value(f"server.{sid}")]:
        ids = ", ".join(map(str, sorted(config.members)))
        params = {"my_id": ", ".join(map(str, unlisted)), "ids": ids, "holder": holder}
        yield fix("my-id-not-listed", id_text.where, **params)
    elif not 1 <= server.ids[-1] <= 255:
        yield consider("my-id-range", id_text.where, my_id=server.ids[-1])


def _ignores_its_id(server: Server) -> bool:
    """Return whether one member line makes it standalone, with any number or none."""
    config = server.config
    if len(config.members) > 1 or config.unreadable_members or server.copies > 1:
        return False
    is_readable = not server.id_text or server.id_text.text.rstrip("\r\n").isdecimal()
    return is_readable and config.value("standaloneEnabled").lower() != "false"


def _default_id_fits(server: Server) -> bool:
    """Return whether server id 1, the default in most images, suits this server."""
    first = server.config.members.get(1)
    if len(server.config.members) == 1:
        return True
    is_first_host = first is not None and server.is_named(first.line.host)
    return is_first_host and server.dialect is not CONFLUENT


def _check_entries(server: Server) -> Iterator[Finding]:
    for item in server.config.unreadable_members:
        yield fix("server-line", item.where, key=item.key, value=item.value)
    for sid, (line, location) in server.config.members.items():
        if line.role not in (PARTICIPANT, OBSERVER):
            yield fix("role", location, role=line.role)
        if line.quorum_port == line.election_port:
            yield fix("ports-same", location, sid=sid, port=line.quorum_port)
        for port in (line.quorum_port, line.election_port):
            if not 0 < port <= 65535:
                yield fix("port-range", location, key=f"server.{sid}", port=port)


def _check_shared_ports(server: Server) -> Iterator[Finding]:
    """Report each port that an earlier entry for the same host has too."""
    members = [*server.config.members.values()]
    for index, (line, location) in enumerate(members):
        if PLACEHOLDER.search(f"{line.host}:"):
            continue
        if server.isolated and is_loopback(line.host):
            continue  # the host is the mistake, and `_check_addresses` reports it
        earlier = [m.line for m in members[:index] if _same_host(server, m.line, line)]
        for port in _ports(line):
            other = next((other for other in earlier if port in _ports(other)), None)
            if other is None:
                continue
            params = {"port": port, "host": line.host}
            params |= {"key": f"server.{line.sid}", "other": f"server.{other.sid}"}
            if port == line.quorum_port == other.quorum_port:
                yield consider("quorum-port-twice", location, **params)
            else:
                kinds = {line.quorum_port: "quorum", line.election_port: "election"}
                kind = kinds.get(port, "client")
                which = Text(f"doctor.which-port.{kind}", {"key": params["key"]})
                yield fix("port-twice", location, which=which, **params)


def _same_host(server: Server, line: ServerSpec, other: ServerSpec) -> bool:
    if server.shares_machine:
        return overlap(line.host, other.host)
    return line.host == other.host


def _ports(line: ServerSpec) -> list[int]:
    ports = dict.fromkeys((line.quorum_port, line.election_port, line.client_port))
    return [port for port in ports if 0 < port <= 65535]


def _check_addresses(server: Server) -> Iterator[Finding]:
    config = server.config
    is_distributed = server.isolated or not all(map(is_loopback, config.hosts))
    for sid, (line, location) in config.members.items():
        is_another = bool({*server.ids} - {sid})
        if line.host in ANY_ADDRESS and is_another and server.shares_machine:
            yield consider("any-address-local", location, sid=sid, host=line.host)
        elif line.host in ANY_ADDRESS and is_another:
            yield fix("any-address-other", location, sid=sid, host=line.host)
        elif line.host in ANY_ADDRESS and len(config.members) > 1:
            # The images' own examples do this; it works until the list is passed on.
            is_passed_on = config.value("reconfigEnabled") == "true"
            report = fix if is_passed_on and not server.shares_machine else consider
            yield report("any-address", location, sid=sid, host=line.host)
        elif is_loopback(line.host) and is_distributed and len(config.members) > 1:
            yield fix("loopback", location, sid=sid, host=line.host)


def _check_own_entry(server: Server) -> Iterator[Finding]:
    config = server.config
    if server.own is None:  # whichever it is: do all entries disagree?
        entry_issues = [[*_client_address(config, m)] for m in config.members.values()]
        yield from entry_issues[0] if entry_issues and all(entry_issues) else ()
        return
    line = server.own.line
    yield from _client_address(config, server.own)
    role = config.value("peerType").lower()
    if role not in ("", line.role):
        yield consider("peer-type", config.at("peerType"), value=role, role=line.role)


def _check_client_port(server: Server) -> Iterator[Finding]:
    """Report a client port that is a quorum or election port on the same machine."""
    config = server.config
    own = server.own
    port = config.number("clientPort", own.line.client_port if own else 0)
    location = config.at("clientPort")
    for member in config.members.values():
        line = member.line
        kind = {line.quorum_port: "quorum", line.election_port: "election"}.get(port)
        is_nearby = overlap(config.value("clientPortAddress"), line.host)
        if kind and member is own:
            yield fix("client-port-taken", location, port=port, kind=kind)
        elif kind and port and is_nearby and server.shares_machine:
            params = {"key": "clientPort", "other": f"server.{line.sid}"}
            which = Text("doctor.which-port.own")
            yield fix(
                "port-twice", location, port=port, host=line.host, which=which, **params
            )


def _client_address(config: Config, member: Member) -> Iterator[Finding]:
    """Report a client address that is set differently in two places."""
    port = config.number("clientPort", 0)
    host = config.value("clientPortAddress")
    line = member.line._replace(client_host=member.line.client_host or "0.0.0.0")
    if line.client_address_differs(host or "0.0.0.0", port):
        location = config.at("clientPortAddress" if host else "clientPort")
        own = f"{host or '0.0.0.0'}:{port}"
        line_address = f"{line.client_host}:{line.client_port}"
        yield fix("client-address", location, own=own, line=line_address, sid=line.sid)


def _check_voters(server: Server) -> Iterator[Finding]:
    config = server.config
    if config.unreadable_members:  # the voters cannot be counted
        return
    n = len(config.voters)
    if config.members and not n:
        yield fix("no-voters", config.where)
    elif n == 1 and server.copies == 1:
        yield consider("alone", config.where)
    elif n and n % 2 == 0:
        yield consider("even", config.where, n=n, fewer=n - 1, failures=n // 2 - 1)


CHECKS = (
    _check_id,
    _check_entries,
    _check_shared_ports,
    _check_addresses,
    _check_own_entry,
    _check_client_port,
    _check_voters,
)
