"""Swaps servers from Java to Python and back, one at a time, under client load."""

import pytest

from tests.interop.workload import servers, under_load

pytestmark = [pytest.mark.interop, pytest.mark.slow]


@pytest.mark.full(but=["3"])
@pytest.mark.parametrize("size", [3, 5])
def test_rolling_swap_between_java_and_python_loses_no_writes(cli, size):
    cli.up("--nodes", str(size), "--impl", "java", "--together")
    with under_load(cli) as load:
        for impl in ("python", "java"):
            for sid in range(1, size + 1):
                cli.ok("swap", str(sid), "--impl", impl)
                load.progress()
            assert servers(cli) == [impl] * size
