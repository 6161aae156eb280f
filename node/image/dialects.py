"""The variables of the common ZooKeeper images, for our image and `labctl doctor`.

Sources: docker-entrypoint.sh of the official image (3.9.4), libzookeeper.sh and
zookeeper-env.sh of Bitnami's (3.9), and the properties template of Confluent's.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

CLIENT_PORT = 2181
TRUTHY = ("yes", "true", "1")
EXTRA, CFG_VARIABLE_PREFIX = "ZOO_CFG_EXTRA", "ZOO_CFG_"
CLIENT_TLS_VARIABLE, QUORUM_TLS_VARIABLE = (
    "ZOO_TLS_CLIENT_ENABLE",
    "ZOO_TLS_QUORUM_ENABLE",
)
METRICS_VARIABLE = "ZOO_ENABLE_PROMETHEUS_METRICS"
LOGIN_VARIABLES = frozenset(
    """
    ALLOW_ANONYMOUS_LOGIN ALLOW_EMPTY_PASSWORD ZOO_ENABLE_AUTH ZOO_ENABLE_QUORUM_AUTH
    ZOO_SERVER_USERS ZOO_SERVER_PASSWORDS ZOO_CLIENT_USER ZOO_CLIENT_PASSWORD
    ZOO_QUORUM_SERVER_USERS ZOO_QUORUM_SERVER_PASSWORDS
    ZOO_QUORUM_LEARNER_USER ZOO_QUORUM_LEARNER_PASSWORD
    """.split()
)
BITNAMI_ONLY_VARIABLES = frozenset(
    """
    ZOO_SERVER_ID ZOO_PORT_NUMBER ALLOW_ANONYMOUS_LOGIN ALLOW_EMPTY_PASSWORD
    ZOO_ENABLE_AUTH ZOO_ENABLE_QUORUM_AUTH
    """.split()
)
_SCRIPT_VARIABLES = frozenset(  # zkServer.sh and zkEnv.sh read these in any image
    """
    JVMFLAGS SERVER_JVMFLAGS ZK_SERVER_HEAP ZK_CLIENT_HEAP
    ZOO_LOG_DIR ZOO_LOG_FILE ZOO_LOG4J_PROP ZOO_DATADIR_AUTOCREATE_DISABLE
    """.split()
)


class Setting(NamedTuple):
    """One variable that becomes one line of zoo.cfg."""

    variable: str  # "": the image always writes the default
    default: str | None  # None: no line unless the variable is set
    key: str
    is_boolean: bool = False
    enabled_by: str = ""  # the variable that must be yes for this one to count


class Dialect(NamedTuple):
    """The environment variables that one image reads, and their defaults."""

    name: str
    my_id: str
    servers: str
    client_port: str
    data_dir: str
    conf_dir: str  # a zoo.cfg mounted there replaces the variables
    settings: tuple[Setting, ...]
    others: frozenset[str]  # what it reads besides

    @property
    def keys(self) -> dict[str, str]:
        """The zoo.cfg key that each environment variable sets."""
        return {
            setting.variable: setting.key
            for setting in self.settings
            if setting.variable
        }

    @property
    def variables(self) -> frozenset[str]:
        """The names of all environment variables that this image reads."""
        return self.others | {self.my_id, self.servers, self.client_port, *self.keys}

    def reads(self, name: str) -> bool:
        """Whether a variable has any effect; Bitnami's also reads NAME_FILE."""
        if self is BITNAMI and name.startswith(CFG_VARIABLE_PREFIX):
            return True
        is_file_variable = (
            self is BITNAMI and name.removesuffix("_FILE") in self.variables
        )
        return is_file_variable or name in self.variables

    def lines(self, environment: Mapping[str, str]) -> Iterator[tuple[str, str, str]]:
        """Yield variable, key and value for each setting of zoo.cfg, in order."""
        for variable, default, key, is_boolean, enabled_by in self.settings:
            value = environment.get(variable) or default
            if value and (
                not enabled_by or environment.get(enabled_by, "").lower() in TRUTHY
            ):
                flag = "true" if value.lower() in TRUTHY else "false"
                yield variable, key, flag if is_boolean else value
        for name, value in environment.items():
            if (
                self is BITNAMI
                and name.startswith(CFG_VARIABLE_PREFIX)
                and name != EXTRA
            ):
                yield (
                    name,
                    name.removeprefix(CFG_VARIABLE_PREFIX).replace("_", "."),
                    value,
                )


