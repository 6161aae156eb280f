"""Containers that `docker run` has made are a lab once they have QUORUMLAB_LAB."""

import re

import pytest

from tests.docker.advice import STOP
from tests.docker.docker_run import SIDS, docker
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.docker, pytest.mark.slow]


@pytest.mark.full
def test_failover_is_narrated_and_a_repair_restores_address_and_aliases(ensemble, cli):
    for sid in SIDS:
        ensemble.run(sid)
    ensemble.wait_serving(SIDS)
    assert "compose" not in cli.ok("status")
    assert says(cli.ok("kill", "leader"), "short.LeaderEstablished")
    cli.ok("start", "down")

    follower = next(sid for sid in SIDS if sid != cli.status()["leader"])
    before = ensemble.endpoint(follower)
    docker("network", "disconnect", ensemble.name, f"{ensemble.name}-{follower}")
    assert f"heal net-n{follower}" in " ".join(cli.ok("status").split())
    assert f"heal net-n{follower}" in cli.run("heal", "f1").stderr
    cli.ok("heal", f"net-n{follower}")
    assert ensemble.endpoint(follower) == before
    ensemble.wait_serving(SIDS)

    for command in (("down", "--yes"), ("wipe", "1", "--yes"), ("cut", "1-2")):
        refusal = cli.run(*command)
        assert refusal.returncode == 5, refusal.stderr
        assert "compose" not in refusal.stderr
    assert len(docker("ps", "-q", "--filter", f"network={ensemble.name}").split()) == 3


@pytest.mark.full
def test_looping_server_shows_its_refusal_and_rm_protects_a_container(
    ensemble, cli, tmp_path
):
    (tmp_path / "data").mkdir(mode=0o755)  # the image's user cannot write to it
    ensemble.run(1, "--restart", "always", "-v", f"{tmp_path}/data:/data")
    for sid in (2, 3):
        ensemble.run(sid, "--rm")
    wait_for(lambda: _restarts(ensemble) > 1, "n1 has been restarted twice")
    ensemble.wait_serving((2, 3))
    for _ in range(3):
        status = " ".join(cli.ok("status").split())
        assert says(status, "status.refused", sid=1)
        assert "user: root" in status
    assert "user: root" in " ".join(cli.ok("logs", "1").split())
    refusal = cli.run("stop", "1").stderr
    assert says(refusal, "compose.looping.hint")
    docker(*re.search(STOP, refusal)[1].split()[1:])
    state = docker("inspect", "-f", "{{.State.Status}}", f"{ensemble.name}-1")
    assert state.strip() == "exited"
    assert "--rm" in cli.run("kill", "2").stderr
    ensemble.wait_serving((2, 3))


@pytest.mark.full
def test_repair_restores_an_address_that_the_lab_has_never_seen(ensemble, cli):
    for sid in SIDS:
        ensemble.run(sid)
    name = f"{ensemble.name}-1"
    wait_for(lambda: "FOLLOWING" in docker("logs", name), "n1 follows")
    address, _ = ensemble.endpoint(1)
    docker("network", "disconnect", ensemble.name, name)
    cli.ok("heal", "--all")
    assert ensemble.endpoint(1)[0] == address
    ensemble.wait_serving(SIDS)


def _restarts(ensemble):
    return int(docker("inspect", "-f", "{{.RestartCount}}", f"{ensemble.name}-1"))


@pytest.mark.full
def test_server_that_waits_to_be_added_is_a_row_until_a_client_adds_it(ensemble, cli):
    lines = [f"server.{sid}=zk{sid}:2888:3888;2181" for sid in SIDS]
    dynamic = "-eZOO_CFG_EXTRA=reconfigEnabled=true skipACL=yes"
    pair = f"-eZOO_SERVERS={' '.join(lines[:2])}"
    ensemble.run(1, dynamic, pair, f"-p127.0.0.1:{cli.base_port}:2181")
    ensemble.run(2, dynamic, pair)
    ensemble.wait_serving((1, 2))
    ensemble.run(3, dynamic)
    ensemble.wait_serving(SIDS)
    status = cli.ok("status")
    assert says(status, "verdict.yes", have=2, voters=2)
    assert says(status, "members.not-one", sid=3)
    assert says(cli.ok("why"), "members.not-one", sid=3)
    assert says(cli.run("add", "3").stderr, "compose.reconfig")
    with connected(f"127.0.0.1:{cli.base_port}") as client:
        client.reconfig(lines[2], None, None)
    assert says(cli.ok("status"), "verdict.yes", have=3, voters=3)
    with connected(f"127.0.0.1:{cli.base_port}") as client:
        client.reconfig(None, "3", None)
    assert says(cli.ok("status"), "verdict.yes", have=2, voters=2)
    cli.ok("kill", "2")
    assert says(cli.run("why").stdout, "why.no-quorum", have=1, voters=2)


@pytest.mark.full
def test_container_with_an_empty_myid_is_a_row_with_its_refusal(ensemble, cli):
    for sid in SIDS:
        ensemble.run(sid, "-eZOO_MY_ID=" if sid == 3 else f"-eZOO_MY_ID={sid}")
    ensemble.wait_serving((1, 2))
    assert [node["id"] for node in cli.status()["nodes"]] == list(SIDS)
    assert says(cli.ok("status"), "status.refused", sid=3)
    assert says(cli.ok("status"), "next.refused", sid=3)
    cli.ok("why")


@pytest.mark.full
def test_server_whose_myid_was_emptied_still_counts_while_it_serves(ensemble):
    for sid in SIDS:
        ensemble.run(sid)
    wait_for(lambda: "LOOKING" in docker("logs", ensemble.names[2]), "n3 has read myid")
    docker("exec", ensemble.names[2], "sh", "-c", "echo > /data/myid")
    ensemble.wait_serving(SIDS)
