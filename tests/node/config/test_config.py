"""Parsing zoo.cfg, and its one-line error messages."""

from pathlib import Path

import pytest

from node.config.config import ConfigError, load_config

SERVERS = "".join(f"server.{n}=127.0.0.1:288{n}:388{n}\n" for n in (1, 2, 3))
BASE_CONFIG = "tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=2181\n"


def write(folder: Path, text: str, myid: str | None = "1\n") -> str:
    """Write a zoo.cfg whose dataDir is the folder; return its path."""
    if myid is not None:
        (folder / "myid").write_text(myid)
    path = folder / "zoo.cfg"
    path.write_text(text.replace("DATA", str(folder)))
    return str(path)


def test_sample_config_with_java_escapes_is_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    sample_path = Path("conf/zoo_sample2.cfg").resolve()
    monkeypatch.chdir(tmp_path)
    data = Path("D:\\zookeeper\\data2")
    data.mkdir()
    (data / "myid").write_text("2\n")
    config = load_config(str(sample_path))
    assert config.data_dir == "D:\\zookeeper\\data2"
    assert config.voters == {1, 2, 3}
    assert config.servers[3].election_port == 3890
    assert config.client_port == 2182
    assert config.number("admin.serverPort", 8080) == 8082
    assert (config.min_session_ms, config.max_session_ms) == (4000, 40_000)


@pytest.mark.parametrize(
    ("text", "myid", "error_text"),
    [
        ("dataDir=DATA\n" + SERVERS, "1", "initLimit is not set"),
        (BASE_CONFIG + SERVERS, "1", "dataDir is not set"),
        (BASE_CONFIG + "dataDir=DATA\n" + SERVERS, None, ":5: myid file is missing"),
        (BASE_CONFIG + "dataDir=DATA\n" + SERVERS, "7", "My id 7 not in the peer list"),
        (
            BASE_CONFIG + "dataDir=DATA\n" + SERVERS,
            " 1 ",
            "serverid  1  is not a number",
        ),
        (
            BASE_CONFIG + "dataDir=DATA\nserver.-1=h:1:2\n",
            "-1",
            ':6: For input string: "-1"',
        ),
        (
            BASE_CONFIG + "dataDir=DATA\nserver.1_0=h:1:2\n",
            "10",
            ':6: For input string: "1_0"',
        ),
        (
            BASE_CONFIG + "dataDir=DATA\nserver.1=nonsense\n",
            "1",
            ":6: nonsense does not have the form",
        ),
        (
            BASE_CONFIG + "dataDir=DATA\nserver.1=[[h]:1:2\n",
            "1",
            ":6: [[h]:1:2 does not have the form",
        ),
        (
            "dataDir=DATA\ntickTime=soon\n",
            "1",
            ':2: tickTime: For input string: "soon"',
        ),
        (
            "dataDir=DATA\ntickTime=1073741824\n",
            "1",
            ":2: tickTime must be at most 1073741823",
        ),
        ("dataDir=DATA\ntickTime=3000000000\n", "1", 'input string: "3000000000"'),
        (
            "dataDir=DATA\nmaxSessionTimeout=0\n",
            "1",
            ":2: maxSessionTimeout must be at least 1",
        ),
        (
            BASE_CONFIG + "dataDir=DATA\nserver.1=h:1:1\nserver.2=h:2:3\n",
            "1",
            ":6: Client and election port must be different",
        ),
        (
            BASE_CONFIG + "dataDir=DATA\n" + SERVERS.replace("2881", "2181"),
            "1",
            "clientPort 2181 is also the quorum port",
        ),
        (
            BASE_CONFIG + "dataDir=DATA\nquorumListenOnAllIPs=yes\n",
            "1",
            ":6: Invalid option",
        ),
        (
            BASE_CONFIG + "dataDir=DATA\n" + SERVERS.replace("2883", "3882"),
            "1",
            ":8: 127.0.0.1:3882 is in server.2, too",
        ),
        (BASE_CONFIG + "dataDir=\\u12\n", "1", ":5: Malformed"),
        (
            BASE_CONFIG + "dataDir=DATA\nserver.1=h:1:2:boss\n",
            "1",
            "Unrecognised peertype",
        ),
        (
            BASE_CONFIG + "dataDir=DATA\nclientPort=99999\n",
            "1",
            ":6: clientPort 99999 is out",
        ),
    ],
)
def test_invalid_config_gives_a_one_line_error_with_its_path(
    tmp_path: Path, text: str, myid: str | None, error_text: str
) -> None:
    with pytest.raises(ConfigError) as caught:
        load_config(write(tmp_path, text, myid))
    assert error_text in str(caught.value)
    assert str(tmp_path) in str(caught.value)
    assert "\n" not in str(caught.value)


