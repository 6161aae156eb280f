"""Each implementation leads a mixed ensemble of three and of five servers."""

from queue import Queue

import pytest

from tests.interop.silent_session import silent_session
from tests.interop.test_mixed import dump_tree, last_sync_mode
from tests.vectors.client import CREATE, create
from tools.harness.ensemble import Ensemble, ours
from tools.harness.java import java
from tools.harness.kazoos import connected

pytestmark = [pytest.mark.interop, pytest.mark.slow]


@pytest.mark.full(in_system=["java-ours-3"])
@pytest.mark.long(in_full=["ours-java-5"])
@pytest.mark.parametrize("size", [3, 5])
@pytest.mark.parametrize(("first", "other"), [(java, ours), (ours, java)])
def test_mixed_ensemble_handles_elections_late_joins_sessions_and_watches(
    tmp_path, size, first, other
):
    kinds = [first if sid % 2 else other for sid in range(1, size + 1)]
    majority = size // 2 + 1
    with Ensemble(tmp_path, kinds, settings={"snapshotSizeFactor": -1}) as servers:
        leader = servers.start(*range(majority, size + 1))
        assert leader.sid == size
        servers.start(*range(1, majority))
        move_a_session(servers[2], leader)
        for writes, mode in ((30, "DIFF"), (600, "SNAP")):
            servers[2].kill()
            with connected(leader.address) as client:
                path = client.create(f"/{mode}")
                for answer in [client.set_async(path, b"") for _ in range(writes)]:
                    answer.get(timeout=60)
            servers.start(2)
            assert last_sync_mode(servers[2]) == mode
        kill_with_uncommitted_write(servers, leader)
        assert servers.start(*range(majority - 1, size)).launcher is other
        servers.start(*(server.sid for server in servers.servers if not server.running))
        assert last_sync_mode(leader) == "TRUNC"
        trees = [dump_tree(server) for server in servers.servers]
        assert all(tree == trees[0] for tree in trees)
        assert "/lone" not in trees[0]


def move_a_session(follower, leader):
    """Check that a watch fires across implementations, then move the session."""
    events = Queue()
    with connected(follower.address) as client, connected(leader.address) as writer:
        session = client.client_id[0]
        client.create("/mine", ephemeral=True)
        client.get("/mine", watch=events.put)
        writer.set("/mine", b"changed")
        assert events.get(timeout=60).type == "CHANGED"
        client.set_hosts(leader.address)
        follower.kill()
        assert client.retry(client.exists, "/mine").ephemeralOwner == session
        assert client.client_id[0] == session


def kill_with_uncommitted_write(servers, leader):
    session = silent_session(leader, "/shared")
    servers.wait_in_sync()
    for follower in servers.followers():
        follower.pause()
    session.ask("create", CREATE, create("/lone", b""), wait=False)
    servers.wait_for(lambda: leader.logged(b"/lone"), "it is logged")
    for server in servers.servers:
        server.kill()
    session.link.close()
