"""The simulated disk loses only what a real disk may lose in a power cut."""

from random import Random

import pytest

from node.storage.disk import Disk
from simulator.disk import SECTOR_BYTES, SimDisk, SimWorker
from simulator.host import KILL, Crashed


def disk() -> SimDisk:
    return SimDisk(lambda: None)


_: Disk = disk()  # the type checker holds the two together


@pytest.mark.parametrize("seed", range(50))
def test_synced_data_survives_every_power_cut(seed: int) -> None:
    storage = disk()
    storage.write("log", 0, b"promised" * 100)
    storage.sync("log")
    storage.write("log", 800, b"not yet!" * 100)
    storage.lose_power(Random(seed))
    assert storage.read("log", 0, 800) == b"promised" * 100


def test_unsynced_data_may_be_lost_sector_by_sector() -> None:
    left = set()
    for seed in range(200):
        storage = disk()
        storage.write("log", 0, b"")
        storage.sync("log")
        storage.write(
            "log", 0, b"1" * SECTOR_BYTES + b"2" * SECTOR_BYTES + b"3" * SECTOR_BYTES
        )
        storage.lose_power(Random(seed))
        left.add(bytes(storage.files["log"].data[::SECTOR_BYTES]))
    assert {b"", b"1", b"123", b"\0" + b"2", b"1\0" + b"3"} <= left


def test_unsynced_new_file_may_vanish() -> None:
    found = set()
    for seed in range(50):
        storage = disk()
        storage.write("new", 0, b"x")
        storage.lose_power(Random(seed))
        found.add("new" in storage.names())
    assert found == {True, False}


def test_replace_is_atomic_under_power_cuts() -> None:
    found = set()
    for seed in range(100):
        steps = Random(seed).randint(0, 6)
        steps_left = [steps]

        def crash_point(left: list[int] = steps_left) -> None:
            left[0] -= 1
            if left[0] < 0:
                raise RuntimeError

        storage = disk()
        storage.replace("epoch", b"1")
        storage.crash_point = crash_point
        try:
            storage.replace("epoch", b"2")
        except RuntimeError:
            storage.lose_power(Random(seed))
        found.add(storage.read("epoch"))
    assert found == {b"1", b"2"}


def test_job_does_not_overtake_a_queued_one_that_crashed():
    def crash():
        raise Crashed(KILL)

    finished = []
    worker = SimWorker(lambda *_: None)
    worker.enqueue(crash, finished.append)
    worker.start(lambda: finished.append("log"), finished.append)
    for _ in range(2):  # at the crash, and when the host interrupts its disk jobs
        with pytest.raises(Crashed):
            worker.finish()
    assert finished == []
