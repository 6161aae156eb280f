"""A pinned package is downloaded once, and only if its hash is right."""

from hashlib import sha256

import pytest

from labctl.site import npm

DIGEST = sha256(b"right").hexdigest()


@pytest.fixture
def registry(tmp_path, monkeypatch):
    """The contents that the next downloads get."""
    contents = []
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path / "home"))
    monkeypatch.setattr(npm, "_download", lambda *_: contents.pop())
    return contents


def test_package_is_downloaded_again_only_if_its_copy_is_damaged(registry):
    registry += [b"right", b"right"]
    npm.archive("a", "1", DIGEST)
    path = npm.archive("a", "1", DIGEST)
    assert len(registry) == 1
    path.write_bytes(b"damaged")
    assert npm.archive("a", "1", DIGEST).read_bytes() == b"right"


def test_download_with_another_hash_is_not_kept(registry, tmp_path):
    registry.append(b"other")
    with pytest.raises(npm.DownloadFailed):
        npm.archive("a", "1", DIGEST)
    assert list(tmp_path.rglob("*.tgz")) == []
