"""Runs the section Election of node/DIVERGENCES.md on our server and on Java's."""

import ctypes
import re
import select
import socket
import struct
import sys

import pytest

from tests.interop.scripted_peers import (
    FIRST_ZXID,
    RESEND_LINE,
    RESEND_MS,
    ScriptedPeers,
    on_both,
    outcomes,
    vote,
)
from tests.vectors import raw
from tests.vectors.peers import FOLLOWING, LEADING, LOOKING
from tools.harness.ensemble import LONG_TIMEOUT_MS, free_ports, ours
from tools.harness.java import java, java_main
from tools.harness.kazoos import connected
from tools.harness.waiting import WAIT_LIMIT_S

pytestmark = pytest.mark.interop

SO_ATTACH_FILTER, BPF_RETURN = 26, 6
NO_RESENDS = f"fastleader.minNotificationInterval={LONG_TIMEOUT_MS}"

# Java's server, whose election waits at its first vote until a file exists. Further
# votes queue up meanwhile, so they fall into the final wait on a machine of any speed.
HELD_ELECTION = """
import java.io.File;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import javax.security.sasl.SaslException;
import org.apache.zookeeper.server.quorum.*;

public class HeldElection extends QuorumPeerMain {
    static File release;

    public static void main(String[] args) {
        release = new File(args[0]).toPath().resolveSibling("release").toFile();
        try {
            new HeldElection().initializeAndRun(args);
        } catch (Exception error) {
            throw new RuntimeException(error);
        }
    }

    @Override protected QuorumPeer getQuorumPeer() throws SaslException {
        return new QuorumPeer() {
            @Override public Set<Long> getCurrentAndNextConfigVoters() {
                String caller = new Throwable().getStackTrace()[1].getMethodName();
                boolean hasVote = caller.equals("validVoter");
                if (currentThread() == this && hasVote && !release.exists()) {
                    System.err.println("election held");
                    while (!release.exists()) LockSupport.parkNanos(10_000_000);
                }
                return super.getCurrentAndNextConfigVoters();
            }
        };
    }
}
"""


def held_java(config):
    source = config.with_name("HeldElection.java")
    source.write_text(HELD_ELECTION)
    return java_main(str(source), str(config))


def interrupt_final_wait(peers, late_vote):
    """Start server 2. Server 3 gives it a majority, and at once sends another vote."""
    if peers.server.launcher is java:
        peers.server.launcher = held_java
        peers.start()
        peers.wait_for_log("election held")
        peers.flush_java_queues()
    else:
        peers.start()
    peers.send_votes(3, vote(2), late_vote)
    (peers.server.folder / "release").touch()


def has_resent_since_late_vote(peers):
    *_, later_log = re.split(r"n\.sid:3,| 3 \(n\.sid\)", peers.server.log())
    return RESEND_LINE in later_log


@pytest.mark.full
@outcomes(on_ours=False, on_java=True)
def test_better_decision_ends_only_javas_final_wait(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=2) as peers:
        interrupt_final_wait(peers, vote(3, LEADING, round_=2))
        # Java's resend reaches Java itself, which then begins another final wait.
        assert peers.settled_state() == "LEADING"
        assert has_resent_since_late_vote(peers) == expected


@pytest.mark.full
@on_both
def test_worse_decision_does_not_end_the_final_wait(launcher, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=2) as peers:
        interrupt_final_wait(peers, vote(1, FOLLOWING, round_=2))
        assert peers.settled_state() == "LEADING"
        assert not has_resent_since_late_vote(peers)


@pytest.mark.full
@outcomes(on_ours="LOOKING", on_java="LEADING")
@pytest.mark.parametrize(
    "late_vote", [vote(1, round_=2), vote(1, FOLLOWING)], ids=["new round", "decision"]
)
def test_only_java_leads_after_losing_its_majority_in_the_final_wait(
    launcher, expected, late_vote, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=2) as peers:
        interrupt_final_wait(peers, late_vote)
        assert peers.settled_state() == expected


