"""kazoo clients for tests: a context manager and a background writer."""

from collections.abc import Iterator
from contextlib import contextmanager
from threading import Event, Thread

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, NodeExistsError, SessionExpiredError
from kazoo.handlers.threading import KazooTimeoutError

from tools.harness.ensemble import Ensemble

# kazoo gives a connection up that answers no ping for a third of this: a disk or a
# processor that stalls for seconds must not fail a test.
SESSION_TIMEOUT_S = 60.0


@contextmanager
def connected(
    hosts: str, timeout_s: float = SESSION_TIMEOUT_S
) -> Iterator[KazooClient]:
    """Yield a connected client, and close its session on exit."""
    # Keep kazoo's backoff: with a factor of 1, its jitter shrinks the delay to nothing.
    retry_forever = {"max_tries": -1, "delay": 0.05, "max_delay": 0.05}
    client = KazooClient(
        hosts=hosts,
        timeout=timeout_s,
        connection_retry=retry_forever,
        command_retry=retry_forever,
    )
    client.start(timeout=60)
    try:
        yield client
    finally:
        client.stop()
        client.close()


class BackgroundWriter:
    """Creates `/log/n` for n = 0, 1, 2… and records the acknowledged writes."""

    def __init__(self, hosts: str, pause_s: float = 0.0):
        self.hosts = hosts
        self.pause_s = pause_s  # between two writes
        self.acknowledged: list[int] = []
        self.failures: list[BaseException] = []
        self._stop_requested = Event()
        # A write waits for a server forever: that must not keep pytest from exiting.
        self._thread = Thread(target=self._run, daemon=True)

    def __enter__(self) -> "BackgroundWriter":
        """Start writing in a background thread."""
        self._thread.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        """Stop writing; after a failure there may be no server left to wait for."""
        self._stop_requested.set()
        if failure is not None:
            self._thread.join(1)
            return
        self._thread.join(60)
        assert not self._thread.is_alive()
        assert not self.failures, self.failures

    def wait_for_more(self, ensemble: Ensemble, count: int) -> None:
        """Wait until this many more writes were acknowledged."""
        target_count = len(self.acknowledged) + count
        ensemble.wait_for(
            lambda: len(self.acknowledged) >= target_count or self.failures,
            f"{count} more writes",
        )

    def _run(self) -> None:
        try:
            with connected(self.hosts) as client:
                client.ensure_path("/log")
                number = 0
                while not self._stop_requested.wait(self.pause_s):
                    self._write(client, number)
                    number += 1
        except BaseException as error:  # noqa: BLE001 (told to the test's thread)
            self.failures.append(error)

    def _write(self, client: KazooClient, number: int) -> None:
        """Retry a write until it is acknowledged or the znode exists."""
        while not self._stop_requested.is_set():
            try:
                client.create(f"/log/{number}", b"%d" % number)
            except NodeExistsError:
                pass  # an earlier try did arrive, only its answer was lost
            except (ConnectionLoss, SessionExpiredError, KazooTimeoutError):
                self._stop_requested.wait(0.05)
                continue
            self.acknowledged.append(number)
            return


def written_numbers(client: KazooClient) -> set[int]:
    """Return the sequence numbers of the `BackgroundWriter`'s znodes that exist."""
    client.sync("/log")
    return {int(name) for name in client.get_children("/log")}
