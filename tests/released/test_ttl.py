"""A TTL znode that a release stored keeps its type, with TTL znodes on or off."""

import pytest

from node.clients.cleaner import Cleaner, CleanerLimits
from node.shell.files import Files
from node.storage.recovery import recover
from node.storage.snapshot import file_chunks, load_file
from tests.released.entries import unpack_lab
from tests.released.trees import RELEASED_COMMITS

PATH = "/short-lived"
TTL_MS = 86_400_000
RELEASES_WITH_TTL = [entry for entry in RELEASED_COMMITS if entry != "3c1348b"]


def is_deleted(tree, age_ms, *, enabled):
    limits = CleanerLimits(ttl_nodes=enabled)
    wall_ms = tree.nodes[PATH].mtime + age_ms
    return PATH in Cleaner(tree, limits, 0).due_paths(limits.interval_ms, wall_ms)


@pytest.mark.parametrize("entry", RELEASES_WITH_TTL)
def test_stored_ttl_znode_expires_only_while_the_setting_is_on(entry, tmp_path):
    home = unpack_lab(entry, tmp_path / "home")
    disk = Files(home / "labs/default/n1/data/version-2")
    stored = recover(disk, disk)
    rewritten = load_file(b"".join(file_chunks(stored.tree, stored.last_zxid)))
    for tree in (stored.tree, rewritten):
        assert not any(PATH in paths for paths in tree.ephemerals.values())
        assert not is_deleted(tree, TTL_MS + 1, enabled=False)
        assert not is_deleted(tree, TTL_MS, enabled=True)
        assert is_deleted(tree, TTL_MS + 1, enabled=True)
