"""The diagram shows each write as a block, hollow until a majority has logged it."""

import pytest

from labctl.core.events.sessions import Sessions
from labctl.site.recording import record
from labctl.web.pictures.client import Clients
from labctl.web.pictures.frames import apply_changes
from labctl.web.pictures.writes import Write
from node.events.client_events import ClientDid
from node.events.events import Record, TxnsProposed
from tests.support.messages import says, wording

CREATE_COMMAND = 'do --node 1 "create /x 1"'


def scenes(recording):
    scene = recording["scene"]
    for entry in recording["entries"]:
        scene = apply_changes(scene, entry.get("changes", {}))
        yield scene


def headings(recording):
    entries = recording["entries"]
    return [entry["caption"]["what"][0] for entry in entries if "caption" in entry]


def test_write_is_drawn_as_safe_once_a_majority_has_logged_it():
    recording, last = record(["up"], [CREATE_COMMAND, 'do "get /x"'])
    seen = set()
    for scene in scenes(recording):
        blocks = [block for disk in scene["blocks"].values() for block in disk]
        seen |= {(len(blocks), block["safe"]) for block in blocks}
    assert seen == {(1, False), (2, True), (3, True)}
    receipts = [(receipt["label"], receipt["status"]) for receipt in last["receipts"]]
    assert receipts == [("x=1", "ok"), ("x=1", "read")]


def test_session_transactions_are_drawn_only_if_they_decide_an_election():
    setup = ["up", CREATE_COMMAND, "kill 3", 'do "get /x"', "kill 2"]
    recording, last = record(setup, ["start 3"])
    (marks, *_) = [scene["marks"] for scene in scenes(recording) if scene["marks"]]
    assert marks[1] == marks[3] + 2
    assert (last["leader"], last["marks"]) == (1, {})


@pytest.mark.system
def test_write_that_a_follower_never_logs_is_in_memory_until_a_snapshot():
    setup = ["up --bug diff-never-logged", CREATE_COMMAND, "kill 3", 'do "set /x 2"']

    def blocks_on_n3(*commands):
        _, last = record(setup, ["start 3", *commands])
        return [(block["label"], "unlogged" in block) for block in last["blocks"][3]]

    assert blocks_on_n3() == [("x=1", False), ("x=2", True)]
    assert blocks_on_n3("kill 3") == [("x=1", False)]
    # A new leader takes a snapshot, and that is what n3 recovers from.
    assert blocks_on_n3("kill 2", "kill 3") == [("x=1", False), ("x=2", False)]


def test_recording_may_leave_a_write_unanswered():
    setup = ["up", CREATE_COMMAND, 'do --client C "get /x"', 'hold "2->*"']
    _, last = record(setup, ['do --client C "set /x 2"'])
    assert last["receipts"][-1]["status"] == "unknown"


def test_sequential_znodes_are_told_apart_by_their_numbers():
    create = 'do "create -s /long-name- a"'
    recording, last = record(["up"], [create, create])
    labels = ["long-…0=a", "long-…1=a"]
    assert [block["label"] for block in last["blocks"][1]] == labels
    assert headings(recording)[-1] == f"The client hears: {labels[1]} is saved."


def test_listing_of_children_is_not_captioned_as_ok():
    recording, _ = record(["up"], ['do "ls /"'])
    (caption,) = [item["caption"] for item in recording["entries"] if "caption" in item]
    assert "lists the znode's children" in caption["why"][0]


def test_killing_all_servers_produces_a_single_caption():
    recording, _ = record(["up"], ["kill all"])
    assert headings(recording) == ["n1, n2, n3 are down."]


@pytest.mark.system
def test_every_change_of_a_displayed_vote_gets_a_caption():
    recording, _ = record(["up --nodes 5", CREATE_COMMAND], ["partition 3,4 / rest"])
    changes = [
        text for text in headings(recording) if says(text, "caption.vote.id", node=1)
    ]
    assert changes == [wording("caption.vote.id", node=1, new=new) for new in (2, 5)]


