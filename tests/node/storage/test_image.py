"""A point-in-time snapshot, written in chunks while the tree changes."""

from collections.abc import Callable
from random import Random

import pytest

from node.storage.disk import StorageError
from node.storage.image import ImageReader, TreeImage
from node.storage.snapshot import file_chunks, load_file
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire.client import Op
from node.wire.jute import MalformedRecord, pack
from node.wire.txn import (
    DeleteTxn,
    SetACLTxn,
    SetDataTxn,
    TxnHeader,
)
from tests.node.storage.test_snapshot import (
    READ_ACL,
    assert_same_tree,
    create,
    populated_tree,
)
from tests.support.txns import pack_entry


def change(tree: Tree, rng: Random) -> None:
    """Apply a random transaction to a random znode."""
    zxid = tree.processed_zxid + 1
    path = f"/n{rng.randint(1, 3000)}"
    kind, record = rng.choice(
        (
            (Op.SET_DATA, SetDataTxn(path, b"later" * rng.randint(0, 9), 7)),
            (Op.SET_ACL, SetACLTxn(path, READ_ACL, 3)),
            (Op.DELETE, DeleteTxn(path)),
            (Op.CREATE, None),
        )
    )
    if record is None:
        apply(tree, create(zxid, f"/deep/\u00e9{zxid}", count=zxid))
    else:
        apply(tree, pack_entry(TxnHeader(5, 1, zxid, 10, kind), pack(record)))


def read(file: bytes, rng: Random) -> Tree:
    """Read a snapshot file in chunks of random size."""
    reader = ImageReader()
    while file:
        size = rng.choice((1, 7, 30_000))
        reader.feed(file[:size])
        file = file[size:]
    return reader.finish()


@pytest.mark.system(in_quick=["0"])
@pytest.mark.parametrize("seed", range(3))
def test_snapshot_image_is_unaffected_by_concurrent_tree_changes(seed: int) -> None:
    tree, rng = populated_tree(3000), Random(seed)
    for _ in range(500):
        change(tree, rng)
    old_tree = load_file(b"".join(file_chunks(tree, 0)))
    image, zxid = TreeImage(tree), tree.processed_zxid
    size, file = 0, b""
    for part in image.sizes():
        size += part
        for _ in range(200):
            change(tree, rng)
    for chunk in image.chunks():
        file += chunk
        for _ in range(200):
            change(tree, rng)
    image.close()
    assert (len(file), image.zxid) == (size, zxid)
    assert_same_tree(load_file(file), old_tree)
    assert_same_tree(read(file, rng), old_tree)
    copy_count = len(image.original_nodes)
    change(tree, rng)
    assert len(image.original_nodes) == copy_count, "nothing is put aside any more"


@pytest.mark.parametrize(
    "corrupt",
    [
        lambda file: b"PK" + file[2:],
        lambda file: file[:-1],
        lambda file: file[:40],
        lambda file: file[:300] + b"?" + file[301:],
        lambda file: file + bytes(300),
    ],
    ids=["another kind", "no end", "hardly begun", "a bent byte", "more behind it"],
)
def test_damaged_snapshot_image_is_rejected(corrupt: Callable[[bytes], bytes]) -> None:
    file = corrupt(b"".join(file_chunks(populated_tree(20), 0)))
    with pytest.raises((StorageError, MalformedRecord)):
        read(file, Random(1))
