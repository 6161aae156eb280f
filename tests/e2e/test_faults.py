"""Link faults set from the command line, on real processes."""

import json
import re
import threading
from typing import Any

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

from tests.support.messages import says
from tools.harness.kazoos import SESSION_TIMEOUT_S
from tools.harness.labs import Cli, sample_config_files
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

TICK_MS = 400  # syncLimit 5: two seconds of silence are noticed


@pytest.fixture
def lab_cli(cli: Cli, tmp_path) -> Cli:
    """A three-node lab with short timeouts."""
    cli.files = sample_config_files(tmp_path, cli.base_port, tick_ms=TICK_MS)
    cli.up()
    return cli


def client_of(cli: Cli, sid: int) -> KazooClient:
    client = KazooClient(
        hosts=f"127.0.0.1:{cli.base_port + sid - 1}", timeout=SESSION_TIMEOUT_S
    )
    client.start(timeout=60)
    return client


def fault_ids(cli: Cli) -> list[str]:
    return [fault["id"] for fault in list_faults(cli)]


def list_faults(cli: Cli) -> list[dict[str, Any]]:
    faults: list[dict[str, Any]] = json.loads(cli.ok("fault", "ls", "-o", "json"))[
        "faults"
    ]
    return faults


def wait_until_healed(cli: Cli) -> None:
    wait_for(lambda: not fault_ids(cli), "no fault is active", lambda: list_faults(cli))


class Writer(threading.Thread):
    """Writes continuously, and records the acknowledged writes."""

    def __init__(self, hosts: str) -> None:
        super().__init__(daemon=True)
        self.client = KazooClient(hosts=hosts, timeout=4)
        self.client.start(timeout=60)
        self.client.ensure_path("/load")
        self.acknowledged: list[str] = []
        self.done = threading.Event()

    def run(self) -> None:
        number = 0
        while not self.done.is_set():
            number += 1
            path = f"/load/{number}"
            try:
                self.client.create(path)
                self.acknowledged.append(path)
            except KazooException:
                self.done.wait(0.05)
            self.done.wait(0.005)
        self.client.stop()  # or it would connect to later labs
        self.client.close()

    def wait_for_more(self) -> None:
        """Wait for twenty more writes."""
        target_count = len(self.acknowledged) + 20
        wait_for(lambda: len(self.acknowledged) >= target_count, "twenty more writes")


@pytest.mark.slow
def test_held_commits_cause_a_stale_read_until_healed(lab_cli: Cli) -> None:
    fast_client, lagging_client = client_of(lab_cli, 1), client_of(lab_cli, 3)
    fast_client.create("/x", b"old")
    lagging_client.sync("/x")
    output = lab_cli.ok("hold", "leader->3", "--from", "COMMIT")
    assert says(output, "hold.set-from", links="n2→n3", type="COMMIT")
    assert says(output, "hold.stale", nodes="n3")
    fast_client.set("/x", b"new")
    assert fast_client.get("/x")[0] == b"new"
    assert lagging_client.get("/x")[0] == b"old"
    lab_cli.ok("heal", "2->3")
    wait_for(
        lambda: lagging_client.retry(lagging_client.get, "/x")[0] == b"new",
        "the new value",
    )
    for client in (fast_client, lagging_client):
        client.stop()
        client.close()


@pytest.mark.slow
def test_one_way_cut_is_detected_by_the_receiving_side(lab_cli: Cli) -> None:
    story = lab_cli.ok("cut", "3->2", "--detail=story")
    assert says(story, "cut.one-way")
    assert says(story, "noticed", sid=2)
    assert says(story, "verdict.yes", have=2, voters=3, leader=2, epoch=1)
    assert says(story, "partial.out", out="n3")
    links = json.loads(lab_cli.ok("net", "-o", "json"))["links"]
    states = {(item["from"], item["to"]): item["state"] for item in links}
    assert states[3, 2] == "cut"
    assert states[2, 3] == "open"
    assert says(
        lab_cli.ok("heal", *fault_ids(lab_cli)), "verdict.yes", have=3, voters=3
    )


