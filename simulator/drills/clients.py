"""Drills with clients that move, go idle, and read from lagging servers."""

from collections.abc import Iterator
from random import Random

from simulator.clients import OPEN
from simulator.drills.steps import (
    Wait,
    all_serving,
    held_links,
    is_leading,
    move,
    other_voters,
    send_writes,
    undoing,
    with_leader,
)
from simulator.host import Host
from simulator.world import World


@with_leader
def session_moves(world: World, rng: Random, leader: Host) -> Iterator[Wait]:
    """Drill: a client changes servers while its last writes are in flight."""
    old = rng.choice(other_voters(world, leader))
    client = rng.choice(world.clients)
    yield move(client, old)
    with held_links(world, (old.sid, leader.sid)):
        send_writes(client, rng, rng.randint(1, 3))
        yield rng.randint(3, 30)
        new = rng.choice(other_voters(world, old))
        yield move(client, new)
        send_writes(client, rng, rng.randint(0, 2))
        yield rng.randint(0, 60)
    yield rng.randint(10, 60)


def reconnects_while_commits_stall(world: World, rng: Random) -> Iterator[Wait]:
    """Drill: clients reconnect to any server while their writes await slow disks."""
    yield lambda: all_serving(world)
    for client in world.clients:
        client.move(rng.choice(list(world.hosts.values())))
    stall_ms = rng.randint(150, 500)
    yield rng.randint(10, 30)
    for host in world.hosts.values():
        host.stall_disk(stall_ms)
    world.report("stall", *world.hosts)
    yield rng.randint(30, 80)
    for client in world.clients:
        client.go_offline()
        client.reconnect()
    yield stall_ms


@with_leader
def leader_stands_still(world: World, rng: Random, leader: Host) -> Iterator[Wait]:
    """Drill: the leader pauses for over a session timeout, but stays leader."""
    leader.pause()
    world.report("pause", leader.sid)
    with undoing(world, leader.resume):
        yield rng.randint(1250, 1500)


@with_leader
def sync_behind(world: World, rng: Random, leader: Host) -> Iterator[Wait]:
    """Drill: a client asks for a sync from a follower that lags behind."""
    if len(world.clients) < 2:
        return
    lagging_host = rng.choice(other_voters(world, leader))
    reader, writer = rng.sample(world.clients, 2)
    reader_moved = move(reader, lagging_host)
    writer.move(rng.choice(other_voters(world, lagging_host)))
    yield lambda: reader_moved() and writer.state == OPEN
    with held_links(world, (leader.sid, lagging_host.sid)):
        before = writer.acked
        send_writes(writer, rng, 2)
        yield lambda: writer.acked > before
        if reader.state == OPEN:
            reader.sync_and_get(f"/k{rng.randint(0, 5)}")
        yield rng.randint(20, 300)


def session_sleeps(world: World, rng: Random) -> Iterator[Wait]:
    """Drill: a client disconnects for about its session timeout, then reconnects."""
    client = min(world.clients, key=lambda c: (c.timeout_ms, rng.random()))
    yield lambda: client.state == OPEN
    timeout_ms = client.timeout_ms
    client.go_offline()
    share = rng.choice((0.5, 0.8, 0.95, 1.1, 1.4, 1.9))
    yield int(timeout_ms * share)
    client.move(rng.choice(list(world.hosts.values())))
    yield rng.randint(10, 100)


@with_leader
def reads_under_a_new_leader(world: World, rng: Random, old: Host) -> Iterator[Wait]:
    """Drill: a client sees a new epoch with no writes, then moves to a follower."""
    client = rng.choice(world.clients)

    def bring_all_back() -> None:
        client.busy = True
        client.disconnect()  # it resumes its requests after reconnecting
        for other_client in world.clients:
            other_client.reconnect()
        world.boot(old)

    with undoing(world, bring_all_back):
        client.busy = False
        for other_client in world.clients:
            other_client.go_offline()
        world.kill(old)
        rest = other_voters(world, old)
        yield lambda: any(is_leading(host, phase="broadcast") for host in rest)
        leader = next(host for host in rest if is_leading(host))
        yield move(client, leader)
        client.sync_and_get("/k0")
        yield rng.randint(10, 20)
        client.move(rng.choice(other_voters(world, old, leader) or [old]))
        yield rng.randint(10, 30)
        if client.state == OPEN:
            client.sync_and_get("/k0")
        yield rng.randint(10, 20)
