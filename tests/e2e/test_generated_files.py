"""`up`, `config` and `status` describe containers as the engine has them."""

import json
import re
import subprocess

import pytest

from labctl.core.config.topology import load
from labctl.core.files.lock import locked
from labctl.core.runtimes.registry import make_runtime
from tests.support.messages import pattern_of, says

pytestmark = [pytest.mark.docker, pytest.mark.slow]


def docker(*args):
    return subprocess.check_output(["docker", *args], text=True)


def uncommented(output):
    return output.replace("\n#", "\n")


def test_rows_and_files_are_those_of_the_containers(cli):
    cli.runtime = "docker"
    rows = [line.split() for line in cli.up().splitlines() if "quorumlab-t" in line]
    assert len(rows) == 3
    for _, myid, container, client, quorum, election, admin in rows:
        assert docker("exec", container, "cat", "/data/myid").strip() == myid
        config = docker("exec", container, "cat", "/conf/zoo.cfg")
        assert f"server.{myid}=n{myid}:{quorum}:{election}\n" in config
        explained = cli.ok("config", myid)
        for key, cell, kind in (
            ("clientPort", client, "client"),
            ("admin.serverPort", admin, "admin"),
        ):
            outside, inside = cell.split("→")
            address = docker("port", container, inside).strip()
            assert address == f"127.0.0.1:{outside}"
            assert f"{key}={inside}\n" in config
            ports = {"inside": inside, "host": "127.0.0.1", "outside": outside}
            assert says(explained, f"config.published.{kind}", **ports)

    copy = cli.home / "labs" / cli.environment["LABCTL_LAB"] / "n3" / "zoo.cfg"
    assert explained.endswith(f"{copy}\n")
    copy.write_text(config + "snapCount=500\n")
    shown = cli.ok("config", "3", "--no-comments")
    assert shown.startswith(f"# {container}:/conf/zoo.cfg\n{config}\n")
    assert says(uncommented(cli.ok("config", "3")), "config.source.edited")
    assert not says(uncommented(explained), "config.source.edited")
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
    assert re.match(f"! {pattern_of('status.starting')}", status)
    assert "? STARTING" in status
    assert "(docker)" in status

    node = json.loads(cli.ok("status", "--json"))["nodes"][2]  # that `up` has gone
    assert (node["state"], node["stranger"]) == ("DOWN", False)
