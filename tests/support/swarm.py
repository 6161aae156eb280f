"""A real Docker Swarm of disposable engines, for one test. Needs root."""

from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.docker.own_engine import DisposableEngine, host_bridge
from tools.harness.waiting import wait_for


@contextmanager
def own_swarm(
    folder: Path, hosts: int, usr: Mapping[int, Path] = {}
) -> Iterator[list[DisposableEngine]]:
    """Yield the hosts of a swarm, which have no images; the first is its manager.

    `usr` gives some of them, by number, a current Docker.
    """
    with ExitStack() as cleanup:
        cleanup.enter_context(host_bridge())
        engines = []
        for number in range(1, hosts + 1):
            (folder / f"host{number}").mkdir()
            engines.append(
                DisposableEngine(folder / f"host{number}", number, usr.get(number))
            )
            cleanup.callback(engines[-1].end)
            engines[-1].start()
        manager, *workers = engines
        manager.docker("swarm", "init", "--advertise-addr", manager.host)
        token = manager.docker("swarm", "join-token", "-q", "worker")
        for worker in workers:
            worker.docker("swarm", "join", "--token", token, f"{manager.host}:2377")
        await_hosts(manager, hosts)
        yield engines


def await_hosts(manager: DisposableEngine, count: int) -> None:
    """Wait until this many hosts are ready."""

    def states() -> list[str]:
        return manager.docker("node", "ls", "--format", "{{.Status}}").split()

    wait_for(lambda: states().count("Ready") == count, "the hosts are ready", states)
