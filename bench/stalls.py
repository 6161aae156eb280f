"""`make bench SUITE=stalls`: measures the longest stalls of the event loop.

A million znodes, three servers: the first two have them on disk, the third gets them
by SNAP.  Then ten thousand sessions end together.  Each row is the longest stall in
its window, as `bench.watched` saw it; beside it, the most that the loop computed at
one go, which does not depend on what else the machine had to do.
"""

import argparse
import asyncio
import json
import os
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from node.storage.snapshot import file_chunks
from node.tree.znodes import Tree, Znode
from node.wire.client import CreateRequest, Op
from node.wire.jute import pack
from tools.harness import ensemble
from tools.harness.crowd import LoadClient, open_sessions
from tools.harness.ensemble import Ensemble, Server
from tools.harness.standalone import OPEN_ACL, request

SETTINGS = {"tickTime": 2000, "initLimit": 30, "syncLimit": 5}
FEW = {"snapCount": 1000}  # transactions until a snapshot
LAST_ZXID = 0x100000001
PATIENCE_S = 300.0
GOAL_MS = 100.0
DATA = b"a value of 32 bytes, like many a"


class Stall(NamedTuple):
    """The longest stall of one server in one period, in wall and CPU time."""

    what: str
    ms: float
    busy_ms: float


def watched(config: Path) -> list[str]:
    """Return the command that runs a node and records its stalls."""
    return [ensemble.SERVER_PYTHON, "-m", "bench.watched", str(config)]


def main() -> None:
    """Measure and print the table."""
    parser = argparse.ArgumentParser(description="Measure our event loop's stalls.")
    parser.add_argument("--znodes", type=int, default=1_000_000)
    parser.add_argument("--sessions", type=int, default=10_000)
    parser.add_argument("--python", metavar="PATH", help="the servers' interpreter")
    options = parser.parse_args()
    if options.python:
        ensemble.SERVER_PYTHON = options.python
    with tempfile.TemporaryDirectory(prefix="quorumlab-stalls-") as top:
        snapshot = large_snapshot(options.znodes)
        stalls = of_a_large_tree(Path(top) / "tree", snapshot)
        stalls += of_sessions(Path(top) / "sessions", options.sessions)
        print(table(stalls))


def table(stalls: list[Stall]) -> str:
    """Return the stalls as Markdown."""
    lines = [
        "| longest stall | ms | at most computing, ms | |",
        "| --- | ---: | ---: | --- |",
    ]
    for stall in stalls:
        good = "good" if stall.busy_ms < GOAL_MS else "long"
        lines.append(
            f"| {stall.what} | {stall.ms:.0f} | {stall.busy_ms:.0f} | {good} |"
        )
    return "\n".join(lines)


def of_a_large_tree(top: Path, snapshot: bytes) -> list[Stall]:
    """Measure stalls during a large tree's recovery, snapshot and SNAP."""
    with _ensemble(top, FEW) as servers:
        first, second, third = servers.servers
        for server in (first, second):
            install_snapshot(server, snapshot)
        began_s = time.monotonic()
        for server in (first, second):
            server.start()
        servers.wait_for(
            lambda: first.mode() and second.mode(), "two serve", PATIENCE_S
        )
        leader = servers.leader()
        led_s = time.monotonic()
        asyncio.run(write(leader, FEW["snapCount"]))
        servers.wait_for(
            lambda: has_published(leader, "SnapshotTaken"),
            "it wrote a snapshot",
            PATIENCE_S,
        )
        saved_s = time.monotonic()
        third.start()
        servers.wait_for(lambda: third.mode() == "follower", "it follows", PATIENCE_S)
        joined_s = time.monotonic()
        return [
            longest("a leader's start", leader, began_s, led_s),
            longest("a snapshot", leader, led_s, saved_s),
            longest("a SNAP sent", leader, saved_s, joined_s),
            longest("a SNAP received", third, saved_s, joined_s),
        ]


