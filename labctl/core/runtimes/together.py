"""Acts on several nodes at the same moment.

A request to a container engine can take longer than an election. If the requests of one
command followed each other, the nodes named last would react to the loss of the first.
"""

import signal
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import partial

from labctl.base.errors import LabError
from labctl.core.config.capabilities import LocalServers, VirtualTime, has
from labctl.core.runtimes.base import UP, Runtime

_REQUESTS_MAX = 10  # as many connections as the Docker SDK keeps


def batches(runtime: Runtime, sids: Sequence[int]) -> list[Sequence[int]]:
    """Group the nodes that get one action, and so one timestamp.

    Simulated nodes go one by one. They cannot run in between, and stored runs depend
    on the order of their events.
    """
    if has(runtime.name, VirtualTime):
        return [[sid] for sid in sids]
    return [sids] if sids else []


def for_each_node(
    runtime: Runtime, action: Callable[[int], object], sids: Sequence[int]
) -> None:
    """Run an action for each node, side by side on an engine; raise the first error."""
    if has(runtime.name, LocalServers) or len(sids) < 2:
        for sid in sids:
            action(sid)
        return
    from concurrent.futures import ThreadPoolExecutor  # a browser has no threads

    with ThreadPoolExecutor(_REQUESTS_MAX) as pool:
        futures = [pool.submit(action, sid) for sid in sids]
    for future in futures:
        future.result()


@contextmanager
def frozen(runtime: Runtime, sids: Sequence[int]) -> Iterator[None]:
    """Pause nodes that the block will end, so that none sees another one exit.

    Peers take seconds to notice a pause, so its order does not matter. If the block
    fails, the nodes are resumed.
    """
    paused: list[int] = []

    def pause(sid: int) -> None:
        if runtime.process_state(sid).condition == UP:
            paused.append(sid)
            runtime.send_signal(sid, "STOP")

    def resume(sid: int) -> None:
        runtime.send_signal(sid, "CONT")

    try:
        if len(sids) > 1:  # a rootless engine may be unable to pause, yet able to kill
            for_each_node(runtime, partial(_attempt, pause), sids)
        yield
    except BaseException:
        for_each_node(runtime, partial(_attempt, resume), paused)
        raise


def _attempt(action: Callable[[int], None], sid: int) -> None:
    with suppress(LabError):
        action(sid)


@contextmanager
def deferring_ctrl_c() -> Iterator[None]:
    """Let the block finish before Ctrl-C takes effect, so that no node is left out."""
    received: list[int] = []
    with handling_ctrl_c(lambda number, _: received.append(number)):
        yield
    if received:
        signal.raise_signal(signal.SIGINT)


@contextmanager
def handling_ctrl_c(handler: Callable[..., None] | signal.Handlers) -> Iterator[None]:
    """Give Ctrl-C to this signal handler during the block."""
    with ExitStack() as restore:
        with suppress(ValueError):  # only the main thread gets signals
            previous = signal.signal(signal.SIGINT, handler)
            restore.callback(signal.signal, signal.SIGINT, previous)
        yield
