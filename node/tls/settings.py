"""TLS settings in zoo.cfg: `ssl.KEY` for clients, `ssl.quorum.KEY` for the peers.

Keys and defaults are those of ZooKeeper 3.9 (ClientX509Util, QuorumX509Util), except
that reverse lookups are allowed unless they are turned off.
"""

from pathlib import Path
from typing import NamedTuple

from node.config.config import ADMIN_PORT, Config, ConfigError
from node.config.config_keys import KEYS, intended_key, printable_key
from node.tls.stores import KeyStoreFile

CLIENT_PREFIX, QUORUM_PREFIX, METRICS_PREFIX = (
    "ssl.",
    "ssl.quorum.",
    "metricsProvider.ssl.",
)
CLIENT_AUTH_MODES = NONE, WANT, NEED = "none", "want", "need"
PORT_MAX = 65535
PROTOCOLS = ("TLSv1.2", "TLSv1.3")
STORE_TYPES = ("", "pem", "jks", "pkcs12")  # the type is detected from the contents
_ONLY_SUPPORTED_VALUES = {
    "crl": "false",
    "ocsp": "false",
    "context.supplier.class": "",
    "ciphersuites": "",  # Python cannot choose those of TLS 1.3
}


class TlsSettings(NamedTuple):
    """The TLS settings of one kind of port."""

    key_store: KeyStoreFile
    trust_store: KeyStoreFile
    client_auth: str  # whether callers need a certificate: none, want or need
    checks_servers: bool  # a server's certificate must match the host we called
    checks_clients: bool  # a caller's certificate must match its host
    reverse_lookup: bool  # a host may be matched by the name that DNS has for it
    protocols: tuple[str, ...]
    detection_ms: int  # how long a unified port waits to detect TLS
    auto_reload: bool  # changed files are read again
    key_locations: tuple[str, str]  # file:line of the two stores


def secure_endpoint(config: Config) -> tuple[str, int]:
    """Return the host and port for TLS clients; port 0 means disabled.

    They come from `secureClientPort`, or from our own `server.N` line.
    """
    key = "secureClientPort"
    host_key = "secureClientPortAddress"
    own_server = config.servers.get(config.my_id)
    port = config.number(key, 0) or (own_server.secure_port if own_server else 0)
    host = config.extra.get(host_key, "") or (
        own_server.secure_host if own_server else ""
    )
    where = config.where(key)
    if own_server is not None and own_server.secure_port not in (0, port):
        conflict_text = f"server.{own_server.sid} says {own_server.secure_port}"
        raise ConfigError(f"{where}: {key} is {port}, but {conflict_text}")
    if host and not port:
        where = config.where(host_key)
        raise ConfigError(f"{where}: {host_key} is set but {key} is not set")
    if not 0 <= port <= PORT_MAX:
        raise ConfigError(f"{where}: {key} {port} is out of range 0..{PORT_MAX}")
    used_ports = {config.client_port: "the clientPort"}
    if own_server is not None:
        used_ports |= {own_server.quorum_port: "our quorum port"}
        used_ports |= {own_server.election_port: "our election port"}
    if port and port in used_ports:
        raise ConfigError(f"{where}: {key} {port} is also {used_ports[port]}")
    return host, port


def client_tls(config: Config) -> TlsSettings | None:
    """Return the client TLS settings, or None if off; ConfigError if invalid."""
    _, port = secure_endpoint(config)
    if not (port or config.flag("client.portUnification")):
        return None
    return _read_settings(
        config, CLIENT_PREFIX, auto_reload=config.flag("client.certReload")
    )


def quorum_tls(config: Config) -> TlsSettings | None:
    """Return the TLS settings between servers, or None if TLS is off."""
    if not (config.flag("sslQuorum") or config.flag("portUnification")):
        return None
    return _read_settings(
        config, QUORUM_PREFIX, auto_reload=config.flag("sslQuorumReloadCertFiles")
    )


def admin_tls(config: Config) -> TlsSettings | None:
    """Return the AdminServer's HTTPS settings, using the peers' key; None if off."""
    enabled = config.flag("admin.enableServer", default=True)
    if not enabled or not config.number("admin.serverPort", ADMIN_PORT):
        return None
    key = "admin.needClientAuth"
    needs_client_auth = config.flag(key)
    if not (config.flag("admin.forceHttps") or config.flag("admin.portUnification")):
        if needs_client_auth:
            raise ConfigError(f"{config.where(key)}: {key} needs admin.forceHttps=true")
        return None
    return _read_settings(config, QUORUM_PREFIX, auto_reload=False)._replace(
        client_auth=NEED if needs_client_auth else NONE, checks_clients=False
    )


def metrics_tls(config: Config) -> TlsSettings | None:
    """Return the settings of the Prometheus HTTPS port; None if there is none."""
    if not config.metrics_https_port:
        return None
    client_auth = NONE
    if config.flag(f"{METRICS_PREFIX}need.client.auth", default=True):
        client_auth = NEED
    elif config.flag(f"{METRICS_PREFIX}want.client.auth", default=True):
        client_auth = WANT
    return _read_settings(config, METRICS_PREFIX, auto_reload=False)._replace(
        client_auth=client_auth
    )


