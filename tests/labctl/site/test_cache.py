"""A build reuses the last one's recordings only if its sources are the same."""

import pytest

from labctl.site.cache import FILE, Cache

SOURCES = {"labctl/a.py": b"one", "course/01.md": b"two"}


@pytest.fixture(autouse=True)
def first_build(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    cache = Cache(SOURCES)
    cache.data("stories", lambda: ["old"])
    cache.save()


@pytest.mark.parametrize(
    ("sources", "expected"),
    [
        (SOURCES, "old"),
        (SOURCES | {"course/01.md": b"edited"}, "new"),
        (SOURCES | {"labctl/b.py": b""}, "new"),
    ],
)
def test_any_change_of_the_sources_builds_again(sources, expected):
    assert Cache(sources).data("stories", lambda: ["new"]) == [expected]


@pytest.mark.parametrize("damage", [(b"old", b"odd"), (b"PK", b"")])
def test_damaged_cache_is_not_used(tmp_path, damage):
    path = tmp_path / FILE
    path.write_bytes(path.read_bytes().replace(*damage))
    assert Cache(SOURCES).data("stories", lambda: ["new"]) == ["new"]
