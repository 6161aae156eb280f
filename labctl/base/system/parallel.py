"""Runs work in forked processes: spread over the cores, or on a copy of this process.

A fork starts in milliseconds and shares the loaded code.  Where forking is impossible
or unsafe (Windows, a browser, a program with threads), `mapped` runs the work in this
process.  Either way the caller sees the same results and exceptions.
"""

import gc
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from importlib import import_module
from typing import TYPE_CHECKING, Any, TypeVar, cast

if TYPE_CHECKING:  # a browser lacks the module
    from multiprocessing.connection import Connection

Item = TypeVar("Item")
Outcome = TypeVar("Outcome")

WORKERS_MAX = 8  # a search has a few dozen items
_MEMORY_DIR = "/dev/shm"  # noqa: S108  (only the parent of a private folder)
_MEMORY_FREE_MIN = 1 << 30  # a container's is too small: 64 MiB
_OWN_PACKAGES = ("labctl.", "node.", "simulator.")


class ForkFailed(Exception):
    """A forked process ended without a result."""


def can_fork() -> bool:
    """Return whether this process can be forked safely."""
    has_threads = len(sys._current_frames()) > 1  # noqa: SLF001  (`threading` misses some)
    return not has_threads and sys.platform not in ("win32", "emscripten")


def worker_count() -> int:
    """Return how many processes can work at once."""
    if not can_fork():
        return 1
    if sys.platform == "linux":  # a container may be limited to some of the cores
        return min(len(os.sched_getaffinity(0)), WORKERS_MAX)
    return min(os.cpu_count() or 1, WORKERS_MAX)


@contextmanager
def mapped(
    work: Callable[[Item], Outcome], items: Sequence[Item]
) -> Iterator[Iterator[Outcome]]:
    """Yield an iterator over `work(item)`; leaving the block stops the remaining work.

    Only the result comes back from a worker, so `work` must not rely on side effects.
    Each free worker takes the next item, so the longest items should come first.
    """
    count = min(worker_count(), len(items))
    if count < 2:
        yield map(work, items)
        return
    with ExitStack() as cleanup:
        # A worker that is stopped cannot remove its own temporary files.
        scratch = tempfile.TemporaryDirectory(prefix="labctl-", dir=scratch_parent())
        folder = cleanup.enter_context(scratch)
        serve = partial(_serve, work, items, folder)
        workers = [cleanup.enter_context(_child(serve)) for _ in range(count)]
        yield _collect(work, items, workers)


def forked(work: Callable[[], Outcome]) -> Outcome:
    """Run work on a copy of this process; ForkFailed if it raises or is killed."""

    def respond(parent: "Connection") -> None:
        known = set(sys.modules)
        outcome = work()
        parent.send((outcome, [name for name in sys.modules if name not in known]))

    with _child(respond) as child:
        try:
            outcome, imported = child.recv()
        except (EOFError, OSError):
            raise ForkFailed from None
    for name in imported:  # or every later copy would import them again
        if name.startswith(_OWN_PACKAGES):
            import_module(name)
    return cast(Outcome, outcome)


def scratch_parent() -> str | None:
    """Return a folder in memory, unless there is none or the user has chosen another.

    A simulated lab replaces small files all the time, and a disk flushes each of them.
    """
    if "TMPDIR" in os.environ or not os.access(_MEMORY_DIR, os.W_OK):
        return None
    has_room = shutil.disk_usage(_MEMORY_DIR).free >= _MEMORY_FREE_MIN
    return _MEMORY_DIR if has_room else None


def _serve(
    work: Callable[[Item], Outcome],
    items: Sequence[Item],
    folder: str,
    parent: "Connection",
) -> None:
    tempfile.tempdir = folder
    while True:
        parent.send(work(items[parent.recv()]))


def _collect(
    work: Callable[[Item], Outcome],
    items: Sequence[Item],
    workers: Sequence["Connection"],
) -> Iterator[Outcome]:
    from multiprocessing.connection import wait

    unassigned = iter(range(len(items)))
    assigned: dict[Any, int] = {}  # the index of each busy worker's item
    outcomes: dict[int, Outcome] = {}

    def assign(worker: Any) -> None:
        if (index := next(unassigned, None)) is not None:
            assigned[worker] = index
            with suppress(OSError):  # it has died, which reading from it will show
                worker.send(index)

    for worker in workers:
        assign(worker)
    for index, item in enumerate(items):
        while index in assigned.values():
            for worker in cast("list[Connection]", wait(assigned)):
                finished = assigned.pop(worker)
                with suppress(EOFError, OSError):
                    outcomes[finished] = worker.recv()
                    assign(worker)
        # If a worker has failed because the work raises, it does so again here.
        yield outcomes.pop(index) if index in outcomes else work(item)


@contextmanager
def _child(main: Callable[["Connection"], None]) -> Iterator["Connection"]:
    """Fork a process that runs `main`, and yield the connection to it."""
    if sys.platform == "win32":
        raise NotImplementedError("Windows cannot fork")
    from multiprocessing.connection import Pipe

    to_child, to_parent = Pipe()
    with to_child:
        with to_parent:
            pid = os.fork()
            if not pid:
                try:
                    to_child.close()  # so that it notices when the parent is gone
                    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent stops it
                    gc.freeze()  # a collection would copy every shared page
                    main(to_parent)
                finally:
                    os._exit(0)  # never return into the parent's code, or flush buffers
        try:
            yield to_child
        finally:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
            # A fork of the child may still be writing files. It inherited the child's
            # end of the connection, which therefore closes when both have exited.
            with suppress(EOFError, OSError):
                while True:
                    to_child.recv_bytes()
