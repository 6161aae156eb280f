"""The model of an ensemble, independent of the format that describes it.

`forms/` fills it from zoo.cfg, compose, Kubernetes, Helm, .env and systemd files;
`checks/` reads nothing else. Unreadable inputs are listed in `Server.unread`, and no
check guesses their contents.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property
from pathlib import PurePosixPath
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.base.system.ports import LOOPBACK, is_loopback
from labctl.diagnosis.doctor.located import ABSENT, Located
from labctl.diagnosis.notation import Notation
from node.image.dialects import Dialect
from node.members.members import OBSERVER, parse_server
from node.members.members import ServerSpec as ServerLine

ANY_ADDRESS = ("0.0.0.0", "::")
PLACEHOLDER = re.compile(  # filled in by others
    r"\$[{(]?\w+[})]?|\{\{[^{}]*\}\}|\{%[^{}]*\}|<[%\w][^<>]*>|@\w+@|%\w+%|\{\w+\}"
    r"|(?i:\bx{1,3}(?:\.x{1,3})+|\.x{1,3}(?=:)|\bx{3,9}(?=:))|\*{3}"  # or masked
)


def overlap(host: str, other: str) -> bool:
    """Return whether two listeners on one machine would clash on the same port."""
    addresses = {LOOPBACK if name == "localhost" else name for name in (host, other)}
    return len(addresses) == 1 or not addresses.isdisjoint(("", *ANY_ADDRESS))


class Setting(NamedTuple):
    """One key of zoo.cfg, and the line, variable or chart value that sets it."""

    key: str
    value: str
    where: str


class Member(NamedTuple):
    """One `server.N` entry."""

    line: ServerLine
    where: str

    @staticmethod
    def of(setting: Setting) -> "Member | None":
        """Parse a `server.N` setting into a member; None if it is invalid."""
        sid = re.fullmatch(r"server\.([+-]?\d{1,19})", setting.key)
        value = re.sub(":+(?=;|$)", "", setting.value)  # Java ignores these colons
        if sid and (line := parse_server(value)):
            return Member(line._replace(sid=int(sid[1])), setting.where)
        return None


@dataclass(frozen=True)
class Config:
    """A server's effective zoo.cfg, including its dynamic file and any mistakes."""

    where: str = ""
    settings: Sequence[Setting] = ()  # in order, duplicates included
    file: Located = ABSENT  # absent if it is generated
    dynamic: Located = ABSENT
    broken: Located = ABSENT  # why it is not a properties file

    @cached_property
    def _by_key(self) -> dict[str, Setting]:
        return {item.key.removeprefix("zookeeper."): item for item in self.settings}

    def value(self, key: str) -> str:
        """Return a key's value; if it is set twice, the last one."""
        return self._by_key[key].value if key in self._by_key else ""

    def number(self, key: str, default: int) -> int:
        """Return a key's value as a number, or the default."""
        try:
            return int(self.value(key))
        except ValueError:
            return default

    def at(self, key: str) -> str:
        """Return the file and line that set a key, or else the config's location."""
        return self._by_key[key].where if key in self._by_key else self.where

    @cached_property
    def members(self) -> dict[int, Member]:
        """The members by id: all of them, or none if the list is not known."""
        return {m.line.sid: m for m in map(Member.of, self.settings) if m}

    @cached_property
    def unreadable_members(self) -> list[Setting]:
        """The `server.N` settings that `members` lacks because they are invalid."""
        last = {item.key: item for item in self.settings}.values()
        return [s for s in last if s.key.startswith("server.") and not Member.of(s)]

    @cached_property
    def hosts(self) -> set[str]:
        """The host names of the configured members."""
        return {member.line.host for member in self.members.values()} - {*ANY_ADDRESS}

    @property
    def is_all_local(self) -> bool:
        """Whether the list puts all members on the machine that reads it."""
        if self.hosts:
            return all(map(is_loopback, self.hosts))
        ports = {member.line.election_port for member in self.members.values()}
        return len(ports) == len(self.members) > 0  # only 0.0.0.0: the ports tell

    @property
    def voters(self) -> set[int]:
        """The ids of the voters."""
        return {sid for sid, m in self.members.items() if m.line.role != OBSERVER}


class Lifetime(Enum):
    """How long a volume keeps what is written to it."""

    RESTART = auto()  # emptyDir, tmpfs: gone without anyone asking
    CONTAINER = auto()  # anonymous: left behind when the container is removed
    PERSISTENT = auto()


class Volume(NamedTuple):
    """A volume or file that is mounted into a container."""

    source: str
    target: str
    where: str
    lifetime: Lifetime = Lifetime.PERSISTENT
    shared: bool = False  # the same source means the same files for every server
    read: Callable[[str], Located] | None = None  # for one that brings files along
    files: Sequence[str] = ()  # their names, where known

    def relative_path(self, path: str) -> str:
        """Return a container path relative to this volume's mount point."""
        return str(PurePosixPath(path).relative_to(self.target))


