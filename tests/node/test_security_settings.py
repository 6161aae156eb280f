"""A security setting takes effect or prevents startup; no message shows a secret."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from node.admin.commands import Commands
from node.admin.view import View
from node.config.config import Config, ConfigError, read_config
from node.config.config_keys import KEYS
from node.faults.tap import MessageTap
from node.identity import auth_settings
from node.image.variables import read
from node.sasl.jaas import JaasError, read_jaas
from node.tls.settings import NEED, NONE, WANT, admin_tls, client_tls, metrics_tls
from node.wire.client import ACL, CreateRequest, Id, Op, SetACLRequest
from node.wire.jute import INT, buffer_bytes, pack, ustring_bytes
from tools.harness.standalone import OPEN_ACL, SETTINGS, Standalone

SECRET = "hunter2"
PROMETHEUS_LINES = (
    "metricsProvider.className="
    "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
)
TLS_LINES = (
    "secureClientPort=2281",
    "ssl.keyStore.location=k",
    "ssl.trustStore.location=t",
)
HTTPS_LINES = (
    PROMETHEUS_LINES,
    "metricsProvider.httpsPort=7443",
    "metricsProvider.ssl.keyStore.location=k",
    "metricsProvider.ssl.trustStore.location=t",
)
SECRET_LINES = [
    *(f"{key}={SECRET}" for key in KEYS if key.lower().endswith("password")),
    f"DigestAuthenticationProvider.superDigest=super:{SECRET}",
    f"ssl.keystore.password={SECRET}",
    f"ssl.quorum.keyStore.pasword={SECRET}",
    f"metricsProvider.ssl.keyStore.pw={SECRET}",
    f"zookeeper.ssl.keyStore.password={SECRET}",
    f"kerberos.pass={SECRET}",
    f"ssl.keyStore.password=\n{SECRET}",
    f"ssl.keyStore.password=\\\n  {SECRET}",
    f"ssl.keyStore.password={SECRET}\nssl.keyStore.password=new",
    f"ssl.keyStore.password{SECRET}",
]
RUN_TOGETHER_SECRET_LINES = [
    f"maxClientCnxns=60 ssl.keyStore.password={SECRET}",
    f"maxClientCnxns=60ssl.keyStore.password={SECRET}",
    f"tickTime=2000\\\nssl.quorum.trustStore.pw = {SECRET}",
    f"sslQuorum=true ssl.quorum.keyStore.password {SECRET}",
    f"dataLogDir=log ssl.keyStore.password:{SECRET}",
    f"server.4=h:1:2 ssl.keyStore.password=a;b:{SECRET}",
    f"peerType=observer DigestAuthenticationProvider.superDigest=super:{SECRET}",
    f"snapCount=9 SASLAuthenticationProvider.superPassword={SECRET} ",
]


def config_of(*lines: str) -> Config:
    return read_config("zoo.cfg", "\n".join(["dataDir=data", *lines]))


@pytest.mark.parametrize(
    "line",
    [
        "sslquorum=true",
        "sslQuorom=true",
        "sessionRequireClientSASLAut=true",
        "zookeeper.quorum.auth.enabledSasl=true",
        "metricsProvider.httpsPrt=7443",
        "ssl.quorum.ciphersuite=TLS_AES_256_GCM_SHA384",
        "\ufeffsslQuorum=true",
        "zookeeper.secureClientPort=2281",
        "zookeeper.audit.enable=true",
        "zookeeper.ssl.quorum.crl=true",
        "zookeeper.quorum.auth.serverRequireSasl=true",
        "metricsProvider.httpsport=7443",
        "security.auth_to_local=RULE:[1:$1]",
    ],
)
def test_unsupported_security_setting_prevents_startup(line: str) -> None:
    with pytest.raises(ConfigError, match=r"zoo\.cfg:2: .*a security setting"):
        config_of(line)


@pytest.mark.parametrize(
    "line",
    [
        "sslQuorom=false",
        "tickTme=2000",
        "ssl.sslProvider=JDK",
        "ssl.quorum.sslProvider=JDK",
        "metricsProvider.exportJvmInfo=true",
        "quorum.auth.kerberos.servicePrincipal=zk/_HOST",
    ],
)
def test_ignored_key_without_security_impact_only_produces_a_warning(line: str) -> None:
    assert len(config_of(line).warnings) == 1


def test_misspelled_tls_key_gets_a_suggestion() -> None:
    (warning,) = config_of("ssl.quorum.keyStore.pasword=x").warnings
    assert warning.endswith("did you mean ssl.quorum.keyStore.password?")


@pytest.mark.parametrize("line", RUN_TOGETHER_SECRET_LINES)
def test_secret_merged_into_another_line_is_rejected_without_being_shown(
    line: str,
) -> None:
    with pytest.raises(ConfigError, match=r"cfg:2: .* on a line of its own") as error:
        config_of(line)
    assert SECRET not in str(error.value)


def test_password_or_subject_containing_an_equals_sign_is_accepted() -> None:
    subject = "X509AuthenticationProvider.superUser=CN=ssl.example.org,O=lab"
    assert config_of(subject, "ssl.keyStore.password=password=1").warnings == ()


def test_an_unknown_tls_setting_stops_the_start_only_with_tls() -> None:
    line = "ssl.revocationEnabled=true"
    assert client_tls(config_of(line)) is None
    assert client_tls(
        config_of(*TLS_LINES, "ssl.sslProvider=JDK", "ssl.quorum.other=1")
    )
    with pytest.raises(ConfigError, match=r"cfg:2: ssl\.revocationEnabled is not supp"):
        client_tls(config_of(line, *TLS_LINES))


def test_admin_client_certificates_need_https() -> None:
    with pytest.raises(ConfigError, match=r"needs admin\.forceHttps=true"):
        admin_tls(config_of("admin.needClientAuth=true"))


def test_fips_mode_refuses_digest_md5(tmp_path: Path) -> None:
    jaas = tmp_path / "jaas.conf"
    jaas.write_text("Server { a.DigestLoginModule required user_ada=x; };")
    line = f"java.security.auth.login.config={jaas.as_posix()}"
    assert auth_settings(config_of(line)).users == {"ada": "x"}
    with pytest.raises(ConfigError, match="cfg:3: fips-mode=true forbids DIGEST-MD5"):
        auth_settings(config_of(line, "fips-mode=true"))


def test_https_metrics_disable_the_http_port_unless_it_is_configured() -> None:
    assert config_of(PROMETHEUS_LINES).metrics_port == 7000
    config = config_of(*HTTPS_LINES)
    assert (config.metrics_port, config.metrics_https_port) == (0, 7443)
    assert config.warnings == ()
    assert config_of(*HTTPS_LINES, "metricsProvider.httpPort=7001").metrics_port == 7001
    with pytest.raises(ConfigError, match=r"keyStore\.location is missing"):
        metrics_tls(config_of(*HTTPS_LINES[:2]))


@pytest.mark.parametrize(
    ("extra_lines", "client_auth"),
    [((), NEED), (("need",), WANT), (("need", "want"), NONE)],
)
def test_https_metrics_require_a_client_certificate_by_default(
    extra_lines, client_auth: str
) -> None:
    lines = [f"metricsProvider.ssl.{name}.client.auth=false" for name in extra_lines]
    settings = metrics_tls(config_of(*HTTPS_LINES, *lines))
    assert settings is not None
    assert settings.client_auth == client_auth


@pytest.mark.parametrize("line", SECRET_LINES)
def test_no_warning_or_admin_command_shows_a_secret(line: str) -> None:
    config = config_of(line, "snapCount=77")
    assert SECRET not in "".join(config.warnings)
    node: Any = SimpleNamespace(config=config, service=Standalone().service)
    commands = Commands(View(node))
    for name in ("system_properties", "initial_configuration"):
        answer = json.dumps(commands.run(name, {}))
        assert "77" in answer
        assert SECRET not in answer


def test_password_mistakenly_given_as_a_file_path_is_not_shown() -> None:
    with pytest.raises(ConfigError, match="passwordPath: No such file") as error:
        client_tls(config_of(*TLS_LINES, f"ssl.keyStore.passwordPath={SECRET}"))
    assert SECRET not in str(error.value)


@pytest.mark.parametrize(
    "options", [f"user_a=my {SECRET}=;", f"user_a=x; y {SECRET};", "user_a=x%;"]
)
def test_a_jaas_error_quotes_nothing_from_the_file(options: str) -> None:
    with pytest.raises(JaasError) as error:
        read_jaas(f"Server {{ a.B required {options} }};")
    assert SECRET not in str(error.value)
    assert "%" not in str(error.value)


def test_an_ignored_jvm_flag_is_named_without_its_value() -> None:
    flag = "-Djavax.net.ssl.keyStorePassword"
    assert read({"JVMFLAGS": f"{flag}={SECRET}"}).warnings == (
        f"JVMFLAGS: {flag} has no effect here: there is no JVM",
    )


def test_no_event_shows_a_clients_password_or_its_hash() -> None:
    server = Standalone(SETTINGS._replace(audit_user="root"))
    conn = server.connect()
    server.ask(conn, Op.CREATE, pack(CreateRequest("/a", b"", OPEN_ACL, 0)))
    acl = (ACL(31, Id("digest", f"ada:{SECRET}")),)
    server.ask(conn, Op.SET_ACL, pack(SetACLRequest("/a", acl, -1)))
    swapped_auth_packet = (
        INT.pack(0) + ustring_bytes(f"bob:{SECRET}") + buffer_bytes(b"digest")
    )
    server.ask(conn, Op.AUTH, swapped_auth_packet)
    events = repr(server.service.notes)
    assert "digest:ada:x:cdrwa" in events
    assert "unknown-scheme" in events
    assert SECRET not in events


@pytest.mark.parametrize("scheme", ["digest", "auth"])
def test_a_tapped_message_shows_no_password_or_hash(scheme: str) -> None:
    def message(password: str) -> bytes:
        acl = (ACL(31, Id(scheme, f"ada:{password}")),)
        return pack(SetACLRequest("/a", acl, 5))

    events: list[Any] = []
    MessageTap(events.append).sent(2, [("REQUEST", message(SECRET))])
    assert message("x" * len(SECRET)).hex() in events[0].event