def test_caption_explains_why_a_deposed_leader_cannot_commit():
    prepare = 'do --async --later --node 2 --session-timeout 40s "set /x 2"'
    recording, _ = record(
        ["up", CREATE_COMMAND, prepare, "pause 2"], ["send", "resume 2"]
    )
    assert "a majority has joined a newer epoch" in str(recording["entries"])


def test_new_epoch_caption_appears_when_the_leader_is_drawn_with_it():
    recording, _ = record(["up", "kill 3", CREATE_COMMAND, "kill 2"], ["start 3"])
    frames = zip(recording["entries"], scenes(recording), strict=True)
    first = next(entry for entry, scene in frames if scene["servers"][1]["epoch"] == 2)
    assert first["caption"]["what"][0] == "n1 begins epoch 2."
    assert headings(recording)[-2:] == [
        "n1 sends n3 a full copy of its data.",
        "n1 has established epoch 2.",
    ]


def test_pausing_a_node_produces_one_caption_and_then_its_timeout():
    recording, _ = record(["up"], ["pause 1"])
    assert headings(recording) == [
        "n1 freezes.",
        "n2 gets no answer from n1, and times out.",
    ]


def test_majority_overlap_is_not_drawn_if_the_last_write_was_lost():
    setup = ["up", CREATE_COMMAND, "kill 3", 'do "set /x 2"', "kill all"]
    recording, _ = record([*setup, "wipe 1 --out-of-model"], ["start 1 3"])
    assert "n3 is elected." in headings(recording)
    assert not any(scene["majorities"] for scene in scenes(recording))


def test_added_server_is_captioned_as_following_and_then_as_a_voter():
    recording, _ = record(["up --dynamic"], ["add 4"])
    assert headings(recording) == [
        "n4 is added.",
        "n4 starts.",
        "n4 learns that n2 was elected.",
        "n2 proposes the new list, which needs two majorities.",
        "The voters are now n1, n2, n3, n4.",
    ]


def test_picture_shows_a_named_client_and_the_end_of_its_session():
    commands = ['do --client A "create -e /x 1"', "expire client:A"]
    recording, last = record(["up"], commands)
    assert [(r["client"], r["label"]) for r in last["receipts"]] == [("A", "x=1")]
    assert "A asks n1: create /x 1" in headings(recording)
    ended = "A session ends, and its ephemeral znodes are deleted."
    assert headings(recording).count(ended) == 1


def test_each_session_is_a_client_of_its_own():
    one_session = 'do --node 1 "create /x 1" "get /x"'
    _, last = record(["up", "kill 3"], [one_session, 'call "get /x"'])
    senders = [(receipt["client"], receipt["node"]) for receipt in last["receipts"]]
    assert senders == [("1", 1), ("1", 1), ("", 1), ("", 2)]  # `call` has no session


def test_write_is_not_shown_as_pending_if_its_reply_precedes_its_proposal():
    def record_of(event):
        return Record("id", "lab", 1, "boot", 1, 0.0, (), "", event)

    client = Clients()
    reply = ClientDid("do", 1, "create", "/x", "1", "ok 0x5", 0.0, 1.0)
    client.update(1, record_of(reply), [], Sessions())
    client.update(
        2, record_of(TxnsProposed(5, 5, 1)), [Write(5, "/x", "x=1", 1)], Sessions()
    )
    assert [receipt["status"] for receipt in client.receipts] == ["ok"]


@pytest.mark.system
def test_both_ends_of_a_cut_link_are_shown_timing_out():
    recording, _ = record(["up"], ["cut 1-2"])
    captions = [entry.get("caption", {}) for entry in recording["entries"]]
    assert {c["silence"] for c in captions if "silence" in c} == {(1, 2), (2, 1)}


def test_removed_server_is_told_apart_from_a_crashed_one():
    recording, last = record(["up --dynamic", "add 4"], ["remove 1", "kill 3"])
    assert last["removed"] == (1,)
    assert headings(recording)[-2:] == ["n1 has left.", "n3 is down."]
