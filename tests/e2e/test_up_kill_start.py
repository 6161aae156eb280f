"""labctl's lifecycle and fault commands, on real node processes."""

import fcntl
import json
import os
import re
import signal
import socket
from pathlib import Path

import pytest
from kazoo.client import KazooClient

from labctl.system.lock import locked
from labctl.system.processes.local import is_alive
from tools.harness.labs import Cli, sample_config_files
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e


def is_unlocked(lock: Path) -> bool:
    """Return whether the lock is free."""
    with lock.open() as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
    return True


def states(cli: Cli) -> dict[int, str]:
    """Return each node's state from `status`."""
    return {node["id"]: node["state"] for node in cli.status()["nodes"]}


def assert_in_order(narration: str, *sentences: str) -> None:
    """Assert that the narration contains these sentences, in this order."""
    index = 0
    for sentence in sentences:
        position = narration.find(sentence, index)
        assert position >= 0, (
            f"not told after {narration[:index][-80:]!r}: {sentence}\n{narration}"
        )
        index = position + len(sentence)


@pytest.mark.smoke
def test_three_nodes_start_in_order_and_the_second_becomes_leader(cli: Cli) -> None:
    narration = cli.up("--nodes", "3", "--detail=story")
    assert_in_order(
        narration,
        "order    1, 2, 3",
        "n1  ? LOOKING",
        "n2  ? LOOKING",
        "n1  vote n1 → n2",
        "same epoch 0, same zxid 0x0, higher id",
        "▲ leads epoch 1",
        "2 of 3 disks hold its history: n1, n2; need 2",
        "n3  ? → ● FOLLOWING",
        "a higher id does not overthrow it",
        "syncs n3 by DIFF",
        "quorum: yes (3/3 voters) · leader n2 · epoch 1",
        "Next  labctl kill 2",
    )
    status = cli.status()
    assert status["quorum"] is True
    assert (status["leader"], status["epoch"], status["runtime"]) == (2, 1, "process")
    states = {node["id"]: node["state"] for node in status["nodes"]}
    assert states == {1: "FOLLOWING", 2: "LEADING", 3: "FOLLOWING"}
    assert status["nodes"][0]["client"] == f"127.0.0.1:{cli.base_port}"


def test_up_with_different_options_conflicts_with_the_existing_lab(
    lab_cli: Cli,
) -> None:
    other = lab_cli.run("up", "--nodes", "5")
    assert other.returncode == 5
    assert "--nodes: has 3, asked for 5" in other.stdout
    assert "add --lab NAME" in other.stderr
    assert "labctl down" in other.stderr


def test_locked_lab_error_names_the_holder(lab_cli: Cli) -> None:
    with locked(lab_cli.home / "labs" / "default", "restart"):
        process = lab_cli.run("kill", "1")
    assert process.returncode == 5
    assert f"pid {os.getpid()}, `restart`" in process.stderr
    assert lab_cli.status()["quorum"] is True


def test_server_of_another_lab_on_our_ports_is_marked_foreign(
    lab_cli: Cli, tmp_path: Path
) -> None:
    """The other lab uses the same ports, but its boot ids differ from ours."""
    other = Cli(tmp_path / "other", lab_cli.base_port)
    folder = other.home / "labs" / "default"
    folder.mkdir(parents=True)
    lab_json = (lab_cli.home / "labs" / "default" / "lab.json").read_text()
    (folder / "lab.json").write_text(lab_json)
    status = other.status()
    assert status["quorum"] is False
    assert not any(node["up"] for node in status["nodes"])
    assert all(node["stranger"] for node in status["nodes"])
    process = other.run("up")
    assert process.returncode == 3
    assert "is taken by " in process.stderr
    played = lab_cli.run("play", "--base-port", str(lab_cli.base_port))
    assert "is taken by your own lab default" in played.stderr
    assert lab_cli.status()["quorum"] is True


def test_wait_reports_its_result_in_the_exit_code(lab_cli: Cli) -> None:
    assert lab_cli.run("wait", "quorum", "--lab", "none").returncode == 4
    assert lab_cli.run("wait", "synced", "--timeout", "60").returncode == 0
    assert lab_cli.run("wait", "n2=LEADING").returncode == 0
    result = lab_cli.run("wait", "no-leader", "--timeout", "0.2")
    assert result.returncode == 6
    assert "quorum: yes" in result.stderr


