"""kazoo's Lock under stalled commits, dropped connections and leader kills.

No session expires during the test, so two simultaneous holders are always a failure,
and an orphaned lock znode would block all clients forever.
"""

import socket
import time
from collections import Counter
from contextlib import ExitStack, suppress
from random import Random
from threading import Event, Thread

import pytest
from kazoo.client import KazooClient

from tests.torture import figures
from tools.harness.ensemble import Ensemble, ours
from tools.harness.kazoos import connected

pytestmark = [pytest.mark.torture, pytest.mark.usefixtures("each_interpreter")]

LOCK_PATH = "/lock"
CONTENDER_COUNT = 5
STALL_S = 0.3  # before the connections are dropped, and again after
HOLD_S = 0.002


class Contender(Thread):
    """A client that takes and releases the lock until told to stop."""

    def __init__(self, client: KazooClient, holders: set[str], stop: Event):
        super().__init__(daemon=True)
        self.client = client
        self.session = client.client_id[0]
        self.lock = client.Lock(LOCK_PATH)
        self.holders = holders
        self.stop = stop
        self.turn_count = 0
        self.failures: list[object] = []

    def run(self) -> None:
        try:
            while not self.stop.is_set():
                with self.lock:
                    self._hold_lock()
                self.turn_count += 1
        except Exception as error:  # noqa: BLE001 (reported by the test's thread)
            self.failures.append(error)

    def _hold_lock(self) -> None:
        self.holders.add(self.name)
        if len(self.holders) > 1:
            self.failures.append(f"two holders: {self.holders}")
        queue = self.client.retry(self.client.get_children, LOCK_PATH)
        owners = [node.partition("__lock__")[0] for node in queue]
        if len(set(owners)) < len(owners) or self.lock.node not in queue:
            self.failures.append(f"{self.lock.node} holds the lock of {queue}")
        time.sleep(HOLD_S)
        self.holders.remove(self.name)

    def drop_connection(self) -> None:
        """Break the connection, as a proxy or a network would."""
        link = self.client._connection._socket
        if link is not None:
            with suppress(OSError):
                link.shutdown(socket.SHUT_RDWR)


def drop_connections(_: Ensemble, contenders: list[Contender], rng: Random) -> None:
    for contender in rng.sample(contenders, rng.randint(2, CONTENDER_COUNT)):
        contender.drop_connection()


def stall_commits(ensemble: Ensemble, contenders: list[Contender], rng: Random) -> None:
    """Pause the followers, and drop connections while writes wait for them."""
    followers = ensemble.followers()
    for follower in followers:
        follower.pause()
    time.sleep(STALL_S)
    drop_connections(ensemble, contenders, rng)
    time.sleep(STALL_S)
    for follower in followers:
        follower.resume()


def kill_leader(ensemble: Ensemble, _: list[Contender], _rng: Random) -> None:
    leader = ensemble.leader()
    leader.kill()
    leader.start()
    ensemble.wait_serving()


FAULTS = (stall_commits, drop_connections, stall_commits, stall_commits, kill_leader)


def wait_for_everyones_turn(ensemble: Ensemble, contenders: list[Contender]) -> None:
    before = {contender: contender.turn_count for contender in contenders}

    def all_held_lock_again() -> bool:
        assert not [
            failure for contender in contenders for failure in contender.failures
        ]
        return all(contender.turn_count > turns for contender, turns in before.items())

    ensemble.wait_for(all_held_lock_again, "every contender has held the lock again")


@pytest.mark.long(in_full=["cpython-20"])
@pytest.mark.parametrize("duration_s", [20, 120])
def test_lock_stays_exclusive_and_every_client_acquires_it_under_faults(
    tmp_path, seed, duration_s
):
    rng = Random(seed)
    holders: set[str] = set()
    stop = Event()
    injected_counts: Counter[str] = Counter()
    with Ensemble(tmp_path, [ours] * 3) as ensemble, ExitStack() as clients:
        ensemble.start()
        contenders = [
            Contender(clients.enter_context(connected(ensemble.hosts)), holders, stop)
            for _ in range(CONTENDER_COUNT)
        ]
        clients.callback(stop.set)
        for contender in contenders:
            contender.start()
        end = time.monotonic() + duration_s
        while time.monotonic() < end:
            for fault in FAULTS:
                wait_for_everyones_turn(ensemble, contenders)
                fault(ensemble, contenders, rng)
                injected_counts[fault.__name__] += 1
        wait_for_everyones_turn(ensemble, contenders)
        stop.set()
        ensemble.wait_for(lambda: not any(map(Thread.is_alive, contenders)), "all stop")

        for contender in contenders:
            assert contender.failures == []
            assert contender.client.client_id[0] == contender.session
        client = contenders[0].client
        client.sync(LOCK_PATH)
        assert client.get_children(LOCK_PATH) == [], "an orphan"
    figures.count(
        "lock", "acquisitions", sum(contender.turn_count for contender in contenders)
    )
    for name, count in injected_counts.items():
        figures.count("lock", name.replace("_", " "), count)
