"""Mixed Java and Python ensembles: replication, sync and failover."""

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from kazoo.client import KazooClient

from tests.interop.silent_session import silent_session
from tests.vectors.client import CREATE, PING, Client, create
from tools.harness.ensemble import Ensemble, Launcher, Server, ours
from tools.harness.java import java
from tools.harness.kazoos import BackgroundWriter, connected, written_numbers

pytestmark = pytest.mark.interop

# The implementations of servers 1, 2 and 3; started as below, server 3 leads first.
LAYOUTS: dict[str, list[Launcher]] = {
    "ours leads two of Java": [java, java, ours],
    "Java leads Java and ours": [ours, java, java],
    "Java leads two of ours": [ours, ours, java],
    "ours leads ours and Java": [java, ours, ours],
}
# The layouts in which server 1 syncs from a server 3 of the other implementation.
JAVA_LEADS, OURS_LEADS = "Java leads Java and ours", "ours leads ours and Java"
TXNS_BEYOND_COMMIT_LOG = 600  # commitLogCount is 500


# Tests of one layout share an ensemble.
every_layout = pytest.mark.parametrize("shared", LAYOUTS, indirect=True)


@pytest.fixture(scope="module")
def shared(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Ensemble]:
    """Three servers of one layout, not started."""
    folder = tmp_path_factory.mktemp("mixed")
    settings = {"snapshotSizeFactor": -1}  # Java: no DIFF out of the log on disk
    with Ensemble(folder, LAYOUTS[request.param], settings=settings) as servers:
        yield servers


@pytest.fixture
def mixed(shared: Ensemble) -> Ensemble:
    """The shared ensemble, reset so that server 3 leads."""
    return make_third_leader(shared)


def make_third_leader(servers: Ensemble) -> Ensemble:
    """Start any stopped servers, and make server 3 the leader."""
    if not any(server.running for server in servers.servers):
        servers.start(2, 3)
    for server in servers.servers:
        if not server.running:
            servers.start(server.sid)
    if servers.wait_serving().sid != 3:
        servers.wait_in_sync()  # with equal logs, the higher id leads
        old_leader = servers.leader()
        old_leader.kill()
        servers.leader()
        servers.start(old_leader.sid)
    assert servers.leader().sid == 3
    return servers


@every_layout
def test_writes_through_any_server_are_visible_on_all(mixed: Ensemble):
    names: list[str] = []
    for server in mixed.servers:
        with connected(server.address) as client:
            client.ensure_path("/by-all")
            client.create(f"/by{server.sid}", b"%d" % server.sid)
            names.append(client.create("/by-all/seq-", sequence=True))
            client.create(f"/by{server.sid}/multi")
            multi = client.transaction()
            multi.set_data(f"/by{server.sid}", b"changed")
            multi.delete(f"/by{server.sid}/multi")
            multi.commit()
    stats = [dump_tree(server) for server in mixed.servers]
    assert stats[0] == stats[1] == stats[2]
    assert names == [f"/by-all/seq-{number:010d}" for number in range(3)]
    assert {"/by1", "/by2", "/by3", *names} <= set(stats[0])


@every_layout
def test_a_learner_far_behind_gets_a_snapshot(mixed: Ensemble):
    mixed[1].kill()
    with connected(mixed[3].address) as client:
        _create_many(client, TXNS_BEYOND_COMMIT_LOG)
    mixed[1].start()
    mixed.wait_serving(1)
    assert last_sync_mode(mixed[1]) == "SNAP"
    assert dump_tree(mixed[1]) == dump_tree(mixed[3])


@every_layout
def test_slightly_lagging_learner_gets_a_diff(mixed: Ensemble):
    with connected(mixed[1].address) as client:
        client.create("/known-to-all")
    mixed[1].kill()
    with connected(mixed[3].address) as client:
        _create_many(client, 30)
    mixed[1].start()
    mixed.wait_serving(1)
    assert last_sync_mode(mixed[1]) == "DIFF"
    assert dump_tree(mixed[1]) == dump_tree(mixed[3])


@pytest.mark.parametrize(
    "launchers",
    [
        pytest.param([ours, ours, java], id="ours truncates for Java"),
        pytest.param(
            [java, java, ours], id="Java truncates for ours", marks=pytest.mark.slow
        ),
    ],
)
def test_write_logged_only_by_the_dead_leader_is_truncated(
    launchers: list[Launcher], tmp_path: Path
):
    """Pauses both followers, writes once, and then kills the leader."""
    with Ensemble(tmp_path, launchers) as servers:
        _check_uncommitted_write_is_truncated(make_third_leader(servers))


def _check_uncommitted_write_is_truncated(mixed: Ensemble) -> None:
    session = silent_session(mixed[3])
    mixed.wait_in_sync()
    mixed[1].pause()
    mixed[2].pause()
    session.ask("create", CREATE, create("/never-agreed-on", b""), wait=False)
    mixed.wait_for(lambda: mixed[3].logged(b"/never-agreed-on"), "it is logged")
    for server in mixed.servers:
        server.kill()
    session.link.close()
    assert mixed.start(1, 2) is not mixed[3]
    mixed[3].start()
    mixed.wait_serving(3)
    assert last_sync_mode(mixed[3]) == "TRUNC"
    with connected(mixed[3].address) as client:
        assert client.exists("/never-agreed-on") is None
        client.create("/after")
    assert dump_tree(mixed[1]) == dump_tree(mixed[2]) == dump_tree(mixed[3])
    assert not mixed[3].logged(b"/never-agreed-on")


