"""Every zoo.cfg key either takes effect or produces a warning."""

from collections.abc import Callable
from pathlib import Path

import pytest

from labctl.base.i18n.settings import meaning_of
from labctl.base.i18n.text import CATALOG
from node.config.config import ConfigError, load_config, read_config
from node.config.config_keys import (
    IGNORED,
    JVM_ONLY,
    KEYS,
    OBEYED,
    ConfigKey,
    find_key,
    nearest_key,
)
from node.identity import acl_rules
from node.tls.settings import secure_endpoint

WriteConfig = Callable[..., str]
AUTH_TO_LOCAL_KEY = (
    "security.auth_to_local"  # stops the start: see test_security_settings.py
)
SERVERS = "".join(f"server.{n}=127.0.0.1:288{n}:388{n}\n" for n in (1, 2, 3))


@pytest.fixture
def written(tmp_path: Path):
    """Return a function that writes zoo.cfg and myid, and returns the path."""
    (tmp_path / "myid").write_text("2\n")

    def write(*lines: str, servers: str = SERVERS) -> str:
        path = tmp_path / "zoo.cfg"
        base = f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={tmp_path}\n"
        text = "".join(f"{line}\n" for line in lines)
        path.write_text(f"{base}clientPort=2181\n{text}{servers}")
        return str(path)

    return write


@pytest.mark.parametrize(
    "key",
    [
        k
        for k in KEYS.values()
        if k.fate in (IGNORED, JVM_ONLY) and k.name != AUTH_TO_LOCAL_KEY
    ],
)
def test_key_without_effect_produces_a_warning(written: WriteConfig, key: ConfigKey):
    name = key.name.replace(".*", ".some")
    other_value = {"true": "false", "false": "true"}.get(key.default, "13")
    path = written(f"{name}={other_value}")
    text = f"{path}:6: {name} has no effect here"
    default = key.default == "13"
    assert load_config(path).warnings == (() if default else (text,))
    if key.default:
        assert load_config(written(f"{name}={key.default}")).warnings == ()


def test_unknown_key_warning_suggests_the_nearest_known_key(written: WriteConfig):
    path = written("snapcount=5", "zzz=1")
    assert load_config(path).warnings == (
        f"{path}:6: unknown key snapcount; did you mean snapCount?",
        f"{path}:7: unknown key zzz",
    )


def test_secure_client_port_in_a_server_line_is_used(written: WriteConfig):
    line = "server.2=127.0.0.1:2882:3882;2181;127.0.0.1:2184\n"
    servers = SERVERS.replace("server.2=127.0.0.1:2882:3882\n", line)
    config = load_config(written(servers=servers))
    assert secure_endpoint(config) == ("127.0.0.1", 2184)
    text = "127.0.0.1:2882:3882:participant;0.0.0.0:2181;127.0.0.1:2184"
    assert config.servers[2].describe() == text


@pytest.mark.parametrize(
    ("line", "expected_text"),
    [
        ("2183", "0.0.0.0:2181 in clientPort, but 0.0.0.0:2183 in server.2"),
        ("127.0.0.1:2183", "0.0.0.0:2181 in clientPort, but 127.0.0.1:2183 in server"),
        (";2184", "secureClientPort is 2190, but server.2 says 2184"),
    ],
)
def test_conflicting_client_ports_are_rejected(
    written: WriteConfig, line: str, expected_text: str
):
    servers = SERVERS.replace("3882", f"3882;{line}")
    with pytest.raises(ConfigError, match=expected_text):
        secure_endpoint(load_config(written("secureClientPort=2190", servers=servers)))


def test_client_address_is_read_from_the_own_server_line(written: WriteConfig):
    servers = SERVERS.replace("3882", "3882;127.0.0.1:2181")
    config = load_config(written(servers=servers))
    assert (config.client_host, config.client_port) == ("127.0.0.1", 2181)


@pytest.mark.parametrize(
    ("host", "line", "is_warned"),
    [
        ("localhost", "127.0.0.1", True),
        ("::", "127.0.0.1", True),
        ("zk1.example.org", "10.0.0.1", True),
        ("127.0.0.1", "127.0.0.1", False),
    ],
)
def test_equivalent_client_addresses_are_accepted(
    written: WriteConfig, host: str, line: str, is_warned: bool
):
    servers = SERVERS.replace("3882", f"3882;{line}:2181")
    config = load_config(written(f"clientPortAddress={host}", servers=servers))
    assert config.client_host == line
    warnings = [w for w in config.warnings if "clientPortAddress is ignored" in w]
    assert len(warnings) == is_warned


def test_conflicting_client_addresses_are_rejected(written: WriteConfig):
    servers = SERVERS.replace("3882", "3882;10.0.0.1:2181")
    with pytest.raises(ConfigError, match=r"10\.0\.0\.2:2181 in clientPort"):
        load_config(written("clientPortAddress=10.0.0.2", servers=servers))


