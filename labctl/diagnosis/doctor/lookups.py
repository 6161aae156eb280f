"""Look up host names side by side, with one deadline for all of them."""

import sys
import time
from collections.abc import Callable, Iterable, Sequence
from threading import Thread

Resolver = Callable[[str], Sequence[str]]

TIMEOUT_S = 5.0
_LATE_S = 0.05  # for the names of a later file, once the time is up
_NAMES_MAX = 1000  # each takes a thread


class Lookups:
    """The addresses of the hosts that have been asked for."""

    def __init__(self, resolver: Resolver) -> None:
        self.resolver = resolver
        self.left_s = TIMEOUT_S
        self.addresses: dict[str, Sequence[str]] = {}
        self.unanswered: dict[str, None] = {}  # in the order of asking

    def resolve(self, hosts: Iterable[str]) -> None:
        """Look up the new ones of these hosts, and wait while there is time."""
        known = self.addresses.keys() | self.unanswered.keys()
        new_hosts = [host for host in dict.fromkeys(hosts) if host not in known]
        answers = self._ask(new_hosts[: max(0, _NAMES_MAX - len(known))])
        for host in new_hosts:
            if host in answers:
                self.addresses[host] = answers[host]
            else:
                self.unanswered[host] = None

    def _ask(self, hosts: Sequence[str]) -> dict[str, Sequence[str]]:
        if sys.platform == "emscripten":  # a browser has no threads, and asks nobody
            return {host: self.resolver(host) for host in hosts}
        answers = {}

        def ask(host: str) -> None:
            answers[host] = self.resolver(host)

        # A lookup cannot be cancelled, and Python would wait for an executor at exit.
        threads = [Thread(target=ask, args=[host], daemon=True) for host in hosts]
        for thread in threads:
            thread.start()
        deadline = time.monotonic() + max(self.left_s, _LATE_S)
        for thread in threads:
            thread.join(deadline - time.monotonic())
        self.left_s = deadline - time.monotonic()
        return dict(answers)
