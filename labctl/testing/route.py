"""`Route`: one program's own way to the servers, which a test can cut."""

import asyncio
import threading
from collections.abc import Callable, Collection, Coroutine, Mapping
from typing import Any, TypeVar

from labctl.api.fault import Fault
from labctl.api.lab import Nodes
from labctl.base.console.values import Change
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.relay import LOOPBACK, Relay

T = TypeVar("T")


class Route:
    """A connection string for one program, from `ZooKeeperLab.route`.

    A cut affects every connection that is made with it, whatever its session.
    """

    def __init__(
        self,
        name: str,
        addresses: Mapping[int, str],
        select: Callable[..., Collection[int]],
        report: Callable[[Text], str],
    ) -> None:
        """`select` resolves nodes to ids; `report` shows a line, and returns it."""
        self.name = name
        self._select = select
        self._report = report
        self._cuts: dict[str, tuple[int, ...]] = {}  # the nodes, by fault id
        self._cut_count = 0
        self._relays: dict[int, Relay] = {}
        self._lock = threading.Lock()  # a test may use several threads
        # Windows' default loop cannot stop and resume accepting.
        self._loop = asyncio.SelectorEventLoop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        try:
            self._run(self._open(addresses))
        except BaseException:
            self.close()
            raise

    @property
    def connection(self) -> str:
        """The connection string to give to the program."""
        return ",".join(f"{LOOPBACK}:{relay.port}" for relay in self._relays.values())

    def connection_to(self, *nodes: Nodes) -> str:
        """Return the part of the connection string for these nodes."""
        return ",".join(f"{LOOPBACK}:{self._relays[n].port}" for n in self._ids(nodes))

    def cut(self, *nodes: Nodes) -> Fault:
        """Let nothing pass to or from these nodes, or all of them, until healed."""
        sids = self._ids(nodes)
        with self._lock:
            if self._loop.is_closed():
                raise LabError.of("api.closed", USAGE)
            self._cut_count += 1
            fault_id = f"{self.name}.{self._cut_count}"
            self._cuts[fault_id] = sids
            self._run(self._apply_cuts())
        params = {"route": self.name, "nodes": sids, "fault": fault_id}
        output = Change(self._report(Text("testing.route.cut", params)))
        description = f"cut {self.name} {','.join(map(str, sids))}"
        return Fault(fault_id, description, output, self.heal)

    def heal(self, fault: str = "all") -> str:
        """End one cut or all of them; return the narration, "" if there was none."""
        with self._lock:
            healed = [name for name in self._cuts if fault in ("all", name)]
            for name in healed:
                del self._cuts[name]
            if healed:
                self._run(self._apply_cuts())
        texts = [Text("testing.route.healed", {"fault": name}) for name in healed]
        return "".join(map(self._report, texts))

    def close(self) -> None:
        """Close its ports and connections; the lab does so when it closes."""
        with self._lock:
            if self._loop.is_closed():
                return
            self._cuts.clear()
            for relay in self._relays.values():
                self._run(relay.close())
            self._loop.call_soon_threadsafe(self._loop.stop)
            self._thread.join()
            self._loop.close()

    def _ids(self, nodes: tuple[Nodes, ...]) -> tuple[int, ...]:
        selected = self._select(*nodes) if nodes else self._relays
        return tuple(sid for sid in selected if sid in self._relays)

    def _run(self, coroutine: Coroutine[Any, Any, T]) -> T:
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()

    async def _open(self, addresses: Mapping[int, str]) -> None:
        for sid, address in addresses.items():
            host, _, port = address.rpartition(":")
            self._relays[sid] = Relay((host, int(port)))

    async def _apply_cuts(self) -> None:
        for sid, relay in self._relays.items():
            if any(sid in sids for sids in self._cuts.values()):
                relay.cut()
            else:
                relay.restore()
