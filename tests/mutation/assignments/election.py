"""The election as a subject of mutation, with harsher random runs than its check's."""

from random import Random

from labctl.assignments.election.scenarios import (
    LOSE_VOTES,
    MEET_ZOOKEEPER,
    SCENARIOS,
)
from labctl.assignments.election.trial import RUNS
from labctl.assignments.staged.scenario import Scenario
from tests.labctl.assignments.elections import RIGHT
from tests.mutation.assignments.staged import staged_subject

_DESIGNS = ("backs-off", "like-raft", "ticking")
_OUTAGES = 3
_SWAPS = 4


def random_run(seed):
    """Return outages that leave the servers with different histories and rounds."""
    rng = Random(seed)
    sizes = (3, 3, 4, 5, 5) if seed % 2 else (4, 5)
    sids = list(range(1, rng.choice(sizes) + 1))
    lines = [f"up --nodes {len(sids)}"]
    if seed % 2:
        for number in range(_OUTAGES):
            lines += _random_outage(rng, sids, f"/k{number}")
    else:
        lines += _changing_minority(rng, sids)
    commands = tuple("; ".join(lines).split("; "))
    if seed % 3:
        return Scenario(LOSE_VOTES, f"seed {seed}", commands)
    own = sorted(rng.sample(sids, rng.randint(1, len(sids) - 1)))
    return Scenario(MEET_ZOOKEEPER, f"seed {seed}", commands, ",".join(map(str, own)))


def _random_outage(rng, sids, path):
    first, second, third = rng.sample(sids, 3)
    half = ",".join(map(str, rng.sample(sids, (len(sids) + 1) // 2)))
    link = rng.choice((f"{first}->{second}", f"{first}->*", f"*->{first}"))
    count = rng.randint(1, 4)
    preparations = (
        f'kill {first}; do "create {path} 1"',
        f'pause {first}; do --node {second} "create {path} 1"',
        f"restart {first}",
        f'delay "{link}" {rng.choice((20, 50, 100))}ms',
        f'cut "{link}" --lose NOTIFICATION --count {count} --out-of-model',
        f"cut {first}-{second}",
    )
    outages = (
        "kill leader",
        f"kill leader; kill {third}",
        f"kill {half}",
        f"kill {half}; restart {third}",
        f"kill {half}; pause {second}; start {third}",
        f"kill leader; start down; kill {half}",
        "partition leader / rest",
    )
    lines = [rng.choice(preparations), rng.choice(outages)]
    repairs = [rng.choice(("start down", "start down --together")), "heal --all"]
    return lines + rng.sample(repairs, 2)


def _changing_minority(rng, sids):
    """Yield commands that let the servers meet in pairs, so that old votes pile up."""
    first, *active = rng.sample(sids, len(sids))
    returns = {}  # by absent server: the command that brings it back

    def stop(sid):
        command, opposite = rng.choice((("kill", "start"), ("pause", "resume")))
        returns[sid] = f"{opposite} {sid}"
        return f"{command} {sid}"

    yield stop(first)
    yield rng.choice((f'do --node {active[0]} "create /a 1"', "restart leader"))
    while len(active) > 2:
        yield stop(active.pop())
    yield f'delay "{rng.choice(sids)}->*" {rng.choice((50, 300, 900))}ms'
    for _ in range(_SWAPS):
        newcomer = rng.choice(list(returns))
        yield stop(active.pop(rng.randrange(2)))
        yield returns.pop(newcomer)
        yield f"wait {rng.choice((100, 500, 1500))}ms"
        active.append(newcomer)
    yield from ("heal --all", "start down")


SUBJECT = staged_subject(
    RUNS,
    designs={name: RIGHT[name] for name in _DESIGNS},
    check_runs=SCENARIOS,
    random_run=random_run,
)