def _refuse_unknown(config: Config, prefix: str) -> None:
    """Refuse an unknown TLS setting, which may request a check that we lack.

    Unknown store and `sslProvider` settings are tolerated: a mistyped store setting
    weakens no check, and a provider only names a Java library.
    """
    for key in config.extra:
        own = key.startswith(prefix) and key.startswith(QUORUM_PREFIX) == (
            prefix == QUORUM_PREFIX
        )
        is_harmless = "store" in key.lower() or key.endswith(".sslProvider")
        if own and not is_harmless and key not in KEYS:
            similar_key = intended_key(key)
            advice = (
                f"did you mean {similar_key}?" if similar_key else "remove the line"
            )
            where = config.where(key)
            raise ConfigError(f"{where}: {key} is not supported here: {advice}")


def _read_settings(config: Config, prefix: str, *, auto_reload: bool) -> TlsSettings:
    _refuse_unknown(config, prefix)
    for name, supported_value in _ONLY_SUPPORTED_VALUES.items():
        key = prefix + name
        if config.extra.get(key, supported_value).lower() != supported_value:
            where = config.where(key)
            raise ConfigError(f"{where}: {key} is not supported here: remove the line")
    auth = config.extra.get(f"{prefix}clientAuth", NEED).lower() or NEED
    if auth not in CLIENT_AUTH_MODES:
        key = f"{prefix}clientAuth"
        raise ConfigError(f"{config.where(key)}: {key} must be none, want or need")
    verify_hostname = config.flag(f"{prefix}hostnameVerification", default=True)
    checks_clients = config.flag(
        f"{prefix}clientHostnameVerification", default=prefix == QUORUM_PREFIX
    )
    return TlsSettings(
        _key_store_file(config, f"{prefix}keyStore."),
        _key_store_file(config, f"{prefix}trustStore."),
        auth,
        verify_hostname,
        verify_hostname and checks_clients,
        config.flag(f"{prefix}allowReverseDnsLookup", default=True),
        _protocols(config, prefix),
        config.number(f"{prefix}handshakeDetectionTimeoutMillis", 5000, minimum=1),
        auto_reload,
        (
            config.where(f"{prefix}keyStore.location"),
            config.where(f"{prefix}trustStore.location"),
        ),
    )


def _key_store_file(config: Config, prefix: str) -> KeyStoreFile:
    key = f"{prefix}location"
    path = config.extra.get(key, "")
    if not path:
        hint = _misspelling_hint(config, key)
        raise ConfigError(f"{config.path}: {key} is missing: TLS needs it{hint}")
    kind = config.extra.get(f"{prefix}type", "")
    if kind.lower() not in STORE_TYPES:
        where = config.where(f"{prefix}type")
        raise ConfigError(f"{where}: {prefix}type {kind}: use PEM, JKS or PKCS12")
    return KeyStoreFile(
        path, _password(config, prefix), _password_error(config, prefix)
    )


def _password_error(config: Config, prefix: str) -> str:
    """Return the error message for a store that its password does not open."""
    location = f"{prefix}location"
    path = config.extra[location]
    for key in (f"{prefix}passwordPath", f"{prefix}password"):
        if config.extra.get(key):
            why = f"the password from {key} is wrong, or the file is damaged"
            return f"{config.where(key)}: {path}: {why}"
    key = f"{prefix}password"
    why = f"it needs a password, but {key} is not set{_misspelling_hint(config, key)}"
    return f"{config.where(location)}: {path}: {why}"


def _misspelling_hint(config: Config, key: str) -> str:
    """Return a hint at the line that misspells a missing key; "" if there is none."""
    for name, value in config.extra.items():
        if intended_key(name) == key:
            shown = printable_key(name, value)
            return f"; {config.where(name)} has {shown}: did you mean {key}?"
    return ""


def _password(config: Config, prefix: str) -> str:
    """Return a store's password, from zoo.cfg or from a separate file."""
    key = f"{prefix}passwordPath"
    path = config.extra.get(key, "")
    if not path:
        return config.extra.get(f"{prefix}password", "")
    try:
        return Path(path).read_text(encoding="utf-8").splitlines()[0].strip()
    except (OSError, ValueError, IndexError) as error:
        # Without the path: the password itself may have been written there.
        why = error.strerror if isinstance(error, OSError) else "it is empty"
        raise ConfigError(f"{config.where(key)}: {key}: {why}") from None


def _protocols(config: Config, prefix: str) -> tuple[str, ...]:
    """Return the allowed TLS versions."""
    key = f"{prefix}enabledProtocols"
    protocol_names = _comma_list(config, key)
    if not protocol_names:
        key = f"{prefix}protocol"
        protocol_names = _comma_list(config, key)
    for name in protocol_names:
        if name not in PROTOCOLS:
            where = config.where(key)
            known = " or ".join(PROTOCOLS)
            raise ConfigError(f"{where}: {key} {name} is not safe: use {known}")
    return protocol_names or PROTOCOLS


def _comma_list(config: Config, key: str) -> tuple[str, ...]:
    names = config.extra.get(key, "").split(",")
    return tuple(name.strip() for name in names if name.strip())
