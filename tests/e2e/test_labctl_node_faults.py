"""Disk faults, clock faults and step mode, from the command line."""

import json
import re
import select
import threading
from concurrent.futures import Future
from types import SimpleNamespace
from typing import Any

import pytest
from kazoo.client import KazooClient

from tests.e2e.narration import assert_in_order, shows_sync
from tests.support.messages import pattern_of, says, wording
from tests.vectors.client import CREATE, Client, create
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e


def client_of(cli: Cli, sid: int) -> KazooClient:
    client = KazooClient(hosts=f"127.0.0.1:{cli.base_port + sid - 1}", timeout=30)
    client.start(timeout=60)
    return client


def stepped_client(cli: Cli, sid: int) -> Client:
    """Open a session in step mode, for a client that neither pings nor times out.

    A session opened earlier needs one follower's ACK only, and the other's could
    turn up among the messages that a test steps through.
    """
    while held_messages(cli):  # a ping may have been under way when step mode began
        cli.ok("step", "1")
    server: Any = SimpleNamespace(ports=SimpleNamespace(client=cli.base_port + sid - 1))
    client = Client.start_handshake(server, timeout_ms=40_000)
    client.link.settimeout(60)
    for _ in range(6):  # PROPOSAL, ACK and COMMIT, for each follower
        wait_for(lambda: held_messages(cli), "a message of the new session waits")
        cli.ok("step", "1")
    client.finish()
    return client


def held_messages(cli: Cli, count: int = 0) -> list[dict[str, Any]]:
    """Deliver some messages; return the messages that are still held."""
    document = json.loads(cli.ok("step", str(count), "-o", "json"))
    messages: list[dict[str, Any]] = document["waiting"]
    return messages


def run_in_background(action: Any) -> Future[Any]:
    """Run a call in a thread, because it blocks until messages are delivered."""
    future: Future[Any] = Future()

    def run() -> None:
        try:
            future.set_result(action())
        except BaseException as error:  # noqa: BLE001  (the test will see it)
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


def wait_for_held_message(cli: Cli, kind: str) -> dict[str, Any]:
    """Wait for a held message of this type, and return it."""

    def probe() -> list[dict[str, Any]]:
        return [message for message in held_messages(cli) if message["type"] == kind]

    return wait_for(probe, f"a {kind} waits", lambda: held_messages(cli))[0]


def test_power_cut_loses_only_unacknowledged_writes(
    lab_cli: Cli,
) -> None:
    client = client_of(lab_cli, 3)
    try:
        client.create("/first")
        slow_disk_output = lab_cli.ok("disk", "follower:1", "--fsync-delay", "800ms")
        assert re.search(r"labctl heal f\d+", slow_disk_output)
        acknowledged: set[str] = set()
        stop_event = threading.Event()

        def keep_writing() -> None:
            number = 0
            while not stop_event.wait(0.02):
                acknowledged.add(client.create(f"/w{number}")[1:])
                number += 1

        writer = run_in_background(keep_writing)
        wait_for(lambda: acknowledged, "a write is acknowledged")
        story = lab_cli.ok("crash", "1", "--lose-unsynced")
        stop_event.set()
        writer.result(60)
        assert says(story, "PowerLost.txns"), story
        assert not says(story, "PowerLost.txns", txns=0)
        assert says(story, "outcome.same", new=2)
        assert says(
            lab_cli.ok("start", "1", "--detail=story"),
            "SyncPlanned.with-txns",
            sid=1,
            mode="DIFF",
        )
        first_client = client_of(lab_cli, 1)
        try:
            first_client.sync("/")
            assert acknowledged
            assert acknowledged <= set(first_client.get_children("/"))
        finally:
            first_client.stop()
    finally:
        client.stop()


def test_node_recovers_from_a_torn_log_and_from_a_wipe(lab_cli: Cli) -> None:
    client = client_of(lab_cli, 2)
    try:
        client.create("/kept", b"x")
        assert says(lab_cli.ok("crash", "1", "--torn-tail"), "PowerLost.torn")
        assert says(lab_cli.ok("start", "1"), "Recovered.torn")

        result = lab_cli.run("wipe", "1,3")
        assert result.returncode == 5
        assert says(result.stderr, "wipe.majority")
        story = lab_cli.ok("wipe", "1")
        assert says(story, "wipe.kills", nodes="n1")
        assert says(story, "wiped", sid=1)
        assert shows_sync(lab_cli.ok("start", "1"), 1, "SNAP", "DIFF")
        first_client = client_of(lab_cli, 1)
        try:
            assert first_client.get("/kept")[0] == b"x"
        finally:
            first_client.stop()
    finally:
        client.stop()


