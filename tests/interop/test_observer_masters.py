"""Observer masters across implementations: our observers on Java's, and vice versa."""

from contextlib import ExitStack
from pathlib import Path

import pytest
from kazoo.client import KazooClient

from tests.interop import normalized_clients, random_requests
from tests.interop.test_mixed import dump_tree
from tools.harness.ensemble import Ensemble, Launcher, free_ports, ours
from tools.harness.java import java
from tools.harness.kazoos import SESSION_TIMEOUT_S, connected
from tools.harness.waiting import WAIT_LIMIT_S

pytestmark = [pytest.mark.interop, pytest.mark.slow]


def start(client: KazooClient, stack: ExitStack) -> None:
    stack.callback(client.close)
    stack.callback(client.stop)
    client.start()


@pytest.mark.parametrize(
    "launchers",
    [[java, ours, ours], [ours, ours, java]],
    ids=["ours observes through Java", "Java observes through ours"],
)
def test_observer_master_works_across_implementations(
    launchers: list[Launcher], tmp_path: Path
):
    """Of the two voters, only the follower opens the observer master port."""
    settings = {"observerMasterPort": free_ports().quorum}
    with Ensemble(tmp_path, launchers, observers=[3], settings=settings) as servers:
        servers.start(1, 2)
        assert servers.leader().sid == 2
        servers.start(3)
        assert servers[3].mode() == "observer"
        with connected(servers[3].address) as client:
            client.create("/through-a-follower", b"x")
        # Our leader drops this connection when its session moves.  If the client
        # reconnected, it would take the session back.
        no_retry = {"max_tries": 0}
        client = KazooClient(
            servers[2].address, SESSION_TIMEOUT_S, connection_retry=no_retry
        )
        with ExitStack() as stack:
            start(client, stack)
            session = client.client_id
            client.create("/mine", ephemeral=True)
            for number in range(20):
                client.create(f"/seen-{number}", b"%d" % number)
            assert dump_tree(servers[3]) == dump_tree(servers[2])
            moved_client = KazooClient(
                servers[3].address, SESSION_TIMEOUT_S, client_id=session
            )
            start(moved_client, stack)
            assert moved_client.client_id == session, "the leader knows its session"
            assert moved_client.exists("/mine").ephemeralOwner == session[0]
        join_events = servers[2].events_named("LearnerJoined")
        assert {event["sid"] for event in join_events} == {1}


def test_java_observer_completes_writes_after_one_of_a_moved_session(tmp_path: Path):
    """Its follower drops that write, for which the observer would wait forever."""
    settings = {"observerMasterPort": free_ports().quorum}
    with Ensemble(tmp_path, [ours, ours, java], [3], settings) as servers:
        servers.start(1, 2)
        servers.start(3)
        left_behind = normalized_clients.Client(
            normalized_clients.Server(servers[3].ports.client)
        )
        bystander = normalized_clients.Client(left_behind.server)
        session = left_behind.session, left_behind.password
        with ExitStack() as stack:
            start(KazooClient(servers[1].address, client_id=session), stack)
            left_behind.xid = 100  # so that no commit of the new connection matches it
            left_behind.send(random_requests.create_request(b"/late"))
            servers.wait_for(
                lambda: servers[1].events_named("LearnerLost"),
                "it is disconnected",
            )
            left_behind.close()
            bystander.link.settimeout(WAIT_LIMIT_S)
            with bystander.link, pytest.raises(ConnectionError):
                bystander.line.frame()  # the observer disconnects all of its clients
        with connected(servers[3].address) as client:
            assert client.create("/next") == "/next"
            assert client.exists("/late") is None
