"""`why`, `votes`, `log`, `watch` and `replay` on a lab of real processes."""

import json
import signal
import time

import pytest

from labctl.core.events.recording import Recording
from labctl.core.lab.runs import load
from labctl.web.pictures.messages import BROADCAST
from labctl.web.pictures.spacetime import full_scope, layout
from node.events.events import TxnsCommitted
from node.txn_ranges import WINDOW_MS
from tests.labctl.core.events.test_causal_order import check_pictures
from tests.support.messages import says, wording
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e


def test_each_write_is_drawn_as_proposal_ack_commit(lab_cli: Cli) -> None:
    for number in range(3):
        time.sleep(WINDOW_MS / 1000)  # quiet: else a node sums up what it did
        lab_cli.ok("do", f"create /q{number} 1")
    # A client is answered before every follower has committed its write.
    last_zxid = max(int(node["zxid"], 16) for node in lab_cli.status()["nodes"])
    wait_for(lambda: committers(lab_cli, last_zxid) == {1, 2, 3}, "three commits")
    run = load_recording(lab_cli)
    arrows = layout(run, full_scope(run)).arrows
    kinds: dict[str, list[str]] = {}
    for item in sorted(arrows, key=lambda item: (item.y2, item.y1)):
        if item.arrow.purpose == BROADCAST:
            kind, _, zxid = item.arrow.label.partition(" ")
            kinds.setdefault(zxid, []).append(kind)
    assert len(kinds) >= 9, "three writes, and a session's two for each"
    for sequence in kinds.values():
        assert sequence[0] == "PROPOSAL"
        assert sequence.count("PROPOSAL") == sequence.count("COMMIT") == 2
        assert sequence.index("ACK") < sequence.index("COMMIT")


def committers(cli: Cli, zxid: int) -> set[int]:
    """Return the nodes that have recorded their commit of this transaction."""
    return {
        record.node
        for record in load_recording(cli).records
        if isinstance(record.event, TxnsCommitted) and record.event.last >= zxid
    }


def load_recording(cli: Cli) -> Recording:
    file = cli.home / "run.jsonl"
    cli.ok("export", "--format", "jsonl", "-o", str(file))
    return load(file)


def test_why_traces_a_restarted_follower_back_to_the_start_command(
    lab_cli: Cli,
) -> None:
    lab_cli.ok("kill", "1")
    lab_cli.ok("start", "1")
    (answer,) = json.loads(lab_cli.ok("why", "1", "-o", "json"))["answers"]
    assert "labctl start 1" in answer["chain"][0]["what"]
    assert answer["chain"][1]["kind"] == "NodeStarted"


def test_expired_pause_is_recorded_as_resumed(lab_cli: Cli) -> None:
    lab_cli.ok("pause", "3", "--for", "1s")
    lab_cli.ok("wait", "synced")
    assert "PAUSED" not in lab_cli.ok("why", "3")
    story = lab_cli.ok("replay", "latest", "--speed", "0")
    paused, resumed = (f"n3  {wording(key)}" for key in ("NodePaused", "NodeResumed"))
    assert story.index(paused) < story.index(resumed)


@pytest.mark.slow
def test_faults_are_recorded_as_repeatable_commands(lab_cli: Cli) -> None:
    lab_cli.ok("cut", "3->1", "--for", "1s")
    lab_cli.ok("hold", "2->*", "--from", "COMMIT", "--for", "1s")
    lab_cli.ok("delay", "1-2", "20ms", "--for", "1s")
    lab_cli.ok("partition", "1", "/", "2,3", "--for", "1s")
    story = lab_cli.ok("replay", "latest", "--speed", "0")
    assert [
        line.partition("$ labctl ")[2].split("  ")[0]
        for line in story.splitlines()
        if "$ labctl" in line
    ][-4:] == [
        'cut "3->1" --for 1s',
        'hold "2->1,2->3" --from COMMIT --for 1s',
        "delay 1-2 20ms --for 1s",
        "partition 1 / 2,3 --for 1s",
    ]


def test_wire_level_shows_annotated_packet_bytes(lab_cli: Cli) -> None:
    story = lab_cli.ok("stop", "1", "--level", "wire") + lab_cli.ok(
        "start", "1", "--level", "wire"
    )
    assert "type 11 FOLLOWERINFO" in story
    assert "state LOOKING" in story
    assert "00 00 00 0c             type 12 UPTODATE" in story
    assert "type 12 UPTODATE" not in lab_cli.ok("restart", "1")
    assert "type 12 UPTODATE" in lab_cli.ok(
        "replay", "latest", "--speed", "0", "--level", "wire"
    )
    result = lab_cli.run("watch", "--level", "bits")
    assert result.returncode == 2


def test_watch_follows_a_failover_and_exits_cleanly_on_ctrl_c(lab_cli: Cli) -> None:
    watcher = lab_cli.popen("watch", "--columns")
    assert watcher.stdout is not None
    assert "n1 ● FOLLOWING" in watcher.stdout.readline()
    lab_cli.ok("kill", "leader")
    for line in watcher.stdout:
        assert len(line.rstrip("\n")) <= 80
        if says(line, "LeaderEstablished", epoch=2):
            break
    else:
        raise AssertionError("the new reign was not told")
    watcher.send_signal(signal.SIGINT)
    out, err = watcher.communicate(timeout=60)
    assert watcher.returncode == 130, err
    assert "Traceback" not in out + err


def test_diagrams_of_a_busy_lab_keep_causal_order(cli: Cli) -> None:
    cli.up()
    cli.ok("load", "--clients", "4", "--rate", "400", "--mix", "r10w90", "--for", "2s")
    check_pictures(load_recording(cli))


@pytest.mark.slow
def test_run_is_recorded_explained_replayed_and_diffed(cli: Cli) -> None:
    cli.up()
    reason = wording("short.VoteChanged.higher-id", new_leader=2)
    assert says(
        cli.ok("why", "leader"),
        "short.why.against",
        winner=2,
        losers="n1",
        reason=reason,
    )
    assert says(cli.ok("why", "3"), "why.joined", leader=2)
    cli.ok("kill", "leader")
    explanation = json.loads(cli.ok("why", "leader", "-o", "json"))
    (answer,) = explanation["answers"]
    kinds = [link["kind"] for link in answer["chain"]]
    assert answer["node"] == 3
    assert kinds[:2] == ["VerbGiven", "NodeEnded"]
    assert says(cli.ok("votes"), "votes.decided", sid=3, state="LEADING")
    assert "✕ DOWN" in cli.ok("why", "2")
    assert says(cli.ok("explain", "quorum"), "explain.live")
    log = json.loads(cli.ok("log", "-o", "json"))
    assert log["v"] == 1
    first = _down_and_get_run_id(cli)
    cli.up()
    second = _down_and_get_run_id(cli)
    runs = json.loads(cli.ok("runs", "-o", "json"))["runs"]
    assert [run["id"] for run in runs] == [first, second]
    story = cli.ok("replay", first)
    assert says(story, "LeaderEstablished", epoch=2)
    assert "$ labctl kill leader" in story
    diff_result = cli.run("diff", first, second)
    assert diff_result.returncode == 1
    assert "$ labctl kill leader" in diff_result.stdout
    assert cli.run("diff", first, first).returncode == 0


def _down_and_get_run_id(cli: Cli) -> str:
    output = cli.ok("down", "--yes", "-v")
    line = next(line for line in output.splitlines() if "labctl replay" in line)
    return line.partition("labctl replay ")[2].split()[0]
