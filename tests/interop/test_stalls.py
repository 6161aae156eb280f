"""Ensembles without a leader: Java stalls where we do, and nobody floods a peer."""

import re

import pytest

from tests.support.floods import assert_no_flood
from tools.harness.ensemble import LOOPBACK, Ensemble, free_ports, ours
from tools.harness.java import java
from tools.harness.kazoos import connected

pytestmark = [pytest.mark.interop, pytest.mark.slow]

FUTILE_ELECTIONS = 3


def replace_line(server, sid, line):
    text = server.config.read_text()
    server.config.write_text(re.sub(rf"(?m)^server\.{sid}=.*", line, text))


def cut(first, second):
    """Give two servers unused ports as each other's address."""
    for server, peer in ((first, second), (second, first)):
        _, quorum, election, _ = free_ports()
        line = f"server.{peer.sid}={LOOPBACK}:{quorum}:{election}"
        replace_line(server, peer.sid, line)


@pytest.mark.full
@pytest.mark.parametrize("launcher", [ours, java])
def test_best_candidate_with_a_link_to_one_peer_blocks_a_majority(launcher, tmp_path):
    """This is the one stall that the simulator excuses."""
    with Ensemble(tmp_path, [launcher] * 4) as servers:
        n1, n2, n3, n4 = servers.servers
        cut(n4, n1)
        cut(n4, n2)
        n4.start()
        n3.start()
        servers.wait_for(lambda: re.search(r"4 \(n.sid\)|n.sid:4", n3.log()), "a vote")
        n2.start()
        n1.start()
        servers.wait_for(
            lambda: n1.log().count("New election") > FUTILE_ELECTIONS or n1.mode(),
            "several elections",
        )
        assert [server.mode() for server in servers.servers] == [""] * 4
        n4.kill()
        with connected(n1.address) as client:
            assert client.retry(client.ensure_path, "/after")


@pytest.mark.parametrize("role", ["observer", "joiner"])
def test_non_voter_and_a_java_voter_back_off_without_a_majority(role, tmp_path):
    """Java answers every vote of a non-voter, and always with its own first vote."""
    observers = [5] if role == "observer" else []
    settings = {"fastleader.maxNotificationInterval": 1000}
    with Ensemble(tmp_path, [java] + [ours] * 4, observers, settings) as servers:
        n1, n2, n5 = servers[1], servers[2], servers[5]
        if role == "joiner":
            replace_line(n1, 5, "")
            replace_line(n2, 5, "")
        for server in (n1, n2, n5):
            server.start()

        def resends_since_java_answered():
            assert_no_flood(tmp_path)
            events = n5.events_named("NotificationReceived", "NotificationTimedOut")
            senders = [event.get("sender") for event in events]
            if not {1, 2} <= set(senders):
                return 0
            return senders[max(senders.index(1), senders.index(2)) :].count(None)

        servers.wait_for(n5.events.exists, "n5 has started")
        servers.wait_for(lambda: resends_since_java_answered() >= 2, "n5 backs off")
