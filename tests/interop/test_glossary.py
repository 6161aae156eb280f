"""Checks the glossary's references and warnings against Apache ZooKeeper."""

import asyncio
from pathlib import Path
from zipfile import ZipFile

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import READ_ACL_UNSAFE

from labctl.core.clients.client import Client
from labctl.core.clients.history import History
from labctl.core.glossary.terms import TERMS
from node.wire.client import Err
from tools.harness.ensemble import LOOPBACK, Ensemble, ours
from tools.harness.java import JAR_DIR, java
from tools.harness.kazoos import connected

pytestmark = [pytest.mark.interop, pytest.mark.slow]

# A leader counts its followers once a tick, so it notices no loss during a test.
LONG_TICKS = {"tickTime": 600_000, "initLimit": 2, "syncLimit": 2}


def test_every_java_reference_names_a_class_or_a_method_of_it():
    classes = {}
    for name in ("zookeeper.jar", "zookeeper-jute.jar"):
        with ZipFile(JAR_DIR / name) as jar:
            classes |= {Path(path).stem: jar.read(path) for path in jar.namelist()}
    references = {term.reference for term in TERMS.values()}
    for reference in references:
        if " " in reference or reference.startswith("docs/"):
            continue  # a paper or a page
        class_name, _, method = reference.removesuffix(".java").partition(".")
        assert class_name in classes, reference
        assert method.encode() in classes[class_name], reference


@pytest.mark.parametrize("launcher", [java, ours], ids=["java", "ours"])
def test_deposed_leader_answers_sync_with_old_data(launcher, tmp_path):
    with Ensemble(tmp_path, [ours, ours, launcher], settings=LONG_TICKS) as servers:
        old_leader = servers.start(2, 3)
        assert old_leader.sid == 3
        with connected(old_leader.address) as reader:
            reader.create("/a", b"old")
            servers[2].kill()
            servers[1].start()
            servers[2].start()
            servers.wait_for(lambda: servers[2].mode() == "leader", "n2 takes over")
            with connected(servers[2].address) as writer:
                writer.set("/a", b"new")
            reader.sync("/a")
            assert reader.get("/a")[0] == b"old"
            old_leader.kill()  # it could never close the session


def test_read_at_a_java_follower_misses_the_sessions_own_pending_write(tmp_path):
    with Ensemble(tmp_path, [java] * 4, settings=LONG_TICKS) as servers:
        leader = servers.start()
        follower, *paused = servers.followers()
        asyncio.run(move_with_a_pending_write(servers, leader, follower, paused))


async def move_with_a_pending_write(servers, leader, follower, paused):
    """kazoo cannot share a session between two connections, so this uses our client."""
    first, moved = (
        Client(0, [(LOOPBACK, server.ports.client)], History(), 1_200_000)
        for server in (leader, follower)
    )
    try:
        await first.call("sync", "/")
        servers.wait_in_sync()
        for server in paused:
            server.pause()
        await first.send("create", "/pending")
        servers.wait_for(lambda: follower.logged(b"/pending"), "it is proposed")
        moved.session = first.session
        moved.password = first.password
        moved.cxid = first.cxid
        assert (await moved.call("exists", "/pending")).err == Err.NO_NODE
        await moved.send("sync", "/")
        after_sync = await moved.send("exists", "/pending")
        for server in paused:
            server.resume()
        assert (await after_sync).err == Err.OK
    finally:
        await first.close()
        await moved.close()


def test_java_takes_permissions_and_sequence_numbers_from_the_parent(tmp_path):
    with (
        Ensemble(tmp_path, [java]) as servers,
        connected(servers.start_alone().address) as client,
    ):
        client.create("/read-only", acl=READ_ACL_UNSAFE)
        with pytest.raises(NoAuthError):
            client.create("/read-only/child")
        client.delete("/read-only")

        first = client.create("/queue/job-", sequence=True, makepath=True)
        client.delete("/queue", recursive=True)
        assert client.create("/queue/job-", sequence=True, makepath=True) == first
