"""Replication as a subject of mutation, with random runs that its check lacks.

A run fails on a broken property, and also if the lab's monitor sees a client harmed.
"""

from random import Random

from labctl.assignments.replication.scenarios import (
    CHANGE_LEADERS,
    MEET_ZOOKEEPER,
    SCENARIOS,
)
from labctl.assignments.replication.trial import RUNS
from labctl.assignments.rules.scenarios import deferred_write
from labctl.assignments.staged.scenario import scenario
from tests.labctl.assignments.replications import RIGHT
from tests.mutation.assignments.staged import staged_subject

_DESIGNS = ("zab", "always-snap")
_OUTAGES = 2
_TO_LEADER = ("FOLLOWERINFO", "ACKEPOCH", "ACK", "ACK")
_TO_FOLLOWER = ("LEADERINFO", "NEWLEADER", "UPTODATE", "PROPOSAL", "PROPOSAL", "COMMIT")


def random_run(seed):
    """Return outages that strike in the middle of writes and of handshakes."""
    rng = Random(seed)
    sids = list(range(1, rng.choice((3, 3, 4, 5, 5)) + 1))
    lines = [f"up --nodes {len(sids)}" + (" --patient" if seed % 4 else "")]
    for number in range(_OUTAGES):
        lines += _random_outage(rng, sids, f"/k{number}")
    lines.append('do "create /last 1"')
    if seed % 3:
        return scenario(CHANGE_LEADERS, f"seed {seed}", *lines)
    own = sorted(rng.sample(sids, rng.randint(1, len(sids) - 1)))
    nodes = ",".join(map(str, own))
    return scenario(MEET_ZOOKEEPER, f"seed {seed}", *lines, nodes=nodes)


def _random_outage(rng, sids, path):
    first, second, third = rng.sample(sids, 3)
    writes = [deferred_write("leader", f"{path}-{n}") for n in range(rng.randint(1, 4))]
    stop = rng.choice(("kill", "crash"))
    troubles = (
        f"{stop} leader",
        f"{stop} {second}; start {second}",
        f"{stop} {second},{third}",
        f"restart {third}",
        f"start {first}",
        "start down --together",
        f"heal {second}-{third}",
        _random_fault(rng, sids),
    )
    writes.insert(rng.randint(0, len(writes)), f"kill {first}")
    faults = [_random_fault(rng, sids) for _ in range(rng.randint(1, 2))]
    steps = rng.sample(troubles, 3)
    steps.insert(rng.choice((0, 0, 1, 2)), "send")
    repairs = rng.sample(("start down", "heal --all"), 2)
    return [*writes, *faults, *steps, *repairs]


def _random_fault(rng, sids):
    some = ",".join(map(str, rng.sample(sids, rng.randint(1, len(sids) - 1))))
    faults = (
        f'hold "{some}->*" --from {rng.choice(_TO_LEADER)}',
        f'hold "*->{some}" --from {rng.choice(_TO_FOLLOWER)}',
        f"disk {some} --fsync-delay {rng.choice((100, 700, 2000))}ms",
    )
    return rng.choice(faults)


SUBJECT = staged_subject(
    RUNS,
    designs={name: RIGHT[name] for name in _DESIGNS},
    check_runs=SCENARIOS,
    random_run=random_run,
)
