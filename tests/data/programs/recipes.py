"""Uses every recipe of kazoo as documented, once for each new value of /round."""

import sys
import threading
import time
from contextlib import suppress
from datetime import timedelta
from queue import SimpleQueue

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.recipe.cache import TreeCache
from kazoo.recipe.watchers import PatientChildrenWatch

HOSTS, NAME = sys.argv[1:]
zk = KazooClient(HOSTS, timeout=4, connection_retry={"max_tries": -1, "max_delay": 0.5})
zk.start(timeout=None)


def keep(use):
    """Run a recipe that lasts, again after any error."""

    def loop():
        while True:
            with suppress(KazooException):
                use()
            time.sleep(0.2)

    threading.Thread(target=loop, daemon=True).start()


def partition():
    partitioner = zk.SetPartitioner(
        "/parts", range(6), identifier=NAME, time_boundary=0.2
    )
    while not partitioner.failed:
        if partitioner.release:
            partitioner.release_set()
        time.sleep(0.1)


def hold(lock):
    with lock:
        zk.set("/guarded", NAME.encode())


def lock_and_count():
    hold(zk.Lock("/lock", NAME))
    hold(zk.WriteLock("/shared", NAME))
    with zk.ReadLock("/shared", NAME), zk.Semaphore("/leases", NAME, max_leases=2):
        counter = zk.Counter("/counter")
        counter += 1
    zk.NonBlockingLease("/lease", timedelta(seconds=1), NAME)
    zk.MultiNonBlockingLease(2, "/multi", timedelta(seconds=1), NAME)


def join():
    zk.Party("/party", NAME).join()
    zk.ShallowParty("/shallow", NAME).join()


def pass_gate():
    """Without a timeout, the barrier would hang after a reconnection."""
    while True:
        with suppress(KazooException):
            if zk.Barrier("/gate").wait(timeout=1):
                return
        time.sleep(0.05)


def meet_and_queue(number):
    barrier = zk.DoubleBarrier(f"/meeting{number}", 2, NAME)
    barrier.enter()
    zk.Queue("/queue").put(b"item")
    zk.Queue("/queue").get()
    jobs = zk.LockingQueue("/jobs")
    jobs.put(b"job")
    jobs.get()
    jobs.consume()
    PatientChildrenWatch(zk, "/party", time_boundary=0.1).start().get()


def work(number):
    """Go on after an error, or the others would wait at the meeting for ever."""
    with suppress(KazooException):
        lock_and_count()
        join()
    pass_gate()
    with suppress(KazooException):
        meet_and_queue(number)
    print("done", number)


for path in ("/guarded", "/party", "/shallow"):
    zk.ensure_path(path)
rounds = SimpleQueue()
keep(lambda: zk.Election("/election", NAME).run(time.sleep, 600))
keep(lambda: zk.ReadLock("/readers", NAME).acquire() and time.sleep(600))
keep(partition)
TreeCache(zk, "/party").start()
zk.ChildrenWatch("/shallow", lambda _children: None)
zk.DataWatch("/round", lambda data, _stat: rounds.put(data))
while True:
    if data := rounds.get():
        work(int(data))
