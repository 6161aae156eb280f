"""Applying transactions: results, replay, and agreement with a simple model."""

import copy
import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.tree.apply import TxnResult, apply, reply_body
from node.tree.znodes import CONFIG_PATH, Tree
from node.wire.client import ACL, Err, EventType, Id, Op, Stat
from node.wire.jute import INT, MalformedRecord, pack, unpack
from node.wire.txn import (
    CloseSessionTxn,
    CreateContainerTxn,
    CreateSessionTxn,
    CreateTTLTxn,
    CreateTxn,
    DeleteTxn,
    ErrorTxn,
    MultiTxn,
    SetACLTxn,
    SetDataTxn,
    SubTxn,
    TxnHeader,
)
from tests.support.txns import pack_entry

OPEN_ACL = (ACL(31, Id("world", "anyone")),)
DIGEST = struct.pack(">iq", 2, 12345)
SESSION = 0x1000


def entry(zxid: int, kind: int, record: tuple[object, ...], session: int = 9) -> bytes:
    return pack_entry(TxnHeader(session, 1, zxid, zxid * 10, kind), pack(record))


def create(
    zxid: int, path: str, data: bytes = b"", *, ephemeral: bool = False, count: int = -1
) -> bytes:
    session = SESSION if ephemeral else 9
    return entry(
        zxid, Op.CREATE, CreateTxn(path, data, OPEN_ACL, ephemeral, count), session
    )


def stat_of(tree: Tree, path: str) -> Stat:
    return unpack(Stat, tree.nodes[path].packed_stat())


def visible_state(tree: Tree) -> dict[str, object]:
    """Return all that clients could see of a tree."""
    nodes = {
        path: (node.data, stat_of(tree, path), sorted(node.names()))
        for path, node in tree.nodes.items()
    }
    ephemerals = {session: sorted(paths) for session, paths in tree.ephemerals.items()}
    return {"nodes": nodes, "owned": ephemerals, "sessions": dict(tree.sessions)}


def test_new_tree_has_the_system_znodes_and_both_root_names() -> None:
    assert set(Tree().nodes) == {
        "",
        "/",
        "/zookeeper",
        "/zookeeper/quota",
        CONFIG_PATH,
    }


def test_config_znode_is_world_readable() -> None:
    tree = Tree()
    tree.set_config("version=0", time_ms=77)

    node = tree.nodes[CONFIG_PATH]
    stat = stat_of(tree, CONFIG_PATH)
    assert node.data == b"version=0"
    assert (stat.version, stat.aversion, stat.czxid, stat.mtime) == (-1, -1, 0, 77)
    assert tree.acls.entries(node.acl) == (ACL(1, Id("world", "anyone")),)
    assert node.acl == 1


def test_standalone_server_has_an_empty_config_znode() -> None:
    tree = Tree()
    tree.set_config("")

    stat = stat_of(tree, CONFIG_PATH)
    assert tree.nodes[CONFIG_PATH].data == b""
    assert (stat.version, stat.aversion) == (0, -1)


def test_create_initializes_the_znode_stat() -> None:
    tree = Tree()
    result = apply(tree, create(5, "/a", b"xyz"))

    assert stat_of(tree, "/a") == Stat(5, 5, 50, 50, 0, 0, 0, 0, 3, 0, 5)
    assert result.triggers == (
        (EventType.NODE_CREATED, "/a", tree.nodes["/a"].acl),
        (EventType.NODE_CHILDREN_CHANGED, "/", -1),
    )
    assert tree.processed_zxid == 5


def test_child_create_and_delete_update_the_parent_stat() -> None:
    tree = Tree()
    for zxid, txn in enumerate(
        [create(1, "/a"), create(2, "/a/x"), create(3, "/a/y")], start=1
    ):
        assert apply(tree, txn).zxid == zxid
    apply(tree, entry(4, Op.DELETE, DeleteTxn("/a/x")))

    stat = stat_of(tree, "/a")
    assert (stat.cversion, stat.num_children, stat.pzxid) == (3, 1, 4)


def test_set_data_takes_version_and_times_from_the_transaction() -> None:
    tree = Tree()
    apply(tree, create(1, "/a"))
    result = apply(tree, entry(7, Op.SET_DATA, SetDataTxn("/a", b"new", 3)) + DIGEST)

    stat = stat_of(tree, "/a")
    assert (stat.mzxid, stat.mtime, stat.version, stat.czxid) == (7, 70, 3, 1)
    assert tree.nodes["/a"].data == b"new"
    assert reply_body(result) == tree.nodes["/a"].packed_stat()


