"""The arguments on which each rule is swept, simplest first.

They vary what the scenarios hold small or constant: the ensemble's size and ids,
epochs, counters, the leader's window, and times. The starter file allows each of them.

Recorded answers are replayed against these inputs, so a new input needs a new
`sweep.VERSION`.
"""

from collections.abc import Iterator
from itertools import combinations, combinations_with_replacement, product
from random import Random

from node.rules import Epochs
from node.zxid import COUNTER_MAX, epoch_of, make_zxid

ENSEMBLES = (
    *(frozenset(range(1, count + 1)) for count in (3, 4, 5, 6, 7, 2, 1, 8, 9)),
    frozenset({10, 20, 30}),
    frozenset({2, 4, 7, 200}),
)
LARGE_ENSEMBLES = tuple(frozenset(range(1, n + 1)) for n in (10, 11, 12, 15, 21, 51))
CANDIDATE_IDS = (1, 2, 3, 4, 5, 9, 10, 200)
_EXHAUSTIVE_VOTERS_MAX = 4
_EPOCHS = (1, 2, 3, 4, 0, 6, 10, 255, 256, 1000, 65_535)

# Each is a leader's history: (epoch, first counter, last counter) for each epoch in it.
_WINDOWS = (
    ((1, 1, 3),),
    ((1, 6, 6),),
    ((1, 6, 8),),
    ((1, 1, 1),),
    ((2, 1, 3),),
    ((2, 1, 1),),
    ((2, 6, 7),),
    ((1, 1, 3), (2, 1, 2)),
    ((1, 4, 5), (3, 1, 2)),
    ((2, 6, 7), (3, 1, 1), (5, 1, 9)),
    ((3, 8, 20),),
    ((9, 250, 260), (10, 1, 3), (17, 1, 2)),
    ((300, 70_000, 70_003),),
    ((1, 700, 799), (2, 1, 100)),
)


def subsets(voters: frozenset[int]) -> Iterator[frozenset[int]]:
    """Yield every nonempty subset; of a large ensemble, one of each size."""
    for size in range(1, len(voters) + 1):
        if voters in LARGE_ENSEMBLES:
            yield frozenset(sorted(voters)[:size])
        else:
            yield from map(frozenset, combinations(sorted(voters), size))


def acknowledgments(voters: frozenset[int]) -> Iterator[dict[int, int]]:
    """Yield values of `on_disk`; None below stands for a voter that is away."""
    rng = Random(len(voters))
    levels = (make_zxid(1, 9), make_zxid(1, 4), make_zxid(1, 3), None)
    rows: list[list[int | None]] = []
    if len(voters) <= _EXHAUSTIVE_VOTERS_MAX:
        rows += map(list, product(levels, repeat=len(voters)))
    else:
        for row in combinations_with_replacement(levels, len(voters)):
            rows.append(rng.sample(row, len(row)))

    zxids = [make_zxid(e, c) for e in (2, 16) for c in (0, 1, 9, 16, 300, 70_000)]
    rows += [rng.choices([None, None, *zxids], k=len(voters)) for _ in range(20)]
    for zxid_row in rows:
        pairs = zip(sorted(voters), zxid_row, strict=True)
        if on_disk := {sid: zxid for sid, zxid in pairs if zxid is not None}:
            yield on_disk


def histories() -> list[tuple[int, int]]:
    """Return what a vote may say about a server: its current epoch and last zxid."""
    positions = [
        *((1, 1, counter) for counter in (3, 4, 5, 10, 16)),
        *((2, 1, counter) for counter in (3, 5)),
        *((2, 2, counter) for counter in (1, 3, 5)),
        (3, 1, 3),
        (3, 2, 3),
        (3, 3, 1),
        (0, 0, 0),
        (1, 0, 0),
        *((1, 1, counter) for counter in (256, 2**16 + 1, COUNTER_MAX - 1)),
        (9, 9, 5),
        (10, 1, 3),
        (16, 9, 5),
        (16, 16, 1),
        (256, 256, 1),
        (70_000, 70_000, 1),
        (2**30, 2**30, 1),
        (2**30, 2**30, 2),
    ]
    return [(current, make_zxid(epoch, count)) for current, epoch, count in positions]


def epochs() -> Iterator[Epochs]:
    """Yield a server's epochs: it may have accepted several that never began."""
    for accepted in _EPOCHS:
        currents = (accepted, accepted - 1, accepted - 2, accepted - 3, 0)
        for current in dict.fromkeys(currents):
            if current >= 0:
                yield Epochs(accepted, current)


def reported_epochs(own: Epochs) -> Iterator[list[int]]:
    """Yield the accepted epochs of one to four followers."""
    lower, same, higher = own.current, own.accepted, own.accepted + 2
    yield from ([epoch] for epoch in dict.fromkeys((lower, same, same + 1, higher, 0)))
    yield from ([lower, lower], [same, same], [lower, higher], [higher, lower])
    yield from ([lower, same, lower], [lower] * 4, [0, lower, higher, same])


def offered_epochs(own: Epochs) -> list[int]:
    """Return epochs around both of a server's own."""
    near = [own.accepted + step for step in (0, 1, -1, 2, -2, 3, 5, 20, 100_000)]
    return [epoch for epoch in dict.fromkeys([*near, own.current, 1]) if epoch > 0]


def follower_positions() -> Iterator[tuple[int, list[int]]]:
    """Yield a follower's last zxid and a leader's history, around each of its edges."""
    yield 0, [0]
    for window in _WINDOWS:
        history = [
            make_zxid(epoch, counter)
            for epoch, first, last in window
            for counter in range(first, last + 1)
        ]
        positions = []
        for epoch, first, last in window:
            inside = (last, first, first + 1, (first + last) // 2, last - 1)
            outside = (first - 3, first - 1, 1, last + 1, last + 2, last + 600)
            positions += [(epoch, counter) for counter in (*inside, *outside)]
            for other_epoch in (epoch - 1, epoch + 1):
                positions += [(other_epoch, c) for c in (1, first, last + 2)]
        positions.append((epoch_of(history[-1]) + 3, 1))
        zxids = [make_zxid(*position) for position in positions if min(position) > 0]
        for last_zxid in dict.fromkeys([*zxids, 0]):
            yield last_zxid, history


def session_times() -> Iterator[tuple[int, int, int]]:
    """Yield the time of the last contact, the timeout and the tick, all in ms."""
    for tick in (2000, 200, 3000, 500, 7, 1):
        timeouts = (2 * tick, 3 * tick - 1, 5 * tick + 1, 20 * tick, 90_500, 3_600_000)
        times = (0, 1, tick // 2, tick - 1, tick, 123_456, 2**32 + 5, 1_767_225_600_123)
        for timeout, now in product(timeouts, dict.fromkeys(times)):
            yield now, timeout, tick
