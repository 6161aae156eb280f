"""The core: a majority that is repaired, while all other servers keep their faults.

ZooKeeper promises that a connected majority serves. A search that repairs everything
cannot tell whether that is so. After TigerBeetle's "Simulation Testing For Liveness".
"""

from collections import defaultdict
from random import Random

from node.members.quorum import Ensemble
from simulator.host import Host
from simulator.world import World

FUTILE_WINS = 3  # after so many, a server is taken to win forever


def draw_core(world: World, rng: Random, members: frozenset[int]) -> frozenset[int]:
    """Add random servers to `members` until they are a core; none is spare."""
    core = frozenset(world.hosts)
    others = sorted(core - members)
    rng.shuffle(others)
    for sid in others:
        if is_core(world, core - {sid}):
            core -= {sid}
    return core


def is_core(world: World, sids: frozenset[int]) -> bool:
    """Return whether these are a majority of each config that may be in force."""
    if not sids:
        return False
    return not any(
        world.checker.spec.lacks_quorum(sids, config.quorum.voters)
        for config in _possible_configs(world, sids)
    )


def _possible_configs(world: World, sids: frozenset[int]) -> list[Ensemble]:
    """Return the newest config that one of these has activated, and later ones."""
    configs = [config for host in world.hosts.values() for config in _configs_of(host)]
    activated = max(world.hosts[sid].config.version for sid in sids)
    return [config for config in configs if config.version >= activated]


def _configs_of(host: Host) -> list[Ensemble]:
    """Return the active config on a server's disk, and any proposed one."""
    active, proposed = host.config.ensemble(), host.config.next_ensemble
    return [active] if proposed is None else [active, proposed]


class FutileWinners:
    """Recognizes the one stall that is a limit of ZooKeeper's election.

    Votes are passed on, but Zab needs direct connections. So a server that exchanges
    votes with a few peers can win every election, and never lead.
    """

    def __init__(self, world: World) -> None:
        self.world = world
        self.won_rounds: defaultdict[int, set[int]] = defaultdict(set)  # by sid

    def poll(self, core: frozenset[int]) -> Host | None:
        """Return such a server outside the core, once it has won several rounds."""
        hosts = self.world.hosts
        for sid in sorted(core):
            peer = hosts[sid].server.peer
            winner = peer.leader
            if winner is None or winner in core:
                continue
            self.won_rounds[winner].add(peer.election.round)
            keeps_winning = len(self.won_rounds[winner]) >= FUTILE_WINS
            if keeps_winning and self._is_partly_cut_off(hosts[winner]):
                return hosts[winner]
        return None

    def _is_partly_cut_off(self, host: Host) -> bool:
        """Return whether a server hears and is heard, but not by a majority."""
        world = self.world
        running = {sid for sid, other in world.hosts.items() if other.is_running}
        if host.sid not in running:
            return False
        hears = {sid for sid in running if not world.network.cut(sid, host.sid)}
        reaches = {sid for sid in running if not world.network.cut(host.sid, sid)}
        if hears == {host.sid} or reaches == {host.sid}:
            return False
        return any(
            world.checker.spec.lacks_quorum(hears & reaches, config.quorum.voters)
            for config in _configs_of(host)
        )
