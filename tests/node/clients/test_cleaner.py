"""The leader's cleaner, which deletes expired container and TTL nodes."""

from pathlib import Path

import pytest

from node.clients.cleaner import SCAN_BATCH_MAX, Cleaner, CleanerLimits
from node.config.config import ConfigError, read_config
from node.settings import client_settings
from node.tree.apply import apply
from node.tree.znodes import CONTAINER_OWNER, TTL_OWNER_BASE, Tree, Znode
from node.wire.client import (
    CreateRequest,
    CreateTTLRequest,
    DeleteRequest,
    Err,
    EventType,
    Op,
    SetDataRequest,
)
from node.wire.jute import pack, ustring_bytes
from node.wire.txn import header_of
from tests.node.clients.preparing import OPEN, Leader, err_of
from tools.harness.standalone import Standalone, take_frames, take_headers

SCAN_INTERVAL_MS = 1000
LIMITS = CleanerLimits(SCAN_INTERVAL_MS, 600_000, 0, ttl_nodes=True)


def tree_with_owners(
    *owners: int, mtime_ms: int = 0, had_children: bool = True
) -> Tree:
    """Return a tree with znodes /0, /1, … that have these ephemeral owners."""
    tree = Tree()
    for number, owner in enumerate(owners):
        node = Znode(b"", 1, owner, 1)
        node.mtime = mtime_ms
        node.cversion = int(had_children)
        tree.insert(f"/{number}", node)
    return tree


def first_scan(tree: Tree, wall_ms: int, limits: CleanerLimits = LIMITS) -> list[str]:
    """Return the paths that a cleaner finds in its first scan."""
    cleaner = Cleaner(tree, limits, 0)
    assert cleaner.due_paths(limits.interval_ms - 1, wall_ms) == [], "too early"
    return cleaner.due_paths(limits.interval_ms, wall_ms) + cleaner.due_paths(
        limits.interval_ms + 10, wall_ms
    )


def test_emptied_container_is_due_for_deletion() -> None:
    tree = tree_with_owners(CONTAINER_OWNER, CONTAINER_OWNER, CONTAINER_OWNER, 0, 77)
    tree.insert("/1/child", Znode(b"", 1, 0, 2))
    tree.nodes["/2"].cversion = 0
    assert first_scan(tree, 10**12) == ["/0"]


@pytest.mark.parametrize(("age_ms", "has_expired"), [(500, False), (501, True)])
def test_unused_container_expires_after_the_configured_time(
    age_ms: int, has_expired: bool
) -> None:
    tree = tree_with_owners(CONTAINER_OWNER, mtime_ms=100, had_children=False)
    limits = LIMITS._replace(never_used_ms=500)
    assert first_scan(tree, 100 + age_ms, limits) == (["/0"] if has_expired else [])
    assert first_scan(tree, 10**12) == [], "without a limit it stays for ever"


@pytest.mark.parametrize(("age_ms", "has_expired"), [(30, False), (31, True)])
def test_ttl_node_expires_when_unmodified_for_its_ttl(
    age_ms: int, has_expired: bool
) -> None:
    tree = tree_with_owners(TTL_OWNER_BASE + 30, mtime_ms=100, had_children=False)
    assert first_scan(tree, 100 + age_ms) == (["/0"] if has_expired else [])


def test_ttl_node_is_kept_if_it_has_children_or_ttl_support_is_off() -> None:
    tree = tree_with_owners(TTL_OWNER_BASE + 1, TTL_OWNER_BASE + 1)
    tree.insert("/0/child", Znode(b"", 1, 0, 2))
    assert first_scan(tree, 10**12) == ["/1"]
    assert first_scan(tree, 10**12, LIMITS._replace(ttl_nodes=False)) == []


def test_cleaner_scans_once_per_interval() -> None:
    tree = tree_with_owners(TTL_OWNER_BASE + 1)
    cleaner = Cleaner(tree, LIMITS, 0)
    assert cleaner.due_paths(SCAN_INTERVAL_MS, 1) == []
    assert cleaner.due_paths(2 * SCAN_INTERVAL_MS - 1, 10**12) == []
    assert cleaner.due_paths(2 * SCAN_INTERVAL_MS, 10**12) == ["/0"]


