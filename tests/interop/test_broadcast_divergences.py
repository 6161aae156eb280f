"""Runs the section Broadcast of node/DIVERGENCES.md on our server and on Java's."""

import select
import struct
from contextlib import suppress

import pytest

from node.wire.client import Op
from tests.e2e.reconfiguring import server_line
from tests.interop.scripted_peers import (
    FIRST_ZXID,
    ScriptedPeers,
    on_both,
    outcomes,
    send,
)
from tests.vectors import raw
from tests.vectors.client import Client, text
from tools.harness.ensemble import LONG_TIMEOUT_MS, Ensemble, free_ports, ours
from tools.harness.java import java
from tools.harness.kazoos import connected

pytestmark = pytest.mark.interop


def packets_during_ticks(line, ticks=5):
    """Return the names of a leader's other packets, while it pings twice a tick."""
    names = []
    while names.count("PING") < 2 * ticks:
        names.append(raw.read_packet(line).name)
    return [name for name in names if name != "PING"]


def request_reconfig(client, joining="", leaving=""):
    lists = [text(members) if members else raw.NULL for members in (joining, leaving)]
    body = b"".join(lists) + raw.NULL + struct.pack(">q", -1)
    client.ask("reconfig", Op.RECONFIG, body, wait=False)


def transaction(zxid, op, body):
    return struct.pack(">qiqqi", 1, 0, zxid, 0, op) + body


def answers_ping(line):
    """Return whether a learner answers a PING, rather than disconnecting."""
    try:
        send(line, "PING", FIRST_ZXID)
        raw.read_packets_until(line, "PING")
    except ConnectionError:
        return False
    return True


def wait_until_registered(peers, line):
    """Wait until Java has answered the first learner, or ours has taken note of it."""
    if peers.server.launcher is ours:
        peers.wait_for(lambda: peers.server.events_named("LearnerJoined"), "a learner")
    else:
        peers.wait_for(lambda: select.select([line.link], [], [], 0)[0], "LEADERINFO")


def proposed_epoch(line):
    return raw.read_packets_until(line, "LEADERINFO").zxid >> 32


# --- the server leads ---


@outcomes(on_ours=8, on_java=1)
def test_only_ours_needs_both_majorities_in_discovery(launcher, expected, tmp_path):
    """The new epoch shows whether the leader has waited for the second learner."""
    with ScriptedPeers(tmp_path, launcher, sid=1, size=4) as peers:
        peers.store_pending_reconfig(old=[1, 2, 3], new=[1, 2, 3, 4])
        peers.start()
        peers.elect_server(2, 4)
        wait_until_registered(peers, peers.register(2))
        assert proposed_epoch(peers.register(4, accepted_epoch=7)) == expected