_CLIENT_TLS_KEY_BY_VARIABLE = {
    "ZOO_TLS_CLIENT_KEYSTORE_FILE": "ssl.keyStore.location",
    "ZOO_TLS_CLIENT_KEYSTORE_TYPE": "ssl.keyStore.type",
    "ZOO_TLS_CLIENT_KEYSTORE_PASSWORD": "ssl.keyStore.password",
    "ZOO_TLS_CLIENT_TRUSTSTORE_FILE": "ssl.trustStore.location",
    "ZOO_TLS_CLIENT_TRUSTSTORE_TYPE": "ssl.trustStore.type",
    "ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD": "ssl.trustStore.password",
}
_QUORUM_TLS_KEY_BY_VARIABLE = {
    "ZOO_TLS_QUORUM_KEYSTORE_FILE": "ssl.quorum.keyStore.location",
    "ZOO_TLS_QUORUM_KEYSTORE_TYPE": "ssl.quorum.keyStore.type",
    "ZOO_TLS_QUORUM_KEYSTORE_PASSWORD": "ssl.quorum.keyStore.password",
    "ZOO_TLS_QUORUM_TRUSTSTORE_FILE": "ssl.quorum.trustStore.location",
    "ZOO_TLS_QUORUM_TRUSTSTORE_TYPE": "ssl.quorum.trustStore.type",
    "ZOO_TLS_QUORUM_TRUSTSTORE_PASSWORD": "ssl.quorum.trustStore.password",
}


def _settings_enabled_by(enabled_by: str, keys: Mapping[str, str]) -> list[Setting]:
    return [
        Setting(name, None, key, enabled_by=enabled_by) for name, key in keys.items()
    ]


