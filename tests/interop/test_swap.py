"""Swaps servers from Java to Python and back, one at a time, under client load."""

import pytest

from tests.interop.workload import servers, under_load

pytestmark = [pytest.mark.interop, pytest.mark.slow]


@pytest.mark.full
@pytest.mark.long(in_full=["3"])
@pytest.mark.parametrize("size", [3, 5])
def test_rolling_swap_between_java_and_python_loses_no_writes(cli, size):
    cli.up("--nodes", str(size), "--impl", "java", "--together")
    sids = range(1, size + 1)
    with under_load(cli) as load:
        for sid in sids:
            cli.ok("swap", str(sid), "--impl", "python")
            load.progress()
        assert servers(cli) == ["python"] * size

        # Java 3.8.0 can corrupt its own tree when it joins a busy Java leader
        # (ZOOKEEPER-4394). So our leader goes last, and returns after the load.
        leader = cli.status()["leader"]
        for sid in sids:
            if sid != leader:
                cli.ok("swap", str(sid), "--impl", "java")
                load.progress()
        cli.ok("stop", str(leader))
        load.stop()
        cli.ok("swap", str(leader), "--impl", "java")
        assert servers(cli) == ["java"] * size
