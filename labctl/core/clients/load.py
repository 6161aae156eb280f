"""`labctl load`: clients that keep writing and reading while faults happen.

Their requests and replies go into a history, which `labctl check history` verifies.
Each load has its own root znode, so that concurrent loads do not interfere.
"""

import asyncio
import contextlib
import itertools
import json
import math
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.errors import NO_MATCH, TIMED_OUT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.atomic import append_lines, write_atomically
from labctl.core.clients.background import running, start, status_file, stop_all
from labctl.core.clients.client import Client, ConnectionLost
from labctl.core.clients.endpoints import addresses, nodes_by_port
from labctl.core.clients.history import READ_OPS, Call, History
from labctl.core.lab.open_lab import OpenLab, open_lab
from node.system.signals import on_stop_signal
from node.wire.client import Err

KEY_COUNT = 8
SESSION_MS = 6000
_START_TIMEOUT_S = 10.0
_FOREVER_S = 86_400
_SAVE_INTERVAL_S = 0.25
_ACK_GAP_S = 1.0  # report a gap of this length between acknowledged writes


class LoadPlan(NamedTuple):
    """The parameters of the client load to generate."""

    clients: int
    rate: float  # requests a second, all clients together
    reads: int  # percent
    seed: int
    seconds: float  # infinite: until told to end


@dataclass
class LoadSummary(Result):
    """Request counts and the longest write outage, as the load's clients saw them."""

    seconds: float
    writes: int  # acknowledged
    reads: int
    refused: int  # answered with an error
    unknown: int  # writes that were never answered
    gap_s: float  # the longest time without an acknowledged write
    by_node: dict[int, int]  # answers

    def show(self, console: Console) -> None:
        """Print the load's summary."""
        params = {
            **vars(self),
            "seconds": f"{self.seconds:.1f}",
            "rate": f"{self.writes / max(self.seconds, 0.001):.1f}",
            "gap": f"{self.gap_s:.2f}",
            "by_node": " · ".join(f"n{sid} {n}" for sid, n in self.by_node.items()),
        }
        mark = Mark.GOOD if self.writes and not self.unknown else Mark.WARNING
        console.result(mark, Text("data.load.done", params))
        if self.unknown:
            console.print(Text("data.load.unknown", params))
        for name in ("others", "gap", "nodes"):
            console.print(Text(f"data.load.{name}", params))
        console.offer(Text("data.load.next"))

    def document(self, console: Console) -> Json:
        """Return the load's summary as JSON."""
        return vars(self)


async def load(lab: OpenLab, plan: LoadPlan) -> LoadSummary:
    """Generate the load and return its summary."""
    time_of_day = time.strftime("%H%M%S", time.gmtime(clock.now_ms() / 1000))
    name = f"{time_of_day}-{clock.token(2)}"
    path = lab.folder / "histories" / f"load-{name}.jsonl"
    path.parent.mkdir(parents=True, exist_ok=True)
    root = f"/load-{name}"
    params = {"clients": plan.clients, "rate": f"{plan.rate:g}", "root": root}
    params |= {"reads": plan.reads, "writes": 100 - plan.reads, "seed": plan.seed}
    lab.console.heading(Text("data.load.plan", params))
    start_s = clock.monotonic()
    with status_file(lab.folder, "load", root) as status:
        header = json.dumps({"load": {"root": root, **plan._asdict()}})
        write_atomically(path, f"{header}\n".encode())
        runner = _LoadRunner(lab, plan, root, path)
        try:
            await runner.run(status.exists)
        finally:
            runner.save()
            runner.append(json.dumps({"end": clock.now_ms() / 1000}) + "\n")
    return summary(runner.history, clock.monotonic() - start_s, nodes_by_port(lab))


def summary(history: History, seconds: float, nodes: dict[int, int]) -> LoadSummary:
    """Summarize the calls of a history."""
    answered = [c for c in history.calls if c.returned is not None and c.kind != "ping"]
    ack_times = sorted(call.returned or 0.0 for call in history.acknowledged)
    gaps = [b - a for a, b in itertools.pairwise(ack_times)]
    return LoadSummary(
        seconds,
        len(history.acknowledged),
        sum(call.kind in READ_OPS for call in answered),
        sum(call.err != Err.OK for call in answered),
        len(history.unknown),
        max(gaps, default=0.0),
        dict(sorted(Counter(nodes.get(call.endpoint, 0) for call in answered).items())),
    )


