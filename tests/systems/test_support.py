"""The lists of tests that are left out on other systems name existing tests."""

from tests.systems.support import LINUX_ONLY_TESTS, POSIX_ONLY_TESTS, TESTS_DIR


def exists(entry):
    file, _, prefix = entry.partition("::")
    path = TESTS_DIR / file
    if not path.exists():
        return False
    return not prefix or f"def {prefix}" in path.read_text(encoding="utf-8")


def test_every_test_excluded_by_platform_exists():
    entries = " ".join((LINUX_ONLY_TESTS | POSIX_ONLY_TESTS).values()).split()
    assert [entry for entry in entries if not exists(entry)] == []
