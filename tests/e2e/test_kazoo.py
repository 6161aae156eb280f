"""Runs kazoo, ZooKeeper's usual Python client, against three of our servers."""

import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from queue import Queue
from threading import Thread
from typing import Any

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import (
    BadVersionError,
    NoChildrenForEphemeralsError,
    NodeExistsError,
    NoNodeError,
    NotEmptyError,
    RolledBackError,
)
from kazoo.protocol.states import EventType

from node.wire.client import password_of
from tests.vectors.client import CREATE, Client, create
from tools.harness.ensemble import LONG_TIMEOUT_MS, LOOPBACK, Ensemble, Server, ours
from tools.harness.kazoos import BackgroundWriter, connected, written_numbers
from tools.harness.standalone import connect_request

pytestmark = pytest.mark.e2e


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Ensemble]:
    """Three of our servers, shared by all tests in this file."""
    with Ensemble(tmp_path_factory.mktemp("kazoo"), [ours] * 3) as servers:
        yield servers


@pytest.fixture
def ensemble(shared: Ensemble) -> Ensemble:
    """The shared ensemble, with any killed server restarted."""
    for server in shared.servers:
        if not server.running:
            server.start()
    shared.wait_serving()
    return shared


@pytest.fixture
def client(ensemble: Ensemble, request: pytest.FixtureRequest) -> Iterator[KazooClient]:
    """A client whose chroot is a znode unique to the test."""
    name = request.node.name
    with connected(ensemble.hosts) as client:
        client.ensure_path(f"/{name}")
        client.chroot = f"/{name}"
        yield client


# --- when servers die ---------------------------------------------------------


def test_a_session_and_its_ephemeral_survive_the_leaders_death(ensemble: Ensemble):
    with connected(ensemble.hosts) as client:
        session = client.client_id[0]
        client.create("/mine", b"here", ephemeral=True)
        ensemble.leader().kill()
        ensemble.leader()
        data, stat = client.retry(client.get, "/mine")
        assert data == b"here"
        assert stat.ephemeralOwner == session == client.client_id[0]


def test_no_acknowledged_write_is_lost_when_one_or_all_servers_die(ensemble: Ensemble):
    with BackgroundWriter(ensemble.hosts) as writer:
        writer.wait_for_more(ensemble, 50)
        old = ensemble.leader()
        old.kill()
        ensemble.leader()
        writer.wait_for_more(ensemble, 50)
        old.start()
        ensemble.wait_serving(old.sid)
        writer.wait_for_more(ensemble, 50)
        for server in ensemble.servers:
            server.kill()
        ensemble.start()
        writer.wait_for_more(ensemble, 20)
    for server in ensemble.servers:
        with connected(server.address) as client:
            assert written_numbers(client) >= set(writer.acknowledged), server.sid


def test_client_of_a_killed_follower_only_has_to_reconnect(ensemble: Ensemble):
    leader = ensemble.leader()
    follower, other = ensemble.followers()
    with connected(f"{follower.address},{other.address}") as client:
        session = client.client_id
        client.create("/f", b"", ephemeral=True)
        connected_server = follower if "0x" in follower.ask("cons") else other
        connected_server.kill()
        assert client.retry(client.exists, "/f") is not None
        assert client.client_id == session
        assert ensemble.leader() is leader, "no election for a dead follower"


def test_server_without_a_quorum_stops_serving(ensemble: Ensemble):
    for follower in ensemble.followers():
        follower.kill()
    survivor = next(server for server in ensemble.servers if server.running)
    ensemble.wait_for(lambda: not survivor.mode(), "the last one serves nobody")
    assert "not currently serving" in survivor.ask("srvr")


def shorten_session(server: Server, session: int) -> None:
    """Resume a session with a short timeout, and disconnect without closing it."""
    request = connect_request(
        timeout_ms=400, session=session, password=password_of(session)
    )
    with socket.create_connection((LOOPBACK, server.ports.client), 60) as link:
        link.sendall(request)
        assert link.recv(100)


def test_a_client_that_falls_silent_loses_its_ephemerals(ensemble: Ensemble):
    leader = ensemble.leader()
    silent_client = Client(leader)
    silent_client.ask("create", CREATE, create("/silent", b"", 1))
    silent_client.link.close()
    with connected(ensemble.followers()[0].address) as client:
        deletions: Queue[Any] = Queue()
        assert client.exists("/silent", watch=deletions.put) is not None
        shorten_session(leader, silent_client.session)  # only now that the watch is set
        assert deletions.get(timeout=60).type == EventType.DELETED
        assert client.exists("/silent") is None


# --- what clients see ----------------------------------------------------------


def test_nodes_are_created_read_changed_and_deleted(client: KazooClient):
    assert client.create("/a", b"one") == "/a"
    data, stat = client.get("/a")
    assert (data, stat.version, stat.dataLength) == (b"one", 0, 3)
    assert client.set("/a", b"two", version=0).version == 1
    with pytest.raises(BadVersionError):
        client.set("/a", b"x", version=0)
    with pytest.raises(NodeExistsError):
        client.create("/a")
    client.create("/a/b")
    assert client.get_children("/a") == ["b"]
    with pytest.raises(NotEmptyError):
        client.delete("/a")
    client.delete("/a", recursive=True)
    with pytest.raises(NoNodeError):
        client.get("/a")


