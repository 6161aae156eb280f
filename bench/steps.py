"""`make bench SUITE=steps`: counts the work that one write costs each server.

Three real nodes run in one thread, on real files.  This module stands in for their
event loops, sockets and clocks, so every run takes the same steps in the same order.
Only the allocations vary, by one or two.

    calls         of Python functions in the package `node`
    bytecodes     executed in them
    allocations   objects that outlive their line and come from no free list
    system calls  socket reads and writes, file writes and syncs, thread wake-ups
    turns         of the event loop

A single write is mostly CPU time, and a batch shares much of that work: the leader made
230 calls for one set that a follower forwards, and 25 for each set in a batch of 32.

In the list of functions, `<lambda>` is the constructor of any NamedTuple.
"""

import argparse
import asyncio
import gc
import io
import os
import platform
import sys
import tempfile
from collections import Counter, deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from types import FrameType
from typing import Any

import node
from node.broadcast.effects import UPSTREAM
from node.config.config import load_config
from node.shell.client_port import Client
from node.shell.computer import SystemServices
from node.shell.eventlog import EventLog
from node.shell.quorum_port import Link
from node.shell.server import Node
from node.shell.zklog import ZkLog, log_context
from node.wire.client import REPLY_HEADER, Op
from node.wire.notification import Notification
from tools.harness.client_messages import create, set_data
from tools.harness.standalone import connect_request, request

COLUMNS = ("calls", "bytecodes", "allocations", "system calls", "turns")
SIDS = (1, 2, 3)
FOLLOWER, LEADER = 1, 3  # the highest sid wins the first election
BATCH = 32
DATA_BYTES = 128
WARM_UP = 12  # rounds; the first writes of a quiet server are published one by one
ROUNDS = 4
_PACKAGE = str(Path(node.__file__).parent)


class Tally:
    """Counts the work of one server."""

    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()
        self.calls: Counter[str] = Counter()  # by function
        self.enabled = False
        self._blocks = 0

    @contextmanager
    def counting(self) -> Iterator[None]:
        """Count what runs in this block."""
        if self.enabled:
            self._blocks = sys.getallocatedblocks()
            sys.setprofile(self._on_builtin)
            sys.settrace(self._on_call)
        try:
            yield
        finally:
            sys.settrace(None)
            sys.setprofile(None)

    def _on_builtin(self, _frame: FrameType, event: str, function: Any) -> None:
        if event == "c_call" and getattr(function, "__module__", "") == os.name:
            self.counts["system calls"] += 1

    def _on_call(self, frame: FrameType, _event: str, _argument: Any) -> Any:
        code = frame.f_code
        # A NamedTuple's constructor is generated, and has no file.
        if not code.co_filename.startswith((_PACKAGE, "<string>")):
            return None
        self.counts["calls"] += 1
        self.calls[code.co_qualname] += 1
        frame.f_trace = self._on_step
        frame.f_trace_opcodes = True
        self._blocks += 1  # tracing has made an object of the frame
        return frame.f_trace

    def _on_step(self, frame: FrameType, event: str, _argument: Any) -> Any:
        if event == "opcode":
            self.counts["bytecodes"] += 1
        else:
            blocks = sys.getallocatedblocks()
            self.counts["allocations"] += max(blocks - self._blocks, 0)
            self._blocks = blocks
        return frame.f_trace


