"""The table of durations moves slow cases to the system tier, and drops none."""

import pytest

from tests.durations import BUDGET_MS, TABLE_PATH, read_table
from tests.support.test_tiers import collect, names, run_pytest

pytestmark = pytest.mark.slow

SUITE = """
import time
from pytest import mark, param

def test_new(): ...

def test_heavy():
    time.sleep(0.05)

@mark.smoke
def test_smoke(): ...

@mark.e2e
def test_servers():
    time.sleep(0.05)

@mark.parametrize("n", [param(0, marks=mark.slow), 1, 2, 3])
def test_sweep(n): ...
"""
TABLE = f"""\
test_gone.py::test_heavy 999
test_suite.py::test_heavy {100 * BUDGET_MS}
test_suite.py::test_renamed 999
test_suite.py::test_smoke 999
test_suite.py::test_sweep {BUDGET_MS // 2}
"""
PLUGIN = ("-p", "tests.durations")


@pytest.fixture
def table(tmp_path):
    path = tmp_path / TABLE_PATH
    path.parent.mkdir()
    path.write_text(TABLE)
    return path


@pytest.mark.usefixtures("table")
@pytest.mark.parametrize(
    ("tier", "expected"),
    [
        ("quick", ["new", "smoke", "sweep[1]", "sweep[2]"]),
        ("system", ["heavy", "servers", "sweep[0]", "sweep[3]"]),
    ],
)
def test_cases_past_the_budget_run_in_the_system_tier(tmp_path, tier, expected):
    assert names(collect(tmp_path, *PLUGIN, "--tier", tier, suite=SUITE)) == expected


@pytest.mark.parametrize("workers", ["0", "1"])
def test_recording_updates_what_ran_and_drops_what_is_gone(tmp_path, table, workers):
    options = ("-p", "xdist", "-n", workers, "-k", "heavy or servers")
    result = run_pytest(tmp_path, SUITE, *PLUGIN, *options, "--record-durations")
    assert result.returncode == 0, result.stdout
    durations = read_table(table)
    assert 50 <= durations.pop("test_suite.py::test_heavy") < 100 * BUDGET_MS
    assert durations == {
        "test_suite.py::test_smoke": 999,
        "test_suite.py::test_sweep": BUDGET_MS // 2,
    }
