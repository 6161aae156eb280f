"""Every view gives the same verdict, a write confirms it, and its advice works."""

import json
import re
from functools import partial
from random import Random
from unittest.mock import patch

import pytest

from labctl.base.i18n.quoting import lab_option
from labctl.base.i18n.text import text
from labctl.core.events.cluster_state import ClusterState, NodeState, initial_state
from labctl.core.events.lab_events import FaultSet, network_fault
from labctl.core.events.quorum import Quorum
from labctl.core.events.recording import parse, parse_condensed
from labctl.core.events.verdict.beliefs import Server
from labctl.core.events.verdict.decision import decide
from labctl.core.events.verdict.findings import Backoff, Unexplained
from labctl.core.execution import sandbox
from labctl.core.execution.context import Caller
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration.narrator.narrate import narrate
from labctl.core.narration.timeline import Timeline
from labctl.core.narration.verdict import repair_text, wait_text
from labctl.web.pictures.entries import Entries
from node.election.machine import RESEND_MAX_MS
from node.events.events import LeaderLost, LearnerLost, Record, encode
from node.members.members import JoinProgress
from tests.support.messages import pattern_of, says, wording
from tests.support.seeds import fresh_seeds

HEADLINES = {
    "yes": ("verdict.yes", "why.quorum"),
    "stalled": ("verdict.stalled",),
    "no": ("verdict.no", "why.no-quorum", "why.no-leader"),
}
NEXT = wording("suggest.next")
N2_LEADS = {"leader": 2, "followers": "n1, n3"}
RESUME_THEN_START = wording(
    "repair.then", first="labctl resume 3", second="labctl start 1"
)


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


def headline_of(shown):
    """Return what a view's first words say of the quorum."""
    (headline,) = (
        headline
        for headline, keys in HEADLINES.items()
        if any(re.match(f"(?:. )?{pattern_of(key)}", shown) for key in keys)
    )
    return headline


def check_views_and_advice(box):
    """Compare the views with each other and with a write; then follow the advice."""
    status = json.loads(box.run("status --json").out)
    (answer,) = json.loads(box.run("why --json").out)["answers"]
    scene = last_scene(box)
    headline = headline_of(output(box, "status"))
    assert headline_of(answer["state"]) == headline
    assert status["can_commit"] == scene["quorum"] == (headline == "yes")
    assert scene["stalled"] == (headline == "stalled")
    assert answer["waiting"] == (scene["waiting"] and scene["waiting"][0])
    assert (answer["waiting"] or "") in output(box, "status")
    if says(answer["waiting"] or "", "waiting.SlowHandshakes"):
        assert box.run(f"do --node {status['leader']} 'create -s /w 1'").code
        after = json.loads(box.run("status --json").out)
        leader = status["leader"] - 1
        assert after["nodes"][leader]["zxid"] != status["nodes"][leader]["zxid"]
        return  # the write that opens the session has committed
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


@pytest.mark.system(in_quick=["pause 2*"])
@pytest.mark.parametrize(
    ("faults", "key", "params", "advice"),
    [
        (
            "pause 2",
            "waiting.SilentLeader",
            {**N2_LEADS, "limit": 3600},
            f"{NEXT} labctl resume 2",
        ),
        (
            "partition 2 / rest",
            "waiting.SilentLeader",
            N2_LEADS,
            f"{NEXT} labctl heal f1",
        ),
        ("pause 1,3", "waiting.SilentFollowers", N2_LEADS, "labctl resume 1,3"),
        ("pause 1;cut 3->2", "waiting.SilentFollowers", N2_LEADS, "labctl heal --all"),
        ("hold 2->1,2->3 --from PROPOSAL", "waiting.HeldWrites", {}, "labctl heal f1"),
        (
            "delay leader->* 2h",
            "waiting.SilentLeader",
            N2_LEADS,
            f"{NEXT} labctl heal f1",
        ),
        ("delay 1-2,2-3 40m", "waiting.SlowWrites", N2_LEADS, "labctl heal f1"),
        (
            "hold 2->* --from COMMIT;do 'ls /'",
            "waiting.SilentLeader",
            N2_LEADS,
            "labctl heal f1",
        ),
        ("kill 1,2;pause 3", None, {}, RESUME_THEN_START),
        ("kill 1,2;partition 1 / 2,3", None, {}, "labctl start 2"),
    ],
)
def test_status_and_why_name_the_wait_and_the_repair(box, faults, key, params, advice):
    output(box, "up --patient")
    for line in faults.split(";"):
        inject(box, line)
    for view in ("status", "why"):
        if key:
            assert says(output(box, view), key, **params)
        else:
            assert headline_of(output(box, view)) == "no"
        assert advice in output(box, view)
    check_views_and_advice(box)


