"""The TLS settings in zoo.cfg take effect, or are rejected with their line."""

from pathlib import Path

import pytest

from node.config.config import ConfigError, read_config
from node.config.config_keys import KEYS, OBEYED
from node.tls.settings import TlsSettings, client_tls, quorum_tls

STORE_SETTINGS = {"keyStore.location": "/k.pem", "trustStore.location": "/t.pem"}


def client(**settings: str) -> TlsSettings | None:
    lines = {"secureClientPort": "2182"}
    lines |= {f"ssl.{key}": value for key, value in (STORE_SETTINGS | settings).items()}
    text = "dataDir=/d\n" + "".join(f"{key}={value}\n" for key, value in lines.items())
    return client_tls(read_config("zoo.cfg", text))


def test_tls_defaults_match_zookeeper() -> None:
    tls_settings = client()
    assert tls_settings is not None
    assert (tls_settings.client_auth, tls_settings.detection_ms) == ("need", 5000)
    assert tls_settings.checks_servers
    assert not tls_settings.checks_clients
    assert not tls_settings.auto_reload


def test_quorum_tls_verifies_server_and_client() -> None:
    lines = ["dataDir=/d", "sslQuorum=true", "sslQuorumReloadCertFiles=true"]
    lines += [f"ssl.quorum.{key}={value}" for key, value in STORE_SETTINGS.items()]
    tls_settings = quorum_tls(read_config("zoo.cfg", "\n".join(lines)))
    assert tls_settings is not None
    assert tls_settings.checks_servers
    assert tls_settings.checks_clients
    assert tls_settings.auto_reload


def test_key_store_alone_does_not_enable_tls() -> None:
    config = read_config("zoo.cfg", "dataDir=/d\nssl.keyStore.location=/k\n")
    assert client_tls(config) is quorum_tls(config) is None


def test_password_is_read_from_the_password_file(tmp_path: Path) -> None:
    path = tmp_path / "password"
    path.write_text("secret\n")
    tls_settings = client(**{"keyStore.passwordPath": str(path)})
    assert tls_settings is not None
    assert tls_settings.key_store.password == "secret"


@pytest.mark.parametrize(
    ("key", "value", "expected_text"),
    [
        ("keyStore.location", "", "zoo.cfg: ssl.keyStore.location is missing"),
        ("trustStore.location", "", "zoo.cfg: ssl.trustStore.location is missing"),
        ("clientAuth", "maybe", "zoo.cfg:5: ssl.clientAuth must be none, want"),
        ("protocol", "SSLv3", "zoo.cfg:5: ssl.protocol SSLv3 is not safe: use"),
        (
            "ciphersuites",
            "TLS_AES_128_GCM_SHA256",
            "zoo.cfg:5: ssl.ciphersuites is not",
        ),
        ("keyStore.type", "BCFKS", "zoo.cfg:5: ssl.keyStore.type BCFKS: use PEM, JKS"),
        ("crl", "true", "zoo.cfg:5: ssl.crl is not supported here"),
        ("hostnameVerification", "yes", "ssl.hostnameVerification must be true or"),
        ("keyStore.passwordPath", "/no/such", "zoo.cfg:5: ssl.keyStore.passwordPath"),
    ],
)
def test_invalid_tls_setting_is_rejected(
    key: str, value: str, expected_text: str
) -> None:
    with pytest.raises(ConfigError, match=expected_text):
        client(**{key: value})


NON_DEFAULT_SETTINGS = {
    "clientAuth": "want",
    "protocol": "TLSv1.3",
    "enabledProtocols": "TLSv1.2",
}
NON_DEFAULT_SETTINGS |= {
    "handshakeDetectionTimeoutMillis": "7",
    "keyStore.password": "x",
}
NON_DEFAULT_SETTINGS |= {"trustStore.password": "x", "hostnameVerification": "false"}
NON_DEFAULT_SETTINGS |= {
    "clientHostnameVerification": "true",
    "allowReverseDnsLookup": "false",
}


@pytest.mark.parametrize(
    "name",
    [
        key.name.removeprefix("ssl.")
        for key in KEYS.values()
        if key.fate == OBEYED
        and key.name.startswith("ssl.")
        and not key.name.startswith("ssl.quorum.")
        and key.name != "ssl.authProvider"  # node.identity refuses all but x509
    ],
)
def test_every_tls_key_takes_effect_or_is_rejected(name: str) -> None:
    """No `ssl.*` key may be silently ignored."""
    try:
        assert client(**{name: NON_DEFAULT_SETTINGS.get(name, "/other")}) != client()
    except ConfigError as refused:
        assert f"ssl.{name}" in str(refused)