def of_sessions(top: Path, count: int) -> list[Stall]:
    """Measure stalls while many sessions with ephemeral znodes expire at once."""
    with _ensemble(top, {}) as servers:
        servers.start()
        leader, follower = servers.leader(), servers.followers()[0]
        silent_s = asyncio.run(expire(leader, count))
        ended_s = time.monotonic()
        return [
            longest(f"{count:,} sessions expire, leader", leader, silent_s, ended_s),
            longest(
                f"{count:,} sessions expire, follower", follower, silent_s, ended_s
            ),
        ]


async def write(server: Server, count: int) -> None:
    """Create `count` znodes."""
    (caller,) = await open_sessions(server, 1)
    for number in range(count):
        caller.send_bytes(_create(number, f"/written-{number}", 0))
    await caller.receive_all(count)
    caller.abort()


async def expire(server: Server, count: int) -> float:
    """Open sessions and wait until all expire; return the time of the last ping."""
    callers = await open_sessions(server, count)
    for number, caller in enumerate(callers):
        caller.send_bytes(_create(number, f"/ephemeral-{number}", 1))
        caller.send_bytes(request(-2, Op.PING))
    await asyncio.gather(*[caller.receive_all(2) for caller in callers])
    for caller in callers:
        caller.send_bytes(request(-2, Op.PING))
    await asyncio.gather(*[caller.receive() for caller in callers])
    silent_s = time.monotonic()
    await asyncio.gather(*[_wait_closed(caller) for caller in callers])
    return silent_s


def _create(xid: int, path: str, flags: int) -> bytes:
    return request(xid, Op.CREATE, pack(CreateRequest(path, b"x", OPEN_ACL, flags)))


def _ensemble(top: Path, settings: dict[str, int]) -> Ensemble:
    """Return three servers that record their stalls and events."""
    servers = Ensemble(top, [watched] * 3, settings={**SETTINGS, **settings})
    for server in servers.servers:
        text = server.config.read_text()
        server.config.write_text(f"{text}quorumlab.events={server.events}\n")
    return servers


async def _wait_closed(caller: LoadClient) -> None:
    """Wait until the server closes the connection."""
    await caller.reader.read()
    caller.abort()


def large_snapshot(count: int, data: bytes = DATA) -> bytes:
    """Return a snapshot of `count` znodes, a thousand below each parent."""
    tree = Tree()
    for number in range(count):
        folder, place = divmod(number, 1000)
        if place == 0:
            tree.insert(f"/big{folder}", Znode(b"", -1, 0, LAST_ZXID))
        tree.insert(f"/big{folder}/znode-{number:06}", Znode(data, -1, 0, LAST_ZXID))
    return b"".join(file_chunks(tree, LAST_ZXID))


def install_snapshot(server: Server, snapshot: bytes) -> None:
    """Put a snapshot on a server's disk, synced as the server would have left it."""
    with (server.data / f"snapshot.{LAST_ZXID:x}").open("wb") as file:
        file.write(snapshot)
        file.flush()
        os.fsync(file.fileno())
    for name in ("acceptedEpoch", "currentEpoch"):
        (server.data / name).write_text("1")


def has_published(server: Server, kind: str) -> bool:
    """Return whether a server has published an event of this kind."""
    return f'"{kind}"' in server.events.read_text(encoding="utf-8")


def longest(what: str, server: Server, from_s: float, to_s: float) -> Stall:
    """Return the longest stall that ended in this period, in wall and CPU time."""
    ms = busy_ms = 0.0
    for line in (server.folder / "stalls.jsonl").read_text().splitlines():
        seen = json.loads(line)
        if from_s <= seen["at_s"] <= to_s + 0.1:
            ms, busy_ms = max(ms, seen["ms"]), max(busy_ms, seen["busy_ms"])
    return Stall(what, ms, busy_ms)


if __name__ == "__main__":
    main()