OFFICIAL = Dialect(
    name="official",
    my_id="ZOO_MY_ID",
    servers="ZOO_SERVERS",
    client_port="ZOO_PORT",  # up to 3.4
    data_dir="/data",
    conf_dir="/conf",
    settings=(
        Setting("ZOO_DATA_DIR", "/data", "dataDir"),
        Setting("ZOO_DATA_LOG_DIR", "/datalog", "dataLogDir"),
        Setting("ZOO_TICK_TIME", "2000", "tickTime"),
        Setting("ZOO_INIT_LIMIT", "5", "initLimit"),
        Setting("ZOO_SYNC_LIMIT", "2", "syncLimit"),
        Setting("ZOO_MAX_CLIENT_CNXNS", "60", "maxClientCnxns"),
        Setting("ZOO_STANDALONE_ENABLED", "true", "standaloneEnabled"),
        Setting("ZOO_ADMINSERVER_ENABLED", "true", "admin.enableServer"),
        Setting("ZOO_AUTOPURGE_PURGEINTERVAL", "0", "autopurge.purgeInterval"),
        Setting("ZOO_AUTOPURGE_SNAPRETAINCOUNT", "3", "autopurge.snapRetainCount"),
        Setting("ZOO_4LW_COMMANDS_WHITELIST", None, "4lw.commands.whitelist"),
    ),
    others=_SCRIPT_VARIABLES | {EXTRA, "ZOO_CONF_DIR"},
)
BITNAMI = Dialect(
    name="bitnami",
    my_id="ZOO_SERVER_ID",
    servers="ZOO_SERVERS",
    client_port="ZOO_PORT_NUMBER",
    data_dir="/bitnami/zookeeper/data",
    conf_dir="/opt/bitnami/zookeeper/conf",
    settings=(
        Setting("ZOO_DATA_DIR", "/bitnami/zookeeper/data", "dataDir"),
        Setting("ZOO_DATA_LOG_DIR", None, "dataLogDir"),
        Setting("ZOO_TICK_TIME", "2000", "tickTime"),
        Setting("ZOO_INIT_LIMIT", "10", "initLimit"),
        Setting("ZOO_SYNC_LIMIT", "5", "syncLimit"),
        Setting("ZOO_PRE_ALLOC_SIZE", "65536", "preAllocSize"),
        Setting("ZOO_SNAPCOUNT", "100000", "snapCount"),
        Setting("ZOO_MAX_CNXNS", "0", "maxCnxns"),
        Setting("ZOO_MAX_CLIENT_CNXNS", "60", "maxClientCnxns"),
        Setting("ZOO_RECONFIG_ENABLED", "no", "reconfigEnabled", is_boolean=True),
        Setting(
            "ZOO_LISTEN_ALLIPS_ENABLED", "no", "quorumListenOnAllIPs", is_boolean=True
        ),
        Setting("ZOO_AUTOPURGE_INTERVAL", "0", "autopurge.purgeInterval"),
        Setting("ZOO_AUTOPURGE_RETAIN_COUNT", "3", "autopurge.snapRetainCount"),
        Setting("ZOO_4LW_COMMANDS_WHITELIST", "srvr, mntr", "4lw.commands.whitelist"),
        Setting("ZOO_MIN_SESSION_TIMEOUT", None, "minSessionTimeout"),
        Setting("ZOO_MAX_SESSION_TIMEOUT", "40000", "maxSessionTimeout"),
        Setting("ZOO_ADMIN_SERVER_ADDRESS", "127.0.0.1", "admin.serverAddress"),
        Setting("ZOO_ADMIN_SERVER_PORT_NUMBER", "8080", "admin.serverPort"),
        Setting("ZOO_ENABLE_ADMIN_SERVER", "no", "admin.enableServer", is_boolean=True),
        Setting("ZOO_PEER_TYPE", None, "peerType"),
        Setting(
            "ZOO_TLS_PORT_NUMBER",
            "3181",
            "secureClientPort",
            enabled_by=CLIENT_TLS_VARIABLE,
        ),
        Setting(
            "ZOO_TLS_CLIENT_AUTH",
            "need",
            "ssl.clientAuth",
            enabled_by=CLIENT_TLS_VARIABLE,
        ),
        *_settings_enabled_by(CLIENT_TLS_VARIABLE, _CLIENT_TLS_KEY_BY_VARIABLE),
        Setting(
            QUORUM_TLS_VARIABLE,
            None,
            "sslQuorum",
            is_boolean=True,
            enabled_by=QUORUM_TLS_VARIABLE,
        ),
        Setting(
            "ZOO_TLS_QUORUM_CLIENT_AUTH",
            "need",
            "ssl.quorum.clientAuth",
            enabled_by=QUORUM_TLS_VARIABLE,
        ),
        *_settings_enabled_by(QUORUM_TLS_VARIABLE, _QUORUM_TLS_KEY_BY_VARIABLE),
        Setting(
            "ZOO_PROMETHEUS_METRICS_PORT_NUMBER",
            "7000",
            "metricsProvider.httpPort",
            enabled_by=METRICS_VARIABLE,
        ),
    ),
    others=_SCRIPT_VARIABLES.union(
        LOGIN_VARIABLES,
        (CLIENT_TLS_VARIABLE, METRICS_VARIABLE, "ZOO_CONF_DIR", "ZOO_CONF_FILE"),
        ("ZOO_HEAP_SIZE", "ZOO_LOG_LEVEL", "ZOO_HC_TIMEOUT", "ZOO_FIPS_MODE"),
    ),
)
CONFLUENT = Dialect(  # only what the doctor checks; our image does not apply it
    name="confluent",
    my_id="ZOOKEEPER_SERVER_ID",
    servers="ZOOKEEPER_SERVERS",
    client_port="ZOOKEEPER_CLIENT_PORT",
    data_dir="/var/lib/zookeeper/data",
    conf_dir="/etc/kafka",
    settings=(
        Setting("", "/var/lib/zookeeper/data", "dataDir"),
        Setting("", "/var/lib/zookeeper/log", "dataLogDir"),
        Setting("ZOOKEEPER_INIT_LIMIT", "10", "initLimit"),
        Setting("ZOOKEEPER_SYNC_LIMIT", "5", "syncLimit"),
        *(
            Setting(f"ZOOKEEPER_{name}", None, key)
            for name, key in (
                ("TICK_TIME", "tickTime"),
                ("4LW_COMMANDS_WHITELIST", "4lw.commands.whitelist"),
                ("FORCE_SYNC", "forceSync"),
                ("MAX_CLIENT_CNXNS", "maxClientCnxns"),
                ("MIN_SESSION_TIMEOUT", "minSessionTimeout"),
                ("MAX_SESSION_TIMEOUT", "maxSessionTimeout"),
                ("AUTOPURGE_PURGE_INTERVAL", "autopurge.purgeInterval"),
                ("AUTOPURGE_SNAP_RETAIN_COUNT", "autopurge.snapRetainCount"),
                ("QUORUM_LISTEN_ON_ALL_IPS", "quorumListenOnAllIPs"),
                ("ADMIN_ENABLE_SERVER", "admin.enableServer"),
                ("ADMIN_SERVER_PORT", "admin.serverPort"),
                ("SECURE_CLIENT_PORT", "secureClientPort"),
                ("SERVER_CNXN_FACTORY", "serverCnxnFactory"),
                ("SSL_KEYSTORE_LOCATION", "ssl.keyStore.location"),
            )
        ),
    ),
    others=frozenset({"KAFKA_OPTS"}),
)
DIALECTS = (OFFICIAL, BITNAMI, CONFLUENT)


