"""Parses zoo.cfg into a Config; every error names the file and the line.

Keys, defaults and messages are ZooKeeper's (QuorumPeerConfig).  Keys that
ZooKeeper does not know by name become its system properties `zookeeper.KEY`;
here they are kept in `Config.extra` (what becomes of each: `config_keys.py`).
"""

import re
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple, NoReturn

from node.config.config_keys import (
    MEMBERSHIP_PREFIXES,
    has_joined_secret,
    ignored_key_warning,
    is_ignored_security_setting,
)
from node.config.dynamic_files import next_ensemble, version_of
from node.config.java_rules import bad_lines, parse_untrimmed
from node.config.properties import (
    FILE_BYTES_MAX,
    PropertiesError,
    Property,
    decode_settings,
    parse_properties,
    read_interval_ms,
    read_number,
)
from node.members.groups import KEYS as GROUP_KEYS
from node.members.groups import Groups, read_groups
from node.members.members import (
    OBSERVER,
    PARTICIPANT,
    SERVER_LINE_FORMAT,
    ServerSpec,
    parse_server,
    server_problem,
)
from node.members.quorum import Ensemble, ensemble_of

PROMETHEUS_PROVIDER = "PrometheusMetricsProvider"
METRICS_PROVIDERS = (
    "DefaultMetricsProvider",
    PROMETHEUS_PROVIDER,
    "NullMetricsProvider",
)
ADMIN_PORT = 8080
METRICS_PORT = 7000
TICK_MAX_MS = 0x3FFFFFFF  # a session timeout of two ticks must fit in an `int`
_SECURITY_NOTE = "(a security setting: correct or remove the line)"
_JOINED_LINES_MESSAGE = "runs into another setting: put each on a line of its own"


class ConfigError(Exception):
    """An invalid configuration; the message is one line for the user."""


class UnsupportedConfigError(ConfigError):
    """A configuration that Java ZooKeeper supports but this server does not."""


class Config(NamedTuple):
    """The settings of one node; times in milliseconds, limits in ticks."""

    path: str
    data_dir: str
    data_log_dir: str
    client_host: str
    client_port: int
    servers: Mapping[int, ServerSpec]  # by sid, ascending; empty: standalone
    my_id: int
    tick_ms: int
    init_limit: int
    sync_limit: int
    connect_limit: int  # connectToLearnerMasterLimit; below 1: initLimit
    min_session_ms: int
    max_session_ms: int
    max_client_cnxns: int
    listen_on_all_ips: bool
    extra: Mapping[str, str]
    key_locations: Mapping[str, str]  # file:line of each key, for later error messages
    warnings: tuple[str, ...]
    text: str = ""  # the file, as it was read
    metrics_host: str = ""
    metrics_port: int = 0  # for Prometheus; 0: disabled
    version: int = 0  # of the members: the zxid of the reconfig that set them
    next_ensemble: Ensemble | None = None  # of a reconfig that may be in flight
    groups: Groups | None = None  # of voters, for hierarchical quorums
    wants_free_port: bool = False  # clientPort=0: the system chooses one at startup
    metrics_https_port: int = 0  # for Prometheus over TLS; 0: disabled

    @property
    def voters(self) -> frozenset[int]:
        """The sids whose votes and acks count."""
        return frozenset(s.sid for s in self.servers.values() if s.role == PARTICIPANT)

    @property
    def observers(self) -> frozenset[int]:
        """The sids that follow without a vote."""
        return frozenset(self.servers) - self.voters

    @property
    def role(self) -> str:
        """This node's role; the server list overrides `peerType`."""
        return self.servers[self.my_id].role if self.servers else "standalone"

    def where(self, key: str) -> str:
        """Return `file:line` of a key, or just the file if the key is not set."""
        return self.key_locations.get(key, self.path)

    def ensemble(self) -> Ensemble:
        """Return the membership as configured in the files."""
        return ensemble_of(self.servers.values(), self.version, self.groups)

    def membership(self) -> str:
        """Return the membership as text, as sent in votes and NEWLEADER."""
        return self.ensemble().config

    def flag(self, key: str, *, default: bool = False) -> bool:
        """Return an `extra` setting as a boolean; ConfigError if it is invalid."""
        value = self.extra.get(key, str(default)).lower()
        if value in ("true", "false"):
            return value == "true"
        raise ConfigError(f"{self.where(key)}: {key} must be true or false")

    def number(self, key: str, default: int, minimum: int = -0x80000000) -> int:
        """Return an `extra` setting as a number; ConfigError if it is invalid."""
        try:
            return read_number(self.extra.get(key, str(default)), minimum)
        except ValueError as error:
            raise ConfigError(f"{self.where(key)}: {key} {error}") from None

    def interval_ms(self, key: str) -> int:
        """Return an `extra` setting as an interval in ms; 0 if it is unset."""
        try:
            return read_interval_ms(self.extra.get(key, "0"))
        except ValueError as error:
            raise ConfigError(f"{self.where(key)}: {key} {error}") from None


