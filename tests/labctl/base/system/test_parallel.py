"""Work that is spread over several processes gives what one process would give."""

import os
import tempfile
import threading
from pathlib import Path

import psutil
import pytest

from labctl.base.system import parallel
from labctl.base.system.parallel import mapped

pytestmark = [
    # The test runner has threads of its own; these workers touch none of their locks.
    pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning"),
]


@pytest.fixture
def three_workers(monkeypatch):
    monkeypatch.setattr(parallel, "worker_count", lambda: 3)


@pytest.mark.usefixtures("three_workers")
def test_results_come_in_order_from_other_processes():
    with mapped(lambda number: (number * 2, os.getpid()), range(10)) as outcomes:
        doubles, pids = zip(*outcomes, strict=True)
    assert doubles == tuple(range(0, 20, 2))
    assert len(set(pids) - {os.getpid()}) == 3


@pytest.mark.usefixtures("three_workers")
def test_exception_is_raised_at_its_place_among_the_results():
    with mapped(lambda number: 6 // (number - 3), range(9)) as outcomes:
        assert [next(outcomes) for _ in range(3)] == [-2, -3, -6]
        with pytest.raises(ZeroDivisionError):
            next(outcomes)


@pytest.mark.usefixtures("three_workers")
def test_items_of_a_worker_that_dies_are_done_by_the_parent():
    parent = os.getpid()

    def work(number):
        if number == 4 and os.getpid() != parent:
            os._exit(1)
        return number

    with mapped(work, range(9)) as outcomes:
        assert list(outcomes) == list(range(9))


@pytest.mark.usefixtures("three_workers")
def test_leaving_early_stops_the_workers_and_removes_their_files():
    def work(number):
        if number >= 3:
            threading.Event().wait()
        return os.getpid(), tempfile.mkdtemp()

    with mapped(work, range(6)) as outcomes:
        first_results = [next(outcomes) for _ in range(3)]
    for pid, folder in first_results:
        assert not psutil.pid_exists(pid)
        assert not Path(folder).exists()


def test_free_worker_takes_the_items_behind_a_long_one(monkeypatch):
    monkeypatch.setattr(parallel, "worker_count", lambda: 2)
    read_fd, write_fd = os.pipe()

    def work(number):
        if number == 0:
            os.read(read_fd, 1)
        elif number == 5:
            os.write(write_fd, b"x")
        return os.getpid()

    with mapped(work, range(6)) as outcomes:
        first, *others = outcomes
    os.close(read_fd)
    os.close(write_fd)
    assert first not in others


def test_forked_work_leaves_this_process_unchanged():
    numbers = [1, 2]
    assert parallel.forked(numbers.pop) == 2
    assert numbers == [1, 2]
    with pytest.raises(parallel.ForkFailed):
        parallel.forked(lambda: numbers[2])


def test_program_with_threads_is_not_forked():
    finished = threading.Event()
    thread = threading.Thread(target=finished.wait)
    thread.start()
    try:
        assert parallel.worker_count() == 1
    finally:
        finished.set()
        thread.join()
