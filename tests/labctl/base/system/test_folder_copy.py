"""A folder is reset to its copy, whatever has happened to it."""

import shutil

from labctl.base.system.folder_copy import FolderCopy


def contents(root):
    return {path: path.is_file() and path.read_bytes() for path in root.rglob("*")}


def test_restore_undoes_every_kind_of_change(tmp_path):
    (tmp_path / "removed" / "empty").mkdir(parents=True)
    for name in ("same", "grown", "cut", "edited", "removed/file"):
        (tmp_path / name).write_bytes(b"old")
    before = contents(tmp_path)
    copy = FolderCopy(tmp_path)
    shutil.rmtree(tmp_path / "removed")
    (tmp_path / "added" / "deep").mkdir(parents=True)
    changes = {"grown": b"older", "cut": b"o", "edited": b"new", "added/deep/a": b""}
    for name, data in changes.items():
        (tmp_path / name).write_bytes(data)
    copy.restore()
    assert contents(tmp_path) == before
