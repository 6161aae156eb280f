"""A server dies in the middle of a reconfig; ours and Java's go on with the rest."""

import re
from contextlib import contextmanager

import pytest

from tests.e2e.reconfiguring import SETTINGS, server_line, superuser_client
from tests.support.floods import assert_no_flood
from tools.harness.ensemble import FAST_SETTINGS, Ensemble, ours
from tools.harness.java import java
from tools.harness.kazoos import BackgroundWriter, connected, written_numbers

pytestmark = [pytest.mark.interop, pytest.mark.slow]

SYNC_LIMIT_S = FAST_SETTINGS["tickTime"] * FAST_SETTINGS["syncLimit"] / 1000
PATIENT = {**SETTINGS, "syncLimit": 100}
VOTING_MODES = ("leader", "follower")


def start_under_n3(servers):
    """Start the servers so that n3 leads, and all others have joined it."""
    first = (2, 3) if servers[4].observer else (1, 2, 3)
    assert servers.start(*first).sid == 3
    servers.start(*(server.sid for server in servers.servers if not server.running))


@contextmanager
def reconfig_in_flight(servers, role, paused):
    """Have n3 propose a role for n4, while these servers cannot acknowledge it."""
    line = server_line(servers[4], role)
    with superuser_client(servers[3].address) as client:
        for server in paused:
            server.pause()
        client.reconfig_async(line, None, None, -1)
        servers.wait_for(lambda: servers[3].logged(line.encode()), "n3 logs it")
        yield client


def kill_and_resume(victim, paused):
    victim.kill()
    for server in paused:
        if server.running:
            server.resume()


@pytest.mark.full(in_system=["ours-java-participant-1", "ours-java-observer-3"])
@pytest.mark.parametrize("victim", [1, 2, 3, 4])
@pytest.mark.parametrize("role", ["participant", "observer"])
@pytest.mark.parametrize(("voter", "n4"), [(ours, ours), (ours, java), (java, ours)])
def test_change_of_role_survives_any_one_loss(voter, n4, role, victim, tmp_path):
    observers = [4] if role == "participant" else []
    with Ensemble(tmp_path, [voter] * 3 + [n4], observers, SETTINGS) as servers:
        start_under_n3(servers)
        followers = servers.followers()
        with BackgroundWriter(servers.hosts) as writer:
            writer.wait_for_more(servers, 10)
            with reconfig_in_flight(servers, role, followers):
                kill_and_resume(servers[victim], followers)
                if voter is java and observers and victim < 3:
                    restart(servers[3])  # as the next test shows, Java needs that
            writer.wait_for_more(servers, 10)
        for server in servers.servers:
            if server.running:
                with connected(server.address) as client:
                    written = client.retry(written_numbers, client)
                assert written >= set(writer.acknowledged)
        assert_no_flood(tmp_path)


def restart(server):
    server.kill()
    server.start()


@pytest.mark.full
def test_java_leader_finishes_a_stuck_promotion_only_after_a_new_election(tmp_path):
    with Ensemble(tmp_path, [java] * 4, [4], SETTINGS) as servers:
        start_under_n3(servers)
        with reconfig_in_flight(servers, "participant", [servers[1]]) as client:
            servers[1].kill()
            write = client.create_async("/stuck")
            assert not write.wait(3 * SYNC_LIMIT_S)
            assert (servers[3].mode(), servers[4].mode()) == ("leader", "observer")
            restart(servers[3])
        servers.wait_for(lambda: servers[4].mode() in VOTING_MODES, "n4 votes")
        with connected(servers[4].address) as client:
            assert client.retry(client.ensure_path, "/after")


@pytest.mark.full(in_system=["java"])
@pytest.mark.parametrize("n4", [ours, java])
def test_promoted_observer_has_the_history_on_disk_without_sync_enabled(n4, tmp_path):
    settings = {**SETTINGS, "syncEnabled": "false"}
    with Ensemble(tmp_path, [ours] * 3 + [n4], [4], settings) as servers:
        start_under_n3(servers)
        with connected(servers[4].address) as client:
            client.create("/observed")
        with reconfig_in_flight(servers, "participant", [servers[1]]):
            servers[1].kill()
        servers.wait_for(
            lambda: len(servers[3].events_named("ConfigActivated")) == 2,
            "the promotion is finished",
        )
        servers[4].kill()
        assert any(b"/observed" in f.read_bytes() for f in servers[4].data.iterdir())


@pytest.mark.full
@pytest.mark.parametrize(
    ("old_leader", "others"), [(ours, ours), (java, java), (ours, java), (java, ours)]
)
def test_only_java_leaves_a_new_voter_with_too_long_a_log(old_leader, others, tmp_path):
    """n2 logs only the reconfig, n1 nothing, and n4 whatever n3 has sent."""
    with Ensemble(
        tmp_path, [others, others, old_leader, others], [], PATIENT
    ) as servers:
        n1, n2, n3, n4 = servers.servers
        for server in (n1, n2, n3):
            text = server.config.read_text()
            server.config.write_text(re.sub(r"(?m)^server\.4=.*\n", "", text))
        assert servers.start(2, 3) is n3
        servers.start(1, 4)
        with reconfig_in_flight(servers, "participant", [n1, n4]) as client:
            servers.wait_for(lambda: n2.logged(b"server.4="), "n2 logs the reconfig")
            n2.pause()
            client.create_async("/behind")
            if old_leader is java:
                servers.wait_for(lambda: n3.logged(b"/behind"), "n3 proposes a write")
            n3.pause()
            n4.resume()
            last = b"/behind" if old_leader is java else b"server.4="
            servers.wait_for(lambda: n4.logged(last), "n4 logs what it was sent")
            for server in (n3, n2, n1):
                server.kill()
        n1.start()
        n2.start()
        if old_leader is java:
            refusal = "non-cluster member" if others is java else "ahead of the leader"
            target = n2.log().count(refusal) + (30 if others is java else 1)
            servers.wait_for(lambda: n2.log().count(refusal) >= target, refusal)
            assert [server.mode() for server in servers.servers] == [""] * 4
            n3.start()
        with connected(n2.address) as client:
            assert client.retry(client.ensure_path, "/after")
