"""The picture of a recipe's failing run agrees with that run."""

import json

import pytest

import labctl.cli.commands  # noqa: F401  (declares the commands)
from labctl.base.i18n.text import CATALOG
from labctl.classroom.assignments.check import TRACKS, check
from labctl.classroom.assignments.track import no_progress
from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.client_view.frame import Claim, Watch
from tests.labctl.classroom.assignments.recipes import (
    WRONG_RECIPES,
    check_text,
    source_of,
)

RECIPE_BY_HARM = {kind: name for name, (kind, *_) in WRONG_RECIPES.items()}


def starter_frames(name):
    return check_text(TRACKS[name].starter("en")).failure.frames


def harmed(frame):
    return {client.name: client for client in frame.clients if client.is_harmed}


def test_lock_starter_ends_with_a_waiter_that_watches_a_missing_znode():
    lines = ["", *map(str.strip, TRACKS["lock"].starter("en").splitlines())]
    _, created, working, _, deleted, _, end = starter_frames("lock")
    holder = created.znodes[-1]
    assert (holder.path, holder.data, holder.owner) == ("/lock/holder", "b'A'", "A")
    assert (lines[working.line], working.clients[0].claim) == ("work()", Claim("holds"))
    assert (deleted.znodes[-1].change, end.znodes[-1].change) == ("deleted", "missing")
    assert end.watches == (Watch("B", "/lock/holder", False, False),)
    (waiter,) = harmed(end).values()
    assert (waiter.status, lines[waiter.line]) == ("waiting", "changed.wait()")


def test_counter_starter_ends_with_two_writes_and_one_increment():
    end = starter_frames("counter")[-1]
    assert [c.claim for c in harmed(end).values()] == [Claim("returned", "1")] * 2
    assert [(znode.data, znode.version) for znode in end.znodes] == [("b'1'", 2)]


def test_reader_starter_shows_the_copy_on_the_lagging_server():
    end = starter_frames("reader")[-1]
    assert end.clients[0].link == "lagging"
    (copy,) = end.copies
    assert end.znodes[0].data == "b'v2'"
    assert (copy.readers, copy.znodes[0].data) == (("A",), "b'v1'")


def test_a_watch_is_set_then_on_its_way_then_gone():
    frames = check(source_of("watcher-late-clear")).failure.frames
    states = [[watch.has_fired for watch in frame.watches] for frame in frames[:4]]
    assert states == [[], [False], [True], []]
    assert frames[3].message == ("A", "/config", "event")


def test_paused_holder_only_thinks_that_it_holds_the_lock():
    frames = check(source_of("fencing-paused-holder")).failure.frames
    both = next(f for f in frames if all(client.claim for client in f.clients))
    assert [(c.session, c.claim.is_outdated) for c in both.clients] == [
        (2, True),
        (1, False),
    ]
    assert frames[-1].storage == ("0", ("A", "B"), "A")


@pytest.mark.slow
@pytest.mark.full(in_system=["counter-*", "fencing-*", "lock-orphan", "watcher-*"])
@pytest.mark.parametrize("name", RECIPE_BY_HARM.values())
def test_last_frame_shows_the_violation(name):
    report = check(source_of(name))
    failure = report.failure
    assert len(failure.frames) == len(failure.steps) + 2
    assert not any(map(harmed, failure.frames[:-1]))
    clients = harmed(failure.frames[-1]).values()
    claims = [client.claim for client in clients]
    assert failure.summary.params["client"] in harmed(failure.frames[-1])
    if failure.kind in ("two-holders", "two-leaders"):
        assert claims in ([Claim("holds")] * 2, [Claim("leads")] * 2)
    elif failure.kind == "stuck":
        assert [client.status for client in clients] == ["waiting"]
    else:  # the page marks a client's claim, or has words for the violation
        assert all(claims) or f"page.clients.harm.{failure.kind}" in CATALOG
    # Computing the frames must not have added to the record of the check.
    replayed = TRACKS[name.split("-")[0]].replay(report.answers, no_progress)
    assert replayed.status is report.status


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["counter-blind-retry", "lock-orphan", "election-leads-forever"]
)
def test_each_frame_has_the_znodes_of_a_lab_that_repeats_the_run(name):
    failure = check(source_of(name)).failure
    commands = failure.lab_commands("")
    root = failure.frames[0].znodes[0].path
    with Sandbox() as box:

        def ask(request):
            result = box.run(["do", "--client", "judge", request, "--json"])
            return json.loads(result.out)["answers"][0]

        done = 0
        for step, frame in zip(failure.steps, failure.frames[1:], strict=False):
            for args in commands[done : step.commands.stop]:
                box.run(args, mute=True)
            done = step.commands.stop
            paths = [root, *(f"{root}/{c}" for c in ask(f"ls {root}")["children"])]
            answers = {path: ask(f"get {path}") for path in paths}
            assert {
                znode.path: (znode.data or "b''", znode.version)
                for znode in frame.znodes
                if znode.change not in ("deleted", "missing")
            } == {
                path: (repr((answer["value"] or "").encode()), answer["version"])
                for path, answer in answers.items()
            }
