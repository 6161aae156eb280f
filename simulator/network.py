"""The simulated network: listening ports, cut links and message delays.

A simulated lab's sockets (`simulator.lab.sockets`) and a schedule's channels both run
on it. Data on a connection arrives in order, or not at all. A cut holds data back, as
TCP does when packets are lost; a reset loses the data in flight. In cuts and channels,
a server's address is its id, and a client's is negative.
"""

from collections import Counter, deque
from collections.abc import Callable, Set
from dataclasses import dataclass, field
from random import Random
from typing import Any, NamedTuple

from simulator.scheduler import Scheduler

Address = tuple[str, int]  # host, port
Links = list[tuple[int, int]]  # directions: from, to

NORMAL_DELAY_MS = 3  # a message or a disk job may take this long without any fault
RETRY_MS = 40  # how soon a held message tries again
SOCKET_LATENCY_US = (200, 600)


class Network:
    """The open ports, the cut links and the latency of one simulation."""

    def __init__(self, scheduler: Scheduler, rng: Random, batch_seed: float = 0):
        self.scheduler = scheduler
        self.rng = rng
        self.batch_rng = Random(batch_seed)  # decides which packets arrive together
        self.listeners: dict[Address, Any] = {}
        self.connections = 0  # made so far; determines the next caller's port
        self.server_connections = 0  # those that servers made
        self.client_writes = 0  # to sockets
        self.cuts: Counter[tuple[int, int]] = Counter()  # from, to: how many cuts hold
        self.held_links: dict[tuple[int, int], str] = {}  # cut from this packet type on
        self.delay_max_ms = 2
        self.link_delays_ms: dict[tuple[int, int], int] = {}  # those with their own
        self.loss_probability = 0.0  # of notifications

    def socket_latency_us(self) -> int:
        """Return a random latency for one socket write, in microseconds."""
        return self.rng.randint(*SOCKET_LATENCY_US)

    def delay_ms(self, link: tuple[int, int]) -> int:
        """Return a random delay for one message on a channel, in milliseconds."""
        return self.rng.randint(0, self.link_delays_ms.get(link, self.delay_max_ms))

    def slow(self, delay_max_ms: int, loss_probability: float = 0.0) -> None:
        """Set the maximum message delay, and the share of votes that get lost."""
        self.delay_max_ms = delay_max_ms
        self.loss_probability = loss_probability

    def heal(self, excluded: Set[int] = frozenset()) -> None:
        """End all delays and cuts, but for the cuts at an `excluded` server."""
        lasting = [link for link in self.cuts if not excluded.isdisjoint(link)]
        self._clear()
        self.cut_links(lasting)

    def _clear(self) -> None:
        self.cuts.clear()
        self.held_links.clear()
        self.link_delays_ms.clear()
        self.slow(NORMAL_DELAY_MS)

    def cut(self, sender: int, receiver: int) -> bool:
        """Return whether the link from `sender` to `receiver` is cut."""
        return (sender, receiver) in self.cuts

    def cut_links(self, pairs: Links) -> None:
        """Cut these one-way links; cuts may overlap."""
        self.cuts += Counter(pairs)

    def restore_links(self, pairs: Links) -> None:
        """Undo one `cut_links` of these links."""
        self.cuts -= Counter(pairs)

    def hold(self, pairs: Links, from_packet_type: str) -> None:
        """Cut these links as soon as a packet of this type is sent on them."""
        self.held_links.update(dict.fromkeys(pairs, from_packet_type))

    def release(self, pairs: Links) -> None:
        """Remove the holds on these links, so that the held packets arrive."""
        for pair in pairs:
            if self.held_links.pop(pair, "begun") == "begun":
                self.restore_links([pair])

    def next_arrival(self, queue: deque[Any]) -> Any:
        """Pop the next delivery from a queue, possibly coalescing several writes."""
        item = queue.popleft()
        if isinstance(item, list):
            while (
                queue and isinstance(queue[0], list) and self.batch_rng.random() < 0.5
            ):
                item = item + queue.popleft()
        return item


@dataclass(eq=False)
class Channel:
    """One direction of a connection."""

    network: Network
    endpoints: tuple[int, int]
    receive: Callable[[Any], None]  # gets each item, in the order of sending
    queue: deque[Any] = field(default_factory=deque)
    open: bool = True

    def send(self, item: Any, after_ms: int = 0) -> None:
        """Queue an item for delivery after a random delay."""
        if self.open:
            self.queue.append(item)
            delay_ms = after_ms + self.network.delay_ms(self.endpoints)
            self.network.scheduler.later(delay_ms, self._deliver_next)

    def end(self, item: Any, *, drop_in_flight: bool, after_ms: int = 0) -> None:
        """Send a last item; if the link breaks, some items in flight are lost."""
        if drop_in_flight and self.queue:
            for _ in range(self.network.rng.randint(0, len(self.queue))):
                self.queue.pop()
        self.send(item, after_ms)
        self.open = False

    def _deliver_next(self) -> None:
        if self.network.cut(*self.endpoints):
            self.network.scheduler.later(RETRY_MS, self._deliver_next)
        elif self.queue:
            self.receive(self.network.next_arrival(self.queue))


class ConnectionClosed(NamedTuple):
    """The last item on a channel: the connection was closed."""

    why: str


class FrameDecoder:
    """Reassembles length-prefixed messages, however their bytes are split."""

    def __init__(self) -> None:
        self.rest = b""

    def feed(self, chunk: bytes) -> list[bytes]:
        """Add bytes; return the messages that they complete."""
        self.rest += chunk
        messages = []
        while (end := 4 + int.from_bytes(self.rest[:4])) <= len(self.rest):
            messages.append(self.rest[4:end])
            self.rest = self.rest[end:]
        return messages
