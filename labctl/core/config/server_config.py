"""What a server's files make of it, as far as the lab has to know.

The files may be wrong in any way. This module reads what it can; the server itself
refuses the rest, and says why.
"""

from collections import Counter
from collections.abc import Mapping
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

from labctl.core.config.server_files import ServerFiles
from labctl.core.config.topology import Node
from labctl.core.events.quorum import Quorum
from node.members.groups import KEYS as GROUP_KEYS
from node.members.groups import Groups, read_groups
from node.members.members import OBSERVER, PARTICIPANT, ServerSpec, parse_server

STANDALONE_ROLE = "standalone"
DEFAULT_TICK_MS = 3000  # ZooKeeper's
_DEFAULT_ADMIN_PORT = 8080
_WILDCARD_HOSTS = ("0.0.0.0", "::")


class ServerConfig(NamedTuple):
    """A server's id, members, ports and timing."""

    server_id: int | None  # None: myid holds no number
    members: Mapping[int, ServerSpec]
    groups: Groups | None
    is_standalone: bool
    is_dynamic: bool  # a reconfig may have replaced its members since it started
    client_port: int
    admin_port: int  # 0: it has no AdminServer
    tick_ms: int
    init_limit: int
    sync_limit: int
    is_original: bool = True  # its id and shared settings are those of its first start
    edited_hosts: frozenset[int] = frozenset()  # members whose host has changed since

    @property
    def own_line(self) -> ServerSpec | None:
        """The `server.N` line that has its id."""
        return None if self.server_id is None else self.members.get(self.server_id)

    @property
    def role(self) -> str:
        """The role that it takes: participant, observer or standalone."""
        if self.is_standalone:
            return STANDALONE_ROLE
        return self.own_line.role if self.own_line else PARTICIPANT

    @property
    def observers(self) -> tuple[int, ...]:
        """The ids that it takes for observers."""
        return tuple(sid for sid, m in self.members.items() if m.role == OBSERVER)

    @property
    def quorum(self) -> Quorum:
        """The rule by which it counts votes and acknowledgements."""
        voters = tuple(sid for sid in self.members if sid not in self.observers)
        return Quorum(voters, self.groups)

    @property
    def sync_limit_s(self) -> float:
        """How long it waits for a silent leader or follower."""
        return self.tick_ms * self.sync_limit / 1000

    def with_ports(self, node: Node) -> Node:
        """Return a node on this machine with the ports that these files open."""
        node = node._replace(client=self.client_port, admin=self.admin_port)
        if line := self.own_line:
            return node._replace(quorum=line.quorum_port, election=line.election_port)
        return node


@lru_cache(maxsize=256)  # a wait looks at every server many times
def parse_config(files: ServerFiles) -> ServerConfig | None:
    """Parse a server's files; None if its zoo.cfg is missing or has no settings."""
    settings = files.settings
    if not settings:
        return None

    def number(key: str, default: int) -> int:
        value = _number(settings.get(key, ""))
        return default if value is None else value

    members = listed_members(settings)
    voters = [sid for sid, member in members.items() if member.role != OBSERVER]
    may_be_standalone = settings.get("standaloneEnabled", "").lower() != "false"
    lacks_members = "dynamicConfigFile" in settings and not members
    server_id = _number(files.myid.text.partition("\n")[0])
    own_line = None if server_id is None else members.get(server_id)
    has_admin = settings.get("admin.enableServer", "").lower() != "false"
    is_dynamic = settings.get("reconfigEnabled", "").lower() == "true"
    return ServerConfig(
        server_id=server_id,
        members=members,
        groups=_groups(settings, voters),
        is_standalone=may_be_standalone and len(voters) < 2 and not lacks_members,
        is_dynamic=is_dynamic,
        client_port=number("clientPort", own_line.client_port if own_line else 0),
        admin_port=number("admin.serverPort", _DEFAULT_ADMIN_PORT) if has_admin else 0,
        tick_ms=number("tickTime", DEFAULT_TICK_MS),
        init_limit=number("initLimit", 0),
        sync_limit=number("syncLimit", 0),
    )


def _number(text: str) -> int | None:
    digits = text.strip().removeprefix("+")
    return int(digits) if digits.isdecimal() and len(digits) < 20 else None


def listed_members(settings: Mapping[str, str]) -> dict[int, ServerSpec]:
    """Return the valid `server.N` lines, in the order of their ids."""
    members = {}
    for key, value in settings.items():
        sid = (
            _number(key.removeprefix("server.")) if key.startswith("server.") else None
        )
        if sid is not None and (line := parse_server(value)):
            members[sid] = line._replace(sid=sid)
    return dict(sorted(members.items()))