def test_deletions_per_minute_are_limited() -> None:
    tree = tree_with_owners(*[CONTAINER_OWNER] * 100)
    cleaner = Cleaner(tree, CleanerLimits(SCAN_INTERVAL_MS, max_per_minute=30), 0)
    due_paths = [
        cleaner.due_paths(SCAN_INTERVAL_MS + at_ms, 0)
        for at_ms in range(0, 60_001, 500)
    ]
    assert due_paths[:5] == [["/0"], [], [], [], ["/1"]]
    assert sum(map(len, due_paths)) == 31, "the first at once, then one every 2 s"
    later = [cleaner.due_paths(61_000 + at_ms, 0) for at_ms in range(500, 200_000, 500)]
    paths = [path for batch in due_paths + later for path in batch]
    assert paths[:100] == [f"/{number}" for number in range(100)]


def test_unused_deletion_quota_does_not_accumulate() -> None:
    tree = tree_with_owners()
    cleaner = Cleaner(tree, CleanerLimits(SCAN_INTERVAL_MS, max_per_minute=60), 0)
    for now_ms in range(0, 60_000, 500):
        assert cleaner.due_paths(now_ms, 0) == []
    for number in range(5):
        node = Znode(b"", 1, CONTAINER_OWNER, 1)
        node.cversion = 1
        tree.insert(f"/{number}", node)
    assert cleaner.due_paths(60_000, 0) == ["/0"]


def test_deletion_quota_does_not_accumulate_during_a_long_scan() -> None:
    tree = tree_with_owners(
        *[CONTAINER_OWNER] * (5 * SCAN_BATCH_MAX), had_children=False
    )
    for number in range(4 * SCAN_BATCH_MAX, 5 * SCAN_BATCH_MAX):
        tree.nodes[f"/{number}"].cversion = 1
    cleaner = Cleaner(tree, CleanerLimits(SCAN_INTERVAL_MS, max_per_minute=60), 0)
    due_counts = [len(cleaner.due_paths(at_ms, 0)) for at_ms in range(1000, 6000, 1000)]
    assert due_counts == [0] * 4 + [2]


def test_nodes_changed_during_a_scan_are_checked_again() -> None:
    tree = tree_with_owners(CONTAINER_OWNER, CONTAINER_OWNER, CONTAINER_OWNER)
    cleaner = Cleaner(tree, CleanerLimits(SCAN_INTERVAL_MS, max_per_minute=60), 0)
    assert cleaner.due_paths(SCAN_INTERVAL_MS, 0) == ["/0"]
    tree.remove("/1")
    tree.insert("/2/child", Znode(b"", 1, 0, 2))
    assert cleaner.due_paths(SCAN_INTERVAL_MS + 5000, 0) == []


def test_scan_is_split_into_bounded_steps() -> None:
    tree = tree_with_owners(
        *[CONTAINER_OWNER] * (SCAN_BATCH_MAX + 1), had_children=False
    )
    last = f"/{SCAN_BATCH_MAX}"
    tree.nodes[last].cversion = 1
    cleaner = Cleaner(tree, LIMITS, 0)
    assert cleaner.due_paths(SCAN_INTERVAL_MS, 0) == []
    assert cleaner.due_paths(SCAN_INTERVAL_MS + 1, 0) == [last]


def test_tree_tracks_container_and_ttl_nodes() -> None:
    leader = Leader(ttl_nodes=True)
    leader.ask(Op.CREATE_CONTAINER, CreateRequest("/box", b"", OPEN, 4))
    leader.ask(Op.CREATE_TTL, CreateTTLRequest("/t", b"", OPEN, 5, 9))
    leader.create("/plain")
    leader.create("/mine", 1)
    leader.commit()
    assert [*leader.tree.cleanable_paths] == ["/box", "/t"]
    leader.ask(Op.DELETE, DeleteRequest("/t", -1))
    leader.commit()
    assert [*leader.tree.cleanable_paths] == ["/box"]