def test_hold_stalls_nothing_before_its_first_commit(box):
    output(box, "up --patient")
    inject(box, "hold 2->* --from COMMIT")
    assert "quorum: yes (3/3" in output(box, "status")
    assert last_scene(box)["quorum"]


@pytest.mark.system
def test_slow_disks_are_named_before_and_after_the_leader_steps_down(box):
    output(box, "up --nodes 5")
    output(box, "disk followers --fsync-delay 60s")
    for headlines in (["stalled"], ["no", "stalled"]):
        for view in ("status", "why"):
            shown = output(box, view)
            assert shown.startswith("✗ ")
            assert headline_of(shown) in headlines
            assert "f1 (disk fsync-delay 60000 ms)" in shown
            assert f"{NEXT} labctl heal f1" in shown
            assert not says(shown, "waiting.Backoff")
        assert box.run("do --node leader 'create /w 1'").code
        output(box, "wait no-quorum")
    check_views_and_advice(box)


@pytest.mark.parametrize("faults", ["", "kill 1"])
def test_slow_disk_of_the_leader_matters_when_its_ack_is_needed(box, faults):
    for line in filter(None, ("up", faults, "disk leader --fsync-delay 15s")):
        output(box, line)
    shown = output(box, "status")
    assert headline_of(shown) == "yes"
    assert says(shown, "waiting.SlowCommits", seconds=15) == bool(faults)
    assert says(shown, "waiting.SlowHandshakes") == bool(faults)
    check_views_and_advice(box)


@pytest.mark.parametrize(
    "fault",
    [
        FaultSet("f1", "delay", (2, 3), ("2>3",), "4000 ms", 0),
        FaultSet("f1", "disk", (3,), (), "fsync-delay 4000 ms", 0),
        FaultSet("f1", "lose", (2, 3), ("2>3",), "9 × NOTIFICATION", 0),
        FaultSet("f1", "limit", (3,), (), "0.01 CPU", 0),
    ],
    ids=lambda fault: fault.kind,
)
def test_back_off_is_not_blamed_while_a_fault_may_be_the_cause(fault):
    servers = [Server(sid, True, state="LOOKING") for sid in (1, 2, 3)]
    verdict = decide(servers, Quorum((1, 2, 3)), [fault])
    assert f"Still active: f1 ({fault.kind} " in text(wait_text(verdict), "en")
    assert verdict.repair.heal == ("f1",)


@pytest.mark.parametrize(
    ("unplugged", "sentence"),
    [((1, 2), "n1, n2 are silent. n3 still leads"), ((1, 3), "n3 is silent.")],
)
def test_disconnected_servers_are_the_silent_ones(unplugged, sentence):
    servers = [Server(sid, True, False, "FOLLOWING", True, 3) for sid in (1, 2, 3)]
    servers[2] = servers[2]._replace(state="LEADING")
    faults = [network_fault(sid, tuple({1, 2, 3} - {sid})) for sid in unplugged]
    verdict = decide(servers, Quorum((1, 2, 3)), faults)
    assert text(wait_text(verdict), "en").startswith(sentence)


@pytest.mark.parametrize(
    ("n1_runs", "leader", "advice"),
    [(True, 2, "bring host h2 back"), (False, None, "labctl start 1")],
)
def test_no_command_is_advised_for_a_server_on_a_silent_host(n1_runs, leader, advice):
    state = "FOLLOWING" if leader else "LOOKING"
    servers = [
        Server(1, n1_runs, False, state, bool(leader), leader),
        Server(2, False),
        Server(3, True, False, state, bool(leader), leader),
    ]
    verdict = decide(servers, Quorum((1, 2, 3)), [network_fault(2, (1, 3), "h2")])
    assert text(repair_text(verdict), "en").startswith(f"{advice}: ")


@pytest.mark.system
def test_banner_about_two_crowns_follows_the_verdict(box):
    for line in ("up --nodes 5", "pause leader"):
        output(box, line)
    assert says(last_scene(box)["alarm"]["why"][0], "caption.deposed.why")
    inject(box, "partition leader / rest")
    assert last_scene(box)["stalled"]
    assert says(last_scene(box)["alarm"]["why"][0], "caption.deposed.stalled")