@outcomes(on_ours=8, on_java=1)
def test_only_java_counts_an_observing_voter_in_discovery(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.start()
        peers.elect_server(2)
        wait_until_registered(peers, peers.register(2, "OBSERVERINFO"))
        assert proposed_epoch(peers.register(3, accepted_epoch=7)) == expected


@pytest.mark.full
@outcomes(on_ours=["", ""], on_java=["observer", "leader"])
def test_only_java_serves_with_a_voter_that_observes_by_its_own_file(
    launcher, expected, tmp_path
):
    settings = {"standaloneEnabled": "false"}
    with Ensemble(tmp_path, [launcher] * 3, [1], settings) as servers:
        observer, leader = servers[1], servers[3]
        leader.config.write_text(leader.config.read_text().replace(":observer", ""))
        # By the observer's file, the leader is a majority alone.
        lines = observer.config.read_text().splitlines(keepends=True)
        kept_lines = [line for line in lines if not line.startswith("server.2")]
        observer.config.write_text("".join(kept_lines))
        observer.start()
        leader.start()

        def has_given_up():
            if launcher is not ours or not leader.events.exists():
                return False
            events = leader.events_named("LearnerJoined", "LeadershipLost")
            names = " ".join(event["event"] for event in events)
            return "LearnerJoined LeadershipLost" in names

        servers.wait_for(
            lambda: has_given_up() or (observer.mode() and leader.mode()), "an outcome"
        )
        assert [observer.mode(), leader.mode()] == expected


@pytest.mark.full
def test_java_commits_nothing_with_an_observing_voter(tmp_path):
    with ScriptedPeers(tmp_path, java, sid=1) as peers:
        peers.start()
        peers.elect_server(2)
        observer = peers.join(2, "OBSERVERINFO")
        client = peers.request_session()
        peers.wait_for(lambda: any(peers.server.data.glob("log.*")), "the proposal")
        assert packets_during_ticks(observer) == []
        follower = peers.join(3)
        send(follower, "ACK", FIRST_ZXID + 1)
        assert raw.read_packets_until(observer, "INFORM").zxid == FIRST_ZXID + 1
        client.finish()


@pytest.mark.full
@outcomes(on_ours=False, on_java=True)
def test_only_java_keeps_leading_with_an_observing_voter(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.start()
        peers.elect_server(2)
        follower = peers.join(2)
        observer = peers.join(3, "OBSERVERINFO")
        follower.link.close()
        if launcher is ours:
            peers.wait_for(
                lambda: peers.server.events_named("LeadershipLost"), "no quorum"
            )
        with suppress(ConnectionError):
            packets_during_ticks(observer)
        assert (peers.server.mode() == "leader") == expected


@pytest.mark.full
@on_both
def test_connected_follower_must_ack_despite_the_oracle(launcher, tmp_path):
    oracle = tmp_path / "oracle"
    oracle.write_text("1")
    with ScriptedPeers(tmp_path, launcher, sid=1, size=2) as peers:
        peers.configure(f"oraclePath={oracle}")
        peers.start()
        peers.servers.leader()
        follower = peers.join(2)
        client = peers.request_session()
        raw.read_packets_until(follower, "PROPOSAL")
        assert packets_during_ticks(follower) == []
        follower.link.close()
        client.finish()
        assert client.session


@pytest.mark.full
@outcomes(
    on_ours=(["NEWLEADER", "PROPOSAL"], 3), on_java=(["PROPOSAL", "NEWLEADER"], 2)
)
def test_what_a_follower_gets_while_a_reconfig_is_in_flight(
    launcher, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.configure("reconfigEnabled=true")
        peers.start()
        peers.elect_server(2)
        follower = peers.join(2)
        client = peers.request_session()
        send(follower, "ACK", raw.read_packets_until(follower, "PROPOSAL").zxid)
        client.finish()
        request_reconfig(client, leaving="3")
        reconfig = raw.read_packets_until(follower, "PROPOSAL")
        joiner = peers.begin_sync(3)
        packets = {}
        while len(packets) < 2:
            packet = raw.read_packet(joiner)
            if packet.name == "NEWLEADER" or packet == reconfig:
                packets[packet.name] = packet
        member_count = packets["NEWLEADER"].data.count(b"server.")
        assert (list(packets), member_count) == expected


def move_to_taken_port(peers, name):
    """Start the only voter, and move one of its ports; return the port's occupant."""
    server = peers.server
    peers.configure("reconfigEnabled=true", server_line(server))
    peers.start()
    client = peers.request_session()
    client.finish()
    old_port, new_port = getattr(server.ports, name), free_ports().client
    occupant = peers.listen(new_port)
    request_reconfig(client, server_line(server).replace(str(old_port), str(new_port)))
    return occupant


@pytest.mark.full
@outcomes(on_ours=None, on_java=14)
def test_only_java_exits_if_its_new_election_port_is_taken(
    launcher, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=1, size=1) as peers:
        server = peers.server
        occupant = move_to_taken_port(peers, "election")
        if launcher is ours:
            peers.wait_for(lambda: server.events_named("PortUnavailable"), "a failure")
            _, port = occupant.getsockname()
            occupant.close()
            peers.dial(port)
        else:
            peers.wait_for(lambda: not server.running, "Java exits")
        assert server.process.poll() == expected


@pytest.mark.full
@outcomes(on_ours=True, on_java=False)
def test_only_ours_keeps_its_client_port_if_the_new_one_is_taken(
    launcher, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=1, size=1) as peers:
        move_to_taken_port(peers, "client")
        peers.wait_for_log("already in use")
        has_session = False
        with suppress(ConnectionRefusedError), Client(peers.server, LONG_TIMEOUT_MS):
            has_session = True
        assert has_session == expected
        assert peers.server.running


# --- the server follows or observes ---


@pytest.mark.full
@outcomes(on_ours=True, on_java=False)
def test_only_ours_survives_newleader_between_proposal_and_commit(
    launcher, expected, tmp_path
):
    zxid = FIRST_ZXID + 1
    session = transaction(zxid, Op.CREATE_SESSION, struct.pack(">i", LONG_TIMEOUT_MS))
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.start()
        line, _ = peers.lead(3, follower=2)
        send(line, "DIFF", 0)
        send(line, "PROPOSAL", zxid, session)
        send(line, "NEWLEADER", FIRST_ZXID)
        raw.read_packets_until(line, "ACK")
        line.send("both", raw.packet("COMMIT", zxid) + raw.packet("UPTODATE", -1))
        assert answers_ping(line) == expected


@pytest.mark.full
@outcomes(on_ours=3, on_java=2)
def test_only_java_uses_uncommitted_members_at_uptodate(launcher, expected, tmp_path):
    zxid = FIRST_ZXID + 1
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        members = peers.member_list([1, 3], version=zxid)
        body = text("/zookeeper/config") + text(members) + struct.pack(">i", -1)
        peers.configure("reconfigEnabled=true")
        peers.start()
        line, _ = peers.lead(3, follower=2)
        send(line, "DIFF", 0)
        send(line, "PROPOSAL", zxid, transaction(zxid, Op.RECONFIG, body))
        send(line, "NEWLEADER", FIRST_ZXID, members.encode())
        send(line, "UPTODATE", -1)
        assert answers_ping(line)
        conf = peers.wait_for(lambda: peers.server.ask("conf"), "an answer")
        assert conf.count("\nserver.") == expected


def store_write_in_only_snapshot(server):
    """Give a server a log, and one snapshot that holds /orphan; return that zxid."""
    with Ensemble(server.folder / "standalone", [ours]) as servers:
        standalone = servers.start_alone()
        with connected(standalone.address) as client:
            _, stat = client.create("/orphan", include_data=True)
        standalone.stop()
        servers.start_alone()  # which writes a snapshot
        servers.wait_for((standalone.data / "snapshot.3").exists, "the snapshot")
        standalone.stop()
    (standalone.data / "snapshot.0").unlink()
    standalone.data.replace(server.data)
    return stat.czxid


def truncate_below_snapshot(peers, *, keeps_log):
    """Start the server, and tell it to drop /orphan; return the leader's line."""
    zxid = store_write_in_only_snapshot(peers.server)
    if not keeps_log:
        (peers.server.data / "log.1").unlink()
    peers.start()
    line, last_zxid = peers.lead(3, follower=2)
    assert last_zxid >= zxid
    send(line, "TRUNC", zxid - 1)
    return line


@pytest.mark.full
@pytest.mark.parametrize("keeps_log", [True, False])
def test_ours_asks_for_a_snap_after_a_trunc_below_its_snapshot(keeps_log, tmp_path):
    with ScriptedPeers(tmp_path, ours, sid=1) as peers:
        assert not answers_ping(truncate_below_snapshot(peers, keeps_log=keeps_log))
        _, last_zxid = peers.lead(3, follower=2)
        assert last_zxid == 0


@pytest.mark.full
def test_java_without_a_log_exits_after_a_trunc_below_its_snapshot(tmp_path):
    with ScriptedPeers(tmp_path, java, sid=1) as peers:
        truncate_below_snapshot(peers, keeps_log=False)
        peers.wait_for(lambda: not peers.server.running, "Java exits")
        assert peers.server.process.returncode == 13


@pytest.mark.full
def test_java_with_a_log_keeps_the_write_after_a_trunc_below_its_snapshot(tmp_path):
    with ScriptedPeers(tmp_path, java, sid=1) as peers:
        peers.configure("localSessionsEnabled=true")  # so that a read needs no leader
        line = truncate_below_snapshot(peers, keeps_log=True)
        send(line, "NEWLEADER", FIRST_ZXID)
        send(line, "UPTODATE", -1)
        with connected(peers.server.address) as client:
            assert client.exists("/orphan")


@pytest.mark.full
@outcomes(on_ours=True, on_java=False)
def test_only_ours_follows_if_the_observer_master_port_is_taken(
    launcher, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        port = free_ports().quorum
        peers.listen(port)
        peers.configure(f"observerMasterPort={port}")
        peers.start()
        line, _ = peers.lead(3, follower=2)
        send(line, "DIFF", 0)
        send(line, "NEWLEADER", FIRST_ZXID)
        send(line, "UPTODATE", -1)
        peers.wait_for_log("already in use")
        assert answers_ping(line) == expected


@pytest.mark.full
@outcomes(on_ours="observer", on_java="")
def test_only_our_observer_falls_back_on_the_leader(launcher, expected, tmp_path):
    settings = {"observerMasterPort": free_ports().quorum, "standaloneEnabled": "false"}
    with Ensemble(tmp_path, [launcher] * 2, [2], settings) as servers:
        servers.start(1)
        observer = servers[2]
        observer.start()

        def outcome():
            mode = observer.mode()
            has_failed = observer.log().count("Exception when observing") >= 3
            return [mode] if mode or has_failed else None

        assert servers.wait_for(outcome, "an outcome") == [expected]
