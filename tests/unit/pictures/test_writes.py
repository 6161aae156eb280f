"""The picture draws one block per write, hollow until a majority has logged it."""

from labctl.browser.recording import record
from labctl.events.lab_events import ClientDid
from labctl.pictures.client import Client
from labctl.pictures.frames import apply_changes
from labctl.pictures.writes import Write
from node.events import Record, TxnsProposed

CREATE = 'do --node 1 "create /x 1"'


def scenes(recording):
    scene = recording["scene"]
    for entry in recording["entries"]:
        scene = apply_changes(scene, entry.get("changes", {}))
        yield scene


def test_write_is_drawn_as_safe_once_on_a_majority_and_reads_draw_nothing():
    recording, last = record(["up"], [CREATE, 'do "get /x"'])
    seen = set()
    for scene in scenes(recording):
        copies = [block for disk in scene["blocks"].values() for block in disk]
        seen |= {(len(copies), block["safe"]) for block in copies}
    assert seen == {(1, False), (2, True), (3, True)}
    receipts = [(receipt["label"], receipt["status"]) for receipt in last["receipts"]]
    assert receipts == [("x=1", "ok"), ("x=1", "read")]


def test_session_records_are_marked_only_when_they_decide_an_election():
    setup = ["up", CREATE, "kill 3", 'do "get /x"', "kill 2"]
    recording, last = record(setup, ["start 3"])
    (marks, *_) = [scene["marks"] for scene in scenes(recording) if scene["marks"]]
    assert marks[1] == marks[3] + 2
    assert (last["leader"], last["marks"]) == (1, {})


def test_killing_all_servers_is_one_step():
    recording, _ = record(["up"], ["kill all"])
    captions = [
        entry["caption"] for entry in recording["entries"] if "caption" in entry
    ]
    assert [caption["what"][0] for caption in captions] == ["n1, n2, n3 are down."]


def test_write_is_not_shown_as_pending_if_its_reply_precedes_its_proposal():
    def record_of(event):
        return Record("id", "lab", 1, "boot", 1, 0.0, (), "", event)

    client = Client()
    reply = ClientDid("do", 1, "create", "/x", "1", "ok 0x5", 0.0, 1.0)
    client.update(1, record_of(reply), [])
    client.update(2, record_of(TxnsProposed(5, 5, 1)), [Write(5, "/x", "x=1", 1)])
    assert [receipt["status"] for receipt in client.receipts] == ["ok"]
