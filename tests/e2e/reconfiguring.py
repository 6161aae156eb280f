"""A reconfig scenario, shared by the Python and the mixed-ensemble tests."""

import base64
import hashlib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, ConnectionLoss

from tools.harness.ensemble import LOOPBACK, Ensemble, Launcher, Server
from tools.harness.kazoos import BackgroundWriter, connected, written_numbers

_SUPERUSER_DIGEST = base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
SETTINGS = {
    "reconfigEnabled": "true",
    "DigestAuthenticationProvider.superDigest": f"super:{_SUPERUSER_DIGEST}",
}


def server_line(server: Server, role: str = "participant") -> str:
    """Return a member's `server.N` line, including its client port."""
    _, quorum, election_port, _ = server.ports
    peers = f"{LOOPBACK}:{quorum}:{election_port}:{role}"
    return f"server.{server.sid}={peers};{server.address}"


@contextmanager
def three_of_five_ensemble(
    folder: Path, launchers: Sequence[Launcher]
) -> Iterator[Ensemble]:
    """Yield five servers; the first three start as an ensemble of their own."""
    with Ensemble(folder, launchers, settings=SETTINGS) as servers:
        for server in servers.servers[:3]:
            lines = server.config.read_text().splitlines()
            kept_lines = [
                text for text in lines if text[:9] not in ("server.4=", "server.5=")
            ]
            server.config.write_text("\n".join(kept_lines) + "\n")
        yield servers


@contextmanager
def superuser_client(hosts: str) -> Iterator[KazooClient]:
    """Yield a client that is authorized to reconfigure."""
    with connected(hosts) as client:
        client.add_auth("digest", "super:secret")
        yield client


def grow_and_shrink(servers: Ensemble) -> None:
    """Grow from three members to five and back under load, removing the leader.

    Then kill the next leader, and assert that no acknowledged write is lost.
    """
    servers.start(1, 2, 3)
    with BackgroundWriter(servers.hosts) as writer:
        writer.wait_for_more(servers, 10)
        servers.start(4, 5)
        first, second, third = _change_members(servers, writer)
        for removed in (first, third, second):
            removed.kill()
        rest = [server for server in servers.servers if server.running]
        description = f"one of {[server.sid for server in rest]} leads"
        servers.wait_for(lambda: any(s.mode() == "leader" for s in rest), description)
        writer.wait_for_more(servers, 10)
    with connected(",".join(server.address for server in rest)) as client:
        assert set(writer.acknowledged) <= written_numbers(client)
    second.start()  # its zoo.cfg names the members of today
    servers.wait_for(second.mode, "the second leader is back")
    files = {path.name for path in second.folder.glob("zoo.cfg.dynamic.*")}
    assert len(files) == 4
    assert "server." not in second.config.read_text().replace(str(second.folder), "")


def _change_members(
    servers: Ensemble, writer: BackgroundWriter
) -> tuple[Server, Server, Server]:
    """Add servers 4 and 5, then remove the leader and one more server.

    Return the removed leader, the new leader and the other removed server.
    """
    with superuser_client(servers[1].address) as client:
        joining_lines = [server_line(servers[4]), server_line(servers[5])]
        data, stat = client.reconfig(",".join(joining_lines), None, None)
        assert stat.version == -1
        assert data.decode().splitlines()[-3:] == [
            *joining_lines,
            f"version={stat.mzxid:x}",
        ]
        assert client.get("/zookeeper/config")[0] == data
    writer.wait_for_more(servers, 10)
    first = servers.leader()
    others = [server for server in servers.servers if server is not first]
    with superuser_client(others[0].address) as client:
        with suppress(ConnectionLoss):  # Java's servers drop their clients over it
            client.reconfig(None, str(first.sid), None)

        def next_leader() -> Server | None:
            return next(
                (server for server in others if server.mode() == "leader"), None
            )

        second = servers.wait_for(next_leader, "another server leads")
        assert second is not None
        writer.wait_for_more(servers, 10)
        third = next(server for server in reversed(others) if server is not second)
        config, _ = client.retry(client.get, "/zookeeper/config")
        version = int(config.rpartition(b"version=")[2], 16)
        with suppress(BadVersionError):  # the first try succeeded, but lost its reply
            client.retry(client.reconfig, None, str(third.sid), None, version)
        writer.wait_for_more(servers, 10)
    return first, second, third
