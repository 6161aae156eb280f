"""A crowd's picture counts all sessions, although it draws only some."""

from collections import Counter
from random import Random

import pytest

from labctl.core.events import trees
from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.client_view import card, cards, scene
from labctl.web.pictures.client_view.frame import Claim
from tests.labctl.web.pictures.test_client_view import DrawnLab

NAMES = "ABCDEFGHIJKLMNOP"


def check_counts(lab, frame):
    open_cards = [c for c in frame.clients if c.lease.state == "renewed"]
    assert len(open_cards) + frame.more_clients == len(lab.ask("sessions")["sessions"])
    watchers = Counter()
    for by_path in lab.ask("watches")["nodes"].values():
        watchers.update({path: len({*sessions}) for path, sessions in by_path.items()})
    for znode in frame.znodes:
        drawn = {watch.client for watch in frame.watches if watch.path == znode.path}
        assert len(drawn) + znode.more_watchers == watchers[znode.path], znode.path


def check_queue(lab, frame):
    znodes = lab.ask("tree")["znodes"]
    paths = sorted(path for path in znodes if path.startswith("/lock/"))
    queue = [znodes[path]["data"] for path in paths]
    drawn = [client.name for client in frame.clients if client.name in queue]
    assert drawn == queue[: scene.CLIENTS_MAX]
    assert paths[0] in [znode.path for znode in frame.znodes]


@pytest.mark.slow
@pytest.mark.full(in_system=["0"])
@pytest.mark.parametrize("seed", range(5))
def test_counts_and_queue_agree_with_the_servers_beyond_the_limits(seed):
    rng = Random(seed)
    names = rng.sample(NAMES, len(NAMES))
    others = [f"/a{number}" for number in range(2 * scene.ZNODES_MAX)]
    moves = [
        f"do --client {name} --node {rng.randint(1, 3)} 'create -e -s /lock/n- {name}' "
        + " ".join(f"'stat -w {path}'" for path in ("/a", *rng.sample(others, 3)))
        for name in names
    ]
    moves += [f"expire client:{name}" for name in (names[0], *rng.sample(names[1:], 2))]
    with Sandbox(seed) as box:
        lab = DrawnLab(box)
        lab.play("up", "do 'create /lock'")
        for move in moves:
            frame = lab.play(move)
            check_counts(lab, frame)
            check_queue(lab, frame)
    assert frame.more_znodes
    assert any(znode.more_watchers for znode in frame.znodes)


def test_holder_is_drawn_among_other_owners_and_uncounted_sessions_are_admitted(
    monkeypatch,
):
    monkeypatch.setattr(scene, "CLIENTS_MAX", 1)
    monkeypatch.setattr(cards, "_CARDS_MAX", 2)
    with Sandbox(1) as box:
        lab = DrawnLab(box)
        lab.play("up", "do --client A 'create -e /member'")
        (client,) = lab.play("do --client B 'create -e /lock'").clients
        assert (client.name, client.claim) == ("B", Claim("holds"))
        assert lab.play("do --async --hold 3s 'create /x'").unrecorded == ("crowd",)
        assert not lab.play("wait 20s").unrecorded


def test_picture_admits_each_thing_that_it_lacks(monkeypatch):
    monkeypatch.setattr(trees, "_ZNODES_MAX", 2)
    monkeypatch.setattr(card, "_WATCHES_MAX", 1)
    with Sandbox(1) as box:
        lab = DrawnLab(box)
        lab.play("up", "do --client A 'create /a' 'create /b'")
        assert lab.play("do --client A 'get -w /a' 'get -w /a'").unrecorded == ()
        assert lab.play("do --client A 'get -w /b'").unrecorded == ("old-watches",)
        frame = lab.play("do --client A 'create /c' 'set /b 1'")
        assert frame.unrecorded == ("writes", "old-watches")
