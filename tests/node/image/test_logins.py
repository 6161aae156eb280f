"""Bitnami's user and password variables produce a working auth configuration."""

from pathlib import Path

import pytest

from node.config.config import load_config
from node.identity import auth_settings, peer_logins
from node.image.__main__ import prepare, resolve_file_variables
from node.image.logins import login_config

CLIENT_LOGIN_ENV = {
    "ZOO_ENABLE_AUTH": "yes",
    "ZOO_SERVER_USERS": "ada; bob",
    "ZOO_SERVER_PASSWORDS": 'x"y,z',
}
SERVER_LOGIN_ENV = {
    "ZOO_ENABLE_QUORUM_AUTH": "yes",
    "ZOO_QUORUM_SERVER_USERS": "peer",
    "ZOO_QUORUM_SERVER_PASSWORDS": "p",
    "ZOO_QUORUM_LEARNER_USER": "peer",
    "ZOO_QUORUM_LEARNER_PASSWORD": "p",
}


@pytest.fixture
def folders(tmp_path: Path) -> dict[str, str]:
    """The environment variables of a server whose directories are writable."""
    for name in ("conf", "data", "log"):
        (tmp_path / name).mkdir()
    return {
        "ZOO_SERVER_ID": "1",
        "ZOO_SERVERS": "a:2888:3888,b:2888:3888,c:2888:3888",
        "ZOO_CONF_DIR": str(tmp_path / "conf"),
        "ZOO_DATA_DIR": str(tmp_path / "data"),
        "ZOO_DATA_LOG_DIR": str(tmp_path / "log"),
    }


def test_auth_variables_configure_client_and_quorum_logins(folders: dict[str, str]):
    path = prepare({**folders, **CLIENT_LOGIN_ENV, **SERVER_LOGIN_ENV}, "")
    config = load_config(str(path))
    clients = auth_settings(config)
    assert clients.users == {"ada": 'x"y', "bob": "z"}
    assert clients.enforced_schemes == {"sasl"}
    peers = peer_logins(config)
    assert peers is not None
    assert (peers.users, peers.user, peers.password) == ({"peer": "p"}, "peer", "p")
    assert peers.login_required, "who does not log in is hung up on"
    assert path.with_name("jaas.conf").stat().st_mode & 0o077 == 0


def test_allow_anonymous_login_disables_enforced_auth(folders: dict[str, str]):
    path = prepare({**folders, **CLIENT_LOGIN_ENV, "ALLOW_ANONYMOUS_LOGIN": "yes"}, "")
    clients = auth_settings(load_config(str(path)))
    assert (clients.enforced_schemes, set(clients.users or ())) == (
        frozenset(),
        {"ada", "bob"},
    )


def test_client_credentials_are_written_to_the_jaas_file() -> None:
    own_env = {"ZOO_CLIENT_USER": "ada", "ZOO_CLIENT_PASSWORD": "x"}
    assert 'username="ada"' in login_config({**CLIENT_LOGIN_ENV, **own_env}).jaas
    assert "Client {" not in login_config(CLIENT_LOGIN_ENV).jaas


def test_passwords_can_be_read_from_files(tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("x,y\n")
    name = "ZOO_SERVER_PASSWORDS"
    variables = {"ZOO_SERVER_ID": "1", f"{name}_FILE": f"{tmp_path}/secret"}
    assert resolve_file_variables(variables)[name] == "x,y"
