"""Fuzzes a decoder, and checks its errors, step count and memory use.

python -m tests.decoders.run "zoo.cfg" 100000 7      100000 inputs from seed 7
python -m tests.decoders.run "zoo.cfg" 1 7 --at 4711 repeat only input 4711 of seed 7
"""

import sys
import time
import tracemalloc
from collections.abc import Callable
from random import Random
from typing import NamedTuple

from tests.decoders.decoders import DECODERS, Decoder
from tests.decoders.mutate import mutate
from tests.support.effort import count_lines

# Time only raises a suspicion, at what a fast machine needs for the steps allowed; the
# steps are lines of Python.  What a loop in C does is bounded by the far limit.
SLOW_INPUT_S = 0.005
EXECUTED_LINES_MAX = 50_000
TIME_LIMIT_S = 2.0
MEMORY_CHECK_INTERVAL = 250  # tracemalloc costs a hundredfold
# Python objects are larger than the bytes they stand for; what matters is that
# no length in the input is believed before it is checked.
MEMORY_PER_BYTE = 100
MEMORY_SLACK_BYTES = 1 << 20


class Result(NamedTuple):
    """The statistics of one fuzzing run."""

    inputs: int
    seconds: float
    slowest_ms: float
    peak_bytes: int


class PropertyViolation(AssertionError):
    """A decoder violated its property; the message has the command to reproduce it."""


def run(decoder: Decoder, inputs: int, seed: int, first: int = 0) -> Result:
    """Fuzz a decoder with this many inputs, skipping the `first` ones."""
    seeds = decoder.seeds()
    for seed_input in seeds:
        decoder.check(seed_input)  # warms codecs up, and shows that the seeds are valid
    rng = Random()
    clock = time.thread_time
    slowest_s, peak_bytes = 0.0, 0
    started = time.perf_counter()
    for index in range(first, first + inputs):
        rng.seed(seed << 32 | index)
        data = mutate(seeds, rng)
        before = clock()
        try:
            decoder.check(data)
        except Exception as error:
            raise PropertyViolation(_replay(decoder, seed, index, data)) from error
        elapsed_s = clock() - before
        if elapsed_s > SLOW_INPUT_S:
            step_count = steps(decoder.check, data)
            if step_count > EXECUTED_LINES_MAX or elapsed_s > TIME_LIMIT_S:
                reason = f"takes {step_count} steps and {1000 * elapsed_s:.1f} ms"
                raise PropertyViolation(
                    _replay(decoder, seed, index, data) + f"\n{reason}"
                )
        slowest_s = max(slowest_s, elapsed_s)
        if index % MEMORY_CHECK_INTERVAL == 0:
            used_bytes = _measure_peak_bytes(decoder, data)
            if used_bytes > MEMORY_PER_BYTE * len(data) + MEMORY_SLACK_BYTES:
                reason = f"takes {used_bytes} bytes for {len(data)}"
                raise PropertyViolation(
                    _replay(decoder, seed, index, data) + f"\n{reason}"
                )
            peak_bytes = max(peak_bytes, used_bytes)
    elapsed_s = time.perf_counter() - started
    return Result(inputs, elapsed_s, 1000 * slowest_s, peak_bytes)


def steps(check: Callable[[bytes], None], data: bytes) -> int:
    """Count the executed lines, a machine-independent measure of work."""
    return count_lines(lambda: check(data))


def _measure_peak_bytes(decoder: Decoder, data: bytes) -> int:
    tracemalloc.start()
    try:
        decoder.check(data)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def _replay(decoder: Decoder, seed: int, at: int, data: bytes) -> str:
    return (
        f"{decoder.name}: seed {seed}, input {at}: {data!r}\nreplay: python -m"
        f" tests.decoders.run {decoder.name!r} 1 {seed} --at {at}"
    )


def main() -> None:
    """Run from the command line."""
    name, inputs, seed, *index = sys.argv[1:]
    decoder = next(decoder for decoder in DECODERS if decoder.name == name)
    result = run(decoder, int(inputs), int(seed), int(index[1]) if index else 0)
    sys.stdout.write(f"{name}: {result}\n")


if __name__ == "__main__":
    main()