def test_znode_data_may_be_set_to_null() -> None:
    tree = Tree()
    apply(tree, create(1, "/a"))
    apply(tree, entry(2, Op.SET_DATA, SetDataTxn("/a", None, 1)))

    assert tree.nodes["/a"].data is None
    assert stat_of(tree, "/a").data_length == 0


def test_set_acl_increments_aversion_and_fires_no_watch() -> None:
    tree = Tree()
    apply(tree, create(1, "/a"))
    own_acl = (ACL(31, Id("digest", "ada:1")),)
    result = apply(tree, entry(2, Op.SET_ACL, SetACLTxn("/a", own_acl, 1)))

    assert tree.acls.entries(tree.nodes["/a"].acl) == own_acl
    assert stat_of(tree, "/a").aversion == 1
    assert result.triggers == ()


def test_containers_and_ttl_nodes_report_no_ephemeral_owner() -> None:
    tree = Tree()
    apply(
        tree, entry(1, Op.CREATE_CONTAINER, CreateContainerTxn("/c", b"", OPEN_ACL, 1))
    )
    apply(tree, entry(2, Op.CREATE_TTL, CreateTTLTxn("/t", b"", OPEN_ACL, 2, 1000)))

    assert stat_of(tree, "/c").ephemeral_owner == 0
    assert stat_of(tree, "/t").ephemeral_owner == 0
    assert tree.ephemerals == {}


def test_ephemerals_end_with_their_session() -> None:
    tree = Tree()
    apply(tree, entry(1, Op.CREATE_SESSION, CreateSessionTxn(4000), SESSION))
    apply(tree, create(2, "/e", ephemeral=True))
    assert tree.sessions == {SESSION: 4000}
    assert stat_of(tree, "/e").ephemeral_owner == SESSION

    close_result = apply(
        tree, entry(3, Op.CLOSE_SESSION, CloseSessionTxn(("/e",)), SESSION)
    )

    assert "/e" not in tree.nodes
    assert (tree.sessions, tree.ephemerals) == ({}, {})
    assert [kind for kind, _, _ in close_result.triggers] == [
        EventType.NODE_DELETED,
        EventType.NODE_CHILDREN_CHANGED,
    ]


@pytest.mark.parametrize("path", ["/zookeeper", "/", "no path"])
def test_close_session_that_deletes_an_invalid_path_is_malformed(path: str) -> None:
    with pytest.raises(MalformedRecord, match="a session's end that deletes"):
        apply(Tree(), entry(1, Op.CLOSE_SESSION, CloseSessionTxn((path,)), SESSION))


@pytest.mark.parametrize("tail", [b"", DIGEST])
def test_legacy_close_session_without_paths_deletes_ephemerals(tail: bytes) -> None:
    tree = Tree()
    apply(tree, create(1, "/e", ephemeral=True))

    apply(tree, pack_entry(TxnHeader(SESSION, 0, 2, 0, Op.CLOSE_SESSION), tail))

    assert "/e" not in tree.nodes


def test_legacy_create_without_cversion_increments_the_parent_cversion() -> None:
    tree = Tree()
    apply(tree, create(1, "/a")[:-4])

    assert tree.nodes["/"].cversion == 1


def test_error_transaction_advances_only_the_zxid() -> None:
    tree = Tree()
    before = visible_state(tree)
    result = apply(tree, entry(8, Op.ERROR, ErrorTxn(Err.NO_NODE)))

    assert (result.err, result.triggers) == (Err.NO_NODE, ())
    assert visible_state(tree) == before
    assert tree.processed_zxid == 8


def multi(zxid: int, *operations: tuple[int, tuple[object, ...]]) -> bytes:
    sub_txns = tuple(SubTxn(kind, pack(record)) for kind, record in operations)
    return entry(zxid, Op.MULTI, MultiTxn(sub_txns))


def test_each_multi_result_has_the_stat_at_that_step() -> None:
    tree = Tree()
    apply_result = apply(
        tree,
        multi(
            4,
            (Op.CREATE, CreateTxn("/m", b"", OPEN_ACL, False, 1)),
            (Op.SET_DATA, SetDataTxn("/m", b"1", 1)),
            (Op.SET_DATA, SetDataTxn("/m", b"22", 2)),
        ),
    )

    assert apply_result.results is not None
    versions = [
        unpack(Stat, result.body).version for result in apply_result.results[1:]
    ]
    assert versions == [1, 2]
    assert len(apply_result.triggers) == 4