@dataclass
class _LoadRunner:
    lab: OpenLab
    plan: LoadPlan
    root: str
    path: Path  # to which the history is appended
    history: History = field(default_factory=History)
    saved_calls = saved_events = 0
    last_ack = 0.0
    in_ack_gap = False
    is_cut = False  # a write failed

    def append(self, lines: str) -> None:
        """Append to the history, unless it has a gap: it must not look complete."""
        if self.is_cut or not lines:
            return
        try:
            append_lines(self.path, lines.encode())
        except FileNotFoundError:  # the lab was removed
            self.is_cut = True
        except OSError:
            self.is_cut = True
            raise

    def save(self) -> list[Call]:
        """Append the calls and events since the last save; return those calls."""
        new_calls = self.history.calls[self.saved_calls :]
        new_events = self.history.events[self.saved_events :]
        self.saved_calls += len(new_calls)
        self.saved_events += len(new_events)
        self.append("".join(History(new_calls, new_events).lines()))
        return new_calls

    async def run(self, should_run: Callable[[], bool]) -> None:
        """Run the clients until the time is up, Ctrl-C, or `should_run` is false."""
        interrupted = asyncio.Event()
        if clock.current().pid():  # only a real process gets signals
            on_stop_signal(lambda _signal: interrupted.set())
        endpoints = addresses(self.lab, self.lab.topology.sids)
        clients = []
        for number in range(self.plan.clients):
            first = number % len(endpoints)
            rotated_endpoints = endpoints[first:] + endpoints[:first]
            client = Client(number, rotated_endpoints, self.history, SESSION_MS)
            client.is_recorded = False  # the history has its requests
            clients.append(client)
        work = asyncio.create_task(self._run_clients(clients))
        deadline = clock.monotonic() + self.plan.seconds
        self.last_ack = clock.monotonic()
        while not interrupted.is_set() and not work.done():
            if clock.monotonic() > deadline or not should_run():
                break
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_SAVE_INTERVAL_S):
                    await interrupted.wait()
            self._watch_for_gaps(self.save())
        work.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await work
        await asyncio.gather(*(client.close_session() for client in clients))

    async def _run_clients(self, clients: list[Client]) -> None:
        await self._create_keys(clients[0])
        await asyncio.gather(*map(self._run_client, clients))

    async def _create_keys(self, client: Client) -> None:
        """Create the znodes, retrying when a reply is lost."""
        for path in (self.root, *map(self._key, range(KEY_COUNT))):
            while True:
                with contextlib.suppress(ConnectionLost):
                    await client.call("create", path, data="0")
                    break

    async def _run_client(self, client: Client) -> None:
        rng = Random(f"{self.plan.seed}/{client.number}")
        interval_s = self.plan.clients / self.plan.rate
        due = clock.monotonic() + rng.random() * interval_s
        for count in itertools.count(1):
            await asyncio.sleep(max(0.0, due - clock.monotonic()))
            due = max(due + interval_s, clock.monotonic())
            with contextlib.suppress(ConnectionLost):
                await self._random_request(client, rng, f"{client.number}.{count}")

    async def _random_request(self, client: Client, rng: Random, data: str) -> None:
        path = self._key(rng.randrange(KEY_COUNT))
        if rng.randrange(100) < self.plan.reads:
            if rng.randrange(4):
                await client.call("get", path)
            else:
                await self._send_then_read(client, "sync", path)
            return
        match rng.randrange(12):
            case 0 | 1 | 2:
                await client.call("create", path, data=data)
            case 3:
                await client.call("delete", path)
            case 4 | 5:
                current = await client.call("get", path)
                version = current.stat.version if current.stat else -1
                await client.call("set", path, data=data, version=version)
            case 6 | 7:
                await self._send_then_read(client, "set", path, data=data)
            case _:
                await client.call("set", path, data=data)

    async def _send_then_read(
        self, client: Client, kind: str, path: str, **fields: object
    ) -> None:
        """Send a sync or a write, immediately followed by a read."""
        first = await client.send(kind, path, **fields)
        read = await client.send("get", path, behind=client.cxid)
        await asyncio.gather(first, read)

    def _key(self, number: int) -> str:
        return f"{self.root}/k{number}"

    def _watch_for_gaps(self, new_calls: list[Call]) -> None:
        """Report when service stops, and when it resumes."""
        acks = [call.returned or 0.0 for call in new_calls if call.acknowledged]
        now = clock.monotonic()
        if acks:
            if self.in_ack_gap:
                gap = f"{min(acks) - self.last_ack:.1f}"
                self.lab.console.item(Mark.GOOD, Text("data.load.again", {"gap": gap}))
            self.in_ack_gap = False
            self.last_ack = max(acks)
        elif now - self.last_ack > _ACK_GAP_S and not self.in_ack_gap:
            self.in_ack_gap = True
            silence = Text("data.load.silent", {"gap": f"{_ACK_GAP_S:g}"})
            self.lab.console.item(Mark.WARNING, silence)
        self.lab.console.pipe.flush()


def start_in_background(lab: OpenLab, plan: LoadPlan) -> None:
    """Start the load as a background process, and print how to stop it."""
    limit = _FOREVER_S if math.isinf(plan.seconds) else plan.seconds
    before = {client.path for client in running(lab.folder)}
    log = lab.folder / "load.log"
    args = ["load", "--clients", str(plan.clients), "--rate", f"{plan.rate:g}"]
    args += ["--mix", f"r{plan.reads}w{100 - plan.reads}", "--seed", str(plan.seed)]
    args += ["--for", f"{limit:g}s", "--lab", lab.topology.lab]

    async def work() -> None:
        with log.open("w", encoding="utf-8") as out:
            with contextlib.redirect_stdout(out):
                console = Console(lab.console.page_lang)
            console.lab = lab.suffix
            with console.pipe:
                console.render(await load(open_lab(lab.topology.lab, console), plan))

    child = start(work, ["labctl", *args, "--lang", lab.console.page_lang], log)
    deadline = clock.monotonic() + _START_TIMEOUT_S
    while clock.monotonic() < deadline and child.poll() is None:
        if any(client.path not in before for client in running(lab.folder)):
            params = {"pid": child.pid, "log": log}
            key = "data.load.behind" if child.pid else "sim.load"
            lab.console.result(Mark.GOOD, Text(key, params))
            lab.console.offer(Text("data.load.behind.end"))
            return
        clock.sleep(0.05)
    raise LabError.of("data.load.failed", TIMED_OUT, log=log)


def stop_loads(lab: OpenLab) -> None:
    """Stop all running loads."""
    if not stop_all(lab.folder, "load"):
        raise LabError.of("load.none", NO_MATCH)
    lab.console.result(Mark.GOOD, Text("load.stopped"))
    lab.console.offer(Text("data.load.next"))