def test_ephemeral_cannot_have_children(client: KazooClient):
    client.create("/e", ephemeral=True)
    with pytest.raises(NoChildrenForEphemeralsError):
        client.create("/e/child")


def test_ephemerals_are_deleted_when_the_session_closes(
    ensemble: Ensemble, client: KazooClient
):
    with connected(ensemble[3].address) as other:
        other.create("/goes-with-its-session", ephemeral=True)
        client.chroot = ""
        client.sync("/")
        assert client.exists("/goes-with-its-session")
    client.sync("/")
    assert client.exists("/goes-with-its-session") is None


def test_sequential_names_count_up(client: KazooClient):
    names = [client.create("/s-", sequence=True) for _ in range(3)]
    assert names == [f"/s-{number:010d}" for number in range(3)]


def test_watches_fire_once_and_in_order(ensemble: Ensemble, client: KazooClient):
    seen: Queue[Any] = Queue()
    client.exists("/w", watch=seen.put)
    client.get_children("/", watch=seen.put)
    with connected(ensemble[1].address) as other:
        other.chroot = client.chroot
        other.create("/w", b"1")
        first, second = seen.get(timeout=60), seen.get(timeout=60)
        assert (first.type, first.path) == (EventType.CREATED, "/w")
        assert (second.type, second.path) == (EventType.CHILD, "/")
        client.get("/w", watch=seen.put)
        other.set("/w", b"2")
        other.set("/w", b"3")
        assert seen.get(timeout=60).type == EventType.CHANGED
        client.sync("/")
        assert client.get("/w", watch=seen.put)[0] == b"3"
        other.delete("/w")
        assert seen.get(timeout=60).type == EventType.DELETED
    assert seen.empty(), "the second set had no watch to fire"


def test_multi_transaction_is_atomic(client: KazooClient):
    client.create("/t", b"")
    good_multi = client.transaction()
    good_multi.check("/t", version=0)
    good_multi.create("/t/a", b"1")
    good_multi.set_data("/t", b"done")
    good_multi.delete("/t/a")
    assert good_multi.commit()[1] == "/t/a"
    assert client.get("/t")[0] == b"done"
    bad_multi = client.transaction()
    bad_multi.create("/t/b")
    bad_multi.check("/t", version=77)
    bad_multi.delete("/t")
    first, failed, _ = bad_multi.commit()
    assert isinstance(first, RolledBackError)
    assert isinstance(failed, BadVersionError)
    assert client.get_children("/t") == []


def test_a_lock_has_one_holder_at_a_time(ensemble: Ensemble):
    holder_count, max_holder_count = [0], [0]

    def increment_under_lock(host: str) -> None:
        with connected(host) as worker:
            for _ in range(5):
                with worker.Lock("/lock", host):
                    holder_count[0] += 1
                    max_holder_count[0] = max(max_holder_count[0], holder_count[0])
                    worker.exists("/lock")
                    holder_count[0] -= 1

    with ThreadPoolExecutor(3) as pool:
        list(
            pool.map(
                increment_under_lock, [server.address for server in ensemble.servers]
            )
        )
    assert max_holder_count == [1]


def test_election_recipe_elects_each_candidate_in_turn(ensemble: Ensemble):
    winners: Queue[str] = Queue()

    def run(name: str) -> None:
        with connected(ensemble.hosts) as candidate:
            candidate.Election("/election", name).run(winners.put, name)

    threads = [Thread(target=run, args=(name,)) for name in ("ada", "barbara")]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(60)
    assert sorted([winners.get(timeout=60), winners.get(timeout=60)]) == [
        "ada",
        "barbara",
    ]


def test_all_servers_return_the_same_data_after_a_sync(
    ensemble: Ensemble, client: KazooClient
):
    for number in range(20):
        client.create(f"/n{number}", b"x" * number)
    path = client.chroot
    for server in ensemble.servers:
        with connected(server.address) as reader:
            reader.sync(path)
            assert len(reader.get_children(path)) == 20, server.sid
            assert reader.get(f"{path}/n7")[0] == b"x" * 7


def test_oversized_request_closes_only_its_connection(
    ensemble: Ensemble, client: KazooClient
):
    client.create("/big", b"x" * 1_000_000)
    assert len(client.get("/big")[0]) == 1_000_000
    oversized_client = Client(ensemble[1])
    oversized_client.link.sendall(b"\x7f\xff\xff\xff")
    assert oversized_client.link.recv(1) == b""
    assert client.exists("/big")


def test_session_timeout_is_clamped_to_the_server_limits(ensemble: Ensemble):
    for requested_ms, granted_ms in (
        (1500, 1500),
        (10, 400),
        (LONG_TIMEOUT_MS + 1, LONG_TIMEOUT_MS),
    ):
        session = Client(ensemble[2], timeout_ms=requested_ms)
        session.link.close()  # no closeSession: a short session may have expired
        assert session.timeout_ms == granted_ms  # 2 ticks, maxSessionTimeout