def test_json_output_contains_no_prose(lab_cli: Cli) -> None:
    document = json.loads(lab_cli.ok("up", "-o", "json"))
    keys = {"lab", "runtime", "quorum", "leader", "epoch", "nodes"}
    assert keys <= set(document)
    assert {"id", "state", "client", "admin", "zxid", "up"} <= set(document["nodes"][0])


def test_logs_use_zookeeper_wording(lab_cli: Cli) -> None:
    text = lab_cli.ok("logs", "2", "--lines", "200")
    assert_in_order(text, "LOOKING", "New election. My id =  2", "LEADING")
    assert all(line.startswith("n2 | ") for line in text.splitlines())


def test_logs_are_followed_across_a_restart(lab_cli: Cli) -> None:
    follow_process = lab_cli.popen("logs", "-f", "1", "--lines", "1")
    try:
        assert follow_process.stdout is not None
        assert follow_process.stdout.readline().startswith("n1 | ")  # now it follows
        lab_cli.ok("restart", "1")
        for line in follow_process.stdout:
            if "Learner received UPTODATE message" in line:
                break
        else:
            pytest.fail("the restarted node's log was not followed")
    finally:
        follow_process.send_signal(signal.SIGINT)
        follow_process.communicate(timeout=60)
    assert follow_process.returncode == 130


def test_timed_fault_expires(lab_cli: Cli) -> None:
    output = lab_cli.ok("delay", "1-3", "50ms±20ms", "--for", "3s")
    fault_id_match = re.search(r"(f\d+) ends by itself", output)
    assert fault_id_match is not None
    wait_for(lambda: not lab_cli.status()["faults"], "no fault is active")
    fault_ended_json = (
        f'"fault":"{fault_id_match[1]}>3","to":3,"action":"delay","why":"time-up"'
    )
    assert (
        fault_ended_json
        in (lab_cli.home / "labs" / "default" / "n1" / "events.jsonl").read_text()
    )
    narration = lab_cli.ok("partition", "1", "--for", "1s")
    assert re.search(r"f\d+ is over: its time is up", narration)
    assert "noticed  by nobody" in narration


def test_a_killed_follower_starts_no_election_and_up_starts_only_it(
    lab_cli: Cli,
) -> None:
    pids = {node["id"]: node["pid"] for node in lab_cli.status()["nodes"]}
    assert_in_order(
        lab_cli.ok("kill", "follower:1", "--detail=story"),
        "lost follower n1",
        "it still counts 2 of 3, and needs 2",
        "No election: n2 stays the leader",
    )
    assert "Starting n1 in lab" in lab_cli.ok("up")
    after = {node["id"]: node["pid"] for node in lab_cli.status()["nodes"]}
    assert {sid for sid in pids if pids[sid] != after[sid]} == {1}
    assert "is already up" in lab_cli.ok("up")


@pytest.mark.smoke
def test_a_killed_leader_is_replaced_and_clients_lose_nothing(lab_cli: Cli) -> None:
    hosts = lab_cli.status()["connection"]
    client = KazooClient(hosts=hosts, timeout=20)
    client.start(timeout=60)
    try:
        session = client.client_id
        client.create("/kept", b"before")
        client.create("/mine", b"", ephemeral=True)
        narration = lab_cli.ok("kill", "2", "--detail=story")
        assert_in_order(
            narration,
            "n2 is the leader",
            "n2  ✕ SIGKILL",
            "lost its leader n2",
            "vote n1 → n3",
            "▲ leads epoch 2",
            "quorum: yes (2/3 voters) · leader n3 · epoch 2",
            "New leader: n2 → n3, epoch 1 → 2",
            "labctl start 2",
        )
        client.retry(client.create, "/after", b"the reign of n3")
        narration = lab_cli.ok("start", "2", "--detail=story")
        assert any(
            f"syncs n2 by {mode}" in narration for mode in ("DIFF", "TRUNC", "SNAP")
        )
        assert_in_order(
            narration, "n2  ? → ● FOLLOWING", "quorum: yes (3/3 voters) · leader n3"
        )
        assert client.client_id == session
        assert client.retry(client.get, "/kept")[0] == b"before"
        stat = client.retry(client.exists, "/mine")
        assert stat is not None
        assert stat.ephemeralOwner == session[0]
    finally:
        client.stop()
        client.close()


