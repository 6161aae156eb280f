"""A received snapshot is written to a temporary file, which `adopt` renames."""

from pathlib import Path

from node.config.config import load_config
from node.storage.snapshot import NODES_PER_CHUNK, load_file
from node.storage.store import Store
from node.tree.znodes import Tree, Znode
from tests.node.storage.test_store_failures import DeferredWorker, open_store_with_log


def large_tree() -> Tree:
    tree = Tree()
    for number in range(NODES_PER_CHUNK * 3):
        tree.insert(f"/n{number}", Znode(b"x", -1, 0, 9))
    return tree


class WriteAheadRecorder:
    """Records the progress and completion callbacks of `prewrite_tree`."""

    def __init__(self, store: Store, tree: Tree, zxid: int) -> None:
        self.pieces = self.done_count = 0
        self.slow = DeferredWorker()
        store.env = store.env._replace(snapshot_worker=self.slow)
        store.prewrite_tree(tree, zxid, self.moved, self.done)

    def moved(self) -> None:
        self.pieces += 1

    def done(self) -> None:
        self.done_count += 1


def test_received_tree_stays_in_a_temp_file_until_adopted(
    tmp_path: Path,
) -> None:
    store, tree = open_store_with_log(tmp_path), large_tree()
    recorder = WriteAheadRecorder(store, tree, 9)
    recorder.slow.finish()
    assert recorder.done_count == 1
    assert recorder.pieces >= 5, "removed, three chunks or more, synced"
    before = {"log.1", "snapshot.0"}
    assert set(store.snap_disk.names()) == before | {"snapshot.9.tmp"}
    tree.nodes["/n0"].data = b"changed since"
    store.adopt(tree, 9)
    assert set(store.snap_disk.names()) == {"snapshot.9"}
    snapshot = load_file(store.snap_disk.read("snapshot.9"))
    assert len(snapshot.nodes) == len(tree.nodes)
    assert snapshot.nodes["/n0"].data == b"x", "it was not written a second time"


def test_adopt_writes_a_received_tree_whose_background_write_was_cancelled(
    tmp_path: Path,
) -> None:
    store, tree = open_store_with_log(tmp_path), large_tree()
    recorder = WriteAheadRecorder(store, tree, 9)
    store.drop_snapshot()
    recorder.slow.finish()
    assert recorder.done_count == 0
    assert set(store.snap_disk.names()) == {"log.1", "snapshot.0"}
    tree.nodes["/n0"].data = b"changed since"
    store.adopt(tree, 9)
    snapshot = load_file(store.snap_disk.read("snapshot.9"))
    assert snapshot.nodes["/n0"].data == b"changed since", "it was written now"


def test_snapshot_can_start_from_the_write_ahead_callback(
    tmp_path: Path,
) -> None:
    store, tree = open_store_with_log(tmp_path), large_tree()
    slow = DeferredWorker()
    store.env = store.env._replace(snapshot_worker=slow)

    def done() -> None:
        store.adopt(tree, 9)
        store.save_tree(tree, 10)

    store.prewrite_tree(tree, 9, lambda: None, done)
    slow.finish()
    assert set(store.snap_disk.names()) >= {"snapshot.9", "snapshot.a"}


def test_leftover_temp_snapshot_is_removed_on_recovery(
    tmp_path: Path,
) -> None:
    store = open_store_with_log(tmp_path)
    WriteAheadRecorder(store, large_tree(), 9).slow.finish()
    assert "snapshot.9.tmp" in store.snap_disk.names()
    reopened_store = Store(
        load_config(str(tmp_path / "zoo.cfg")), store.env
    )  # it was killed
    reopened_store.recover()
    assert set(reopened_store.snap_disk.names()) == {"log.1", "snapshot.0"}