def delete_container(leader: Leader, path: str) -> bytes:
    return leader.ask(Op.DELETE_CONTAINER, ustring_bytes(path), session=0)


def test_delete_container_transaction_removes_the_node_and_fires_watches() -> None:
    leader = Leader()
    leader.ask(Op.CREATE_CONTAINER, CreateRequest("/box", b"", OPEN, 4))
    entry = delete_container(leader, "/box")
    assert header_of(entry).type == Op.DELETE_CONTAINER
    assert err_of(leader.create("/box/x")) == Err.NO_NODE, "it is going"
    leader.waiting.pop()
    last = leader.waiting.pop()
    leader.commit()
    result = apply(leader.tree, last)
    assert result.triggers[0][:2] == (EventType.NODE_DELETED, "/box")
    assert "/box" not in leader.tree.nodes


def test_cleaner_cannot_delete_regular_or_non_empty_nodes() -> None:
    leader = Leader(ttl_nodes=True)
    leader.create("/plain")
    leader.create("/mine", 1)
    leader.ask(Op.CREATE_CONTAINER, CreateRequest("/box", b"", OPEN, 4))
    leader.create("/box/x")
    assert err_of(delete_container(leader, "/plain")) == Err.BAD_VERSION
    assert err_of(delete_container(leader, "/mine")) == Err.BAD_VERSION
    assert err_of(delete_container(leader, "/box")) == Err.NOT_EMPTY
    assert err_of(delete_container(leader, "/none")) == Err.NO_NODE
    assert err_of(delete_container(leader, "/")) == Err.NOT_EMPTY
    assert err_of(delete_container(leader, "")) == Err.BAD_ARGUMENTS


def test_preparer_tracks_paths_with_pending_changes() -> None:
    leader = Leader(ttl_nodes=True)
    leader.ask(Op.CREATE_TTL, CreateTTLRequest("/t", b"", OPEN, 5, 9))
    assert "/t" in leader.preparer.pending_paths()
    leader.commit()
    assert not leader.preparer.pending_paths()
    leader.ask(Op.SET_DATA, SetDataRequest("/t", b"new", -1))
    assert "/t" in leader.preparer.pending_paths()


def test_client_cannot_send_delete_container() -> None:
    server = Standalone()
    conn = server.connect()
    take_frames(conn)
    container_request = CreateRequest("/box", b"", OPEN, 4)
    server.ask(conn, Op.CREATE_CONTAINER, pack(container_request))
    take_frames(conn)
    server.ask(conn, Op.DELETE_CONTAINER, ustring_bytes("/box"), xid=9)
    assert take_headers(conn) == [(9, 3, Err.BAD_ARGUMENTS)]
    assert not conn.closing
    assert "/box" in server.tree.nodes


def config_of(folder: Path, line: str) -> CleanerLimits:
    text = f"dataDir={folder}\nclientPort=2181\n{line}\n"
    return client_settings(read_config("zoo.cfg", text)).cleaner


def test_cleaner_limits_are_read_from_zoo_cfg(tmp_path: Path) -> None:
    assert config_of(tmp_path, "") == CleanerLimits()
    config = config_of(
        tmp_path,
        "znode.container.checkIntervalMs=500\nznode.container.maxPerMinute=7\n"
        "znode.container.maxNeverUsedIntervalMs=9\nextendedTypesEnabled=true",
    )
    assert config == CleanerLimits(500, 7, 9, ttl_nodes=True)


@pytest.mark.parametrize(
    "line",
    [
        "znode.container.checkIntervalMs=0",
        "znode.container.maxPerMinute=0",
        "znode.container.maxNeverUsedIntervalMs=-1",
    ],
)
def test_invalid_cleaner_setting_is_reported_with_its_line(
    tmp_path: Path, line: str
) -> None:
    key = line.partition("=")[0]
    with pytest.raises(ConfigError, match=rf"^zoo.cfg:3: {key} must be at least ."):
        config_of(tmp_path, line)
