"""Loads an ensemble until its throughput stops rising.

On two cores a JVM compiles while it serves, and takes over a minute to reach its speed.
PyPy compiles in the same way.
"""

from collections.abc import Callable, Sequence
from statistics import median

WINDOWS = 3  # the last ones are compared with as many before them
RISE = 1.03  # less than this is noise
WARM_SHARE = 0.9  # of the steady rate
_FIRST_COUNT = 1000


def is_steady(rates: Sequence[float]) -> bool:
    """Return whether the latest windows are no faster than those before them."""
    if len(rates) < 2 * WINDOWS:
        return False
    before = median(rates[-2 * WINDOWS : -WINDOWS])
    return median(rates[-WINDOWS:]) <= before * RISE


def seconds_until_warm(windows: Sequence[tuple[int, float]]) -> float:
    """Return the seconds of load up to the end of the first nearly steady window.

    Each window is a number of operations and their rate.
    """
    steady = median(rate for _, rate in windows[-WINDOWS:])
    loaded_s = 0.0
    for count, rate in windows:
        loaded_s += count / rate
        if rate >= WARM_SHARE * steady:
            break
    return loaded_s


def steady_rate(
    run: Callable[[int], float], window_s: float, least_s: float = 0.0
) -> float:
    """Warm up for at least `least_s`, and return the operations per second then.

    `run` does a number of operations and returns their rate.
    """
    rate = run(_FIRST_COUNT)
    rates: list[float] = []
    loaded_s = 0.0
    while loaded_s < least_s or not is_steady(rates):
        count = max(1, int(rate * window_s))
        rate = run(count)
        rates.append(rate)
        loaded_s += count / rate
    return median(rates[-WINDOWS:])