def test_commands_during_a_partition_report_the_outcome_and_a_hint(
    lab_cli: Cli,
) -> None:
    output = lab_cli.ok("partition", "1")
    assert "labctl heal f1" in output
    killed = lab_cli.ok("kill", "leader")
    assert (
        "2 of 3 voters up, need 2, but no majority of them has settled on one" in killed
    )
    assert "a quorum needs" not in killed
    assert "but no majority serves under a leader" in lab_cli.ok("why")
    assert_in_order(
        lab_cli.ok("start", "down"), "leads epoch 2", "quorum: yes (2/3 voters)"
    )


def test_failed_request_names_the_missing_znode(lab_cli: Cli) -> None:
    no_parent_result = lab_cli.run("do", "create /x/y/z 1", "get /x")
    assert "its parent /x/y does not exist" in no_parent_result.stdout
    assert "there is no /x\n" in no_parent_result.stdout
    assert 'labctl do "get …"' in lab_cli.run("get", "/x").stderr


def test_no_acknowledged_write_is_lost_when_all_nodes_are_killed(cli: Cli) -> None:
    cli.up()
    hosts = cli.status()["connection"]
    client = KazooClient(hosts=hosts)
    client.start(timeout=60)
    for number in range(50):
        client.create(f"/n{number}", str(number).encode())
    client.stop()
    client.close()
    assert_in_order(
        cli.ok("kill", "all"),
        "quorum: no (0/3",
        "none can serve",
        "labctl start all",
    )
    assert_in_order(
        cli.ok("start", "all"), "up to write 0x", "quorum: yes (3/3 voters)"
    )
    client = KazooClient(hosts=hosts)
    client.start(timeout=60)
    try:
        contents = {
            path: client.get(f"/{path}")[0]
            for path in client.get_children("/")
            if path.startswith("n")
        }
    finally:
        client.stop()
        client.close()
    assert contents == {f"n{number}": str(number).encode() for number in range(50)}


def test_lab_from_sample_configs_starts_and_detects_a_pause(
    cli: Cli, tmp_path: Path
) -> None:
    files = sample_config_files(tmp_path, cli.base_port, tick_ms=200)
    narration = cli.ok("up", "--config", files)
    assert_in_order(narration, "runs on a copy of", "becomes", "leader n2 · epoch 1")
    lines = cli.ok("config", "1", "--no-comments").splitlines()
    original_lines = (tmp_path / "zoo_sample1.cfg").read_text().splitlines()
    assert all(line in lines or f"# {line}" in lines for line in original_lines)
    assert [line for line in original_lines if line not in lines] == [
        r"dataDir=D:\\zookeeper\\data1"
    ]

    narration = cli.ok("pause", "3", "--detail=story")
    assert_in_order(
        narration, "n3  ❚ paused", "lost follower n3", "within syncLimit", "No election"
    )
    assert states(cli)[3] == "PAUSED"
    narration = cli.ok("resume", "3", "--detail=story")
    assert_in_order(
        narration, "n3  resumed", "lost its leader n2", "n3  ? → ● FOLLOWING", "3/3"
    )

    assert_in_order(cli.ok("pause", "leader"), "❚ paused", "leader n3 · epoch")
    assert_in_order(
        cli.ok("resume", "2"), "resumed", "3/3 voters", "n3 stays leader in epoch 2"
    )


def test_ls_lists_a_simultaneously_started_lab_and_down_is_idempotent(cli: Cli) -> None:
    narration = cli.up("--lab", "second", "--together")
    assert_in_order(narration, "3 servers at once", "quorum: yes (3/3 voters)")
    listing = json.loads(cli.ok("ls", "-o", "json"))
    assert [lab["lab"] for lab in listing["labs"]] == ["second"]
    nodes = listing["labs"][0]["nodes"]
    assert [n["id"] for n in nodes if n["state"] == "LEADING"] in ([2], [3])
    assert "stopped  n1, n2, n3" in cli.ok("down", "--yes", "--lab", "second", "-v")
    assert not any(is_alive(node["pid"]) for node in nodes)
    assert "nothing to remove" in cli.ok("down", "--yes", "--lab", "second")
    assert not list(cli.home.glob("labs/*"))


def test_a_taken_port_is_found_before_anything_starts(cli: Cli) -> None:
    with socket.socket() as port_holder:
        port_holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port_holder.bind(("127.0.0.1", cli.base_port + 101))
        port_holder.listen()
        done = cli.run("up", "--runtime", "process", "--base-port", str(cli.base_port))
    assert done.returncode == 3
    assert (
        f"port {cli.base_port + 101} (n2) is taken by pid {os.getpid()}" in done.stderr
    )
    assert "starts" not in done.stdout
    assert cli.run("status").returncode == 4


