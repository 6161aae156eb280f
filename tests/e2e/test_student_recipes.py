"""Recipes that pass `labctl code check` run unchanged with kazoo, under faults."""

import runpy
from concurrent.futures import Future
from contextlib import ExitStack
from threading import Event, Thread

import pytest
from kazoo.client import KazooClient

from labctl.testing.lab import ZooKeeperLab
from tests.labctl.classroom.assignments.recipes import RECIPES_DIR
from tools.harness.kazoos import SESSION_TIMEOUT_S, connected
from tools.harness.waiting import WAIT_LIMIT_S, wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

# These tests can follow only recipes that wait on watches, in their main thread.
WAITING_RECIPES = (
    *("counter-children", "counter-list", "election-one-znode", "election-queue"),
    *("fencing-czxid", "fencing-sequence", "lock-queue", "lock-transaction"),
    *("watcher-callback", "watcher-loop"),
)


class StopRecipe(BaseException):
    """Raised to stop a recipe that would otherwise run forever."""


def solutions(recipe):
    names = [name for name in WAITING_RECIPES if name.startswith(recipe)]
    assert len(names) == 2
    return pytest.mark.parametrize("solution", names)


def load(solution, function):
    return runpy.run_path(str(RECIPES_DIR / "right" / f"{solution}.txt"))[function]


def run_in_thread(function, *args):
    future = Future()

    def run():
        try:
            future.set_result(function(*args))
        except BaseException as error:  # noqa: BLE001  (`result` raises it)
            future.set_exception(error)

    Thread(target=run, daemon=True).start()
    return future


def is_watching(client):
    return any([*client._data_watchers.values(), *client._child_watchers.values()])


@pytest.fixture(scope="module")
def lab():
    with ZooKeeperLab(runtime="process") as started_lab:
        yield started_lab


@pytest.fixture
def clients(lab):
    """Three clients with kazoo's default retry settings, and empty znodes."""
    with connected(lab.connection) as admin:
        for path in ("/counter", "/lock", "/election", "/config"):
            admin.delete(path, recursive=True)
            admin.create(path, b"v1" if path == "/config" else b"")
    with ExitStack() as stack:
        clients_by_name = {
            name: KazooClient(lab.connection, SESSION_TIMEOUT_S) for name in "ABC"
        }
        for client in clients_by_name.values():
            client.start(WAIT_LIMIT_S)
            stack.callback(client.close)
            stack.callback(client.stop)
        yield clients_by_name


@solutions("counter")
def test_counter_counts_each_call_once(lab, clients, solution):
    increment = load(solution, "increment")
    with lab.lose_reply(clients["A"].client_id[0]):
        assert increment(clients["A"], "A") == 1
    with lab.lose_request():
        calls = [run_in_thread(increment, clients[name], name) for name in "BC"]
        assert sorted(call.result(WAIT_LIMIT_S) for call in calls) == [2, 3]


@solutions("lock")
def test_lock_admits_one_client_at_a_time(lab, clients, solution):
    run_locked = load(solution, "run_locked")
    lock_holders = []
    release_events = {name: Event() for name in clients}

    def start(name):
        def work():
            lock_holders.append(name)
            assert release_events[name].wait(WAIT_LIMIT_S)

        return run_in_thread(run_locked, clients[name], name, work)

    with lab.lose_reply():  # of A's create
        calls = [start("A")]
        wait_for(lambda: lock_holders, "A holds the lock")
    calls += [start("B"), start("C")]
    wait_for(lambda: all(is_watching(clients[name]) for name in "BC"), "B and C wait")
    lab.expire(clients["B"].client_id[0])
    lab.disconnect(clients["C"].client_id[0])
    assert lock_holders == ["A"]
    with lab.lose_reply(clients["A"].client_id[0]):  # of its delete
        release_events["A"].set()
        calls[0].result(WAIT_LIMIT_S)
    wait_for(lambda: len(lock_holders) > 1, "a second holder")
    (last,) = set("BC") - {lock_holders[1]}
    wait_for(lambda: is_watching(clients[last]), "the third client waits")
    assert len(lock_holders) == 2
    for name in "BC":
        release_events[name].set()
    for call in calls:
        call.result(WAIT_LIMIT_S)
    assert sorted(lock_holders) == ["A", "B", "C"]


@solutions("fencing")
def test_paused_lock_holder_has_the_lowest_fencing_token(lab, clients, solution):
    run_fenced = load(solution, "run_fenced")
    tokens = []

    def pause(token):
        tokens.append(token)
        lab.expire(clients["A"].client_id[0])
        for name in "BC":
            with lab.lose_reply(clients[name].client_id[0]):
                run_fenced(clients[name], name, tokens.append)

    run_in_thread(run_fenced, clients["A"], "A", pause).result(WAIT_LIMIT_S)
    assert tokens[0] < tokens[1] < tokens[2]


@solutions("election")
def test_clients_agree_on_a_new_leader(lab, clients, solution):
    elect = load(solution, "elect")
    announced_leaders = {}
    stop_events = {name: Event() for name in clients}

    def start(name):
        def announce(leader):
            if stop_events[name].is_set():
                raise StopRecipe
            announced_leaders[name] = leader

        run_in_thread(elect, clients[name], name, announce)

    def all_follow(leader):
        return all(announced_leaders.get(name) == leader for name in clients)

    try:
        with lab.lose_reply():
            start("A")
            wait_for(lambda: announced_leaders.get("A") == "A", "A leads")
        start("B")
        start("C")
        wait_for(lambda: all_follow("A"), "all follow A", announced_leaders.copy)
        stop_events["A"].set()  # A stops at its next announcement
        lab.disconnect(clients["B"].client_id[0])
        clients.pop("A").stop()
        wait_for(lambda: all_follow("B") or all_follow("C"), "a new leader")
    finally:
        for event in stop_events.values():
            event.set()


@solutions("watcher")
def test_watcher_ends_on_the_newest_configuration(lab, clients, solution):
    watcher, admin = clients["A"], clients["C"]
    applied = []

    def wait_until_applied(data):
        wait_for(lambda: applied[-1:] == [data], f"{data} is applied", applied.copy)

    with lab.lose_request(op="read"):
        run_in_thread(load(solution, "watch_config"), watcher, applied.append)
        wait_until_applied(b"v1")
    lab.disconnect(watcher.client_id[0])
    admin.set("/config", b"v2")
    wait_until_applied(b"v2")
    lab.expire(watcher.client_id[0])
    admin.delete("/config")
    admin.create("/config", b"v3")
    wait_until_applied(b"v3")
    assert applied == sorted(applied)