def test_config_line_overridden_by_a_later_line_produces_a_warning(
    written: WriteConfig,
):
    path = written("server.3=127.0.0.1:2884:3884", "tickTime=2000")
    text = "server.3 is ignored here: line 10 sets it"
    assert load_config(path).warnings == (f"{path}:6: {text}",)


def test_key_with_the_zookeeper_prefix_is_ignored_with_a_warning(written: WriteConfig):
    names = ("server.4", "peerType", "skipACL", "snapCount", "superUser.2")
    path = written(*(f"zookeeper.{name}=yes" for name in names), "zookeeper.nio.x=1")
    config = load_config(path)
    messages = [
        f"{path}:{line}: zookeeper.{name} has no effect here; did you mean {name}?"
        for line, name in enumerate(names, 6)
    ]
    messages.append(f"{path}:11: zookeeper.nio.x has no effect here")
    assert list(config.warnings) == messages
    assert not acl_rules(config).skip
    assert set(config.servers) == {1, 2, 3}


@pytest.mark.parametrize(
    "name", ["enforce.auth.enabled", "sslQuorum", "quorum.auth.enableSasl"]
)
def test_security_key_with_the_zookeeper_prefix_is_rejected(
    written: WriteConfig, name: str
):
    with pytest.raises(ConfigError, match=f"cfg:6: .*did you mean {name}\\?"):
        load_config(written(f"zookeeper.{name}=true"))
    assert load_config(written(f"zookeeper.{name}=false")).warnings


def test_members_are_read_from_a_dynamic_file(written: WriteConfig, tmp_path: Path):
    dynamic = tmp_path / "zoo.cfg.dynamic"
    dynamic.write_text(SERVERS.replace("3883", "3883:observer;2183"))
    config = load_config(written(f"dynamicConfigFile={dynamic}", servers=""))
    assert (config.my_id, config.voters, config.observers) == (
        2,
        frozenset({1, 2}),
        frozenset({3}),
    )
    assert config.where("server.3") == f"{dynamic}:3"


@pytest.mark.parametrize(
    ("dynamic", "static", "error_text"),
    [
        (None, "", "zoo.cfg:6: .*dynamic cannot be read"),
        (SERVERS, SERVERS, "zoo.cfg:7: parameter: server.1 must be in a separate"),
        (f"{SERVERS}version=1\n", "", "dynamic:4: dynamic file shouldn't have"),
        (f"{SERVERS}tickTime=1\n", "", "dynamic:4: Unrecognised parameter: tickTime"),
        (f"{SERVERS}group.1=1:2\n", "", "dynamic:4: Server 3 is not in a group"),
    ],
)
def test_invalid_dynamic_file_is_reported(
    written: WriteConfig,
    tmp_path: Path,
    dynamic: str | None,
    static: str,
    error_text: str,
):
    path = tmp_path / "dynamic"
    if dynamic is not None:
        path.write_text(dynamic)
    with pytest.raises(ConfigError, match=error_text):
        load_config(written(f"dynamicConfigFile={path}", servers=static))


def test_every_key_has_a_meaning_in_both_languages():
    messages = {name for name in CATALOG if name.startswith("set.")} - {"set.myid"}
    assert messages == {meaning_of(name).key for name in KEYS}
    assert {
        f"key.{support_level}" for support_level in (OBEYED, IGNORED, JVM_ONLY)
    } <= CATALOG.keys()


def test_config_key_lookup_handles_the_prefix_and_wildcard_keys():
    for name in ("snapCount", "zookeeper.snapCount"):
        assert find_key(name) == KEYS["snapCount"]
    assert find_key("server.7") == KEYS["server.*"]
    assert find_key("quorum.auth.enableSasl") == KEYS["quorum.auth.enableSasl"]
    assert find_key("nothing.like.it") is None
    assert nearest_key("synclimit") == "syncLimit"


@pytest.mark.parametrize(
    ("lines", "plain", "secure"),
    [
        ("server.1=localhost:2888:3888;2181", ("", 2181), ("", 0)),
        ("server.1=localhost:2888:3888;10.0.0.1:2181", ("10.0.0.1", 2181), ("", 0)),
        ("server.1=localhost:2888:3888;2181\nclientPort=2182", ("", 2182), ("", 0)),
        ("server.7=localhost:2888:3888;;10.0.0.1:2281", ("", 0), ("10.0.0.1", 2281)),
    ],
)
def test_a_standalone_server_takes_its_ports_from_its_only_line(lines, plain, secure):
    config = read_config("zoo.cfg", f"dataDir=data\n{lines}")
    assert config.role == "standalone"
    assert (config.client_host, config.client_port) == plain
    assert secure_endpoint(config) == secure


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("clientPort=0", True),
        ("clientPort=0\nclientPortAddress=127.0.0.1", True),
        ("", False),
        ("clientPort=0\nsecureClientPort=2281", False),
        ("clientPort=0\nserver.1=localhost:2888:3888;2181", False),
    ],
)
def test_client_port_zero_asks_for_a_free_port(lines: str, expected: bool):
    assert read_config("zoo.cfg", f"dataDir=data\n{lines}").wants_free_port == expected
