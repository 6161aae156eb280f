"""Plays random legal moves in every level, and compares the picture with the servers.

A server publishes several events in one callback, and can be inspected only after it.
So each frame is compared with all servers but the one that is in mid-callback.
"""

import re
import shlex
from itertools import combinations
from random import Random

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import LEVEL_SEED
from labctl.classroom.levels.level_map import level_ids
from labctl.core.events import lab_events
from labctl.core.events.cluster_state import initial_state
from labctl.core.execution.sandbox import Sandbox
from labctl.site.levels import Game
from labctl.web.pictures.entries import Entries
from labctl.web.pictures.writes import BLOCKS_MAX
from node.events import client_events, events
from tests.labctl.core.forecasts.sentences import find
from tests.labctl.web.pictures.server_probe import Probe, disk_of, sample_of
from tests.support.messages import says

pytestmark = pytest.mark.slow

RANDOM_MOVES = 8
# Pairs of consecutive captions that disagree.
ELECTION_CAPTIONS = (
    *(f"caption.vote.{why}" for why in ("id", "zxid", "epoch", "changed", "sessions")),
    "caption.election",
    "caption.election.joined",
)


def check_consistent(earlier, later):
    """Check that a caption does not contradict the one before it."""
    if find("caption.joined.why", later):
        assert not any(find(key, earlier) for key in ELECTION_CAPTIONS)
    if down := find("caption.leader-down", earlier):
        for key in ("caption.follower-down.why", "caption.older-epoch.why"):
            assert not says(later, key, leader=down["node"])


class CheckedGame:
    """A level whose every frame is checked."""

    def __init__(self, level_id, box, probe):
        self.game = Game(level_id, box)
        self.box = box
        self.probe = probe
        opened = next(
            r.event for r in box.records() if isinstance(r.event, lab_events.LabOpened)
        )
        self.entries = Entries(initial_state(opened.voters, opened.observers))
        self.samples = {}  # by server; None while it is down or in mid-callback
        self.leaders = set()  # pairs of epoch and server
        self.captions = [""]
        self.check()

    @property
    def scene(self):
        return self.entries.frames.scene

    @property
    def processes(self):
        return self.box.states[self.box.folder].machine.servers

    def play(self, line):
        print(line)  # noqa: T201  (shown with a failure)
        self.box.run(line, mute=True)
        self.check()

    def legal_moves(self):
        status = self.game.status()
        members = [sid for sid in self.processes if sid not in self.scene["removed"]]
        up = [sid for sid in members if self.processes[sid].node]
        down = [sid for sid in members if sid not in up]
        paused = [sid for sid in up if self.processes[sid].backlog is not None]
        awake = [sid for sid in up if sid not in paused]
        faulty = [link for fault in self.scene["faults"] for link in fault["links"]]
        links = list(combinations(sorted(members), 2))
        write = shlex.quote(f"set /x {status['value']}")
        moves = {
            "write": [f"do --node {sid} {write}" for sid in awake],
            "read": ["call 'get /x'"],
            "send": ["send"],
            "kill": [f"kill {sid}" for sid in up],
            "start": [f"start {sid}" for sid in down],
            "wipe": [f"wipe {sid} --out-of-model" for sid in down],
            "pause": [f"pause {sid}" for sid in awake],
            "resume": [f"resume {sid}" for sid in paused],
            "add": [f"add {max(self.processes) + 1}"],
            "remove": [f"remove {sid}" for sid in awake],
            "cut": [f"cut {a}-{b}" for a, b in links if [a, b] not in faulty],
            "hold": [f"hold {a}-{b}" for a, b in links if [a, b] not in faulty],
            "heal": [f"heal {a}-{b}" for a, b in faulty],
        }
        return [move for name in status["available"] for move in moves[name]]

    def check(self):
        for record in self.box.records()[self.entries.number :]:
            entry = self.entries.add(record)
            if isinstance(record.event, lab_events.NodeEnded):
                self.samples[record.event.sid] = None
            elif not lab_events.is_lab_event(record.event):
                key = (record.boot, record.seq)
                self.samples[record.node] = self.probe.samples.get(key)
            for sid, sample in self.samples.items():
                if sample:
                    self.check_card(sid, sample)
                    self.check_banner(sid, sample)
            self.check_receipts(record.event)
            self.check_caption(entry.get("caption"), record.event)
        self.check_at_rest()

    def labels_on(self, sid):
        return [block["label"] for block in self.scene["blocks"][sid]]

    def check_card(self, sid, sample):
        card = self.scene["servers"][sid]
        if card["state"] not in ("PAUSED", "STARTING"):
            assert card["state"] == sample.state, sid
        assert card["established"] == is_established(sample), sid
        if is_established(sample):
            self.leaders.add((sample.disk.epoch, sid))
        if card["state"] != "STARTING":
            assert card["epoch"] == sample.disk.epoch, sid
        # A learner's new history is drawn when it arrives, before it is written.
        is_catching_up = sample.phase == "synchronization" and sample.leader != sid
        if not (is_catching_up or sample.is_writing):
            self.check_blocks(sid, sample.disk)

    def check_blocks(self, sid, disk):
        blocks = self.scene["blocks"][sid]
        on_disk = [block["label"] for block in blocks if "unlogged" not in block]
        assert (on_disk[-1] if on_disk else None) == disk.value, sid
        if len(blocks) < BLOCKS_MAX:
            assert len(on_disk) == disk.write_count, sid

    def check_banner(self, sid, sample):
        alarm = self.scene["alarm"]
        if self.scene["leader"] == sid:
            assert is_established(sample)
        if not alarm:
            return
        missing = {block["label"] for block in alarm["missing"]}
        crowns = [s for s, card in self.scene["servers"].items() if card["established"]]
        if alarm["kind"] == "lost" and crowns == [sid]:
            assert missing.isdisjoint([sample.value, *self.labels_on(sid)])
        if sid in alarm["nodes"] and alarm["kind"] in ("deposed", "two-leaders"):
            assert is_established(sample)
        if sid in alarm["nodes"] and alarm["kind"] in ("stale", "diverged"):
            assert sample.value not in missing
            assert alarm["kind"] == "stale" or not is_established(sample)

    def check_receipts(self, event):
        receipts = self.scene["receipts"]
        # In a level, only a named client makes two requests in one session.
        numbers = [r["client"] for r in receipts if r["client"].isdecimal()]
        assert len(set(numbers)) == len(numbers)
        for receipt in receipts:
            assert receipt["node"] in self.processes
            if receipt["status"] in ("ok", "read", "lost", "stale", "diverged"):
                assert receipt["label"] in self.probe.applied[receipt["node"]]
        if isinstance(event, client_events.ClientDid) and event.value:
            answered = [r["label"] for r in receipts if r["status"] != "waiting"]
            assert f"x={event.value}" in answered

    def check_caption(self, caption, event):
        if isinstance(event, events.LeadershipLost) and event.why.startswith("no-"):
            assert says(caption["what"][0], "caption.resigned")
        if not caption:
            return
        if alarm := self.scene["alarm"]:
            assert caption["what"] != alarm["what"]
        parts = filter(None, (caption["what"], caption["why"]))
        self.captions.append(" ".join(part[0] for part in parts))
        check_consistent(*self.captions[-2:])

    def check_at_rest(self):
        """Check the picture that stays, with its crashed servers."""
        running = {s: sample_of(p) for s, p in self.processes.items() if p.node}
        for sid, process in self.processes.items():
            card = self.scene["servers"][sid]
            if sid in running:
                self.check_card(sid, running[sid])
            elif sid not in self.scene["removed"]:
                disk = disk_of(process)
                assert (card["state"], card["established"]) == ("DOWN", False)
                assert card["epoch"] == disk.epoch, sid
                self.check_blocks(sid, disk)
        alarm = self.scene["alarm"]
        if alarm and alarm["kind"] == "same-epoch":
            epoch = int(re.search(r"\d+", alarm["what"][0])[0])
            assert {(epoch, sid) for sid in alarm["nodes"]} <= self.leaders
        leaders = [sid for sid, sample in running.items() if is_established(sample)]
        if len(leaders) > 1:
            assert alarm
        elif leaders:
            self.check_service(leaders[0], running)
        else:
            assert not self.scene["quorum"]

    def is_silenced(self, sid, leader):
        faults = [f for f in self.scene["faults"] if not f["detail"].startswith("from")]
        links = [link for f in faults if f["kind"] != "delay" for link in f["links"]]
        return [sid, leader] in links or [leader, sid] in links

    def check_service(self, leader, running):
        if self.scene["quorum"]:
            backers = [
                sid
                for sid, sample in running.items()
                if (sample.leader, sample.phase) == (leader, "broadcast")
                and self.processes[sid].backlog is None
                and not self.is_silenced(sid, leader)
            ]
            assert (self.scene["leader"], self.scene["have"]) == (leader, len(backers))
        for receipt in self.scene["receipts"]:
            if receipt["status"] in ("ok", "lost"):
                is_held = receipt["label"] in self.labels_on(leader)
                assert is_held == (receipt["status"] == "ok"), receipt


