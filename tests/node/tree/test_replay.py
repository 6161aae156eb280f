"""Replaying the log over fuzzy snapshots, with one test per kind of conflict.

`zxid` is the snapshot's zxid; each part listed in `seen` was written after a later
transaction. Random combinations are in `test_random_replay.py`.
"""

from collections.abc import Callable
from typing import Any

import pytest

from node.storage.recovery import recover
from node.tree.acl import digest_id
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire.client import (
    ACL,
    CreateRequest,
    CreateTTLRequest,
    DeleteRequest,
    Err,
    Op,
    SetACLRequest,
    SetDataRequest,
)
from node.wire.jute import INT, pack, ustring_bytes
from node.wire.txn import HEADER_BYTES, CreateTxn, TxnHeader
from tests.node.clients.preparing import OPEN, multi
from tests.node.tree.history import TreeHistory, full_state
from tests.support.txns import pack_entry

ADA_ACL, BOB_ACL = ((ACL(31, digest_id(user)),) for user in ("ada:1", "bob:2"))
Step = tuple[Any, ...]  # a request, and optionally its session


def create(path: str, acl: tuple[ACL, ...] = OPEN, data: bytes = b"") -> Step:
    return Op.CREATE, CreateRequest(path, data, acl, 0)


def create_ephemeral(session: int, path: str) -> Step:
    return Op.CREATE, CreateRequest(path, b"", OPEN, 1), session


def write(path: str, data: bytes) -> Step:
    return Op.SET_DATA, SetDataRequest(path, data, -1)


def set_acl(path: str, acl: tuple[ACL, ...]) -> Step:
    return Op.SET_ACL, SetACLRequest(path, acl, -1)


def drop(path: str) -> Step:
    return Op.DELETE, DeleteRequest(path, -1)


def open_session(session: int) -> Step:
    return Op.CREATE_SESSION, INT.pack(4000), session


def close(session: int) -> Step:
    return Op.CLOSE_SESSION, b"", session


CONTAINER = Op.CREATE_CONTAINER, CreateRequest("/a", b"", OPEN, 4)
CREATE_TTL_STEP = Op.CREATE_TTL, CreateTTLRequest("/a", b"", OPEN, 5, 999)

CASES: dict[str, tuple[list[Step], int, dict[str, int]]] = {
    "create: its list is not in the table": (
        [create("/a"), create("/b", ADA_ACL)],
        *(1, {"": 2, "/b": 2}),
    ),
    "create: the number of its list is another's by now": (
        # Ada's list is used no more when the table is written; here it gets a number.
        [
            create("/a", ADA_ACL),
            drop("/a"),
            create("/b", ADA_ACL),
            drop("/b"),
            create("/c", BOB_ACL),
        ],
        *(2, {"": 5, "/c": 5}),
    ),
    "create: the path was another node's, who wrote last": (
        [create("/a"), write("/a", b"old"), drop("/a"), create("/a", BOB_ACL, b"new")],
        *(1, {"/a": 4}),
    ),
    "create: the parent was written before": (
        [create("/a"), create("/a/b"), create("/a/c")],
        *(1, {"/a/b": 2}),
    ),
    "create: the parent was written behind it": (
        [create("/a"), create("/a/b"), create("/a/c"), drop("/a/b")],
        *(1, {"/a": 4, "/a/c": 4}),
    ),
    "create: below a parent that has gone": (
        [create("/a"), create("/a/b"), drop("/a/b"), drop("/a"), create("/a", BOB_ACL)],
        *(1, {"/a": 4}),
    ),
    "delete: gone already, and the parent does not know": (
        [create("/a"), create("/a/b"), drop("/a/b")],
        *(2, {"/a/b": 3}),
    ),
    "delete: the path has children by now": (
        [create("/a"), drop("/a"), create("/a"), create("/a/b"), create("/a/b/c")],
        *(1, {"/a": 5, "/a/b": 5, "/a/b/c": 5}),
    ),
    "setData: gone already": (
        [create("/a"), write("/a", b"1"), drop("/a")],
        *(1, {"/a": 3}),
    ),
    "setData: newer already": (
        [create("/a"), write("/a", b"1"), write("/a", b"22"), set_acl("/a", BOB_ACL)],
        *(1, {"/a": 3}),
    ),
    "setACL: its list is not in the table": (
        [create("/a"), set_acl("/a", ADA_ACL), set_acl("/a", BOB_ACL)],
        *(1, {"/a": 3}),
    ),
    "setACL: gone already": (
        [create("/a"), set_acl("/a", ADA_ACL), drop("/a")],
        *(1, {"/a": 3}),
    ),
    "multi: all of it is there": (
        [
            create("/a"),
            (
                Op.MULTI,
                multi(create("/a/b", ADA_ACL), write("/a/b", b"1"), drop("/a/b")),
            ),
            (
                Op.MULTI,
                multi(create("/a/b", BOB_ACL), create("/a/c"), write("/a", b"2")),
            ),
        ],
        *(1, {"/a": 3, "/a/b": 3, "/a/c": 3}),
    ),
    "container: a plain node by now": (
        [CONTAINER, drop("/a"), create("/a")],
        *(1, {"/a": 3}),
    ),
    "container: none before": (
        [create("/a"), drop("/a"), CONTAINER, create("/a/b")],
        *(1, {"/a": 4}),
    ),
    "container: cleaned already": (
        [
            CONTAINER,
            create("/a/b"),
            drop("/a/b"),
            (Op.DELETE_CONTAINER, ustring_bytes("/a")),
        ],
        *(1, {"/a": 4}),
    ),
    "time to live: a container by now": (
        [CREATE_TTL_STEP, drop("/a"), CONTAINER],
        1,
        {"/a": 3},
    ),
    "time to live: none before": (
        [create("/a"), drop("/a"), CREATE_TTL_STEP],
        1,
        {"/a": 3},
    ),
    "ephemeral: another session's by now": (
        [
            open_session(1),
            create_ephemeral(1, "/e"),
            close(1),
            open_session(2),
            create_ephemeral(2, "/e"),
            write("/e", b"2"),
        ],
        *(2, {"/e": 6}),
    ),
    "ephemeral: a plain node with children by now": (
        [
            open_session(1),
            create_ephemeral(1, "/e"),
            close(1),
            create("/e"),
            create("/e/f"),
        ],
        *(2, {"/e": 5, "/e/f": 5}),
    ),
    "closeSession: its ephemerals have gone, the parent does not know": (
        [open_session(1), create("/a"), create_ephemeral(1, "/a/e"), close(1)],
        *(3, {"/a/e": 4}),
    ),
    "closeSession: the sessions were written behind it": (
        [open_session(1), create_ephemeral(1, "/e"), close(1), open_session(2)],
        *(1, {"sessions": 4, "": 2, "/e": 2}),
    ),
    "cversion and pzxid: a child came and went": (
        [create("/a"), create("/a/b"), drop("/a/b"), create("/b")],
        *(1, {"": 4}),
    ),
    "a quota: counted when it is made, and behind that": (
        [
            *(create("/a"), create("/zookeeper/quota/a"), create("/a/b", data=b"12")),
            create("/zookeeper/quota/a/zookeeper_limits"),
            create("/zookeeper/quota/a/zookeeper_stats"),
            *(write("/a/b", b"345"), create("/a/c"), drop("/a/b")),
        ],
        *(1, {"/a": 7, "/a/b": 7, "/a/c": 7}),
    ),
}


