"""A workload of clients that write, watch and lock while servers restart."""

import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from threading import Event

from kazoo.exceptions import ConnectionLoss, NodeExistsError
from kazoo.recipe.lock import Lock

from tests.support.floods import assert_no_flood
from tools.harness.kazoos import connected, written_numbers
from tools.harness.waiting import wait_for


class FailoverLock(Lock):
    """A lock that always finds its znode after the reply to the create was lost.

    kazoo looks for it with a read, which a server can answer before the create is
    committed. It then creates a second znode, and waits forever for the first to go.
    """

    def _find_node(self):
        self.client.set(self.path, b"")  # a write is ordered after the create
        return super()._find_node()


class Workload:
    """One writer, one watcher, and two clients that compete for a lock."""

    def __init__(self, clients):
        self.clients = clients
        self.writer, self.watcher, *self.lock_clients = clients
        self.sessions = [client.client_id[0] for client in clients]
        self.acknowledged = []
        self.watch_events = []
        self.lock_turn_count = 0
        self.lock_holder = None
        self.stop_event = Event()
        self.tasks = []
        self.writer.create("/log", b"-1")
        for number, client in enumerate(clients):
            client.create(f"/session-{number}", ephemeral=True)
        self.watcher.DataWatch(
            "/log", lambda data, _: self.watch_events.append(int(data))
        )

    def write(self):
        while not self.stop_event.wait(0.01):
            number = len(self.acknowledged)
            with suppress(NodeExistsError):  # only the answer was lost
                self.writer.retry(self.writer.create, f"/log/{number}")
            self.writer.retry(self.writer.set, "/log", b"%d" % number)
            self.acknowledged.append(number)

    def lock(self, client):
        lock = FailoverLock(client, "/lock")
        while not self.stop_event.is_set():
            with suppress(ConnectionLoss), lock:
                assert self.lock_holder is None
                self.lock_holder = client
                self.stop_event.wait(0.02)
                self.lock_turn_count += 1
                self.lock_holder = None

    def progress(self):
        """Wait until each kind of client has made progress."""

        def counts():
            for task in self.tasks:
                assert not task.done(), task.result()
            return len(self.acknowledged), len(self.watch_events), self.lock_turn_count

        before = counts()
        wait_for(lambda: all(map(int.__gt__, counts(), before)), "progress", counts)

    def stop(self):
        """Let the clients make progress once more, and end their requests."""
        if not self.stop_event.is_set():
            self.progress()
        self.stop_event.set()
        for task in self.tasks:
            task.result(120)

    def verify(self, addresses):
        """Assert that no write is lost, and that all trees and digests are equal."""
        wait_for(
            lambda: self.watch_events[-1] == self.acknowledged[-1], "the last event"
        )
        assert self.watch_events == sorted(self.watch_events)
        trees = [self._read_tree(address) for address in addresses]
        for address, tree in zip(addresses, trees, strict=True):
            differences = sorted(tree.items() ^ trees[0].items())
            assert not differences, (address, differences[:6])
        for number, session in enumerate(self.sessions):
            assert trees[0][f"/session-{number}"][1].ephemeralOwner == session
        for _ in range(130):  # servers remember the digest of every 128th zxid
            self.writer.set("/session-0", b"")

        def digests():
            return {ask(address, "hash").splitlines()[-1] for address in addresses}

        wait_for(lambda: len(digests()) == 1, "one digest", digests)
        assert digests().pop().split()[-1].isdecimal()
        for address in addresses:
            assert digest_mismatch_count(address) == 0, address

    def _read_tree(self, address):
        with connected(address) as client:
            assert written_numbers(client) == set(self.acknowledged)
            paths = [
                f"{parent_path}/{name}"
                for parent_path in ("", "/log", "/lock")
                for name in client.get_children(parent_path or "/")
            ]
            answers = {path: client.get_async(path) for path in paths}
            return {path: answer.get() for path, answer in answers.items()}


@contextmanager
def under_load(cli):
    """Run the workload around a block, then verify it on every server."""
    hosts = cli.status()["connection"]
    with ExitStack() as stack:
        pool = stack.enter_context(ThreadPoolExecutor(3))
        load = Workload([stack.enter_context(connected(hosts)) for _ in range(4)])
        stack.callback(load.stop_event.set)
        load.tasks = [pool.submit(load.lock, client) for client in load.lock_clients]
        load.tasks.append(pool.submit(load.write))
        load.progress()
        yield load
        load.stop()
        load.verify(hosts.split(","))
    assert_no_flood(cli.home)


def ask(address, word):
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), 60) as link:
        link.sendall(word.encode())
        return b"".join(iter(lambda: link.recv(1 << 16), b"")).decode()


def digest_mismatch_count(address):
    return int(ask(address, "mntr").partition("digest_mismatches_count")[2].split()[0])


def is_java(address):
    return "quorumlab" not in ask(address, "srvr")


def servers(cli):
    """Return the implementation serving on each node's port: java or python."""
    nodes = cli.status()["nodes"]
    return ["java" if is_java(node["client"]) else "python" for node in nodes]