def test_timed_pause_expires_even_if_labctl_is_killed(lab_cli: Cli) -> None:
    lab_cli.kill_after_fault("pause", "3", "--for", "2s")
    wait_until_healed(lab_cli)
    wait_for(
        lambda: lab_cli.status()["nodes"][2]["serving"], "n3 serves", lab_cli.status
    )
    events = (lab_cli.home / "labs" / "default" / "lab.jsonl").read_text()
    assert re.search(r'"event":"FaultHealed".*"why":"time-up"', events)


@pytest.mark.slow
def test_a_partition_outlives_the_restart_of_its_nodes(lab_cli: Cli) -> None:
    lab_cli.ok("partition", "1", "/", "rest")
    lab_cli.ok("kill", "1")
    assert [fault["nodes"] for fault in list_faults(lab_cli)] == [[1, 2, 3]]
    lab_cli.ok("start", "1")
    assert lab_cli.status()["nodes"][0]["state"] == "LOOKING"
    story = lab_cli.ok("heal", "--all")
    assert says(story, "verdict.yes", have=3, voters=3)


@pytest.mark.slow
def test_dropping_a_commit_needs_the_out_of_model_flag_and_is_temporary(
    lab_cli: Cli,
) -> None:
    result = lab_cli.run("cut", "2->3", "--lose", "COMMIT")
    assert result.returncode == 2
    assert says(result.stderr, "model.fifo")
    lab_cli.ok("cut", "2->3", "--lose", "COMMIT", "--out-of-model")
    client = client_of(lab_cli, 1)
    for number in range(4):
        client.create(f"/gap{number}")
    client.stop()
    client.close()
    events = (lab_cli.home / "labs" / "default" / "n2" / "events.jsonl").read_text
    wait_for(lambda: '"event":"MessageLost"' in events(), "a message is lost")
    wait_until_healed(lab_cli)


def test_partition_set_by_a_killed_labctl_can_be_healed(lab_cli: Cli) -> None:
    lab_cli.kill_after_fault("partition", "leader", "/", "rest")
    (fault,) = lab_cli.status()["faults"]
    assert fault["kind"] == "partition"
    lab_cli.ok("heal", fault["id"])
    assert fault_ids(lab_cli) == []


@pytest.mark.slow
def test_a_leader_in_the_minority_loses_no_acknowledged_write(lab_cli: Cli) -> None:
    writer = Writer(lab_cli.status()["connection"])
    writer.start()
    writer.wait_for_more()
    story = lab_cli.ok("partition", "leader", "/", "rest", "--detail=story")
    assert says(story, "partition.set", groups="n2 / n1 n3")
    assert says(story, "rule.silent", peer=2, limit=2)
    assert says(story, "verdict.yes", leader=3, epoch=2)
    assert says(story, "side.mute", part="n2", have=1, voters=3, need=2)
    writer.wait_for_more()
    assert [fault["kind"] for fault in list_faults(lab_cli)] == ["partition"]
    story = lab_cli.ok("heal", "--all")
    assert says(story, "verdict.yes", have=3, voters=3, leader=3, epoch=2)
    writer.done.set()
    writer.join()
    for sid in (1, 2, 3):
        reader = client_of(lab_cli, sid)
        reader.sync("/load")
        existing_paths = {f"/load/{name}" for name in reader.get_children("/load")}
        assert set(writer.acknowledged) <= existing_paths
        reader.stop()
        reader.close()
    assert fault_ids(lab_cli) == []


@pytest.mark.slow
def test_chaos_plan_is_reproducible_from_its_seed(lab_cli: Cli) -> None:
    words = ("chaos", "--seed", "7", "--every", "2s", "--for", "6s", "--spare", "1")
    plans = [lab_cli.ok(*words, "--dry-run", "-o", "json") for _ in range(2)]
    assert plans[0] == plans[1]
    assert all(1 not in step["nodes"] for step in json.loads(plans[0])["steps"])
    story = lab_cli.ok(*words)
    assert says(story, "chaos.heals")
    assert says(story, "verdict.yes", have=3, voters=3)
    assert fault_ids(lab_cli) == []
