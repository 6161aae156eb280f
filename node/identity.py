"""Authentication settings in zoo.cfg: schemes, superusers, and the JAAS file.

ZooKeeper takes most of these keys as system properties, too (`-Dzookeeper.KEY=…`), and
the JAAS file only that way.
"""

from collections.abc import Mapping
from pathlib import Path

from node.clients.auth import AuthSettings
from node.config.config import Config, ConfigError, UnsupportedConfigError
from node.sasl.jaas import JaasError, Login, read_jaas
from node.sasl.peers import PeerLoginSettings
from node.tree.acl import AclRules

JAAS_KEY = "java.security.auth.login.config"
_AUTH_PACKAGE = "org.apache.zookeeper.server.auth."
_DIGEST_PREFIX = "DigestAuthenticationProvider."
_USER_PREFIX = "user_"  # the prefix of a JAAS option that defines a user
_PROVIDERS = {
    f"{_AUTH_PACKAGE}DigestAuthenticationProvider": "digest",
    f"{_AUTH_PACKAGE}EnsembleAuthenticationProvider": "ensemble",
    f"{_AUTH_PACKAGE}IPAuthenticationProvider": "ip",
    f"{_AUTH_PACKAGE}SASLAuthenticationProvider": "sasl",
    f"{_AUTH_PACKAGE}X509AuthenticationProvider": "x509",
}


def auth_settings(config: Config) -> AuthSettings:
    """Return the client authentication settings; ConfigError if invalid."""
    extra = config.extra
    users = sasl_users(config)
    names = extra.get("ensembleAuthName", "")
    return AuthSettings(
        super_digest=extra.get(f"{_DIGEST_PREFIX}superDigest", ""),
        super_subject=extra.get("X509AuthenticationProvider.superUser", ""),
        super_users=frozenset(
            name
            for key, name in extra.items()
            if name and (key == "superUser" or key.startswith("superUser."))
        ),
        digest=_digest_algorithm(config),
        users=users,
        allow_failed_sasl=config.flag("allowSaslFailedClients"),
        strip_host=config.flag("kerberos.removeHostFromPrincipal"),
        strip_realm=config.flag("kerberos.removeRealmFromPrincipal"),
        ensemble_names=frozenset(name.strip() for name in names.split(",") if name),
        enforced_schemes=_enforced_schemes(config, users),
    )


def acl_rules(config: Config) -> AclRules:
    """Return the allowed ACL schemes, and the settings that bypass ACL checks."""
    schemes = {"world", "ip"}
    if config.flag(f"{_DIGEST_PREFIX}enabled", default=True):
        schemes.add("digest")
    if _uses_client_tls(config):
        schemes.add("x509")
    for key, name in config.extra.items():
        if key.startswith("authProvider."):
            if name not in _PROVIDERS:
                where = config.where(key)
                known = ", ".join(_PROVIDERS)
                raise UnsupportedConfigError(
                    f"{where}: {key}={name}: a Java class cannot run here; supported:"
                    f" {known}"
                )
            schemes.add(_PROVIDERS[name])
    key = "ssl.authProvider"
    if config.extra.get(key, "x509") != "x509":
        raise UnsupportedConfigError(
            f"{config.where(key)}: {key}: only x509 is supported here"
        )
    skip_acl = config.extra.get("skipACL", "no")
    if skip_acl not in ("yes", "no"):
        raise ConfigError(f"{config.where('skipACL')}: skipACL must be yes or no")
    return AclRules(
        frozenset(schemes),
        skip_acl == "yes",
        config.extra.get("letAnySaslUserDoX", ""),
    )


def audit_user(config: Config) -> str:
    """Return the user for the server's own actions; "" if there is no audit log."""
    if not config.flag("audit.enable"):
        return ""
    key = "audit.impl.class"
    supported_logger = "org.apache.zookeeper.audit.Slf4jAuditLogger"
    if config.extra.get(key, supported_logger) != supported_logger:
        raise UnsupportedConfigError(
            f"{config.where(key)}: {key}: a Java class cannot run here"
        )
    import getpass

    return getpass.getuser()


def sasl_users(config: Config) -> Mapping[str, str] | None:
    """Return the passwords of client users; None if SASL is not enabled."""
    login = jaas_login(config, config.extra.get("sasl.serverconfig", "Server"))
    if login is None:
        return None
    users = users_of(login)
    password = config.extra.get("SASLAuthenticationProvider.superPassword", "")
    return {**users, "super": password} if password and "super" in users else users


def users_of(login: Login) -> dict[str, str]:
    """Return the passwords in a JAAS section, by user name."""
    return {
        key.removeprefix(_USER_PREFIX): password
        for key, password in login.options.items()
        if key.startswith(_USER_PREFIX)
    }


