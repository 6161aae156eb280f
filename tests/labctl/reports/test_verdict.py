"""Every view gives the same verdict, a write confirms it, and its advice works."""

import json
import re
from functools import partial
from random import Random
from unittest.mock import patch

import pytest

from labctl.events.cluster_state import initial_state
from labctl.events.lab_events import network_fault
from labctl.events.quorum import Quorum
from labctl.events.recording import CondensingParser, parse
from labctl.events.verdict import Backoff, Server, decide
from labctl.execution import sandbox
from labctl.execution.context import Caller
from labctl.execution.sandbox import Sandbox
from labctl.i18n.quoting import lab_option
from labctl.i18n.text import text
from labctl.narration.timeline import Timeline
from labctl.narration.verdict import wait_text
from labctl.pictures.entries import Entries
from node.election.machine import RESEND_MAX_MS
from node.events import encode


@pytest.fixture
def box(monkeypatch):
    monkeypatch.setenv("COLUMNS", "300")
    with Sandbox(1) as new_box:
        yield new_box


def output(box, line):
    result = box.run(line)
    assert result.code == 0, result
    return " ".join(result.out.split())


def inject(box, line):
    """Run a fault command without waiting for the timeout that it starts."""
    is_silent = not line.startswith("kill")
    with patch.object(sandbox, "Caller", partial(Caller, settles=not is_silent)):
        print(line, box.run(line).code)  # noqa: T201  (shown with a failure)


def last_scene(box):
    entries = Entries(initial_state(box.records()[0].event.voters, ()))
    for record in box.records():
        entries.add(record)
    return entries.frames.scene


def check_views_and_advice(box):
    """Compare the views with each other and with a write; then follow the advice."""
    status = json.loads(box.run("status --json").out)
    (answer,) = json.loads(box.run("why --json").out)["answers"]
    scene = last_scene(box)
    headline = re.match(r"quorum: \w+", output(box, "status"))[0]
    assert answer["state"].startswith(headline)
    assert status["can_commit"] == scene["quorum"] == (headline == "quorum: yes")
    assert scene["stalled"] == (headline == "quorum: stalled")
    assert answer["waiting"] == (scene["waiting"] and scene["waiting"][0])
    assert (answer["waiting"] or "") in output(box, "status")
    if status["can_commit"]:
        output(box, f"do --node {status['leader']} 'create -s /w 1'")
        return
    if scene["stalled"]:  # otherwise an election may end while the client waits
        for node in status["nodes"]:
            if node["serving"]:
                assert box.run(f"do --node {node['id']} 'create -s /w 1'").code
    for command in re.findall(r"labctl (\w+ [-\w,]*\w)", answer["repair"]):
        print(command, box.run(command).code)  # noqa: T201  (shown with a failure)
    output(box, "wait quorum --timeout 90s")
    output(box, "do --node leader 'create -s /w 1'")


@pytest.mark.parametrize(
    ("faults", "sentence", "advice"),
    [
        (
            "pause 2",
            "n2 is silent. n1, n3 still follow it, so writes hang."
            " They give up after syncLimit × tickTime = 3600 s.",
            "repair labctl resume 2",
        ),
        ("partition 2 / rest", "n2 is silent. n1, n3 still", "repair labctl heal f1"),
        ("pause 1,3", "n1, n3 are silent. n2 still leads", "labctl resume 1,3"),
        ("pause 1;cut 3->2", "n1, n3 are silent.", "labctl heal --all"),
        ("hold 2->1,2->3 --from PROPOSAL", "writes hang: their", "labctl heal f1"),
        ("kill 1,2;pause 3", "2 more must run", "resume 3, then labctl start 1"),
        ("kill 1,2;partition 1 / 2,3", "1 more must run", "labctl start 2"),
    ],
)
def test_status_and_why_name_the_wait_and_the_repair(box, faults, sentence, advice):
    output(box, "up --patient")
    for line in faults.split(";"):
        inject(box, line)
    for view in ("status", "why"):
        assert sentence in output(box, view)
        assert advice in output(box, view)
    check_views_and_advice(box)