def dialect_of(environment: Mapping[str, str]) -> Dialect:
    """Return which image the variables are for; ZOO_MY_ID means the official one."""
    if "ZOO_MY_ID" in environment or not BITNAMI_ONLY_VARIABLES & environment.keys():
        return OFFICIAL
    return BITNAMI


def refused_confluent_variable(
    environment: Mapping[str, str],
) -> tuple[str, str] | None:
    """Return a Confluent variable that would be lost, and what to set instead."""
    if environment.get("ZOO_SERVERS") or "server." in environment.get(EXTRA, ""):
        return None
    entries = environment.get(CONFLUENT.servers, "").replace(";", " ").split()
    port = environment.get(CONFLUENT.client_port, "")
    replacements = {}
    if len(entries) > 1:
        lines = (f"server.{sid}={entry}" for sid, entry in enumerate(entries, 1))
        replacements[OFFICIAL.servers] = " ".join(lines)
        replacements[OFFICIAL.my_id] = environment.get(CONFLUENT.my_id) or "ID"
    has_port = OFFICIAL.client_port in environment or BITNAMI.client_port in environment
    has_port = has_port or "clientPort=" in environment.get(EXTRA, "")
    if port.isdecimal() and int(port) != CLIENT_PORT and not has_port:
        replacements[OFFICIAL.client_port] = port
    if not replacements:
        return None
    names_by_key = {key: name for name, key in OFFICIAL.keys.items()}
    for name, key in CONFLUENT.keys.items():
        if environment.get(name) and key in names_by_key:
            replacements[names_by_key[key]] = environment[name]
    advice = ", ".join(f'{key}: "{value}"' for key, value in replacements.items())
    return CONFLUENT.servers if len(entries) > 1 else CONFLUENT.client_port, advice