def test_observers_serve_clients_but_do_not_count_for_quorum(cli: Cli) -> None:
    narration = cli.up("--nodes", "3", "--observers", "1", "--detail=story")
    assert_in_order(
        narration, "an observer: no vote", "n4  ◇ OBSERVING", "quorum: yes (3/3 voters)"
    )
    narration = cli.ok("stop", "observers", "--detail=story")
    assert_in_order(
        narration, "lost observer n4", "the majority is untouched", "No election"
    )


def test_ctrl_c_during_up_rolls_back(cli: Cli) -> None:
    up_process = cli.popen(
        "up",
        "--runtime",
        "process",
        "--base-port",
        str(cli.base_port),
        "--detail=story",
    )
    assert up_process.stdout is not None
    for line in up_process.stdout:
        if "n1  starts" in line:  # two more to come
            break
    up_process.send_signal(signal.SIGINT)
    out, err = up_process.communicate(timeout=60)
    assert up_process.returncode == 130
    assert "Rolled back" in out
    assert "Traceback" not in err
    assert cli.run("status").returncode == 4
    assert not list(cli.home.glob("labs/*/*/run.json"))


def test_second_up_finishes_starting_a_lab_after_the_first_was_killed(cli: Cli) -> None:
    up_process = cli.popen(
        "up",
        "--runtime",
        "process",
        "--base-port",
        str(cli.base_port),
        "--detail=story",
    )
    assert up_process.stdout is not None
    for line in up_process.stdout:
        if "n2  starts" in line:
            break
    up_process.kill()
    up_process.communicate()
    narration = cli.ok("up")
    assert "which already exists" in narration
    # n2 leads, or n3 if it came before that was decided.
    assert "quorum: yes (3/3 voters) · leader n" in narration


def test_closed_stdout_does_not_interrupt_up(cli: Cli) -> None:
    up_process = cli.popen(
        "up", "--runtime", "process", "--base-port", str(cli.base_port)
    )
    assert up_process.stdout is not None
    up_process.stdout.readline()
    up_process.stdout.close()
    assert up_process.wait(timeout=60) == 0
    assert up_process.stderr is not None
    assert up_process.stderr.read() == ""
    up_process.stderr.close()
    assert cli.status()["quorum"] is True


def test_invalid_node_config_is_reported_and_no_lab_remains(
    cli: Cli, tmp_path: Path
) -> None:
    files = sample_config_files(tmp_path, cli.base_port)
    bad_config = tmp_path / "zoo_sample2.cfg"
    bad_config.write_text(
        bad_config.read_text().replace("tickTime=2000", "tickTime=soon")
    )
    process = cli.run("up", "--config", files)
    assert process.returncode == 2
    assert "zoo_sample2.cfg:1: tickTime" in process.stdout
    assert "nothing was started" in process.stderr
    assert cli.run("status").returncode == 4


def test_lab_can_be_changed_while_another_command_narrates(
    cli: Cli, tmp_path: Path
) -> None:
    # With ticks this long, nobody notices a pause before the lab is down again.
    cli.files = sample_config_files(tmp_path, cli.base_port, tick_ms=30_000)
    cli.up()
    narration = cli.popen("pause", "1", "--for", "60s")  # the longest that it awaits
    wait_for(lambda: states(cli)[1] == "PAUSED", "n1 is paused")
    wait_for(
        lambda: is_unlocked(cli.home / "labs" / ".default.lock"), "the lock is free"
    )
    cli.ok("delay", "2->3", "5ms", "--for", "1s")
    cli.ok("down", "--yes")
    _, err = narration.communicate(timeout=60)
    assert "somebody has taken lab default down" in err
    assert narration.returncode == 5


def test_leftovers_of_a_killed_down_do_not_block_the_lab(cli: Cli) -> None:
    cli.up()
    folder = cli.home / "labs" / "default"
    (folder / "ending").touch()
    trash_dir = folder.with_name(".default.gone")
    trash_dir.mkdir()
    (trash_dir / "lab.json").write_text((folder / "lab.json").read_text())
    assert "✕ killed" in cli.ok("kill", "1")
    labs = json.loads(cli.ok("ls", "-o", "json"))["labs"]
    assert [lab["lab"] for lab in labs] == ["default"]
    assert "stopped  n2, n3" in cli.ok("down", "--yes", "-v")
    assert not trash_dir.exists()
