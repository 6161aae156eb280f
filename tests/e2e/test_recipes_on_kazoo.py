"""Real kazoo on real servers is the judge of `labctl code check`."""

import json
from random import Random

import pytest

from labctl.classroom.assignments.check import check
from labctl.classroom.assignments.recipes.actions import CONNECTED
from labctl.classroom.assignments.recipes.real.launch import is_same_harm, run_plan
from labctl.classroom.assignments.recipes.real.plan import plan_of
from labctl.classroom.assignments.recipes.search import run_of
from labctl.classroom.assignments.recipes.world import (
    CONNECTION_FAULTS,
    FAULTS,
    SESSION_FAULTS,
)
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.assignments.recipes import (
    CORRECT_RECIPES,
    WRONG_RECIPES,
    source_of,
    worlds_for,
)

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

MOVES_MAX = 30


def random_run(world, rng):
    """Return a run with a fault of the connection, and later one of a session."""
    start = state = world.start(3 if world.spec.clients_interact else 1, faults=2)
    due = [(rng.randrange(3), CONNECTION_FAULTS), (rng.randrange(3, 6), SESSION_FAULTS)]
    moves = []
    for number in range(MOVES_MAX):
        kinds = due[0][1] if due and due[0][0] <= number else frozenset()
        # A client can lose only a connection that it has.
        choices = [
            move
            for move in world.moves(state, kinds)
            if move.kind not in FAULTS
            or CONNECTED not in state.clients[move.client].inbox
        ]
        if faults := [move for move in choices if move.kind in FAULTS]:
            choices = faults
            del due[0]
        if choices:
            moves.append(rng.choice(choices))
            state = world.after(state, moves[-1])
    assert state.faults_left < 2
    return run_of(world, start, moves)


@pytest.mark.full(
    in_system=[
        "counter-blind-retry",
        "election-sorted-by-name",
        "fencing-paused-holder",
        "lock-retried-*",
        "reader-*",
        "watcher-gap",
    ]
)
@pytest.mark.long(in_full=["counter-*", "fencing-*", "lock-orphan"])
@pytest.mark.parametrize("name", sorted({*WRONG_RECIPES} - {"reader-gives-up-sync"}))
def test_counterexample_happens_on_real_servers(name):
    source = source_of(name)
    failure = check(source).failure
    outcome = run_plan(failure.plan, source)
    assert is_same_harm(failure.kind, outcome.harm), outcome
    assert outcome.followed


def test_stale_read_just_after_a_reconnect_is_reported_as_unconfirmed():
    """A held follower cannot resume a session; the course names this limit."""
    source = source_of("reader-gives-up-sync")
    outcome = run_plan(check(source).failure.plan, source)
    assert (outcome.harm, outcome.followed) == (None, False)


@pytest.mark.full(
    in_system=[
        "counter-list",
        "*-queue",
        "fencing-czxid",
        "reader-sync",
        "watcher-loop",
    ]
)
@pytest.mark.long
@pytest.mark.parametrize("name", CORRECT_RECIPES)
def test_correct_recipe_takes_the_same_steps_and_survives_real_faults(name):
    source = source_of(name)
    world = worlds_for(source)[0]
    plan = plan_of(world.spec.name, random_run(world, Random(name)))
    outcome = run_plan(plan, source, stuck_after_s=60)
    assert (outcome.harm, outcome.followed) == (None, True)


@pytest.mark.full
def test_run_is_not_confirmed_for_a_file_without_the_mistake():
    failure = check(source_of("counter-blind-retry")).failure
    assert (
        run_plan(failure.plan, source_of("counter-list"), stuck_after_s=60).harm is None
    )


def test_option_reports_the_confirmation(tmp_path):
    path = tmp_path / "counter.py"
    path.write_text(source_of("counter-no-version").text)
    with Sandbox() as box:
        result = box.run(["code", "check", str(path), "--real", "--json"])
    assert json.loads(result.out)["failure"]["confirmed"] is True
