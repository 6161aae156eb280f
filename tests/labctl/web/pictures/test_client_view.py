"""The picture of clients, compared with what the servers and the clients report."""

import json
from itertools import groupby
from pathlib import Path
from random import Random

import pytest

from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import JavaStarted, NodeEnded
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.runs import load
from labctl.core.narration.timeline import start_state
from labctl.web.pictures.client_view.frame import Claim, Notice, Watch
from labctl.web.pictures.entries import Entries
from node.clients.connection import OPEN
from node.events.events import Record, SessionClosed, SessionExpired
from tests.labctl.web.pictures.client_runs import CROWD, QUEUE, STALE_READ, TWO_MASTERS
from tests.support.messages import says

MOVES = 30


class DrawnLab:
    """A simulated lab, and the frames of its recording."""

    def __init__(self, box):
        self.box = box
        self.entries = Entries(initial_state((1, 2, 3), ()))
        self.view = self.entries.client_view
        self.frames = []
        self.captions = []
        self.reasons = []

    def play(self, *lines):
        for line in lines:
            print(line)  # noqa: T201  (shown with a failure)
            result = self.box.run(line)
            assert result.code != 2, result.err
        for record in self.box.records()[self.entries.number :]:
            if caption := self.entries.add(record).get("clientCaption"):
                self.captions.append(caption["what"][0])
                if caption["why"]:
                    self.reasons.append(caption["why"][0])
                self.frames.append(self.view.frame)
        return self.view.frame

    def events(self, kind):
        return [r.event for r in self.box.records() if isinstance(r.event, kind)]

    def ask(self, line):
        return json.loads(self.box.run(f"{line} --json").out)


@pytest.fixture
def lab():
    with Sandbox(1) as box:
        yield DrawnLab(box)


def test_cut_off_master_believes_until_it_is_told(lab):
    frame = lab.play(*TWO_MASTERS)
    a, b = frame.clients
    assert (a.link, a.lease.state) == ("cut-off", "unnoticed")
    assert a.claim == Claim("owns", "/master", is_outdated=True)
    assert b.claim == Claim("owns", "/master")
    assert [(znode.path, znode.owner) for znode in frame.znodes] == [("/master", "B")]
    a, _ = lab.play("heal --all", "do --client A 'get /master'").clients
    assert (a.claim, a.lease.state) == (None, "expired")
    a, _ = lab.play("do --client A 'get /master'").clients
    assert (a.session, a.last_call) == (2, 'get /master → "B"')


def test_watch_of_an_expired_session_is_not_drawn_while_its_server_is_paused(lab):
    frame = lab.play("up", "do --client A --node 1 'create /x' 'get -w /x'")
    assert [watch.path for watch in frame.watches] == ["/x"]
    frame = lab.play("cut client:A", "pause 1", "wait 20s")
    held = lab.entries.sessions.latest_of("A")
    assert (held.is_over, held.server, len(held.watches)) == (True, 1, 1)
    assert (frame.watches, frame.unrecorded) == ((), ())


def test_countdown_ends_within_a_ping_and_a_tick_of_the_expiry(lab):
    lease = lab.play(*TWO_MASTERS[:3]).clients[0].lease
    lab.play("wait no-sessions")
    (expiry,) = (r for r in lab.box.records() if isinstance(r.event, SessionExpired))
    assert (lease.state, lease.left_s) == ("silent", 10)
    assert -2500 < expiry.at_ms - lease.ends_ms < 3000


@pytest.mark.system
def test_session_outlives_an_expiry_that_a_deposed_leader_never_committed(lab):
    lab.play("up", "do --client A --node 1 --session-timeout 6s 'create -e /a A'")
    frame = lab.play("cut client:A", "partition 2 / 1,3")
    closes = [r for r in lab.box.records() if isinstance(r.event, SessionClosed)]
    assert [record.node for record in closes] == [2]
    assert not lab.view.cards.by_id[closes[0].event.session].end
    assert frame.clients[0].claim == Claim("owns", "/a")


def test_expiry_in_a_queue_wakes_only_the_next_client(lab):
    assert [c.waits_for for c in lab.play(*QUEUE).clients] == ["", "A", "B"]
    frame = lab.play("expire client:B")
    gone = Notice("/lock/n-0000000001", "NODE_DELETED")
    assert [(c.claim, c.notice) for c in frame.clients] == [
        (Claim("holds"), None),
        (None, None),
        (Claim("queued", "2"), gone),
    ]
    assert [znode.path for znode in frame.znodes if znode.has_expired] == [gone.path]


def test_a_notification_wakes_nobody_who_only_got_an_earlier_one(lab):
    watches = [f"do --client {name} 'get -w /x'" for name in "NR"]
    lab.play("up", "do 'create /x'", *watches, "do 'set /x 2'", watches[1])
    lab.play("do 'set /x 3'")
    *_, last = (it for it in lab.captions if says(it, "caption.clients.notified"))
    assert "R" in last
    assert "N" not in last


