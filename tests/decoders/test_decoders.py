"""Fuzzes every decoder: untrusted bytes are decoded or cleanly rejected.

By default each decoder gets a few thousand mutants from a fixed seed. With `--long`
it gets `QUORUMLAB_MUTANTS` (80,000) from a fresh seed, which is printed. A
failure gives the command that reproduces it.
"""

import os
from collections.abc import Callable

import pytest

from tests.decoders.decoders import DECODERS, Decoder
from tests.decoders.mutate import mutate
from tests.decoders.run import PropertyViolation, run
from tests.support.seeds import run_seed
from tests.torture import figures

QUICK_MUTATIONS = 2_000
FULL_MUTATIONS = int(os.environ.get("QUORUMLAB_MUTANTS", "80000"))
EACH_DECODER = pytest.mark.parametrize(
    "decoder", DECODERS, ids=lambda decoder: decoder.name
)


@pytest.mark.slow
@EACH_DECODER
def test_decoder_accepts_or_cleanly_rejects_a_few_mutated_inputs(
    decoder: Decoder,
) -> None:
    assert run(decoder, QUICK_MUTATIONS, seed=1).inputs == QUICK_MUTATIONS


@pytest.mark.torture
@pytest.mark.long
@pytest.mark.fresh
@EACH_DECODER
def test_decoder_accepts_or_cleanly_rejects_many_mutated_inputs(
    decoder: Decoder,
) -> None:
    result = run(decoder, int(FULL_MUTATIONS * decoder.share), run_seed())
    assert result.inputs >= 20_000
    figures.count("decoders", "mutated inputs read or refused", result.inputs)
    figures.count("decoders", f"decoders that got them, seed {run_seed()}")


def test_mutation_is_reproducible_from_its_seed() -> None:
    from random import Random

    seeds = DECODERS[0].seeds()

    assert mutate(seeds, Random(5)) == mutate(seeds, Random(5))
    assert len({mutate(seeds, Random(n)) for n in range(500)}) > 400


# --- every judgement can be a bad one -----------------------------------------


def crashing_check(_data: bytes) -> None:
    raise IndexError("planted")


def slow_check(data: bytes) -> None:
    sum(i * i for i in range(300_000 + len(data)))


def memory_hungry_check(data: bytes) -> None:
    bytes((8 << 20) + len(data))


@pytest.mark.parametrize(
    ("check", "blame"),
    [
        (crashing_check, r"seed 3, input \d"),
        (slow_check, "steps"),
        (memory_hungry_check, "bytes for"),
    ],
)
def test_faulty_decoder_is_caught_with_a_replay_command(
    check: Callable[[bytes], None], blame: str
) -> None:
    decoder = Decoder("planted", lambda: (b"",), check)
    if check is crashing_check:
        decoder = decoder._replace(
            check=lambda data: crashing_check(data) if data else None
        )

    with pytest.raises(PropertyViolation, match=blame) as excinfo:
        run(decoder._replace(seeds=lambda: (b"", b"")), 2_000, seed=3)

    assert "python -m tests.decoders.run 'planted'" in str(excinfo.value)
