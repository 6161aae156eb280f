"""The lists of tests that are left out on other systems name existing tests."""

from tests.systems.support import NEED_LINUX, NEED_POSIX, TESTS


def exists(entry):
    file, _, prefix = entry.partition("::")
    path = TESTS / file
    if not path.exists():
        return False
    return not prefix or f"def {prefix}" in path.read_text(encoding="utf-8")


def test_every_test_excluded_by_platform_exists():
    entries = " ".join((NEED_LINUX | NEED_POSIX).values()).split()
    assert [entry for entry in entries if not exists(entry)] == []