@pytest.mark.full
@on_both
@pytest.mark.parametrize(("round_", "expected"), [(1, "FOLLOWING"), (2, "LOOKING")])
def test_own_vote_counts_with_decisions_of_the_same_round(
    launcher, round_, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=1, size=5) as peers:
        peers.start()
        peers.send_votes(2, vote(3))
        assert peers.settled_state() == "LOOKING"
        peers.send_votes(2, vote(3, FOLLOWING, round_))
        peers.send_votes(3, vote(3, LEADING, round_))
        assert peers.settled_state() == expected


@pytest.mark.full
@outcomes(on_ours=True, on_java=False)
@pytest.mark.parametrize("role", ["observer", "weightless"])
def test_only_our_non_candidate_joins_an_older_round(
    launcher, expected, role, tmp_path
):
    observers = [1] if role == "observer" else []
    with ScriptedPeers(tmp_path, launcher, sid=1, size=4, observers=observers) as peers:
        if role == "weightless":
            peers.configure("group.1=1:2:3:4", "weight.1=0")
        peers.start()
        peers.send_votes(2, vote(2, round_=5))
        peers.send_votes(3, vote(4, round_=2))
        peers.send_votes(4, vote(4, round_=2))
        has_decided = peers.settled_state() != "LOOKING"
        assert has_decided == expected