class Host(SystemServices):
    """One node's machine and event loop.  Its clock stands still."""

    def __init__(self, hosts: dict[int, "Host"], turns: deque[Any], path: Path) -> None:
        """`turns` is the queue of callbacks that all hosts share."""
        super().__init__()
        self.hosts = hosts
        self.turns = turns
        self.tally = Tally()
        self.wall_s = self.time = lambda: 1e9
        self.monotonic_ms = self._now_ms
        self.call_soon_threadsafe = self._wake
        config = load_config(str(path))
        asyncio._set_running_loop(self)  # type: ignore[arg-type]
        log = ZkLog(log_context(config), io.StringIO())
        self.node = Node(config, EventLog("", "", config.my_id, ""), log, self)
        self.node.store.slow_sync_ms = sys.maxsize  # the disk's speed must not matter
        vars(self.node.election_port)["send"] = self._send_vote
        vars(self.node.quorum_port).update(listen=self._listen, dial=self._dial)
        for worker in (
            self.node.store.env.sync_worker,
            self.node.store.env.snapshot_worker,
        ):
            vars(worker).update(_jobs=Jobs(self, worker), _worker=self)

    def run(self, callback: Callable[[], None]) -> None:
        """Run one callback as this node."""
        asyncio._set_running_loop(self)  # type: ignore[arg-type]
        with self.tally.counting():
            callback()

    def call_soon(self, callback: Callable[..., None], *args: Any) -> None:
        """Run a callback in a later turn of the loop."""
        self.tally.counts["turns"] += 1
        self.turns.append((self, partial(callback, *args)))

    def call_later(self, *_: Any) -> asyncio.Handle:
        """Return a timer that never fires."""
        return asyncio.Handle(print, (), self)  # type: ignore[arg-type]

    def create_future(self) -> None:
        """Return nothing: nobody waits for this node."""

    def get_debug(self) -> bool:
        """Return False, as a loop in production does."""
        return False

    def _now_ms(self) -> int:
        self.tally.counts["calls"] += 1  # the real clock is a function of the node
        return 10**6

    def _wake(self, callback: Callable[..., None], *args: Any) -> None:
        self.tally.counts["system calls"] += 1
        self.call_soon(callback, *args)

    def _send_vote(self, to: int, vote: Notification, _cause: object) -> None:
        other = self.hosts[to]
        other.call_soon(
            other.node.server.vote_received, self.node.config.my_id, vote, ""
        )

    def _listen(self, **_: bool) -> None:
        self.call_soon(self.node.server.listening)

    def _dial(self, sid: int, **_: bool) -> None:
        leader = self.hosts[sid]
        ours = Link(self.node.quorum_port, UPSTREAM, sid)
        theirs = leader.node.quorum_port._accept()
        to_leader = Socket(self, partial(leader.receive, theirs))
        to_us = Socket(leader, partial(self.receive, ours))
        leader.call_soon(theirs.connection_made, to_us)
        self.call_soon(ours.connection_made, to_leader)
        self.call_soon(ours.ready)

    def receive(self, protocol: asyncio.Protocol, data: bytes) -> None:
        """Let one of this node's connections read data."""
        self.tally.counts["system calls"] += 1
        self.call_soon(protocol.data_received, data)


class Jobs:
    """A worker's queue, whose jobs run in the shared thread."""

    def __init__(self, host: Host, worker: Any) -> None:
        self.host = host
        self.worker = worker
        self.queue: deque[Any] = deque()

    def put(self, job: Any) -> None:
        """Wake the worker."""
        self.host.tally.counts["system calls"] += 1
        self.queue.append(job)
        self.host.turns.append((self.host, partial(self.worker._run_jobs, self.host)))

    def get(self) -> Any:
        """Return the next job, or None, which makes the worker return."""
        return self.queue.popleft() if self.queue else None


class Socket(asyncio.Transport):
    """A transport that passes each write to a function."""

    def __init__(self, host: Host, deliver: Callable[[bytes], None]) -> None:
        super().__init__({"peername": ("127.0.0.1", 1)})
        self.host = host
        self.deliver = deliver

    def write(self, data: Any) -> None:
        """Send data."""
        self.host.tally.counts["system calls"] += 1
        self.deliver(data)

    def get_write_buffer_size(self) -> int:
        """Return 0: the receiver is never slow."""
        return 0

    def set_write_buffer_limits(self, *_: Any, **__: Any) -> None:
        """Do nothing: there is no buffer."""