def test_released_quorum_field_and_condition_keep_their_meaning(box):
    output(box, "up --patient")
    inject(box, "partition 2 / rest")
    status = json.loads(box.run("status --json").out)
    assert (status["quorum"], status["leader"]) == (True, 2)
    assert not status["can_commit"]
    output(box, "wait quorum")


def test_picture_has_a_timer_for_each_follower_of_a_silent_leader(box):
    output(box, "up --patient")
    inject(box, "pause 2")
    (pause,) = (r for r in box.records() if type(r.event).__name__ == "NodePaused")
    timer = {"since": round(pause.at_ms), "limit": 3_600_000}
    assert last_scene(box)["timers"] == [{"node": sid, **timer} for sid in (1, 3)]
    box.run("resume 2")
    assert last_scene(box)["timers"] == []


def test_candidate_that_cannot_hear_its_voter_is_named(box):
    for line in ("up --nodes 5", "kill 5", "cut 1-4", "kill 3"):
        box.run(line)
    for view in ("status", "why"):
        assert "n4 is cut off from n1, whose vote it needs" in output(box, view)
    assert "no majority agrees" not in output(box, "why")
    check_views_and_advice(box)


def test_server_that_waits_to_vote_again_is_explained():
    led = [Server(sid, True, False, "FOLLOWING", True, 2) for sid in (2, 3)]
    servers = [
        Server(1, True, state="LOOKING"),
        led[0]._replace(state="LEADING"),
        led[1],
    ]
    verdict = decide(servers, Quorum((1, 2, 3)))
    assert (verdict.can_commit, verdict.wait) == (True, Backoff((1,)))
    assert f"up to {RESEND_MAX_MS // 1000} s" in text(wait_text(verdict, 10), "en")
    assert decide(servers, Quorum((1, 2, 3)), [network_fault(1, (2, 3))]).wait is None


def test_hints_name_the_lab_unless_the_environment_does(monkeypatch):
    monkeypatch.setenv("LABCTL_LAB", "mine")
    assert (lab_option("mine"), lab_option("default")) == ("", " --lab default")


def test_condensed_recording_ends_in_the_same_state(box):
    writes = "do" + " 'create -s /w 1'" * 60
    for line in ("up", writes, "kill leader", writes):
        output(box, line)
    records = sorted(box.records(), key=lambda record: record.node)
    lines = [encode(record) for record in records]
    whole = Timeline(parse("", lines))
    condensed = Timeline(CondensingParser().parse("", lines))

    def write_count(timeline):
        return sum("Txns" in type(r.event).__name__ for r in timeline.recording.records)

    assert write_count(condensed) < write_count(whole)
    assert condensed.at(condensed.end) == whole.at(whole.end)


@pytest.mark.slow
@pytest.mark.full(but=["0", "1", "2"])
@pytest.mark.parametrize("seed", range(40))
def test_views_agree_and_advice_works_after_random_faults(box, seed):
    rng = Random(seed)
    sids = range(1, rng.choice((3, 5)) + 1)
    is_patient = seed % 2 == 1
    output(box, f"up --nodes {len(sids)}" + " --patient" * is_patient)
    faults = ["pause {a}", "pause leader", "partition {a} / rest", "cut {a}->{b}"]
    faults += ["cut {a}-{b}", "hold {a}-{b}", "heal {a}-{b}"]
    for sid in rng.sample(sids, rng.randrange(len(sids) - 1)):
        output(box, f"kill {sid}")
    for _ in range(rng.randint(1, len(sids))):
        a, b = rng.sample(sids, 2)
        inject(box, rng.choice(faults).format(a=a, b=b))
    if not is_patient:
        box.run("wait n1=OBSERVING --timeout 15s")  # lets the timeouts pass
    check_views_and_advice(box)