@pytest.mark.full
@outcomes(on_ours="LOOKING", on_java="FOLLOWING")
def test_only_java_joins_a_leader_without_weight(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.configure("group.1=1:2:3", "weight.2=2", "weight.3=0")
        peers.start()
        peers.announce_leader(3, 2)
        assert peers.settled_state() == expected


@outcomes(on_ours="FOLLOWING", on_java="LOOKING")
def test_only_java_needs_both_majorities_to_join_a_leader(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1, size=5) as peers:
        peers.store_pending_reconfig(old=[1, 2, 3], new=[1, 2, 3, 4, 5])
        peers.start()
        peers.announce_leader(3, 2)
        assert peers.settled_state() == expected
        peers.send_votes(4, vote(3, FOLLOWING, round_=7))
        assert peers.settled_state() == "FOLLOWING"


@outcomes(on_ours="LOOKING", on_java="FOLLOWING")
def test_only_java_elects_a_proposed_voter(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1, size=4) as peers:
        peers.store_pending_reconfig(old=[1, 2, 3], new=[1, 2, 3, 4])
        peers.start()
        peers.send_votes(2, vote(4))
        peers.send_votes(4, vote(4))
        assert peers.settled_state() == expected


@pytest.mark.full
@outcomes(on_ours=0, on_java=FIRST_ZXID)
def test_zxid_in_the_vote_of_a_former_leader_without_writes(
    launcher, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.start()
        peers.elect_server(2)
        peers.join(2).link.close()
        line = peers.election_line(2)
        while (ballot := raw.read_notification(line, "vote")).election_epoch == 1:
            pass
        assert ballot == raw.Ballot(LOOKING, 1, expected, 2, 1)


@pytest.mark.full
@outcomes(on_ours=LEADING, on_java=LOOKING)
def test_only_java_repeats_the_vote_of_a_finished_election(
    launcher, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.start()
        peers.elect_server(2)
        del peers.election_lines[2]
        new_line = peers.election_line(2)
        if launcher is ours:  # a repeated vote would come before the answer
            peers.send_votes(2, vote(2))
        assert raw.read_notification(new_line, "first vote").state == expected


@pytest.mark.full
@outcomes(on_ours="configured", on_java="announced")
def test_address_at_which_a_lower_id_is_called_back(launcher, expected, tmp_path):
    """The caller is an observer, so the server has no other reason to dial it."""
    with ScriptedPeers(tmp_path, launcher, sid=3, observers=[1]) as peers:
        announced_port = free_ports().election
        names = {
            peers.listen(peers.servers[1].ports.election): "configured",
            peers.listen(announced_port): "announced",
        }
        peers.start()
        peers.greet(1, announced_port)
        called, _, _ = select.select(names, [], [], WAIT_LIMIT_S)
        assert [names[listener] for listener in called] == [expected]


def drop_incoming_packets(link):
    """Make one socket stop acknowledging data, as if its host had vanished."""
    keep_nothing = ctypes.create_string_buffer(struct.pack("HBBI", BPF_RETURN, 0, 0, 0))
    program = struct.pack("HP", 1, ctypes.addressof(keep_nothing))
    link.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, program)


@pytest.mark.full
@pytest.mark.skipif(sys.platform != "linux", reason="needs Linux's socket filters")
@outcomes(on_ours=True, on_java=False)
def test_only_ours_redials_a_peer_that_acknowledges_nothing(
    launcher, expected, tmp_path
):
    with ScriptedPeers(tmp_path, launcher, sid=3) as peers:
        listener = peers.listen(peers.servers[1].ports.election)
        peers.start()
        drop_incoming_packets(peers.accept(listener).link)
        enough = peers.resends() + 20_000 // RESEND_MS  # twice our limit

        def has_redialed():
            return bool(select.select([listener], [], [], 0)[0])

        peers.wait_for(lambda: has_redialed() or peers.resends() > enough, "an outcome")
        assert has_redialed() == expected


@pytest.mark.full
@on_both
def test_oracle_elects_a_lone_server_without_a_resend(launcher, tmp_path):
    oracle = tmp_path / "oracle"
    oracle.write_text("1")
    with ScriptedPeers(tmp_path, launcher, sid=1, size=2) as peers:
        peers.configure(f"oraclePath={oracle}", NO_RESENDS)
        peers.start()
        with connected(peers.server.address) as client:
            assert client.create("/alone") == "/alone"
        assert peers.resends() == 0


@pytest.mark.full
@on_both
def test_looking_server_notices_that_the_oracle_has_changed(launcher, tmp_path):
    oracle = tmp_path / "oracle"
    oracle.write_text("0")
    with ScriptedPeers(tmp_path, launcher, sid=1, size=2) as peers:
        peers.configure(f"oraclePath={oracle}")
        peers.start()
        assert peers.settled_state() == "LOOKING"
        oracle.write_text("1")
        assert peers.servers.leader() is peers.server


def startup_outcome(peers):
    """Start the server; return its exit code, LOOKING, or "serves" after a write."""
    server = peers.server
    server.start()
    peers.wait_for(
        lambda: not server.running or "New election" in server.log(), "a start"
    )
    if not server.running:
        return server.process.returncode
    if peers.settled_state() == "LOOKING":
        return "LOOKING"
    with connected(server.address) as client:
        client.create("/written")
    return "serves"


@pytest.mark.full
@on_both
@pytest.mark.parametrize(
    ("lines", "on_ours", "on_java"),
    [
        pytest.param("group.1=1", "serves", "serves", id="valid"),
        pytest.param("group.1=1:2", 2, 1, id="observer in a group"),
        pytest.param("group.1=1 weight.2=1", 2, "serves", id="observer with a weight"),
        pytest.param(
            "group.1=1 weight.9=1", 2, "serves", id="non-member with a weight"
        ),
        pytest.param("group.1=1:2 weight.2=0", 2, "serves", id="light observer"),
        pytest.param("group.1=1:2 weight.2=1", 2, "LOOKING", id="heavy observer"),
        pytest.param("group.1=1 weight.1=0", 2, "LOOKING", id="no weight at all"),
    ],
)
def test_groups_of_a_voter_and_an_observer(launcher, lines, on_ours, on_java, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1, size=2, observers=[2]) as peers:
        peers.configure(*lines.split())
        assert startup_outcome(peers) == (on_ours if launcher is ours else on_java)


@pytest.mark.full
@outcomes(on_ours=2, on_java="serves")
def test_only_java_accepts_a_negative_weight(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1) as peers:
        peers.configure("group.1=1:2:3", "weight.3=-1")
        assert startup_outcome(peers) == expected


@pytest.mark.full
@outcomes(on_ours="serves", on_java=2)
def test_only_ours_enables_several_addresses_from_zoo_cfg(launcher, expected, tmp_path):
    with ScriptedPeers(tmp_path, launcher, sid=1, size=1) as peers:
        ports = f"{peers.server.ports.quorum}:{peers.server.ports.election}"
        member = f"server.1=127.0.0.1:{ports}|127.0.0.2:{ports}"
        peers.configure("multiAddress.enabled=true", member)
        assert startup_outcome(peers) == expected
