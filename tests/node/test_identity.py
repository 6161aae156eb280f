"""The authentication settings in zoo.cfg, and their error messages."""

from collections.abc import Callable
from pathlib import Path

import pytest

from node.config.config import Config, ConfigError, load_config
from node.identity import acl_rules, auth_settings

SASL_PROVIDER_LINE = (
    "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
)
LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule"
ReadConfig = Callable[..., Config]


@pytest.fixture
def read(tmp_path: Path) -> ReadConfig:
    """Return a function that reads a zoo.cfg with these lines."""

    def load(*lines: str, users: str = "") -> Config:
        jaas = tmp_path / "jaas.conf"
        jaas.write_text(users)
        jaas_lines = [f"java.security.auth.login.config={jaas}"] if users else []
        path = tmp_path / "zoo.cfg"
        path.write_text("\n".join([f"dataDir={tmp_path}", *lines, *jaas_lines]))
        return load_config(str(path))

    return load


def test_sasl_users_are_read_from_the_jaas_file(read: ReadConfig) -> None:
    users = f"Server {{ {LOGIN_MODULE} required user_ada=a user_super=b debug=c; }};"
    settings = auth_settings(read(users=users))
    assert settings.users == {"ada": "a", "super": "b"}
    settings = auth_settings(
        read("SASLAuthenticationProvider.superPassword=x", users=users)
    )
    assert settings.users == {"ada": "a", "super": "x"}
    assert auth_settings(read("sasl.serverconfig=Other", users=users)).users is None
    assert auth_settings(read()).users is None


def test_enabled_acl_schemes_follow_the_config(read: ReadConfig) -> None:
    assert acl_rules(read()).schemes == {"world", "ip", "digest"}
    digest_disabled_line = "DigestAuthenticationProvider.enabled=false"
    rules = acl_rules(
        read(
            digest_disabled_line,
            SASL_PROVIDER_LINE,
            "secureClientPort=2281",
            "skipACL=yes",
        )
    )
    assert rules.schemes == {"world", "ip", "sasl", "x509"}
    assert rules.skip


def test_multiple_super_users_can_be_configured(read: ReadConfig) -> None:
    config = read("superUser=ada", "superUser.2=bob", "superUser.x=", "superUsers=eve")
    assert auth_settings(config).super_users == {"ada", "bob"}
    assert [text.partition(" ")[2] for text in config.warnings] == [
        "unknown key superUsers; did you mean superUser?"
    ]


def test_enforced_auth_schemes_follow_the_config(read: ReadConfig) -> None:
    users = f"Server {{ {LOGIN_MODULE} required user_ada=a; }};"
    config = read(SASL_PROVIDER_LINE, "sessionRequireClientSASLAuth=true", users=users)
    assert auth_settings(config).enforced_schemes == {"sasl"}
    setting = "enforce.auth.schemes=digest, sasl"
    config = read(SASL_PROVIDER_LINE, "enforce.auth.enabled=true", setting)
    assert auth_settings(config).enforced_schemes == {"digest", "sasl"}
    assert auth_settings(read(setting)).enforced_schemes == frozenset()


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        (["authProvider.x=my.Own"], "a Java class cannot run here"),
        (["ssl.authProvider=other"], "only x509 is supported here"),
        (["skipACL=true"], "skipACL must be yes or no"),
        (["DigestAuthenticationProvider.digestAlg=FOO"], "there is no algorithm FOO"),
        (["java.security.auth.login.config=/none"], "No such file"),
        (["enforce.auth.enabled=true"], "enforce.auth.schemes must be set"),
        (["sessionRequireClientSASLAuth=true"], "sasl is not available: add authPro"),
        (
            ["sessionRequireClientSASLAuth=true", SASL_PROVIDER_LINE],
            "nobody could log in",
        ),
    ],
)
def test_invalid_auth_setting_is_reported_with_its_line(
    read: ReadConfig, lines: list[str], reason: str
) -> None:
    config = read(*lines)
    with pytest.raises(ConfigError, match=f"zoo.cfg:2: .*{reason}"):
        _ = auth_settings(config), acl_rules(config)


@pytest.mark.parametrize(
    ("users", "reason"),
    [
        ("Server { com.sun.Krb5LoginModule required; };", "there is no Kerberos"),
        ("Server {\n x }", "jaas.conf:2: required is missing before }"),
    ],
)
def test_invalid_jaas_file_is_reported(
    read: ReadConfig, users: str, reason: str
) -> None:
    with pytest.raises(ConfigError, match=reason):
        auth_settings(read(users=users))