def _groups(settings: Mapping[str, str], voters: list[int]) -> Groups | None:
    lines = {
        key: value for key, value in settings.items() if key.startswith(GROUP_KEYS)
    }
    with suppress(ValueError):
        return read_groups(lines, voters)
    return None


def has_same_part(one: ServerConfig, other: ServerConfig) -> bool:
    """Return whether two configurations give a server the same part in its ensemble."""
    return one.server_id == other.server_id and _agree(one, other)


def by_trust(configs: Mapping[int, ServerConfig]) -> list[int]:
    """Order these nodes: the unedited first, then those with the most common files."""
    counts = Counter(map(_shared_settings, configs.values()))

    def doubt(sid: int) -> tuple[bool, int, int]:
        config = configs[sid]
        return not config.is_original, -counts[_shared_settings(config)], sid

    return sorted(configs, key=doubt)


def odd_nodes(configs: Mapping[int, ServerConfig]) -> tuple[int, ...]:
    """Return the nodes that disagree with the most trusted, or have a wrong id."""
    order = by_trust(configs)
    ids = Counter(c.server_id for c in configs.values() if not c.is_standalone)

    def has_wrong_id(sid: int, config: ServerConfig) -> bool:
        if config.server_id == sid or config.is_standalone:
            return False
        return config.own_line is None or ids[config.server_id] > 1

    return tuple(
        sid
        for sid, config in sorted(configs.items())
        if not _agree(configs[order[0]], config) or has_wrong_id(sid, config)
    )


def retimed_nodes(configs: Mapping[int, ServerConfig]) -> tuple[int, ...]:
    """Return the odd nodes that differ from the others only in their timeouts."""
    odd = odd_nodes(configs)
    if not odd:
        return ()
    trusted = by_trust(configs)[0]  # both comparisons must be with the same node
    untimed = {
        sid: config._replace(
            tick_ms=0, init_limit=0, sync_limit=0, is_original=sid == trusted
        )
        for sid, config in configs.items()
    }
    still_odd = odd_nodes(untimed)
    return tuple(sid for sid in odd if sid not in still_odd)


def _shared_settings(config: ServerConfig) -> object:
    """Return what must be the same on every server, apart from the hosts."""
    timing = (config.tick_ms, config.init_limit, config.sync_limit)
    if config.is_dynamic:  # such servers agree on their members by themselves
        return timing
    lines = config.members.values()
    members = tuple((m.sid, m.quorum_port, m.election_port, m.role) for m in lines)
    return timing, members, config.groups, config.is_standalone


def _agree(one: ServerConfig, other: ServerConfig) -> bool:
    if _shared_settings(one) != _shared_settings(other):
        return False
    return one.is_dynamic or not disputed_hosts(one, other)


def edited_hosts(first: ServerConfig, config: ServerConfig) -> frozenset[int]:
    """Return the members that a server now seeks on another host than at first."""
    return frozenset(
        sid
        for sid in first.members.keys() & config.members.keys()
        if first.members[sid].host != config.members[sid].host
        and not (config.is_dynamic or _listens_everywhere(config, sid))
    )


def disputed_hosts(one: ServerConfig, other: ServerConfig) -> set[int]:
    """Return the members whose hosts differ; an edited name must match exactly."""

    def fit(sid: int) -> bool:
        hosts = one.members[sid].host, other.members[sid].host
        if _listens_everywhere(one, sid) or _listens_everywhere(other, sid):
            return True
        if sid in one.edited_hosts | other.edited_hosts:
            return hosts[0] == hosts[1]
        return may_be_same_host(*hosts)

    return {sid for sid in one.members.keys() & other.members.keys() if not fit(sid)}


def mistakes_for_another(config: ServerConfig, peer: ServerSpec) -> bool:
    """Return whether a server lists a peer, but has its address under another id."""
    address = peer.host, peer.quorum_port
    ids = [m.sid for m in config.members.values() if (m.host, m.quorum_port) == address]
    return bool(ids) and peer.sid in config.members and peer.sid not in ids


def _listens_everywhere(config: ServerConfig, sid: int) -> bool:
    return sid == config.server_id and config.members[sid].host in _WILDCARD_HOSTS


def may_be_same_host(one: str, other: str) -> bool:
    """Return whether two names fit; a server's own may be short, or 0.0.0.0."""
    short, long = sorted((one, other), key=len)
    is_wildcard = one in _WILDCARD_HOSTS or other in _WILDCARD_HOSTS
    return is_wildcard or f"{long}.".startswith(f"{short}.")