class Cluster:
    """Three nodes that have elected a leader, and a client of one of them."""

    def __init__(self, folder: Path, via: int) -> None:
        self.hosts: dict[int, Host] = {}
        self.turns: deque[tuple[Host, Callable[[], None]]] = deque()
        for sid in SIDS:
            self.hosts[sid] = Host(self.hosts, self.turns, _zoo_cfg(folder, sid))
        for host in self.hosts.values():
            host.call_soon(host.node.server.boot)
        self.drain()
        for sid in reversed(SIDS):
            self.hosts[sid].call_soon(self.hosts[sid].node.server.fire, "finalize")
            self.drain()
        self.entry = self.hosts[via]
        self.client = Client(self.entry.node.client_port)
        self.replies = bytearray()
        self.client.connection_made(Socket(self.entry, self.replies.extend))
        self.entry.receive(self.client, connect_request())
        self.drain()
        self.write(Op.CREATE, [create("/key")])

    def drain(self) -> None:
        """Run callbacks until every node is idle."""
        while self.turns:
            host, callback = self.turns.popleft()
            host.run(callback)

    def write(self, op: int, bodies: list[bytes]) -> None:
        """Send writes in one chunk, and check that each one succeeds."""
        self.replies.clear()
        chunk = b"".join(request(1, op, body) for body in bodies)
        self.entry.receive(self.client, chunk)
        self.drain()
        at = 0
        for _ in bodies:
            length, _, _, err = REPLY_HEADER.unpack_from(self.replies, at)
            assert not err, f"a write failed with {err}"
            at += 4 + length


def _zoo_cfg(folder: Path, sid: int) -> Path:
    data = folder / str(sid)
    data.mkdir()
    (data / "myid").write_text(f"{sid}\n")
    lines = [
        f"dataDir={data.as_posix()}",
        "clientPort=2181",
        "initLimit=10",
        "syncLimit=5",
    ]
    lines += [f"server.{n}=127.0.0.1:288{n}:388{n}" for n in SIDS]
    path = data / "zoo.cfg"
    path.write_text("\n".join(["tickTime=2000", *lines]))
    return path


def count(operation: str, size: int, via: int) -> dict[int, Tally]:
    """Return each server's work for `ROUNDS` batches of this size, sent to `via`."""
    data = bytes(DATA_BYTES)
    # The nodes keep their logs open, and Windows cannot delete open files.
    with tempfile.TemporaryDirectory(
        prefix="quorumlab-steps-", ignore_cleanup_errors=True
    ) as folder:
        cluster = Cluster(Path(folder), via)
        for number in range(WARM_UP + ROUNDS):
            if number == WARM_UP:
                for host in cluster.hosts.values():
                    host.tally = Tally()
                    host.tally.enabled = True
            if operation == "set":
                cluster.write(Op.SET_DATA, [set_data("/key", data)] * size)
            else:
                paths = [f"/key/{number}-{index}" for index in range(size)]
                cluster.write(Op.CREATE, [create(path, data) for path in paths])
    asyncio._set_running_loop(None)
    return {sid: host.tally for sid, host in cluster.hosts.items()}


def main() -> None:
    """Count and print the table; each figure is per write."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--functions", action="store_true", help="list the calls")
    options = parser.parse_args()
    gc.disable()
    count("set", 1, LEADER)  # CPython allocates when it first traces a function
    count("create", 1, FOLLOWER)
    print(f"{platform.python_implementation()} {platform.python_version()}\n")
    print(f"| per write | server | {' | '.join(COLUMNS)} |")
    print(f"| --- | --- |{' ---: |' * len(COLUMNS)}")
    function_lines = []
    for operation, size, via in (
        ("set", 1, LEADER),
        ("set", 1, FOLLOWER),
        ("set", BATCH, FOLLOWER),
        ("create", 1, FOLLOWER),
        ("create", BATCH, FOLLOWER),
    ):
        tallies = count(operation, size, via)
        what = (
            f"{size} × {operation}, to the {'leader' if via == LEADER else 'follower'}"
        )
        for role, sid in (("leader", LEADER), ("follower", FOLLOWER), ("other", 2)):
            figures = [tallies[sid].counts[name] / ROUNDS / size for name in COLUMNS]
            print(f"| {what} | {role} | {' | '.join(f'{n:,.1f}' for n in figures)} |")
            function_lines.append(f"\n{what}: {role}")
            for name, calls in tallies[sid].calls.most_common():
                function_lines.append(f"  {name:<48} {calls / ROUNDS / size:6.2f}")
    if options.functions:
        print("\n".join(function_lines))


if __name__ == "__main__":
    main()
