"""The simulated network: connections that keep order, and cuts in one direction.

What is sent on a connection arrives in order, later, or not at all.  A cut holds
everything back, as TCP does when packets are lost; a reset loses what was on its
way.  Servers have their ids as addresses, clients have negative ones.
"""

import heapq
from collections import Counter, deque
from collections.abc import Callable, Iterator
from itertools import groupby, zip_longest
from operator import itemgetter
from random import Random
from typing import Any, NamedTuple

from node.wire.quorum import ORDINARY, PacketType, Run

Pairs = list[tuple[int, int]]  # directions: from, to

USUAL_MS = 3  # a message or a disk job may take this long without any fault
RETRY_MS = 40  # how soon a held message tries again


class Clock:
    """Virtual time, and everything that is scheduled in it."""

    def __init__(self) -> None:
        self.now_ms = 0
        self.steps = 0
        self.order = 0
        self.future: list[tuple[int, int, Callable[..., None], tuple[Any, ...]]] = []

    def run(self, for_ms: int) -> None:
        """Let simulated time pass."""
        until = self.now_ms + for_ms
        future = self.future
        while future and future[0][0] <= until:
            self.now_ms, _, act, args = heapq.heappop(future)
            self.steps += 1
            act(*args)
        self.now_ms = until

    def later(self, after_ms: int, act: Callable[..., None], *args: Any) -> None:
        """Schedule an action; ties keep their order."""
        self.order += 1
        heapq.heappush(self.future, (self.now_ms + after_ms, self.order, act, args))


class Network:
    """Who can reach whom, and how fast."""

    def __init__(self, clock: Clock, chance: Random) -> None:
        self.clock = clock
        self.chance = chance
        self.sizes = Random(chance.random())  # of what arrives together
        self.cuts: Counter[tuple[int, int]] = Counter()  # from, to: how many cuts hold
        self.holds: dict[tuple[int, int], str] = {}  # cut from this packet type on
        self.delay_max_ms = 2
        self.loss = 0.0  # of notifications
        self.arrivals_ms: dict[tuple[int, int], int] = {}  # notifications keep order

    def delay_ms(self) -> int:
        """Draw how long one message takes."""
        return self.chance.randint(0, self.delay_max_ms)

    def slow(self, delay_max_ms: int, loss: float = 0.0) -> None:
        """Set how long a message may take, and the share of votes that get lost."""
        self.delay_max_ms = delay_max_ms
        self.loss = loss

    def heal(self) -> None:
        """End all cuts and delays."""
        self.cuts.clear()
        self.slow(USUAL_MS)

    def cut(self, one: int, other: int) -> bool:
        """Return whether nothing gets from one to the other now."""
        return (one, other) in self.cuts

    def open_cut(self, pairs: Pairs) -> None:
        """Cut some directions; cuts may overlap."""
        self.cuts += Counter(pairs)

    def close_cut(self, pairs: Pairs) -> None:
        """Undo one cut."""
        self.cuts -= Counter(pairs)

    def hold(self, pairs: Pairs, from_type: str) -> None:
        """Cut these directions as soon as a packet of this type is sent there."""
        self.holds.update(dict.fromkeys(pairs, from_type))

    def release(self, pairs: Pairs) -> None:
        """End holds; what they kept back arrives."""
        for pair in pairs:
            if self.holds.pop(pair, "begun") == "begun":
                self.close_cut([pair])

    def begins(self, pair: tuple[int, int], runs: list[Run]) -> int:
        """Return how many of these runs get through before the hold begins."""
        kind = self.holds.get(pair)
        for at, run in enumerate(runs if kind is not None else ()):
            if PacketType(run.type).name == kind:
                del self.holds[pair]
                self.open_cut([pair])
                return at
        return len(runs)

    def joined(self, queue: deque[Any]) -> Any:
        """Take the next arrival; several writes of packets may be coalesced."""
        item = queue.popleft()
        if isinstance(item, list):
            while queue and isinstance(queue[0], list) and self.sizes.random() < 0.5:
                item = item + queue.popleft()
        return item

    def parted(self, sent: list[Run]) -> Iterator[Run]:
        """Split packets into runs of arbitrary size, as a stream would."""
        for kind, pairs, authinfos in as_read(sent):
            at = 0
            while at < len(pairs):
                end = at + self.sizes.randint(1, len(pairs) - at)
                yield Run(kind, pairs[at:end], authinfos[at:end])
                at = end

    def notify(self, one: int, other: int, hear: Callable[[], None]) -> None:
        """Let one server's vote reach another, unless it gets lost."""
        if self.cut(one, other) or self.chance.random() < self.loss:
            return
        at_ms = self.clock.now_ms + self.delay_ms()
        at_ms = max(at_ms, self.arrivals_ms.get((one, other), 0))
        self.arrivals_ms[one, other] = at_ms
        self.clock.later(at_ms - self.clock.now_ms, hear)


def as_read(runs: list[Run]) -> Iterator[Run]:
    """Join neighbours of one ordinary type, as a reader of the stream finds them."""
    for kind, group in groupby(runs, itemgetter(0)):
        if kind not in ORDINARY:
            yield from group
            continue
        packets = [
            packet for run in group for packet in zip_longest(run.pairs, run.authinfos)
        ]
        yield Run(kind, [pair for pair, _ in packets], [ids for _, ids in packets])


class Channel:
    """One direction of a connection."""

    def __init__(
        self, network: Network, ends: tuple[int, int], receive: Callable[[Any], None]
    ) -> None:
        """`receive` gets what arrives, in the order it was sent."""
        self.network = network
        self.ends = ends
        self.receive = receive
        self.queue: deque[Any] = deque()
        self.open = True

    def send(self, item: Any, after_ms: int = 0) -> None:
        """Send an item."""
        if self.open:
            self.queue.append(item)
            delay_ms = after_ms + self.network.delay_ms()
            self.network.clock.later(delay_ms, self._arrive)

    def end(self, item: Any, *, losing: bool, after_ms: int = 0) -> None:
        """Send a last item; if the link breaks, some items in flight are lost."""
        if losing and self.queue:
            for _ in range(self.network.chance.randint(0, len(self.queue))):
                self.queue.pop()
        self.send(item, after_ms)
        self.open = False

    def _arrive(self) -> None:
        if self.network.cut(*self.ends):
            self.network.clock.later(RETRY_MS, self._arrive)
        elif self.queue:
            self.receive(self.network.joined(self.queue))


class Down(NamedTuple):
    """The last thing that arrives on a connection: it has ended."""

    why: str


class Frames:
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
