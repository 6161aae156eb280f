"""Runs one random schedule: clients under faults, then the checks of liveness."""

from collections.abc import Iterable
from random import Random
from typing import NamedTuple

from simulator.checkers.violation import Violation
from simulator.churn import Churn
from simulator.clients import Client, ReconfigClient
from simulator.contender import LockContender
from simulator.drills.play import DrillRunner
from simulator.drills.steps import send_writes
from simulator.faults import Faults, PlannedFault, draw_plan
from simulator.liveness import RECOVERY_MS, Liveness
from simulator.network import NORMAL_DELAY_MS
from simulator.successor import Successor
from simulator.world import World

FAULT_PHASE_MS = 7_500
INTERRUPTED_RECONFIGS = 6
INTERRUPTION_DELAYS_MS = (0, 2, 5, 10, 20, 30)  # after the proposal
CONTENDER_COUNT = 2
SUCCESSOR_PROBABILITY = 0.2
FaultKinds = Iterable[str] | None


class Result(NamedTuple):
    """The outcome of one simulated run; `broken` names any violated guarantee."""

    seed: int
    broken: str
    faults: dict[str, int]  # what was really injected, by kind
    deaths: int
    elections: int
    commits: int
    operations: int
    steps: int
    reached: dict[str, int]  # pairs and plans, of simulator.checkers.coverage
    cleaned_count: int  # containers and TTL nodes that a leader ended


def play(
    world: World, rng: Random, kinds: FaultKinds, drill: str = "", *, biased: bool
) -> Result:
    """Run a fault schedule in a world whose servers have not started yet.

    `kinds` selects the faults (None: random, empty: none). If they are random, a
    `biased` schedule favours rare cases: its clients send more kinds of request, and
    half of the schedules run drills with fewer other faults. A named `drill` is run
    repeatedly, without any other fault.
    """
    bias_rng = Random(f"steer {world.seed}") if biased and kinds is None else None
    faults = Faults(world, _plan_faults(world, rng, kinds, bias_rng, drill))
    if world.scenario.churning:
        Churn(world, faults, Random(f"churn {world.seed}"))
    broken = ""
    try:
        _run_with_faults(world, rng, rare_requests=bias_rng is not None)
        liveness = Liveness(world, faults, adds_faults=kinds is None)
        liveness.check()
        if world.scenario.reconfiguring and not world.scenario.churning:
            _interrupt_reconfigs(world, rng, liveness)
        for host in world.hosts.values():
            host.server.publish_txn_ranges()
        world.checker.finish(world.hosts.values())
    except Violation as violation:
        broken = str(violation)
    except Exception as error:
        if world.is_own_error(error):
            raise
        broken = f"n?: {type(error).__name__}: {error}"
    checker = world.checker
    return Result(
        world.seed,
        broken,
        faults.injected,
        world.deaths,
        checker.elections,
        len(checker.agreed_history.agreed),
        checker.operations,
        world.scheduler.steps,
        dict(checker.coverage),
        checker.agreed_history.model.cleaned_count,
    )


def _plan_faults(
    world: World, rng: Random, kinds: FaultKinds, bias_rng: Random | None, drill: str
) -> list[PlannedFault]:
    """Generate the random fault plan, and start any drills."""
    if drill:
        DrillRunner(world, Random(f"drills {world.seed}"), drill)
        return []
    if world.scenario.churning:
        return []
    plan = [] if kinds == () else draw_plan(rng, FAULT_PHASE_MS, kinds or ())
    if bias_rng is not None and bias_rng.random() < 0.5 and len(world.voters) > 1:
        keep_probability = bias_rng.choice((0.0, 0.1, 0.3))
        plan = [fault for fault in plan if bias_rng.random() < keep_probability]
        DrillRunner(world, Random(f"drills {world.seed}"))
    return plan


def _run_with_faults(world: World, rng: Random, *, rare_requests: bool) -> None:
    world.boot_all()
    for number in range(1, rng.choice((3, 4, 5)) + 1):
        rare_rng = Random(f"client {world.seed} {number}") if rare_requests else None
        client = Client(world, -number, Random(world.seed * 100 + number), rare_rng)
        if world.scenario.expiring:
            client.ttl_request_rng = Random(f"passing {world.seed} {number}")
        world.clients.append(client)
        world.later(rng.randint(0, 500), client.connect)
    for number in range(1, CONTENDER_COUNT + 1):
        contender = LockContender(
            world, -50 - number, Random(f"lock {world.seed} {number}")
        )
        world.clients.append(contender)
        world.later(rng.randint(0, 500), contender.connect)
    if rare_requests:
        _add_successors(world)
    if world.scenario.reconfiguring:
        operator = ReconfigClient(world, -90, Random(f"operator {world.seed}"))
        if world.scenario.churning:
            operator.turns_per_reconfig = 2
        world.clients.append(operator)
        world.later(1500, operator.connect)
    world.run(FAULT_PHASE_MS)


def _interrupt_reconfigs(world: World, rng: Random, liveness: Liveness) -> None:
    """Check liveness again, each time from the middle of a change of voters.

    A reconfig takes milliseconds, so the fault phase hardly ever ends in one.
    """
    operator = ReconfigClient(world, -91, rng)
    operator.turns_per_reconfig = operator.in_flight_max = 1
    world.clients.append(operator)
    for _ in range(INTERRUPTED_RECONFIGS):
        operator.busy = True
        operator.disconnect()  # it resumes its requests after reconnecting
        end_ms = world.now_ms + RECOVERY_MS
        while not _is_changing_voters(world):
            if world.now_ms > end_ms:
                raise Violation("Progress: a healthy ensemble accepts no reconfig")
            world.run(1)
        world.network.slow(rng.choice((NORMAL_DELAY_MS, 20)))
        for _ in range(rng.choice(INTERRUPTION_DELAYS_MS)):
            send_writes(rng.choice(world.clients[:3]), rng, 1)
            world.run(1)
        liveness.check()


def _is_changing_voters(world: World) -> bool:
    leader = world.leader()
    if leader is None or leader.config.next_ensemble is None:
        return False
    return leader.config.next_ensemble.quorum.voters != set(leader.config.voters)


def _add_successors(world: World) -> None:
    """In some schedules, add two clients that compete for one ephemeral znode."""
    rng = Random(f"successors {world.seed}")
    if rng.random() >= SUCCESSOR_PROBABILITY:
        return
    for number in (-61, -62):
        successor = Successor(world, number, Random(rng.random()))
        world.clients.append(successor)
        world.later(rng.randint(0, 500), successor.connect)
