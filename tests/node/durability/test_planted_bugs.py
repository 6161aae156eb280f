"""The power cut tests find planted bugs that other tests miss."""

from pathlib import Path

import pytest

from node.storage.disk import StorageError
from simulator.bugs import disk, plant
from tests.mutation.mutants import applied_mutant
from tests.mutation.report import load_verdicts
from tests.node.durability.test_real_files import check_all_power_cuts

SURVIVING_MUTANTS = [
    key
    for key, (verdict, test_name) in load_verdicts().items()
    if (verdict, test_name) == ("test", "tests/node/durability/test_real_files.py")
]


@pytest.mark.slow
@pytest.mark.parametrize("key", SURVIVING_MUTANTS)
def test_a_planted_bug_is_found(tmp_path: Path, key: str) -> None:
    with applied_mutant(key), pytest.raises((AssertionError, StorageError)):
        check_all_power_cuts(tmp_path, "linux", 0)


@pytest.mark.parametrize("name", [bug.name for bug in disk.BUGS])
def test_power_cut_tests_find_planted_bugs_that_the_simulator_rarely_hits(
    tmp_path: Path, name: str
) -> None:
    with plant.planted(name), pytest.raises((AssertionError, StorageError)):
        check_all_power_cuts(tmp_path, "linux", 0)