def test_error_names_the_missing_config_file() -> None:
    with pytest.raises(ConfigError, match="nowhere.cfg file is missing"):
        load_config("nowhere.cfg")


def test_the_member_list_is_the_text_that_zookeeper_sends(tmp_path: Path) -> None:
    config = load_config(write(tmp_path, BASE_CONFIG + "dataDir=DATA\n" + SERVERS))
    assert config.membership() == (
        "server.1=127.0.0.1:2881:3881:participant\n"
        "server.2=127.0.0.1:2882:3882:participant\n"
        "server.3=127.0.0.1:2883:3883:participant\n"
        "version=0"
    )


def test_ipv6_observer_line_with_a_client_address_is_parsed(
    tmp_path: Path,
) -> None:
    text = SERVERS + "server.4=[::1]:2884:3884:observer;[::1]:2184\n"
    config = load_config(write(tmp_path, BASE_CONFIG + "dataDir=DATA\n" + text))
    assert config.observers == {4}
    assert config.servers[4].describe().endswith(":2884:3884:observer;::1:2184")


def test_unknown_keys_are_kept_as_system_properties(tmp_path: Path) -> None:
    text = BASE_CONFIG + "dataDir=DATA\nsnapCount=7\nsome.thing: else\n"
    config = load_config(write(tmp_path, text))
    assert config.extra == {"snapCount": "7", "some.thing": "else"}
    assert config.role == "standalone"


def test_two_servers_trigger_a_no_fault_tolerance_warning(tmp_path: Path) -> None:
    two_servers = "".join(SERVERS.splitlines(keepends=True)[:2])
    config = load_config(write(tmp_path, BASE_CONFIG + "dataDir=DATA\n" + two_servers))
    assert config.warnings == (
        "No server failure will be tolerated. You need at least 3 servers.",
    )


@pytest.mark.parametrize("encoding", ["gbk", "utf-8"])
def test_a_comment_may_be_in_any_encoding(tmp_path: Path, encoding: str) -> None:
    path = Path(write(tmp_path, BASE_CONFIG + "dataDir=DATA\n"))
    path.write_bytes("# 数据目录\n".encode(encoding) + path.read_bytes())
    assert load_config(str(path)).client_port == 2181


def test_a_file_in_utf_16_is_refused(tmp_path: Path) -> None:
    path = tmp_path / "zoo.cfg"
    path.write_bytes(BASE_CONFIG.encode("utf-16"))
    with pytest.raises(ConfigError, match="cannot be read"):
        load_config(str(path))


def test_utf_16_myid_is_reported_as_not_a_number(tmp_path: Path) -> None:
    path = write(tmp_path, BASE_CONFIG + "dataDir=DATA\n" + SERVERS)
    (tmp_path / "myid").write_bytes("1\r\n".encode("utf-16"))
    with pytest.raises(ConfigError, match="myid:1: serverid .* is not a number"):
        load_config(path)


@pytest.mark.parametrize(("voters", "is_warned"), [(3, False), (4, True), (5, False)])
def test_an_even_number_of_voters_triggers_a_warning(
    tmp_path: Path, voters: int, is_warned: bool
) -> None:
    lines = [f"server.{n}=127.0.0.1:288{n}:388{n}\n" for n in range(1, voters + 1)]
    config = load_config(
        write(tmp_path, BASE_CONFIG + "dataDir=DATA\n" + "".join(lines))
    )
    warning = "Non-optimal configuration, consider an odd number of servers."
    assert config.warnings == ((warning,) if is_warned else ())


@pytest.mark.parametrize("myid", [1, 3])
def test_myid_selects_the_server(tmp_path: Path, myid: int) -> None:
    config = load_config(
        write(tmp_path, BASE_CONFIG + "dataDir=DATA\n" + SERVERS, str(myid))
    )
    assert config.my_id == myid


def test_the_client_port_may_come_from_the_server_line(tmp_path: Path) -> None:
    servers = SERVERS.replace(":3881", ":3881;127.0.0.1:2191")
    text = "initLimit=10\nsyncLimit=5\ndataDir=DATA\n" + servers
    assert load_config(write(tmp_path, text)).client_port == 2191