class Port(NamedTuple):
    """A published port."""

    address: str  # of the host; "": all of them
    outer: str
    inner: str
    where: str


class Pods(NamedTuple):
    """How Kubernetes names and starts the replicas of a StatefulSet."""

    service: Located  # serviceName
    selected: bool  # the files hold some Service for them
    headless: Sequence[str]  # the Services that could name them
    ready_only_service: str  # where its Service is, if that names only ready pods
    readiness: str  # the probe
    starts_in_order: bool  # each must be ready before the next one starts


class IdSource(Enum):
    """Where a server's id comes from."""

    LITERAL = auto()  # `Server.id_text` holds it
    ORDINAL = auto()  # each copy counts up from `Server.id_text`
    MISSING = auto()
    UNKNOWN = auto()


@dataclass(eq=False)
class Server:
    """One server, or several replicas created from one definition."""

    name: str
    where: str
    config: Config = field(default_factory=Config)
    copies: int = 1
    is_full_ensemble: bool = False  # its copies are the whole ensemble
    id_source: IdSource = IdSource.UNKNOWN
    id_text: Located = ABSENT
    notation: Notation = field(default_factory=Notation)
    unread: list[str | Text] = field(default_factory=list)
    complete: bool = True  # nothing unread could add a setting
    has_dynamic_file: bool = False  # it names a dynamic file in its own folder
    # In a container:
    image: str = ""
    dialect: Dialect | None = None
    is_guessed: bool = False  # the dialect: its image or entrypoint is not a known one
    is_ours: bool = False  # it runs this project's image
    is_3_5_or_later: bool = True
    variables: dict[str, Located] = field(default_factory=dict)
    script: str = ""  # what it runs instead of the image's own command
    own_entrypoint: bool = False  # the script replaces the entrypoint, too
    volumes: list[Volume] | None = None  # None: not described
    probes: list[Located] = field(default_factory=list)
    memory: Located = ABSENT  # its limit
    # On a network:
    network: str = ""  # the compose project or namespace; "": not described
    names: set[str] = field(default_factory=set)
    neighbours: set[str] | None = None  # all names there; None: there may be more
    isolated: bool = False  # localhost is this container alone
    ports: list[Port] | None = None  # None: it is not behind port mappings
    callers: list[tuple[str, str, Located]] = field(default_factory=list)
    pods: Pods | None = None

    def variable(self, name: str) -> Located:
        """Return an environment variable."""
        return self.variables.get(name, ABSENT)

    def mark_unread(self, name: str | Text) -> None:
        """Record an input that could not be read and may hold settings."""
        self.unread.append(name)
        self.complete = False

    def volume(self, path: str) -> Volume | None:
        """Return the innermost volume that holds a path."""
        is_below = PurePosixPath(path).is_relative_to
        matching_volumes = [v for v in self.volumes or () if is_below(v.target)]
        return max(matching_volumes, key=lambda v: len(v.target), default=None)

    def is_named(self, host: str) -> bool:
        """Return whether a host name refers to this server, ignoring the domain."""
        host = host.lower().removeprefix("tasks.")  # Swarm's name for the containers
        return host in self.names or host.partition(".")[0] in self.names

    @property
    def ids(self) -> range:
        """The server ids of its replicas; empty if they are unknown."""
        first = re.match(r"\s*(-?\d{1,18})\s*$", self.id_text.text, re.MULTILINE)
        count = self.copies if self.id_source is IdSource.ORDINAL else 1
        return range(int(first[1]), int(first[1]) + count) if first else range(0)

    @property
    def shares_machine(self) -> bool:
        """Whether it runs on one machine with all the other members."""
        return self.config.is_all_local and not self.isolated

    @property
    def own(self) -> Member | None:
        """The server's own `server.N` entry; for replicas, the first one's."""
        return self.config.members.get(self.ids[0]) if self.ids else None


def ensembles(servers: Sequence[Server]) -> list[list[Server]]:
    """Group the servers into ensembles."""
    groups: list[list[Server]] = []
    for server in servers:
        group = next((group for group in groups if _fits_group(server, group)), None)
        if group is None:
            groups.append([server])
        else:
            group.append(server)
    return groups


def _fits_group(server: Server, group: Sequence[Server]) -> bool:
    if server.network != group[0].network:
        return False
    if not server.network:
        return True
    if any(peer.name == server.name for peer in group):
        return False  # two variants of one description
    return any(
        peer.config.hosts & server.config.hosts
        or not peer.config.hosts | server.config.hosts
        or any(map(peer.is_named, server.config.hosts))
        or any(map(server.is_named, peer.config.hosts))
        for peer in group
    )
