"""labctl's explanations are true, and the reason checker detects false ones."""

import re

import pytest

from labctl.base.i18n import text as phrase
from labctl.core.events.cluster_state import initial_state
from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.entries import Entries
from simulator.bugs.plant import BUGS
from tests.labctl.core.narration.reasons.sequences import (
    SEQUENCE_COUNT,
    check,
    random_commands,
)
from tests.support.messages import says, wording
from tests.support.seeds import fresh_seeds

BATCH_SIZE = 25  # random sequences in one test
CUT_OFF_LEADER_COMMANDS = ["up", "do 'create /a 1' 'get /a'", "partition leader / rest"]
STEP_DOWN_COMMANDS = ["up --nodes 4", "kill follower:1 follower:2"]
RESTART_COMMANDS = ["up", "partition 1 / rest", "restart 1"]
TWO_LEADERS_COMMANDS = ["up --bug half-is-enough", "partition 1 / rest"]


ONE_WAY_COMMANDS = ["up --nodes 4", "kill 2", "cut '1->3' --for 12s"]
EMPTY_LOG_COMMANDS = [
    "up",
    "partition leader / rest",
    "do --node 1 'create /a 1'",
    "heal --all",
]
OLDER_EPOCH_COMMANDS = [
    "up",
    "restart 2",
    "kill all",
    "wipe 2,3 --yes --out-of-model",
    "start 2,3",
    "start 1",
]


WEIGHTED = "up -f SETTINGS(group.1=1:2:3,weight.1=2)"
WEIGHTLESS = "up --nodes 4 --observers 1 -f SETTINGS(group.1=1:2:3:4,weight.1=0)"


def captions(sandbox, voters=(1, 2, 3)):
    entries = Entries(initial_state(voters, ()))
    entry_captions = (
        entries.add(record).get("caption") for record in sandbox.records()
    )
    return [
        (caption["what"][0], caption["why"] and caption["why"][0])
        for caption in entry_captions
        if caption
    ]


@pytest.mark.parametrize(
    "commands",
    [
        CUT_OFF_LEADER_COMMANDS,
        STEP_DOWN_COMMANDS,
        RESTART_COMMANDS,
        TWO_LEADERS_COMMANDS,
        EMPTY_LOG_COMMANDS,
        ONE_WAY_COMMANDS,
        OLDER_EPOCH_COMMANDS,
    ],
)
@pytest.mark.smoke
def test_explanation_checker_covers_all_outputs_and_finds_no_errors(commands):
    checker = check(commands)
    assert checker.findings == []
    sources = {"narration", "summary", "closing", "caption", "frame"}
    sources |= {"why", "why --event", "votes"}
    assert set(checker.checked_counts) == sources