def reason_for(event, *peers):
    """Narrate an event of the first of these servers."""
    cluster = ClusterState({peer.sid: peer for peer in peers})
    line = narrate(cluster, Record("", "", peers[0].sid, "", 1, 0.0, (), "", event))
    return f"{text(line.what, 'en')}: {text(line.why, 'en')}"


def test_only_an_observer_loses_an_observer_master():
    peer = NodeState(4, voter=True, up=True, leader=5)
    lost = LeaderLost(3, "closed", 0)
    assert "lost its leader n3" in reason_for(lost, peer)
    assert "observer master n3" in reason_for(lost, peer._replace(voter=False))


def test_follower_that_joins_another_leader_had_finished_synchronizing():
    leader = NodeState(3, voter=True, up=True, phase="broadcast")
    peer = NodeState(1, voter=True, up=True, phase="synchronization", leader=2)
    lost = LearnerLost(1, False, "silent", 1, 2, 3)
    assert "within syncLimit" in reason_for(lost, leader, peer)
    assert "before the sync" in reason_for(lost, leader, peer._replace(leader=3))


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


@pytest.mark.system
def test_candidate_that_cannot_hear_its_voter_is_named(box):
    for line in ("up --nodes 5", "kill 5", "cut 1-4", "kill 3"):
        box.run(line)
    for view in ("status", "why"):
        assert says(output(box, view), "waiting.UnheardVotes", candidate=4, voters="n1")
    check_views_and_advice(box)


def test_server_that_waits_to_vote_again_is_explained():
    led = [Server(sid, True, False, "FOLLOWING", True, 2) for sid in (2, 3)]
    servers = [
        Server(
            1, True, state="LOOKING", progress=JoinProgress(voted_ms=1, resend_ms=6400)
        ),
        led[0]._replace(state="LEADING", progress=JoinProgress(changed_ms=2)),
        led[1],
    ]
    verdict = decide(servers, Quorum((1, 2, 3)))
    assert (verdict.can_commit, verdict.wait) == (True, Backoff((1,)))
    assert f"up to {RESEND_MAX_MS // 1000} s" in text(wait_text(verdict), "en")
    assert decide(servers, Quorum((1, 2, 3)), [network_fault(1, (2, 3))]).wait is None
    asked_since = servers[0].progress._replace(voted_ms=3)
    servers[0] = servers[0]._replace(progress=asked_since)
    assert decide(servers, Quorum((1, 2, 3))).wait == Unexplained((1,))


def test_hints_name_the_lab_unless_the_environment_does(monkeypatch):
    monkeypatch.setenv("LABCTL_LAB", "mine")
    assert (lab_option("mine"), lab_option("default")) == ("", " --lab default")


@pytest.mark.system
def test_condensed_recording_ends_in_the_same_state(box):
    writes = "do" + " 'create -s /w 1'" * 60
    for line in ("up", writes, "kill leader", writes):
        output(box, line)
    records = sorted(box.records(), key=lambda record: record.node)
    lines = [encode(record) for record in records]
    whole = Timeline(parse("", lines))
    condensed = Timeline(parse_condensed("", lines))

    def write_count(timeline):
        return sum("Txns" in type(r.event).__name__ for r in timeline.recording.records)

    assert write_count(condensed) < write_count(whole)
    assert condensed.at(condensed.end) == whole.at(whole.end)


@pytest.mark.slow
@pytest.mark.full(in_system=["0", "1", "2"])
@pytest.mark.parametrize("seed", [*range(8), *fresh_seeds(32)])
def test_views_agree_and_advice_works_after_random_faults(box, seed):
    rng = Random(seed)
    sids = range(1, rng.choice((3, 5)) + 1)
    is_patient = seed % 2 == 1
    output(box, f"up --nodes {len(sids)}" + " --patient" * is_patient)
    faults = ["pause {a}", "pause leader", "partition {a} / rest", "cut {a}->{b}"]
    faults += ["cut {a}-{b}", "hold {a}-{b}", "heal {a}-{b}"]
    faults += ["delay {a}->* 2h", "delay {a}-{b} 2h"]
    if not is_patient:  # no disk is slower than a patient lab's syncLimit
        faults += ["disk {a},{b} --fsync-delay 60s"]
    for sid in rng.sample(sids, rng.randrange(len(sids) - 1)):
        output(box, f"kill {sid}")
    for _ in range(rng.randint(1, len(sids))):
        a, b = rng.sample(sids, 2)
        inject(box, rng.choice(faults).format(a=a, b=b))
    if not is_patient:
        box.run("wait n1=OBSERVING --timeout 15s")  # lets the timeouts pass
    check_views_and_advice(box)
