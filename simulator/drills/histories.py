"""Drills with diverging histories: uncommitted proposals, and late votes."""

from collections.abc import Generator, Iterator
from itertools import permutations
from random import Random

from simulator.clients import Client
from simulator.drills.steps import (
    HOLD_MAX_MS,
    Wait,
    all_serving,
    has_logged_proposal,
    held_links,
    is_leading,
    is_serving,
    links_held_from_packet,
    move,
    other_voters,
    send_writes,
    slow_links,
    with_leader,
)
from simulator.host import KILL, POWER_CUT, Host
from simulator.world import World


@with_leader
def joins_in_flight(world: World, rng: Random, leader: Host) -> Iterator[Wait]:
    """Drill: a follower synchronizes while proposals are waiting for acks."""
    joiner = rng.choice(other_voters(world, leader))
    client = rng.choice(world.clients)
    client_moved = move(client, leader)
    world.kill(joiner)
    yield client_moved
    rest = other_voters(world, leader, joiner)
    with held_links(world, *[(host.sid, leader.sid) for host in rest]):
        send_writes(client, rng, rng.randint(1, 3))
        yield rng.randint(5, 20)
        world.boot(joiner)
        began_ms = world.now_ms
        yield lambda: is_serving(joiner) or world.now_ms - began_ms > HOLD_MAX_MS
        yield rng.randint(0, 20)
    world.boot(joiner)


@with_leader
def ahead_of_the_leader(world: World, rng: Random, old_leader: Host) -> Iterator[Wait]:
    """Drill: a server with an uncommitted tail joins a leader without followers."""
    client = rng.choice(world.clients)
    rest = other_voters(world, old_leader)
    yield move(client, old_leader)
    with held_links(world, *[(old_leader.sid, host.sid) for host in rest]):
        send_writes(client, rng, 2)
        yield has_logged_proposal(old_leader)
        world.kill(*rest, old_leader)  # the proposals in flight are lost
    world.boot(*rest)
    with links_held_from_packet(world, "FOLLOWERINFO", *permutations(rest, 2)):
        yield lambda: any(is_leading(host, phase="discovery") for host in rest)
        world.boot(old_leader)
        yield rng.randint(60, 350)
    world.boot(old_leader)


def snapshot_beyond_the_cut(world: World, rng: Random) -> Iterator[Wait]:
    """Drill: a server crashes while saving a snapshot with uncommitted writes.

    Its older snapshot and log end at the next leader's last zxid; the snapshot that
    it was writing is newer than that.
    """
    crashing_host, first = yield from _create_divergent_logs(world, rng)
    last = other_voters(world, crashing_host, first)[0]
    crash_kind = rng.choice((KILL, POWER_CUT))
    world.boot(first, crashing_host)
    crashing_host.crash_trigger = "NewLeaderReceived", rng.randint(3, 9), crash_kind
    yield lambda: not crashing_host.up
    world.kill(first)
    world.boot(last)
    yield lambda: is_serving(last) and is_serving(crashing_host)
    world.boot(first)
    for any_client in world.clients:
        any_client.reconnect()


def cut_below_a_snapshot(world: World, rng: Random) -> Iterator[Wait]:
    """Drill: a server gets a SNAP with uncommitted writes that the next leader lacks.

    The SNAP's sender is killed before its other follower has received NEWLEADER.
    """
    receiver, first = yield from _create_divergent_logs(world, rng)
    rest = other_voters(world, receiver, first)
    third_voter = rng.choice(rest)
    with links_held_from_packet(world, "NEWLEADER", (first, third_voter)):
        world.boot(first, receiver, third_voter)
        receiver.crash_trigger = "NewLeaderReceived", rng.randint(5, 7), KILL
        yield lambda: not receiver.up
        world.kill(first, third_voter)
    # The receiver may have restarted already; keep it out of this election.
    with held_links(world, *[(receiver.sid, host.sid) for host in rest]):
        world.boot(*rest)
        yield lambda: all(is_serving(host) for host in rest)
    world.boot(receiver)
    yield lambda: is_serving(receiver)
    world.boot(first)
    for any_client in world.clients:
        any_client.reconnect()


def _create_divergent_logs(
    world: World, rng: Random
) -> Generator[Wait, None, tuple[Host, Host]]:
    """Make two successive leaders log proposals that reach nobody else.

    Afterwards all servers are down, and the clients away.
    """
    yield lambda: all_serving(world)
    client = rng.choice(world.clients)
    first = yield from _log_proposals_alone(world, rng, client, other_voters(world))
    rest = other_voters(world, first)
    second = yield from _log_proposals_alone(world, rng, client, rest)
    world.kill(*rest)
    return first, second


def _log_proposals_alone(
    world: World, rng: Random, client: Client, voters: list[Host]
) -> Generator[Wait, None, Host]:
    """Make these voters' leader log proposals that reach nobody, then stop it."""
    yield lambda: any(is_leading(host, phase="broadcast") for host in voters)
    leader = next(host for host in voters if is_leading(host))
    followers = [host for host in voters if host is not leader]
    yield lambda: all(is_serving(host) for host in followers)
    yield move(client, leader)
    with held_links(world, *[(leader.sid, host.sid) for host in followers]):
        send_writes(client, rng, 1)
        yield has_logged_proposal(leader)
        for any_client in world.clients:
            any_client.go_offline()
        world.kill(leader)
    return leader


def promised_a_newer_epoch(world: World, rng: Random) -> Iterator[Wait]:
    """Drill: a server accepts epochs unknown to others, then meets an older leader."""
    yield lambda: all_serving(world)
    voters = other_voters(world)
    if len(voters) < 3:  # the others could not elect without it
        return
    ahead = max(voters, key=_accepted_epoch)
    while (
        sum(_accepted_epoch(ahead) - _accepted_epoch(voter) > 1 for voter in voters) < 2
    ):
        ahead = yield from _accept_epoch_alone(world, voters)
    rest = other_voters(world, ahead)
    world.boot(*rest)
    yield lambda: all(is_serving(host) for host in rest)
    world.boot(ahead)
    yield rng.randint(100, 300)
    if world.locked_out_hosts() and (leader := world.leader()):
        world.crash_and_restart(leader, KILL)  # the next epoch lets it in


def _accepted_epoch(host: Host) -> int:
    return host.server.peer.history.accepted_epoch


def _accept_epoch_alone(
    world: World, voters: list[Host]
) -> Generator[Wait, None, Host]:
    """Let a new leader accept an epoch that reaches nobody; then stop all voters."""
    world.kill(*voters)
    before = {host: _accepted_epoch(host) for host in voters}
    with links_held_from_packet(world, "LEADERINFO", *permutations(voters, 2)):
        world.boot(*voters)
        yield lambda: any(_accepted_epoch(host) > before[host] for host in voters)
        world.kill(*voters)
    return max(voters, key=_accepted_epoch)


def better_vote_comes_late(world: World, rng: Random) -> Iterator[Wait]:
    """Drill: a better candidate starts when an election is nearly over."""
    yield lambda: all_serving(world)
    voters = other_voters(world)
    world.kill(*voters)
    late = max(voters, key=lambda host: (host.server.peer.history.last_zxid, host.sid))
    rest = other_voters(world, late)
    with slow_links(world, 60):
        world.boot(*rest)
        yield lambda: any(host.server.peer.election.agreed for host in rest)
        yield rng.randint(60, 200)
        world.boot(late)
        yield rng.randint(200, 400)
