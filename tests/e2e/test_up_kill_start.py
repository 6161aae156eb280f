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

from labctl.base.system.processes.local import is_alive
from labctl.core.files.lock import locked
from tests.e2e.narration import assert_in_order, shows_sync
from tests.support.messages import pattern_of, says, wording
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


@pytest.mark.smoke
def test_three_nodes_start_in_order_and_the_second_becomes_leader(cli: Cli) -> None:
    narration = cli.up("--nodes", "3", "--detail=story")
    assert_in_order(
        narration,
        rf"{pattern_of('label.order')} +1, 2, 3",
        r"n1  \? LOOKING",
        r"n2  \? LOOKING",
        "n1  " + pattern_of("VoteChanged", old_leader=1, new_leader=2),
        pattern_of("VoteChanged.higher-id", new_epoch=0, new_zxid="0x0"),
        pattern_of("LeaderEstablished", epoch=1),
        pattern_of("LeaderEstablished.why", have=2, voters=3, sids=(1, 2), need=2),
        r"n3  \? → ● FOLLOWING",
        pattern_of("ElectionDecided.no-coup"),
        pattern_of("SyncPlanned", sid=3, mode="DIFF"),
        pattern_of("verdict.yes", have=3, voters=3, leader=2, epoch=1),
        f"{pattern_of('suggest.next')}  labctl kill 2",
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
    assert says(other.stdout, "diff", flag="nodes", has=3, wants=5)
    assert says(other.stderr, "up.conflict.hint")
    assert "labctl down" in other.stderr


def test_locked_lab_error_names_the_holder(lab_cli: Cli) -> None:
    with locked(lab_cli.home / "labs" / "default", "restart"):
        process = lab_cli.run("kill", "1")
    assert process.returncode == 5
    assert says(process.stderr, "lab.locked", pid=os.getpid(), verb="restart")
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
    assert says(process.stderr, "port.holder")
    played = lab_cli.run("play", "--base-port", str(lab_cli.base_port))
    assert says(
        played.stderr, "port.holder", who=wording("port.own-lab", name="default")
    )
    assert lab_cli.status()["quorum"] is True


def test_wait_reports_its_result_in_the_exit_code(lab_cli: Cli) -> None:
    assert lab_cli.run("wait", "quorum", "--lab", "none").returncode == 4
    assert lab_cli.run("wait", "synced", "--timeout", "60").returncode == 0
    assert lab_cli.run("wait", "n2=LEADING").returncode == 0
    result = lab_cli.run("wait", "no-leader", "--timeout", "0.2")
    assert result.returncode == 6
    assert says(result.stderr, "verdict.yes")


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
    fault = re.search(r"\bf\d+", output)[0]
    assert says(output, "fault.ends", fault=fault)
    wait_for(lambda: not lab_cli.status()["faults"], "no fault is active")
    fault_ended_json = f'"fault":"{fault}>3","to":3,"action":"delay","why":"time-up"'
    assert (
        fault_ended_json
        in (lab_cli.home / "labs" / "default" / "n1" / "events.jsonl").read_text()
    )
    narration = lab_cli.ok("partition", "1", "--for", "1s")
    assert says(narration, "fault.over")
    assert says(narration, "noticed.nobody")


def test_a_killed_follower_starts_no_election_and_up_starts_only_it(
    lab_cli: Cli,
) -> None:
    pids = {node["id"]: node["pid"] for node in lab_cli.status()["nodes"]}
    assert_in_order(
        lab_cli.ok("kill", "follower:1", "--detail=story"),
        pattern_of("LearnerLost", kind=wording("word.follower"), sid=1),
        pattern_of("LearnerLost.enough", have=2, voters=3, need=2),
        pattern_of("outcome.same", new=2),
    )
    assert says(lab_cli.ok("up"), "up.missing", nodes="n1")
    after = {node["id"]: node["pid"] for node in lab_cli.status()["nodes"]}
    assert {sid for sid in pids if pids[sid] != after[sid]} == {1}
    assert says(lab_cli.ok("up"), "up.already")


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
            pattern_of("is.LEADING", sid=2),
            "n2  " + pattern_of("NodeEnded.killed"),
            pattern_of("LeaderLost", leader=2),
            pattern_of("VoteChanged", old_leader=1, new_leader=3),
            pattern_of("LeaderEstablished", epoch=2),
            pattern_of("verdict.yes", have=2, voters=3, leader=3, epoch=2),
            pattern_of("outcome.new", old=2, new=3, old_epoch=1, epoch=2),
            "labctl start 2",
        )
        client.retry(client.create, "/after", b"the reign of n3")
        narration = lab_cli.ok("start", "2", "--detail=story")
        assert shows_sync(narration, 2)
        assert_in_order(
            narration,
            r"n2  \? → ● FOLLOWING",
            pattern_of("verdict.yes", have=3, voters=3, leader=3),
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
    assert says(killed, "outcome.none-agreed", have=2, voters=3, need=2)
    assert not says(killed, "why.repair.more")
    assert says(lab_cli.ok("why"), "why.no-leader")
    assert_in_order(
        lab_cli.ok("start", "down"),
        pattern_of("short.LeaderEstablished", epoch=2),
        pattern_of("verdict.yes", have=2, voters=3),
    )


def test_failed_request_names_the_missing_znode(lab_cli: Cli) -> None:
    no_parent_result = lab_cli.run("do", "create /x/y/z 1", "get /x")
    assert says(no_parent_result.stdout, "data.err.NO_PARENT", parent="/x/y")
    assert f"{wording('data.err.NO_NODE', path='/x')}\n" in no_parent_result.stdout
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
        pattern_of("verdict.no", have=0, voters=3),
        pattern_of("outcome.none"),
        "labctl start all",
    )
    assert_in_order(
        cli.ok("start", "all"),
        pattern_of("short.Recovered.why"),
        pattern_of("verdict.yes", have=3, voters=3),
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
    assert_in_order(
        narration,
        pattern_of("plan.mapped"),
        pattern_of("verdict.yes", leader=2, epoch=1),
    )
    lines = cli.ok("config", "1", "--no-comments").splitlines()
    original_lines = (tmp_path / "zoo_sample1.cfg").read_text().splitlines()
    assert all(line in lines or f"# {line}" in lines for line in original_lines)
    assert [line for line in original_lines if line not in lines] == [
        r"dataDir=D:\\zookeeper\\data1"
    ]

    narration = cli.ok("pause", "3", "--detail=story")
    assert_in_order(
        narration,
        "n3  " + pattern_of("NodePaused"),
        pattern_of("LearnerLost", kind=wording("word.follower"), sid=3),
        pattern_of("lost.silent.learner"),
        pattern_of("outcome.same"),
    )
    assert states(cli)[3] == "PAUSED"
    narration = cli.ok("resume", "3", "--detail=story")
    assert_in_order(
        narration,
        "n3  " + pattern_of("NodeResumed"),
        pattern_of("LeaderLost", leader=2),
        r"n3  \? → ● FOLLOWING",
        pattern_of("verdict.yes", have=3, voters=3),
    )

    assert_in_order(
        cli.ok("pause", "leader"),
        pattern_of("NodePaused"),
        pattern_of("verdict.yes", leader=3),
    )
    assert_in_order(
        cli.ok("resume", "2"),
        pattern_of("NodeResumed"),
        pattern_of("verdict.yes", have=3, voters=3),
        pattern_of("outcome.same-joined", new=3, epoch=2),
    )


def test_ls_lists_a_simultaneously_started_lab_and_down_is_idempotent(cli: Cli) -> None:
    narration = cli.up("--lab", "second", "--together")
    assert_in_order(
        narration,
        pattern_of("plan.together", servers=3),
        pattern_of("verdict.yes", have=3, voters=3),
    )
    listing = json.loads(cli.ok("ls", "-o", "json"))
    assert [lab["lab"] for lab in listing["labs"]] == ["second"]
    nodes = listing["labs"][0]["nodes"]
    assert [n["id"] for n in nodes if n["state"] == "LEADING"] in ([2], [3])
    output = cli.ok("down", "--yes", "--lab", "second", "-v")
    assert f"{wording('label.stopped')}  n1, n2, n3" in output
    assert not any(is_alive(node["pid"]) for node in nodes)
    assert says(cli.ok("down", "--yes", "--lab", "second"), "down.nothing")
    assert not list(cli.home.glob("labs/*"))


def test_a_taken_port_is_found_before_anything_starts(cli: Cli) -> None:
    with socket.socket() as port_holder:
        port_holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port_holder.bind(("127.0.0.1", cli.base_port + 101))
        port_holder.listen()
        done = cli.run("up", "--runtime", "process", "--base-port", str(cli.base_port))
    assert done.returncode == 3
    assert says(done.stderr, "port.holder", port=cli.base_port + 101, sid=2)
    assert f"pid {os.getpid()}" in done.stderr
    assert "t+" not in done.stdout  # no event is narrated
    assert cli.run("status").returncode == 4


def test_observers_serve_clients_but_do_not_count_for_quorum(cli: Cli) -> None:
    narration = cli.up("--nodes", "3", "--observers", "1", "--detail=story")
    assert_in_order(
        narration,
        pattern_of("NodeStarted.observer"),
        "n4  ◇ OBSERVING",
        pattern_of("verdict.yes", have=3, voters=3),
    )
    narration = cli.ok("stop", "observers", "--detail=story")
    assert_in_order(
        narration,
        pattern_of("LearnerLost", kind=wording("word.observer"), sid=4),
        pattern_of("LearnerLost.observer"),
        pattern_of("outcome.same"),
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
        if f"n1  {wording('NodeStarted')}" in line:  # two more to come
            break
    up_process.send_signal(signal.SIGINT)
    out, err = up_process.communicate(timeout=60)
    assert up_process.returncode == 130
    assert says(out, "up.rolled-back")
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
        if f"n2  {wording('NodeStarted')}" in line:
            break
    up_process.kill()
    up_process.communicate()
    narration = cli.ok("up")
    assert says(narration, "up.missing")
    # n2 leads, or n3 if it came before that was decided.
    assert says(narration, "verdict.yes", have=3, voters=3)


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
    assert says(process.stderr, "doctor.refused-to-run")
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
    assert says(err, "lab.gone", lab="default")
    assert narration.returncode == 5


def test_leftovers_of_a_killed_down_do_not_block_the_lab(cli: Cli) -> None:
    cli.up()
    folder = cli.home / "labs" / "default"
    (folder / "ending").touch()
    trash_dir = folder.with_name(".default.gone")
    trash_dir.mkdir()
    (trash_dir / "lab.json").write_text((folder / "lab.json").read_text())
    assert says(cli.ok("kill", "1"), "short.NodeEnded.killed")
    labs = json.loads(cli.ok("ls", "-o", "json"))["labs"]
    assert [lab["lab"] for lab in labs] == ["default"]
    assert f"{wording('label.stopped')}  n2, n3" in cli.ok("down", "--yes", "-v")
    assert not trash_dir.exists()