@pytest.mark.slow
def test_paused_node_can_be_crashed_or_wiped(lab_cli: Cli) -> None:
    check_paused_node_recovers(lab_cli)


def check_paused_node_recovers(cli: Cli) -> None:
    """Check that a paused n1 recovers from a crash, and then from a wipe."""
    cli.ok("pause", "1")
    story = cli.ok("crash", "1")
    assert story.index(wording("crash.resumed")) < story.index(wording("PowerLost"))
    assert cli.status()["nodes"][0]["state"] == "DOWN"
    cli.ok("start", "1")
    cli.ok("pause", "1")
    assert says(cli.ok("wipe", "1"), "wipe.kills", nodes="n1")
    assert shows_sync(cli.ok("start", "1", "--detail=story"), 1, "SNAP", "DIFF")
    status = cli.status()
    assert status["faults"] == []
    assert all(node["serving"] for node in status["nodes"])


@pytest.mark.slow
def test_full_disk_stops_one_node_while_the_others_serve(lab_cli: Cli) -> None:
    lab_cli.ok("disk", "1", "--full")
    client = client_of(lab_cli, 2)
    try:
        client.create("/while-full")
        lab_cli.ok("wait", "n1=DOWN", "--timeout", "60")
        assert lab_cli.status()["quorum"]
        lab_cli.ok("heal", "--all")
        assert shows_sync(lab_cli.ok("start", "1", "--detail=story"), 1)
        assert lab_cli.status()["nodes"][0]["serving"]
    finally:
        client.stop()


@pytest.mark.slow
def test_clock_skew_affects_only_ctime(lab_cli: Cli) -> None:
    client = client_of(lab_cli, 1)
    try:
        client.create("/before", ephemeral=True)
        before = client.exists("/before").ctime
        lab_cli.ok("clock", "leader", "+10m")
        client.create("/after")
        after = client.exists("/after").ctime
        assert after - before >= 600_000
        status = lab_cli.status()
        assert (status["leader"], status["epoch"]) == (2, 1)
        assert client.exists("/before") is not None
        lab_cli.ok("heal", "--all")
        client.create("/healed")
        assert before < client.exists("/healed").ctime < after
    finally:
        client.stop()


@pytest.mark.slow
def test_write_can_be_stepped_from_proposal_to_commit(lab_cli: Cli) -> None:
    assert says(lab_cli.ok("step"), "step.entered")
    with stepped_client(lab_cli, 2) as client:
        client.ask("create", CREATE, create("/by-hand", b""), wait=False)
        proposal = wait_for_held_message(lab_cli, "PROPOSAL")
        assert "create /by-hand" in proposal["content"]
        assert lab_cli.status()["stepping"] is True

        lab_cli.ok("step", "1")
        wait_for_held_message(lab_cli, "ACK")  # the follower's disk takes its time
        assert {m["type"] for m in held_messages(lab_cli)} == {"PROPOSAL", "ACK"}
        assert select.select([client.link], [], [], 0)[0] == [], "no answer yet"
        lab_cli.ok("step", "2")
        assert b"/by-hand" in client.read_reply("create")
        commits = [m for m in held_messages(lab_cli) if m["type"] == "COMMIT"]
        assert len(commits) == 2

        client.ask("create", CREATE, create("/behind", b""), wait=False)
        wait_for(
            lambda: len(held_messages(lab_cli)) >= 4,
            "four wait",
            lambda: held_messages(lab_cli),
        )
        second_message = next(m for m in held_messages(lab_cli) if not m["first"])
        result = lab_cli.run("deliver", second_message["id"])
        assert (result.returncode, says(result.stderr, "deliver.order")) == (5, True)
        assert says(lab_cli.ok("go"), "step.gone")
        assert b"/behind" in client.read_reply("create")
        assert lab_cli.status()["stepping"] is False


@pytest.mark.slow
def test_election_can_be_stepped_vote_by_vote(lab_cli: Cli) -> None:
    lab_cli.ok("step")
    assert says(lab_cli.ok("kill", "leader"), "step.stands")
    assert {m["type"] for m in held_messages(lab_cli)} == {"NOTIFICATION"}
    story = lab_cli.ok("step", "30")
    assert_in_order(
        story,
        pattern_of("step.vote", leader=3),
        pattern_of("timer.finalize"),
        r"n3  \? → ▲ LEADING",
        *("FOLLOWERINFO", "LEADERINFO", "ACKEPOCH", "NEWLEADER", "UPTODATE"),
    )
    assert says(lab_cli.ok("heal", "--all"), "verdict.yes", leader=3, epoch=2)
