"""The simulator finds every planted bug within a limited number of seeds."""

from collections.abc import Callable
from inspect import signature

import pytest

from labctl.base.i18n.text import CATALOG
from labctl.core.execution.sandbox import Sandbox
from simulator.bugs.plant import BUGS, planted
from simulator.schedule import Result
from tests.simulator.fast_mode import run_schedule
from tests.simulator.parallel import parallel_map
from tests.simulator.replay import REPLAY_COMMAND, main
from tests.torture import figures

STAGE = "simulator"
FOUND_LABEL = f"planted bugs found (of {len(BUGS)})"

SCHEDULES_MAX = 200
QUICK_SEED_COUNT = 5
INTERNAL_ERROR_PREFIXES = (
    "n?: TypeError",
    "n?: AttributeError",
    "n?: NameError",
    "n?: LabError",
)
# Each is found within the first few schedules; the others in the full tier only.
QUICKLY_FOUND_BUGS = (
    "ack-before-history",
    "all-must-agree",
    "close-deletes-successor",
    "diff-never-logged",
    "follower-expires",
    "half-is-enough",
    "hole-in-window",
    "leads-too-early",
    "outstanding-left-out",
    "session-expires-early",
    "tie-is-a-majority",
    "touches-lost",
    "watch-lost-in-move",
)


def found_violation(result: Result) -> bool:
    """Return whether a guarantee was violated, excluding crashes in planted code."""
    assert not result.broken.startswith(INTERNAL_ERROR_PREFIXES), result.broken
    return bool(result.broken)


def first_failing_seed(name: str, schedules: int = SCHEDULES_MAX) -> int | None:
    """Return the first seed that finds a bug; None if none of them does."""
    with planted(name):
        for seed in range(schedules):
            if found_violation(run_schedule(seed)):
                return seed
    return None


@pytest.mark.sim
@pytest.mark.parametrize("name", QUICKLY_FOUND_BUGS)
def test_planted_bug_is_found_within_a_few_seeds(name: str) -> None:
    assert first_failing_seed(name, QUICK_SEED_COUNT) is not None, (
        f"see: {REPLAY_COMMAND} --bug {name}"
    )


@pytest.mark.torture
def test_every_planted_bug_is_found() -> None:
    names = sorted(BUGS)
    results = dict(zip(names, parallel_map(first_failing_seed, names), strict=True))
    seeds = [seed for seed in results.values() if seed is not None]
    figures.count(STAGE, FOUND_LABEL, len(seeds))
    figures.record_figure(STAGE, "schedules until the last of them", max(seeds) + 1)
    missed_bugs = [name for name, seed in results.items() if seed is None]
    assert not missed_bugs, f"see: {REPLAY_COMMAND} --bug {missed_bugs[0]}"


@pytest.mark.torture
@pytest.mark.long(in_full=["half-is-enough", "diff-never-logged", "follower-expires"])
@pytest.mark.parametrize("name", BUGS)
def test_planted_bug_is_found_in_a_simulated_lab(name: str) -> None:
    with Sandbox() as sandbox:
        result = sandbox.run(f"sim --bug {name} --schedules {SCHEDULES_MAX}")
    assert not any(error in result.out for error in INTERNAL_ERROR_PREFIXES), result.out
    assert result.code == 8


def test_seed_option_replays_a_failing_simulation(
    capsys: pytest.CaptureFixture[str],
) -> None:
    with planted("half-is-enough"):
        broken = run_schedule(3).broken
    assert main(["--seed", "3", "--bug", "half-is-enough"]) == broken
    assert "n1 ElectionStarted" in capsys.readouterr().out


def test_every_bug_is_described_in_chinese_too() -> None:
    assert [name for name in BUGS if f"bug.{name}" not in CATALOG] == []


def parameters(function: Callable[..., object]) -> list[tuple[object, bool]]:
    """Return each parameter's kind, and whether it is required."""
    params = signature(function).parameters.values()
    return [(item.kind, item.default is item.empty) for item in params]


@pytest.mark.parametrize("name", BUGS)
def test_planted_bug_has_the_signature_of_the_function_it_replaces(name: str) -> None:
    """A wrong signature raises TypeError, which would count as finding the bug."""
    for owner, attribute, replacement in BUGS[name].patches:
        original = getattr(owner, attribute)
        if callable(original):
            assert parameters(replacement) == parameters(original), attribute


@pytest.mark.sim
def test_planted_bug_is_removed_when_its_context_manager_exits() -> None:
    with planted("half-is-enough"):
        assert run_schedule(0).broken
    assert not run_schedule(0).broken