def load_config(path: str) -> Config:
    """Read zoo.cfg and myid; raise a one-line ConfigError if they are invalid."""
    try:
        with Path(path).open("rb") as file:
            data = file.read(FILE_BYTES_MAX + 1)
        if len(data) > FILE_BYTES_MAX:
            raise ConfigError(f"{path}: larger than {FILE_BYTES_MAX >> 20} MiB")
        text = decode_settings(data)
    except FileNotFoundError:
        raise ConfigError(f"{path}: {path} file is missing") from None
    except (OSError, UnicodeDecodeError) as error:
        raise ConfigError(f"{path}: cannot be read: {error}") from None
    return read_config(path, text)


def read_config(path: str, text: str) -> Config:
    """Parse the text of zoo.cfg and read `myid`; `path` is for error messages."""
    return _Reader(path, text).config()


class _Reader:
    """Parses one zoo.cfg; `_fail` reports every error with its line."""

    def __init__(self, path: str, text: str) -> None:
        self.path = path
        self.text = text
        self.key_locations: dict[str, str] = {}
        self.warnings: list[str] = []
        self.unread = self._parse(path, text)
        self.keys = frozenset(self.unread)
        self.version = 0  # of the members
        self.members_file = ""  # where they are listed, if not in zoo.cfg
        self.standalone_server: ServerSpec | None = (
            None  # the only server line of a standalone server
        )

    def _parse(self, path: str, text: str) -> dict[str, Property]:
        try:
            properties = parse_properties(text)
        except PropertiesError as error:
            raise ConfigError(f"{path}:{error.line}: {error}") from None
        by_key = {prop.key: prop for prop in properties}
        for key, value, line in properties:
            if has_joined_secret(key, value):  # any later message might quote it
                raise ConfigError(f"{path}:{line}: {key} {_JOINED_LINES_MESSAGE}")
            if value != by_key[key].value:
                # Without the value: it may be a password.
                warning = f"{key} is ignored here: line {by_key[key].line} sets it"
                self.warnings.append(f"{path}:{line}: {warning}")
        self.key_locations |= {
            key: f"{path}:{prop.line}" for key, prop in by_key.items()
        }
        for key, why in bad_lines(parse_untrimmed(text)):
            warning = f"Java ZooKeeper would not start with this line: {why}"
            self.warnings.append(f"{self.key_locations[key]}: {warning}")
        return by_key

    def config(self) -> Config:
        tick_ms = self._number("tickTime", 3000)
        if tick_ms <= 0:
            self._fail("tickTime is not set", "tickTime")
        data_dir = self._text("dataDir", "")
        if not data_dir:
            self._fail("dataDir is not set")
        min_ms, max_ms = self._session_limits(tick_ms)
        if self._number("electionAlg", 3) != 3:
            self._fail("Invalid electionAlg value. Only 3 is supported.", "electionAlg")
        peer_type = self._text("peerType", PARTICIPANT).lower()
        if peer_type not in (PARTICIPANT, OBSERVER):
            self._fail(f"Unrecognised peertype: {peer_type}", "peerType")
        self.dynamic = self._is_set_to("reconfigEnabled", "true")
        servers = self._read_servers()
        init_limit = self._limit("initLimit", servers)
        sync_limit = self._limit("syncLimit", servers)
        my_id = self._read_my_id(data_dir, servers) if servers else 0
        if servers:
            self._check_role(servers[my_id], peer_type)
        client_host, client_port = self._client_address(servers.get(my_id))
        metrics_host, metrics_port, metrics_https_port = self._metrics_endpoint()
        return Config(
            path=self.path,
            data_dir=data_dir,
            data_log_dir=self._text("dataLogDir", "") or data_dir,
            client_host=client_host,
            client_port=client_port,
            servers=servers,
            my_id=my_id,
            tick_ms=tick_ms,
            init_limit=init_limit,
            sync_limit=sync_limit,
            connect_limit=self._number("connectToLearnerMasterLimit", 0),
            min_session_ms=min_ms,
            max_session_ms=max_ms,
            max_client_cnxns=self._number("maxClientCnxns", 60),
            listen_on_all_ips=self._flag("quorumListenOnAllIPs"),
            groups=self._read_groups(servers),
            extra=self._extra_settings(),  # read last: the remaining keys
            key_locations=self.key_locations,
            warnings=tuple(self.warnings),
            text=self.text,
            metrics_host=metrics_host,
            metrics_port=metrics_port,
            metrics_https_port=metrics_https_port,
            version=self.version,
            next_ensemble=self._next_ensemble(),
            wants_free_port=not client_port and self._wants_free_port(servers),
        )

    def _client_address(self, own_server: ServerSpec | None) -> tuple[str, int]:
        """Return the client address, from clientPort or our own `server.N` line."""
        key = "clientPortAddress"
        host, port = self._text(key, ""), self._port("clientPort")
        if host and "clientPort" not in self.keys:
            self._fail(f"{key} is set but clientPort is not set", key)
        if self.standalone_server is not None:
            return self._standalone_address(self.standalone_server, host, port)
        if own_server is None:
            return host, port
        if problem := own_server.client_address_problem(host, port):
            self._fail(problem, f"server.{own_server.sid}")
        if own_server.client_host and host not in ("", own_server.client_host):
            conflict = f"server.{own_server.sid} names {own_server.client_host}"
            self.warnings.append(
                f"{self.key_locations[key]}: {key} is ignored: {conflict}"
            )
        return own_server.client_host or host, port or own_server.client_port

    def _standalone_address(
        self, line: ServerSpec, host: str, port: int
    ) -> tuple[str, int]:
        """Fill in a standalone server's client address from its `server.N` line."""
        if line.secure_port and "secureClientPort" not in self.unread:
            server_key = f"server.{line.sid}"
            for key, value in (
                ("secureClientPort", str(line.secure_port)),
                ("secureClientPortAddress", line.secure_host),
            ):
                self.unread.setdefault(key, Property(key, value, 0))
                self.key_locations.setdefault(key, self.key_locations[server_key])
        if port:
            return host, port
        return host or line.client_host, line.client_port

    def _wants_free_port(self, servers: Mapping[int, ServerSpec]) -> bool:
        """Return whether `clientPort=0` asks for a free port (true without TLS)."""
        secure_port_setting = self.unread.get("secureClientPort")
        if secure_port_setting is not None and secure_port_setting.value != "0":
            return False
        if any(server.secure_port for server in servers.values()):
            return False
        return "clientPort" in self.keys

    def _session_limits(self, tick_ms: int) -> tuple[int, int]:
        """Return the minimum and maximum session timeout."""
        if tick_ms > TICK_MAX_MS:
            self._fail(f"tickTime must be at most {TICK_MAX_MS}", "tickTime")
        min_ms = self._number("minSessionTimeout", -1)
        max_ms = self._number("maxSessionTimeout", -1)
        min_ms = 2 * tick_ms if min_ms == -1 else min_ms
        max_ms = 20 * tick_ms if max_ms == -1 else max_ms
        if max_ms < 1:
            self._fail("maxSessionTimeout must be at least 1", "maxSessionTimeout")
        if min_ms > max_ms:
            why = "minSessionTimeout must not be larger than maxSessionTimeout"
            self._fail(why, "minSessionTimeout")
        return min_ms, max_ms

    def _fail(self, message: str, key: str | None = None) -> NoReturn:
        where = self.key_locations.get(key, self.path) if key else self.path
        raise ConfigError(f"{where}: {message}".replace("\n", "\\n"))

    def _text(self, key: str, default: str) -> str:
        prop = self.unread.pop(key, None)
        return prop.value if prop else default

    def _number(self, key: str, default: int) -> int:
        text = self._text(key, str(default))
        try:
            return read_number(text)
        except ValueError:
            self._fail(f'{key}: For input string: "{text}"', key)

    def _port(self, key: str) -> int:
        port = self._number(key, 0)
        if not 0 <= port <= 65535:
            self._fail(f"{key} {port} is out of range 0..65535", key)
        return port

    def _flag(self, key: str) -> bool:
        value = self._text(key, "false").lower()
        if value not in ("true", "false"):
            text = f"Invalid option {value} for {key}. Choose 'true' or 'false.'"
            self._fail(text, key)
        return value == "true"

    def _limit(self, key: str, servers: Mapping[int, ServerSpec]) -> int:
        limit = self._number(key, 0)
        if servers and limit <= 0:
            self._fail(f"{key} is not set", key)
        return limit

    def _metrics_endpoint(self) -> tuple[str, int, int]:
        """Return the Prometheus host, HTTP port and HTTPS port; 0 means disabled."""
        key = "metricsProvider.className"
        name = self._text(key, "DefaultMetricsProvider").rpartition(".")[2]
        host = self._text("metricsProvider.httpHost", "0.0.0.0")
        port = self._port("metricsProvider.httpPort")
        https_port = self._port("metricsProvider.httpsPort")
        if not port and "metricsProvider.httpsPort" not in self.keys:
            port = METRICS_PORT
        if name not in METRICS_PROVIDERS:
            self._fail(
                f"{key} {name} is not one of {', '.join(METRICS_PROVIDERS)}", key
            )
        return (host, port, https_port) if name == PROMETHEUS_PROVIDER else (host, 0, 0)

    def _read_servers(self) -> dict[int, ServerSpec]:
        self._read_dynamic_file()
        servers: dict[int, ServerSpec] = {}
        for key in [key for key in self.unread if key.startswith("server.")]:
            value = self._text(key, "")
            try:
                sid = read_number(key.removeprefix("server."), 0)
            except ValueError:
                self._fail(f'For input string: "{key[7:]}"', key)
            if "|" in value and not self._is_set_to("multiAddress.enabled", "true"):
                self._fail(
                    "Multiple address feature is disabled, but multiple addresses"
                    f" were specified for sid {sid}",
                    key,
                )
            server = parse_server(value)
            if server is None:
                self._fail(f"{value} {SERVER_LINE_FORMAT}", key)
            server = server._replace(sid=sid)
            if problem := server_problem(
                server, servers.values(), may_share_quorum_port=True
            ):
                self._fail(problem, key)
            servers[sid] = server
        return self._check_ensemble(dict(sorted(servers.items())))

    def _read_dynamic_file(self) -> None:
        """Load the members from `dynamicConfigFile`, if there is one."""
        path = self.members_file = self._text("dynamicConfigFile", "")
        if not path:
            self._read_version()
            return
        for key in self.unread:
            if key.startswith(MEMBERSHIP_PREFIXES):
                text = f"parameter: {key} must be in a separate dynamic config file"
                self._fail(text, key)
        try:
            text = Path(path).read_text(encoding="utf-8")
        except (OSError, ValueError) as error:
            self._fail(f"{path} cannot be read: {error}", "dynamicConfigFile")
        self.version = version_of(path)
        members = self._parse(path, text)
        for key in members:
            if key == "version":
                self._fail("dynamic file shouldn't have version inside", key)
            if not key.startswith(MEMBERSHIP_PREFIXES):
                self._fail(f"Unrecognised parameter: {key}", key)
        self.unread |= members

    def _read_version(self) -> None:
        """Read the version of members that are listed in zoo.cfg itself."""
        text = self._text("version", "0") if self.dynamic else "0"
        if not re.fullmatch("[0-9a-fA-F]{1,15}", text):
            self._fail(f'version: For input string: "{text}"', "version")
        self.version = int(text, 16)

    def _read_groups(self, servers: Mapping[int, ServerSpec]) -> Groups | None:
        """Parse the `group.N` and `weight.N` settings of a hierarchical quorum."""
        keys = [key for key in self.unread if key.startswith(GROUP_KEYS)]
        lines = {key: self._text(key, "") for key in keys}
        voters = [
            server.sid for server in servers.values() if server.role == PARTICIPANT
        ]
        try:
            return read_groups(lines, voters)
        except ValueError as error:
            self._fail(str(error), keys[0])

    def _next_ensemble(self) -> Ensemble | None:
        """Return the proposed but possibly uncommitted membership, if any."""
        try:
            proposed_ensemble = next_ensemble(self.path) if self.dynamic else None
        except (OSError, ValueError) as error:
            self._fail(f"the proposed configuration cannot be read: {error}")
        return (
            proposed_ensemble
            if proposed_ensemble and proposed_ensemble.version > self.version
            else None
        )

    def _is_set_to(self, key: str, value: str) -> bool:
        return key in self.unread and self.unread[key].value.lower() == value

    def _check_ensemble(self, servers: dict[int, ServerSpec]) -> dict[int, ServerSpec]:
        voters = [s for s in servers.values() if s.role == PARTICIPANT]
        error_suffix = f": {self.members_file} lists none" if self.members_file else ""
        if not voters and self._is_set_to("standaloneEnabled", "false"):
            why = "standaloneEnabled = false then number of participants should be >0"
            self._fail(why + error_suffix, "standaloneEnabled")
        # A lost file must not split us from the ensemble.
        if self.members_file and not servers:
            why = "no servers to join (a standalone server has no dynamicConfigFile)"
            self._fail(why + error_suffix, "dynamicConfigFile")
        if servers and not voters:
            self._fail("Observers w/o participants is an invalid configuration")
        if len(voters) == 1 and not self._is_set_to("standaloneEnabled", "false"):
            if len(servers) > 1:
                self._fail("Observers w/o quorum is an invalid configuration")
            text = "Invalid configuration, only one server specified (ignoring)"
            self.warnings.append(text)
            self.standalone_server = voters[0]
            return {}
        if len(voters) == 2:
            text = "No server failure will be tolerated. You need at least 3 servers."
            self.warnings.append(text)
        elif servers and len(voters) % 2 == 0:
            text = "Non-optimal configuration, consider an odd number of servers."
            self.warnings.append(text)
        return servers

    def _read_my_id(self, data_dir: str, servers: Mapping[int, ServerSpec]) -> int:
        path = Path(data_dir, "myid")
        try:
            lines = path.read_text(encoding="utf-8", errors="replace").splitlines()
        except (OSError, ValueError):  # a NUL in the name, or not text
            why = f"myid file is missing: {path} must hold this server's number"
            self._fail(why, "dataDir")
        text = lines[0] if lines else ""
        try:
            if text != text.strip():
                raise ValueError(text)
            my_id = read_number(text)
        except ValueError:
            raise ConfigError(f"{path}:1: serverid {text} is not a number") from None
        if my_id not in servers:
            raise ConfigError(
                f"{path}:1: My id {my_id} not in the peer list of {self.path}"
                f" ({', '.join(f'server.{sid}' for sid in servers)})"
            )
        return my_id

    def _check_role(self, own_server: ServerSpec, peer_type: str) -> None:
        if own_server.role != peer_type and "peerType" in self.keys:
            self.warnings.append(
                f"Peer type from servers list ({own_server.role.upper()}) doesn't match"
                f" peerType ({peer_type.upper()}). Defaulting to servers list."
            )

    def _extra_settings(self) -> dict[str, str]:
        """Return the settings that other modules read; warn about ignored ones."""
        for name, prop in self.unread.items():
            if warning := ignored_key_warning(name, prop.value):
                if is_ignored_security_setting(name, prop.value):
                    self._fail(f"{warning} {_SECURITY_NOTE}", name)
                self.warnings.append(f"{self.key_locations[name]}: {warning}")
        return {key: prop.value for key, prop in self.unread.items()}