def test_a_paused_server_serves_nobody(lab):
    lab.play(*STALE_READ, "pause 1 --for 1s")
    readers = [copy.readers for frame in lab.frames for copy in frame.copies]
    assert [it for it, _ in groupby(readers)][-3:] == [("A",), (), ("A",)]


def test_stale_read_comes_from_a_copy_that_is_drawn_until_it_catches_up(lab):
    frame = lab.play(*STALE_READ)
    (copy,) = frame.copies
    assert (copy.server, copy.readers, copy.znodes[0].data) == (1, ("A",), "old")
    assert (frame.znodes[0].data, frame.clients[0].stale_on) == ("new", 1)
    frame = lab.play("heal --all", "do --client A 'get /x'")
    assert (frame.copies, frame.clients[0].stale_on) == ((), None)
    assert "n1 catches up." in lab.captions


def test_held_notification_arrives_when_the_fault_is_healed(lab):
    lab.play("up", "do --client A 'stat -w /x'", "hold client:A --messages events")
    frame = lab.play("do --client B 'create /x'")
    assert frame.watches == (Watch("A", "/x", on_children=False, has_fired=True),)
    assert frame.clients[0].notice is None
    assert lab.play("heal --all").clients[0].notice == Notice("/x", "NODE_CREATED")


def test_first_in_line_holds_the_lock_only_once_it_has_looked_again(lab):
    frame = lab.play(*QUEUE, "hold client:B --messages events", "expire client:A")
    assert frame.clients[1].claim == Claim("queued", "1")
    notified = lab.play("heal --all").clients[1]
    assert notified.notice == Notice("/lock/n-0000000000", "NODE_DELETED")
    assert notified.claim == Claim("queued", "1")
    assert lab.play("do --client B 'ls /lock'").clients[1].claim == Claim("holds")


def test_client_that_has_lost_only_its_predecessor_must_look_again(lab):
    frame = lab.play(*QUEUE, "expire client:B", "expire client:A")
    assert frame.clients[2].claim == Claim("queued", "1")
    client = lab.play("do --client C 'ls -w /lock'").clients[2]
    assert client.claim == Claim("holds")
    assert client.last_call == "ls -w /lock → n-0000000002"


def test_request_under_an_invalid_name_is_not_told_as_sent(lab):
    lab.play("up")
    assert lab.box.run("do --client a_b 'ls /'").code == 2
    lab.play("wait 1s")
    assert not [caption for caption in lab.captions if "a_b" in caption]


def test_session_behind_a_held_commit_counts_down_and_expires(lab):
    assert [c.lease.state for c in lab.play(*STALE_READ).clients] == [
        "silent",
        "renewed",
    ]
    assert [c.lease.state for c in lab.play("wait 14s").clients] == [
        "unnoticed",
        "renewed",
    ]


def test_client_does_not_know_of_a_znode_whose_reply_was_lost(lab):
    lab.play("up", "do --client A 'ls /'", "cut client:A --lose reply")
    frame = lab.play("do --client A 'create -e /master'")
    assert frame.znodes[0].owner == "A"
    assert (frame.clients[0].claim, frame.clients[0].is_unanswered) == (None, True)


@pytest.mark.system
@pytest.mark.parametrize("how", ["good", "bad"])
def test_each_release_wakes_as_many_as_the_recipe_counted(lab, how):
    lab.play("up")
    counted = lab.ask(f"recipe lock --{how} --clients 12")["woken"]
    assert not lab.play().unrecorded
    drawn = []
    for caption, frame in zip(lab.captions, lab.frames, strict=True):
        if says(caption, "caption.clients.deleted") and caption.count("/") == 2:
            drawn.append(0)
        if says(caption, "caption.clients.notified"):
            drawn[-1] = sum(bool(c.notice) for c in frame.clients) + frame.more_notified
    assert drawn == counted


@pytest.mark.system
def test_crowd_beyond_ten_clients_and_twenty_znodes_is_counted(lab):
    frame = lab.play(*CROWD, "do --client K 'create /y' 'create /z'")
    assert (len(frame.clients), frame.more_clients) == (10, 1)
    assert (len(frame.znodes), frame.more_znodes, len(frame.watches)) == (20, 2, 9)


def test_client_named_by_a_number_is_not_confused_with_an_unnamed_one(lab):
    frame = lab.play("up", "do --client 1 'create /x a-long-value'", "do 'get /x'")
    assert [client.name for client in frame.clients] == ["1", "2"]
    assert frame.znodes[0].data == "a-long-value"


def test_fork_is_not_affected_by_later_records(lab):
    lab.play(*QUEUE[:2])
    fork = lab.entries.fork()
    lab.play(*QUEUE[2:], "expire client:A", "do 'create /x'")
    for record in lab.box.records()[fork.number :]:
        fork.add(record)
    assert fork.frames.scene == lab.entries.frames.scene


def test_stopped_java_server_is_not_drawn_with_an_empty_tree():
    entries = Entries(initial_state((1,), ()))
    for seq, event in enumerate([JavaStarted(1), NodeEnded(1, "killed")]):
        entries.add(Record(f"0.{seq}", "lab", 0, "boot", seq, 0.0, (), "", event))
        assert entries.client_view.frame.unrecorded == ("java",)


