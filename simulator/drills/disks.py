"""Drills with slow disks, and with logs that continue after a torn write."""

from collections.abc import Iterator
from random import Random

from simulator.drills.steps import (
    Wait,
    is_leading,
    is_serving,
    move,
    other_voters,
    send_writes,
    with_leader,
)
from simulator.host import POWER_CUT, Host
from simulator.world import World


@with_leader
def acked_on_slow_disks(world: World, rng: Random, leader: Host) -> Iterator[Wait]:
    """Drill: followers lose power during a write, then elect a new leader."""
    client = rng.choice(world.clients)
    rest = other_voters(world, leader)
    yield move(client, leader)
    for host in rest:
        host.slow(300)
    before = client.acked
    began_ms = world.now_ms
    send_writes(client, rng, 2)
    yield lambda: client.acked > before or world.now_ms - began_ms > 100
    world.kill(leader)
    for host in rest:
        host.slow()
        world.end(host, POWER_CUT)
    yield rng.randint(5, 50)
    world.boot(*rest)
    yield lambda: any(is_leading(host, phase="broadcast") for host in rest)
    world.boot(leader)


@with_leader
def log_torn_and_continued(world: World, rng: Random, leader: Host) -> Iterator[Wait]:
    """Drill: a power cut tears a log, which continues in a new file and is reread."""
    torn = rng.choice(other_voters(world, leader))
    client = rng.choice(world.clients)
    yield move(client, leader)
    for _ in range(4):
        send_writes(client, rng, 1)  # so that the file has a valid first record
        yield rng.randint(10, 25)
        send_writes(client, rng, 1, times=70)  # spans sectors of the disk
        yield lambda: torn.up and torn.workers[0].job is not None
        world.end(torn, POWER_CUT, steps=1)  # between a write and its sync
        yield rng.randint(2, 10)
        world.boot(torn)
        yield lambda: is_serving(torn)
    send_writes(client, rng, 2)
    yield rng.randint(10, 30)
    world.kill(torn)
    yield rng.randint(2, 10)
    world.boot(torn)