def is_established(sample):
    return (sample.state, sample.phase) == ("LEADING", "broadcast")


@pytest.fixture
def game(level_id, monkeypatch):
    with Sandbox(LEVEL_SEED) as box:
        yield CheckedGame(level_id, box, Probe(monkeypatch))


@pytest.mark.full(in_system=["two-*-0"])
@pytest.mark.long(in_full=["read-the-past-0", "rounding-down-0", "amnesia-0", "*-0"])
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("level_id", level_ids())
def test_picture_matches_the_servers_in_random_play(game, level_id, seed):
    rng = Random(f"{level_id} {seed}")
    if seed % 2 == 0:  # chance alone seldom gets as far as a broken promise
        for line in library.find(level_id).steps[0].solve:
            game.play(line)
    for _ in range(RANDOM_MOVES):
        if moves := game.legal_moves():
            game.play(rng.choice(moves))


@pytest.mark.parametrize(
    ("level_id", "moves", "key", "params"),
    [
        (
            "clean-slate",
            "start 1,start 2,start 3,kill 1,start 1",
            "returned",
            {"write": "x=B"},
        ),
        ("middle-seat", "start 3", "leader-unheard", {"node": 3, "leader": 2}),
        (
            "grand-coalition",
            "kill 4,kill 2,start 3,start 5,start 2",
            "elected.rival",
            {},
        ),
    ],
)
def test_picture_matches_the_servers_in_a_wrong_attempt(game, moves, key, params):
    for line in moves.split(","):
        game.play(line)
    assert any(says(caption, f"caption.{key}", **params) for caption in game.captions)
    assert game.scene["alarm"] is None


@pytest.mark.parametrize(
    ("level_id", "moves", "kind"),
    [
        ("clean-slate", "start 1,start 2,kill 1,start 1", "lost"),
        ("clean-slate", "start 1,start 2,start 3,kill 2", None),
        (
            "two-truths",
            "kill 1 3,wipe 1 --out-of-model,start 1 2,do set /x C,start 3",
            "diverged",
        ),
    ],
)
def test_banner_shows_the_promise_that_is_still_broken(game, moves, kind):
    for line in moves.split(","):
        game.play(line)
    assert (game.scene["alarm"] or {}).get("kind") == kind
