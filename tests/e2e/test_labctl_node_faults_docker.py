"""Crashes, wiped volumes and step mode, in containers."""

import json

import pytest
from kazoo.client import KazooClient

from tests.e2e.narration import shows_sync
from tests.e2e.test_labctl_node_faults import check_paused_node_recovers
from tests.support.messages import says
from tools.harness.labs import Cli

pytestmark = [pytest.mark.docker, pytest.mark.slow]


@pytest.mark.full
def test_crash_wipe_and_step_work_in_containers(cli: Cli) -> None:
    ports = ("--runtime", "docker", "--base-port", str(cli.base_port))
    cli.ok("up", "--nodes", "3", *ports)
    client = KazooClient(hosts=f"127.0.0.1:{cli.base_port + 1}", timeout=20)
    client.start(timeout=60)
    try:
        client.create("/kept", b"in a volume")
        assert says(cli.ok("crash", "1", "--torn-tail"), "PowerLost.torn")
        assert says(cli.ok("start", "1"), "Recovered.torn")

        story = cli.ok("wipe", "1")
        assert says(story, "wiped", sid=1), story
        assert not says(story, "wiped", count=0)
        story = cli.ok("start", "1", "--detail=story")
        assert shows_sync(story, 1, "SNAP", "DIFF")

        check_paused_node_recovers(cli)

        cli.ok("step")
        pending_create = client.create_async("/by-hand")
        kinds: list[str] = []
        while "COMMIT" not in kinds:
            document = json.loads(cli.ok("step", "1", "-o", "json"))
            kinds += [message["type"] for message in document["waiting"]]
        assert pending_create.get(timeout=60) == "/by-hand"
        assert says(cli.ok("go"), "step.gone")
    finally:
        client.stop()
        client.close()
