"""Generates recordings of seeded simulator runs."""

from functools import cache
from random import Random

from labctl.base.console.console import Console
from labctl.core.events.recording import Recording
from labctl.core.operations.schedule import scheduled_lab
from simulator.schedule import play
from simulator.world import Scenario


class EventLimitReached(Exception):
    """Raised to stop the simulation once it has produced enough events."""


def seeded_run(seed: int, events: int) -> Recording:
    """Return a recording of the first events of this seed's fault schedule."""
    rng = Random(seed)
    with scheduled_lab(seed, Scenario.draw(rng), Console("en")) as world:

        def count() -> None:
            if world.checker.spec.event_count >= events:
                raise EventLimitReached  # ends the schedule
            world.later(1, count)

        count()
        play(world, rng, None, biased=True)
        run = world.recording()
    return run._replace(records=run.records[:events])


@cache
def big_run(voters: int, events: int) -> Recording:
    """Return a recording of this many events, with repeated leader failures."""
    with scheduled_lab(1, Scenario(voters, 0, 100_000), Console("en")) as world:
        world.boot_all()
        while world.checker.spec.event_count < events:
            world.run(2_000)
            leader = world.leader()
            if leader is not None:
                world.end(leader, "kill")
                world.later(300, world.boot, leader)
        run = world.recording()
    return run._replace(name="big", records=run.records[:events])
