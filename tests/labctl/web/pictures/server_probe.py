"""Reads simulated servers' own state, from their objects and files, not from events."""

from collections import defaultdict
from typing import NamedTuple

from node.storage.epochfiles import CURRENT, read_epoch
from node.storage.recovery import recover
from simulator.lab.files import SimFolder
from simulator.lab.server import ServerProcess


class Disk(NamedTuple):
    """What a server would recover."""

    epoch: int
    value: str | None  # "x=B"
    write_count: int


class Sample(NamedTuple):
    """A running server between two of its callbacks."""

    state: str
    phase: str
    leader: int | None
    value: str | None  # in its tree
    disk: Disk
    is_writing: bool  # its files are ahead of what is durable


class ReadOnlyFolder(SimFolder):
    def remove(self, name):
        """Keep the empty log that a recovery would delete."""


class Probe:
    """Samples a server after each callback in which it has published an event."""

    def __init__(self, monkeypatch):
        self.samples = {}  # by the boot and number of the callback's last event
        self.applied = defaultdict(set)  # by server: every value that x has had
        perform = ServerProcess.perform

        def perform_and_sample(process, callback, args):
            perform(process, callback, args)
            if node := process.node:
                self.applied[node.config.my_id].add(value_in(node.service.tree))
                key = (process.boot, node.events.seq)
                if key not in self.samples:
                    self.samples[key] = sample_of(process)

        monkeypatch.setattr(ServerProcess, "perform", perform_and_sample)


def sample_of(process):
    node = process.node
    peer = node.peer
    env = node.server.env.store.env
    is_writing = bool(env.sync_worker.unsynced_names)
    value = value_in(node.service.tree)
    return Sample(
        peer.state.name, peer.phase, peer.leader, value, disk_of(process), is_writing
    )


def disk_of(process):
    folder = ReadOnlyFolder(process.folder / "data" / "version-2")
    if not folder.directory.exists():
        return Disk(0, None, 0)
    tree = recover(folder, folder).tree
    write_count = tree.nodes["/x"].version + 1 if "/x" in tree.nodes else 0
    return Disk(read_epoch(folder, CURRENT) or 0, value_in(tree), write_count)


def value_in(tree):
    return f"x={tree.nodes['/x'].data.decode()}" if "/x" in tree.nodes else None
