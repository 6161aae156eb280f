"""`up`, `config` and `status` describe containers as the engine has them."""

import json
import subprocess

import pytest

from labctl.config.topology import load
from labctl.runtimes.registry import make_runtime
from labctl.system.lock import locked

pytestmark = [pytest.mark.docker, pytest.mark.slow]


def docker(*args):
    return subprocess.check_output(["docker", *args], text=True)


def test_rows_and_files_are_those_of_the_containers(cli):
    cli.runtime = "docker"
    rows = [line.split() for line in cli.up().splitlines() if "quorumlab-t" in line]
    assert len(rows) == 3
    for _, myid, container, client, quorum, election, admin in rows:
        assert docker("exec", container, "cat", "/data/myid").strip() == myid
        config = docker("exec", container, "cat", "/conf/zoo.cfg")
        assert f"server.{myid}=n{myid}:{quorum}:{election}\n" in config
        explained = cli.ok("config", myid)
        for key, cell in (("clientPort", client), ("admin.serverPort", admin)):
            outside, inside = cell.split("→")
            address = docker("port", container, inside).strip()
            assert address == f"127.0.0.1:{outside}"
            assert f"{key}={inside}\n" in config
            assert f"{key} {inside} is published as {address}\n" in explained

    copy = cli.home / "labs" / cli.environment["LABCTL_LAB"] / "n3" / "zoo.cfg"
    assert explained.endswith(f"{copy}\n")
    copy.write_text(config + "snapCount=500\n")
    shown = cli.ok("config", "3", "--no-comments")
    assert shown.startswith(f"# {container}:/conf/zoo.cfg\n{config}\n")
    assert "has been edited" in cli.ok("config", "3")
    assert "has been edited" not in explained
    cli.ok("restart", "3")
    assert "\nn3: snapCount=500\n" in cli.ok("config")


def test_status_does_not_blame_the_ports_of_a_container_that_waits_its_turn(
    cli, monkeypatch
):
    cli.runtime = "docker"
    cli.up()
    cli.ok("stop", "3")
    folder = cli.home / "labs" / cli.environment["LABCTL_LAB"]
    monkeypatch.setenv("LABCTL_HOME", str(cli.home))
    runtime = make_runtime(load(folder), folder)
    try:
        assert runtime.hold(3)
    finally:
        runtime.client.close()

    with locked(folder, "up"):
        status = cli.ok("status")
    assert status.startswith("! Starting: labctl up is running")
    assert "? STARTING" in status
    assert "(docker)" in status

    node = json.loads(cli.ok("status", "--json"))["nodes"][2]  # that `up` has gone
    assert (node["state"], node["stranger"]) == ("DOWN", False)
