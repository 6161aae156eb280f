"""Seeded sequences of everyday commands, with the outcomes that the simulator gives."""

import json
import random
from contextlib import ExitStack
from functools import cache, partial
from typing import NamedTuple

from labctl.core.execution.sandbox import Sandbox

STEPS = 8
_SIMULATIONS = 6


class Outcome(NamedTuple):
    leader: int | None
    epoch: int | None
    znodes: dict[int, list[str]]  # of each server that serves


def outcome(run):
    """Return a lab's outcome; `run` takes a command line and returns its output."""
    status = json.loads(run("status --json"))
    if not status["quorum"]:
        return Outcome(None, None, {})
    znodes = {}
    for sid in (node["id"] for node in status["nodes"] if node["serving"]):
        answer = json.loads(run(f'do --node {sid} "ls /" --json'))["answers"][0]
        znodes[sid] = sorted(answer["children"])
    return Outcome(status["leader"], status["epoch"], znodes)


@cache
def sequence(seed):
    """Return a lab's size, and commands with the outcome that all simulations agree on.

    The simulations differ in their seeds, and in how long the user takes to type.
    """
    rng = random.Random(seed)
    size = rng.choice([3, 3, 5])
    steps = []
    with ExitStack() as stack:
        boxes = [stack.enter_context(Sandbox(n)) for n in range(_SIMULATIONS)]
        for box in boxes:
            _run(box, f"up --nodes {size}")
        while len(steps) < STEPS:
            line = _next_command(rng, json.loads(_run(boxes[0], "status --json")))
            lengths = [len(box.commands) for box in boxes]
            outcomes = [_play(box, line, rng.randrange(1, 3000)) for box in boxes]
            if outcomes.count(outcomes[0]) == len(outcomes):
                steps.append((line, outcomes[0]))
                continue
            # A race decides this step, so it is left out.
            for box, length in zip(boxes, lengths, strict=True):
                _run(box, f"undo {len(box.commands) - length}")
    return size, steps


def _play(box, line, typing_ms):
    _run(box, f"wait {typing_ms}ms")
    _run(box, line)
    return outcome(partial(_run, box))


def _run(box, line):
    result = box.run(line)
    assert result.code == 0, (line, result)
    return result.out


def _next_command(rng, status):
    def some(sids):
        chosen = rng.sample(sids, min(len(sids), rng.choice([1, 2, 2, 3])))
        return ",".join(map(str, sorted(chosen)))

    nodes = status["nodes"]
    down = [node["id"] for node in nodes if not node["up"]]
    alive = [node["id"] for node in nodes if node["up"]]
    paused = [node["id"] for node in nodes if node["state"] == "PAUSED"]
    serving = [node["id"] for node in nodes if node["serving"]]
    lines = []
    if alive:
        lines += [f"{name} {some(alive)}" for name in ("kill", "stop", "crash")]
    if down:
        lines += [f"start {some(down)}"] * 3 * len(down)
    if paused:
        lines += [f"resume {some(paused)}"] * 3
    if status["faults"]:
        lines += ["heal --all"] * 3
    if status["quorum"]:
        write = f'do --node {rng.choice(serving)} "create /z{rng.getrandbits(24)}"'
        lines += [write, write, f"pause {some(serving)}", f"restart {some(serving)}"]
    if status["quorum"] and not status["faults"]:
        lines.append(f"partition {some(alive[1:])} / rest")
    return rng.choice(lines)