@every_layout
def test_session_moves_between_java_and_python_servers(mixed: Ensemble):
    first, second = mixed[1], mixed[2]
    with connected(first.address) as client:
        session = client.client_id
        client.create("/mine", ephemeral=True)
        client.set_hosts(second.address)
        first.kill()
        stat = client.retry(client.exists, "/mine")
        assert client.client_id == session
        assert stat.ephemeralOwner == session[0]
    with connected(second.address) as client:
        assert client.exists("/mine") is None, "closed with its session"


@every_layout
def test_pings_keep_a_session_alive_on_every_server(mixed: Ensemble):
    """The leader expires sessions; learners report the live ones in PING replies.

    The silent session has the same timeout and is younger, so without their pings the
    others would expire first.
    """
    with ExitStack() as stack:
        client = stack.enter_context(connected(mixed[1].address))
        sessions = [stack.enter_context(Client(s, 4000)) for s in mixed.servers]
        for sid, session in enumerate(sessions, start=1):
            session.ask("create", CREATE, create(f"/alive{sid}", b"", 1))
        silent_client = Client(mixed[2], 4000)
        stack.callback(silent_client.link.close)
        silent_client.ask("create", CREATE, create("/silent", b"", 1))

        def ping_and_list() -> set[str]:
            for session in sessions:
                session.ask("ping", PING, b"")
            client.sync("/")
            return set(client.get_children("/"))

        mixed.wait_for(lambda: "silent" not in ping_and_list(), "it has expired")
        assert {"alive1", "alive2", "alive3"} <= ping_and_list()


@every_layout
def test_a_dead_leader_is_replaced_and_returns_as_a_follower(mixed: Ensemble):
    with BackgroundWriter(mixed.hosts) as writer:
        writer.wait_for_more(mixed, 20)
        mixed[3].kill()
        assert mixed.leader().sid != 3
        writer.wait_for_more(mixed, 20)
        mixed[3].start()
        mixed.wait_serving(3)
        assert mixed[3].mode() == "follower"
        writer.wait_for_more(mixed, 20)
    for server in mixed.servers:
        with connected(server.address) as client:
            assert written_numbers(client) >= set(writer.acknowledged), server.sid


@pytest.mark.slow
@every_layout
@pytest.mark.full(in_system=["* two of *"])
def test_leader_killed_without_pending_writes_rejoins_by_diff(mixed: Ensemble):
    with connected(mixed.hosts) as client:
        _create_many(client, 20)
    mixed.wait_in_sync()
    mixed[3].kill()
    with connected(mixed.leader().address) as client:
        _create_many(client, 20)
    mixed.start(3)
    assert last_sync_mode(mixed[3]) == "DIFF"
    assert dump_tree(mixed[3]) == dump_tree(mixed[1])


@pytest.mark.slow
@pytest.mark.parametrize(
    "launchers",
    [[java, java, java, ours], [ours, ours, ours, java]],
    ids=["ours observes Java", "Java observes ours"],
)
def test_an_observer_sees_and_forwards_writes(
    launchers: list[Launcher], tmp_path: Path
):
    with Ensemble(tmp_path, launchers, observers=[4]) as servers:
        servers.start()
        assert servers[4].mode() == "observer"
        with connected(servers[4].address) as client:
            client.create("/through-an-observer", b"x")
        with connected(servers[1].address) as client:
            _create_many(client, 10)
        assert dump_tree(servers[4]) == dump_tree(servers[1])
        servers.leader().kill()
        servers.wait_for(lambda: servers[4].mode() == "observer", "4 observes")
        servers.leader()
        servers.wait_serving(4)
        with connected(servers[4].address) as client:
            client.retry(client.create, "/after-the-election")


@pytest.mark.slow
@pytest.mark.parametrize(
    "kinds", [(ours, java), (java, ours)], ids=["Java reads ours", "we read Java's"]
)
def test_java_and_python_servers_start_from_each_others_data(
    kinds: tuple[Launcher, Launcher], tmp_path: Path
):
    first, second = kinds
    with Ensemble(tmp_path, [first] * 3, settings={"snapCount": 100}) as servers:
        servers.start()
        with connected(servers.hosts) as client:
            _create_many(client, 300)
            client.create("/sealed", b"x", ephemeral=False)
            before = dump_tree(servers.leader())
            for server in servers.servers:
                server.kill()
                server.launcher = second
            servers.start()
            client.retry(client.exists, "/")  # its session is known to both kinds
        tree_after = dump_tree(servers.leader())
        assert before == tree_after
        assert len(list(servers[1].data.glob("snapshot.*"))) > 1


def _create_many(client: KazooClient, count: int) -> None:
    parent = client.create("/many-", sequence=True)
    pending = [client.create_async(f"{parent}/{n}", b"x" * n) for n in range(count)]
    for answer in pending:
        answer.get(timeout=60)


def dump_tree(server: Server) -> dict[str, object]:
    """Return path → (data, stat, children) of the whole tree, as one server has it."""
    results: dict[str, object] = {}
    with connected(server.address) as client:
        client.sync("/")
        pending_paths = ["/"]
        while pending_paths:
            path = pending_paths.pop()
            data, stat = client.get(path)
            names = sorted(client.get_children(path))
            if not path.startswith("/zookeeper"):
                results[path] = (data, stat, names)
            pending_paths += [f"{path.rstrip('/')}/{name}" for name in names]
    return results


def last_sync_mode(server: Server) -> str:
    """Return how this learner was last synchronized: DIFF, TRUNC or SNAP."""
    if server.launcher is ours:
        return str(server.events_named("SyncReceived")[-1]["mode"])
    words = {
        "Getting a diff from the leader": "DIFF",
        "Getting a snapshot from leader": "SNAP",
        "Truncating log to get in sync": "TRUNC",
    }
    messages = [
        mode
        for line in server.log().splitlines()
        for text, mode in words.items()
        if text in line
    ]
    return messages[-1]