@pytest.mark.system(in_quick=["observer", "slow-leader", "healed", "weights"])
@pytest.mark.parametrize(
    ("commands", "reached"),
    [
        pytest.param(["up --observers 1", "kill leader"], "has no vote", id="observer"),
        pytest.param(
            ["up", "kill 1", "disk leader --fsync-delay 12s"],
            "quorum: yes (2/3",
            id="slow-leader",
        ),
        pytest.param(
            ["up", "kill 1", "disk follower --fsync-delay 12s"],
            "quorum: stalled",
            id="slow-follower",
        ),
        pytest.param(
            ["up", "partition 1 / 2 / 3", "heal --all"], "leads epoch 2", id="healed"
        ),
        pytest.param([WEIGHTED, "partition 3 / rest"], "and weights", id="weights"),
        pytest.param(
            [WEIGHTLESS, "kill 2", "start 2", "pause leader --for 12s", "wait 3s"],
            "cannot be elected",
            id="weight-0",
        ),
        pytest.param(
            [WEIGHTLESS, "partition 5 / 1,2 / rest"], "reaches none", id="no-group"
        ),
    ],
)
def test_explanations_hold_for_unusual_members_and_faults(commands, reached):
    checker = check(commands)
    assert checker.findings == []
    assert any(reached in str(sentence) for sentence in checker.sentences)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("commands", "key", "false_sentence"),
    [
        (
            CUT_OFF_LEADER_COMMANDS,
            "why.reach",
            "over n3: n2's vote is better: same epoch 1, same zxid 0x100000003,"
            " higher id",
        ),
        (
            CUT_OFF_LEADER_COMMANDS,
            "LeadershipLost.no-quorum",
            "need {need}: nobody may lead",
        ),
        (
            CUT_OFF_LEADER_COMMANDS,
            "rule.higher-id",
            "n{voter} heard n2: n3 has a newer zxid, 9",
        ),
        (CUT_OFF_LEADER_COMMANDS, "ElectionDecided.for", "the newer server is better"),
        (
            TWO_LEADERS_COMMANDS,
            "caption.deviation.need",
            "It has 1 of 3 votes. That is more than half: a majority.",
        ),
        (TWO_LEADERS_COMMANDS, "deviation", "{count}"),
        (
            ONE_WAY_COMMANDS,
            "caption.uncounted.why",
            "Each server counts for itself. It needs {need} votes, and sees only those"
            " of n1, n4.",
        ),
        (
            EMPTY_LOG_COMMANDS,
            "short.SyncPlanned.empty",
            "too far behind, so it gets all the data",
        ),
        (
            CUT_OFF_LEADER_COMMANDS,
            "LearnerLost.enough",
            "{have} of {voters} remain, need {need}: still a majority, it stays leader",
        ),
        (
            OLDER_EPOCH_COMMANDS,
            "caption.older-epoch.why",
            "It has accepted epoch {epoch}, and n{leader} leads the older epoch"
            " {accepted}.",
        ),
        (CUT_OFF_LEADER_COMMANDS, "ClientDid.why", "answered in 1{took} ms"),
        ([WEIGHTED], "why.count", "nNone counted {count}."),
        (
            [WEIGHTED],
            "counted.groups",
            "{votes}: more than half of group {won}; 2 of {groups} groups, need {need}",
        ),
        (STEP_DOWN_COMMANDS, "lost.closed", "its connection closed: it exited"),
        (
            RESTART_COMMANDS,
            "outcome.same-without",
            "n{new} stays leader in epoch {epoch}: the servers that were LOOKING"
            " have joined it",
        ),
        (
            CUT_OFF_LEADER_COMMANDS,
            "short.VoteChanged.higher-id",
            "n{new_leader} was in a later term: epoch {new_epoch} > {old_epoch}",
        ),
    ],
)
def test_explanation_checker_detects_a_false_statement(
    monkeypatch, commands, key, false_sentence
):
    true_sentence = phrase._template
    monkeypatch.setattr(
        phrase,
        "_template",
        lambda name, lang: false_sentence if name == key else true_sentence(name, lang),
    )
    # Its cache would hide the false sentence from this test, and show it to later ones.
    uncached = phrase._render_without_params.__wrapped__
    monkeypatch.setattr(phrase, "_render_without_params", uncached)
    assert check(commands).findings


def test_why_command_compares_only_votes_that_the_node_received():
    with Sandbox() as sandbox:
        sandbox.run("up")
        sandbox.run("partition leader / rest")
        why_output = sandbox.run("why 2 --detail story").out
        elected = sandbox.run("why 3 --detail story").out
    assert "n2 reaches only 1 of 3 voters (n2), and a majority is 2" in why_output
    assert "f1 (partition 2 / 1,3) cuts n2 off from n1, n3" in why_output
    assert "is better" not in why_output
    assert "over n1: n3's vote is better: same epoch 1, same zxid 0x0" in elected


@pytest.mark.system(in_quick=["remove leader"])
@pytest.mark.parametrize("command", ["remove leader", "reconfig 2=observer"])
def test_why_explains_a_handover(command):
    commands = ["up --dynamic", command]
    with Sandbox() as sandbox:
        for line in commands:
            sandbox.run(line)
        for question in ("why", "why 1", "why 3"):
            answer = sandbox.run(question).out
            assert "n2 handed over to n3 without an election" in answer
            assert f"$ labctl {command}" in answer
        _, _, handover = sandbox.run("replay -v").out.partition(command)
        assert "LEADING" in handover
        assert not re.search("LEADING +that is the election result", handover)
    assert check(commands).findings == []


@pytest.mark.system
@pytest.mark.parametrize(
    ("up", "partition", "key", "side"),
    [
        (
            "up --nodes 5",
            "1,2 / rest",
            "side.mute",
            {"part": "n1, n2", "voters": 5, "need": 3},
        ),
        ("up", "2 / rest", "side.leads", {"part": "n1, n3", "voters": 3, "need": 2}),
    ],
    ids=["minority", "majority"],
)
def test_closing_lines_count_a_voter_whose_pause_ended_meanwhile(
    up, partition, key, side
):
    checker = check([up, "pause 1 --for 15s", f"partition {partition}"])
    assert checker.findings == []
    assert any(
        says(str(sentence), key, have=2, **side) for sentence in checker.sentences
    )


