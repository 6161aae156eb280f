"""Building blocks for drills: conditions to wait for, and link faults."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import wraps
from random import Random

from node.broadcast.leader import Leader
from node.wire.notification import PeerState
from simulator.clients import OPEN, Client
from simulator.host import Host
from simulator.world import World

HOLD_MAX_MS = 1100  # below syncLimit, so that no server times out
Wait = int | Callable[[], bool]
Drill = Callable[[World, Random], Iterator[Wait]]


def with_leader(drill: Callable[[World, Random, Host], Iterator[Wait]]) -> Drill:
    """Start a drill once every voter serves, and pass it the leader."""

    @wraps(drill)
    def start(world: World, rng: Random) -> Iterator[Wait]:
        yield lambda: all_serving(world)
        if leader := world.leader():
            yield from drill(world, rng, leader)

    return start


@contextmanager
def undoing(world: World, undo: Callable[..., None], *args: object) -> Iterator[None]:
    """Undo a drill's fault when the block ends, or when the drill is abandoned.

    An exception ends the run in the middle of a server's step. Nothing is undone then,
    since that could fail too, and hide the exception.
    """
    has_failed = False
    try:
        yield
    except Exception:
        has_failed = True
        raise
    finally:
        # Once the faults are over, only a repair ends one.
        if not has_failed and not world.faults_over:
            undo(*args)


@contextmanager
def held_links(world: World, *pairs: tuple[int, int]) -> Iterator[None]:
    """Hold back the messages on these links while the block runs."""
    cut = list(pairs)
    world.network.cut_links(cut)
    world.report("partition", *sorted({sender for sender, _ in cut}))
    with undoing(world, world.network.restore_links, cut):
        yield


@contextmanager
def links_held_from_packet(
    world: World, packet: str, *links: tuple[Host, Host]
) -> Iterator[None]:
    """Hold back the messages on these links, starting with this packet type."""
    pairs = [(sender.sid, receiver.sid) for sender, receiver in links]
    world.network.hold(pairs, packet)
    with undoing(world, world.network.release, pairs):
        yield


@contextmanager
def slow_links(world: World, delay_max_ms: int) -> Iterator[None]:
    """Increase the delay of all messages while the block runs."""

    def set_delay(ms: int) -> None:
        world.network.slow(ms, world.network.loss_probability)

    before = world.network.delay_max_ms
    set_delay(delay_max_ms)
    with undoing(world, set_delay, before):
        yield


def other_voters(world: World, *hosts: Host) -> list[Host]:
    """Return all voters except these."""
    voters = (world.hosts[sid] for sid in sorted(world.voters))
    return [host for host in voters if host not in hosts]


def is_serving(host: Host) -> bool:
    """Return whether a server runs and serves."""
    return host.is_running and host.server.peer.serving


def all_serving(world: World) -> bool:
    """Return whether every voter serves."""
    return all(is_serving(world.hosts[sid]) for sid in world.voters)


def move(client: Client, host: Host) -> Callable[[], bool]:
    """Move a client; return a predicate that is true once its session is open there."""
    client.move(host)
    return lambda: client.state == OPEN and client.host is host


def is_leading(host: Host, *, phase: str = "") -> bool:
    """Return whether a server is leading and has reached that phase."""
    if not host.up or host.server.peer.state is not PeerState.LEADING:
        return False
    return phase in ("", host.server.peer.phase)


def send_writes(client: Client, rng: Random, writes: int, times: int = 1) -> None:
    """Send writes if the client is connected; `times` multiplies their size."""
    for _ in range(writes if client.state == OPEN else 0):
        data = b"drill %d " % rng.randint(0, 999) * times
        client.set(f"/k{rng.randint(0, 5)}", data)


def has_logged_proposal(host: Host) -> Callable[[], bool]:
    """Return a predicate that is true once the leader has logged a new proposal."""
    before = host.server.peer.history.last_zxid

    def is_logged() -> bool:
        role = host.server.peer.role if host.up else None
        if not isinstance(role, Leader) or not role.tail:
            return False
        return role.agreement.own_acked_zxid >= role.tail[-1][0] > before

    return is_logged