def test_failed_multi_changes_nothing_and_reports_each_result() -> None:
    tree = Tree()
    apply_result = apply(
        tree,
        multi(
            4,
            (Op.CREATE, CreateTxn("/m", b"", OPEN_ACL, False, 1)),
            (Op.ERROR, ErrorTxn(Err.NO_NODE)),
            (Op.ERROR, ErrorTxn(Err.RUNTIME_INCONSISTENCY)),
        ),
    )

    assert "/m" not in tree.nodes
    assert apply_result.results is not None
    assert [result.err for result in apply_result.results] == [0, -101, -2]


HISTORY = [
    entry(1, Op.CREATE_SESSION, CreateSessionTxn(4000), SESSION),
    create(2, "/a", count=1),
    create(3, "/a/b", count=1),
    create(4, "/a/e", ephemeral=True, count=2),
    entry(5, Op.SET_DATA, SetDataTxn("/a", b"1", 1)),
    entry(6, Op.DELETE, DeleteTxn("/a/b")),
    create(7, "/a/b", b"again", count=3),
    entry(8, Op.CLOSE_SESSION, CloseSessionTxn(("/a/e",)), SESSION),
    entry(9, Op.SET_DATA, SetDataTxn("/a/b", b"2", 1)),
]


@pytest.mark.parametrize("start", range(len(HISTORY)))
def test_replaying_applied_transactions_gives_the_same_tree(start: int) -> None:
    tree = Tree()
    for txn in HISTORY:
        apply(tree, txn)
    final_state = visible_state(tree)

    for txn in HISTORY[start:]:
        apply(tree, txn)

    assert visible_state(tree) == final_state


def test_deleting_a_system_znode_is_malformed() -> None:
    with pytest.raises(MalformedRecord):
        apply(Tree(), entry(1, Op.DELETE, DeleteTxn("/zookeeper")))


@pytest.mark.parametrize("txn", HISTORY)
def test_truncated_transaction_is_malformed_or_read_as_a_legacy_format(
    txn: bytes,
) -> None:
    for size in range(len(txn)):
        tree = Tree()
        try:
            result = apply(tree, txn[:size])
        except MalformedRecord:
            continue
        assert result.type in (Op.CREATE, Op.CLOSE_SESSION)


@given(st.binary(max_size=60), st.sampled_from([1, 2, 5, 7, 14, 15, 19, 21, -10, -11]))
def test_arbitrary_record_is_applied_or_rejected_as_malformed(
    record: bytes, kind: int
) -> None:
    try:
        result = apply(Tree(), pack_entry(TxnHeader(1, 1, 1, 1, kind), record))
    except MalformedRecord:
        return
    assert isinstance(result, TxnResult)


PATHS = ["/a", "/b", "/a/x", "/a/y", "/b/x", "/a/x/1"]


@given(st.lists(st.tuples(st.sampled_from("csd"), st.sampled_from(PATHS))))
def test_tree_matches_a_dictionary_model(steps: list[tuple[str, str]]) -> None:
    """Compares the tree with a plain dictionary that applies the leader's checks."""
    tree, model = Tree(), dict[str, bytes]()
    for zxid, (action, path) in enumerate(steps, start=1):
        parent = path.rpartition("/")[0]
        data = INT.pack(zxid)
        if action == "c" and path not in model and (not parent or parent in model):
            apply(tree, create(zxid, path, data))
            model[path] = data
        elif action == "s" and path in model:
            apply(tree, entry(zxid, Op.SET_DATA, SetDataTxn(path, data, zxid)))
            model[path] = data
        elif action == "d" and path in model:
            if any(other.startswith(path + "/") for other in model):
                continue
            apply(tree, entry(zxid, Op.DELETE, DeleteTxn(path)))
            del model[path]
    system_znodes = Tree().nodes
    seen = {
        path: node.data
        for path, node in tree.nodes.items()
        if path not in system_znodes
    }
    assert seen == model
    for path, node in tree.nodes.items():
        children = {p for p in tree.nodes if _is_child(p, path)}
        assert set(node.children or ()) == children


def _is_child(path: str, parent: str) -> bool:
    return len(path) > 1 and path.rpartition("/")[0] == (
        "" if parent == "/" else parent
    )


def test_cached_stat_is_never_stale() -> None:
    tree = Tree()
    for txn in HISTORY:
        apply(tree, txn)
        for node in tree.nodes.values():
            cached_stat = node.packed_stat()
            node_copy = copy.copy(node)
            node_copy.stat = None
            assert node_copy.packed_stat() == cached_stat