def test_older_recording_says_that_it_lacks_the_tree():
    run = load(Path(__file__).parents[3] / "vectors/runs/ghost.jsonl.gz")
    entries = Entries(start_state(run))
    for record in run.records:
        entries.add(record)
    frame = entries.client_view.frame
    assert (frame.unrecorded, frame.znodes) == (("tree",), ())


@pytest.mark.system
def test_logs_view_names_every_write(lab):
    names = [f"w{number}" for number in range(70)]
    lab.play("up", "do " + " ".join(f"'create /{name}'" for name in names))
    assert [write for _, _, write in lab.entries.rows.rows() if write] == names


def random_move(rng):
    name, sid = rng.choice("ABC"), rng.randint(1, 3)
    path = rng.choice(["/a", "/b", "/q", "/q/c"])
    requests = [
        f"create {path} {rng.randrange(99)}",
        f"create -e {path} {name}",
        "create -e -s /q/n-",
        f"set {path} {rng.randrange(99)}",
        f"delete {path}",
        f'multi "create -e {path} m" "set /q m"',
        *(f"{read} -w {path}" for read in ("get", "stat", "ls")),
    ]
    faults = [
        *(f"{verb} client:{name}" for verb in ("cut", "expire", "disconnect")),
        *(f"cut client:{name} --lose {lost}" for lost in ("request", "reply")),
        f"hold client:{name} --messages events",
        f"disconnect client:{name} --crash",
        *(f"{verb} {sid}" for verb in ("kill", "restart", "pause")),
        rng.choice(["partition 1 / 2,3", "partition 2 / 1,3", "partition 3 / 1,2"]),
        "kill leader",
        "hold 'leader->follower:1' --from COMMIT",
        "wait 12s",
    ]
    request = f"do --client {name} --node {sid} '{rng.choice(requests)}'"
    moves = [request, rng.choice(faults), "heal --all", "start down"]
    return rng.choices(moves, [12, 4, 2, 2])[0]


def check_tree(lab, frame, sid, names):
    drawn = {znode.path: znode for znode in frame.znodes}
    for copy in frame.copies:
        if copy.server == sid:
            drawn |= {znode.path: znode for znode in copy.znodes}
    assert {
        path: (znode.data, znode.version, znode.owner)
        for path, znode in drawn.items()
        if znode.change not in ("deleted", "missing")
    } == {
        path: (znode["data"], znode["version"], names.get(hex(znode["owner"]), ""))
        for path, znode in lab.ask(f"tree --node {sid}")["znodes"].items()
        if path != "/" and not path.startswith("/zookeeper")
    }


def check_server(lab, frame, sid, names):
    """Compare a frame with one server; return the number of watches on it."""
    check_tree(lab, frame, sid, names)
    sessions = lab.ask("sessions")["sessions"]
    known = {row["session"] for row in sessions if sid in row["known_to"]}
    assert {*map(hex, lab.entries.sessions.trees.on(sid).sessions)} == known
    clients = {key: s for key, s in lab.view.cards.by_id.items() if s.name}
    # A server that lags keeps the connection and watches of a session that has ended.
    alive = {hex(key) for key, session in clients.items() if not session.end}
    here = {client.name for client in frame.clients if client.server == sid}
    connected = {row["session"] for row in sessions if row["node"] == sid}
    # `sessions` also lists a handshake that the server has not answered.
    node = lab.box.states[lab.box.folder].machine.servers[sid].node
    connected &= {hex(c.session) for c in node.service.connections if c.state == OPEN}
    assert here == {names[session] for session in connected & alive}
    if lab.entries.frames.scene["leader"] == sid:
        assert alive == known & names.keys()
    watches = {
        (names[session], path)
        for path, watchers in lab.ask("watches")["nodes"][str(sid)].items()
        for session in alive.intersection(watchers)
    }
    drawn = [w for w in frame.watches if w.client in here and not w.has_fired]
    assert {(watch.client, watch.path) for watch in drawn} == watches
    return len(watches)


@pytest.mark.slow
@pytest.mark.full(in_system=["0"])
@pytest.mark.long(in_full=["[1-3]"])
@pytest.mark.parametrize("seed", range(40))
def test_settled_frames_agree_with_tree_sessions_and_watches(seed):
    rng = Random(seed)
    names, watch_count = {}, 0
    with Sandbox(seed) as box:
        lab = DrawnLab(box)
        lab.play("up", "do --client A 'create /q'", "do --client B --node 2 'ls -w /q'")
        moves = [random_move(rng) for _ in range(MOVES)]
        for move in ["do --client C --node 3 'stat -w /a'", *moves]:
            frame = lab.play(move)
            names |= lab.view.fields["names"]
            names |= {hex(k): n for k, n in lab.view.cards.former_names.items()}
            assert not frame.unrecorded
            for peer in lab.entries.state.alive():
                if peer.serving:
                    watch_count += check_server(lab, frame, peer.sid, names)
    assert watch_count
