"""`make mutants`: small bugs are planted in the node, and the tests must find them.

    make mutants                          test all packages; write build/mutation.md
    make mutants ARGS="--package election --seed 7 --count 100"
    make mutants ARGS="--equivalent"      check that the equivalent mutants survive
    make mutants ARGS="--report"          only write the report, from saved results

The seed selects a sample of the mutants.  Each package's latest results are saved in
tests/mutation/results.
"""

import argparse
import os
import sys

import pytest

from tests.mutation import report
from tests.mutation.mutants import (
    ROOT,
    Mutant,
    apply_mutant,
    mutants_of_package,
    sample,
)
from tests.mutation.plugin import MutantRunner, Outcome

SIMULATOR_TESTS = (
    "tests/simulator/test_drills.py",
    "tests/simulator/test_ports.py",
    "tests/simulator/test_accepted_epoch.py",
    "tests/simulator/test_schedules.py",
)
SKIPPED_TESTS = (  # slow tests that kill few mutants
    "test_seed_is_deterministic",
    "test_targeted_fault_sequence_finds_its_planted_bug",
)
REAL_FILE_TESTS = (
    "tests/node/durability/test_real_files.py",
    "tests/node/durability/test_real_config_files.py",
)
RULE_TESTS = ("tests/node/test_rules.py",)
LIMIT_TESTS = ("tests/node/test_byte_limits.py",)
TESTS_BY_PACKAGE = {
    "election": ("tests/node/scenarios", "tests/node/election", *SIMULATOR_TESTS),
    "broadcast": (
        "tests/node/scenarios",
        "tests/node/broadcast",
        *RULE_TESTS,
        *LIMIT_TESTS,
        *SIMULATOR_TESTS,
    ),
    "storage": ("tests/node/storage", *REAL_FILE_TESTS, *LIMIT_TESTS, *SIMULATOR_TESTS),
    "shell": ("tests/node/shell", "tests/node/storage/test_files.py", *REAL_FILE_TESTS),
    "clients": ("tests/node/clients", "tests/node/test_server.py", *SIMULATOR_TESTS),
    "tree": (
        "tests/node/tree",
        "tests/node/storage",
        "tests/node/clients",
        *SIMULATOR_TESTS,
    ),
}
MUTANT_COUNTS = {"election": 120, "broadcast": 120, "storage": 120, "shell": 60}
MUTANT_COUNTS |= {"clients": 60, "tree": 60}


def main() -> int:
    """Run a sample of mutants, save the results and write the report."""
    args = _parse_args()
    packages = [args.package] if args.package else list(MUTANT_COUNTS)
    if args.report:
        return 0 if report.write() else 1
    if args.equivalent:
        all_mutants = [m for package in packages for m in mutants_of_package(package)]
        outcomes = _run_mutants(
            packages, [m for m in all_mutants if _is_equivalent(m)], args.lanes
        )
        return 0 if all(outcome.fate == "survived" for outcome in outcomes) else 1
    mutants = [
        mutant
        for package in packages
        for mutant in sample(package, args.seed, args.count or MUTANT_COUNTS[package])
    ]
    outcomes = [Outcome(m, "survived") for m in mutants if _is_equivalent(m)]
    waiting = [mutant for mutant in mutants if not _is_equivalent(mutant)]
    outcomes += _run_mutants(packages, waiting, args.lanes)
    for package in packages:
        package_outcomes = [
            outcome for outcome in outcomes if package_of(outcome.mutant) == package
        ]
        report.save_run(package, args.seed, package_outcomes)
    return 0 if report.write() else 1


def _run_mutants(
    packages: list[str], mutants: list[Mutant], lanes: int
) -> list[Outcome]:
    """Run mutants against their packages' tests; a partial run is discarded."""
    os.nice(10)
    runner = MutantRunner(mutants, _tests_for, _apply_mutant, lanes, _print_outcome)
    paths = sorted({path for package in packages for path in TESTS_BY_PACKAGE[package]})
    exit_code = pytest.main(
        ["-q", "-s", "-p", "no:cacheprovider", "--timeout=0", "--hypothesis-seed=0",
         "-m", "not (torture or e2e)", *paths],
        plugins=[runner, _SetupPlugin()],
    )  # fmt: skip
    if len(runner.outcomes) < len(mutants):
        sys.exit(int(exit_code) or 1)
    return runner.outcomes


def _is_equivalent(mutant: Mutant) -> bool:
    return report.load_verdicts().get(mutant.key, ("",))[0] == "equivalent"


class _SetupPlugin:
    """A pytest plugin with the settings that differ from `make test`."""

    def pytest_configure(self) -> None:
        """Make Hypothesis deterministic for every mutant, and disable shrinking."""
        import hypothesis  # pytest wants to be first

        hypothesis.settings.register_profile(
            "mutants", database=None, deadline=None, report_multiple_bugs=False,
            derandomize=False,  # or it would refuse --hypothesis-seed
            phases=[hypothesis.Phase.explicit, hypothesis.Phase.generate],
        )  # fmt: skip
        hypothesis.settings.load_profile("mutants")

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Deselect the tests in SKIPPED_TESTS."""
        items[:] = [
            i for i in items if not any(name in i.nodeid for name in SKIPPED_TESTS)
        ]


def package_of(mutant: Mutant) -> str:
    """Return the package whose tests and results a mutant belongs to."""
    return next(name for name in MUTANT_COUNTS if mutant in mutants_of_package(name))


def _tests_for(mutant: Mutant) -> tuple[str, ...]:
    return TESTS_BY_PACKAGE[package_of(mutant)]


def _apply_mutant(mutant: Mutant) -> None:
    source = (ROOT / mutant.file).read_text(encoding="utf-8")
    apply_mutant(mutant.file, source, mutant.edit)


def _print_outcome(outcome: Outcome) -> None:
    mutant, killing_test = outcome.mutant, outcome.killed_by.rpartition("::")[2]
    sys.stdout.write(
        f"{outcome.fate:9} {mutant.line:4} {mutant.key}  {killing_test[:60]}\n"
    )
    sys.stdout.flush()


def _parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="make mutants")
    parser.add_argument(
        "--package", choices=MUTANT_COUNTS, help="one package; else all"
    )
    parser.add_argument("--seed", type=int, default=1, help="which sample is drawn")
    parser.add_argument("--count", type=int, help="mutants of each package")
    parser.add_argument("--lanes", type=int, default=2, help="processes at a time")
    parser.add_argument(
        "--equivalent", action="store_true", help="check that those judged so survive"
    )
    parser.add_argument("--report", action="store_true", help="write the page alone")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