def history_of(steps: list[Step]) -> TreeHistory:
    history = TreeHistory()
    for step in steps:
        history.ask(*step)
        history.commit()
    return history


def constant_moment_picker(moment: int) -> Callable[[str], int]:
    return lambda _part: moment


def replayed_tree(history: TreeHistory, zxid: int, seen: dict[str, int]) -> Tree:
    disk = history.disk(zxid, lambda part: history.index_after(seen.get(part, zxid)))
    return recover(disk, disk).tree


@pytest.mark.parametrize("case", CASES)
def test_replay_over_a_snapshot_that_is_ahead_restores_the_tree(case: str) -> None:
    steps, zxid, seen = CASES[case]
    history = history_of(steps)
    assert full_state(replayed_tree(history, zxid, seen)) == full_state(history.tree)


def test_partly_snapshotted_multi_is_replayed_in_full() -> None:
    multi_request = multi(
        create("/a/b", ADA_ACL), create("/a/c", BOB_ACL), drop("/a/b")
    )
    history = history_of([create("/a"), (Op.MULTI, multi_request)])
    window = range(history.index_after(1), history.index_after(2))
    assert len(window) > 3
    for moment in window:
        disk = history.disk(1, constant_moment_picker(moment))
        assert full_state(recover(disk, disk).tree) == full_state(history.tree)


def test_legacy_close_session_replays_over_a_fuzzy_snapshot() -> None:
    """A re-created ephemeral must not keep the previous owner's data."""
    steps = [open_session(1), create_ephemeral(1, "/e"), write("/e", b"1"), close(1)]
    history = history_of([*steps, open_session(2), create_ephemeral(2, "/e")])
    history.log[3] = 4, history.log[3][1][:HEADER_BYTES]
    assert full_state(replayed_tree(history, 2, {"": 6, "/e": 6})) == full_state(
        history.tree
    )


def test_legacy_create_replay_does_not_count_children_twice() -> None:
    """Replay must not count a child that the parent's snapshot already counts."""
    history = history_of([create("/a"), create("/a/b"), create("/a/c"), create("/a/d")])
    history.log = [(zxid, entry[:-4]) for zxid, entry in history.log]
    assert full_state(replayed_tree(history, 1, {"/a": 3})) == full_state(history.tree)


def test_replayed_create_of_a_system_znode_returns_node_exists() -> None:
    """A log from an older release may itself create a znode under /zookeeper."""
    tree = Tree()
    record = pack(CreateTxn("/zookeeper/quota", b"", OPEN, False, 1))
    result = apply(tree, pack_entry(TxnHeader(1, 1, 1, 1, Op.CREATE), record))
    assert result.err == Err.NODE_EXISTS
    assert tree.nodes.keys() == Tree().nodes.keys()