@pytest.mark.system
def test_command_waits_for_an_observer_whose_pause_ended_meanwhile():
    checker = check(["up --observers 1", "pause 4 --for 12s", "partition 2 / rest"])
    assert checker.findings == []
    side = wording(
        "side.leads", part="n1, n3, n4", have=2, voters=3, need=2, leader=3, epoch=2
    )
    assert side in checker.sentences


@pytest.mark.system
def test_held_commit_stalls_a_leader_without_a_spare_follower():
    hold = "hold '2->3' --from COMMIT"
    checker = check(["up", "kill 1", hold, "do --node 2 --async 'create /a 1'"])
    assert checker.findings == []
    assert wording("verdict.stalled") in checker.sentences


def test_closing_lines_and_repair_of_two_servers_are_checked():
    checker = check(["up --nodes 2", "kill 1"])
    assert checker.findings == []
    assert "quorum: no (0/2 voters serving, need 2)" in checker.sentences
    assert "labctl start 1: a quorum needs 1 more voter" in checker.sentences


def test_caption_of_a_read_shows_the_returned_value():
    with Sandbox() as sandbox:
        sandbox.run("up")
        sandbox.run("do 'create /hello world' 'get /hello' 'create /empty'")
        headings = [caption for caption, _ in captions(sandbox)]
        assert "A client reads hello=world from n1." in headings
        assert "The client hears: hello=world is saved." in headings
        assert headings[-1] == "The client hears: empty is saved."


@pytest.mark.system
def test_split_brain_report_names_the_changed_quorum_rule():
    with Sandbox() as sandbox:
        for command in TWO_LEADERS_COMMANDS:
            sandbox.run(command)
        for view in ("status", "why"):
            assert says(sandbox.run(view).out, "verdict.split-brain", leaders="n1, n2")
        assert (
            wording("caption.elected", node=1),
            wording("caption.deviation.need", voters=3, majority=2),
        ) in captions(sandbox)


def test_random_command_sequences_cover_all_ensemble_sizes_and_bugs():
    first_commands = " ".join(
        f"{random_commands(seed)[0]} " for seed in range(SEQUENCE_COUNT)
    )
    expected = [f"--nodes {voters} " for voters in range(2, 8)]
    expected += ["--config ", "--observers 2 ", "group.3=", "=0"]
    expected += [f"--bug {name} " for name in BUGS]
    assert [option for option in expected if option not in first_commands] == []


@pytest.mark.torture
@pytest.mark.parametrize("first", [0, *fresh_seeds(19, step=BATCH_SIZE)])
def test_random_command_sequences_produce_no_false_explanation(first):
    for seed in range(first, first + BATCH_SIZE):
        commands = random_commands(seed)
        assert check(commands, seed).findings == [], f"check({commands}, {seed})"


@pytest.mark.slow
def test_write_truncated_from_a_majority_of_disks_is_not_blamed_on_a_wipe():
    restart = ["kill all", "heal --all"]
    commands = [
        "up --nodes 5 --patient",
        "do 'create /a 1'",
        "do --async --later --node leader --session-timeout 40s 'create /b 1'",
        *(f"hold 3->{sid} --from PROPOSAL" for sid in (2, 4, 5)),
        *("send", *restart),
        *("hold 5->* --from NEWLEADER", "start 2 4 5", *restart),
        *("hold 3->1 --from NEWLEADER", "start 1 2 3", *restart),
        *("start 1 4 5", "start 2 3"),
    ]
    with Sandbox(seed=1) as sandbox:
        for command in commands:
            sandbox.run(command)
        reasons = dict(captions(sandbox, voters=(1, 2, 3, 4, 5)))
    for sid in (1, 2, 3):
        dropped = wording("caption.dropped", node=sid, write="b=1")
        assert reasons[dropped] == wording("caption.dropped.safe")


@pytest.mark.system
def test_closing_lines_name_no_leader_that_only_a_changed_rule_has_made():
    up = "up --nodes 2 --together --bug half-is-enough"
    checker = check([up, "cut '2->1' --for 12s", "start all"])
    assert checker.findings == []
    assert any(says(str(line), "verdict.split-brain") for line in checker.sentences)


@pytest.mark.slow
def test_captions_of_a_batch_too_large_to_list_are_checked():
    opening = "do --node 2 --async --session-timeout 4s 'create -e /s 1'"
    checker = check(["up --nodes 2", "disk leader --fsync-delay 12s", opening])
    assert checker.findings == []
    assert any("×" in str(sentence) for sentence in checker.sentences)
