"""The AdminServer's snapshot, restore and shed_connections commands."""

import json
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from urllib.error import HTTPError

import pytest
from kazoo.security import make_digest_acl

from tools.harness.ensemble import LOOPBACK, Ensemble, Server, ours
from tools.harness.kazoos import connected

pytestmark = pytest.mark.e2e


UNPRIVILEGED_AUTH = "digest anybody:x"
INVALID_REQUESTS = {
    b"": "Request body is required",
    b"{}": "Missing required field: percentage",
    b'{"percentage": 101}': "Percentage must be between 0 and 100",
}


class AdminResponse(NamedTuple):
    """The HTTP response to an admin command."""

    status: int
    headers: dict[str, str]
    body: bytes


def fetch(
    server: Server,
    user: str = "",
    name: str = "snapshot",
    body: bytes | None = None,
    page: str = "",
) -> AdminResponse:
    """Request a snapshot with these credentials, or post another command."""
    url = f"http://{LOOPBACK}:{server.ports.admin}/commands/{name}"
    request = urllib.request.Request(url, body)
    if user:
        request.add_header("Authorization", user)
    if page:
        request.add_header("Origin", page)
    try:
        with urllib.request.urlopen(request) as answer:
            return AdminResponse(answer.status, dict(answer.headers), answer.read())
    except HTTPError as refused:
        with refused:
            return AdminResponse(refused.code, dict(refused.headers), refused.read())


@pytest.fixture
def standalone(tmp_path: Path) -> Iterator[Server]:
    """A running standalone server with an AdminServer."""
    settings = {"admin.enableServer": "true", "standaloneEnabled": "false"}
    with Ensemble(tmp_path / "old", [ours], settings=settings) as ensemble:
        ensemble.start()
        yield ensemble[1]


@pytest.mark.slow
def test_downloaded_snapshot_seeds_a_new_ensemble(
    standalone: Server, tmp_path: Path
) -> None:
    with connected(standalone.address) as client:
        client.create("/kept", b"data")
        reply = fetch(standalone, "digest anybody:x")
    assert (reply.status, reply.headers["snapshot_size"]) == (200, str(len(reply.body)))
    zxid = int(reply.headers["last_zxid"], 16)
    with Ensemble(tmp_path / "new", [ours] * 3) as ensemble:
        for server in ensemble.servers:
            (server.data / f"snapshot.{zxid:x}").write_bytes(reply.body)
        ensemble.start()
        with connected(ensemble.hosts) as client:
            assert client.get("/kept")[0] == b"data"
            assert client.create("/new") == "/new"


def test_snapshot_command_enforces_auth_and_rate_limits(standalone: Server) -> None:
    assert fetch(standalone).status == 401
    assert fetch(standalone, "basic x").status == 401
    with connected(standalone.address) as client:
        client.set_acls("/", [make_digest_acl("bob", "secret", all=True)])
    assert fetch(standalone, "digest bob:wrong").status == 403
    assert fetch(standalone, "digest bob:secret").status == 200
    second_reply = fetch(standalone, "digest bob:secret")
    assert (second_reply.status, b"wait" in second_reply.body) == (429, True)


def test_restore_replaces_the_tree_on_every_server(tmp_path: Path) -> None:
    settings = {"admin.enableServer": "true", "admin.rateLimiterIntervalInMS": 0}
    with Ensemble(tmp_path, [ours] * 3, settings=settings) as ensemble:
        leader = ensemble.start()
        with connected(leader.address) as client:
            client.create("/kept", b"then")
            file = fetch(leader, UNPRIVILEGED_AUTH).body
            client.set("/kept", b"later")
            client.create("/lost")
        follower = ensemble.followers()[0]
        response = fetch(follower, UNPRIVILEGED_AUTH, "restore", file)
        assert (response.status, b"leads" in response.body) == (409, True)
        assert fetch(leader, "", "restore", file).status == 401
        assert fetch(leader, UNPRIVILEGED_AUTH, "restore", file[:-1]).status == 500
        restore_response = fetch(leader, UNPRIVILEGED_AUTH, "restore", file)
        assert restore_response.status == 200, restore_response.body
        ensemble.wait_serving()
        for server in ensemble.servers:
            with connected(server.address) as client:
                client.sync("/")
                assert client.get("/kept")[0] == b"then"
                assert client.exists("/lost") is None
                client.create(f"/after-{server.sid}")


def test_shed_clients_reconnect_elsewhere_and_keep_their_sessions(
    tmp_path: Path,
) -> None:
    settings = {"admin.enableServer": "true"}
    with Ensemble(tmp_path, [ours] * 3, settings=settings) as ensemble:
        ensemble.start()
        first, second = ensemble[1], ensemble[2]
        with connected(first.address) as client, connected(first.address):
            session = client.client_id
            client.create("/mine", ephemeral=True)
            client.set_hosts(second.address)
            shed_response = fetch(
                first, UNPRIVILEGED_AUTH, "shed_connections", b'{"percentage": 100}'
            )
            document = json.loads(shed_response.body)
            assert (document["connections_shed"], document["error"]) == (2, None)
            assert client.retry(client.exists, "/mine").ephemeralOwner == session[0]
            assert client.client_id == session
        page = f"http://localhost:{first.ports.admin}"
        assert (
            fetch(first, UNPRIVILEGED_AUTH, "shed", b'{"percentage": 0}', page).status
            == 403
        )
        for body, reason in INVALID_REQUESTS.items():
            response = fetch(first, UNPRIVILEGED_AUTH, "shed", body)
            assert (response.status, json.loads(response.body)["error"]) == (
                400,
                reason,
            )