def jaas_login(config: Config, section: str) -> Login | None:
    """Return a section of the JAAS file; None if the file or section is missing."""
    path = config.extra.get(JAAS_KEY, "")
    if not path:
        return None
    try:
        login = read_jaas(Path(path).read_text(encoding="utf-8")).get(section)
    except (OSError, UnicodeDecodeError) as error:
        raise ConfigError(f"{config.where(JAAS_KEY)}: {JAAS_KEY}: {error}") from None
    except JaasError as error:
        raise ConfigError(f"{path}:{error.line}: {error}") from None
    if login is not None and not login.module.endswith(".DigestLoginModule"):
        raise UnsupportedConfigError(
            f"{path}: {section}: {login.module} cannot run here: there is no Kerberos,"
            f" only {_AUTH_PACKAGE}DigestLoginModule"
        )
    if login is not None and config.flag("fips-mode"):
        raise UnsupportedConfigError(
            f"{config.where('fips-mode')}: fips-mode=true forbids DIGEST-MD5, the only"
            " SASL mechanism here: set it to false, or use TLS instead of SASL"
        )
    return login


def _enforced_schemes(
    config: Config, users: Mapping[str, str] | None
) -> frozenset[str]:
    """Return the enforced schemes; every client must authenticate with one."""
    key = "sessionRequireClientSASLAuth"
    scheme_names = "sasl"
    if not config.flag(key):
        key = "enforce.auth.enabled"
        if not config.flag(key):
            return frozenset()
        scheme_names = config.extra.get("enforce.auth.schemes", "")
    schemes = frozenset(
        name.strip() for name in scheme_names.split(",") if name.strip()
    )
    where = config.where(key)
    if not schemes:
        raise ConfigError(f"{where}: {key} is true: enforce.auth.schemes must be set")
    if unavailable_schemes := schemes - acl_rules(config).schemes:
        why = f"authentication scheme {min(unavailable_schemes)} is not available"
        if "sasl" in unavailable_schemes:
            why += f": add authProvider.sasl={_AUTH_PACKAGE}SASLAuthenticationProvider"
        raise ConfigError(f"{where}: {key}: {why}")
    if schemes == {"sasl"} and not users:
        raise ConfigError(
            f"{where}: {key}: nobody could log in: {JAAS_KEY} names no user"
        )
    return schemes


def _digest_algorithm(config: Config) -> str:
    """Translate a Java hash name, such as SHA-256, to Python's."""
    key = f"{_DIGEST_PREFIX}digestAlg"
    if key not in config.extra:
        return "sha1"
    import hashlib  # it costs memory that a server without logins can save

    java_name = config.extra[key]
    name = java_name.lower().replace("sha-", "sha").replace("-", "_").replace("/", "_")
    if name not in hashlib.algorithms_available or name.startswith("shake"):
        raise ConfigError(
            f"{config.where(key)}: {key}: there is no algorithm {java_name}"
        )
    return name


def _uses_client_tls(config: Config) -> bool:
    own_server = config.servers.get(config.my_id)
    return bool(
        config.number("secureClientPort", 0)
        or (own_server and own_server.secure_port)
        or config.flag("client.portUnification")
    )


def peer_logins(config: Config) -> PeerLoginSettings | None:
    """Return how servers authenticate each other; None if they do not."""
    keys = [
        f"quorum.auth.{name}" for name in ("serverRequireSasl", "learnerRequireSasl")
    ]
    server_requires_sasl, learner_requires_sasl = (config.flag(key) for key in keys)
    if not config.flag("quorum.auth.enableSasl"):
        for key, enabled in zip(
            keys, (server_requires_sasl, learner_requires_sasl), strict=True
        ):
            if enabled:
                where = config.where(key)
                raise ConfigError(f"{where}: {key} needs quorum.auth.enableSasl=true")
        return None
    if server_requires_sasl and not learner_requires_sasl:
        where = config.where(keys[0])
        raise ConfigError(f"{where}: {keys[0]} needs {keys[1]}=true as well")
    server = _quorum_jaas_section(config, "server", "QuorumServer")
    learner = _quorum_jaas_section(config, "learner", "QuorumLearner")
    user, password = (
        learner.options.get(name, "") for name in ("username", "password")
    )
    if learner_requires_sasl and not user:
        raise ConfigError(f"{config.extra[JAAS_KEY]}: QuorumLearner has no username")
    return PeerLoginSettings(
        users_of(server), user, password, server_requires_sasl, learner_requires_sasl
    )


def _quorum_jaas_section(config: Config, side: str, default: str) -> Login:
    """Return the section for server logins; ConfigError if it is missing."""
    key = f"quorum.auth.{side}.saslLoginContext"
    name = config.extra.get(key, default)
    login = jaas_login(config, name)
    if login is None:
        where = config.where("quorum.auth.enableSasl")
        raise ConfigError(f"{where}: the JAAS file ({JAAS_KEY}) has no section {name}")
    return login
